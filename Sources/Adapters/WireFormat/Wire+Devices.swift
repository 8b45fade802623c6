import PoolModel
import SwiftProtobuf

extension WireChangeDevice {
    init(_ change: DeviceChange) {
        self.init()
        operation = .with {
            $0.kind = change.operation.kind.rawValue
            $0.device = change.operation.device
            $0.element = change.operation.element
            $0.isForced = change.operation.isForced
        }
        basis = change.basis
        configuration = change.configuration
        interfaces = change.interfaces.map { WireInterface($0) }
        diskPaths = change.disks.map(\.path)
        diskAccess = WireField.access(of: change.disks)
        if let found = change.hostSettings { hostSettings = WireHostSettings(found) }
    }

    func model() throws(WireError) -> DeviceChange {
        guard let kind = DeviceChangeKind(rawValue: operation.kind) else { throw .unknown("change_device.kind") }
        guard interfaces.count <= 1_024, diskPaths.count <= 1_024 else { throw .outOfRange("change_device") }
        return DeviceChange(
            DeviceOperation(kind, device: operation.device, element: operation.element, isForced: operation.isForced), basis: basis,
            configuration: configuration, interfaces: try interfaces.converted { (wire) throws(WireError) in try wire.model() },
            disks: try WireField.disks(diskPaths, diskAccess), hostSettings: hasHostSettings ? try hostSettings.model() : nil)
    }
}

extension WireField {
    /// Most disks have the access mode "w". If all have it, the list is empty.
    static func access(of disks: [MachineDisk]) -> [String] {
        disks.allSatisfy { $0.access == .write } ? [] : disks.map(\.access.rawValue)
    }

    static func disks(_ paths: [String], _ access: [String]) throws(WireError) -> [MachineDisk] {
        guard !access.isEmpty else { return paths.map { MachineDisk($0) } }
        guard access.count == paths.count else { throw .outOfRange("disk_access") }
        var disks: [MachineDisk] = []
        for (path, word) in zip(paths, access) {
            guard let access = DiskAccess(rawValue: word) else { throw .unknown("disk_access") }
            disks.append(MachineDisk(path, access))
        }
        return disks
    }
}
