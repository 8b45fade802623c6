import AgentPorts
import Foundation
import Glibc
import PoolModel
import Testing

@testable import VolumeStorage

private func install(_ script: String, at path: String) {
    write("#!/bin/bash\nhere=${0%/*}\n\(script)\n", to: path)
    chmod(path, 0o700)
}

/// Writes each call into the log of the stand-in for `dmsetup`.
private struct LoggedHolds: DiskHoldPort {
    let log: String

    func beginHold(of domain: UInt32) { write((read(log) ?? "") + "lift \(domain)\n", to: log) }
    func endHold(of domain: UInt32) { write((read(log) ?? "") + "limit \(domain)\n", to: log) }
}

/// These tests have stand-ins for the programs. `make test-all SUITES=backup-xen` has the real device mapper.
@Suite("Captures with the device mapper")
struct DeviceCaptureTests {
    private static func delta(_ lines: String) -> String {
        """
        <superblock uuid="" time="2" transaction="4" data_block_size="128" nr_data_blocks="16384">
          <diff left="2" right="3">
        \(lines)
          </diff>
        </superblock>

        """
    }

    @Test("the output of thin_delta counts only if it is complete and known")
    func readsDelta() {
        let text = Self.delta(
            """
            <same begin="0" length="64"/>
            <different begin="127" length="2"/>
            <left_only begin="192" length="1"/>
            <right_only begin="256" length="9999"/>
            """)
        func reader(_ text: String) -> ThinDeltaReader {
            var reader = ThinDeltaReader(bytes: 20 << 20)
            for byte in text.utf8 { reader.add([byte]) }
            return reader
        }

        #expect(reader(text).isComplete)
        #expect(reader(text).data.members == [true, true, true, false, true])
        #expect(reader(text).dataBytes == 10_065 * 65_536)
        #expect(reader(text).changed.members == [false, true, true, true, true])
        for bad in [String(text.dropLast(9)), text.replacing("same", with: "other"), text.replacing("9999", with: "-1"), ""] {
            #expect(!reader(bad).isComplete)
        }
    }

    @Test("a thin volume keeps one base, reads everything without thin_delta, and leaves nothing when it is deleted")
    func capturesThinVolume() async throws {
        let lvm = try StandInLVM()
        let here = lvm.folder.path
        install(#"echo "$4" >> "$here/messages""#, at: here + "/dmsetup")
        install(#"cat "$here/delta""#, at: here + "/thin_delta")
        let storage = Scene.storage {
            lvm.settings(&$0)
            $0.dmsetup = here + "/dmsetup"
            $0.thinDelta = here + "/thin_delta"
            $0.captureFolder = here + "/captures"
            $0.system = here
        }
        for (job, operation) in [StorageOperation.prepare(lvm.place), .create(lvm.volume("web"), size: Mebibytes(12))].enumerated() {
            _ = await storage.perform(operation, as: attempt(UInt64(job) + 1)) { _ in }
        }
        var backup = PieceBackup()
        func backUp(_ delta: String?) async throws -> [Int] {
            if let delta { write(Self.delta(delta), to: here + "/delta") } else { unlink(here + "/delta") }
            let capture = try await storage.capture(
                CaptureRequest(disks: [.volume(lvm.volume("web"))], isRunning: false, tracksChanges: true))
            try storage.moments.tidy(storage.engine(for: lvm.place))
            let read = try backup.update(from: capture.images[0])
            await capture.end(.keepAsBase)
            return read
        }

        #expect(try await backUp(#"<same begin="0" length="128"/>"#) == [0, 1])
        #expect(try await backUp(#"<same begin="0" length="64"/><different begin="64" length="1"/>"#) == [1])
        #expect(try await backUp(nil) == [0, 1, 2])
        #expect(lvm.volumes.map { $0.prefix(6) } == [".base-", "web"])
        #expect(read(here + "/messages") == String(repeating: "reserve_metadata_snap\nrelease_metadata_snap\n", count: 4))

        try SmallXFS.run(lvm.program, "lvcreate", "--name", ".capture-killed", "vg0/web")
        try storage.moments.tidy(storage.engine(for: lvm.place))
        _ = await storage.perform(.delete(lvm.volume("web")), as: attempt(3)) { _ in }

        #expect(lvm.volumes == [".bin-7-1-web"])
        #expect(try FileManager.default.contentsOfDirectory(atPath: here + "/captures") == [])
    }

    @Test("a new agent resumes a guest's device, gives it its plain table, and only then removes the snapshot")
    func removesLeftovers() throws {
        let folder = try TemporaryFolder()
        let here = folder.path
        for path in [
            "block/dm-0/dm", "block/dm-0/slaves/loop0", "block/dm-1/dm", "block/dm-1/slaves/loop0", "bus/xen-backend/devices/vbd-7-768",
        ] {
            try FileManager.default.createDirectory(atPath: "\(here)/\(path)", withIntermediateDirectories: true)
        }
        write("ovm.disk.7.768\n", to: here + "/block/dm-0/dm/name")
        write("1\n", to: here + "/block/dm-0/dm/suspended")
        write("ovm.capture.7.768.ab\n", to: here + "/block/dm-1/dm/name")
        install(#"if [ $1 = table ]; then echo 0 99 snapshot-origin 7:0; else echo "$*" >> "$here/log"; fi"#, at: here + "/dmsetup")

        GuestDevices(dmsetup: here + "/dmsetup", system: here, holds: LoggedHolds(log: here + "/log")).tend()

        #expect(
            read(here + "/log")?.replacing(" --noudevsync", with: "").split(separator: "\n") == [
                "resume ovm.disk.7.768", "reload ovm.disk.7.768 --table 0 99 linear 7:0 0", "lift 7",
                "resume --nolockfs ovm.disk.7.768", "limit 7", "remove --deferred ovm.capture.7.768.ab",
            ])
    }

    @Test("a guest has no disk limit while it freezes, and while its device is suspended, also if that fails", arguments: [0, 1])
    func liftsLimit(status: Int) throws {
        let folder = try TemporaryFolder()
        let here = folder.path
        for path in ["block/dm-0/dm", "block/dm-0/slaves/loop0/loop", "bus/xen-backend/devices/vbd-7-768"] {
            try FileManager.default.createDirectory(atPath: "\(here)/\(path)", withIntermediateDirectories: true)
        }
        write("", to: here + "/disk")
        write("ovm.disk.7.768\n", to: here + "/block/dm-0/dm/name")
        write(here + "/disk\n", to: here + "/block/dm-0/slaves/loop0/loop/backing_file")
        install(#"echo $1 >> "$here/log"; exit \#(status)"#, at: here + "/dmsetup")
        var settings = VolumeStorageSettings()
        settings.guestAgents = here
        let guests = GuestDevices(dmsetup: here + "/dmsetup", system: here, holds: LoggedHolds(log: here + "/log"))
        var isTaken = true

        do throws(StorageStop) {
            _ = try Moments(settings, guests: guests).take([], freezing: Scene.identity, StopSign(), holding: [here + "/disk"])
        } catch { isTaken = false }

        #expect(isTaken == (status == 0))
        #expect(read(here + "/log") == "lift 7\nlift 7\nsuspend\nlimit 7\nresume\nlimit 7\n")
    }
}
