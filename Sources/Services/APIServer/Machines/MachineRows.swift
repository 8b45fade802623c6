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
    private struct Row: Sendable {
        let stored: StoredMachine
        let names: BorrowedNames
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
        let machine = stored.machine
        let id = machine.id
        let names = BorrowedNames(machine, state)
        let known = shelf.withLock { $0.rows[id] }
        if let known, known.stored === stored, known.names == names { return known.json }
        let json = try APIJSON.part(MachineDocument(machine, state, isComplete: false))
        if let names, machine.tags.count <= Self.tagLimit { keep(Row(stored: stored, names: names, json: json), of: id) }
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
        return MemoryLayout<VirtualMachine>.size + machine.textBytes + tags + row.json.count
    }
}
