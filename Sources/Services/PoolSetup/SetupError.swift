package import AgentPorts
package import APIClient
import APIDocuments
package import OpenSSLTransport
package import ServerEnvironment

/// An error of a bootstrap or a join. Nothing was changed, unless the pool's answer was lost.
package enum SetupError: Error, Hashable, Sendable {
    case environment(EnvironmentError)
    case storage(LogStoreError)
    case certificate(CertificateError)
    case invalid(cause: String, remedy: String)
    /// This server cannot listen on `address`, which is one of its settings.
    case cannotListen(address: String, ListeningBlockedReason)
    /// Refused, with a complete message from another module.
    case refused(String)
    /// The pool refused the join, or the outcome is unknown.
    case pool(ClientError)

    /// One sentence for the cause, one for the remedy.
    package var message: String {
        switch self {
        case .environment(let error): error.message
        case .storage(let error): error.message
        case .certificate(let error): error.message
        case .invalid(let cause, let remedy): "\(cause) \(remedy)"
        case .cannotListen(let address, let blockedReason):
            "This server cannot listen on \(address), because \(blockedReason.cause). \(blockedReason.remedy), or choose another address."
        case .refused(let words): words
        case .pool(let error): error.lines.joined(separator: "\n")
        }
    }

    /// The program's exit status: 1 refused, 3 no master reachable, 4 outcome unknown.
    package var exitCode: Int32 {
        if case .pool(let error) = self { error.exitCode } else { 1 }
    }

    /// Whether the pool may have carried out the request although no answer confirms it.
    var mayHaveHappened: Bool {
        guard case .pool(let error) = self else { return false }
        switch error {
        case .unreachable, .badRequest: return false
        case .problem(let problem): return problem.kind == .outcomeUnknown
        case .outcomeUnknown, .taskOutOfReach, .badAnswer, .cancelled, .taskFailed: return true
        }
    }
}
