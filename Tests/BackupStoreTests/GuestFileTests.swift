import AgentPorts
import Foundation
import Synchronization
import Testing

@testable import BackupStore

@Suite("Single files from a backup", .serialized)
struct GuestFileTests {
    private static let formats = [
        "ext4": """
        truncate -s 20M image && echo 2048,16M | sfdisk -q -X gpt image
        mke2fs -qF -t ext4 -O inline_data -E offset=1048576 -d tree image 16M
        """,
        "ntfs": """
        truncate -s 20M image && printf '2048,,E\\n4096,16M\\n' | sfdisk -q image && truncate -s 16M part && mkntfs -FQq part
        ntfscp part tree/big big && ntfscp part tree/ü ü && dd if=part of=image bs=1M seek=2 conv=notrunc,sparse
        """,
        "xfs": """
        printf 'x\\n0 0\\nd--755 0 0\\nbig ---644 0 0 tree/big\\nü ---644 0 0 tree/ü\\n$\\n' >list
        truncate -s 300M image && mkfs.xfs -q -p list image && fallocate -d image
        """,
    ]

    private func backUp(_ format: String, _ scene: Scene) async throws -> String {
        let files = "set -e; PATH=$PATH:/usr/sbin; mkdir tree; head -c 6000001 /dev/urandom >tree/big; echo hi >tree/ü\n"
        try scene.shell(files + (Self.formats[format] ?? ""))
        return try await scene.backUpImage()
    }

    @Test(
        "a small and a large file come back from each file system", .enabled(if: Scene.blockedReason == nil),
        arguments: [("ext4", "xvda1"), ("ntfs", "xvda5"), ("xfs", "xvda")])
    func reads(format: String, volume: String) async throws {
        let scene = try Scene()
        let backup = try await backUp(format, scene)

        let top = try await scene.store.guestFolder(at: [], of: backup, in: scene.target)
        let folder = try await scene.store.guestFolder(at: [volume], of: backup, in: scene.target)

        #expect(top.entries.map(\.name) == [volume])
        #expect(folder.isComplete && folder.entries.last == GuestFolder.Entry(name: "ü", kind: .file, bytes: 3))
        for name in ["big", "ü"] {
            let received = Mutex(Data())
            let file = try await scene.store.guestFile(at: [volume, name], of: backup, in: scene.target)
            try await file.send { part in received.withLock { $0.append(contentsOf: part) } }
            let isEqual = try Data(contentsOf: URL(filePath: "\(scene.folder)/tree/\(name)")) == received.withLock { $0 }
            #expect(isEqual)
        }
    }

    @Test("a wrong path, a receiver that leaves and lost data are errors", .enabled(if: Scene.blockedReason == nil))
    func fails() async throws {
        let scene = try Scene()
        let backup = try await backUp("ext4", scene)
        let file = try await scene.store.guestFile(at: ["xvda1", "big"], of: backup, in: scene.target)

        #expect(await fault { try await scene.store.guestFile(at: ["xvda1", "lost+found"], of: backup, in: scene.target) } == .noSuchPath)
        #expect(await fault { try await file.send { _ in throw BackupError(.destinationFull) } } == .destinationFull)
        try scene.shell("dd if=/dev/zero of=$(ls -S target/data/*/* | head -1) bs=1M seek=1 count=12 conv=notrunc")
        #expect(await fault { try await file.send { _ in } } == .damaged)
        try await eventually { scene.processes.isEmpty }
    }

    @Test("links and pipes in a forged backup give no bytes")
    func followsNoLink() throws {
        let scene = try Scene()
        try scene.shell("mkdir a && printf x >a/file && ln -s file a/link && ln -s a b && ln -s a c\u{600} && mkfifo a/pipe")

        #expect(MountedBackup.read("a/file", below: scene.folder, at: 0, upTo: 8) == [0x78])
        for path in ["a/link", "b/file", "c\u{600}/file", "a/pipe"] {
            #expect(MountedBackup.read(path, below: scene.folder, at: 0, upTo: 8) == nil)
        }
    }

    @Test("of a large folder, only the first names stay in memory")
    func boundsFolder() {
        let text = ".\n..\n\n" + (0..<100).map { (number: Int) in String(100 + number * 37 % 100) }.joined(separator: "\n")
        var nodes = FirstNodes(limit: 3)

        for line in ToolOutput(bytes: Array(text.utf8), fault: nil).lines { nodes.add(FileNode(name: ToolOutput.name(line), inode: 1)) }

        #expect(nodes.sorted.map(\.name) == ["100", "101", "102"])
        #expect(nodes.total == 100 && nodes.held.count <= 6)
    }

    @Test("repeated volumes and long keys in the text of a volume group do not multiply its memory")
    func boundsVolumeGroup() {
        let volume = "logical_volumes {\nroot {\nstatus = VISIBLE\n}\n}\n"
        let sections = String(repeating: String(repeating: "s", count: 128) + " {\n", count: 6)
        let keys = String(repeating: "a =\n", count: 3_000)
        let ends = String(repeating: "}\n", count: 6)

        let group = VolumeGroup(Array("vg {\n\(volume)\(volume)\(sections)\(keys)\(ends)seqno = 1\n}".utf8))

        #expect(group.volumes(on: [:]).count == 1)
        #expect(group.sequence == 0)
    }

    @Test("a logical volume follows its stripes, and has no bytes with a missing disk, an unknown type or a huge number")
    func mapsLogicalVolumes() {
        let text = """
            my-vg {;extent_size = 8;physical_volumes {;pv0 {;id = "a";pe_start = 2;};pv1 {;id = "b";pe_start = 4;};};logical_volumes {
            root {;status = ["READ", "VISIBLE"];segment_count = 1;segment1 {;start_extent = 0;extent_count = 4;type = "striped"
            stripe_size = 2;stripes = [;"pv0", 0,;"pv1", 1;];};};};}
            """
        func volume(_ text: String) -> GuestVolume? {
            let group = VolumeGroup(Array(text.replacing(";", with: "\n").utf8))
            return group.volumes(on: ["a": .init(disk: 0, offset: 0), "b": .init(disk: 1, offset: 100)]).first
        }

        let namesakes = ["x", "y"].map {
            VolumeGroup(Array(text.replacing("vg {", with: "vg {;id = \($0)").replacing(";", with: "\n").utf8))
        }
        #expect(namesakes.flatMap { $0.volumes(on: [:], among: namesakes) }.map(\.name) == ["my--vg-root@x", "my--vg-root@y"])
        #expect(volume(text)?.name == "my--vg-root")
        #expect(volume(text)?.locate(3_073)?.place == GuestVolume.Place(disk: 1, offset: 7_269))
        for (right, wrong) in [("\"b\"", "\"c\""), ("striped", "thin"), ("count = 4", "count = \(Int64.max)"), ("size = 2", "size = 0")] {
            #expect(volume(text.replacing(right, with: wrong))?.bytes == 0)
        }
    }
}
