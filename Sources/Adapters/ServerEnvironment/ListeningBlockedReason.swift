import Glibc

/// The reason why this server cannot listen on an address.
package enum ListeningBlockedReason: Hashable, Sendable {
    /// The host name has no address. `reason` comes from the resolver.
    case unknownHost(reason: String)
    case portTaken
    /// This user may not use the port. By default, only root may use ports below 1024.
    case portForbidden
    /// The address belongs to another computer.
    case foreignAddress
    /// The system refused for another reason.
    case refused(reason: String)

    /// - Parameter code: the `errno` of bind(2) or listen(2).
    package init(code: Int32) {
        switch code {
        case EADDRINUSE: self = .portTaken
        case EACCES: self = .portForbidden
        case EADDRNOTAVAIL: self = .foreignAddress
        default: self = .refused(reason: String(cString: strerror(code)))
        }
    }

    /// The cause, as part of a sentence.
    package var cause: String {
        switch self {
        case .unknownHost(let reason): "the host name cannot be resolved here (\(reason))"
        case .portTaken: "the port is already in use"
        case .portForbidden: "only root may use that port"
        case .foreignAddress: "the address does not belong to this server"
        case .refused(let reason): "the system refused the address (\(reason))"
        }
    }

    /// The advice, as part of a sentence.
    package var remedy: String {
        switch self {
        case .unknownHost: "Add the name to DNS or /etc/hosts"
        case .portTaken: "Stop the program that uses the port"
        case .portForbidden: "Run ovm as root"
        case .foreignAddress: "Assign the address to this server"
        case .refused: "Fix the cause"
        }
    }
}
