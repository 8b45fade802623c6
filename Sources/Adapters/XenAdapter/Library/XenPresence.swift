import Glibc

/// Checks whether this process can use Xen.
package enum XenPresence {
    /// The device files of the hypervisor on Linux (xen/privcmd). The second path is the older one.
    package static let doors = ["/dev/xen/privcmd", "/proc/xen/privcmd"]

    /// Loads the libraries after checking that Xen exists.
    ///
    /// Without Xen, libxl only returns ERROR_FAIL. The check of the device files gives a better reason.
    package static func open(
        doors: [String] = doors, names: XenLibraryNames = XenLibraryNames()
    ) throws(XenUnavailable) -> XenLibrary {
        guard doors.contains(where: { access($0, F_OK) == 0 }) else { throw .noHypervisor(paths: doors) }
        return try XenLibrary(names)
    }

    /// Returns Xen's version, for example `4.20.4`. The answer proves that Xen works.
    package static func version(of library: XenLibrary) throws(XenUnavailable) -> String {
        do throws(XenFailure) {
            return try XenContext(library).version().text
        } catch {
            throw .noAnswer(reason: error.reason)
        }
    }
}
