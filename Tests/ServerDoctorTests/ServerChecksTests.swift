import APIDocuments
import AgentPorts
import Foundation
import PoolModel
import ServerEnvironment
import Testing

@testable import ServerDoctor

@Suite("The checks of a server")
struct ServerChecksTests {
    @Test("a healthy server passes each check, with a real import")
    func passes() async throws {
        let fake = try FakeServer()

        let results = await fake.run(repositories: [try fake.repository("main", 1)])

        #expect(results.allSatisfy { $0.status == .passed }, "\(results)")
        #expect(Set(results.map(\.check)) == Set(ServerCheck.allCases).subtracting([.ports, .migrationNetwork]))
        #expect(try FileManager.default.contentsOfDirectory(atPath: "\(fake.root)/main") == [".ovm-repository"])
    }

    @Test("a server without restic or FUSE fails its check")
    func missesBackupTools() async throws {
        let fake = try FakeServer()
        fake.server.backupTools = { .failure(BackupError(.local, "no restic")) }

        #expect(await fake.words(.backupTools) == ["backup-tools-fail"])
    }

    @Test("a check that does not apply is skipped: without Xen, without root, and with a simulated hypervisor")
    func skips() async throws {
        let fake = try FakeServer()
        fake.server.xen = { .unavailable(cause: "No Xen.", fix: nil) }
        let withoutXen = await fake.words(.xen, .domain0Memory, .consoleLogs, .shutdown, .bridge)
        fake.server.isRoot = false
        let withoutRoot = await fake.words(.xen, .importSandbox, .clock)
        fake.hypervisor = .simulated

        #expect(withoutXen == ["xen-unavailable", "skipped", "skipped", "skipped", "passed"])
        #expect(withoutRoot == ["skipped", "skipped", "passed"])
        #expect(
            await fake.words(.xen, .bridge, .clock, .storage, repositories: []) == ["skipped", "skipped", "skipped", "passed", "skipped"])
    }

    @Test(
        "Domain-0's memory is fixed by a size or a maximum",
        arguments: [
            ("dom0_mem=1G", true), ("a dom0_mem=min:1G,max:2G b", true), ("dom0_mem=min:1G", false), ("dom0_mem=", false), ("", false),
        ])
    func readsCommandLine(line: String, isFixed: Bool) { #expect(HostChecks.domain0Memory(line).status == (isFixed ? .passed : .failed)) }

    @Test("a bridge of Linux or of Open vSwitch must exist and be up")
    func findsBridges() async throws {
        let fake = try FakeServer()
        try fake.write("sys/class/net/xenbr0/flags", "0x1002\n")
        let down = await fake.words(.bridge)
        try fake.remove("sys/class/net/xenbr0")
        try fake.write("sys/class/net/ovs0/flags", "0x1043\n")
        let none = await fake.words(.bridge)
        try fake.program("usr/bin/ovs-vsctl", "echo ovs0")

        #expect(down + none + (await fake.words(.bridge)) == ["bridge-down", "no-bridge", "passed"])
    }

    @Test("a bridge needs a port that is no guest, unless the server routes for it")
    func findsPorts() async throws {
        let fake = try FakeServer()
        try fake.remove("sys/class/net/xenbr0/brif/eno1")
        try fake.write("sys/class/net/xenbr0/brif/vif1.0", "")
        #expect(await fake.words(.bridge) == ["bridge-without-port"])

        try fake.write("proc/sys/net/ipv4/conf/xenbr0/forwarding", "1\n")
        #expect(await fake.words(.bridge) == ["passed"])
    }

    @Test("a DHCP service that the agent cannot start fails its check")
    func findsFaultOfDHCP() async throws {
        let fake = try FakeServer()
        try fake.write("run/xen/ovm-dhcp/fault", "dnsmasq has not started.")

        #expect(await fake.words(.dhcp) == ["dhcp-fails"])
    }

    @Test("a tunnel that the agent finds silent fails its check")
    func findsSilentTunnel() async throws {
        let fake = try FakeServer()
        try fake.write("run/xen/ovm-silent-tunnels", "xen2")

        #expect(await fake.words(.tunnels) == ["tunnel-silent"])
    }

    @Test("the clock, the console logs and the unit for the shutdown fail with their codes")
    func failsWithCodes() async throws {
        let fake = try FakeServer()
        fake.server.clockError = { .seconds(16) }
        try fake.write("proc/7/cmdline", "xenconsoled\0--log=hv\0")
        try fake.program("usr/bin/systemctl", "exit 3")
        let failed = await fake.words(.clock, .consoleLogs, .shutdown, .leaseHolder)
        fake.server.clockError = { nil }
        try fake.write("proc/7/cmdline", "xenconsoled\0--log\0all\0")
        try fake.remove("run/systemd")

        #expect(failed == ["clock-not-synchronised", "console-logs-off", "shutdown-unit-inactive", "lease-holder-inactive"])
        #expect(await fake.words(.clock, .consoleLogs, .shutdown) == ["clock-unreadable", "passed", "skipped"])
        try fake.remove("var/log/xen")
        #expect(await fake.words(.consoleLogs) == ["console-logs-off"])
    }

    @Test("a repository fails if it is damaged or not mounted, and that of another server is skipped")
    func triesRepositories() async throws {
        let fake = try FakeServer()
        let places = [
            try fake.repository("damaged", 1), try fake.repository("nfs/main", 2, isMarked: false),
            try fake.repository("nfs2", 3, isMarked: false),
        ]
        try fake.write("damaged/.ovm-repository", "?")
        try fake.write("etc/fstab", "nas:/a \(fake.root)/nfs/ nfs defaults 0 0\n")

        let results = await fake.run([.storage], repositories: places)

        #expect(results.map(\.status) == [.passed, .failed, .failed, .skipped])
        #expect(FailedChecks(results) == FailedChecks(codes: ["repository-unwritable"], repositories: places.prefix(2).map(\.identity)))
    }

    @Test("a server with its own repository in a folder does not say that it lacks the repository there")
    func omitsRepositoryOfOtherServer() async throws {
        let fake = try FakeServer()
        let places = [try fake.repository("OVS", 1), try fake.repository("OVS", 2)]

        let results = await fake.run([.storage], repositories: places)

        #expect(results.map(\.status) == [.passed, .passed])
        #expect(results.last?.repository == places[1].identity)
    }

    @Test("a data directory that takes no file fails")
    func triesDataDirectory() async throws {
        let fake = try FakeServer()
        try fake.remove("data")
        try fake.write("data", "a file")

        #expect(await fake.words(.storage) == ["data-directory-unusable"])
    }

    @Test("storage that hangs fails after the time limit, again and again")
    func survivesHanging() async throws {
        let fake = try FakeServer()
        let place = try fake.repository("main", 1)
        fake.calls = BoundedCalls(limit: .milliseconds(20))
        let gate = DispatchSemaphore(value: 0)
        defer { gate.signal() }
        // This call holds the thread of the repository, as a call to a dead NFS server does.
        let hung = await fake.calls.run("\(place.identity)") { gate.wait() } == nil

        for _ in 0..<3 { #expect(await fake.words(.storage, repositories: [place]).last == "repository-unwritable") }
        #expect(hung)
    }

    @Test("the report adds the faults that only the agent has")
    func addsFaultsOfAgent() {
        let own: [CheckResult] = [.passed(.importSandbox, ""), .failed(.noBridge)]

        let report = DoctorReport(own, agent: ["import-fails", "no-bridge"].map { FailedCheckDocument(code: $0) })

        #expect(report.checks.map(\.code) == ["no-bridge", nil, "import-fails"])
        #expect(report.names == ["bridge", "import-sandbox"])
    }

    @Test("without a master, an old report of the agent does not fail a check that the command has seen pass")
    func doubtsOldReport() {
        let reported = ["mirror-degraded", "import-fails"].map { FailedCheckDocument(code: $0) }

        let report = DoctorReport([.passed(.mirrors, ""), .skipped(.importSandbox, "")], agent: reported, hasMaster: false)

        #expect(report.names == ["import-sandbox"])
        #expect(report.checks.contains { $0.check == .mirrors && $0.status == .skipped && $0.detail.contains(reported[0].cause) })
    }

    @Test("the agent repeats only failed checks soon, and that of the storage when the repositories change")
    func schedules() {
        var schedule = CheckSchedule()
        let start = ContinuousClock.now
        let later = start + CheckSchedule.retry
        let place = RepositoryPlace(kind: .folder, location: "/OVS", identity: UniqueIdentifier(high: 1, low: 1))
        #expect(schedule.due(at: start, repositories: []) == ServerCheck.allCases)

        schedule.record([.failed(.noBridge)], of: ServerCheck.allCases, at: start, repositories: [])
        #expect(schedule.due(at: start + .seconds(5), repositories: []).isEmpty)
        #expect(schedule.due(at: start + .seconds(5), repositories: [place]) == [.storage])
        #expect(schedule.due(at: later, repositories: []) == [.bridge])

        schedule.record([.passed(.bridge, "")], of: [.bridge], at: later, repositories: [])
        let due = schedule.due(at: later + CheckSchedule.retry, repositories: [])
        #expect(schedule.failures.isEmpty && due == [.mirrors, .dhcp, .tunnels, .storage])
    }

    @Test("a costly check that keeps failing runs less and less often, until it has passed")
    func backsOff() {
        var schedule = CheckSchedule()
        let start = ContinuousClock.now
        func pause(after result: CheckResult) -> Int? {
            schedule.record([result], of: [result.check], at: start, repositories: [])
            return (1...3_600).first { schedule.due(at: start + .seconds($0), repositories: []).contains(result.check) }
        }

        let costly = (1...7).compactMap { _ in pause(after: .failed(.backupToolsFail)) }
        let cheap = (1...2).compactMap { _ in pause(after: .failed(.noBridge)) }
        _ = pause(after: .passed(.backupTools, ""))
        let afterPassing = pause(after: .failed(.backupToolsFail))

        #expect(costly == [30, 60, 120, 240, 480, 900, 900])
        #expect(cheap == [30, 30])
        #expect(afterPassing == 30)
    }

    @Test("the pool accepts the code of each fault")
    func hasValidCodes() { #expect(FailedChecks(codes: ServerFault.allCases.map(\.rawValue)).isWellFormed) }
}
