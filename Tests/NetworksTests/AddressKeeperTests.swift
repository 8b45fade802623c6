import AgentCore
import AgentPorts
import Logging
import NetworkPorts
import PoolModel
import PoolStateMachine
import Testing

@testable import Networks

/// A server in whose subnet another computer answers for each address.
private actor ContestedHost: AddressPort, AddressListenerPort {
    var calls: [String] = []

    func probe(_ address: PoolAddress) -> AddressFault? { .inUse(mac: "02:00:00:00:00:01") }
    func hold(_ address: PoolAddress, announces: Bool) -> AddressFault? {
        calls.append("hold")
        return nil
    }
    func release(_ address: PoolAddress) { calls.append("release") }
    func listen(at ip: IPAddress, port: Int, names: [String], certificate: WebCertificate?) -> WebCertificate {
        WebCertificate(chain: [1], privateKey: [2], names: names, expiresAt: .zero)
    }
    func stopListening() {}
}

@Suite("The keeper of the pool's address")
struct AddressKeeperTests {
    @Test(
        "it takes the address from a former holder but not from a stranger, and gives it up without a majority", arguments: [true, false])
    func keeps(wasHeld: Bool) async throws {
        let id = ServerID(1)
        let address = try #require(PoolAddress("10.0.0.10/24"))
        let server = NewServer(
            name: try #require(ServerName("alpha")), peerAddress: "10.0.0.1:8899", apiAddress: "10.0.0.1:4443", roles: .all,
            key: try #require(SHA256Digest(bytes: [UInt8](repeating: 1, count: 32))), storage: UniqueIdentifier(high: 1, low: 1))
        var parts = PoolStateParts()
        parts.servers = [Server(id: id, server)]
        parts.nextServer = 2
        parts.settings.address = address
        parts.addressReport = AddressReport(server: ServerID(2), address: address)
        parts.addressReport?.isHeld = wasHeld
        let state = try PoolState(restoring: parts)
        func plan(age: Duration) -> AddressPlan? {
            let mastership = MastershipStatus(isMaster: true, master: id, term: Term(1))
            return AddressKeeper.plan(state, AnswerContext(answeredBy: id, mastership: mastership, index: .zero, age: age))
        }
        let host = ContestedHost()
        let keeper = AddressKeeper(on: id, host: host, listener: host, log: Logger(label: "test"))

        await keeper.keep(plan(age: .zero), as: "alpha")
        let report = try #require(await keeper.unreported)
        await keeper.keep(plan(age: .seconds(3)), as: "alpha")

        #expect(report.isHeld == wasHeld)
        #expect(report.fault?.code == (wasHeld ? nil : Message.poolAddressInUse.code))
        #expect(await host.calls == (wasHeld ? ["hold", "release"] : ["release"]))

        // A successor finds the conflict again before its alert ends.
        for _ in 0...10 { await keeper.keep(plan(age: .zero), as: "alpha") }
        #expect(await keeper.unreported?.fault?.code == Message.poolAddressInUse.code)
    }
}
