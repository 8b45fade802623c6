import AgentCore
import AgentPorts
import Logging
import NIOCore
package import PoolModel
import WireFormat

/// The addresses of the migration network, and the results of its tests.
struct MigrationPaths {
    /// The address at which this agent listens. Nil if it has none in the network.
    var own: IPAddress?
    /// Nil if the listener of the peer address serves `own` too.
    var listener: (any Channel)?
    /// The address at which listening has failed last. The cause is logged once.
    var unusable: IPAddress?
    var peers: [ServerID: IPAddress] = [:]
    /// Whether each peer has passed its last test.
    var verdicts: [ServerID: Bool] = [:]
}

/// Migrations use the second network only after a test. Otherwise they use the peer addresses, so that a server can always be evacuated.
extension PeerNetwork: MigrationNetworkPort {
    package func useMigrationAddresses(own: IPAddress?, peers: [ServerID: IPAddress]) async -> Bool {
        let former: [ServerID: IPAddress] = migrationPaths.peers
        migrationPaths.verdicts = migrationPaths.verdicts.filter { former[$0.key] == peers[$0.key] }
        migrationPaths.peers = peers
        if own != migrationPaths.own { await listenForMigrations(at: own) }
        return migrationPaths.own != nil
    }

    package func probeMigrationNetwork(all: Bool) async -> Bool {
        // A server that is down has its own alert.
        let connected: [PeerDescription] = peers.values.filter {
            outgoing[PeerRoute(server: $0.server, channel: .urgent)]?.connection != nil
        }
        migrationPaths.verdicts = migrationPaths.verdicts.filter { verdict in connected.contains { $0.server == verdict.key } }
        let due: [PeerDescription] = connected.filter { all || migrationPaths.verdicts[$0.server] != true }
        await withDiscardingTaskGroup { group in
            for peer in due { group.addTask { _ = await self.probe(peer) } }
        }
        return !migrationPaths.verdicts.values.contains(false)
    }

    /// The address of a peer in the migration network, if test data reaches it now. A peer that is known to be silent costs no time.
    func provenMigrationAddress(of peer: PeerDescription) async -> String? {
        guard migrationPaths.verdicts[peer.server] != false else { return nil }
        return await probe(peer)
    }

    /// The connections that the former listener has accepted stay open.
    private func listenForMigrations(at address: IPAddress?) async {
        migrationPaths.listener?.close(promise: nil)
        migrationPaths.listener = nil
        migrationPaths.own = nil
        migrationPaths.verdicts = [:]
        guard let address, !isClosing, let first: SocketAddress = listener?.localAddress, let port: Int = first.port else { return }
        let bound: IPAddress? = first.ipAddress.flatMap { IPAddress($0) }
        // The wildcard of IPv6 includes the addresses of IPv4.
        let isServed: Bool = [address, IPAddress(address.version, 0), IPAddress(.v6, 0)].contains { $0 == bound }
        do {
            if !isServed { migrationPaths.listener = try await bind(host: address.description, port: port) }
            if isClosing { migrationPaths.listener?.close(promise: nil) }
            migrationPaths.own = address
            migrationPaths.unusable = nil
        } catch {
            guard migrationPaths.unusable != address else { return }
            migrationPaths.unusable = address
            let cause: String = Self.explain("The agent cannot listen for migrations at \(address), port \(port)", error)
            log.warning("\(cause)")
        }
    }

    /// Tests the way to a peer, and stores the result.
    ///
    /// - Returns: the peer's address in the migration network if the test has passed.
    private func probe(_ peer: PeerDescription) async -> String? {
        guard !isClosing, migrationPaths.own != nil, let address: IPAddress = migrationPaths.peers[peer.server],
            let port: Int = Self.hostAndPort(addresses.address(of: peer))?.1
        else { return nil }
        let host: String = address.description
        let limit: Duration = configuration.limits.probe
        let failure: TransferFailure? = await withTaskGroup(of: TransferFailure?.self, returning: TransferFailure?.self) { group in
            group.addTask { await self.sendTestData(to: peer, host: host, port: port) }
            group.addTask {
                do { try await ContinuousClock().sleep(for: limit) } catch { return TransferFailure("The test was cancelled.") }
                return TransferFailure("The test data did not arrive within \(limit.components.seconds) s.")
            }
            let first: TransferFailure? = await group.next() ?? nil
            group.cancelAll()
            return first
        }
        guard !Task.isCancelled, migrationPaths.own != nil, migrationPaths.peers[peer.server] == address else { return nil }
        let wasSilent: Bool = migrationPaths.verdicts.updateValue(failure == nil, forKey: peer.server) == false
        guard let failure else {
            if wasSilent { log.info("The migration network reaches server \(peer.name) again.") }
            return host
        }
        if !wasSilent {
            let fault: String = "The migration network does not reach server \(peer.name) at \(address)."
            log.warning("\(fault) \(failure.cause) Migrations use the peer address of that server instead.")
        }
        return nil
    }

    /// A whole piece needs packets of the full size. A switch with too small an MTU lets only the handshake pass.
    ///
    /// - Parameter host: a text. A debug build crashes if the closure of a child task captures an `IPAddress`, and passes it on here.
    private func sendTestData(to peer: PeerDescription, host: String, port: Int) async -> TransferFailure? {
        do throws(TransferFailure) {
            let stream: PeerTransferStream = try await connect(
                .probe, to: peer, host: host, port: port, within: configuration.limits.probe)
            try await stream.write([UInt8](repeating: 0, count: TransferLimits.pieceBytes))
            try await stream.finish()
            stream.close(nil)
            return nil
        } catch {
            return error
        }
    }
}
