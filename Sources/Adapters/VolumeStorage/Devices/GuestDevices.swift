import AgentPorts
import SystemBasics
import DiskImages
import Glibc
import ServerEnvironment
import Synchronization

/// The device-mapper devices `ovm.disk.DOMAIN.DEVICE` through which guests use their disks. The hotplug script of XenAdapter makes them.
final class GuestDevices: Sendable {
    struct Device: Sendable {
        let name: String
        let domain: Substring
        /// Its folder in sysfs.
        let folder: String
        /// The folders of the devices below it. There is at least one, and only a mirror has more.
        let slaves: [String]

        var below: String { slaves[0] }
    }

    static let prefix = "ovm.disk."
    private static let time = Duration.seconds(60)

    private let dmsetup: String
    private let system: String
    private let holds: (any DiskHoldPort)?
    /// The domains whose devices a thread changes now.
    private let busy = Mutex<Set<Substring>>([])
    let snapshots = DeviceSnapshots()

    /// - Parameter system: the folder of sysfs(5).
    init(dmsetup: String, system: String, holds: (any DiskHoldPort)?) {
        self.dmsetup = dmsetup
        self.holds = holds
        self.system = system
    }

    /// Holds the reads and writes of the guests that use these disks while `work` runs. All their other disks wait too.
    ///
    /// A guest sends a write that depends on another one only after that one has ended. So the disks show a state that has existed,
    /// although they are suspended one after the other.
    func holding(_ paths: [String], _ stop: StopSign, _ work: () throws(StorageStop) -> Void) throws(StorageStop) {
        let all = devices()
        var domains: Set<Substring> = []
        for path in paths {
            let users = all.filter { serves($0, path) }
            guard !users.isEmpty else {
                throw .other(
                    """
                    The server cannot hold the guest's writes to \(path), because QEMU or another script serves that disk, or because the \
                    machine is just starting or stopping. Try again, or stop the machine first (`ovm vm stop`).
                    """)
            }
            domains.formUnion(users.map(\.domain))
        }
        guard !domains.isEmpty else { return try work() }
        try reserving(domains, stop) { () throws(StorageStop) in
            let held: [Device] = all.filter { domains.contains($0.domain) }
            // If this fails, `tend` resumes them.
            defer { attempt(["resume"] + held.map(\.name)) }
            try suspend(held)
            try work()
        }
    }

    /// Runs `work` while the guests of these devices have no disk limit. It is for work that waits for their requests.
    ///
    /// A guest can have 16 MiB on its way to each disk. Under a low limit, that would stop it for a minute, and fail a backup.
    func unlimited<Value>(_ devices: [Device], _ work: () throws(StorageStop) -> Value) throws(StorageStop) -> Value {
        let domains: Set<UInt32> = Set(devices.compactMap { UInt32($0.domain) })
        for domain in domains { holds?.beginHold(of: domain) }
        defer { for domain in domains { holds?.endHold(of: domain) } }
        return try work()
    }

    /// Waits for the requests that have begun, and holds all later ones.
    func suspend(_ devices: [Device]) throws(StorageStop) {
        try unlimited(devices) { () throws(StorageStop) -> Void in
            // A flush would fail the writes that a mirror holds back.
            try run(["suspend", "--nolockfs", "--noflush"] + devices.map(\.name))
        }
    }

    /// Gives a running device another table. The kernel suspends it for that.
    ///
    /// - Parameter flushes: false for a mirror that may hold writes back.
    func change(_ device: Device, to table: String, isReadOnly: Bool = false, flushes: Bool = true) throws(StorageStop) {
        try run(["reload", device.name, "--table", table] + (isReadOnly ? ["--readonly"] : []))
        try unlimited([device]) { () throws(StorageStop) -> Void in
            try run(["resume", "--nolockfs"] + (flushes ? [] : ["--noflush"]) + [device.name])
        }
    }

    /// Runs `work` while no other thread changes the devices of these domains.
    func reserving<Value>(
        _ domains: Set<Substring>, _ stop: StopSign, _ work: () throws(StorageStop) -> Value
    ) throws(StorageStop) -> Value {
        while !reserve(domains) { try stop.pause(for: .milliseconds(50)) }
        defer { busy.withLock { $0.subtract(domains) } }
        return try work()
    }

    /// The device through which a guest may write to a disk.
    func writer(of path: String) -> Device? { writers(of: path).first }

    func writers(of path: String) -> [Device] {
        devices().filter { serves($0, path) && isAttached($0) && value("\($0.folder)/ro") != "1" }
    }

    /// Whether blkback still has the device.
    func isAttached(_ device: Device) -> Bool {
        SystemFile.exists("\(system)/bus/xen-backend/devices/vbd-" + device.name.dropFirst(Self.prefix.count).replacing(".", with: "-"))
    }

    /// Repairs what a killed agent has left, and gives each device the present size of its disk.
    func tend() {
        for device in devices() where reserve([device.domain]) {
            defer { busy.withLock { _ = $0.remove(device.domain) } }
            if value("\(device.folder)/dm/suspended") == "1" { attempt(["resume", device.name]) }
            do throws(StorageStop) { try GuestMirror.endIfCutOff(device, among: self) } catch { continue }
            let disk = EraRecorders.disk(below: device.below)
            if !isAttached(device) {
                attempt(["remove", "--deferred", device.name])
            } else if device.slaves.count == 2, let number = value("\(disk)/dev"),
                number == value("\(EraRecorders.disk(below: device.slaves[1]))/dev")
            {
                // The table with or without a recorder was only loaded.
                attempt(["clear", device.name])
            } else if device.slaves.count == 1, let size = sectors(disk), size > sectors(device.folder) ?? .max,
                let number = value("\(disk)/dev"), disk == device.below || !snapshots.areInUse(of: device)
            {
                // A recorder cannot grow, so it leaves the table. A snapshot of the recorder would then miss the guest's writes.
                let isReadOnly: Bool = value("\(device.folder)/ro") == "1"
                let target = snapshots.areInUse(of: device) ? "snapshot-origin \(number)" : "linear \(number) 0"
                do throws(StorageStop) { try change(device, to: "0 \(size) \(target)", isReadOnly: isReadOnly) } catch { continue }
            }
        }
        snapshots.removeUnused(among: self)
        for recorder in devices(EraRecorders.prefix) where reserve([recorder.domain]) {
            defer { busy.withLock { _ = $0.remove(recorder.domain) } }
            if SystemFile.names(in: "\(recorder.folder)/holders", limit: 1).isEmpty { attempt(["remove", "--deferred", recorder.name]) }
        }
    }

    private func reserve(_ domains: Set<Substring>) -> Bool {
        busy.withLock { busy in
            guard busy.isDisjoint(with: domains) else { return false }
            busy.formUnion(domains)
            return true
        }
    }

    /// - Parameter prefix: the beginning of their names. The number of the domain follows it.
    func devices(_ prefix: String = prefix) -> [Device] {
        SystemFile.names(in: "\(system)/block", limit: 100_000).filter { $0.hasPrefix("dm-") }.compactMap { block in
            let folder = "\(system)/block/\(block)"
            guard let name = value("\(folder)/dm/name"), name.hasPrefix(prefix) else { return nil }
            let slaves = SystemFile.names(in: "\(folder)/slaves", limit: 8).map { "\(folder)/slaves/\($0)" }
            guard !slaves.isEmpty else { return nil }
            return Device(name: name, domain: name.dropFirst(prefix.count).prefix { $0 != "." }, folder: folder, slaves: slaves)
        }
    }

    func serves(_ device: Device, _ path: String) -> Bool {
        device.slaves.map(EraRecorders.disk).contains { below in
            if let file = value("\(below)/loop/backing_file") { return file == HostFolders.realPath(path) }
            var status = stat()
            return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFBLK && value("\(below)/dev") == status.deviceNumber
        }
    }

    private func sectors(_ folder: String) -> Int64? { value("\(folder)/size").flatMap { Int64($0) } }

    private func value(_ path: String) -> String? { SystemFile.line(path) }

    /// Runs `dmsetup`, and returns its output.
    @discardableResult
    func run(_ arguments: [String], input: String = "") throws(StorageStop) -> String {
        // udev would wait for a suspended device.
        let program = ChildProgram(path: dmsetup, arguments: arguments + ["--noudevsync"])
        var output: [UInt8] = []
        let end = try program.run(input: input, within: Self.time, StopSign()) { (part) throws(StorageStop) in output += part }
        guard end.status != 0 else { return String(decoding: output, as: UTF8.self) }
        throw .other("The server cannot hold the guest's writes (\(end.errors.prefix { $0 != "\n" })). Try again.")
    }

    /// The next call of `tend` repeats a change that has failed.
    func attempt(_ arguments: [String]) { do throws(StorageStop) { try run(arguments) } catch { return } }
}

extension SystemFile {
    /// A value of sysfs, without the end of its line.
    static func line(_ path: String) -> String? { text(path).map { String($0.prefix { $0 != "\n" }) } }
}

extension stat {
    /// `MAJOR:MINOR` of a device, as sysfs has it: makedev(3).
    var deviceNumber: String {
        "\(st_rdev >> 8 & 0xFFF | st_rdev >> 32 & 0xFFFF_F000):\(st_rdev & 0xFF | st_rdev >> 12 & 0xFFFF_FF00)"
    }
}
