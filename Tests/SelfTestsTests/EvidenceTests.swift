import APIDocuments
import Testing

@testable import SelfTests

@Suite("The pool's own knowledge in a self-test")
struct EvidenceTests {
    private var repository = RepositoryDocument(
        name: "main", id: 1, kind: "folder", location: "/srv/main", identity: "", status: "ready", servers: ["alpha", "bravo"],
        volumeCount: 0)

    @Test("a server with a copy of a share, and one without the share, get different causes")
    mutating func namesStorageFaults() {
        repository.oldCopies = [OldCopyDocument(server: "charlie", writtenAt: nil, isAccepted: false)]

        let codes = ["alpha", "charlie", "delta"].map { Evidence.finding(of: repository, on: $0, isShared: true)?.code }

        #expect(codes == [nil, "repository-copy", "repository-missing"])
    }

    @Test("no other server needs a local repository")
    mutating func acceptsLocalStorage() {
        repository.servers = ["alpha"]

        #expect(!Evidence.isShared(repository, among: []))
        #expect(Evidence.finding(of: repository, on: "bravo", isShared: false) == nil)
    }

    @Test("a fault of `ovm doctor` fails the test only if it can harm a guest")
    func weighsFaults() {
        let none = ResourcesDocument(memoryMiB: 0, virtualCPUs: 0, networkKbps: 0)
        let facts = ServerFactsDocument(
            totalMemoryMiB: 0, reservedMemoryMiB: 0, processors: 1, cards: [], bridges: [], storageRoots: [], domainTypes: ["pvh"],
            hypervisor: "xen")
        var server = ServerDocument(
            id: 1, name: "alpha", roles: [], status: "active", isMaster: true, isReachable: true, inMaintenance: false, peerAddress: "",
            apiAddress: "", key: "", session: nil, facts: facts, capacity: none, free: none, machineCount: 0,
            joinedAt: APITime(milliseconds: 0))
        server.failedChecks = ["console-logs-off", "guest-disks-exposed"].map { FailedCheckDocument(code: $0) }

        #expect(Evidence.findings(of: server).map(\.status) == [.warning, .failed])
    }
}
