import AgentPorts
import Foundation
import PoolModel
import Testing

@testable import BackupStore

extension Scene {
    /// Moves the target to a btrfs. The caller unmounts `target`.
    func mountBtrfs() throws {
        try shell(
            """
            PATH=$PATH:/usr/sbin; mv target empty && mkdir target && truncate -s 128M btrfs && mkfs.btrfs -q btrfs &&
            mount -o loop,max_inline=0 btrfs target && cp -r empty/* target
            """)
    }

    /// Lets one block of the largest file with this pattern give I/O errors. Returns the name of that file.
    @discardableResult
    func rot(_ pattern: String, at offset: Int = 0) throws -> String {
        try shell(
            """
            file=$(ls -S target/\(pattern) | head -1); \(Self.tests)/../System/Backup/rot.py btrfs $file \(offset) &&
            ! cat $file >/dev/null && basename $file
            """)
    }

    /// Lets the beginning of a pack rot, and expects that a repair loses only the piece there.
    func expectHealingOfRot(at target: BackupAccess) async throws {
        // restic reads two pieces at once, so either can be the first one in the pack. Each of them is a single blob.
        try shell("rm -f image; for piece in 0 1 2; do head -c 500K /dev/urandom >>image; truncate -s %4M image; done")
        var target = target
        target.compresses = true
        var content = content(pieces: 3, stamps: [0: 1, 1: 1, 2: 1])
        let backup = try await backUp(content, to: target).backup
        let pack = try rot("data/*/*", at: 100_000)

        let damage = try #require(try await store.check(target, part: (1, 1)))
        #expect(damage == TargetDamage(packs: [pack], isRestSound: false))
        try await store.repair(damage, in: target)

        #expect(try shell("ls target/damaged") == pack)
        #expect(try await store.check(target, part: (1, 1))?.isRestSound == true)
        try shell("truncate -s 12M rest")
        let source = BackupSource(target: try #require(BackupName("nas")), backup: backup.id, disk: "xvda", bytes: 12 << 20)
        #expect(try await store.salvage(source, in: target, into: "\(folder)/rest", pace: CountingPace()) { _ in }.count == 1)
        content.readsAll = true
        try await expectRestore(try await backUp(content, to: target).backup, from: target)
        try await expectRestore(backup, from: target)
    }
}

@Suite("A target whose files give I/O errors", .serialized, .enabled(if: Scene.blockedReason == nil, "\(Scene.blockedReason ?? "")"))
struct RottenTargetTests {
    @Test("a repair takes a pack out of the index, keeps its readable pieces, and the next backup restores")
    func healsPack() async throws {
        let scene = try Scene()
        try scene.mountBtrfs()
        defer { _ = try? scene.shell("umount -l target") }

        try await scene.expectHealingOfRot(at: scene.target)
    }

    @Test("one check finds all such packs")
    func findsAllPacks() async throws {
        let scene = try Scene()
        try scene.mountBtrfs()
        defer { _ = try? scene.shell("umount -l target") }
        for _ in 1...3 { try await scene.backUpOnePiece() }
        let packs: [String] = try scene.shell("basename -a target/data/*/*").split(separator: "\n").map(String.init)
        for pack in packs { try scene.rot("data/*/\(pack)") }

        #expect(try await scene.store.check(scene.target, part: (1, 1))?.packs == packs.sorted())
    }

    @Test("a repair sets aside an index file and a snapshot, and the other backups stay", arguments: ["index", "snapshots"])
    func healsOtherFiles(folder: String) async throws {
        let scene = try Scene()
        try scene.mountBtrfs()
        defer { _ = try? scene.shell("umount -l target") }
        let first = try await scene.backUpOnePiece()
        let second = try await scene.backUpOnePiece()
        let name = try scene.rot(folder == "index" ? "index/*" : "snapshots/\(first.id)")
        // Only a server that lacks the snapshot in its cache reads it for a list.
        if folder == "snapshots" { #expect(await fault { try await Scene().list(scene.target) } == .damaged) }

        try await scene.store.repair(try #require(try await scene.store.check(scene.target, part: nil)), in: scene.target)

        #expect(try scene.shell("ls target/damaged") == name)
        #expect(try await scene.store.check(scene.target, part: (1, 1)) == nil)
        #expect(try await scene.list() == (folder == "index" ? [first.id, second.id] : [second.id]))
        try await scene.expectRestore(second)
    }

    @Test("a pack stays if its error has passed, or if the whole storage fails")
    func keepsPack() async throws {
        let scene = try Scene()
        try scene.mountBtrfs()
        defer { _ = try? scene.shell("umount -l target") }
        let backup = try await scene.backUpOnePiece()
        try scene.shell("cp -r target sound")
        let pack = try scene.rot("data/*/*")
        let damage = try #require(try await scene.store.check(scene.target, part: (1, 1)))

        try scene.rot("config")
        let settings = BackupStoreSettings(folder: scene.folder)
        let call = StoreCall(settings: settings, stop: CallStop(), work: try WorkFolder(in: scene.folder))
        #expect(throws: BackupError.self) { try UnreadableFiles(try Restic(scene.target, call)).isLasting(Pack.file(pack)) }
        try scene.shell("cp -r --remove-destination sound/* target")
        try await scene.store.repair(damage, in: scene.target)

        #expect(try scene.shell("ls target/damaged; true") == "")
        try await scene.expectRestore(backup)
    }
}
