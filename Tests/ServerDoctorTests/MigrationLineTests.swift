import APIDocuments
import Testing

@testable import ServerDoctor

@Suite("The doctor's line about the migration network")
struct MigrationLineTests {
    private func lines(address: String?, fault: String? = nil) -> [CheckResult] {
        let none = ResourcesDocument(memoryMiB: 0, virtualCPUs: 0, networkKbps: 0)
        var facts = ServerFactsDocument(
            totalMemoryMiB: 0, reservedMemoryMiB: 0, processors: 1, cards: [], bridges: [], storageRoots: [], domainTypes: [],
            hypervisor: "xen")
        facts.migrationAddress = address
        var server = ServerDocument(
            id: 1, name: "alpha", roles: [], status: "active", isMaster: true, isReachable: true, inMaintenance: false, peerAddress: "",
            apiAddress: "", key: "", session: nil, facts: facts, capacity: none, free: none, machineCount: 0,
            joinedAt: APITime(milliseconds: 0))
        server.failedChecks = fault.map { [FailedCheckDocument(code: $0)] }
        return Examination.migrationNetwork(of: server)
    }

    @Test("it passes with the address, but not beside a fault of that network")
    func namesAddress() {
        let line = lines(address: "10.0.1.1", fault: "clock-wrong").first

        #expect(line?.status == .passed && line?.detail.contains("10.0.1.1") == true)
        #expect(lines(address: nil).map(\.status) == [.skipped])
        for fault in ["migration-network-shared", "migration-network-silent"] { #expect(lines(address: "10.0.1.1", fault: fault).isEmpty) }
    }
}
