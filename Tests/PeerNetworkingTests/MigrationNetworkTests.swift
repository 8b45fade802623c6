import AgentPorts
import NIOCore
import PoolModel
import Testing

@testable import PeerNetworking

@Suite("The migration network")
struct MigrationNetworkTests {
    private func withPair(_ body: (TestAgent, TestAgent) async throws -> Void) async throws {
        var limits = PeerLimits.patient
        limits.probe = .seconds(60)
        try await withAgents(1...2, of: try LaboratoryPool(), limits: limits) { try await body($0[0], $0[1]) }
    }

    private func use(_ own: String?, peer: String, on agent: TestAgent) async throws -> Bool {
        let address = try #require(IPAddress(peer))
        return await agent.network.useMigrationAddresses(
            own: own.flatMap { IPAddress($0) }, peers: [ServerID(3 - agent.server.number): address])
    }

    /// Sends bytes, and returns the address at which they have arrived.
    private func migrate(from source: TestAgent, to target: TestAgent, epoch: UInt64) async throws -> String? {
        let name = try #require(VirtualMachineName("web01"))
        let ends = [target.server, source.server].map {
            DomainTransfer(
                machine: VirtualMachineID(7), name: name, epoch: PlacementEpoch(epoch), peer: $0, isLive: true, bandwidth: nil,
                memory: Mebibytes(1))
        }
        async let awaited = target.network.awaitTransfer(ends[1])
        let near = try await source.network.openTransfer(ends[0])
        let far = try await awaited
        try await near.write([1, 2, 3])
        #expect(try await far.read() == [1, 2, 3])
        let address = await target.network.localAddress(ofEpoch: PlacementEpoch(epoch))
        near.close(nil)
        far.close(nil)
        return address
    }

    @Test("a migration uses the second addresses while they work, and the peer addresses otherwise")
    func fallsBack() async throws {
        try await withPair { source, target in
            #expect(try await use("127.0.0.2", peer: "127.0.0.3", on: source))
            #expect(try await use("127.0.0.3", peer: "127.0.0.2", on: target))
            #expect(try await migrate(from: source, to: target, epoch: 1) == "127.0.0.3")

            #expect(try await use(nil, peer: "127.0.0.2", on: target) == false)
            try await eventually("the target still listens") { await source.network.probeMigrationNetwork(all: true) == false }
            #expect(try await migrate(from: source, to: target, epoch: 2) == "127.0.0.1")
            #expect(try await migrate(from: target, to: source, epoch: 3) == "127.0.0.1")

            #expect(try await use("127.0.0.3", peer: "127.0.0.2", on: target))
            #expect(await source.network.probeMigrationNetwork(all: false))
            #expect(try await migrate(from: source, to: target, epoch: 4) == "127.0.0.3")
        }
    }

    @Test("the subnet of the peer addresses needs no second listener, and a foreign address gets none")
    func listens() async throws {
        try await withPair { source, target in
            let usesOwn = try await use("127.0.0.1", peer: "127.0.0.1", on: source)
            #expect(usesOwn)
            #expect(await source.network.probeMigrationNetwork(all: true))
            let usesForeign = try await use("192.0.2.77", peer: "127.0.0.1", on: target)
            #expect(!usesForeign)
        }
    }
}

extension PeerNetwork {
    fileprivate func localAddress(ofEpoch epoch: PlacementEpoch) -> String? {
        connections.values.first { $0.transfer?.epoch == epoch }?.channel.localAddress?.ipAddress
    }
}
