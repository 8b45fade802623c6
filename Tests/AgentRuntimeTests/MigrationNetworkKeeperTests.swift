import AgentPorts
import PoolModel
import PoolStateMachine
import Testing

@testable import AgentRuntime

@Suite("The server's address in the migration network")
struct MigrationNetworkKeeperTests {
    private struct SoundNetwork: MigrationNetworkPort {
        func useMigrationAddresses(own: IPAddress?, peers: [ServerID: IPAddress]) async -> Bool { own != nil }
        func probeMigrationNetwork(all: Bool) async -> Bool { true }
    }

    @Test(
        "a subnet with the peer address is a fault, and so is one without an address",
        arguments: [
            ("10.0.1.0/24", []), ("10.0.0.0/24", ["migration-network-shared"]), ("10.0.0.0/16", ["migration-network-shared"]),
            ("10.0.2.0/24", ["migration-address-missing"]),
        ] as [(String, [String])])
    func reports(subnet: String, codes: [String]) async throws {
        let own = ["10.0.0.1", "10.0.1.1"].compactMap { IPAddress($0) }
        let keeper = MigrationNetworkKeeper(on: ServerID(1), stored: PoolState(), network: SoundNetwork()) { own }
        let plan = MigrationNetworkKeeper.Plan(subnet: try #require(Subnet(subnet)), poolAddress: nil, ownPeerAddress: own[0], peers: [:])
        let facts = ServerFacts(
            totalMemory: .zero, reservedMemory: .zero, processors: 1, cards: [], bridges: [], storageRoots: [], domainTypes: [],
            hypervisor: "simulated")

        #expect(await keeper.keep(plan, probesAll: true))

        #expect(keeper.completing(facts).failedChecks.codes == codes)
    }
}
