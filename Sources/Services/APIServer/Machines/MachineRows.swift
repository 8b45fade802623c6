import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews
import Synchronization

/// Keeps the JSON of the machines in lists, for all readers.
///
/// A row holds its `StoredMachine`, so each change of the machine makes another one. A version would not do: the reports of ports and the
/// view without a master change a machine, but not its version.
final class MachineRows: Sendable {
    /// A state of the pool as one kind of reader sees it.
    private struct Sight: Equatable, Sendable {
        let index: LogIndex
        let visibility: Visibility
    }

    private struct Row: Sendable {
        let stored: StoredMachine
        let facts: BorrowedFacts?
        /// The sight in which the row was last right. The facts of a waiting or protected machine need a search among all servers.
        var sight: Sight?
        let json: [UInt8]
    }

    private struct Shelf: Sendable {
        var rows: [VirtualMachineID: Row] = [:]
        var bytes = 0
    }

    /// With the texts that the rows keep alive. A full shelf is emptied, which also removes the rows of deleted machines.
    private static let byteLimit = 64 << 20
    /// The next change of a tag copies all tags of a machine that a row holds.
    private static let tagLimit = 64

    private let shelf = Mutex(Shelf())

    /// Returns the bytes of `MachineDocument(_:_:isComplete: false)`.
    ///
    /// - Parameter stored: a machine of `state`.
    func json(of stored: StoredMachine, _ state: PoolView) throws(APIRefusal) -> [UInt8] {
        let id: VirtualMachineID = stored.machine.id
        let sight: Sight? = state.showsOnlyLog ? Sight(index: state.appliedIndex, visibility: state.visibility) : nil
        let known: Row? = shelf.withLock { $0.rows[id] }.flatMap { $0.stored === stored ? $0 : nil }
        if let known, sight != nil, known.sight == sight { return known.json }
        let machine: VirtualMachine = stored.machine
        let facts: BorrowedFacts? = BorrowedFacts(machine, state)
        if let known, facts != nil, known.facts == facts {
            shelf.withLock { shelf in
                // Another reader may have replaced the row meanwhile.
                if shelf.rows[id]?.json == known.json { shelf.rows[id]?.sight = sight }
            }
            return known.json
        }
        let json: [UInt8] = try APIJSON.part(MachineDocument(machine, state, isComplete: false, borrowed: facts))
        if machine.tags.count <= Self.tagLimit { keep(Row(stored: stored, facts: facts, sight: sight, json: json), of: id) }
        return json
    }

    private func keep(_ row: Row, of id: VirtualMachineID) {
        shelf.withLock { shelf in
            if shelf.bytes > Self.byteLimit { shelf = Shelf() }
            if let former = shelf.rows.updateValue(row, forKey: id) { shelf.bytes -= Self.size(of: former) }
            shelf.bytes += Self.size(of: row)
        }
    }

    private static func size(of row: Row) -> Int {
        let machine = row.stored.machine
        let tags = machine.tags.values.reduce(0) { $0 + $1.utf8.count }
        // The facts hold the message of a waiting machine, which is about as large as its JSON.
        return MemoryLayout<VirtualMachine>.size + machine.textBytes + tags + 2 * row.json.count
    }
}
