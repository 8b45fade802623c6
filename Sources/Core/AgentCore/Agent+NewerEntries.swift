import PoolModel
import RaftCore

/// An entry that a newer agent wrote. This agent cannot read it, so it neither stores nor acknowledges it.
struct UnreadableEntry: Sendable {
    let index: LogIndex
    let cause: String
    /// The servers that have committed such an entry at this index.
    var holders: Set<ServerID> = []
    var askedAt: MonotonicInstant?
}

// A message of one server must not end this agent, even if that server claims to lead. The entry may never be committed, or the message may
// be an attack. So the agent asks all voters for the committed entry. It ends when a majority of them has sent an unreadable one.
extension Agent {
    /// Accepts the entries before the unreadable one. The agent continues to follow the leader, but acknowledges no later entries.
    mutating func receiveNewerEntries(
        after readable: RaftMessage, _ cause: String, from sender: ServerID, _ effects: inout [AgentEffect]
    ) {
        drive(.received(readable, from: sender), &effects)
        guard !isHalted, case .append(let previous, _, let entries, let commit) = readable.body else { return }
        guard raft.term == readable.term, raft.status.role != .leader, raft.status.leader == sender else { return }
        // Without the previous entry, this log has a gap. The leader first sends the missing entries.
        guard raft.term(at: previous) != nil else { return }
        let index = previous.advanced(by: entries.count).next
        if unreadable?.index != index { beginWaiting(for: UnreadableEntry(index: index, cause: cause), from: sender, &effects) }
        guard commit >= index else { return }
        if let asked = unreadable?.askedAt, now.monotonic - asked < settings.dutyInterval { return }
        unreadable?.askedAt = now.monotonic
        for voter in raft.configuration.allVoters where voter != identity.server { effects.append(.send(.entryWanted(index), to: voter)) }
    }

    private mutating func beginWaiting(for entry: UnreadableEntry, from sender: ServerID, _ effects: inout [AgentEffect]) {
        unreadable = entry
        effects.append(
            .notice(
                .error, .entryUnreadable(server: serverName(sender), index: entry.index, cause: entry.cause)))
    }

    /// Sends an entry to a server that asks for it, if the entry is committed. Any other entry may still be replaced, and proves nothing.
    ///
    /// If the entry is only on the disk, it is sent when it was read.
    mutating func sendCommittedEntry(_ index: LogIndex, to asker: ServerID, _ effects: inout [AgentEffect]) {
        guard index <= raft.commitIndex, index >= raft.firstIndex else { return }
        if let entry = raft.entry(at: index) { return effects.append(.send(.committedEntry(entry), to: asker)) }
        guard entryAskers[asker] == nil else { return }
        entryAskers[asker] = index
        effects.append(.readEntries(from: index, through: index))
    }

    /// Passes entries from the disk to Raft, and sends the first one to the servers that have asked for it.
    mutating func entriesRead(from first: LogIndex, _ entries: [RaftEntry], _ effects: inout [AgentEffect]) {
        for asker in entryAskers.filter({ $0.value == first }).keys.sorted() {
            entryAskers[asker] = nil
            guard let entry = entries.first, entry.index == first, raft.term(at: first) == entry.term else { continue }
            effects.append(.send(.committedEntry(entry), to: asker))
        }
        drive(.entriesRead(from: first, entries), &effects)
    }

    mutating func receiveNewerCommittedEntry(_ index: LogIndex, from sender: ServerID, _ effects: inout [AgentEffect]) {
        guard let entry = unreadable, entry.index == index, raft.commitIndex < index else { return }
        unreadable?.holders.insert(sender)
        let holders = entry.holders.union([sender])
        guard raft.configuration.isMajority(holders) else { return }
        halt(.agentTooOld(index: index, cause: entry.cause), &effects)
    }
}
