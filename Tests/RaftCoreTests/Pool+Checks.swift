import PoolModel
import RaftCore

extension Pool {
    mutating func perform(_ effects: [Effect], of server: ServerID) {
        for effect in effects {
            switch effect {
            case .write(let write):
                disks[server]?.write(write)
            case .readEntries(let first, let last): diskReads[server, default: []].append((first, last))
            case .send(let message, let receiver):
                network.append(Packet(sender: server, receiver: receiver, message: message))
            case .apply(let entries):
                for entry in entries { check(entry, appliedBy: server) }
                if let last = entries.last { step(server, .applied(last.index)) }
            case .restore(let stateSnapshot):
                check(stateSnapshot, restoredBy: server)
                step(server, .applied(stateSnapshot.index))
            case .proposalAppended(let token, _, _), .proposalRefused(let token, _):
                if openProposals.removeValue(forKey: token) == nil { violations.append("proposal \(token) was answered twice") }
            case .readReady(let token, let index): check(token, answeredWith: index)
            case .readRefused(let token, _):
                if openReads.removeValue(forKey: token) == nil { violations.append("read \(token) was answered twice") }
            case .entriesLost(let index): violations.append("server \(server) has lost entries up to \(index)")
            case .statusChanged, .configurationChanged, .notice, .peerNotice, .checkStateSnapshot: break
            }
            answers.append((server, effect))
        }
        if syncsAtOnce { sync(server) } else { beginSync(server) }
    }

    /// Checks state machine safety (Raft figure 3), and that each committed entry is on the disks of a majority.
    private mutating func check(_ entry: Entry, appliedBy server: ServerID) {
        if let known = committed[entry.index] {
            if known != entry { violations.append("server \(server) applied another entry \(entry.index)") }
            return
        }
        if entry.index != lastCommitted.next { violations.append("entry \(entry.index) follows \(lastCommitted)") }
        committed[entry.index] = entry
        lastCommitted = max(lastCommitted, entry.index)
        guard let node = nodes[server] else { return }
        // An entry from the disk is applied a little after its commit. The members may have begun to change in between.
        if isStored(entry, by: node.configuration) || isStored(entry, by: node.committedConfiguration) { return }
        violations.append("entry \(entry.index) was committed, but it is on the disks of no majority")
    }

    /// Whether the entry is on the disks of a majority, in both halves of a joint configuration.
    private func isStored(_ entry: Entry, by configuration: RaftConfiguration) -> Bool {
        [configuration.voters, configuration.outgoingVoters].allSatisfy { half in
            half.isEmpty || half.filter { disks[$0]?.holds(entry.index, entry.term) ?? false }.count * 2 > half.count
        }
    }

    private mutating func check(_ stateSnapshot: StateSnapshot, restoredBy server: ServerID) {
        if stateSnapshot.index > lastCommitted { violations.append("server \(server) restored uncommitted \(stateSnapshot.index)") }
        if let entry = committed[stateSnapshot.index], entry.term != stateSnapshot.term {
            violations.append("server \(server) restored term \(stateSnapshot.term) at \(stateSnapshot.index)")
        }
        if disks[server]?.stored.stateSnapshot != stateSnapshot { violations.append("server \(server) restored what is not on its disk") }
        if stateSnapshot.data != Self.state(at: stateSnapshot.index, bytes: stateSnapshot.data.count) {
            violations.append("server \(server) restored damaged bytes")
        }
    }

    private mutating func check(_ token: RaftToken, answeredWith index: LogIndex) {
        guard let read = openReads.removeValue(forKey: token) else { return violations.append("read \(token) was answered twice") }
        if index < read.least { violations.append("a read at \(read.server) saw \(index), but \(read.least) was committed before it") }
    }

    /// Checks election safety and leader completeness (Raft figure 3).
    mutating func checkLeader(_ server: ServerID) {
        guard let node = nodes[server], node.role == .leader else { return }
        if let known = leaders[node.term] {
            if known != server { violations.append("servers \(known) and \(server) both lead term \(node.term)") }
            return
        }
        leaders[node.term] = server
        for position in stride(from: node.firstIndex.number, through: lastCommitted.number, by: 1) {
            let term = node.term(at: LogIndex(position))
            // A later leader may have committed entries of later terms in the meantime. This leader does not know them yet.
            guard let entry = committed[LogIndex(position)], entry.term < node.term, term != entry.term else { continue }
            violations.append("leader \(server) of term \(node.term) lacks committed entry \(position)")
        }
    }

    /// Checks log matching (Raft figure 3). If two logs have the same term at an index, they must be equal up to there.
    mutating func checkLogMatching() {
        let all = servers.compactMap { nodes[$0] }
        for (position, one) in all.enumerated() {
            for other in all.dropFirst(position + 1) {
                var isSame = false
                let last = min(one.lastIndex, other.lastIndex).number
                let first = max(one.firstIndex, other.firstIndex).number
                for number in stride(from: last, through: first, by: -1) {
                    // An entry that is not in memory is on the disk.
                    let left = one.entry(at: index(number)) ?? disks[one.id]?.read(from: index(number), through: index(number)).first
                    let right = other.entry(at: index(number)) ?? disks[other.id]?.read(from: index(number), through: index(number)).first
                    isSame = isSame || left?.term == right?.term
                    if isSame, left != right { violations.append("servers \(one.id) and \(other.id) differ at \(number)") }
                }
            }
        }
    }

    /// One line for each server.
    var portrait: String {
        servers.compactMap { nodes[$0] }.map {
            let log =
                "\($0.firstIndex)...\($0.lastIndex), committed \($0.commitIndex), applied \($0.appliedIndex), durable \($0.durableIndex)"
            let members = $0.configuration
            let peers = servers.compactMap { peer in leader.flatMap { nodes[$0]?.progress(of: peer) } }
            return "\n\($0.id) \($0.status) log \(log) voters \(members.voters) old \(members.outgoingVoters) learners \(members.learners)"
                + ($0.id == leader ? "\n\(peers)" : "")
        }.joined()
    }
}
