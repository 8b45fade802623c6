import PoolModel

extension RaftNode {
    /// Begins a change of the members (dissertation §4.3). A change of the voters goes through a joint configuration. A change of the
    /// learners does not need one, because learners are in no majority.
    mutating func changeConfiguration(_ wanted: RaftConfiguration, token: RaftToken) {
        if let refusal = refusalOfChange(to: wanted) {
            return effects.append(.proposalRefused(token: token, refusal))
        }
        let present = configuration
        let next =
            wanted.voters == present.voters
            ? wanted
            : RaftConfiguration(voters: wanted.voters, outgoingVoters: present.voters, learners: wanted.learners)
        appendConfiguration(next)
        effects.append(.proposalAppended(token: token, index: log.lastIndex, term: term))
        replicateToAll()
    }

    private func refusalOfChange(to wanted: RaftConfiguration) -> RaftRefusal? {
        guard role == .leader else { return .notLeader(leader: leader) }
        if leading.transfer != nil { return .transferringLeadership }
        // Before its first commit in this term, a leader cannot know whether another configuration change is under way (hazard B1).
        let isChanging = configuration.isJoint || configurations.latest.index > commitIndex
        if isChanging || commitIndex < leading.firstIndex { return .configurationChangeInProgress }
        return wanted.voters.isEmpty || wanted == configuration ? .invalidConfiguration : nil
    }

    private mutating func appendConfiguration(_ next: RaftConfiguration) {
        append(.configuration(next), size: 0)
        for member in next.members where member != id && leading.position(of: member) == nil {
            let position = leading.peers.firstIndex { $0.server > member } ?? leading.peers.endIndex
            leading.peers.insert(PeerProgress(server: member, nextIndex: log.lastIndex, now: now), at: position)
        }
        if let target = leading.transfer?.target, !next.voters.contains(target) { leading.transfer = nil }
    }

    /// Takes the next step of a change of the members, after a configuration was committed.
    ///
    /// If it was the joint configuration, the present leader appends the new one (hazard B3). If it was the new one, the leader stops
    /// sending to the servers that are not in it. The leader itself may be one of them.
    mutating func continueConfigurationChange() {
        guard role == .leader, configurations.latest.index <= commitIndex else { return }
        let present = configuration
        if present.isJoint {
            appendConfiguration(RaftConfiguration(voters: present.voters, learners: present.learners))
            return replicateToAll()
        }
        // Removed servers have received entries until now, so that they learn of their removal. A leader that was removed informs
        // everybody.
        let members = present.members
        let isLeaving = !present.voters.contains(id)
        tellCommitIndex(to: leading.peers.map(\.server).filter { isLeaving || !members.contains($0) })
        leading.peers.removeAll { !members.contains($0.server) }
        if isLeaving { resignAfterRemoval() }
    }

    /// Steps down, because this leader is no longer a voter. The best follower is asked to start an election at once (dissertation §4.2.2).
    private mutating func resignAfterRemoval() {
        if let target = bestSuccessor, let position = leading.position(of: target),
            leading.peers[position].matchIndex == log.lastIndex
        {
            emit(.timeoutNow, to: target)
        }
        stepDown(because: "it is no longer one of the servers that elect the master")
    }
}
