import Glibc
import ServerEnvironment

/// Reads the latency of the devices through which this server's guests use some volumes.
struct GuestGauges {
    private let system: String
    /// The last counters of each device, by the kernel's name.
    private var devices: [String: BlockDeviceCounters] = [:]

    /// - Parameter system: the folder of sysfs(5).
    init(system: String) { self.system = system }

    var count: Int { devices.count }

    /// Finds the devices of these volumes. It can block, because it resolves their paths.
    mutating func find(_ paths: [String]) {
        var files: Set<String> = []
        var numbers: Set<String> = []
        for path in paths {
            var status: stat = stat()
            guard stat(path, &status) == 0 else { continue }
            if status.st_mode & S_IFMT == S_IFBLK {
                numbers.insert(status.deviceNumber)
            } else if let file: String = HostFolders.realPath(path) {
                files.insert(file)
            }
        }
        var found: [String: BlockDeviceCounters] = [:]
        for name in paths.isEmpty ? [] : SystemFile.names(in: "\(system)/class/block", limit: 100_000) {
            let isOnFile: Bool = name.hasPrefix("loop") && files.contains(value(name, "loop/backing_file") ?? "")
            guard isOnFile || (!numbers.isEmpty && numbers.contains(value(name, "dev") ?? "")) else { continue }
            let device: String = guestDevice(above: name, within: 3) ?? name
            found[device] = devices[device] ?? BlockDeviceCounters(device: device, system: system)
        }
        devices = found
    }

    /// The requests since the last call.
    mutating func read() -> [CopyGovernor.Reading] {
        var readings: [CopyGovernor.Reading] = []
        for (device, former) in devices {
            devices[device] = BlockDeviceCounters(device: device, system: system)
            guard let now: BlockDeviceCounters = devices[device] else { continue }
            for (kind, requests) in [("reads", now.reads.since(former.reads)), ("writes", now.writes.since(former.writes))] {
                guard let requests, requests.operations > 0 else { continue }
                let time: Duration = .milliseconds(requests.milliseconds)
                readings.append(
                    CopyGovernor.Reading(gauge: "\(device) \(kind)", operations: Int(clamping: requests.operations), time: time))
            }
        }
        return readings
    }

    /// The device below also counts the copy's own reads of a temporary snapshot.
    private func guestDevice(above device: String, within depth: Int) -> String? {
        if value(device, "dm/name")?.hasPrefix(GuestDevices.prefix) == true { return device }
        guard depth > 0 else { return nil }
        for holder in SystemFile.names(in: "\(system)/class/block/\(device)/holders", limit: 8) {
            if let found: String = guestDevice(above: holder, within: depth - 1) { return found }
        }
        return nil
    }

    private func value(_ device: String, _ file: String) -> String? { SystemFile.line("\(system)/class/block/\(device)/\(file)") }
}
