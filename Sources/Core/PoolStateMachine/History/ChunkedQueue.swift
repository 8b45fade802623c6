import DequeModule

/// A queue whose copies share their elements in chunks.
///
/// Readers have copies of the pool's state while it changes. With one buffer, each new event would then copy all 10,000.
struct ChunkedQueue<Element: Sendable>: Sendable {
    private static var chunkLength: Int { 64 }

    /// The full chunks, oldest first. They never change.
    private var chunks: Deque<[Element]> = []
    /// The elements after them.
    private var newest: [Element] = []
    /// The number of removed elements that the oldest chunk still has.
    private var removed = 0

    var count: Int { chunks.count * Self.chunkLength + newest.count - removed }

    /// - Precondition: `position` is from 0 to `count - 1`.
    subscript(position: Int) -> Element {
        precondition(position >= 0, "the position was \(position)")
        let (chunk, place) = (position + removed).quotientAndRemainder(dividingBy: Self.chunkLength)
        return chunk == chunks.count ? newest[place] : chunks[chunk][place]
    }

    mutating func append(_ element: Element) {
        newest.append(element)
        guard newest.count == Self.chunkLength else { return }
        chunks.append(newest)
        newest = []
    }

    /// - Precondition: the queue is not empty.
    mutating func removeFirst() {
        precondition(count > 0, "an element was removed from an empty queue")
        removed += 1
        guard removed == Self.chunkLength else { return }
        chunks.removeFirst()
        removed = 0
    }
}
