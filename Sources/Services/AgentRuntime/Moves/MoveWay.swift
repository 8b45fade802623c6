import AgentPorts

/// The stream of one migration. A cancellation closes the stream, even if it comes first.
actor MoveWay {
    private var stream: (any TransferStream)?
    private(set) var isCancelled = false

    static let cancelled = TransferFailure("The migration was cancelled.")

    /// Stores the stream. If the migration was already cancelled, closes the stream at once.
    func take(_ stream: any TransferStream) throws(TransferFailure) {
        self.stream = stream
        guard isCancelled else { return }
        stream.close(Self.cancelled)
        throw Self.cancelled
    }

    /// - Returns: whether there was a stream to close.
    func cancel() -> Bool {
        isCancelled = true
        stream?.close(Self.cancelled)
        return stream != nil
    }
}
