import AgentCore
import PoolModel
import Testing

@testable import SimulatedHost

@Suite("Rejected requests on a simulated host")
struct RefusalTests {
    @Test("a name or UUID that is in use is rejected, even if the other domain is unmanaged")
    func refusesDuplicates() throws {
        var scene = Scene()
        let foreign = ForeignDomain(name: "machine-3", uuid: UniqueIdentifier(high: 9, low: 9), memory: Mebibytes(10))
        _ = try scene.runningDomain(1)
        #expect(scene.model.control(.startForeign(foreign), now: scene.now) == nil)
        let before = scene.model.domainReports

        let name = scene.perform(.createPaused(try Scene.specification(2, name: "machine-1")))
        let uuid = scene.perform(.createPaused(try Scene.specification(2, uuid: UniqueIdentifier(high: 0, low: 1))))
        let taken = scene.perform(.createPaused(try Scene.specification(3)))

        #expect(name == .failed(cause: "The machine's name (machine-1) is already in use by domain 1."))
        #expect(uuid == .failed(cause: "The machine's UUID (00000000-0000-0000-0000-000000000001) is already in use by domain 1."))
        #expect(taken == .failed(cause: "The machine's name (machine-3) is already in use by domain 2."))
        #expect(scene.model.domainReports == before)
    }

    @Test("a domain can use all free memory but not more, and the error has both sizes")
    func refusesMemory() throws {
        var scene = Scene()

        // Xen takes 253 MiB for such a guest.
        let refused = scene.perform(.createPaused(try Scene.specification(1, memory: 62 * 1_024 - 252)))
        let none = scene.perform(.createPaused(try Scene.specification(1, memory: 0)))
        let exact = scene.perform(.createPaused(try Scene.specification(1, memory: 62 * 1_024 - 253)))

        #expect(refused == .failed(cause: "The virtual machine needs 62.001 GiB of memory, but only 62 GiB are free."))
        #expect(none == .failed(cause: "The memory size of the virtual machine is 0."))
        #expect(exact == .done)
        #expect(scene.model.freeMemory == .zero)
    }

    @Test("only a host that is set to ignore Xen's own memory takes a guest of its whole capacity", arguments: [false, true])
    func chargesOverhead(charging: Bool) throws {
        let text = #"{"memory":1024,"reserve":0\#(charging ? "" : #","chargesOverhead":false"#)}"#
        var scene = Scene(capacity: try SimulatedHostSettings(bytes: Array(text.utf8), path: "simulated.json").capacity)

        #expect((scene.perform(.createPaused(try Scene.specification(1, memory: 1_024))) == .done) == !charging)
        #expect(scene.model.facts.chargesOverhead == charging)
    }

    @Test("a missing bridge, a missing disk and an unsupported domain type are rejected")
    func refusesWhatIsMissing() throws {
        var scene = Scene(capacity: SimulatedCapacity(domainTypes: [.pv]))

        let type = scene.perform(.createPaused(try Scene.specification(1, type: .hvm)))
        let bridge = scene.perform(.createPaused(try Scene.specification(1, type: .pv, bridges: ["xenbr7"])))
        let disk = scene.perform(.createPaused(try Scene.specification(1, type: .pv, disks: ["/OVSX/system.img"])))

        #expect(type == .failed(cause: "The hypervisor cannot run domains of the type hvm."))
        #expect(bridge == .failed(cause: "The bridge xenbr7 does not exist."))
        #expect(disk == .failed(cause: "The disk /OVSX/system.img is outside the folders that this server allows for disks."))
        #expect(scene.model.domainReports.isEmpty)
    }

    @Test("only a paused domain can be unpaused")
    func refusesUnpause() throws {
        var scene = Scene()
        let running = try scene.runningDomain(1)
        _ = scene.begin(.createPaused(try Scene.specification(2)))

        let building = scene.perform(.unpause(domain: 2))
        let again = scene.perform(.unpause(domain: running))
        #expect(scene.model.control(.endGuest(domain: running, .powerOff), now: scene.now) == nil)
        let ended = scene.perform(.unpause(domain: running))
        let absent = scene.perform(.unpause(domain: 99))

        #expect(building == .failed(cause: "The hypervisor is still creating the guest (domain 2)."))
        #expect(again == .failed(cause: "The hypervisor reports that domain 1 is not paused."))
        #expect(ended == .failed(cause: "Domain 1 has already shut down or crashed."))
        #expect(absent == .failed(cause: "Domain 99 does not exist."))
    }

    @Test("a domain that is destroyed during an unpause never runs")
    func unpauseLosesToDestroy() throws {
        var scene = Scene()
        _ = scene.perform(.createPaused(try Scene.specification(1)))

        _ = scene.begin(.unpause(domain: 1))
        _ = scene.begin(.destroy(domain: 1))
        let told = scene.elapse(1_000)

        #expect(told.events == ["140 ms: stopped 1"])
        #expect(told.results == [.failed(cause: "Domain 1 is not running."), .done])
    }

    @Test("operations on a missing domain are rejected")
    func refusesAbsent() {
        var scene = Scene()

        #expect(scene.perform(.shutdown(domain: 5)) == .failed(cause: "Domain 5 does not exist."))
        #expect(scene.perform(.destroy(domain: 5)) == .failed(cause: "Domain 5 does not exist."))
        #expect(scene.model.control(.endGuest(domain: 5, .crash), now: scene.now) == "Domain 5 does not exist.")
        #expect(scene.model.control(.pause(domain: 5), now: scene.now) == "Domain 5 does not exist.")
    }
}
