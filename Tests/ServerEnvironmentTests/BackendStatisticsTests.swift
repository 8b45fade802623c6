import AgentPorts
import Foundation
import Testing

@testable import ServerEnvironment

@Suite("The kernel's counters for the devices of domains")
struct BackendStatisticsTests {
    private static func write(_ files: [String: String], below folder: String) throws {
        for (name, text) in files {
            let file = URL(filePath: "\(folder)/\(name)")
            try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(text.utf8).write(to: file)
        }
    }

    @Test("disks are counted in sectors of 512 bytes, with the guest's names, and only for the given domains")
    func readsDisks() throws {
        try withFolder { (folder) throws in
            let devices = "bus/xen-backend/devices"
            try Self.write(
                [
                    "\(devices)/vbd-7-51728/statistics/rd_sect": "3\n", "\(devices)/vbd-7-51728/statistics/wr_sect": "10\n",
                    "\(devices)/vbd-7-51728/statistics/rd_req": "2\n", "\(devices)/vbd-7-51728/statistics/wr_req": "4\n",
                    "\(devices)/vbd-7-51712/statistics/rd_sect": "1", "\(devices)/vbd-8-51712/statistics/rd_sect": "9\n",
                    "\(devices)/qdisk-7-51744/statistics/rd_sect": "9\n", "\(devices)/vkbd-7-0/state": "4\n",
                ], below: folder)

            let read = BackendStatistics(of: [7], system: folder)

            #expect(read.disks.keys.sorted() == [7] && read.interfaces.isEmpty)
            #expect(
                read.disks[7] == [
                    DiskUsage(name: "xvda", readBytes: 512, writtenBytes: nil, reads: nil, writes: nil),
                    DiskUsage(name: "xvdb", readBytes: 1_536, writtenBytes: 5_120, reads: 2, writes: 4),
                ])
        }
    }

    @Test("a disk has the times of its block device, and an interface the dropped packets of both directions")
    func readsTimesAndDrops() throws {
        try withFolder { (folder) throws in
            let net = "bus/xen-backend/devices/vif-7-0/net/vif7.0/statistics"
            try Self.write(
                [
                    "bus/xen-backend/devices/vbd-7-51712/physical_device": "fd:1a\n", "\(net)/rx_dropped": "3\n",
                    "\(net)/tx_dropped": "40\n",
                    "dev/block/253:26/stat": "  10 0 80 25  5 0 40 100  2 90 125  1 0 8 3  0 0\n",
                    "bus/xen-backend/devices/vbd-7-51728/physical_device": "0:0\n",
                ], below: folder)

            let read = BackendStatistics(of: [7], system: folder)

            #expect(read.disks[7]?.map(\.timing) == [DiskTiming(requests: 16, milliseconds: 128, inFlight: 2), nil])
            #expect(read.interfaces[7]?.map(\.droppedPackets) == [43])
        }
    }

    @Test("the memory of this system is read, and an impossible report of a guest is not")
    func readsMemory() throws {
        let memory = try #require(MemoryUse.ofThisSystem())

        #expect(memory.used > 0 && memory.used < memory.total)
        #expect(MemoryUse(totalKibibytes: 8, availableKibibytes: 2)?.share == 0.75)
        for (total, available) in [(0, 0), (4, 5), (4, -1), (Int.max, 1)] {
            #expect(MemoryUse(totalKibibytes: total, availableKibibytes: available) == nil)
        }
    }

    @Test("data sent by a back end counts as received by the guest; an emulated card has its own counters")
    func readsInterfaces() throws {
        try withFolder { (folder) throws in
            let net = "bus/xen-backend/devices/vif-7-1/net/web-out/statistics"
            try Self.write(
                [
                    "\(net)/rx_bytes": "100\n", "\(net)/tx_bytes": "2000\n", "\(net)/rx_packets": "3\n", "\(net)/tx_packets": "40\n",
                    "class/net/web-out-emu/statistics/tx_bytes": "5\n", "bus/xen-backend/devices/vif-7-0/state": "1\n",
                ], below: folder)

            let read = BackendStatistics(of: [7], system: folder)

            #expect(
                read.interfaces[7] == [
                    InterfaceUsage(name: "1", receivedBytes: 2_000, sentBytes: 100, receivedPackets: 40, sentPackets: 3),
                    InterfaceUsage(name: "1-emulated", receivedBytes: 5, sentBytes: nil, receivedPackets: nil, sentPackets: nil),
                ])
        }
    }

    @Test(
        "a file that contains anything but one number is ignored",
        arguments: ["", "\n", "-1\n", "+1\n", "1 2\n", "0x10\n", "1\n\n", "99999999999999999999\n", "٣\n", "18446744073709551615\n"])
    func refusesNumbers(text: String) throws {
        try withFolder { (folder) throws in
            // The last text is a number, but its sectors are too many bytes to count.
            try Self.write(["bus/xen-backend/devices/vbd-7-51712/statistics/rd_sect": text], below: folder)

            let read = BackendStatistics(of: [7], system: folder)

            #expect(read.disks[7]?.map(\.readBytes) == [nil])
        }
    }

    @Test("other names in the folder are ignored, and a missing folder gives no counters")
    func passesOver() throws {
        try withFolder { (folder) throws in
            for name in ["vbd-7", "vbd-7-1-2", "vbd--7", "vbd-+7-1", "vbd-7-x", "vbd-4294967296-1", "vif-7-", "VBD-7-1", "-7-1"] {
                try FileManager.default.createDirectory(
                    atPath: "\(folder)/bus/xen-backend/devices/\(name)", withIntermediateDirectories: true)
            }

            #expect(BackendStatistics(of: [7, 0], system: folder) == BackendStatistics(of: [], system: "\(folder)/none"))
        }
    }

    @Test(
        "disks have the names that guests use (Xen's vbd-interface)",
        arguments: [
            (51_712, "xvda"), (51_713, "xvda1"), (51_727, "xvda15"), (51_728, "xvdb"), (51_952, "xvdp"), (268_439_552, "xvdq"),
            (268_439_553, "xvdq1"), (268_435_456 + 6_656, "xvdaa"), (268_435_456 + 13_056, "xvdaz"), (268_435_456 + 13_312, "xvdba"),
            (2_048, "sda"), (2_065, "sdb1"), (768, "hda"), (833, "hdb1"), (5_632, "hdc"), (5_696, "hdd"), (7, "7"), (.max, "4294967295"),
        ] as [(UInt32, String)])
    func namesDisks(number: UInt32, name: String) { #expect(BackendStatistics.diskName(number) == name) }
}
