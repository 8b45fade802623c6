import AgentPorts
import PoolModel
import Testing

@testable import BackupStore

@Suite("Marks, readings and keys", .serialized, .enabled(if: Scene.blockedReason == nil, "\(Scene.blockedReason ?? "")"))
struct ProofTests {
    @Test("a full read marks the backups that lack a write, but not the one that gave the piece its stamp, and a prune keeps the marks")
    func marks() async throws {
        let scene = try Scene()
        try scene.write([0, 1])
        var backups = [try await scene.backUp(scene.content(pieces: 2, stamps: [0: 7, 1: 7], time: 1))]
        try scene.write([1])
        backups.append(try await scene.backUp(scene.content(pieces: 2, stamps: [0: 7, 1: 8], time: 2)))
        try scene.write([1])
        for time: Int64 in [3, 4] { backups.append(try await scene.backUp(scene.content(pieces: 2, stamps: [0: 7, 1: 8], time: time))) }
        var whole = scene.content(pieces: 2, stamps: [0: 7, 1: 8], time: 5)
        whole.readsAll = true

        let audited = try await scene.backUp(whole)

        #expect(audited.hadWrongStamps && audited.doubtedSince == PoolTime(milliseconds: 2))
        try await scene.expectRestore(audited.backup)
        try await scene.store.forget([backups[3].backup.id, audited.backup.id], in: scene.target)
        try await scene.store.prune(scene.target)
        #expect(try await scene.store.list(scene.target, subject: nil).map(\.isDoubtful) == [false, false, true])
        try await scene.store.forget([backups[2].backup.id], in: scene.target)
        try await scene.store.prune(scene.target)
        #expect(try scene.shell("ls target/snapshots").split(separator: "\n").count == 2)
    }

    @Test("a reading finds damage in the new data, and reads no data of its base")
    func verifies() async throws {
        let scene = try Scene()
        let spoil = "f=$(ls -S $(find target/data -type f $NEW) | head -1); chmod u+w $f; echo x | dd of=$f seek=900 bs=1 conv=notrunc"
        try scene.write([0, 1], bytes: 100_000)
        let base = try await scene.backUp(scene.content(pieces: 2, stamps: [0: 7, 1: 7])).backup.id
        try await scene.store.verify([UnreadBackup(id: base, base: nil)], in: scene.target)
        try scene.shell("NEW=; \(spoil); touch before")
        try scene.shell("head -c \(Scene.piece) /dev/urandom | dd of=image bs=4M seek=1 conv=notrunc")
        let new = UnreadBackup(id: try await scene.backUp(scene.content(pieces: 2, stamps: [0: 7, 1: 8])).backup.id, base: base)

        try await scene.store.verify([new], in: scene.target)
        #expect(await fault { try await scene.store.verify([UnreadBackup(id: base, base: nil)], in: scene.target) } == .damaged)
        try scene.shell("NEW='-newer before'; \(spoil)")
        #expect(await fault { try await scene.store.verify([new], in: scene.target) } == .damaged)
    }

    @Test("a new key ends each key file of the former one, and the change can be repeated")
    func changesKey() async throws {
        let scene = try Scene()
        let backup = try await scene.backUpOnePiece()
        try scene.shell("echo \"$RESTIC_PASSWORD\" >same; restic key add --new-password-file same")
        var changed = scene.target
        changed.key = "another key"

        for _ in 0..<2 { try await scene.store.changeKey(of: scene.target, to: changed.key) }

        #expect(await fault { try await scene.list() } == .wrongKey)
        try await scene.expectRestore(backup, from: changed)
    }
}
