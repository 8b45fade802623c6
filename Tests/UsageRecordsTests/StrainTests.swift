import AgentCore
import AgentPorts
import Foundation
import PoolModel
import Testing

@testable import UsageRecords

@Suite("The waits of virtual machines, and the load of Domain-0 and of repositories")
struct StrainTests {
    private static let pool = UniqueIdentifier(high: 1, low: 1)
    /// The beginning of an hour.
    private static let start: Int64 = 1_309_420_800
    private static let machine = VirtualMachineID(1)
    private static let backup = JobInRepository(job: TaskID(7), repository: RepositoryID(3))
    private let folder = FileManager.default.temporaryDirectory.appending(path: "ovm-strain-\(UUID())").path

    /// In each second: half a CPU waits, 100 requests take 40 ms each, 2 packets are dropped, and Domain-0 is idle for a quarter.
    private func record(_ history: UsageHistory, step: Int64, timing: DiskTiming? = nil, backup: Int64? = nil) async throws {
        let seconds = UInt64(15 * step)
        var disk = DiskUsage(name: "xvda", readBytes: 1 + 1_000 * seconds, writtenBytes: 0, reads: 3 * seconds, writes: seconds)
        // The time overflows in the first step.
        disk.timing = timing ?? DiskTiming(requests: 100 * seconds, milliseconds: UInt32.max &+ UInt32(4_000 * seconds))
        var interface = InterfaceUsage(name: "0", receivedBytes: 0, sentBytes: 0, receivedPackets: 5 * seconds, sentPackets: seconds)
        interface.droppedPackets = 2 * seconds
        var domain = DomainUsage(
            domain: 1, ownership: DomainOwnership(pool: Self.pool, machine: Self.machine, epoch: PlacementEpoch(1)), processorTime: .zero,
            memory: 1 << 30, disks: [disk], interfaces: [interface])
        domain.timesOfProcessors = [.seconds(seconds) / 4, .seconds(seconds) * 3 / 4]
        domain.waitTime = .seconds(seconds) / 2
        domain.guestMemory = MemoryUse(totalKibibytes: 1 << 20, availableKibibytes: 1 << 18)
        var surroundings = UsageSurroundings()
        surroundings.domain0 = Domain0Usage(
            processors: 4, idleTime: .seconds(seconds), memory: MemoryUse(totalKibibytes: 2, availableKibibytes: 1))
        surroundings.repositories = [Self.machine: ["xvda": Self.backup.repository]]
        surroundings.jobs[Self.backup] = backup
        let wall = PoolTime(milliseconds: 1_000 * (Self.start + 15 * step))
        try await history.record([domain], in: surroundings, at: AgentTime(monotonic: .zero + .seconds(seconds), wall: wall))
    }

    @Test("a new process reads them for a machine, the server and a repository, in steps and in hours", arguments: [0, -604_800 as Int64])
    func stores(since: Int64) async throws {
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let writer = UsageHistory(folder: folder, pool: Self.pool)
        for step in 238...241 as ClosedRange<Int64> { try await record(writer, step: step, backup: 60 * step) }
        func figures(_ machine: VirtualMachineID?, _ repository: RepositoryID?) async -> [Double?] {
            let levels = await UsageHistory(folder: folder, pool: Self.pool).levels(
                of: machine, in: repository, since: Self.start + since, step: 3_600,
                at: PoolTime(milliseconds: 1_000 * (Self.start + 4_000)))
            return StrainKind.allCases.map { levels.first?.level.strain[$0] }
        }

        #expect(await figures(Self.machine, nil) == [0.5, 768, 100, 4, 2, nil, nil, nil])
        #expect(await figures(nil, nil) == [0.5, 768, 100, 4, 2, nil, 0.75, 0.5])
        #expect(await figures(nil, Self.backup.repository) == [nil, nil, 100, 4, nil, 4, nil, nil])
    }

    @Test("the last minute has single disks, weighs a short job by its time, and ends with the measurements")
    func keepsLastMinute() async throws {
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let history = UsageHistory(folder: folder, pool: Self.pool)
        for step in 0...1 as ClosedRange<Int64> { try await record(history, step: step) }
        let first = await history.recentUse(at: .zero + .seconds(15))
        for step in 2...6 as ClosedRange<Int64> { try await record(history, step: step, backup: step == 6 ? 6_000 : nil) }

        let recent = try #require(await history.recentUse(at: .zero + .seconds(95)))

        #expect(first?.machines[Self.machine]?.disks.map(\.strain.latencyMilliseconds) == [40])
        #expect(recent.machines[Self.machine]?.busiestProcessor == 0.75)
        #expect(recent.machines[Self.machine]?.disks.first?.busierOperations == 75)
        #expect(recent.jobs == [Self.backup: 100])
        #expect(recent.machines[Self.machine]?.packets == 6 && recent.machines[Self.machine]?.guestMemory == 0.75)
        #expect(await history.recentUse(at: .zero + .seconds(150)) == nil)
    }

    @Test("a disk is stalled if it has requests in two measurements, and finishes none between them")
    func findsStall() async throws {
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let history = UsageHistory(folder: folder, pool: Self.pool)
        let timings: [(UInt64, UInt64)] = [(9, 0), (9, 1), (9, 1), (10, 1)]
        var stalls: [Bool?] = []

        for (step, (requests, inFlight)) in zip(Int64(0)..., timings) {
            try await record(history, step: step, timing: DiskTiming(requests: requests, milliseconds: 5, inFlight: inFlight))
            stalls.append(await history.recentUse(at: .zero + .seconds(15 * step))?.machines[Self.machine]?.disks.first?.isStalled)
        }

        #expect(stalls == [nil, false, true, false])
    }
}
