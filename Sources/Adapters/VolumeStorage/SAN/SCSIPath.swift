import Glibc
import ServerEnvironment

/// One path to a LUN, as sysfs shows it.
struct SCSIPath: Sendable {
    /// For example `sdb`.
    let block: String
    /// `MAJOR:MINOR`.
    let number: String
    let wwid: String
    let model: String
    let bytes: Int64
    /// The number of its iSCSI session.
    let session: Int?
    let isRunning: Bool

    static func all(_ settings: VolumeStorageSettings) -> [SCSIPath] {
        SystemFile.names(in: "\(settings.system)/block", limit: 100_000).compactMap { (block) -> SCSIPath? in
            let folder = "\(settings.system)/block/\(block)"
            func value(_ name: String) -> String { SystemFile.line("\(folder)/\(name)") ?? "" }
            guard block.hasPrefix("sd"), let wwid = Self.multipathName(of: value("device/wwid")), let sectors = Int64(value("size")),
                sectors > 0, sectors < 1 << 50
            else { return nil }
            let session = SystemFile.linkTarget(folder)?.split(separator: "/").first { $0.hasPrefix("session") }
            let model = "\(value("device/vendor")) \(value("device/model"))".split(separator: " ").joined(separator: " ")
            return SCSIPath(
                block: block, number: value("dev"), wwid: wwid, model: model, bytes: sectors * 512,
                session: session.flatMap { Int($0.dropFirst("session".count)) }, isRunning: value("device/state") == "running")
        }
    }

    /// multipath writes the type of an identifier as its number in the SCSI standard.
    private static func multipathName(of identifier: String) -> String? {
        let digits = identifier.dropFirst(4).lowercased()
        guard (16...32).contains(digits.count), digits.allSatisfy({ $0.isASCII && $0.isHexDigit }) else { return nil }
        if identifier.hasPrefix("naa.") { return "3\(digits)" }
        return identifier.hasPrefix("eui.") ? "2\(digits)" : nil
    }

    /// Asks the adapters of Fibre Channel and SAS for new LUNs.
    static func scanAdapters(_ settings: VolumeStorageSettings) {
        for kind in ["fc_host", "sas_host"] {
            for host in SystemFile.names(in: "\(settings.system)/class/\(kind)", limit: 1_000) { scan(host: host, settings) }
        }
    }

    static func scan(host: String, _ settings: VolumeStorageSettings) {
        let descriptor = open("\(settings.system)/class/scsi_host/\(host)/scan", O_WRONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return }
        _ = write(descriptor, "- - -", 5)
        close(descriptor)
    }

    /// Whether a file system or another device uses the LUN. An idle multipath device does not count.
    func isInUse(_ settings: VolumeStorageSettings) -> Bool {
        let device = KernelLUNMapper(system: settings.system).device(ofLUN: wwid) ?? "\(settings.devices)/\(block)"
        let descriptor = open(device, O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC)
        guard descriptor >= 0 else { return errno == EBUSY }
        close(descriptor)
        return false
    }
}
