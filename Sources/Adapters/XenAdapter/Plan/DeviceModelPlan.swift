import PoolModel

/// How much the device model of a domain may do (`dm_restrict`). It is restricted unless the vm.cfg switches that off.
///
/// A restricted device model runs as a user of its own, in an empty folder, and can reach only its own domain. It has no connection to
/// xenstore, so it cannot serve paravirtualized disks.
package struct DeviceModelPlan: Hashable, Sendable {
    package var isRestricted: Bool
    /// Whether the vm.cfg itself asks for a device model that is not root.
    private(set) var isRestrictionDemanded = false

    init(type: PoolModel.DomainType, _ platform: PlatformPlan, _ disks: [DiskPlan], keys: inout ConfigurationKeys) {
        guard type == .hvm else {
            isRestricted = false
            return
        }
        let choice = keys.flag("dm_restrict")
        isRestrictionDemanded = choice == true || platform.deviceModelUser != nil
        isRestricted = choice ?? (platform.deviceModelVersion != .traditional)
        guard isRestricted, let index = disks.firstIndex(where: \.isServedByDeviceModel) else { return }
        isRestricted = false
        keys.warn(
            "disk", element: index,
            """
            The device model (QEMU) runs as root, without restrictions, because of the disk \(disks[index].device) (backend qdisk). QEMU \
            must run this way for network disks, for shared disks, and for all formats except raw.
            """)
    }
}

extension DiskPlan {
    /// Whether the device model serves the disk to the guest's own driver.
    package var isServedByDeviceModel: Bool { backend == .qdisk && !isCDROM && script == nil }
}
