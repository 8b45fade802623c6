import AgentCore
import AgentPorts
import APIDocuments
import CoreMetrics
import Foundation
import PoolModel
import Testing
import UsageRecords

@testable import APIServer
@testable import PoolRequests

/// Another server, whose machines use a quarter of it.
private struct FakeMembers: MemberReading {
    let isSilent: Bool
    /// Nil for an older agent.
    var diskRead: [Double?]?

    func post(_ body: [UInt8], to path: String, of server: MemberDocument) -> [UInt8]? { nil }

    func read(_ path: String, from server: MemberDocument) async -> [UInt8]? {
        guard !isSilent, server.name == "beta", path.hasPrefix("/v1/usage?server=beta&from=600s&step=300s") else { return nil }
        let start = FakeClock.start / 300_000 * 300
        return try? APIJSON.bytes(
            of: UsageDocument(times: [start - 300, 7], processors: [0.25, 1], memory: [nil, 1], diskRead: diskRead))
    }
}

@Suite("The load over time")
struct UsageTests {
    private func scene(isSilent: Bool = false, otherDiskRead: [Double?]? = nil) async throws -> Scene {
        let folder = FileManager.default.temporaryDirectory.appending(path: "ovm-usage-\(UUID())").path
        let pool = try #require(UniqueIdentifier(Scene.pool))
        let history = UsageHistory(folder: folder, pool: pool)
        let ownership = DomainOwnership(pool: pool, machine: VirtualMachineID(1), epoch: PlacementEpoch(1))
        for step in 0..<3 as Range<Int64> {
            // One of the two virtual CPUs is busy.
            let disk = DiskUsage(name: "xvda", readBytes: UInt64(15_000 * step), writtenBytes: UInt64(30 * step), reads: 1, writes: 1)
            let usage = DomainUsage(
                domain: 1, ownership: ownership, processorTime: .seconds(15 * step), memory: 512 * 1_048_576, disks: [disk])
            let wall = PoolTime(milliseconds: FakeClock.start - 300_000 + 15_000 * step)
            try await history.record([usage], at: AgentTime(monotonic: .zero + .seconds(15 * step), wall: wall))
        }
        let monitoring = APIMonitoring(
            factory: NOOPMetricsHandler.instance, sources: [], history: history,
            members: FakeMembers(isSilent: isSilent, diskRead: otherDiskRead))
        let scene = try await Scene(monitoring: monitoring)
        _ = try await scene.createMachine()
        return scene
    }

    @Test("of a virtual machine, of this server, of another one, and of the whole pool")
    func shows() async throws {
        let scene = try await self.scene()
        func usage(_ query: String) async throws -> UsageDocument {
            try await scene.send("GET", "/v1/usage?from=600s&step=300s\(query)").document()
        }

        let machine = try await usage("&vm=web01&server=alpha")
        let alpha = try await usage("&server=alpha")
        let beta = try await usage("&server=beta")
        let pool = try await usage("")

        #expect(machine.times.count == 3 && machine.times.count == machine.processors.count)
        #expect(machine.processors.compactMap(\.self) == [0.5] && machine.memory.compactMap(\.self) == [0.5])
        #expect(alpha.processors.compactMap(\.self) == [0.25] && alpha.memory.compactMap(\.self) == [0.125])
        #expect(beta.processors.compactMap(\.self) == [0.25] && beta.memory.compactMap(\.self) == [])
        #expect(pool.processors.compactMap(\.self) == [0.25] && pool.missing == nil)
    }

    @Test(
        "the traffic of servers is added up, that of a machine is averaged, and an older agent or an impossible rate adds nothing",
        arguments: [([3_000], 4_000, 2_000), (nil, 1_000, 1_000), ([], 1_000, 1_000), ([-5], 1_000, 1_000)]
            as [([Double?]?, Double, Double)])
    func showsTraffic(other: [Double?]?, ofPool: Double, ofMachine: Double) async throws {
        let scene = try await self.scene(otherDiskRead: other)

        let pool = try await scene.send("GET", "/v1/usage?from=600s&step=300s").document(UsageDocument.self)
        let machine = try await scene.send("GET", "/v1/usage?from=600s&step=300s&vm=web01").document(UsageDocument.self)

        #expect(pool.diskRead == [nil, ofPool, nil])
        #expect(machine.diskRead == [nil, ofMachine, nil])
        #expect(machine.diskWritten == [nil, 2, nil])
        #expect(machine.networkSent == [nil, nil, nil])
    }

    @Test(
        "an hour, a day, a week and a year all show the first minute of a machine",
        arguments: ["from=3600s&step=15s", "from=86400s&step=300s", "from=604800s&step=3600s", "from=31536000s&step=86400s"])
    func showsFirstMinute(period: String) async throws {
        let usage = try await scene().send("GET", "/v1/usage?\(period)&vm=web01").document(UsageDocument.self)

        #expect(usage.processors.contains(0.5))
        #expect(usage.diskRead?.contains(1_000) == true)
    }

    @Test("a silent server is named, and a request for it alone says what to do")
    func namesMissing() async throws {
        let scene = try await self.scene(isSilent: true)

        let pool = try await scene.send("GET", "/v1/usage?from=600s&step=300s").document(UsageDocument.self)
        let beta = try await scene.send("GET", "/v1/usage?server=beta")

        #expect(pool.missing == ["beta"] && pool.processors.contains(0.25))
        #expect(beta.status == 503 && beta.problem?.detail.contains("Server beta does not answer") == true)
    }

    @Test("only for things that the reader sees, and for sensible periods")
    func refuses() async throws {
        let scene = try await self.scene()

        #expect(try await scene.send("GET", "/v1/usage?vm=web01", as: "ulla").status == 404)
        #expect(try await scene.send("GET", "/v1/usage?from=400000s&step=300s").status == 400)
        #expect(try await scene.send("GET", "/v1/usage?from=86400").status == 400)
        #expect(try await scene.send("GET", "/v1/usage?from=31622400s&step=3600s").status == 200)
    }
}
