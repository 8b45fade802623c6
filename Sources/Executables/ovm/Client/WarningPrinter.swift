import APIClient
import APIDocuments
import Synchronization

/// Prints each warning of one command once. The end of a protection can be both in an answer and in an event.
final class WarningPrinter: Sendable {
    private let printed = Mutex<Set<String>>([])

    func show(_ warning: FindingDocument) {
        let text = warning.cause.followed(by: warning.remedy)
        if printed.withLock({ $0.insert(text).inserted }) { Console.warn([text]) }
    }
}
