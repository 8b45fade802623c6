import Foundation
import Glibc
import PoolModel
import ServerEnvironment
import Testing

@testable import VolumeStorage

/// A kernel with 250 ticks a second. It sleeps for 25 of them while it has copied for more than its part of about the last second.
private struct KernelModel {
    let mebibytesPerSecond: Int
    private var (copying, all, asleep) = (0, 0, 0)

    init(mebibytesPerSecond: Int) { self.mebibytesPerSecond = mebibytesPerSecond }

    /// Returns the mean speed of a minute, in MiB per second.
    mutating func speed(gear: CopyGear, limit: Int?) -> Int {
        var governor = MirrorGovernor(isLimited: limit != nil)
        let pace = limit.map { CopyPace(bytesPerSecond: Int64($0) << 20) }
        var total = 0
        for report in 0..<300 {
            let percent = governor.percent
            let bytes = (0..<50).count { _ in tick(percent) } * (mebibytesPerSecond << 20) / 250
            let debt = pace?.pause(before: bytes, at: MonotonicInstant.zero + .milliseconds(200 * report)) ?? .zero
            governor.note(bytes, in: .milliseconds(2 * percent), MirrorGovernor.Terms(gear: gear, limit: pace?.bytesPerSecond, debt: debt))
            total += bytes
        }
        return (total >> 20) / 60
    }

    private mutating func tick(_ percent: Int) -> Bool {
        let isCopying = asleep == 0
        all += 1
        if isCopying { copying += 1 } else { asleep -= 1 }
        guard asleep == 0 else { return false }
        while all >= 256 { (copying, all) = (copying / 2, all / 2) }
        if copying > all * percent / 100 { asleep = 25 }
        return isCopying
    }
}

/// `make test-all SUITES=moves` has the real kernel.
@Suite("The pace of mirrors")
struct MirrorPaceTests {
    private let folder: TemporaryFolder
    private let parameter: String
    private var settings = VolumeStorageSettings()

    init() throws {
        folder = try TemporaryFolder()
        settings.system = folder.path
        settings.runFolder = folder.path + "/run"
        parameter = folder.path + "/module/dm_mirror/parameters/raid1_resync_throttle"
        try FileManager.default.createDirectory(atPath: folder.path + "/module/dm_mirror/parameters", withIntermediateDirectories: true)
        write("80\n", to: parameter)
    }

    @Test("a mirror has the full speed, stays a little below a limit, and yields to guests without starving", arguments: [110, 500])
    func followsTerms(storage: Int) {
        func speed(_ gear: CopyGear, limit: Int? = nil) -> Int {
            var kernel = KernelModel(mebibytesPerSecond: storage)
            return kernel.speed(gear: gear, limit: limit)
        }

        #expect(speed(.fastest) >= storage - 1)
        #expect((32...40).contains(speed(.fastest, limit: 40)))
        #expect((14...max(20, storage / 12)).contains(speed(.gentlest)))
    }

    @Test("the slowest mirror counts, and the operator's value is the bound and comes back")
    func sharesThrottle() throws {
        let throttle = MirrorThrottle(settings)
        var values: [String?] = []

        for (percent, device) in [(100, "a"), (9, "b"), (30, "a"), (nil, "b")] as [(Int?, String)] {
            try throttle.wish(percent, for: device)
            values.append(read(parameter))
        }
        write("50\n", to: parameter)
        for percent in [30, 70, nil] {
            try throttle.wish(percent, for: "a")
            values.append(read(parameter))
        }

        #expect(values == [80, 9, 9, 30, 30, 50, 50].map { "\($0)\n" })
        #expect(try FileManager.default.contentsOfDirectory(atPath: settings.runFolder) == [])
    }

    @Test("the next agent puts back the operator's value")
    func repairs() throws {
        try MirrorThrottle(settings).wish(5, for: "a")

        try MirrorThrottle(settings).repair()

        #expect(read(parameter) == "80\n")
    }

    @Test("the copy of a mirror is slowed down under a limit, is counted, and frees the kernel at its end")
    func brakesCopy() async throws {
        let scene = try await Scene()
        let here = folder.path
        for path in ["block/dm-0/dm", "bus/xen-backend/devices/vbd-7-768"] + ["0", "1"].map({ "block/dm-0/slaves/loop\($0)/loop" }) {
            try FileManager.default.createDirectory(atPath: "\(here)/\(path)", withIntermediateDirectories: true)
        }
        write("ovm.disk.7.768\n", to: here + "/block/dm-0/dm/name")
        write("6144\n", to: here + "/block/dm-0/size")
        for number in 0...1 {
            write("", to: "\(here)/\(number)")
            write("\(here)/\(number)\n", to: "\(here)/block/dm-0/slaves/loop\(number)/loop/backing_file")
            write("7:\(number)\n", to: "\(here)/block/dm-0/slaves/loop\(number)/dev")
        }
        let script = """
            #!/bin/sh
            [ -e \(here)/log ] && copied=3 || copied=0
            cat \(parameter) >> \(here)/log
            echo 0 6144 mirror 2 7:0 7:1 $copied/3 1 AA 1 core
            """
        write(script, to: here + "/dmsetup")
        chmod(here + "/dmsetup", 0o700)
        let guests = GuestDevices(dmsetup: here + "/dmsetup", system: here, holds: nil)
        let mirror = try #require(GuestMirror(between: here + "/0", and: here + "/1", among: guests))
        scene.storage.copies.follow([CopyRule(repository: scene.place, limit: 1)])
        let escort = await scene.storage.copies.escort(TaskID(7))
        defer { escort.end() }

        let lane = scene.storage.lane(of: TaskID(7), from: scene.place, to: nil)
        try mirror.awaitCopy(WorkWatch(StopSign(), progress: { _ in }), lane, MirrorThrottle(settings))

        #expect(read(here + "/log") == "80\n1\n" && read(parameter) == "80\n")
        #expect(scene.storage.copyTraffic() == [CopyTraffic(job: TaskID(7), repository: Scene.identity, readBytes: 3 << 20)])
    }
}
