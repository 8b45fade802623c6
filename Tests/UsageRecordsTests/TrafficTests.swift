import AgentCore
import AgentPorts
import Foundation
import PoolModel
import Testing

@testable import UsageRecords

@Suite("The disk and network traffic of virtual machines over time")
struct TrafficTests {
    private static let pool = UniqueIdentifier(high: 1, low: 1)
    /// The beginning of an hour.
    private static let start: Int64 = 1_309_420_800
    private let folder = FileManager.default.temporaryDirectory.appending(path: "ovm-traffic-\(UUID())").path

    /// A domain whose disks have read these bytes, and whose interfaces have received those. Half as much has gone the other way.
    private static func domain(
        _ number: UInt32 = 1, machine: UInt64 = 1, disks: [String: UInt64] = [:], interfaces: [String: UInt64] = [:]
    ) -> DomainUsage {
        DomainUsage(
            domain: number, ownership: DomainOwnership(pool: pool, machine: VirtualMachineID(machine), epoch: PlacementEpoch(1)),
            processorTime: .zero, memory: 1_048_576,
            disks: disks.map { DiskUsage(name: $0.key, readBytes: $0.value, writtenBytes: $0.value / 2, reads: nil, writes: nil) },
            interfaces: interfaces.map {
                InterfaceUsage(name: $0.key, receivedBytes: $0.value, sentBytes: $0.value / 2, receivedPackets: nil, sentPackets: nil)
            })
    }

    private func record(_ steps: [[DomainUsage]], from first: Int64 = 0) async throws {
        let history = UsageHistory(folder: folder, pool: Self.pool)
        for (step, usage) in zip(first..., steps) {
            let wall = PoolTime(milliseconds: 1_000 * (Self.start + 15 * step))
            try await history.record(usage, at: AgentTime(monotonic: .zero + .seconds(15 * step), wall: wall))
        }
    }

    /// The four rates of each step, as a new process reads them.
    private func rates(of machine: UInt64? = 1, since: Int64 = 0, step: Int64 = 15) async -> [[Double?]] {
        let levels = await UsageHistory(folder: folder, pool: Self.pool).levels(
            of: machine.map { VirtualMachineID($0) }, since: Self.start + since, step: step,
            at: PoolTime(milliseconds: 1_000 * (Self.start + 4_000)))
        return levels.map { found in Traffic.Flow.allCases.map { found.level.traffic[$0] } }
    }

    @Test("the devices of a machine are added up, and so are the machines of a server")
    func adds() async throws {
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let first = Self.domain(disks: ["xvda": 600, "xvdb": 0], interfaces: ["0": 0, "0-emulated": 30])
        let second = Self.domain(disks: ["xvda": 900, "xvdb": 600], interfaces: ["0": 30, "0-emulated": 120])

        try await record([[first], [second, Self.domain(2, machine: 2, interfaces: ["0": 30])], []])

        #expect(await rates() == [[60, 30, 8, 4]])
        #expect(await rates(of: 2) == [[nil, nil, 2, 1]])
        #expect(await rates(of: nil) == [[60, 30, 10, 5], [0, 0, 0, 0]])
    }

    @Test("a reboot, a reconnected device and a device that comes or goes make no false peak")
    func restarts() async throws {
        defer { try? FileManager.default.removeItem(atPath: folder) }

        try await record([
            [Self.domain(1, disks: ["xvda": 90_000])], [Self.domain(2, disks: ["xvda": 300])], [Self.domain(2, disks: ["xvda": 60])],
            [Self.domain(2, disks: ["xvda": 90, "xvdb": 90_000])], [Self.domain(2, disks: ["xvda": 90])],
        ])

        #expect(await rates().map { $0[0] } == [20, 4, 2, 0])
    }

    @Test("disks that the guest has never used through the kernel, and impossible counts, are unknown and not zero")
    func leavesUnknown() async throws {
        defer { try? FileManager.default.removeItem(atPath: folder) }

        try await record([
            [Self.domain(disks: ["hda": 0], interfaces: ["0": 0])], [Self.domain(disks: ["hda": 0], interfaces: ["0": 0])],
            [Self.domain(disks: ["hda": .max], interfaces: ["0": .max])],
        ])

        #expect(await rates() == [[nil, nil, 0, 0], [nil, nil, nil, nil]])
    }

    @Test("a file of 0.1.0 stays readable, and is continued")
    func readsEarlierFiles() async throws {
        defer { try? FileManager.default.removeItem(atPath: folder) }
        // One slot: its start, one machine, the machine's number, 500 thousandths of a CPU, 512 MiB, four unknown rates.
        let words: [UInt32] = [UInt32(Self.start), 0, 1, 1, 0, 500, 512, 0xBF80_0000, 0xBF80_0000, 0xBF80_0000, 0xBF80_0000]
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        try words.withUnsafeBytes { Data($0) }.write(to: URL(filePath: "\(folder)/seconds-\(Self.start / 3_600)"))

        try await record([[Self.domain(disks: ["xvda": 30])], [Self.domain(disks: ["xvda": 330])]], from: 1)

        let levels = await UsageHistory(folder: folder, pool: Self.pool).levels(
            of: nil, since: Self.start, step: 15, at: PoolTime(milliseconds: 1_000 * Self.start))
        #expect(levels.first?.level == UsageLevel(processors: 500, memory: 512))
        #expect(await rates() == [[nil, nil, nil, nil], [20, 10, nil, nil]])
        #expect(await rates(step: 60) == [[20, 10, nil, nil]])
    }

    @Test("a week has the stored hours, and the hour that has just begun")
    func showsPresentHour() async throws {
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let counts: [UInt64] = [30, 330, 630, 1_230]

        try await record(counts.map { [Self.domain(disks: ["xvda": $0])] }, from: 238)

        #expect(await rates(since: -604_800, step: 3_600) == [[20, 10, nil, nil], [40, 20, nil, nil]])
    }
}
