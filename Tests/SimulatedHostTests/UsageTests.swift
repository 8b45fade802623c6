import AgentCore
import AgentPorts
import Foundation
import PoolModel
import Testing

@testable import SimulatedHost

@Suite("Resource usage on a simulated host", .timeLimit(.minutes(2)))
struct UsageTests {
    @Test("the usage grows while a domain runs, and disappears with the domain")
    func follows() throws {
        var scene = Scene()
        let domain = try scene.runningDomain(7)
        func processorTime() -> Duration? { scene.model.usage(at: scene.now).first?.processorTime }
        _ = scene.elapse(8_000)
        let first = processorTime()
        _ = scene.perform(.pause(domain: domain))
        let paused = processorTime()
        _ = scene.elapse(60_000)
        let still = processorTime()
        _ = scene.perform(.unpause(domain: domain))
        _ = scene.elapse(8_000)
        let second = processorTime()
        _ = scene.perform(.shutdown(domain: domain))
        _ = scene.elapse(1_000)
        let ended = processorTime()
        _ = scene.elapse(60_000)

        #expect(first == .seconds(2))
        #expect(paused == still)
        #expect(try #require(second) >= .seconds(4) && #require(second) < .milliseconds(4_100))
        #expect(scene.state(of: domain) == .ended(.powerOff) && processorTime() == ended)
        _ = scene.perform(.destroy(domain: domain))
        #expect(scene.model.usage(at: scene.now).isEmpty)
    }

    @Test("the usage lists the devices of the pool's domains and leaves out unmanaged domains")
    func tellsDevices() throws {
        var scene = Scene()
        _ = scene.perform(
            .createPaused(try Scene.specification(7, bridges: ["xenbr0", "xenbr1"], disks: ["/OVS/a.img", "/OVS/b.img", "/OVS/c.img"])))
        _ = scene.perform(.unpause(domain: 1))
        let foreign = ForeignDomain(name: "alien", uuid: UniqueIdentifier(high: 1, low: 1), memory: Mebibytes(64))
        #expect(scene.model.control(.startForeign(foreign), now: scene.now) == nil)
        _ = scene.elapse(10_000)

        let usage = scene.model.usage(at: scene.now)

        let told = try #require(usage.first)
        #expect(usage.count == 1 && told.domain == 1 && told.ownership.machine == VirtualMachineID(7))
        #expect(told.memory == 1_024 * 1_048_576)
        #expect(told.disks.map(\.name) == ["xvda", "xvdb", "xvdc"] && told.interfaces.map(\.name) == ["0", "1"])
        let (disk, interface) = (try #require(told.disks.first), try #require(told.interfaces.first))
        #expect([disk.readBytes, disk.writtenBytes, interface.receivedBytes, interface.sentBytes].allSatisfy { $0 ?? 0 > 0 })
    }

    @Test("a planted load adds to the counters, which keep their values when it ends")
    func plantsLoad() throws {
        var scene = Scene()
        let domain = try scene.runningDomain(7)
        var load = SimulatedLoad()
        load.waiting = 0.5
        load.cap = 50
        load.memoryPercent = 100

        #expect(scene.model.control(.load(domain: domain, load), now: scene.now) == nil)
        _ = scene.elapse(10_000)
        let loaded = try #require(scene.model.usage(at: scene.now).first)
        #expect(scene.model.control(.load(domain: domain, SimulatedLoad()), now: scene.now) == nil)
        _ = scene.elapse(10_000)
        let relieved = try #require(scene.model.usage(at: scene.now).first)
        load.waiting = -1

        #expect(loaded.cap == 50 && loaded.guestMemory?.share == 1 && relieved.cap == nil)
        for usage in [loaded, relieved] { #expect(usage.waitTime == .seconds(5) + usage.processorTime / 50) }
        #expect(scene.model.control(.load(domain: domain, load), now: scene.now) != nil)
    }

    @Test("limits hold a planted load back until they are removed")
    func limitsLoad() throws {
        var scene = Scene()
        let domain = try scene.runningDomain(7)
        var load = SimulatedLoad()
        load.running = 1
        load.diskRequests = 400
        load.diskBytes = 8 * 1_048_576
        var limits = MachineLimits()
        limits[.diskOperations] = 200
        limits[.diskRate] = 2
        let limit = SimulatedDiskLimit(try #require(DiskLimit(domain: domain, limits, disks: [], isEmulated: false)))
        func sums(after controls: [SimulatedHostControl]) -> [Double?] {
            for control in controls { #expect(scene.model.control(control, now: scene.now) == nil) }
            _ = scene.elapse(10_000)
            let planted = scene.model.usageDocuments(at: scene.now).first?.planted
            return [planted?.running, planted?.waiting, planted?.diskRequests]
        }

        let limited = sums(after: [.load(domain: domain, load), .cap(domain: domain, 25), .limitDisks([limit])])
        let cap = scene.model.usage(at: scene.now).first?.cap
        let freed = sums(after: [.cap(domain: domain, nil), .limitDisks([])])

        #expect(cap == 25 && limited == [2.5, 7.5, 1_000])
        #expect(freed == [12.5, 7.5, 5_000])
    }

    @Test("a load on the first CPU adds to its time and to the sum")
    func plantsLoadOnOne() throws {
        var scene = Scene()
        let domain = try scene.runningDomain(7)
        var load = SimulatedLoad()
        load.runningOnFirst = 0.5

        #expect(scene.model.control(.load(domain: domain, load), now: scene.now) == nil)
        _ = scene.elapse(8_000)

        let usage = try #require(scene.model.usage(at: scene.now).first)
        #expect(usage.timesOfProcessors == [.seconds(5), .seconds(1)] && usage.processorTime == .seconds(6))
    }

    @Test("simulated work begins at zero and only grows, at a pace that changes", arguments: [0, 7_020, UInt64.max])
    func varies(seed: UInt64) {
        let activity = SimulatedActivity(seed: seed)

        let work = (0...240 as ClosedRange<UInt64>).map { activity.work(after: 15_000 * $0) }

        #expect(work.first == 0 && zip(work, work.dropFirst()).allSatisfy { $0 < $1 })
        #expect(Set(zip(work, work.dropFirst()).map { $1 &- $0 }).count > 100)
    }

    @Test("with a varied load, a guest uses its own share of its CPUs")
    func variesLoad() throws {
        let settings = try SimulatedHostSettings(bytes: Array(#"{"variesLoad": true}"#.utf8), path: "simulated.json")
        var scene = Scene(capacity: settings.capacity)
        _ = try scene.runningDomain(7)
        _ = scene.elapse(8_000)

        let used = try #require(scene.model.usage(at: scene.now).first).processorTime

        #expect(used > .zero && used < .seconds(16) && used != .seconds(2))
    }

    @Test("the usage restarts at zero after a power failure, even if the domain numbers repeat")
    func forgets() throws {
        var scene = Scene()
        _ = try scene.runningDomain(7)
        _ = scene.elapse(10_000)

        _ = scene.model.powerCut(newBoot: UniqueIdentifier(high: 1, low: 2), now: scene.now)
        _ = scene.perform(.createPaused(try Scene.specification(7)))

        #expect(scene.model.usage(at: scene.now).map(\.domain) == [1])
        #expect(scene.model.usage(at: scene.now).first?.processorTime == .zero)
    }

    @Test("the usage of the largest number of domains and devices fits into one line")
    func fits() async throws {
        let document = UsageDocument(
            domain: .max,
            ownership: OwnershipDocument(
                DomainOwnership(pool: Scene.pool, machine: VirtualMachineID(.max), epoch: PlacementEpoch(.max))),
            nanoseconds: .max, memory: SimulatedHostLimits.memory.count, virtualCPUs: 65_536, disks: DomainUsage.mostDevices,
            interfaces: DomainUsage.mostDevices)
        var named = document
        named.names = Array(repeating: "xvdaa123", count: 8)
        let documents = Array(repeating: named, count: SimulatedHostLimits.domains)
        let all = HostAnswer(id: .max, reply: .usage(documents, domain0: SimulatedDomain0()))

        #expect(HostLine.encode(all).count <= SimulatedHostLimits.lineBytes)
        // The largest values do not overflow either.
        #expect(try document.usage().disks.count == DomainUsage.mostDevices)
        try await withServedHost { (_, client) async throws in
            _ = await client.perform(.createPaused(try Scene.specification(7)))
            _ = await client.perform(.unpause(domain: 1))
            #expect(try await eventually { try await client.usage().first?.processorTime ?? .zero > .zero })
        }
    }

    @Test("a usage outside the limits is rejected", arguments: [(-1, 1, 1, 1), (0, -1, 1, 1), (0, 1, 65, 1), (0, 1, 1, 65), (0, 1, -1, 1)])
    func refuses(nanoseconds: Int64, memory: Int, disks: Int, interfaces: Int) {
        let document = UsageDocument(
            domain: 1,
            ownership: OwnershipDocument(DomainOwnership(pool: Scene.pool, machine: VirtualMachineID(1), epoch: PlacementEpoch(1))),
            nanoseconds: nanoseconds, memory: memory, virtualCPUs: 1, disks: disks, interfaces: interfaces)

        #expect(throws: DocumentFault.self) { try document.usage() }
    }

    @Test("a request to a host that never answers ends at the timeout")
    func isNotWaitedFor() async throws {
        try await withFolder { (folder) async throws in
            // The connection is established in the host's queue, but the host never accepts it.
            let listener = try folder.listen()
            let client = SimulatedHypervisor(socketPath: folder.socket, timeout: .milliseconds(200))

            let error = await #expect(throws: HypervisorError.self) { try await client.usage() }

            #expect(error?.cause == "The simulated host did not answer in time.")
            client.close()
            withExtendedLifetime(listener) {}
        }
    }
}
