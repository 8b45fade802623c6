import APIDocuments
import PoolModel
import Testing

@testable import Diagnostics

/// A healthy web01 on alpha, with one disk in repository main.
private struct Scene {
    var patient = Patient(id: 1, name: "web01", status: .running, disks: ["xvda"], hasInterfaces: true)
    var machine = RecentMachineDocument(id: 1, name: "web01", server: "alpha", virtualCPUs: 2, runningProcessors: 0.5)
    var disk = RecentDiskDocument(name: "xvda", isStalled: false)
    var server = RecentServerDocument(name: "alpha")
    var neighbours: [RepositoryUserDocument] = []
    var missing: [String] = []
    var busierOperations: Double?

    init() {
        machine.waitingProcessors = 0.02
        machine.guestMemory = 0.5
        machine.packets = 900
        machine.droppedPackets = 0
        disk.repository = "main"
        disk.written = 2e6
        setDisk(latency: 2, operations: 50)
        server.processors = 0.3
        server.domain0Processors = 0.1
        server.domain0Memory = 0.3
    }

    mutating func setDisk(latency: Double, operations: Double = 50) {
        disk.latencyMs = latency
        disk.operations = operations
        disk.waitingRequests = latency * operations / 1_000
    }

    var usage: RecentUsageDocument {
        var measured = machine
        measured.disks = [disk]
        measured.disks[0].isAtLimit = disk.reachesLimit(of: machine.limits, busierOperations: busierOperations) ? true : nil
        let users = neighbours + [RepositoryUserDocument(.machine, 1, "web01", traffic: 2e6, operations: disk.operations)]
        var main = RecentRepositoryDocument(name: "main", traffic: users.reduce(0) { $0 + $1.traffic }, users: users)
        main.operations = disk.operations
        main.latencyMs = disk.latencyMs
        return RecentUsageDocument(servers: [server], machines: [measured], repositories: [main], missing: missing)
    }

    var diagnosis: DiagnosisDocument { Diagnosis(of: patient, in: usage).document }
    var load: MachineLoad { MachineLoad(usage.machines[0], repositories: ["main": RepositoryID(3)]) }
    var causes: [String] { diagnosis.findings.map(\.cause) }
}

@Suite("The diagnosis of a slow virtual machine")
struct DiagnosisTests {
    @Test("a machine without a bottleneck is clear, also beside a backup and on a busy server")
    func clears() {
        var scene = Scene()
        scene.neighbours = [RepositoryUserDocument(.backup, 7, "files01", traffic: 8e8)]
        scene.server.processors = 0.95

        #expect(scene.diagnosis.verdict == "clear")
        #expect(scene.diagnosis.summary == "The pool sees no bottleneck of web01 in the last minute.")
    }

    @Test("waiting CPUs blame the server only if the server is busy")
    func findsWaits() {
        var scene = Scene()
        scene.machine.waitingProcessors = 1.5
        let onIdleServer = scene.causes
        scene.server.processors = 0.98

        #expect(onIdleServer == ["cpus-wait"] && scene.causes == ["server-busy"])
        #expect(scene.diagnosis.summary == "Its CPUs wait 75 % of the time in which they have work. Server alpha uses 98 % of its CPUs.")
    }

    @Test("a cap counts only if the machine reaches it, and if it is below the machine's CPUs")
    func findsCap() {
        var scene = Scene()
        scene.machine.waitingProcessors = 1.5
        scene.server.processors = 0.98
        scene.machine.cap = 50
        let reached = scene.diagnosis
        scene.machine.cap = 150
        let notReached = scene.causes
        scene.machine.cap = 200
        scene.machine.runningProcessors = 1.98
        scene.machine.waitingProcessors = 0

        #expect(reached.summary == "Its CPU cap holds it back. It uses 50 % of one CPU, and its cap is 50 %.")
        #expect(notReached == ["server-busy"])
        #expect(scene.causes == ["cpus-busy"])
    }

    @Test(
        "a slow disk names the one that loads its repository",
        arguments: [
            (RepositoryUserDocument.Kind.backup, "The backup of files01"), (.copy, "The copy for files01"),
            (.machine, "Virtual machine files01"),
        ])
    func findsNeighbour(kind: RepositoryUserDocument.Kind, words: String) {
        var scene = Scene()
        scene.setDisk(latency: 40)
        // A task can have the number of the machine.
        scene.neighbours = [RepositoryUserDocument(kind, kind == .machine ? 2 : 1, "files01", traffic: 8e6)]

        #expect(scene.causes == ["repository-loaded"])
        #expect(
            scene.diagnosis.summary == "Its disk xvda waits 40 ms for each request. \(words) causes 80 % of the traffic of repository main."
        )
    }

    @Test("a disk at its limit is named instead of its storage, and opens no alert")
    func findsDiskLimit() {
        var scene = Scene()
        scene.machine.limits = LimitsDocument()
        scene.machine.limits?.diskIOPS = 100
        scene.setDisk(latency: 1, operations: 120)
        let withoutWait = scene.causes
        scene.setDisk(latency: 80, operations: 98)
        let reached = scene.diagnosis
        scene.setDisk(latency: 80, operations: 30)
        let inBursts = scene.diagnosis
        let waitsForStorage = scene.load.waitsForStorage
        scene.machine.limits?.diskMiBPerSecond = 2

        #expect(withoutWait.isEmpty && reached.findings.map(\.cause) == ["disk-limit"] && waitsForStorage != true)
        #expect(reached.summary == "Its disk xvda is at its limit. The limit is 100 reads and 100 writes in a second.")
        #expect(inBursts.summary.contains("That includes the wait under its limit."))
        #expect(scene.diagnosis.summary == "Its disk xvda is at its limit. The limit is 2 MiB in a second.")
    }

    @Test("a long queue of a small demand is slow storage, and opens the alert")
    func findsVerySlowStorage() {
        var scene = Scene()
        scene.setDisk(latency: 400, operations: 150)
        #expect(scene.causes == ["storage-slow"])
        #expect(scene.load.waitsForStorage == true)

        scene.disk.written = 1e8

        #expect(scene.causes == ["disk-busy"])
    }

    @Test("only the busier direction reaches a limit of requests")
    func countsDirections() {
        var scene = Scene()
        scene.machine.limits = LimitsDocument()
        scene.machine.limits?.diskIOPS = 100
        scene.setDisk(latency: 80, operations: 120)
        scene.busierOperations = 60
        #expect(scene.causes == ["storage-slow"])

        scene.busierOperations = 98

        #expect(scene.causes == ["disk-limit"])
    }

    @Test("a cap or a limit that the machine hardly uses explains no wait")
    func ignoresFarLimits() {
        var scene = Scene()
        scene.machine.limits = LimitsDocument()
        scene.machine.limits?.diskIOPS = 20_000
        scene.machine.limits?.diskMiBPerSecond = 500
        scene.setDisk(latency: 80, operations: 20)
        #expect(scene.load.waitsForStorage == true)
        #expect(!scene.diagnosis.summary.contains("limit"))

        scene.machine.cap = 150
        scene.machine.runningProcessors = 0.2
        scene.machine.waitingProcessors = 1.5

        #expect(scene.load.waitsForProcessors == true)
    }

    @Test("a machine that floods its repository with small requests is its largest user, and blames no neighbour")
    func findsOwnFlood() {
        var scene = Scene()
        scene.setDisk(latency: 32, operations: 5_000)
        scene.neighbours = [RepositoryUserDocument(.machine, 2, "db01", traffic: 2e7, operations: 200)]

        let sum = RecentUsageDocument(sumOf: [scene.usage], missing: [])

        #expect(scene.causes == ["disk-busy"])
        #expect(sum.repositories.first?.users.first?.name == "web01")
    }

    @Test("an interface counts only near its limit")
    func findsInterfaceLimit() {
        var scene = Scene()
        scene.machine.busiestInterface = 1.1e6
        let withoutLimit = scene.causes
        scene.machine.limits = LimitsDocument()
        scene.machine.limits?.interfaceMbps = 20
        let below = scene.causes
        scene.machine.limits?.interfaceMbps = 10

        #expect(withoutLimit.isEmpty && below.isEmpty && scene.causes == ["interface-limit"])
    }

    @Test("many small neighbours count together")
    func addsNeighbours() {
        var scene = Scene()
        scene.setDisk(latency: 40)
        scene.neighbours = (2...9 as ClosedRange<UInt64>).map { RepositoryUserDocument(.machine, $0, "app\($0)", traffic: 1e6) }

        #expect(scene.diagnosis.findings.map(\.evidence) == ["Other machines and jobs cause 80 % of the traffic of repository main."])
    }

    @Test(
        "a reader learns no name or number of a machine or a task that is hidden",
        arguments: [RepositoryUserDocument.Kind.machine, .backup, .copy])
    func hides(kind: RepositoryUserDocument.Kind) {
        var scene = Scene()
        scene.setDisk(latency: 40)
        scene.neighbours = [
            RepositoryUserDocument(kind, 4_711, "secret01", traffic: 4e6), RepositoryUserDocument(kind, 4_712, "secret02", traffic: 4e6),
        ]
        var usage = scene.usage
        usage.machines.append(RecentMachineDocument(id: 4_711, name: "secret01", server: "alpha", virtualCPUs: 1, runningProcessors: 1))

        let shown = usage.hiding(machines: { $0 != 1 }, tasks: { _ in true })
        let diagnosis = Diagnosis(of: scene.patient, in: shown).document

        let told = "\(shown) \(diagnosis)"
        #expect(!told.contains("secret") && !told.contains("471"))
        #expect(shown.repositories.first?.users.map(\.traffic) == [8e6, 2e6])
        #expect(diagnosis.summary.hasSuffix(" 80 % of the traffic of repository main."))
    }

    @Test("without a neighbour, a slow disk is busy by its own guest, or its storage is slow, or it does not answer")
    func findsDiskCauses() {
        var scene = Scene()
        var causes: [[String]] = []

        for (latency, operations) in [(30.0, 2_000.0), (80, 20), (80, 0.2)] {
            scene.setDisk(latency: latency, operations: operations)
            causes.append(scene.causes)
        }
        scene.disk.isStalled = true
        causes.append(scene.causes)

        #expect(causes == [["disk-busy"], ["storage-slow"], [], ["disk-stalled"]])
    }

    @Test("a guest without free memory comes before the disk that it swaps to")
    func findsMemory() {
        var scene = Scene()
        scene.machine.guestMemory = 0.98
        scene.setDisk(latency: 30, operations: 2_000)

        #expect(scene.causes == ["guest-memory", "disk-busy"])
        #expect(scene.diagnosis.summary == "The guest is short of memory. It reports that 98 % of its memory is in use.")
    }

    @Test("dropped packets count from one in a hundred")
    func findsDrops() {
        var scene = Scene()
        scene.machine.droppedPackets = 2
        let few = scene.causes
        scene.machine.droppedPackets = 100

        #expect(few == [])
        #expect(scene.diagnosis.summary == "Its interfaces lose 10 % of their packets. Server alpha drops 100 of them in a second.")
    }

    @Test("an overloaded Domain-0 slows only a machine that uses its disks or its network")
    func findsDomain0() {
        var scene = Scene()
        scene.server.domain0Memory = 0.97
        let withoutMemory = scene.diagnosis.findings.map(\.evidence)
        scene.server.domain0Processors = 0.99
        let busy = scene.diagnosis.findings.map(\.evidence)
        scene.machine.packets = 0
        scene.setDisk(latency: 2, operations: 0)

        #expect(withoutMemory + busy == ["Domain-0 uses 97 % of its memory.", "Domain-0 uses 99 % of its CPUs."])
        #expect(scene.causes == [])
    }

    @Test("each part without a measurement is named, and the verdict is not clear", arguments: 0..<6)
    func namesGaps(part: Int) {
        var scene = Scene()
        switch part {
        case 0: scene.machine.waitingProcessors = nil
        case 1: scene.machine.droppedPackets = nil
        case 2: scene.disk.waitingRequests = nil
        case 3: scene.patient.disks = ["xvda", "xvdb"]
        case 4: scene.patient.disks = nil
        default: scene.server.domain0Processors = nil
        }

        #expect(scene.diagnosis.verdict == "incomplete" && scene.diagnosis.unmeasured.count == 1)
    }

    @Test("a sound machine without guest tools is clear, and the answer names the memory as unseen")
    func clearsWithoutTools() {
        var scene = Scene()
        scene.machine.guestMemory = nil

        #expect(scene.diagnosis.verdict == "clear")
        #expect(scene.diagnosis.unmeasured.map { $0.hasPrefix("The guest does not report its use of memory.") } == [true])
    }

    @Test("one saturated CPU among several is a bottleneck, and the same work on all of them is none")
    func findsOneBusyProcessor() {
        var scene = Scene()
        scene.machine.runningProcessors = 1.05
        scene.machine.busiestProcessor = 0.55
        let spread = scene.causes
        scene.machine.busiestProcessor = 0.99

        #expect(spread == [] && scene.causes == ["one-cpu-busy"])
    }

    @Test("a neighbour with many small requests is named, also for a reader who does not see it, but not beside a large backup")
    func findsSmallRequests() {
        var scene = Scene()
        scene.setDisk(latency: 40)
        scene.neighbours = [RepositoryUserDocument(.machine, 2, "db01", traffic: 5e5, operations: 950)]
        let alone = scene.diagnosis.findings.map(\.evidence)
        let hidden = Diagnosis(of: scene.patient, in: scene.usage.hiding(machines: { $0 != 1 }, tasks: { _ in true })).document
        scene.neighbours.append(RepositoryUserDocument(.backup, 7, "files01", traffic: 2.475e8))

        #expect(alone == ["Virtual machine db01 causes 95 % of the requests of repository main."])
        #expect(hidden.findings.map(\.evidence) == ["Other machines and jobs cause 95 % of the requests of repository main."])
        #expect(scene.diagnosis.findings.map(\.evidence) == ["The backup of files01 causes 99 % of the traffic of repository main."])
    }

    @Test("alerts get the waits that the machine does not cause itself, and no value that was not measured")
    func feedsAlerts() {
        var scene = Scene()
        #expect(scene.load.figures == [.processorUse: 25, .processorWait: 1, .guestMemory: 50, .diskLatency: 2])
        var storage: [Bool?] = []
        for (latency, operations) in [(30.0, 50.0), (80, 2_000), (80, 0.2), (80, 20)] {
            scene.setDisk(latency: latency, operations: operations)
            storage.append(scene.load.waitsForStorage)
        }
        #expect(storage == [false, false, false, true] && scene.load.slowRepository == RepositoryID(3))

        scene.machine.waitingProcessors = 1.5
        let uncapped = scene.load.waitsForProcessors
        scene.machine.cap = 100
        #expect(uncapped == true && scene.load.waitsForProcessors == false)

        scene.machine.waitingProcessors = nil
        scene.machine.guestMemory = nil
        scene.disk.waitingRequests = nil
        #expect(scene.load.waitsForProcessors == nil && scene.load.waitsForStorage == nil && scene.load.figures == [.processorUse: 25])
    }

    @Test("a silent server may be the one that loads the repository")
    func namesSilentServer() {
        var scene = Scene()
        scene.missing = ["beta"]
        scene.setDisk(latency: 40)

        #expect(scene.diagnosis.unmeasured == ["The load that beta put on the storage is unknown."])
    }

    @Test("a machine that does not run, or has no figures, gets no verdict")
    func knowsNothing() {
        var scene = Scene()
        let new = Diagnosis(of: scene.patient, in: RecentUsageDocument()).document
        let silent = Diagnosis(of: scene.patient, in: RecentUsageDocument(missing: ["alpha"])).document
        scene.patient.status = .paused

        #expect([new, silent, scene.diagnosis].map(\.verdict) == ["unknown", "unknown", "unknown"])
        #expect(silent.summary.hasPrefix("Server alpha sends no measurements."))
    }

    @Test("the latency of a shared repository is weighted by the requests of each server")
    func addsServers() throws {
        var other = Scene()
        other.setDisk(latency: 10, operations: 150)
        other.neighbours = [RepositoryUserDocument(.backup, 7, "files01", traffic: 9e6)]

        let main = try #require(RecentUsageDocument(sumOf: [Scene().usage, other.usage], missing: []).repositories.first)

        #expect(main.latencyMs == 8)
        #expect(main.operations == 200)
        #expect(main.users.map(\.name) == ["web01", "files01"])
        #expect(main.users.map(\.traffic) == [4e6, 9e6])
        #expect(main.users.map(\.operations) == [200, nil])
    }
}
