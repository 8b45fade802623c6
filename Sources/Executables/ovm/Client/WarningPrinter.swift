import APIClient
import APIDocuments
import SystemBasics

/// Prints each warning of one command once. The end of a protection can be both in an answer and in an event.
struct WarningPrinter: Sendable {
    private let printed = SeenTexts()

    func show(_ warning: FindingDocument) {
        let text = warning.whole
        guard printed.insert(text) else { return }
        Console.warn([text])
        ReportCollector.add(.warning(warning))
    }
}
