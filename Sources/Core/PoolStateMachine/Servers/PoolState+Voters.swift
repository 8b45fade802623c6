package import PoolModel

extension PoolState {
    /// Whether a change of the voters adds events.
    package var notesVotes: Bool { context.decides(by: .votesHaveEvents) }

    /// Applies Raft's entry that changes the voters. The state has no list of them, so only events remain.
    ///
    /// - Precondition: `index` follows the applied index.
    package mutating func changeVoters(from former: [ServerID], to present: [ServerID], at index: LogIndex) {
        skip(to: index)
        guard notesVotes else { return }
        let names: [ServerName] = present.compactMap { servers[$0]?.name }.sorted()
        for id in Set(former).symmetricDifference(present).sorted() {
            guard let server = servers[id] else { continue }
            context.noteWithoutCommand(server, .serverVote, .voteChanged(server: server.name, votes: present.contains(id), voters: names))
        }
    }
}
