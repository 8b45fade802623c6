import AgentPorts
import PoolModel
import Testing

@testable import VolumeStorage

@Suite("The descriptions on a LUN, after a fence")
struct LateDescriptionTests {
    @Test("a write that has waited for a path brings no old description back", arguments: [0, 1] as [Int64])
    func survivesLateWrite(half: Int64) throws {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        func volume(with texts: [String]) throws -> OpenFile {
            let file = try OpenFolder.local(folder.path).makeNameless()
            try file.setLength(DescriptionVolume.bytes)
            for text in texts { try DescriptionVolume(file).change(["web": text]) }
            return file
        }
        let asFencedServerMeantIt = try volume(with: ["first", "old"])
        let lun = try volume(with: ["first", "new", "newest"])
        let offset: Int64 = half * DescriptionVolume.bytes / 2

        try lun.write(asFencedServerMeantIt.read(limit: 8_192, at: offset), at: offset)

        #expect(try DescriptionVolume(lun).read() == ["web": "newest"])
    }

    @Test("a server that has waited does not write over the change of another one")
    func refusesLateChange() throws {
        let san = try SANFixture()
        let first = san.engine()
        _ = try first.prepare(as: attempt(1))
        try first.store(["web": "first"])
        let locks = InterruptedLocks { try? first.store(["web": "new"]) }
        let settings = san.settings(server: 2)
        let lock = MetadataLock(location: san.place.location, port: locks, folder: settings.runFolder)
        let late = SANEngine(place: san.place, pool: first.pool, settings: settings, lock: lock)

        #expect(throws: StorageStop.self) { try late.store(["web": "old"]) }

        #expect(try first.descriptions() == ["web": "new"])
    }
}

/// Lets other work come first.
private struct InterruptedLocks: RepositoryLockPort {
    let meanwhile: @Sendable () -> Void

    func acquire(_ location: String) async throws(VolumeError) {
        _ = try? await StorageThreads().run { (_) throws(StorageStop) in meanwhile() }
    }

    func release(_ location: String) async {}
    func held() async -> [String] { [] }
}
