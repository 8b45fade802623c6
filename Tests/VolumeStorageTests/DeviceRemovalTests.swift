import AgentPorts
import PoolModel
import Testing

@testable import VolumeStorage

@Suite("A server removes its device of a disk that moves", .serialized)
struct DeviceRemovalTests {
    @Test("the device goes at once, unless other work needs it", arguments: RepositoryKind.allCases.filter { $0.needsActivation })
    func removes(kind: RepositoryKind) async throws {
        let world: EngineWorld = try await EngineWorld(kind)
        let web: VolumePlace = world.volume("web")
        let removal: StorageOperation = .move(.removeDevice(web))
        await world.perform(.create(web, size: Mebibytes(4)), 5)
        try await world.storage.activate(web, for: .start)
        let held: Set<ActiveVolumes.Name> = await world.storage.active.hold([web])
        #expect(try !world.storage.active.remove(web, world.engine))
        world.storage.active.release(held)

        for number in 1...2 { #expect(await world.perform(removal, 6, number) == .done(StorageFindings())) }

        #expect(try !world.engine.activeFiles().contains(web.file))
    }

    @Test("the copy of a move leaves no device of the original", arguments: RepositoryKind.allCases.filter { $0.needsActivation })
    func endsWithCopy(kind: RepositoryKind) async throws {
        let world = try await EngineWorld(kind)
        var web = world.volume("web")
        await world.perform(.create(web, size: Mebibytes(4)), 5)
        try world.put("DATA", into: "web")
        web.isMovingAway = true

        let result = await world.perform(.copy(world.volume("copy", number: 2), from: web, size: Mebibytes(4)), 6)

        #expect(try result.cause == nil && !world.engine.activeFiles().contains(web.file))
        #expect(try world.text(of: "copy") == "DATA")
    }

    @Test("a device that is open stays, and the server says so")
    func keepsOpenDevice() async throws {
        let world: EngineWorld = try await EngineWorld(.san)
        let web: VolumePlace = world.volume("web")
        await world.perform(.create(web, size: Mebibytes(4)), 5)
        let file: OpenFile = try world.engine.open(web.file)
        defer { withExtendedLifetime(file) {} }

        #expect(try !world.storage.active.remove(web, world.engine))
    }
}
