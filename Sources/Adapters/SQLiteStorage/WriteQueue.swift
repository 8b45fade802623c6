internal import AgentPorts
internal import PoolModel
internal import RaftCore

/// The writes that wait for the disk, and the failure that ended the storage.
struct WriteQueue: Sendable {
    struct Item: Sendable {
        /// Nil if the write arrived after a failure, or when the queue was full. It waits only for its error.
        let write: RaftWrite?
        let completion: @Sendable (LogStoreError?) -> Void
    }

    /// The reason why nothing is written any more, or nil.
    var failure: LogStoreError?
    private let limit: Int
    private var items: [Item] = []
    private var isWriterAwake = false

    init(limit: Int) { self.limit = limit }

    /// Adds a write.
    ///
    /// - Returns: whether the caller must wake the writer.
    mutating func add(_ write: RaftWrite, _ completion: @escaping @Sendable (LogStoreError?) -> Void) -> Bool {
        let isTaken = items.count < limit && failure == nil
        items.append(Item(write: isTaken ? write : nil, completion: completion))
        defer { isWriterAwake = true }
        return !isWriterAwake
    }

    /// Returns the next writes in order, at most `count`. They all belong into one transaction, or they all get an error. Nil if there are
    /// none.
    mutating func take(_ count: Int) -> [Item]? {
        guard let first = items.first else { return nil }
        let isRefusal = first.write == nil
        let batch = Array(items.prefix(count).prefix { ($0.write == nil) == isRefusal })
        items.removeFirst(batch.count)
        return batch
    }

    /// Marks the writer as idle if no write is waiting.
    ///
    /// - Returns: whether the writer is idle now.
    mutating func rest() -> Bool {
        isWriterAwake = !items.isEmpty
        return items.isEmpty
    }
}
