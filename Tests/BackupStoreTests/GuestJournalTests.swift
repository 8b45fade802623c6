import AgentPorts
import Foundation
import Synchronization
import Testing

@testable import BackupStore

/// The backup of a disk whose guest was not shut down.
private struct Crash {
    let scene: Scene
    let backup: String

    /// - Parameter commands: they make the image, with the programs of Tests/System/Backup.
    init(_ commands: String, _ change: (inout BackupStoreSettings) -> Void = { _ in }) async throws {
        scene = try Scene(change)
        try scene.shell("set -e; PATH=$PATH:/usr/sbin:\(Scene.tests)/../System/Backup\n\(commands)")
        backup = try await scene.backUpImage()
    }

    init(ntfs options: String) async throws {
        try await self.init(
            """
            truncate -s 16M image; mkntfs -FQq -c 4096 image; printf 'old text' >text; ntfscp image text text
            crash_ntfs.py image \(options)
            """)
    }

    func list(_ path: String) async throws -> GuestFolder {
        try await scene.store.guestFolder(at: Self.names(path), of: backup, in: scene.target)
    }

    func download(_ path: String) async throws -> Data {
        let received = Mutex(Data())
        let file = try await scene.store.guestFile(at: Self.names(path), of: backup, in: scene.target)
        try await file.send { part in received.withLock { $0.append(contentsOf: part) } }
        return received.withLock { $0 }
    }

    func isRight(_ path: String) async throws -> Bool {
        try await download(path) == Data(contentsOf: URL(filePath: "\(scene.folder)/tree/\(path)"))
    }

    private static func names(_ path: String) -> [String] { ["xvda"] + path.split(separator: "/").map(String.init) }
}

@Suite("Files of a guest that was not shut down", .serialized, .enabled(if: Scene.blockedReason == nil, "\(Scene.blockedReason ?? "")"))
struct GuestJournalTests {
    @Test(
        "all that the guest has synced comes back", arguments: ["ext4", "ext3", "ext4 data=journal", "xfs defaults frozen"])
    func replays(guest: String) async throws {
        let crash = try await Crash("crash-guest.sh \(guest)")

        #expect(try await crash.list("busy").entries.map(\.bytes) == [3_000_000, 6_000])
        for path in ["busy/small", "busy/large", "moved/new"] { #expect(try await crash.isRight(path), "\(path)") }
    }

    @Test("fast commits give the right bytes, or none if e2fsck cannot replay those of this kernel")
    func respectsFastCommits() async throws {
        let crash = try await Crash("crash-guest.sh fast-commit")

        var isRight = true
        let kind = await fault { isRight = try await crash.isRight("busy/small") }

        #expect(isRight)
        #expect(kind == nil || kind == .unreadable)
    }

    @Test("of a busy XFS, only the files come back that its journal does not change")
    func avoidsJournalOfXFS() async throws {
        let crash = try await Crash("crash-guest.sh xfs")

        #expect(try await crash.isRight("calm/file"))
        #expect(try await crash.list("busy").entries.map(\.bytes) == [nil, nil])
        #expect(await fault { try await crash.list("moved") } == .unreadable)
        for path in ["busy/small", "busy/large", "moved/new", "moved/other"] {
            #expect(await fault { try await crash.download(path) } == .unreadable, "\(path)")
        }
    }

    @Test("the list of a journal of XFS counts only if all of it is understood")
    func readsJournalOfXFS() throws {
        func inodes(_ lines: String...) throws -> Set<UInt64> {
            var journal = XFSJournal()
            for line in lines { try journal.read(line) }
            return try journal.changedInodes()
        }
        let state = "    log tail: 15 head: 66 state: <DIRTY>"
        let extent = "\t(s: 0x18, l: 1, own: 132, off: 0, f: 0x1) "

        #expect(try inodes(state, "BUI: cnt:1 total:1", "\tBUI:  #regs: 1", extent) == [132])
        #expect(try inodes(state, "RUI: cnt:1 total:1", extent) == [])
        #expect(throws: BackupError.self) { try inodes("xfs_logprint:") }
        for item in ["INO", "BUI", "XMI"] { #expect(throws: BackupError.self) { try inodes(state, "\(item): cnt:1 total:1") } }
    }

    @Test(
        "a journal that is damaged or missing gives no bytes",
        arguments: [
            "crash-guest.sh ext2",
            "crash-guest.sh ext4; dd if=/dev/zero of=image bs=4K count=1 conv=notrunc seek=$(debugfs -R 'bmap <8> 0' image)",
            "crash-guest.sh xfs; xfs_db -x -c 'sb 0' -c 'write -d logstart 0' image",
        ])
    func refusesBadJournal(commands: String) async throws {
        let crash = try await Crash(commands)

        #expect(await fault { try await crash.download("busy/small") } == .unreadable)
        #expect(await fault { try await crash.list("busy") } == .unreadable)
    }

    @Test("a replay cannot write more than its limit")
    func limitsReplay() async throws {
        let crash = try await Crash("crash-guest.sh ext4 data=journal") { $0.overlayBytes = 8_192 }

        #expect(await fault { try await crash.download("busy/small") } == .unreadable)
    }

    @Test(
        "NTFS is read as Windows would find it",
        arguments: [("busy", "new text"), ("busy --version 1.1", "new text"), ("idle", "old text")])
    func replaysNTFS(options: String, text: String) async throws {
        #expect(try await Crash(ntfs: options).download("text") == Data(text.utf8))
    }

    @Test(
        "an NTFS gives no bytes with a torn journal, or while Windows is hibernated",
        arguments: ["torn", "idle; printf 'hibr%8188s' >memory; ntfsrecover -sk image; ntfscp image memory hiberfil.sys"])
    func refusesNTFS(options: String) async throws {
        let crash = try await Crash(ntfs: options)

        #expect(await fault { try await crash.download("text") } == .unreadable)
    }
}
