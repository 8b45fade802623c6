import AgentCore
import PoolModel

/// Chooses the address at which this agent calls a peer. The pool's state may have an old one, because a new address needs a master, and a
/// master needs connections. A wrong address does no harm: a peer must show its key.
struct PeerAddresses {
    /// The addresses that an operator has given in agent.json.
    private let hints: [ServerID: String]
    /// The addresses that the peers have named when they called.
    private var announced: [ServerID: String] = [:]
    /// The address of the next attempt, if it is not the first candidate.
    private var next: [ServerID: String] = [:]

    init(hints: [ServerID: String]) { self.hints = hints }

    func address(of peer: PeerDescription) -> String {
        let all = candidates(of: peer)
        return all.first { $0 == next[peer.server] } ?? all[0]
    }

    mutating func heard(_ address: String, of server: ServerID) {
        guard PeerNetwork.hostAndPort(address) != nil, announced.updateValue(address, forKey: server) != address else { return }
        next[server] = nil
    }

    /// Goes on to the next candidate, unless the attempt on the other channel has done that.
    mutating func failed(_ address: String, of peer: PeerDescription) {
        let all = candidates(of: peer)
        guard address == self.address(of: peer), let position = all.firstIndex(of: address) else { return }
        next[peer.server] = all[(position + 1) % all.count]
    }

    private func candidates(of peer: PeerDescription) -> [String] {
        [announced[peer.server], hints[peer.server], peer.address].reduce(into: []) { all, address in
            if let address, !all.contains(address) { all.append(address) }
        }
    }
}
