package import AgentPorts
package import PoolModel
package import RaftCore

extension SQLitePoolStorage: PastPort {
    package func pastBeginning(before index: LogIndex) async throws(PastError) -> PastBeginning {
        let (record, raw) = try await inTurn { connection throws(PastError) in try connection.pastBeginning(before: index) }
        let first = max(record.pastIndex, LogIndex(1))
        guard let raw else { return PastBeginning(stateSnapshot: nil, first: first) }
        do throws(LogStoreError) {
            return PastBeginning(stateSnapshot: try raw.stateSnapshot(coding: coding, path: path), first: first)
        } catch {
            throw .failed(error)
        }
    }

    package func pastEntries(after base: LogIndex, through last: LogIndex) async throws(PastError) -> [RaftEntry] {
        let piece = try await inTurn { connection throws(PastError) in try connection.pastPiece(after: base, through: last) }
        do throws(LogStoreError) { return try decode(piece).get() } catch { throw .failed(error) }
    }

    /// Runs `body` on the writer's thread, between two transactions. An error in `body` does not end the storage.
    private func inTurn<Value: Sendable>(
        _ body: @escaping @Sendable (StorageConnection) throws(PastError) -> Value
    ) async throws(PastError) -> Value {
        let result = await withCheckedContinuation { (continuation: CheckedContinuation<Result<Value, PastError>, Never>) in
            readInTurn { connection in
                continuation.resume(
                    returning: connection.flatMap { connection in
                        Result { () throws(PastError) in try body(connection) }
                    })
            }
        }
        return try result.get()
    }
}
