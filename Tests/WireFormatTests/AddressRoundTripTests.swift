import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing
import WireFormat

@Suite("The pool's address on the wire")
struct AddressRoundTripTests {
    @Test("the setting and the report are kept in entries and in a snapshot")
    func roundTrips() throws {
        var report = AddressReport(server: ServerID(1), address: try #require(PoolAddress("fd00::10/64")))
        report.isHeld = true
        report.fault = .poolAddressInvalid
        report.certificate = WebCertificate(chain: [1], privateKey: [2], names: ["pool"], expiresAt: PoolTime(milliseconds: 3))
        var change = PoolSettingsChange()
        change.address = "fd00::10/64"
        change.addressName = ""
        change.migrationNetwork = "fd01::/64"
        var parts = PoolStateParts()
        parts.settings.address = report.address
        parts.settings.addressName = "pool"
        parts.settings.migrationNetwork = Subnet("fd01::/64")
        var facts = ServerFacts(
            totalMemory: Mebibytes(1_024), reservedMemory: .zero, processors: 1, cards: [], bridges: [], storageRoots: [], domainTypes: [],
            hypervisor: "simulated")
        facts.migrationAddress = IPAddress("fd01::1")
        let reported = PoolCommand.serverFacts(server: ServerID(1), session: SessionNumber(1), facts)
        #expect(reported.minimumFormat == 2 && PoolCommand.changeSettings(change).minimumFormat == 2)
        parts.addressReport = report

        for command in [PoolCommand.addressReported(report), .changeSettings(change), reported] {
            let entry = PoolEntry(command: command, principal: .server(ServerID(1)), proposedAt: .zero)
            let raft = RaftEntry(index: LogIndex(1), term: Term(1), content: .command(entry), size: WirePoolCoding().size(of: entry))
            #expect(try WireEntryCoding().decode(WireEntryCoding().record(raft)) == raft)
        }
        let coding = WireStateSnapshotCoding()
        #expect(try coding.decode(coding.record(try PoolState(restoring: parts))).parts == parts)
    }
}
