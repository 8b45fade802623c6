import Foundation
import PoolModel
import Testing

@testable import ServerEnvironment

@Suite("Block devices with an identity")
struct StorageDevicesTests {
    private static let group = "GROUPxxxxxxxxxxxxxxxxxxxxxxxxxxx"
    private static let volume = "VOLUMExxxxxxxxxxxxxxxxxxxxxxxxxx"

    /// The devices that a server with these files in /sys/block reports.
    private func read(_ files: [String: String], links: [String] = [], below roots: [String] = ["/dev"]) throws -> [String: String] {
        let folder = FileManager.default.temporaryDirectory.appending(path: "ovm-devices-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: folder) }
        for (name, text) in files {
            let file = folder.appending(path: "block/\(name)")
            try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data("\(text)\n".utf8).write(to: file)
        }
        for link in links {
            try FileManager.default.createDirectory(at: folder.appending(path: "by-id/\(link)"), withIntermediateDirectories: true)
        }
        let devices = StorageDevices(blocks: folder.path + "/block", links: folder.path + "/by-id").read(below: roots)
        #expect(devices.map(\.path) == devices.map(\.path).sorted() && devices.allSatisfy { !$0.isShared && $0.capacity == .zero })
        return Dictionary(uniqueKeysWithValues: devices.map { ($0.path, $0.identity ?? "") })
    }

    @Test("disks, multipath devices and volume groups report what identifies them in the world")
    func findsIdentities() throws {
        let found = try read(
            [
                "sda/device/wwid": "naa.600508b1001c", "sda/sda3/partition": "3", "nvme0n1/wwid": "eui.0025388b71b2",
                "sdb/device/wwid": "t10.ATA     QEMU HARDDISK   QM00001", "vda/size": "1",
                "dm-0/dm/uuid": "mpath-3600508b1001d", "dm-0/dm/name": "san",
                "sdc/device/wwid": "naa.600508b1001d", "sdc/holders/dm-0": "",
                "dm-1/dm/uuid": "LVM-\(Self.group)\(Self.volume)", "dm-1/dm/name": "big--data-web", "dm-1/slaves/dm-0": "",
                "dm-2/dm/uuid": "LVM-\(Self.group)\(Self.volume)", "dm-2/dm/name": "vg0-web--1", "dm-2/slaves/sda3": "",
            ], links: ["wwn-0x600508b1001c", "wwn-0x600508b1001c-part3", "ata-QEMU"])

        #expect(
            found == [
                "/dev/sda": "naa.600508b1001c", "/dev/nvme0n1": "eui.0025388b71b2", "/dev/mapper/san": "naa.600508b1001d",
                "/dev/big-data/web": "lvm.\(Self.group)\(Self.volume) on naa.600508b1001d",
                "/dev/vg0/web-1": "lvm.\(Self.group)\(Self.volume) on naa.600508b1001c",
                "/dev/disk/by-id/wwn-0x600508b1001c": "naa.600508b1001c",
            ])
    }

    @Test("a volume group on a disk without an identity has none, because a copied server has the same group on its own disk")
    func distrustsCopies() throws {
        let files = ["dm-0/dm/uuid": "LVM-\(Self.group)\(Self.volume)", "dm-0/dm/name": "vg0-web", "dm-0/slaves/vda": "", "vda/size": "1"]

        #expect(try read(files) == [:])
        #expect(try read(["sda/device/wwid": "naa.1"], below: ["/disk"]) == [:])
    }
}
