import AgentPorts
import DiskImages
import Foundation
import PoolModel
import Testing

@testable import VolumeStorage

@Suite("A disk keeps its exact length, because the copy of its GPT is in the last sector", .serialized)
struct ExactLengthTests {
    private let odd: Int64 = (4 << 20) + 1_536

    private func volume(_ name: String, _ number: UInt64, in world: EngineWorld, isExact: Bool = true) -> VolumePlace {
        var place = world.volume(name, number: number)
        place.keepsExactLength = isExact
        return place
    }

    /// Copies a file with an odd length into the repository. Its last bytes are `END`.
    private func bring(_ place: VolumePlace, into world: EngineWorld) async throws -> StorageOperationResult {
        let scene = try await Scene()
        write(String(repeating: "a", count: Int(odd) - 3) + "END", to: scene.path("disks/odd.img"))
        defer { withExtendedLifetime(scene) {} }
        return await world.perform(.copy(place, from: scene.volume("disks/odd.img"), size: Mebibytes(5)), 5)
    }

    /// The length of the device that a guest gets.
    private func seen(_ place: VolumePlace, in world: EngineWorld) throws -> Int64 {
        try world.engine.activate(place.file, for: .read)
        let root: String = world.storage.settings.devices + (world.place.kind == .san ? "/ovm/\(world.place.location)" : "/vg0")
        return try OpenFile.device(at: "\(root)/\(place.file)", writable: false).length()
    }

    @Test("copies, snapshots, captures and the bin keep the length, and a resize sets it", arguments: [RepositoryKind.thinPool, .san])
    func keepsLength(kind: RepositoryKind) async throws {
        let world = try await EngineWorld(kind)
        let places = ["web", "copy", "moment", "back"].enumerated().map { volume($1, UInt64($0) + 1, in: world) }
        let web = places[0]
        let size = Mebibytes(5)

        #expect(try await bring(web, into: world) == .done(StorageFindings(size: size)))
        #expect(await world.perform(.copy(places[1], from: web, size: size), 6).cause == nil)
        #expect(await world.perform(.snapshot([VolumeClone(places[2], of: web, size: size, isInUse: false)]), 7).cause == nil)
        #expect(try places.prefix(3).map { try seen($0, in: world) } == [odd, odd, odd])

        let capture = try await world.storage.capture(CaptureRequest(disks: [.volume(web)], isRunning: false))
        #expect(capture.images.map(\.bytes) == [odd])
        await capture.end(.release)

        await world.perform(.delete(places[1]), 8)
        #expect(await world.perform(.restore(places[3], entry: places[1].binEntry), 9) == .done(StorageFindings(size: size)))
        #expect(try world.engine.open("back").read(limit: 9, at: odd - 3) == Array("END".utf8))
        #expect(try world.engine.survey().files.map { "\($0.file) \($0.bytes)" } == ["back \(odd)", "moment \(odd)", "web \(odd)"])

        for (job, count) in [(10, 6), (11, 9), (12, 12), (13, 7)] as [(UInt64, Int)] {
            let wanted = Mebibytes(job == 13 ? 12 : count)
            #expect(await world.perform(.resize(web, to: Mebibytes(count)), job) == .done(StorageFindings(size: wanted)))
            #expect(try seen(web, in: world) == wanted.bytes)
        }
    }

    @Test(
        "a disk has whole extents while an agent of release 0.1.0 may use it, and keeps them", arguments: [RepositoryKind.thinPool, .san])
    func keepsFormerLength(kind: RepositoryKind) async throws {
        let world = try await EngineWorld(kind)

        let result = try await bring(volume("web", 1, in: world, isExact: false), into: world)
        let resized = await world.perform(.resize(volume("web", 1, in: world), to: Mebibytes(6)), 6)

        #expect(result == .done(StorageFindings(size: Mebibytes(8))) && resized == result)
        #expect(try seen(world.volume("web"), in: world) == 8 << 20)
    }

    @Test("an imported disk has the length of its image", arguments: [RepositoryKind.thinPool, .san, .ceph])
    func importsExactly(kind: RepositoryKind) async throws {
        let world = try await EngineWorld(kind)
        let scene = try await Scene()
        defer { withExtendedLifetime(scene) {} }
        try SmallXFS.run("/usr/bin/qemu-img", "create", "-f", "qcow2", scene.path("packages/odd"), "\(odd)")
        let tool = DiskImageTool()
        let member = try #require(try await tool.inspect(scene.path("packages/odd"), name: "odd").members.first)
        let pretended = PackageMember(name: "odd", format: .raw, length: odd, size: member.size)
        let place = volume("web", 1, in: world)

        let result = await world.perform(.importDisk(place, from: scene.volume("packages/odd"), member: pretended), 5)

        #expect(try await tool.length(of: member, in: scene.path("packages/odd")) == odd)
        #expect(result == .done(StorageFindings(size: Mebibytes(5))))
        #expect(try world.engine.open("web").length() == odd)
    }

    @Test("the first look after a boot gives a thin volume its device, and the deletion removes it")
    func survivesBoot() async throws {
        let world = try await EngineWorld(.thinPool)
        let fixture = try #require(world.fixture as? ThinPoolFixture)
        let web = volume("web", 1, in: world)
        _ = try await bring(web, into: world)
        fixture.mapper.reboot()
        unlink(fixture.lvm.folder.path + "/vg0/web")

        _ = try world.engine.look()

        #expect(try seen(web, in: world) == odd)
        #expect(await world.perform(.create(volume("web", 2, in: world), size: Mebibytes(4)), 6).cause?.contains("exists") == true)
        await world.perform(.move(.discard(web)), 7)
        #expect(fixture.mapper.count == 0 && fixture.lvm.volumes == [])
    }
}
