import PoolMessages
import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import WireFormat

extension PoolSimulation {
    /// Performs an agent's effects in their order.
    func perform(_ effects: [AgentEffect], of server: SimulatedServer) {
        for effect in effects {
            guard server.isRunning else { return }
            switch effect {
            case .write(let write): store(write, on: server)
            case .readEntries(let first, let last):
                report.counts.diskReads += 1
                queue.add(.diskRead(server.id, run: server.run, from: first, through: last), at: now + 300_000)
            case .send(let message, let peer): send(message, from: server, to: peer)
            case .encodeStateSnapshot(let state, let index): encode(state, index: index, on: server)
            case .decodeStateSnapshot(let data, let index):
                let result = Result { () throws(PoolStateDecodingError) in try coding.decode(data) }
                queueInput(.stateSnapshotDecoded(index: index, result), for: server, after: random.nanoseconds(100_000...20_000_000))
            case .computeDigest(let state):
                queueInput(.digestComputed(index: state.index, digest: server.coder.digest(of: state)), for: server, after: 2_000_000)
            case .answerWrite(let client, let answer): writeAnswered(client, answer)
            case .answerRead(let client, let answer): readAnswered(client, answer, by: server)
            case .listDomains(let number): list(number, on: server)
            case .perform(let id, let operation): ask(operation, id, on: server)
            case .cancel(let id): cancel(id, on: server)
            case .performStorage(let attempt, let operation): storageWorker.perform(operation, attempt, on: server)
            case .cancelStorage(let attempt): storageWorker.cancelStorage(attempt, on: server)
            case .repositoriesChanged(let places): lookForRepositories(places, on: server)
            case .peersChanged(let peers): peersChanged(peers, of: server)
            case .rebootServer: reboot(server)
            case .updateServer(let order): update(server, order)
            case .makeAuthority:
                let key = SimulatedIdentity.digest(of: random.next())
                let made = PoolAuthority(key: key, certificate: key.bytes, privateKey: key.bytes)
                queueInput(.authorityMade(made), for: server, after: random.nanoseconds(100_000...5_000_000))
            case .applied, .mastershipChanged, .goodbye, .notice, .answerProgress, .useAuthority, .useCertificate, .dismissedChanged: break
            case .halt(let message), .retire(let message): halted(server, message.words)
            case .stopped:
                end(server, isOrderly: true)
                if server.isGoingDown { cutPower(server) }
            case .tellHolder(let command): leases.tellHolder(command, on: server)
            case .readSlots(let read): leases.slots.visit(read, from: server)
            }
        }
    }

    // MARK: Disk

    private func store(_ write: RaftWrite, on server: SimulatedServer) {
        inspector.noteBallot(of: write, server)
        server.disk.ask(write)
        let isEarly = plantedBug == .acknowledgesBeforeDurable
        let slowness: ClosedRange<Int64> =
            isEarly ? 5_000_000...100_000_000 : (random.happens(10_000) ? 1_000_000...60_000_000 : 50_000...2_000_000)
        if server.diskSlowUntil > now {
            // Storage syncs once for all waiting writes, so their delays do not add up.
            server.diskFreeAt = max(server.diskFreeAt, now + random.nanoseconds(20_000_000...200_000_000))
        } else {
            server.diskFreeAt = max(server.diskFreeAt, now) + random.nanoseconds(slowness)
        }
        queue.add(.diskWrite(server.id, run: server.run), at: server.diskFreeAt)
        if isEarly { queueInput(.writeCompleted(sequence: write.sequence), for: server, after: 10_000) }
    }

    func diskWriteDone(_ id: ServerID, run: Int) {
        guard let server = servers[id], server.run == run, server.isRunning else { return }
        guard server.diskStalledUntil <= now else {
            queue.add(.diskWrite(id, run: run), at: server.diskStalledUntil)
            return
        }
        guard let sequence = server.disk.completeFirst() else { return }
        guard plantedBug != .acknowledgesBeforeDurable else { return }
        queueInput(.writeCompleted(sequence: sequence), for: server, after: 1_000)
    }

    func diskReadDone(_ id: ServerID, run: Int, from first: LogIndex, through last: LogIndex) {
        guard let server = servers[id], server.run == run, server.isRunning else { return }
        guard server.diskStalledUntil <= now else {
            return queue.add(.diskRead(id, run: run, from: first, through: last), at: server.diskStalledUntil)
        }
        queueInput(.entriesRead(from: first, server.disk.read(from: first, through: last)), for: server, after: 1_000)
    }

    private func encode(_ state: PoolState, index: LogIndex, on server: SimulatedServer) {
        report.counts.stateSnapshots += 1
        let data = coding.encode(plantedBug == .dropsTagInStateSnapshot ? Self.withoutOneTag(state) : state)
        queueInput(.stateSnapshotEncoded(index: index, data: data), for: server, after: random.nanoseconds(100_000...20_000_000))
    }

    private static func withoutOneTag(_ state: PoolState) -> PoolState {
        var parts = state.parts
        for position in parts.machines.indices {
            guard let key = parts.machines[position].tags.keys.min() else { continue }
            parts.machines[position].tags[key] = nil
            break
        }
        do { return try PoolState(restoring: parts) } catch { return state }
    }

    // MARK: Network

    func send(_ message: PeerMessage, from server: SimulatedServer, to receiver: ServerID) {
        report.counts.messages += 1
        inspector.noteVotes(message, from: server, to: receiver)
        if Self.isVote(message), !isHealing, random.happens(settings.faults.crashAfterVoteMillionths) {
            queue.add(.crash(server.id, run: server.run), at: now + random.nanoseconds(1_000...3_000_000))
        }
        // Messages that were sent before a connection closed still arrive. There is no connection to a server that is not in the peer list.
        guard knows(server, receiver) else { return tellUnreachable(receiver, to: server.id) }
        let faults = isHealing ? .none : settings.faults
        if random.happens(faults.lossMillionths) {
            report.counts.lostMessages += 1
            breakConnection(server.id, receiver)
            return
        }
        let sent = tampered(message, from: server.id, to: receiver)
        deliver(sent, from: server.id, to: receiver, faults)
        if random.happens(faults.duplicationMillionths) {
            report.counts.doubledMessages += 1
            deliver(sent, from: server.id, to: receiver, faults)
        }
        if plantedBug == .forgetsRequestIdentity, let copy = Self.withoutIdentity(message) {
            deliver(copy, from: server.id, to: receiver, faults)
        }
    }

    private static func isVote(_ message: PeerMessage) -> Bool {
        guard case .raft(let raft) = message else { return false }
        switch raft.body {
        case .voteAnswer, .voteRequest: return true
        default: return false
        }
    }

    private func deliver(_ message: PeerMessage, from sender: ServerID, to receiver: ServerID, _ faults: SimulationFaults) {
        let isSlow = random.happens(faults.slownessMillionths)
        let delay: ClosedRange<Int64> = isSlow ? 1_000_000...100_000_000 : 100_000...1_500_000
        let arrival = now + random.nanoseconds(delay)
        if isSlow { report.counts.delayedMessages += 1 }
        if network.send(NetworkLink(sender: sender, receiver: receiver), arrivingAt: arrival) { report.counts.overtakingMessages += 1 }
        queue.add(.message(message, from: sender, to: receiver), at: arrival)
    }

    func arrive(_ message: PeerMessage, from sender: ServerID, at receiver: ServerID, _ event: SimulationEvent) {
        if leases.haltedAgentTakes(message, from: sender, at: receiver) { return }
        guard let server = servers[receiver], server.isRunning, !network.isCut(sender, receiver) else {
            if network.isCut(sender, receiver) { report.counts.lostMessages += 1 }
            tellUnreachable(receiver, to: sender)
            return
        }
        // An agent accepts messages only from servers in its peer list, identified by their keys.
        guard knows(server, sender) else {
            tellUnreachable(receiver, to: sender)
            return
        }
        guard !isPaused(server, event) else { return }
        inspector.noteGrant(message, from: sender, to: receiver)
        step(server, .received(message, from: sender))
    }

    /// Breaks the connection after a lost message, since TCP loses data only when a connection breaks.
    private func breakConnection(_ sender: ServerID, _ receiver: ServerID) {
        tellUnreachable(receiver, to: sender)
        tellUnreachable(sender, to: receiver)
        if let server = servers[receiver], random.happens(500_000) {
            queueInput(.peerConnectionClosed(sender), for: server, after: random.nanoseconds(100_000...5_000_000))
        }
        connect(sender, receiver, after: random.nanoseconds(1_000_000...50_000_000))
    }

    private func tellUnreachable(_ peer: ServerID, to id: ServerID) {
        guard let server = servers[id], server.isRunning else { return }
        guard network.pendingNotices.insert(NetworkLink(sender: id, receiver: peer)).inserted else { return }
        queueInput(.peerUnreachable(peer), for: server, after: random.nanoseconds(200_000...200_000_000))
    }

    /// Reports a new connection to both servers, if a connection is possible.
    func connect(_ one: ServerID, _ other: ServerID, after nanoseconds: Int64) {
        guard let first = servers[one], let second = servers[other], first.isRunning, second.isRunning else { return }
        guard !network.isCut(one, other), !network.isCut(other, one) else { return }
        guard knows(first, other), knows(second, one) else { return }
        queueInput(.peerConnected(other), for: first, after: nanoseconds)
        queueInput(.peerConnected(one), for: second, after: nanoseconds)
    }

    /// Whether a server's agent has the other server in its peer list, with the correct key.
    func knows(_ server: SimulatedServer, _ other: ServerID) -> Bool {
        guard let key = servers[other]?.introduction.key else { return false }
        return server.peers.indices.contains { server.peers[$0].server == other && server.peers[$0].key == key }
    }

    private func peersChanged(_ peers: [PeerDescription], of server: SimulatedServer) {
        let former = server.peers
        server.peers = peers
        for peer in peers where !former.contains(peer) {
            connect(server.id, peer.server, after: random.nanoseconds(1_000_000...20_000_000))
        }
    }

    private func tampered(_ message: PeerMessage, from sender: ServerID, to receiver: ServerID) -> PeerMessage {
        guard let bug = plantedBug, case .raft(let raft) = message else { return message }
        switch (bug, raft.body) {
        case (.raisesTerms, .append), (.raisesTerms, .heartbeat):
            return random.happens(2_000) ? .raft(RaftMessage(term: raft.term.next, body: raft.body)) : message
        case (.grantsRefusedVotes, .voteAnswer): return .raft(RaftMessage(term: raft.term, body: .voteAnswer(isGranted: true)))
        case (.grantsRefusedVotes, .preVoteAnswer):
            return .raft(RaftMessage(term: raft.term, body: .preVoteAnswer(isGranted: true, isLeaderAlive: false)))
        case (.skipsJoint, .append(let index, let term, let entries, let commit)):
            return .raft(
                RaftMessage(
                    term: raft.term,
                    body: .append(previousIndex: index, previousTerm: term, entries: entries.map(Self.withoutJoint), commit: commit)))
        case (.overstatesMatch, .appendAccepted(let match)):
            return .raft(RaftMessage(term: raft.term, body: .appendAccepted(matchIndex: match.advanced(by: 1))))
        default: return message
        }
    }

    /// Replaces a joint configuration, which needs both majorities, by the new configuration.
    private static func withoutJoint(_ entry: RaftEntry) -> RaftEntry {
        guard case .configuration(let configuration) = entry.content, configuration.isJoint else { return entry }
        let plain = RaftConfiguration(voters: configuration.voters, learners: configuration.learners)
        return RaftEntry(index: entry.index, term: entry.term, content: .configuration(plain), size: entry.size)
    }

    /// Copies a forwarded write with another sequence number, so that the pool cannot recognise the duplicate.
    private static func withoutIdentity(_ message: PeerMessage) -> PeerMessage? {
        guard case .forward(let entry) = message, case .machine(_, .putTag) = entry.command, let request = entry.request else { return nil }
        let other = RequestIdentity(
            member: request.member, session: request.session, sequence: request.sequence + 10_000,
            firstOutstanding: request.firstOutstanding)
        return .forward(
            PoolEntry(
                command: entry.command, principal: entry.principal, proposedAt: entry.proposedAt, reason: entry.reason, request: other))
    }

    // MARK: The end of an agent

    private func halted(_ server: SimulatedServer, _ sentence: String) {
        server.hasHalted = true
        end(server, isOrderly: false)
        let isRemoved = checks.reference.servers[server.id]?.isRemoved ?? false
        if !isRemoved, !server.isLost { violated("The agent of server \(server.id) halted: \(sentence)") }
    }
}
