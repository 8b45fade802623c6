import APIClient
import APIDocuments

/// An error in a step of the demonstration.
package struct DemoError: Error, Hashable, Sendable {
    /// One sentence for the cause, one for the remedy.
    package let message: String

    package init(_ message: String) { self.message = message }

    /// Omits the advice to start agents with systemd, because a demonstration starts its agents itself.
    init(_ error: ClientError) { message = error.withRemedyOfNoMaster(nil).lines.joined(separator: "\n  ") }
}
