import ServerEnvironment
import Synchronization

/// The devices `ovm.capture.DOMAIN.DEVICE.TOKEN`, each a `dm-snapshot` of a guest's device.
///
/// While a guest's device has snapshots, its table is `snapshot-origin`. A snapshot is made before that table is loaded, and removed after
/// `linear` is back. So a snapshot that nobody uses shows what a killed agent has left.
final class DeviceSnapshots: Sendable {
    private static let prefix = "ovm.capture."

    /// The names of the snapshots in use.
    private let used = Mutex<Set<String>>([])

    static func name(of device: GuestDevices.Device, token: String) -> String {
        "\(prefix)\(device.name.dropFirst(GuestDevices.prefix.count)).\(token)"
    }

    /// Whether the device must keep the table `snapshot-origin`. The answer holds while its domain is reserved.
    func areInUse(of device: GuestDevices.Device) -> Bool {
        used.withLock { $0.contains { $0.hasPrefix(Self.name(of: device, token: "")) } }
    }

    /// Makes a snapshot of a suspended device. The device gets its new table when it resumes.
    func take(_ name: String, of device: GuestDevices.Device, store: String, chunkSectors: Int64, among guests: GuestDevices)
        throws(StorageStop)
    {
        guard let table = try Table(of: device, guests), SystemFile.line("\(device.folder)/dm/suspended") == "1" else {
            throw .other("The disk is just being moved or attached, so the server cannot take a snapshot of it. Try again afterwards.")
        }
        used.withLock { _ = $0.insert(name) }
        // LVM takes a device with such a UUID for a logical volume, and does not look for the guest's volume groups on it.
        try guests.run([
            "create", name, "--readonly", "--uuid", "LVM-\(name)", "--table",
            "0 \(table.sectors) snapshot \(table.below) \(store) N \(chunkSectors)",
        ])
        try guests.run(["reload", device.name, "--table", "0 \(table.sectors) snapshot-origin \(table.below)"])
    }

    /// Nil if the snapshot does not exist.
    func path(of name: String, among guests: GuestDevices) -> String? {
        guests.devices(Self.prefix).first { $0.name == name }.map { "/dev/\($0.folder.split(separator: "/").last ?? "")" }
    }

    /// Whether all writes of the guest still pass the snapshots. A guest that was started again has another device.
    func seeWrites(of device: GuestDevices.Device, among guests: GuestDevices) throws(StorageStop) -> Bool {
        guard guests.isAttached(device), guests.devices().contains(where: { $0.name == device.name }) else { return false }
        return try Table(of: device, guests)?.isOrigin == true
    }

    /// A valid snapshot has the status `0 SECTORS snapshot USED/ALL METADATA`.
    func isValid(_ name: String, among guests: GuestDevices) throws(StorageStop) -> Bool {
        try guests.run(["status", name]).split(separator: " ").dropFirst(3).first?.contains("/") == true
    }

    func end(_ name: String, among guests: GuestDevices) {
        used.withLock { _ = $0.remove(name) }
        removeUnused(among: guests)
    }

    /// The next call repeats a step that has failed.
    func removeUnused(among guests: GuestDevices) {
        for snapshot in guests.devices(Self.prefix) where !used.withLock({ $0.contains(snapshot.name) }) {
            do throws(StorageStop) {
                try guests.reserving([snapshot.domain], StopSign()) { () throws(StorageStop) in
                    let origin = guests.devices().first { snapshot.name.hasPrefix(Self.name(of: $0, token: "")) }
                    if let origin, !areInUse(of: origin), let table = try Table(of: origin, guests), table.isOrigin {
                        try guests.change(origin, to: "0 \(table.sectors) linear \(table.below) 0")
                    }
                    try guests.run(["remove", "--deferred", snapshot.name])
                }
            } catch { continue }
        }
    }

    /// The table of a guest's device that has one disk below it.
    private struct Table {
        let sectors: Substring
        let below: Substring
        let isOrigin: Bool

        init?(of device: GuestDevices.Device, _ guests: GuestDevices) throws(StorageStop) {
            let words = try guests.run(["table", device.name]).split { $0 == " " || $0 == "\n" }
            guard words.count == 4 && words[2] == "snapshot-origin" || words.count == 5 && words[2] == "linear" else { return nil }
            sectors = words[1]
            below = words[3]
            isOrigin = words.count == 4
        }
    }
}
