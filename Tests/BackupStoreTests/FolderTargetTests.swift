import AgentPorts
import Foundation
import PoolModel
import Synchronization
import Testing

@testable import BackupStore

@Suite("Backups in a folder, with the real restic", .serialized)
struct FolderTargetTests {
    @Test("a target is created only on request, and opens only with its key")
    func opens() async throws {
        let scene = try Scene()
        let new = BackupAccess(address: "\(scene.folder)/new", key: "another key")

        #expect(await fault { try await scene.store.open(new, mayCreate: false) } == .noRepository)
        #expect(await fault { try await scene.list(new) } == .noRepository)
        let typo = BackupAccess(address: "\(scene.folder)/tpyo/new", key: "another key")
        #expect(await fault { try await scene.store.open(typo, mayCreate: true) } == .unfit)
        #expect(await fault { try await scene.store.open(.init(address: scene.folder, key: typo.key), mayCreate: true) } == .unfit)
        #expect(try await scene.store.open(new, mayCreate: true).isNew)
        #expect(try await scene.store.open(scene.target, mayCreate: true).isNew == false)
        let wrong = BackupAccess(address: scene.repository, key: "another key")
        #expect(await fault { try await scene.store.open(wrong, mayCreate: true) } == .wrongKey)
        #expect(await fault { try await scene.backUpOnePiece(to: wrong) } == .wrongKey)
        #expect(try scene.shell("ls target/keys | wc -l; ls store | grep -c work; true") == "1\n0")
    }

    @Test("restic gets no more than eight threads, however many CPUs Domain-0 has")
    func limitsThreads() async throws {
        let other = try Scene()
        let script = "#!/bin/sh\necho $GOMAXPROCS > \(other.folder)/threads\nexec \(Scene.restic) \"$@\""
        try other.shell("cat > restic <<'END'\n\(script)\nEND\nchmod 755 restic")
        let scene = try Scene { $0.restic = "\(other.folder)/restic" }

        _ = try await scene.store.open(scene.target, mayCreate: false)

        let threads = try other.shell("cat threads")
        #expect((1...8).contains(Int(threads) ?? 0))
        #expect([-1, 2, 128].map(Restic.threads(forProcessors:)) == [1, 2, 8])
    }

    @Test("creations at the same time make one repository with one key")
    func createsOnce() async throws {
        let scene = try Scene()

        try await scene.expectOneCreation(at: BackupAccess(address: "\(scene.folder)/new", key: Scene.key))

        #expect(try scene.shell("ls -A new/keys | wc -l") == "1")
    }

    @Test("a creation succeeds although restic has met the key of the loser", arguments: [true, false])
    func survivesLosingKey(isWinner: Bool) async throws {
        let other = try Scene()
        let new = BackupAccess(address: "\(other.folder)/new", key: Scene.key)
        if !isWinner { _ = try await other.store.open(new, mayCreate: true) }
        // The first restic that finds a config sees only the key of another repository.
        let script = """
            #!/bin/bash
            PATH=/usr/bin:/bin
            folder=\(other.folder)
            if [ ! -e $folder/new/config ] || [ -e $folder/met ]; then exec \(Scene.restic) "$@"; fi
            touch $folder/met
            mv $folder/new/keys $folder/own
            cp -r $folder/target/keys $folder/new/keys
            trap 'rm -r $folder/new/keys; mv $folder/own $folder/new/keys' EXIT
            \(Scene.restic) "$@"
            """
        try other.shell("cat > restic <<'END'\n\(script)\nEND\nchmod 755 restic")
        let scene = try Scene { $0.restic = "\(other.folder)/restic" }

        let opened = try await scene.store.open(new, mayCreate: true)

        #expect(opened.isNew == isWinner)
        #expect(try other.shell("ls met; ls new/keys | wc -l") == "met\n1")
    }

    @Test("a target works although the loser of two creations has left its key file")
    func ignoresStrayKey() async throws {
        let scene = try Scene { $0.answerLimit = .seconds(20) }
        let backup = try await scene.backUpOnePiece()
        // restic takes the first key file that the folder lists. The kernel decides whether a tmpfs begins with its oldest file.
        try scene.shell("restic init -r loser && mv target/keys own && mkdir target/keys && mount -t tmpfs keys target/keys")
        defer { _ = try? scene.shell("umount -l target/keys") }
        try scene.shell(
            """
            for order in 'own/* loser/keys/*' 'loser/keys/* own/*'; do
              rm -f target/keys/*; cp $order target/keys; restic cat config --no-lock || exit 0
            done
            false
            """)
        let fresh = try Scene { $0.answerLimit = .seconds(20) }

        #expect(await fault { try await fresh.store.open(scene.target, mayCreate: false) } == nil)
        try await scene.expectRestore(backup)
        try await scene.expectRestore(try await scene.backUpOnePiece())
        #expect(try await scene.store.check(scene.target, part: (1, 1)) == nil)

        try scene.shell("chmod u+w target/config; printf 1234 | dd of=target/config bs=1 seek=40 conv=notrunc")
        #expect(await fault { try await scene.list() } == .damaged)
        #expect(try scene.shell("ls target/keys | wc -l") == "2")
    }

    @Test("a target that has a key but no config gets no second key")
    func keepsLoneKey() async throws {
        let scene = try Scene { $0.answerLimit = .seconds(20) }
        let before = try scene.shell("rm target/config; ls -AR target")

        #expect(await fault { try await scene.store.open(scene.target, mayCreate: true) } == .unfit)

        #expect(try scene.shell("ls -AR target") == before)
    }

    @Test("no repository is created over backups that have lost their key file")
    func keepsOldBackups() async throws {
        let scene = try Scene()
        try await scene.backUpOnePiece()
        let before = try scene.shell("rm target/config target/keys/*; ls -AR target")

        #expect(await fault { try await scene.store.open(scene.target, mayCreate: true) } == .unfit)

        #expect(try scene.shell("ls -AR target") == before)
    }

    @Test("a disk with holes and a short end comes back byte by byte, also onto old data, and by the commands of the manual")
    func restores() async throws {
        let scene = try Scene()
        try scene.write([0, 1, 3, 300, 301])
        let content = scene.content(pieces: 302, less: 1_000, stamps: [0: 5, 1: 5, 3: 6, 300: 5, 301: 5])

        let backup = try await scene.backUp(content).backup

        #expect(try await scene.store.list(scene.target, subject: Scene.machine) == [backup])
        #expect(backup.subject == content.subject && backup.id.count == 64)
        #expect(try await scene.store.file("vm.cfg", of: String(backup.id.prefix(8)), in: scene.target) == content.files["vm.cfg"])
        try await scene.expectRestore(backup)
        #expect(try #require(Int(try scene.shell("stat -c %b restored"))) < 1_000)
        let manual = try Scene.manual("pieces.txt")
        #expect(try scene.shell("ID=\(backup.id) DISK=xvda SIZE=\(backup.disks[0].bytes)\n\(manual)") == "disk.img is complete.")
        try scene.shell(
            "cmp disk.img image && grep -q web01 vm.cfg && \(try Scene.manual("snapshots --tag").dropFirst().dropLast()) | grep xvda")

        try scene.shell("rm image; yes | head -c 13M > old")
        try scene.write([1])
        let small = try await scene.backUp(scene.content(pieces: 3, stamps: [1: 9])).backup
        let (bytes, old) = (small.disks[0].bytes, "\(scene.folder)/old")
        try await scene.store.restore(
            disk: "xvda", bytes: bytes, of: small.id, in: scene.target, into: old, isZeroed: false, pace: CountingPace()
        ) { _ in }
        try scene.shell("cmp -n \(bytes) old image && tail -c 2 old | grep -q y")
    }

    @Test("recorded changes count only after the backup with which they begin", .enabled(if: Scene.blockedReason == nil))
    func readsRecordedChanges() async throws {
        let scene = try Scene()
        try scene.write([0, 1, 2])
        let first = try await scene.backUp(scene.content(pieces: 3, stamps: [0: 5, 1: 5, 2: 5])).backup
        var read: [Int64] = []

        for (piece, stamp) in [(1, Int64(6)), (2, 7)] {
            try scene.write([piece])
            var content = scene.content(pieces: 3, stamps: [0: stamp, 1: stamp, 2: stamp])
            content.disks[0].changes = (first.id, PieceRuns([1..<2, 3..<9]))
            let receipt = try await scene.backUp(content)
            try await scene.expectRestore(receipt.backup)
            read.append(receipt.readBytes / BackupImage.pieceBytes)
        }

        #expect(read == [1, 3])
    }

    @Test("several programs restore the folders of one disk")
    func sharesRestore() async throws {
        let scene = try Scene {
            $0.quickStart = .seconds(3_600)
            $0.sharedPieces = 1
        }
        try scene.write([0, 255, 256, 257])

        let backup = try await scene.backUp(scene.content(pieces: 258, less: 512, stamps: [0: 5, 255: 6, 256: 6, 257: 7])).backup

        try await scene.expectRestore(backup)
    }

    @Test("a restore reports its writes to its pace, fails with it, and can be cancelled in a pause")
    func keepsPace() async throws {
        let scene = try Scene()
        let backup = try await scene.backUpOnePiece(bytes: 1 << 20)
        let (pauses, pausing) = AsyncStream.makeStream(of: Bool.self)
        let free = CountingPace()
        let full = CountingPace { .failure(VolumeError(.full, "There is no space left.")) }
        let slow = CountingPace {
            pausing.yield(true)
            return .success(.seconds(3_600))
        }

        try await scene.expectRestore(backup, pace: free)
        let ofFull = await fault { try await scene.expectRestore(backup, pace: full) }
        let paused = Task {
            defer { pausing.finish() }
            return await fault { try await scene.expectRestore(backup, pace: slow) }
        }
        for await _ in pauses { paused.cancel() }

        let written = free.written.load(ordering: .relaxed)
        #expect(written > (2 << 20) - (64 << 10) && written <= 2 << 20)
        #expect(ofFull == .destinationFull)
        #expect(await paused.value == .cancelled)
    }

    @Test("without the right to mount, a small backup is made from a copy")
    func copies() async throws {
        let scene = try Scene { $0.fuseDevice = "/dev/null" }

        try await scene.expectRestore(try await scene.backUpOnePiece())

        let huge = BackupImage(name: "xvda", path: scene.disk, bytes: 5 << 30, stamp: 1)
        #expect(await fault { try await scene.backUp(scene.content(huge)) } == .local)
    }

    @Test("a damaged pack, a missing pack and a missing piece are errors, never zeros")
    func findsDamage() async throws {
        let scene = try Scene()
        try scene.write([0, 1], bytes: 65_536)
        let backup = try await scene.backUp(scene.content(pieces: 2, stamps: [0: 1, 1: 1])).backup
        #expect(try await scene.store.check(scene.target, part: (1, 1)) == nil)

        for piece in ["00000000", "00000001"] {
            try scene.shell("restic restore \(backup.id) -t tree && cd tree && rm xvda/000000/\(piece) && restic backup --host \(piece) .")
            var partial = backup
            partial.id = try scene.shell("restic snapshots --json --host \(piece) | grep -o '\"id\":\"[0-9a-f]*' | cut -c7-")
            #expect(await fault { try await scene.expectRestore(partial) } == .damaged)
            let manual = try Scene.manual("pieces.txt")
            #expect(try scene.shell("ID=\(partial.id) DISK=xvda SIZE=8M\n\(manual)\ntrue") == "")
        }
        try scene.shell("head -c 300 /dev/urandom > target/snapshots/\(String(repeating: "a", count: 64))")
        #expect(try await scene.list() == [backup.id])
        try scene.shell("rm target/snapshots/aaaaaaaa*")

        let pack = try scene.shell("ls -S target/data/*/* | head -1")
        try scene.shell("printf 12345678 | dd of=\(pack) bs=1 seek=99999 conv=notrunc")
        #expect(await fault { try await scene.expectRestore(backup) } == .damaged)
        #expect(try await scene.store.check(scene.target, part: (1, 1))?.packs == [String(pack.suffix(64))])
        try scene.shell("rm \(pack)")
        #expect(try await scene.store.check(scene.target, part: nil)?.packs == [String(pack.suffix(64))])
        #expect(await fault { try await scene.expectRestore(backup) } == .damaged)
    }

    @Test(
        "a repair keeps each readable piece, and the next backup heals the old one",
        arguments: [("printf 12345678 | dd of=$P bs=1 seek=99999 conv=notrunc", 1...1), ("truncate -s 3M $P", 1...2), ("rm $P", 2...2)])
    func heals(harm: String, lost: ClosedRange<Int>) async throws {
        let scene = try Scene()
        // The pieces share no blob. The first one fills most of the pack, and the second one is a single small blob.
        try scene.shell("head -c 4100K /dev/urandom > image; truncate -s 4100K rest")
        let target = BackupAccess(address: scene.repository, key: Scene.key)
        var content = scene.content(pieces: 2, less: Scene.piece - 4_096, stamps: [0: 1, 1: 1])
        let backup = try await scene.backUp(content, to: target).backup
        try scene.shell("P=$(ls -S target/data/*/* | head -1); chmod u+w $P; \(harm)")

        let damage = try #require(try await scene.store.check(target, part: (1, 1)))
        try await scene.store.repair(damage, in: target)

        #expect(try await scene.store.check(target, part: (1, 1))?.isRestSound == true)
        #expect(try await scene.store.incompleteBackups(in: target) == [backup.id])
        let source = BackupSource(target: try #require(BackupName("nas")), backup: backup.id, disk: "xvda", bytes: 4_100 << 10)
        let holes = try await scene.store.salvage(source, in: target, into: "\(scene.folder)/rest", pace: CountingPace()) { _ in }
        #expect(lost.contains(holes.count))
        for piece in [0, 1] where !holes.contains(piece) { try scene.shell("cmp -i \(piece * Scene.piece) -n \(Scene.piece) rest image") }
        content.readsAll = true
        try await scene.backUp(content, to: target)
        try await scene.expectRestore(backup)
    }

    @Test("a target has one owner, until another pool takes it over")
    func hasOwner() async throws {
        let scene = try Scene()
        var owners: [UInt64] = []

        for (pool, takesOver) in [(1, false), (2, false), (2, true), (1, false)] as [(UInt64, Bool)] {
            owners.append(try await scene.store.claim(scene.target, for: UniqueIdentifier(high: pool, low: 0), takesOver: takesOver).high)
        }

        #expect(owners == [1, 1, 2, 2])
    }

    @Test("forget deletes only the named backups, and a wrong clock does not change their order")
    func forgets() async throws {
        let scene = try Scene()
        let first = try await scene.backUp(scene.content(pieces: 1, stamps: [:], time: 9_000_000_000_000)).backup
        try await scene.expectRestore(first)
        let second = try await scene.backUpOnePiece()
        #expect(try await scene.list() == [first.id, second.id])

        try await scene.store.forget([first.id, String(repeating: "0", count: 64)], in: scene.target)
        try await scene.store.prune(scene.target)

        #expect(try await scene.list() == [second.id])
        try await scene.expectRestore(second)
        #expect(await fault { try await scene.expectRestore(first) } == .notFound)
        #expect(await fault { try await scene.store.file("nothing", of: second.id, in: scene.target) } == .notFound)
        #expect(await fault { try await scene.store.file("vm.cfg", of: "latest", in: scene.target) } == .notFound)
        #expect(await fault { try await scene.store.forget(["--keep-last=1"], in: scene.target) } == .invalid)
        #expect(try await scene.store.extendLocks(scene.target) == nil)
    }

    @Test("a target that does not answer is given up")
    func givesUp() async throws {
        let scene = try Scene { $0.answerLimit = .seconds(1) }
        try scene.shell("rm target/keys/*; mkfifo target/keys/\(String(repeating: "a", count: 64))")

        #expect(await fault { try await scene.list() } == .unreachable)
        #expect(scene.processes == [])
    }
}

@Suite("Backups through FUSE", .serialized, .enabled(if: Scene.blockedReason == nil, "\(Scene.blockedReason ?? "")"))
struct ViewTests {
    @Test("a backup reads the changed pieces and the audited ones; a wrong stamp is found and repaired")
    func readsChanges() async throws {
        let scene = try Scene()
        // The backups 2 and 3 audit the pieces 28 and 27.
        var stamps: [Int: Int64] = [0: 7, 1: 7, 2: 7, 27: 7, 28: 7]
        try scene.write(stamps.keys)
        let first = try await scene.backUp(scene.content(pieces: 30, stamps: stamps))
        try scene.write([1])
        stamps[1] = 6
        let second = try await scene.backUp(scene.content(pieces: 30, stamps: stamps, time: 2_000))

        #expect([first, second].map { $0.readBytes / BackupImage.pieceBytes } == [5, 2])
        #expect(!second.hadWrongStamps && second.backup.id.count == 64)
        try await scene.expectRestore(second.backup)
        #expect(try await scene.store.file("vm.cfg", of: second.backup.id, in: scene.target) == Array("name = 'web01' # 2000\n".utf8))

        try scene.write([2, 27])
        let third = try await scene.backUp(scene.content(pieces: 30, stamps: stamps))

        #expect(third.hadWrongStamps)
        try await scene.expectRestore(third.backup)
        #expect(try await scene.list() == [first, second, third].map(\.backup.id))

        // A kill after the failed audit leaves the same files.
        try scene.shell("rm target/snapshots/\(third.backup.id)")
        #expect(try await scene.list() == [first, second].map(\.backup.id))
        try await scene.store.prune(scene.target)
        #expect(try scene.shell("ls target/snapshots").split(separator: "\n").count == 3, "two backups and the mark of the second one")
        #expect(try await scene.store.list(scene.target, subject: nil).map(\.isDoubtful) == [false, true])
    }

    @Test("an image that is unreadable, short or not confirmed leaves no backup")
    func refusesBadImages() async throws {
        let scene = try Scene()
        let images = [
            BackupImage(name: "xvda", captured: ScriptedImage { () throws(VolumeError) in throw VolumeError(.other, "broken") }),
            BackupImage(name: "xvda", captured: ScriptedImage(isConfirmed: false)),
            BackupImage(name: "xvda", path: scene.disk, bytes: 4_096, stamp: 1),
        ]

        await withDiscardingTaskGroup { group in
            for image in images { group.addTask { #expect(await fault { try await scene.backUp(scene.content(image)) } == .local) } }
        }

        #expect(try scene.shell("ls target/snapshots") == "")
        #expect(scene.processes == [])
    }

    @Test("a restore returns the size of the sectors, and works without it")
    func recordsSectors() async throws {
        let scene = try Scene()
        let without = try await scene.backUpOnePiece()
        let with = try await scene.backUp(scene.content(BackupImage(name: "xvda", captured: ScriptedImage()), time: 2_000)).backup
        var sizes: [Int?] = []

        for backup in [without, with] {
            let bytes = backup.disks[0].bytes
            try scene.shell("rm -f restored; truncate -s \(bytes) restored")
            let size = try await scene.store.restore(
                disk: "xvda", bytes: bytes, of: backup.id, in: scene.target, into: "\(scene.folder)/restored", isZeroed: true,
                pace: CountingPace()
            ) { _ in }
            sizes.append(size)
        }

        #expect(sizes == [nil, 4_096])
        #expect(try !scene.shell("restic dump \(without.id) /manifest.json").contains("sector"))
    }

    @Test("a killed restic leaves a lock, but no backup and no mount; the next attempt works")
    func survivesKill() async throws {
        let (scene, gate) = (try Scene(), Gate())
        let content = scene.content(BackupImage(name: "xvda", captured: ScriptedImage { gate.pass() }))
        async let result = fault { try await scene.backUp(content) }
        try await eventually { gate.isReached }
        let process = try #require(scene.processes.first)

        #expect(!scene.arguments(of: process).contains(Scene.key))
        #expect(try scene.shell("grep -c \(scene.folder) /proc/self/mounts; true") == "0")
        #expect(await fault { try await scene.store.prune(scene.target) } == .locked)
        kill(process, SIGKILL)
        gate.open()

        #expect(await result == .local)
        #expect(try await scene.list() == [])
        let backup = try await scene.backUp(content).backup
        try await scene.store.unlock(scene.target)
        try await scene.store.prune(scene.target)
        try scene.shell("tr '\\0' '\\1' < /dev/zero | head -c 12M > image")
        try await scene.expectRestore(backup)
    }

    @Test("a cancelled backup ends, also while its storage hangs")
    func cancels() async throws {
        let (scene, gate) = (try Scene(), Gate())
        defer { gate.open() }
        let content = scene.content(BackupImage(name: "xvda", captured: ScriptedImage { gate.pass() }))
        let task = Task { await fault { try await scene.backUp(content) } }
        try await eventually { gate.isReached }

        task.cancel()

        #expect(await task.value == .cancelled)
        #expect(scene.processes == [])
        #expect(try scene.shell("ls target/snapshots") == "")
    }

    @Test("a full target and a full destination are clear errors, and the older backup stays")
    func fillsUp() async throws {
        let scene = try Scene()
        try scene.shell("mv target empty; mkdir target; mount -t tmpfs -o size=3m small target; cp -r empty/* target")
        defer { _ = try? scene.shell("umount -l target") }
        let backup = try await scene.backUpOnePiece()
        try scene.shell("cp image first; truncate -s 4M target/disk")

        #expect(await fault { try await scene.backUpOnePiece(bytes: 2 << 20) } == .targetFull)

        try scene.shell("cat /dev/zero > target/filler; true")
        #expect(await fault { try await scene.backUpOnePiece() } == .targetFull)
        #expect(try await scene.list() == [backup.id])
        try await scene.expectRestore(backup, equals: "first")
        let path = "\(scene.repository)/disk"
        let kind = await fault {
            try await scene.store.restore(
                disk: "xvda", bytes: 4 << 20, of: backup.id, in: scene.target, into: path, isZeroed: true, pace: CountingPace()
            ) { _ in }
        }
        #expect(kind == .destinationFull)
    }
}
