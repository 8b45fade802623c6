import APIDocuments
import ServerEnvironment

/// Checks that Domain-0 leaves the content of guests' disks alone. It reads sysfs and the records of udev, and no disk.
enum GuestDiskCheck {
    private static let ruleFolders: [String] = ["/usr/lib/udev/rules.d", "/etc/udev/rules.d"]

    static func run(root: String) -> CheckResult {
        let devices: GuestBlockDevices = GuestBlockDevices(root: root)
        let all: [String] = devices.all
        for device in all {
            guard let user: String = devices.foreignUsers(of: device).first else { continue }
            return .failed(.guestDiskInUse, "Domain-0 has activated \(user) from /dev/\(device), which is the disk of a guest.")
        }
        if SystemFile.exists("\(root)/run/udev/control"), !ruleFolders.contains(where: { SystemFile.exists("\(root)\($0)/55-ovm.rules") }) {
            return .failed(.guestDisksExposed, "The rules 55-ovm.rules are missing, so udev reads the disks of guests.")
        }
        if let device: String = all.first(where: { devices.isMadeByPool($0) && devices.wasReadByUdev($0) }) {
            return .failed(.guestDisksExposed, "udev has read /dev/\(device), which is the disk of a guest.")
        }
        return .passed(.guestDisks, "Domain-0 uses nothing inside the disks of guests.")
    }
}
