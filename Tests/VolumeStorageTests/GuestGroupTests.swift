import Foundation
import Glibc
import ServerEnvironment
import SystemBasics
import Testing

@testable import VolumeStorage

@Suite("Volume groups inside the disks of guests", .enabled(if: SmallXFS.blockedReason == nil, "\(SmallXFS.blockedReason ?? "")"))
struct GuestGroupTests {
    private static let quiet = ["--driverloaded", "n", "--config", "backup{backup=0 archive=0}"]

    private func lvm(_ words: String..., on device: String) throws {
        let program = ChildProgram(path: "/sbin/lvm", arguments: words + ["--devices", device] + Self.quiet)
        let end = try program.run(within: .seconds(120), StopSign()) { _ in }
        try #require(end.status == 0, "\(end.errors)")
    }

    private func tree(_ files: [String: String]) throws -> TemporaryFolder {
        let folder = try TemporaryFolder()
        for (path, text) in files {
            let file = URL(filePath: "\(folder.path)/\(path)")
            try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            write(text + "\n", to: file.path)
        }
        return folder
    }

    @Test("the real LVM sees the group on the server's own loop device, and not a guest's group with the same name")
    func ignoresNamesake() throws {
        let folder = try TemporaryFolder()
        let group = "vg\(UInt32.random(in: .min ... .max))"
        try SmallXFS.run("/usr/bin/truncate", "--size=32M", "\(folder.path)/server")
        let own = try AttachedDisk("\(folder.path)/server")
        let file = try OpenFolder.local(folder.path).makeNameless()
        try file.setLength(32 << 20)
        let guests = try LoopDevices.attach(file)
        defer { withExtendedLifetime((own, guests)) {} }
        for (device, volume) in [(own.device, "own"), (guests.path, "foreign")] {
            try lvm("vgcreate", group, device, on: device)
            try lvm("lvcreate", "-an", "-Zn", "--size", "4m", "--name", volume, group, on: device)
        }

        let seen = try ["own", "foreign"].filter { try LogicalVolumes(program: "/sbin/lvm", group: group, pool: $0).thinPool() != nil }

        #expect(seen == ["own"])
        #expect(try guests.length() == 32 << 20)
        try LogicalVolumes(program: "/sbin/lvm", group: group, pool: "own")
            .run(["lvchange", "--driverloaded", "n", "--autobackup", "n", "--addtag", "tried", "\(group)/own"], to: "tag the volume")
    }

    @Test("a device below a guest's disk is rejected, also a loop device that an earlier release has made")
    func rejectsLentDevices() throws {
        let folder = try tree([
            "sys/class/block/dm-1/dm/name": "ovm.disk.3.51712", "sys/class/block/sda/dev": "8:0", "sys/class/block/sdb/holders/dm-1": "",
            "sys/class/block/loop0/loop/sizelimit": "0", "sys/class/block/loop1/loop/sizelimit": "0",
            "sys/class/block/loop1/holders/dm-1": "",
        ])

        let setting = withExtendedLifetime(folder) { GuestGroupFilter(root: folder.path).setting }

        #expect(setting.contains("a#^/dev/loop0(") && setting.contains("r#^/dev/sdb$#"))
        #expect(!setting.contains("loop1") && !setting.contains("sda"))
    }

    @Test(
        "the operator's own filter stays in force",
        arguments: [
            ("\t# filter = [ \"a|.*|\" ]", "filter"), ("\tfilter = [ \"r|sdc|\" ]", "global_filter"),
            ("\tglobal_filter = [ \"r|sdc|\" ]", "filter"),
            ("\tfilter = [ \"r|sdc|\" ]\ndevices/global_filter = [ \"r|^/dev/ovm-guest-disks/|\" ]", "global_filter"),
        ])
    func sparesOwnFilter(text: String, key: String) throws {
        let folder = try tree(["etc/lvm/lvm.conf": text])

        #expect(withExtendedLifetime(folder) { GuestGroupFilter(root: folder.path).setting }.hasPrefix("devices/\(key)=["))
    }
}
