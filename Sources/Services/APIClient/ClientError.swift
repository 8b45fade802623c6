package import APIDocuments
import OpenSSLTransport

/// An error of a request to the query port.
package enum ClientError: Error, Hashable, Sendable {
    /// No server answered, or none of them knows a Server Pool Master. Nothing was changed. `cause` has one line for each server.
    /// `remedy` is nil if these lines have their own advice.
    case unreachable(cause: String, remedy: String? = ClientError.remedyOfNoMaster)
    /// The request was sent, but it is unknown whether it was carried out.
    case outcomeUnknown(cause: String)
    /// The request started this task, but no server reports its result.
    case taskOutOfReach(UInt64)
    /// The pool refused the request.
    case problem(ProblemDocument)
    /// The answer is not usable for this program. The request has changed nothing. `remedy` is nil if no advice fits.
    case badAnswer(cause: String, remedy: String? = ClientError.remedyOfOtherVersion)
    /// The caller cancelled the request.
    case cancelled
    /// The task of the request failed or was cancelled.
    case taskFailed(cause: String)
    /// The request cannot be sent, for example because a file of this computer cannot be read.
    case badRequest(cause: String)

    private static let noMaster = "No Server Pool Master can be reached."
    package static let remedyOfNoMaster =
        """
        If agents are down, start them: `systemctl start ovm-agent`. The pool needs more than half of its voting servers to elect a master.
        """
    package static let remedyOfOtherVersion = "Check that this computer and the server run the same version of ovm."
    static let remedyOfUnresolvedHost = "Check DNS and /etc/hosts on this computer."
    static let remedyOfBug = "Report this as a bug in ovm."

    /// The error for a failure of a type that no function of this module throws.
    static func unexpected(_ error: any Error, in operation: String) -> ClientError {
        .badAnswer(cause: "\(operation) failed with an unexpected error (\(error)).", remedy: remedyOfBug)
    }

    /// One line, with one or more sentences for the cause and one for the remedy.
    package var message: String {
        switch self {
        case .unreachable(let cause, let remedy):
            ([Self.noMaster] + cause.split(separator: "\n").map(String.init) + [remedy].compactMap(\.self)).joined(separator: " ")
        case .outcomeUnknown(let cause):
            "The outcome of the request is unknown. \(cause) Wait a moment, then check the result. "
                + "If the command did not do all of its work, repeat it."
        case .taskOutOfReach(let task):
            """
            Task \(task) was started, but its result is unknown, because contact with the Server Pool Master was lost. Wait a moment, then \
            run `ovm task show \(task)`. Repeat your original command only if the task was unsuccessful.
            """
        case .problem(let problem):
            problem.callingVolume("disk", list: .volumes).whole
        case .badAnswer(let cause, let remedy):
            remedy.map { "\(cause) \($0)" } ?? cause
        case .cancelled:
            "The request was cancelled before its answer arrived. Check whether your request was carried out. If not, repeat the command."
        case .taskFailed(let cause), .badRequest(let cause):
            cause
        }
    }

    /// The message for places that can show several lines. Each server that was tried has its own line.
    package var lines: [String] {
        guard case .unreachable(let cause, let remedy) = self else { return [message] }
        return [Self.noMaster] + cause.split(separator: "\n").map { "  \($0)" } + [remedy].compactMap(\.self)
    }

    /// The same error with other advice in place of the advice to start the agents. All other errors stay as they are.
    package func withRemedyOfNoMaster(_ remedy: String?) -> ClientError {
        guard case .unreachable(let cause, .some) = self else { return self }
        return .unreachable(cause: cause, remedy: remedy)
    }

    /// The exit status of a command: 1 refused, 3 no master reachable, 4 outcome unknown.
    package var exitCode: Int32 {
        switch self {
        case .problem(let problem) where problem.kind == .noMaster: 3
        case .problem(let problem) where problem.kind == .outcomeUnknown: 4
        case .problem, .badAnswer, .taskFailed, .badRequest: 1
        case .unreachable: 3
        case .outcomeUnknown, .taskOutOfReach, .cancelled: 4
        }
    }

    /// Whether a write with this error has certainly changed nothing.
    var meansNothingDone: Bool { exitCode == 3 }
}

/// An error of one attempt at one server.
enum AttemptFailure: Error, Hashable, Sendable {
    /// No part of the request was sent.
    case notSent(cause: String)
    /// The server's host name has no address. No part of the request was sent.
    case unresolved(cause: String)
    /// This program refused the server's certificate, or has no key for the server. No part of the request was sent.
    case untrusted(cause: String)
    /// The request was sent at least in part, but no complete answer arrived.
    case lost(cause: String)
    /// The answer's body is longer than `limit` bytes.
    case tooLarge(limit: Int)
    /// The caller cancelled the request.
    case cancelled

    /// Classifies the error of a connection that could not be opened.
    init(opening error: any Error) {
        let cause = ConnectionFailureText.text(of: error)
        if case TLSError.certificateRefused = error {
            self = .untrusted(cause: cause)
        } else if ConnectionFailureText.isUnresolvedHost(error) {
            self = .unresolved(cause: cause)
        } else {
            self = .notSent(cause: cause)
        }
    }
}
