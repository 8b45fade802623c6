package import APIDocuments

/// The JSON or YAML that each action prints, whatever its outcome and the number of its objects. A failed read prints it too.
package struct ActionReport: NamedDocument, Decodable, Sendable {
    package var exitStatus: Int32
    /// The objects for which the action has succeeded.
    package var results: [JSONValue] = []
    package var tasks: [TaskDocument] = []
    package var warnings: [FindingDocument] = []
    /// Empty exactly if the exit status is 0.
    package var errors: [CommandFault] = []

    package init(exitStatus: Int32) { self.exitStatus = exitStatus }

    package var names: [String] { [] }
}

/// An error of a command, for programs.
package struct CommandFault: Codable, Sendable {
    package var code: String
    package var message: String
    package var arguments: [String: JSONValue] = [:]
    /// The name of the virtual machine, in the commands that can select several.
    package var object: String?

    package init(code: String = "failed", _ message: String, object: String? = nil) {
        self.code = code
        self.message = message
        self.object = object
    }

    package init(_ error: ClientError, object: String? = nil) {
        message = error.message
        self.object = object
        switch error {
        case .problem(let problem):
            code = problem.code
            arguments = problem.arguments ?? [:]
        case .unreachable: code = ProblemKind.noMaster.rawValue
        case .outcomeUnknown, .taskOutOfReach, .cancelled: code = ProblemKind.outcomeUnknown.rawValue
        case .taskFailed: code = "task-failed"
        case .badAnswer, .badRequest: code = "failed"
        }
    }
}
