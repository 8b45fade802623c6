import PoolModel

/// The newest events of one sort, oldest first. Their number and their size are limited.
struct EventShelf: Sendable {
    private let limit: Int
    private let byteLimit: Int
    private(set) var events = ChunkedQueue<PoolEvent>()
    private var bytes = 0
    /// The index up to which events were deleted.
    var droppedUpTo = LogIndex.zero

    init(limit: Int, byteLimit: Int) {
        self.limit = limit
        self.byteLimit = byteLimit
    }

    mutating func append(_ event: PoolEvent) {
        events.append(event)
        bytes += event.size
        while events.count > limit || bytes > byteLimit {
            let oldest = events[0]
            events.removeFirst()
            bytes -= oldest.size
            droppedUpTo = oldest.index
        }
    }

    /// The position of the first event after `index`.
    func position(after index: LogIndex) -> Int {
        // The indexes never decrease, so a binary search works.
        var low = 0
        var high = events.count
        while low < high {
            let middle = (low + high) / 2
            if events[middle].index > index { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
