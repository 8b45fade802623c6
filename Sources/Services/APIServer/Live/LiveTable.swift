import PoolModel
import PoolStateMachine

/// An object of the pool that records the index of its last change.
protocol VersionedObject {
    /// The number under which documents name it.
    var documentNumber: UInt64 { get }
    var changedAt: LogIndex { get }
}

extension StoredMachine: VersionedObject {
    var documentNumber: UInt64 { machine.id.number }
    var changedAt: LogIndex { max(machine.changedAt, machine.portsChangedAt) }
}

extension Server: VersionedObject { var documentNumber: UInt64 { id.number } }
extension PoolTask: VersionedObject { var documentNumber: UInt64 { id.number } }
extension Rule: VersionedObject { var documentNumber: UInt64 { id.number } }
extension Repository: VersionedObject { var documentNumber: UInt64 { id.number } }
extension Volume: VersionedObject { var documentNumber: UInt64 { id.number } }
extension Template: VersionedObject { var documentNumber: UInt64 { id.number } }

/// One comparison of the documents with the pool's state.
struct LiveTurn: Sendable {
    /// Counts the turns, from 1.
    let version: UInt64
    /// The index of the state.
    let index: LogIndex
    /// The index of the turn before it; nil for the first one.
    let former: LogIndex?
}

/// The documents of one kind of object, as the lists have them.
///
/// A journal has the number of each changed document. So a stream finds the changes since its last message without a look at all documents.
struct LiveTable<Document: Encodable & Equatable & Sendable>: Sendable {
    private struct Entry: Sendable {
        let document: Document
        /// The log index at which it last changed.
        let index: LogIndex
    }

    private struct Step: Sendable {
        let version: UInt64
        let number: UInt64
    }

    private var entries: [UInt64: Entry] = [:]
    /// Oldest first.
    private var journal: [Step] = []
    /// The last version of which the journal has lost a step.
    private var forgotten: UInt64 = 0

    /// The journal has at least this many steps, and at most twice as many.
    private static var journalSteps: Int { 32_768 }

    func contains(_ number: UInt64) -> Bool { entries.keys.contains(number) }

    /// Creates the documents of the objects that may have changed, and drops those of objects that are gone.
    ///
    /// - Parameters:
    ///   - objects: all objects that exist now.
    ///   - isSuspect: whether the document of an object may have changed although the object itself has not.
    /// - Returns: the former documents that were replaced or dropped.
    @discardableResult
    mutating func renew<Object: VersionedObject>(
        _ objects: some Sequence<Object>, _ turn: LiveTurn, suspecting isSuspect: (Object) -> Bool = { _ in false },
        _ document: (Object) -> Document
    ) -> [Document] {
        var replaced: [Document] = []
        var count = 0
        for object in objects {
            count += 1
            let number = object.documentNumber
            // An old object can be new here, because its reader may now see the machine to which it belongs.
            if let former = turn.former, object.changedAt <= former, entries.keys.contains(number), !isSuspect(object) { continue }
            let document = document(object)
            let known = entries[number]?.document
            guard known != document else { continue }
            if let known { replaced.append(known) }
            // The first turn does not know when a document changed, but the object does.
            let index = turn.former == nil ? max(object.changedAt, LogIndex(1)) : turn.index
            entries[number] = Entry(document: document, index: index)
            if turn.former != nil { journal.append(Step(version: turn.version, number: number)) }
        }
        if count != entries.count {
            let present = Set(objects.map(\.documentNumber))
            for number in entries.keys.filter({ !present.contains($0) }) {
                if let gone = entries.removeValue(forKey: number) { replaced.append(gone.document) }
                journal.append(Step(version: turn.version, number: number))
            }
        }
        if journal.count > 2 * Self.journalSteps {
            let surplus = journal.count - Self.journalSteps
            forgotten = journal[surplus - 1].version
            journal.removeFirst(surplus)
        }
        return replaced
    }

    /// The documents that have changed after a version, and the numbers of those that are gone, by number. Nil if the journal no longer has
    /// all of them.
    func changes(after version: UInt64) -> (documents: [Document], gone: [UInt64])? {
        guard version >= forgotten else { return nil }
        var changed: Set<UInt64> = []
        for step in journal.reversed() {
            guard step.version > version else { break }
            changed.insert(step.number)
        }
        let numbers = changed.sorted()
        return (numbers.compactMap { entries[$0]?.document }, numbers.filter { entries[$0] == nil })
    }

    /// The documents that have changed after a log index, and all others that are wanted, by number.
    func documents(after index: LogIndex, or isWanted: (Document) -> Bool = { _ in false }) -> [Document] {
        entries.filter { $0.value.index > index || isWanted($0.value.document) }.sorted { $0.key < $1.key }.map(\.value.document)
    }
}
