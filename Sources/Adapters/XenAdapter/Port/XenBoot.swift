import CXenLight

/// The running hypervisor's version and the options with which it was booted (`xl info`).
package struct XenBoot: Hashable, Sendable {
    package let version: String
    package let commandLine: String

    /// Asks Xen. Blocks until Xen answers.
    package init() throws(XenUnavailable) {
        let library = try XenPresence.open()
        do throws(XenFailure) {
            let context = try XenContext(library)
            version = try context.version().text
            // The context owns the text.
            commandLine = withExtendedLifetime(context) {
                library.libxl.libxl_get_version_info(context.handle)?.pointee.commandline.map { String(cString: $0) } ?? ""
            }
        } catch {
            throw .noAnswer(reason: error.reason)
        }
    }
}
