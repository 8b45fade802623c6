import Synchronization

/// Remembers texts for several threads, so that a program prints each of them once.
package final class SeenTexts: Sendable {
    private let texts = Mutex<Set<String>>([])

    package init() {}

    /// Returns false if the text was there already.
    package func insert(_ text: String) -> Bool { texts.withLock { $0.insert(text).inserted } }
}
