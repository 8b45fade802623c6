import APIDocuments
import ServerEnvironment
import Testing

@testable import ServerDoctor

@Suite("The check of guests' disks")
struct GuestDiskCheckTests {
    /// loop0 has a volume group of the server, and loop1 is the disk of a guest.
    private func server(isMarked: Bool = true) throws -> FakeServer {
        let fake = try FakeServer()
        let files = [
            "loop0/loop/sizelimit": "0", "loop0/dev": "7:0", "loop0/holders/dm-0": "", "dm-0/dm/name": "vg0-root",
            "loop1/loop/sizelimit": isMarked ? "\(GuestBlockDevices.loopMark)" : "0", "loop1/dev": "7:1", "loop1/holders/dm-1": "",
            "dm-1/dm/name": "ovm.disk.3.51712",
        ]
        for (path, text) in files { try fake.write("sys/class/block/\(path)", text + "\n") }
        try fake.write("run/udev/control", "")
        try fake.write("run/udev/data/b7:0", "E:ID_FS_TYPE=LVM2_member\n")
        try fake.write("usr/lib/udev/rules.d/55-ovm.rules", "")
        return fake
    }

    @Test("a volume or an array on a guest's disk fails, also if an earlier release has attached the disk", arguments: [true, false])
    func findsUsers(isMarked: Bool) async throws {
        let fake = try server(isMarked: isMarked)
        let before = await fake.words(.guestDisks)
        try fake.write("sys/class/block/loop1/holders/md127", "")

        let result = try #require(await fake.run([.guestDisks]).first)

        #expect(before == ["passed"])
        #expect(result.code == "guest-disk-in-use" && result.detail.contains("md127 from /dev/loop1"))
    }

    @Test(
        "udev may read a group of the operator whose name begins like those of the pool",
        arguments: [
            ("ovm_data-root", "LVM-x", "passed"), ("ovm_thin-home", "LVM-x", "passed"), ("ovm_9f3c01ab5-root", "LVM-x", "passed"),
            ("ovm_9f3c01ab-web", "LVM-x", "guest-disks-exposed"), ("ovm_thin-253-4", "LVM-ovm_thin-253-4", "guest-disks-exposed"),
            ("ovm_3600a098038303053-aB3aB3aB3aB3aB3aB3aB3aB3aB3aB3xy", "LVM-x", "guest-disks-exposed"),
        ])
    func sparesGroupOfOperator(name: String, uuid: String, word: String) async throws {
        let fake = try server()
        for (path, text) in ["dm/name": name, "dm/uuid": uuid, "dev": "253:2"] {
            try fake.write("sys/class/block/dm-2/\(path)", text + "\n")
        }
        try fake.write("run/udev/data/b253:2", "E:ID_FS_TYPE=ext4\n")

        #expect(await fake.words(.guestDisks) == [word])
    }

    @Test("udev must have the rules, and must not have read a guest's disk")
    func findsReads() async throws {
        let fake = try server()
        try fake.write("run/udev/data/b7:1", "E:ID_FS_TYPE=btrfs\n")
        var words = await fake.words(.guestDisks)
        try fake.write("run/udev/data/b7:1", "E:ID_FS_TYPE=\n")
        words += await fake.words(.guestDisks)
        try fake.remove("usr/lib/udev")
        words += await fake.words(.guestDisks)

        #expect(words == ["guest-disks-exposed", "passed", "guest-disks-exposed"])
    }
}
