import APIDocuments
import Foundation
import PoolModel
import ServerEnvironment
import Testing

@testable import ServerDoctor

@Suite("The check of the health of a server's disks")
struct DiskHealthCheckTests {
    /// A server with a SATA disk and an NVMe disk. Its smartctl notes each call, and answers with the file of the disk's name.
    private func server() throws -> FakeServer {
        let fake = try FakeServer()
        let files = [
            "sda/device/vendor": "ATA     ", "sda/device/wwid": "one", "sda1/partition": "1", "nvme0n1/device/nvme0/transport": "pcie",
        ]
        for (path, text) in files { try fake.write("sys/class/block/\(path)", text + "\n") }
        try fake.program("usr/sbin/smartctl", #"echo "$*" >> \#(fake.root)/calls; cat \#(fake.root)/answers/${5#/dev/}; exit 8"#)
        for disk in ["sda", "nvme0n1"] { try answer(true, of: disk, on: fake) }
        return fake
    }

    private func answer(_ passed: Bool?, of disk: String, on fake: FakeServer) throws {
        try fake.write("answers/\(disk)", passed.map { #"{"smart_status": {"passed": \#($0)}}"# } ?? #"{"smartctl": {"exit_status": 2}}"#)
    }

    @Test("only the server's own disks are asked, and none that sleeps")
    func choosesDisks() async throws {
        let fake = try server()
        try fake.write("sys/class/block/sdb/device/vendor", "SEAGATE \n")
        try fake.write("dev/ovm-guest-disks/sdb", "")
        try fake.write("sys/class/block/sdc/device/power/runtime_status", "suspended\n")
        try fake.write("sys/class/block/nvme1n1/device/transport", "tcp\n")
        try fake.write("sys/class/block/loop0/size", "8\n")
        try fake.write("sys/devices/host3/session1/block/sdd/size", "8\n")
        symlink("../../devices/host3/session1/block/sdd", "\(fake.root)/sys/class/block/sdd")

        let result = try #require(await fake.run([.diskHealth]).first)

        #expect(
            SystemFile.text("\(fake.root)/calls") == """
                --json --health --nocheck=standby --device=nvme /dev/nvme0n1
                --json --health --nocheck=standby --device=sat /dev/sda

                """)
        #expect(result.status == .passed)
        #expect(result.detail.hasPrefix("SMART reports no failure of /dev/nvme0n1, /dev/sda. The health of /dev/sdc is unknown."))
    }

    @Test("a failing disk fails the check, also while it sleeps, until it is replaced")
    func fails() async throws {
        let fake = try server()
        let check = DiskHealthCheck(root: fake.root, calls: fake.calls)

        try answer(false, of: "sda", on: fake)
        let failing = await check.run()
        try answer(nil, of: "sda", on: fake)
        let asleep = await check.run()
        try fake.write("sys/class/block/sda/device/wwid", "two\n")
        let replaced = await check.run()

        #expect(failing.code == "disk-failing" && failing.detail == "The disk /dev/sda reports that it is failing.")
        #expect(asleep.code == "disk-failing" && FailedChecks([asleep]).codes == ["disk-failing"])
        #expect(replaced.status == .passed)
    }

    @Test("without a verdict or without smartctl, the check does not pass")
    func skips() async throws {
        let fake = try server()
        try answer(nil, of: "sda", on: fake)
        try fake.write("answers/nvme0n1", "no JSON")

        let silent = await fake.words(.diskHealth)
        try fake.remove("usr/sbin/smartctl")

        #expect(silent + (await fake.words(.diskHealth)) == ["skipped", "skipped"])
    }
}
