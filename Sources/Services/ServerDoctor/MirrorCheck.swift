import APIDocuments
import ServerEnvironment

/// Checks the server's own RAID arrays of mdadm. It reads sysfs (Documentation/admin-guide/md.rst of Linux), and no disk.
struct MirrorCheck {
    private static let mostDevices: Int = 1 << 20

    /// The folder that is used as `/`.
    let root: String

    func run() -> CheckResult {
        let guests: GuestBlockDevices = GuestBlockDevices(root: root)
        // Only a running array with redundancy has the file `degraded`.
        let arrays: [String] = SystemFile.names(in: "\(root)/sys/class/block", limit: Self.mostDevices).filter { device in
            device.hasPrefix("md") && value(device, "degraded") != nil && !members(of: device).contains { guests.contains($0) }
        }
        let faults: [String] = arrays.compactMap { fault(of: $0) }
        guard faults.isEmpty else { return .failed(.mirrorDegraded, faults.joined(separator: " ")) }
        guard !arrays.isEmpty else { return .passed(.mirrors, "The server has no mirror of mdadm.") }
        return .passed(.mirrors, "No disk is missing in \(arrays.map { "/dev/\($0)" }.joined(separator: ", ")).")
    }

    /// The first sync of a mirror counts no disk as missing. A new disk counts as missing until it has all data.
    private func fault(of array: String) -> String? {
        if value(array, "array_state") == "broken" { return "The array /dev/\(array) has failed." }
        guard let missing: Int = value(array, "degraded").flatMap({ Int($0) }), missing > 0 else { return nil }
        var sentences: [String] = ["The array /dev/\(array) lacks \(missing == 1 ? "a disk" : "\(missing) disks")."]
        for member in members(of: array) where value(array, "dev-\(member)/state")?.split(separator: ",").contains("faulty") == true {
            sentences.append("/dev/\(member) has failed.")
        }
        if value(array, "sync_action") == "recover" { sentences.append("The server is copying the data to a new disk.") }
        return sentences.joined(separator: " ")
    }

    private func members(of array: String) -> [String] {
        SystemFile.names(in: "\(root)/sys/class/block/\(array)/slaves", limit: Self.mostDevices)
    }

    private func value(_ array: String, _ file: String) -> String? {
        SystemFile.text("\(root)/sys/class/block/\(array)/md/\(file)").map { text in String(text.prefix { $0 != "\n" }) }
    }
}
