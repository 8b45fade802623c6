import PoolModel
import VMConfigFile

/// A disk as libxl attaches it (`libxl_device_disk`).
package struct DiskPlan: Hashable, Sendable {
    /// The format of the image.
    package enum Format: String, Hashable, Sendable, CaseIterable {
        case raw, qcow, qcow2, vhd, qed
        /// A drive without a medium.
        case empty
    }

    /// The backend that serves the disk.
    package enum Backend: String, Hashable, Sendable, CaseIterable {
        case phy, qdisk, standalone, tap
    }

    /// Nil for an empty drive.
    package var path: String?
    package var format: Format
    package var device: String
    package var isWritable: Bool
    package var isCDROM: Bool
    /// Never left to libxl. It would choose qdisk wherever another backend fails, and start a QEMU as root for it.
    package var backend: Backend
    package var backendDomain: String?
    package var script: String?
    package var discards: Bool?
    package var bypassesCache: Bool
    package var specification: String?
    package var isTrusted: Bool?

    static func all(_ disks: [DiskConfiguration], type: PoolModel.DomainType, keys: inout ConfigurationKeys) -> [DiskPlan] {
        disks.enumerated().map { DiskPlan($1, index: $0, type: type, keys: &keys) }
    }

    /// Whether this is an empty drive that the domain does not get. The kernel cannot serve one, and only an hvm domain can get a medium
    /// while it runs.
    var isLeftOut: Bool { format == .empty && backend == .phy }

    private init(_ disk: DiskConfiguration, index: Int, type: PoolModel.DomainType, keys: inout ConfigurationKeys) {
        let isEmpty = disk.target.isEmpty
        // With a script, the target has the script's own meaning. Without one, a name without a path is below /dev.
        path = isEmpty ? nil : disk.hostPath ?? disk.target
        format = isEmpty && disk.isCDROM ? .empty : Format(rawValue: disk.format.rawValue) ?? .raw
        device = disk.virtualDevice
        isWritable = !disk.isCDROM && (disk.access == .write || disk.access == .sharedWrite)
        isCDROM = disk.isCDROM
        let named = disk.backendType.flatMap { Backend(rawValue: $0.rawValue) } ?? (disk.isOnNetwork ? .qdisk : nil)
        let isImage = format != .raw && format != .empty && disk.script == nil
        // libxl accepts no other backend for the drives of an hvm domain.
        backend = named ?? (isImage || isCDROM && type == .hvm ? .qdisk : .phy)
        backendDomain = disk.backendDomain
        script = disk.script
        discards = disk.discards
        bypassesCache = disk.isDirectIOSafe
        specification = disk.specification
        isTrusted = disk.isTrusted
        if disk.access.isShared, !isCDROM, named == nil, script == nil { share() }
        if isLeftOut { keys.warn("disk", element: index, "The guest does not see the empty drive \(device). Only an HVM guest would.") }
        for other in disk.others {
            let shown = ForeignText.shown(other.key, longest: 40)
            keys.warn("disk", element: index, "The parameter `\(shown)` of the disk \(device) is ignored.")
        }
    }

    /// Configures a shared disk. libxl has no option for one, and its script for block devices rejects a second writer. So qemu serves the
    /// disk, without a cache: a cache would hide changes by another server.
    private mutating func share() {
        backend = .qdisk
        bypassesCache = true
    }
}

/// A network interface as libxl attaches it (`libxl_device_nic`).
package struct InterfacePlan: Hashable, Sendable {
    /// The six bytes of the MAC address.
    package var mac: [UInt8]
    package var number: Int
    package var bridge: String?
    package var gatewayDevice: String?
    /// Whether the interface has an emulated card in addition to the paravirtualized one. Nil uses libxl's default.
    package var isEmulated: Bool?
    package var model: String?
    package var name: String?
    package var script: String?
    package var addresses: String?
    package var backendDomain: String?
    /// The bytes allowed in each interval, or nil for no limit.
    package var bytesPerInterval: UInt64?
    package var intervalMicroseconds: UInt32?
    package var mtu: Int?
    package var isTrusted: Bool?

    static func all(_ interfaces: [InterfaceConfiguration], keys: inout ConfigurationKeys) -> [InterfacePlan] {
        // The pool gives each interface an address. For zeros, libxl would choose one.
        interfaces.enumerated().map { InterfacePlan($1, mac: $1.mac?.value ?? 0, index: $0, keys: &keys) }
    }

    private init(_ interface: InterfaceConfiguration, mac: UInt64, index: Int, keys: inout ConfigurationKeys) {
        self.mac = (0..<6).map { UInt8(truncatingIfNeeded: mac >> UInt64(8 * (5 - $0))) }
        number = interface.deviceID ?? index
        bridge = interface.bridge
        gatewayDevice = interface.gatewayDevice
        isEmulated = interface.kind.map { $0 == .emulated }
        model = interface.model
        name = interface.interfaceName
        script = interface.script
        addresses = interface.ip
        backendDomain = interface.backendDomain
        mtu = interface.mtu
        isTrusted = interface.isTrusted
        if let rate = interface.rate {
            // A request can name more bytes than 64 bits hold. No link is that fast, so the highest value has the same effect.
            let bytes = UInt128(rate.bytesPerSecond) * UInt128(rate.intervalMicroseconds) / 1_000_000
            bytesPerInterval = UInt64(clamping: max(1, bytes))
            intervalMicroseconds = UInt32(clamping: rate.intervalMicroseconds)
        }
        // Open vSwitch expects the VLAN in the name of the bridge. Any other `vlan` has selected a network of the pool.
        if let vlan = interface.vlan, interface.isOnOpenVSwitch { bridge = "\(bridge ?? "xenbr0").\(vlan)" }
        for other in interface.others {
            let shown = ForeignText.shown(other.key, longest: 40)
            keys.warn("vif", element: index, "The parameter `\(shown)` of interface \(index) is ignored.")
        }
    }
}
