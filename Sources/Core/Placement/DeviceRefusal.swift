package import PoolModel

/// The reason why a machine does not get a PCI or USB device.
package enum DeviceRefusal: Hashable, Sendable {
    /// Also for a name that the pool does not have, so that users cannot find out the names of other groups.
    case notGranted
    case needsOtherType
    case needsRoot
    /// Xen cannot populate memory on demand while a card may write to it.
    case needsWholeMemory
    case elsewhere
    case absent
    case otherProduct(DeviceProduct)
    case obstacle(DeviceObstacle)
    case taken
    /// The guest runs with the device of another server.
    case guestRuns

    /// The words after "because".
    package var reason: Message {
        switch self {
        case .notGranted: .becauseDeviceNotGranted
        case .needsOtherType: .becauseDeviceNeedsType
        case .needsRoot: .becauseDeviceNeedsRoot
        case .needsWholeMemory: .becauseDeviceNeedsMemory
        case .elsewhere: .becauseDeviceElsewhere
        case .absent: .becauseDeviceAbsent
        case .otherProduct(let product): .becauseDeviceDiffers(product: product.description)
        case .obstacle(.noIOMMU): .becauseDeviceLacksIOMMU
        case .obstacle(.noInterruptRemapping): .becauseDeviceLacksRemapping
        case .obstacle(.hasData): .becauseDeviceHasData
        case .obstacle(.usedByDomain0): .becauseDeviceInDomain0
        case .obstacle(.sharedFunction): .becauseDeviceShared
        case .obstacle(.noReset): .becauseDeviceLacksReset
        case .taken: .becauseDeviceTaken
        case .guestRuns: .becauseDeviceStays
        }
    }

    package func remedy(for device: String, of machine: VirtualMachineName) -> Message {
        switch self {
        case .notGranted: .askForDevice
        case .needsOtherType: .useOtherTypeForDevice(vm: machine)
        case .needsRoot: .allowRootForDevice(device: device)
        case .needsWholeMemory: .fixMemoryForDevice(vm: machine)
        case .elsewhere, .absent, .otherProduct, .obstacle: .addDeviceLocation(device: device)
        case .taken: .stopHolderOfDevice(device: device)
        case .guestRuns: .restartInsteadOfMigration(vm: machine)
        }
    }
}

extension PoolDevice {
    /// The reason why such a machine gets the device on no server.
    package func refusal(of needs: MachineRequirements) -> DeviceRefusal? {
        guard locations.allSatisfy({ $0.address.bus.serves(needs.domainType) }) else { return .needsOtherType }
        guard needs.domainType == .hvm else { return nil }
        guard allowsRoot else { return .needsRoot }
        return needs.memory < needs.maximumMemory && locations.contains(where: { $0.address.bus == .pci }) ? .needsWholeMemory : nil
    }

    /// The reason why a server gives the device to no machine.
    package func refusal(on server: ServerID, _ facts: ServerFacts?) -> DeviceRefusal? {
        guard let place = location(on: server) else { return .elsewhere }
        guard let found = facts?.devices.first(where: { $0.address == place.address }) else { return .absent }
        guard found.product == place.product else { return .otherProduct(found.product) }
        return found.obstacle.map { DeviceRefusal.obstacle($0) }
    }
}

extension PlacementQuestion {
    /// The other machines of the server do not count here.
    func refusalOfDevices(on server: ServerID, _ facts: ServerFacts) -> PlacementRefusal? {
        for name in requirements.devices {
            guard let device = devices.first(where: { $0.name == name }) else { return .device(name, .notGranted) }
            if let refusal = device.refusal(of: requirements) ?? device.refusal(on: server, facts) { return .device(name, refusal) }
        }
        return nil
    }
}
