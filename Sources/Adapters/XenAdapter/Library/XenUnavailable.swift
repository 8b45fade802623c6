/// The reason why this process cannot use Xen.
package enum XenUnavailable: Error, Hashable, Sendable {
    /// The kernel offers no access to the hypervisor. It does not run on Xen, or this domain is not privileged.
    case noHypervisor(paths: [String])
    /// A library of Xen cannot be opened.
    case libraryMissing(name: String, reason: String)
    /// A library lacks a function, so it belongs to another version.
    case functionMissing(library: String, function: String)
    /// The kernel cannot close the agent's files in programs started by libxl.
    case kernelTooOld
    /// libxl was loaded but does not answer. The reason is in whole sentences.
    case noAnswer(reason: String)

    /// Whether the reason may pass by itself, because Xen's modules and services are still starting after a boot.
    package var mayPass: Bool {
        switch self {
        case .noHypervisor, .noAnswer: true
        case .libraryMissing, .functionMissing, .kernelTooOld: false
        }
    }

    /// The cause as a sentence.
    package var cause: String {
        switch self {
        case .noHypervisor(let paths): "Xen is not running on this server. The kernel has no \(paths.joined(separator: " or "))."
        case .libraryMissing(let name, let reason): "Xen's library \(name) cannot be opened: \(reason)."
        case .functionMissing(let library, let function): "Xen's library \(library) lacks the function \(function)."
        case .kernelTooOld: "The kernel of Domain-0 is too old. It lacks the system call close_range."
        case .noAnswer(let reason): "Xen does not answer. \(reason)"
        }
    }

    /// The solution as a sentence.
    package var remedy: String {
        switch self {
        case .noHypervisor: "Boot this server with Xen and run ovm in Domain-0, as root."
        case .functionMissing: "Reinstall Xen's libraries with `apt-get install --reinstall libxenmisc\(XenLibraryNames.release)`."
        case .libraryMissing:
            """
            This ovm was built for Xen \(XenLibraryNames.release). Run `apt-get install libxenmisc\(XenLibraryNames.release)`. If the \
            server has another release of Xen, install the package of ovm for the server's Debian release.
            """
        case .kernelTooOld: "Boot Domain-0 with Linux 5.11 or newer."
        case .noAnswer: "Run ovm in Domain-0, as root, and check that xenstored runs."
        }
    }

    /// The cause and the solution, one sentence each.
    package var message: String { "\(cause) \(remedy)" }
}
