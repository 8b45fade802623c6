import AgentCore
import PoolModel
import Testing

@testable import SimulatedHost

struct PassthroughTests {
    @Test("a device of simulated.json belongs to one domain until that has gone, also after a crash by the lease holder")
    func givesDeviceOnce() throws {
        let text = #"{ "devices": [{ "address": "03:00.0", "product": "144d:a808", "label": "Disk" }] }"#
        var scene = Scene(capacity: try SimulatedHostSettings(bytes: Array(text.utf8), path: "simulated.json").capacity)
        let card = try required(FactsDocument(scene.model.facts).serverFacts().devices.first)
        var first = try Scene.specification(1)
        var second = try Scene.specification(2)
        first.devices = [AssignedDevice(name: "card", address: card.address, product: card.product, allowsRoot: true)]
        second.devices = try SpecificationDocument(first).specification().devices

        _ = scene.perform(.createPaused(first))
        scene.model.crash(1, now: scene.now)
        #expect(scene.state(of: 1) == .ended(.crash) && scene.model.pauseCount(of: 1) == 1)
        let early = scene.perform(.createPaused(second))
        _ = scene.perform(.destroy(domain: 1))
        let late = scene.perform(.createPaused(second))

        #expect(early == .failed(cause: SimulatedRefusal.deviceTaken("card", 1).message))
        #expect(late == .done && scene.model.hasPassthrough(2))
    }
}
