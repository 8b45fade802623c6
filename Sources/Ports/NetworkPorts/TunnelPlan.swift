package import PoolModel

/// The servers between which private networks are encrypted.
package struct TunnelPlan: Hashable, Sendable {
    /// The UDP port of WireGuard on each server.
    package static let port: Int = 8_899
    /// This file has the names of the peers that are up, and do not answer on that port. `ovm doctor` reads it.
    package static let faultFile: String = "/run/xen/ovm-silent-tunnels"

    package struct Peer: Hashable, Sendable {
        package let server: ServerID
        package let name: String
        /// One of `NetworkPlan.peers`.
        package let host: String
        /// Empty until the server has published its key.
        package let key: [UInt8]
        /// Whether the master receives the heartbeats of the server's agent.
        package let isUp: Bool

        package init(_ server: ServerID, name: String, host: String, key: [UInt8], isUp: Bool) {
            self.server = server
            self.name = name
            self.host = host
            self.key = key
            self.isUp = isUp
        }
    }

    package let own: ServerID
    /// Sorted by number.
    package let peers: [Peer]

    package init(own: ServerID, peers: [Peer]) {
        self.own = own
        self.peers = peers
    }
}
