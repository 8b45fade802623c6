import CXenLight

/// The exact file names of the Xen libraries that match our headers. libxl's structures change between versions.
package struct XenLibraryNames: Sendable {
    /// The release of Xen that this program was built for, such as `4.20`.
    package static let release = OVM_XEN_RELEASE

    package var libxl = "libxenlight.so.\(release)"
    package var store = "libxenstore.so.4"

    package init() {}

    package init(libxl: String, store: String) {
        self.libxl = libxl
        self.store = store
    }
}

/// Xen's libraries. They stay loaded until the process ends.
///
/// The function tables never change after loading, so every thread may use them. After a change of the lists in shim.h, rebuild the whole
/// module: an incremental build does not notice the change.
package final class XenLibrary: @unchecked Sendable {
    let libxl: ovm_libxl_table
    /// The same table, for C. It is never freed.
    let libxlAddress: UnsafeMutablePointer<ovm_libxl_table>
    let store: ovm_xenstore_table

    /// Loads the libraries.
    ///
    /// - Throws: `.libraryMissing` if a library cannot be opened. `.functionMissing` if a library lacks a function of the headers.
    ///   `.kernelTooOld` if programs started by libxl would inherit files from this process.
    package init(_ names: XenLibraryNames = XenLibraryNames()) throws(XenUnavailable) {
        guard Self.isPreparingChildren else { throw .kernelTooOld }
        let light = try Self.open(names.libxl)
        let shop = try Self.open(names.store)
        var missing: UnsafePointer<CChar>?
        let table = UnsafeMutablePointer<ovm_libxl_table>.allocate(capacity: 1)
        guard ovm_load_libxl(light, table, &missing) else { throw Self.missing(missing, in: names.libxl) }
        let shopTable = UnsafeMutablePointer<ovm_xenstore_table>.allocate(capacity: 1)
        defer { shopTable.deallocate() }
        guard ovm_load_xenstore(shop, shopTable, &missing) else { throw Self.missing(missing, in: names.store) }
        libxl = table.pointee
        libxlAddress = table
        store = shopTable.pointee
    }

    private static func open(_ name: String) throws(XenUnavailable) -> UnsafeMutableRawPointer {
        guard let library = ovm_open_library(name) else {
            let reason = dlerror().map { String(cString: $0) } ?? "no reason was given"
            throw .libraryMissing(name: name, reason: String(reason.prefix(200)))
        }
        return library
    }

    private static func missing(_ function: UnsafePointer<CChar>?, in library: String) -> XenUnavailable {
        .functionMissing(library: library, function: function.map { String(cString: $0) } ?? "a function")
    }
}
