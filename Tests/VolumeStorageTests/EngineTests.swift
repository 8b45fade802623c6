import AgentPorts
import Foundation
import PoolModel
import Testing

@testable import VolumeStorage

@Suite("The work that each engine does", .serialized)
struct EngineTests {
    @Test("copies, snapshots and resizes keep the data, and a new disk has none", arguments: RepositoryKind.allCases)
    func keepsData(kind: RepositoryKind) async throws {
        let world = try await EngineWorld(kind)
        let web = world.volume("web")
        let size = Mebibytes(4)
        await world.perform(.create(web, size: size), 5)
        try world.put("first", into: "web")
        await world.perform(.copy(world.volume("copy", number: 2), from: web, size: size), 6)
        await world.perform(.snapshot([VolumeClone(world.volume("moment", number: 3), of: web, size: size, isInUse: false)]), 7)
        try world.put("second", into: "web")
        await world.perform(.resize(web, to: Mebibytes(8)), 8)

        #expect(try world.engine.open(web.file).length() == 8 << 20)
        #expect(try world.text(of: "web") == "second")

        await world.perform(.delete(web), 9)
        #expect(try !world.engine.activeFiles().contains(web.file))
        await world.perform(.emptyBin(world.place), 10)
        await world.perform(.create(world.volume("web", number: 4), size: size), 11)

        let texts = try ["web", "copy", "moment"].map(world.text)
        #expect(texts == ["", "first", "first"])
    }

    @Test("a device goes only when no machine and no work needs it", arguments: RepositoryKind.allCases.filter { $0.needsActivation })
    func sweeps(kind: RepositoryKind) async throws {
        let world = try await EngineWorld(kind)
        let web = world.volume("web")
        let active = world.storage.active
        let later = WorkWatch.now() + .seconds(86_400)
        func survivesSweep(at time: MonotonicInstant) throws -> Bool {
            try active.sweep(world.place, world.engine, at: time)
            return try world.engine.activeFiles().contains(web.file)
        }
        await world.perform(.create(web, size: Mebibytes(4)), 5)
        try await world.storage.activate(web, for: .start)

        #expect(try survivesSweep(at: later))
        world.storage.keepActive([web.path], in: [world.place])
        #expect(try survivesSweep(at: later))
        world.storage.keepActive([], in: [world.place])
        let held = await active.hold([web])
        #expect(try survivesSweep(at: later))
        let end = WorkWatch.now()
        active.release(held)
        #expect(try survivesSweep(at: end))
        #expect(try !survivesSweep(at: later))
    }

    @Test("direct I/O takes any offset and length")
    func alignsAccess() throws {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        try Data(repeating: 7, count: 8_192).write(to: URL(fileURLWithPath: folder.path + "/device"))
        let file = try OpenFile.device(at: folder.path + "/device", writable: true)

        try file.write([1, 2], at: 4_095)

        #expect(try file.read(limit: 4, at: 4_094) == [7, 1, 2, 7])
        #expect(try file.read(limit: 4, at: 8_191) == [7])
    }

    @Test("an image of Ceph is named by its cluster, pool and id")
    func namesImage() throws {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        try FileManager.default.createDirectory(atPath: folder.path + "/device", withIntermediateDirectories: false)
        for (name, value) in ["cluster_fsid": "f", "pool_id": "2", "image_id": "a1"] { write(value, to: "\(folder.path)/device/\(name)") }

        let parts = DiskResolver(on: ServerID(1), of: Scene.identity, system: "").parts(ofDisk: folder.path)

        #expect(parts == [DiskPart("ceph f 2 a1")])
    }
}
