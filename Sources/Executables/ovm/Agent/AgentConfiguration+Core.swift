import AgentCore
import AgentRuntime
import APIClient
import APIDocuments
import OpenSSLTransport
import PoolModel
import RaftCore
import ServerEnvironment

extension AgentConfiguration {
    /// The core's settings, with this server's own timing if agent.json has one.
    var agentSettings: AgentSettings {
        var settings = AgentSettings()
        settings.addresses = announcedAddresses
        if let evacuationSeconds { settings.evacuationTime = .seconds(evacuationSeconds) }
        if let timing {
            settings.raft.heartbeatInterval = .milliseconds(timing.heartbeatMilliseconds)
            settings.raft.electionTimeoutLeast = .milliseconds(timing.electionMilliseconds)
            settings.raft.electionTimeoutMost = .milliseconds(timing.electionMilliseconds * 2)
            // With longer times, a server would otherwise count as unreachable between two heartbeats.
            settings.unreachableAfter = max(settings.unreachableAfter, settings.raft.electionTimeoutMost * 2)
            // Such a server is slow, and each listing costs it time. The hypervisor reports most changes by itself.
            settings.listInterval = max(settings.listInterval, settings.raft.electionTimeoutMost)
            settings.raft.diskStall = max(settings.raft.diskStall, settings.raft.electionTimeoutMost)
        }
        return settings
    }

    /// The addresses that the agent announces. Nil if it listens on all of its addresses, because nobody can connect to such an address.
    var announcedAddresses: ServerAddresses? {
        [peerAddress, apiAddress].contains { NetworkAddress($0)?.isWildcard ?? true }
            ? nil : ServerAddresses(peer: peerAddress, query: apiAddress)
    }

    /// The servers that the agent connects to at first. The names and keys were checked when agent.json was read.
    var peerDescriptions: [PeerDescription] {
        initialPeers.compactMap { peer in
            guard let name = ServerName(peer.name), let key = SHA256Digest(hexadecimal: peer.key) else { return nil }
            return PeerDescription(
                server: ServerID(peer.server), name: name, address: peer.address, key: key)
        }
    }
}

extension NetworkAddress {
    var isWildcard: Bool { host == "0.0.0.0" || host == "::" }

    /// Reads an address of agent.json.
    ///
    /// - Throws: `AgentHalt`, because the agent cannot start without it.
    static func required(_ text: String) throws(AgentHalt) -> NetworkAddress {
        guard let address = NetworkAddress(text) else {
            throw AgentHalt(
                message: """
                    The address \(text.prefix(80)) in agent.json must have the form HOST:PORT, with a port from 1 to 65535. \
                    Correct the address, then restart the agent.
                    """)
        }
        return address
    }
}

extension UniqueIdentifier {
    /// Reads a UUID of agent.json.
    ///
    /// - Throws: `AgentHalt`, because the agent cannot start without it.
    static func required(_ text: String) throws(AgentHalt) -> UniqueIdentifier {
        guard let identifier = UniqueIdentifier(text) else {
            throw AgentHalt(message: "The value \(text.prefix(80)) in agent.json is not a UUID. Restore agent.json from a copy.")
        }
        return identifier
    }
}
