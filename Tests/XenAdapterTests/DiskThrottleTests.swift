import AgentPorts
import Foundation
import PoolModel
import Testing

@testable import XenAdapter

/// The files of a Domain-0. Domain 5 has the disk xvda on loop0 with two threads, and domain 51 has a thread too.
private final class Files {
    let root: String = "/tmp/ovm-throttle-\(UUID().uuidString)"
    let group: String = "sys/fs/cgroup/ovm-disks/5"

    init() throws {
        try write("sys/fs/cgroup/cgroup.controllers", "cpu io memory")
        try write("sys/bus/xen-backend/devices/vbd-5-51712/physical_device", "fd:a")
        try write("sys/dev/block/253:10/dm/name", "ovm.disk.5.51712")
        try write("sys/dev/block/253:10/slaves/loop0/dev", "7:0")
        try setThreads([70: "5.xvda-0", 71: "5.xvda-1", 72: "51.xvda-0", 73: "kworker/0:1"])
    }

    deinit { do { try FileManager.default.removeItem(atPath: root) } catch { Issue.record(error) } }

    func write(_ path: String, _ line: String) throws {
        let file: URL = URL(filePath: "\(root)/\(path)")
        try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data("\(line)\n".utf8).write(to: file)
    }

    func lines(_ path: String) throws -> [String] {
        try String(contentsOfFile: "\(root)/\(path)", encoding: .utf8).split(separator: "\n").map { String($0) }
    }

    func setThreads(_ names: [Int: String]) throws {
        try write("proc/2/task/2/children", names.keys.map { "\($0) " }.joined())
        for (number, name) in names { try write("proc/\(number)/comm", name) }
    }
}

@Suite("The limits of disks")
struct DiskThrottleTests {
    private static let rule: String = "rbps=2097152 wbps=2097152 riops=100 wiops=100"
    private static let free: String = "rbps=max wbps=max riops=max wiops=max"

    private func limit(disks: [String] = ["xvda"], isEmulated: Bool = false) throws -> [DiskLimit] {
        var limits: MachineLimits = MachineLimits()
        limits[.diskOperations] = 100
        limits[.diskRate] = 2
        return [try #require(DiskLimit(domain: 5, limits, disks: disks, isEmulated: isEmulated))]
    }

    @Test("the device below the guest's gets the limit once, and each thread of the domain joins its group, also a later one")
    func limitsBelow() throws {
        let files: Files = try Files()
        var throttle: DiskThrottle = DiskThrottle(root: files.root)

        let faults: [UInt32: [Message]] = throttle.keep(try limit())
        try files.setThreads([70: "5.xvda-0", 80: "kthreadd"])
        _ = throttle.keep(try limit())
        try files.setThreads([70: "5.xvda-0", 80: "5.xvda-1"])
        _ = throttle.keep(try limit())

        #expect(faults == [5: []])
        #expect(try files.lines("\(files.group)/io.max") == ["7:0 \(Self.rule)"])
        #expect(try files.lines("\(files.group)/cgroup.procs") == ["70", "71", "80"])
        #expect(try files.lines("sys/fs/cgroup/ovm-disks/cgroup.subtree_control") == ["+io"])
    }

    @Test("the limit follows a disk that moves, and names the time of its mirror")
    func followsMove() throws {
        let files: Files = try Files()
        var throttle: DiskThrottle = DiskThrottle(root: files.root)
        _ = throttle.keep(try limit())

        try files.write("sys/dev/block/253:10/slaves/loop1/dev", "7:1")
        let moving: [UInt32: [Message]] = throttle.keep(try limit())
        try FileManager.default.removeItem(atPath: "\(files.root)/sys/dev/block/253:10/slaves/loop0")
        let moved: [UInt32: [Message]] = throttle.keep(try limit())

        #expect(moving == [5: [Message.movingDiskBypassesLimit(disk: "xvda")]] && moved == [5: []])
        #expect(try files.lines("\(files.group)/io.max") == ["7:0 \(Self.rule)", "7:1 \(Self.rule)", "7:0 \(Self.free)"])
    }

    @Test("a lifted limit comes back, and a new agent removes a limit that nobody wants")
    func liftsAndRemoves() throws {
        let files: Files = try Files()
        var throttle: DiskThrottle = DiskThrottle(root: files.root)
        _ = throttle.keep(try limit())

        DiskGroup(of: 5, root: files.root).lift()
        _ = throttle.keep(try limit())
        var next: DiskThrottle = DiskThrottle(root: files.root)
        let faults: [UInt32: [Message]] = next.keep([])

        #expect(faults.isEmpty)
        #expect(try files.lines("\(files.group)/io.max") == [Self.rule, Self.free, Self.rule, Self.free].map { "7:0 \($0)" })
        #expect(try files.lines("sys/fs/cgroup/cgroup.procs") == ["70", "71"])
    }

    @Test("a guest that must suspend itself has no limit and no fault, and gets the limit back afterwards")
    func sparesSuspendingGuest() throws {
        let files: Files = try Files()
        var throttle: DiskThrottle = DiskThrottle(root: files.root)
        _ = throttle.keep(try limit())

        let faults: [UInt32: [Message]] = throttle.keep(try limit(), sparing: [5])
        _ = throttle.keep(try limit(), sparing: [51])

        #expect(faults == [5: []])
        #expect(try files.lines("\(files.group)/io.max") == [Self.rule, Self.free, Self.rule].map { "7:0 \($0)" })
    }

    @Test("a hold lifts the limit at once, and the limit comes back only after the last hold")
    func sparesHeldGuest() throws {
        let files: Files = try Files()
        var throttle: DiskThrottle = DiskThrottle(root: files.root)
        let holds: DiskHolds = DiskHolds(root: files.root)
        var rules: [String?] = []
        _ = throttle.keep(try limit())

        for _ in 0..<2 { holds.beginHold(of: 5) }
        rules.append(try files.lines("\(files.group)/io.max").last)
        for _ in 0..<2 {
            holds.endHold(of: 5)
            _ = throttle.keep(try limit(), sparing: holds.domains)
            rules.append(try files.lines("\(files.group)/io.max").last)
        }

        #expect(rules == [Self.free, Self.free, Self.rule].map { "7:0 \($0)" })
    }

    @Test("each disk that the limit does not reach is named, and a device of another script gets none")
    func namesFaults() throws {
        let files: Files = try Files()
        try files.write("sys/bus/xen-backend/devices/vbd-5-51728/physical_device", "fd:b")
        try files.write("sys/dev/block/253:11/dm/name", "mpatha")
        try files.write("sys/dev/block/253:11/slaves/sda/dev", "8:0")
        try files.setThreads([72: "51.xvda-0"])
        var throttle: DiskThrottle = DiskThrottle(root: files.root)

        let faults: [UInt32: [Message]] = throttle.keep(try limit(disks: ["xvda", "xvdb", "xvdc"], isEmulated: true))

        let bypassing: [Message] = [Message.diskBypassesLimit(disk: "xvdb"), Message.diskBypassesLimit(disk: "xvdc")]
        #expect(faults[5] == [Message.emulatedDiskBypassesLimit(disk: "xvda")] + bypassing)
        #expect(try files.lines("\(files.group)/io.max") == ["7:0 \(Self.rule)"])
    }

    @Test("a call without an answer is a fault, also if it only removes limits")
    func failsUnanswered() throws {
        let ofLimit: [UInt32: [Message]] = DiskThrottle.unanswered(try limit())
        let ofRemoval: [UInt32: [Message]] = DiskThrottle.unanswered([])

        #expect(ofLimit[5]?.count == 1)
        #expect(ofRemoval[0] == ofLimit[5])
    }

    @Test("a kernel without the controller is a fault")
    func needsController() throws {
        let files: Files = try Files()
        try files.write("sys/fs/cgroup/cgroup.controllers", "cpu memory")
        var throttle: DiskThrottle = DiskThrottle(root: files.root)

        let faults: [UInt32: [Message]] = throttle.keep(try limit())

        #expect(faults[5]?.map(\.code) == [Message.limitFailed.code])
    }

    @Test("the plan knows the keys of limits, and gives libxl no cap above all CPUs")
    func plans() throws {
        let plan: XenDomainPlan = try Scene.plan("cap = 400; disk_iops = 50; disk_mib_per_second = 5; vif_mbit_per_second = 9")

        #expect(plan.warnings.isEmpty && plan.processors.cap == 100)
    }
}
