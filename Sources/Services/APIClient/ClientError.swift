package import APIDocuments

/// An error of a request to the query port.
package enum ClientError: Error, Hashable, Sendable {
    /// No server answered, or none of them knows a Server Pool Master. Nothing was changed. `cause` has one line for each server.
    case unreachable(cause: String)
    /// The request was sent, but it is unknown whether it was carried out.
    case outcomeUnknown(cause: String)
    /// The pool refused the request.
    case problem(ProblemDocument)
    /// The answer is not usable for this program. The request has changed nothing.
    case badAnswer(cause: String)
    /// The caller cancelled the request.
    case cancelled
    /// The task of the request failed or was cancelled.
    case taskFailed(cause: String)
    /// The request cannot be sent, for example because a file of this computer cannot be read.
    case badRequest(cause: String)

    private static let noMaster = "No Server Pool Master can be reached."
    private static let cureOfNoMaster =
        "If agents are down, start them: `systemctl start ovm-agent`. More than half of the voting servers must be running."

    /// One line, with one or more sentences for the cause and one for the remedy.
    package var message: String {
        switch self {
        case .unreachable(let cause):
            "\(Self.noMaster) \(cause.split(separator: "\n").joined(separator: " ")) \(Self.cureOfNoMaster)"
        case .outcomeUnknown(let cause):
            "The outcome of the request is unknown. \(cause) Check whether the change was made. If not, repeat the command."
        case .problem(let problem):
            problem.commandLineDetail
        case .badAnswer(let cause):
            "\(cause) Check the server's address and port. Also check that this computer and the server run the same version of ovm."
        case .cancelled:
            "The request was cancelled before its answer arrived. Check whether the change was made. If not, repeat the command."
        case .taskFailed(let cause), .badRequest(let cause):
            cause
        }
    }

    /// The message for places that can show several lines. Each server that was tried has its own line.
    package var lines: [String] {
        guard case .unreachable(let cause) = self else { return [message] }
        return [Self.noMaster] + cause.split(separator: "\n").map { "  \($0)" } + [Self.cureOfNoMaster]
    }

    /// `lines` with the advice for a demonstration. Nil if the pool is none, or if the usual advice is right.
    package func lines(inDemo folder: String?) -> [String]? {
        guard case .unreachable = self, let folder else { return nil }
        return lines.dropLast() + ["This pool is a demo. If it was stopped, start a new one with `ovm pool demo --dir \(folder)`."]
    }

    /// The exit status of a command: 1 refused, 3 no master reachable, 4 outcome unknown.
    package var exitCode: Int32 {
        switch self {
        case .problem(let problem) where problem.kind == .noMaster: 3
        case .problem(let problem) where problem.kind == .outcomeUnknown: 4
        case .problem, .badAnswer, .taskFailed, .badRequest: 1
        case .unreachable: 3
        case .outcomeUnknown, .cancelled: 4
        }
    }

    /// Whether a write with this error has certainly changed nothing.
    var meansNothingDone: Bool { exitCode == 3 }
}

/// An error of one attempt at one server.
enum AttemptFailure: Error, Hashable, Sendable {
    /// No part of the request was sent.
    case notSent(cause: String)
    /// The request was sent at least in part, but no complete answer arrived.
    case lost(cause: String)
    /// The answer's body is longer than `limit` bytes.
    case tooLarge(limit: Int)
    /// The caller cancelled the request.
    case cancelled
}
