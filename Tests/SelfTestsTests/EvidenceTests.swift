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

    @Test("the test does not take the last space of a repository")
    mutating func sparesSpace() {
        var codes: [String?] = []
        for free in [nil, 959, 960] as [Int?] {
            repository.freeMiB = free
            codes.append(Evidence.lackOfSpace(in: repository, forMebibytes: 480)?.code)
        }

        #expect(codes == [nil, "repository-full", nil])
    }

    @Test("no server is reset while another one is down, or while it has a second machine")
    func refusesReset() {
        func code(_ servers: ServerDocument...) -> String? { Evidence.obstacle(toResetting: "alpha", among: servers)?.code }
        let alpha = Self.server("alpha", status: "maintenance", machines: 1)
        var leaving = Self.server("bravo")
        leaving.isGoingDown = true

        #expect(code(alpha, Self.server("bravo", machines: 9)) == nil)
        #expect(code(alpha, Self.server("bravo", status: "unreachable")) == "server-down")
        #expect(code(alpha, leaving) == "server-down")
        #expect(code(Self.server("alpha", status: "maintenance", machines: 2), Self.server("bravo")) == "server-in-use")
    }

    @Test("high availability fails the test if the pool could have it, and is not switched off")
    func weighsAvailability() {
        func statuses(_ status: String, isExpected: Bool) -> [SelfTestCheckDocument.Status] {
            let availability = AvailabilityDocument(status: status, protectedMachines: 0, unprotectedMachines: 0)
            return Evidence.findings(of: availability, among: [Self.server("alpha")], isExpected: isExpected).map(\.status)
        }

        #expect(["on", "off", "unavailable"].map { statuses($0, isExpected: true) } == [[], [.skipped], [.failed]])
        #expect(statuses("unavailable", isExpected: false) == [.warning])
    }

    @Test("a witness needs no virtualisation, but must be up")
    func judgesWitness() {
        var witness = Self.server("tiny")
        witness.facts = nil

        #expect(Evidence.findings(of: witness).isEmpty)
        #expect(Evidence.findings(of: Self.server("tiny", status: "unreachable")).map(\.code) == ["server-down"])
    }

    private static func server(_ name: String, status: String = "active", machines: Int = 0) -> ServerDocument {
        let none = ResourcesDocument(memoryMiB: 0, virtualCPUs: 0, networkKbps: 0)
        let facts = ServerFactsDocument(
            totalMemoryMiB: 0, reservedMemoryMiB: 0, processors: 1, cards: [], bridges: [], storageRoots: [], domainTypes: ["pvh"],
            hypervisor: "xen")
        return ServerDocument(
            id: 1, name: name, roles: [], status: status, isMaster: true, isReachable: true, inMaintenance: false, peerAddress: "",
            apiAddress: "", key: "", session: nil, facts: facts, capacity: none, free: none, machineCount: machines,
            joinedAt: APITime(milliseconds: 0))
    }

    @Test("a fault of `ovm doctor` fails the test only if it can harm a guest")
    func weighsFaults() {
        var server = Self.server("alpha")
        server.failedChecks = ["console-logs-off", "guest-disks-exposed"].map { FailedCheckDocument(code: $0) }

        #expect(Evidence.findings(of: server).map(\.status) == [.warning, .failed])
    }
}
