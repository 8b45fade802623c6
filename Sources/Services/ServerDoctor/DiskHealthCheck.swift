import APIDocuments
import FoundationEssentials
import ServerEnvironment
import Synchronization

/// Asks the server's own disks for their health, with smartctl. It wakes no disk, and asks none of a guest or of a SAN.
final class DiskHealthCheck: Sendable {
    private struct Disk: Hashable {
        /// The kernel's name, such as `sda`.
        let name: String
        /// smartctl can wake a disk while it looks for the type.
        let type: String
        /// A new disk can get the name of the one that it replaces.
        let identity: String?

        var path: String { "/dev/\(name)" }
    }

    /// The part of smartctl's JSON that has the disk's own verdict.
    private struct Report: Decodable {
        struct Status: Decodable {
            let passed: Bool
        }

        enum CodingKeys: String, CodingKey {
            case status = "smart_status"
        }

        let status: Status?
    }

    private static let mostDevices: Int = 1 << 20
    /// The parts of a path in sysfs that show iSCSI, Fibre Channel and USB. Some USB adapters hang after a command of smartctl.
    private static let foreignBuses: [String] = ["session", "rport-", "usb"]

    private let root: String
    private let calls: BoundedCalls
    /// A failing disk still counts while it sleeps or gives no answer.
    private let failing: Mutex<Set<Disk>> = Mutex([])

    /// - Parameter root: the folder that is used as `/`.
    init(root: String, calls: BoundedCalls) {
        self.root = root
        self.calls = calls
    }

    private var program: String { "\(root)/usr/sbin/smartctl" }

    func run() async -> CheckResult {
        let disks: [Disk] = ownDisks()
        guard !disks.isEmpty else { return .passed(.diskHealth, "The server has no SATA, SAS or NVMe disk of its own.") }
        guard SystemFile.exists(program) else {
            return .skipped(.diskHealth, "The check needs smartctl. Run `apt-get install smartmontools`.")
        }
        var isSound: [Disk: Bool] = [:]
        // The other checks wait for this one, so disks that hang share one time limit.
        let end: ContinuousClock.Instant = .now + calls.limit
        for disk in disks where ContinuousClock.now < end { isSound[disk] = await ask(disk) }
        let bad: [Disk] = failing.withLock { known in
            known = Set(disks.filter { !(isSound[$0] ?? !known.contains($0)) })
            return disks.filter { known.contains($0) }
        }
        guard bad.isEmpty else {
            return .failed(.diskFailing, bad.map { "The disk \($0.path) reports that it is failing." }.joined(separator: " "))
        }
        let sound: String = disks.filter { isSound[$0] == true }.map(\.path).joined(separator: ", ")
        let silent: String = disks.filter { isSound[$0] == nil }.map(\.path).joined(separator: ", ")
        let doubt: String = "The health of \(silent) is unknown. Such a disk sleeps, has no SMART, or is behind a RAID controller."
        guard !sound.isEmpty else { return .skipped(.diskHealth, doubt) }
        return .passed(.diskHealth, "SMART reports no failure of \(sound)." + (silent.isEmpty ? "" : " \(doubt)"))
    }

    /// Whether the disk is sound. Nil if it gives no verdict.
    private func ask(_ disk: Disk) async -> Bool? {
        // The kernel would resume the disk when smartctl opens it.
        guard value(disk.name, "device/power/runtime_status") != "suspended" else { return nil }
        let arguments: [String] = ["--json", "--health", "--nocheck=standby", "--device=\(disk.type)", disk.path]
        let output: BoundedCalls.Output = await calls.output(of: program, arguments)
        do { return try JSONDecoder().decode(Report.self, from: Data(output.bytes)).status?.passed } catch { return nil }
    }

    private func ownDisks() -> [Disk] {
        let guests: GuestBlockDevices = GuestBlockDevices(root: root)
        return SystemFile.names(in: "\(root)/sys/class/block", limit: Self.mostDevices).compactMap { name -> Disk? in
            guard let type: String = type(of: name), !guests.contains(name) else { return nil }
            return Disk(name: name, type: type, identity: value(name, "wwid") ?? value(name, "device/wwid"))
        }
    }

    /// Nil for a device that is no whole local disk.
    private func type(of name: String) -> String? {
        guard name.hasPrefix("sd") || name.hasPrefix("nvme"), value(name, "partition") == nil, value(name, "hidden") != "1" else {
            return nil
        }
        let folder: String = "\(root)/sys/class/block/\(name)"
        if name.hasPrefix("nvme") {
            // With multipath, `device` is a subsystem, and the controllers are below it.
            let controllers: [String] = ["."] + SystemFile.names(in: "\(folder)/device", limit: 1_024).filter { $0.hasPrefix("nvme") }
            return controllers.contains { value(name, "device/\($0)/transport") == "pcie" } ? "nvme" : nil
        }
        let buses: [Substring] = (SystemFile.linkTarget(folder) ?? "").split(separator: "/")
        guard !buses.contains(where: { bus in Self.foreignBuses.contains { bus.hasPrefix($0) } }) else { return nil }
        return value(name, "device/vendor")?.split(separator: " ") == ["ATA"] ? "sat" : "scsi"
    }

    private func value(_ device: String, _ file: String) -> String? {
        SystemFile.text("\(root)/sys/class/block/\(device)/\(file)").map { text in String(text.prefix { $0 != "\n" }) }
    }
}
