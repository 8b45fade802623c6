import Glibc
import ServerEnvironment

/// A login at an iSCSI target, as sysfs shows it.
struct ISCSISession: Sendable {
    let number: Int
    let target: String
    let portal: ISCSIPortal
    /// See `ISCSIInitiator.Interface`. The operator's sessions have other names.
    let interface: String
    let isLoggedIn: Bool
    let folder: String

    static func all(_ settings: VolumeStorageSettings) -> [ISCSISession] {
        let root = "\(settings.system)/class"
        return SystemFile.names(in: "\(root)/iscsi_session", limit: 10_000).compactMap { (name) -> ISCSISession? in
            let folder = "\(root)/iscsi_session/\(name)"
            guard let number = Int(name.dropFirst("session".count)), let target = SystemFile.line("\(folder)/targetname"),
                let host = SystemFile.line("\(root)/iscsi_connection/connection\(number):0/persistent_address"),
                let port = SystemFile.line("\(root)/iscsi_connection/connection\(number):0/persistent_port")
            else { return nil }
            return ISCSISession(
                number: number, target: target, portal: ISCSIPortal(host: host, port: port),
                interface: SystemFile.line("\(folder)/ifacename") ?? "", isLoggedIn: SystemFile.line("\(folder)/state") == "LOGGED_IN",
                folder: folder)
        }
    }

    func uses(user: String, secret: String) -> Bool {
        user.isEmpty || (SystemFile.line("\(folder)/username") == user && SystemFile.line("\(folder)/password") == secret)
    }

    /// Asks the target for new LUNs, and waits up to 30 s for their disks.
    func scan(_ settings: VolumeStorageSettings) {
        guard isLoggedIn, let host = SystemFile.linkTarget(folder)?.split(separator: "/").last(where: { $0.hasPrefix("host") }) else {
            return
        }
        SCSIPath.scan(host: String(host), settings)
        for _ in 0..<120 {
            guard lacksDisk(settings) else { return }
            usleep(250_000)
        }
    }

    /// The kernel makes the disks in the background. Before the first one, udev has to load their driver.
    func lacksDisk(_ settings: VolumeStorageSettings) -> Bool {
        func names(in path: String) -> [String] { SystemFile.names(in: path, limit: 10_000) }
        for target in names(in: "\(folder)/device") where target.hasPrefix("target") {
            let units = "\(folder)/device/\(target)"
            for unit in names(in: units) where SystemFile.line("\(units)/\(unit)/type") == "0" {
                guard let block = names(in: "\(units)/\(unit)/block").first else { return true }
                guard SystemFile.exists("\(settings.system)/block/\(block)/bdi") else { return true }
            }
        }
        return false
    }
}
