import PoolModel
import SwiftProtobuf

// PCI and USB devices.

extension WireHostDevice {
    init(_ device: HostDevice) {
        self.init()
        address = device.address.text
        product = device.product.description
        label = device.label
        isStorage = device.isStorage
        controller = device.controller?.text ?? ""
        obstacle = device.obstacle?.rawValue ?? ""
    }

    func model() throws(WireError) -> HostDevice {
        var device = HostDevice(
            address: try WireField.present(DeviceAddress(address), "device.address"),
            product: try WireField.present(DeviceProduct(product), "device.product"), label: label)
        device.controller = DeviceAddress(controller)
        device.isStorage = isStorage
        guard !obstacle.isEmpty else { return device }
        let known: DeviceObstacle = try WireField.choice(obstacle, "device.obstacle")
        device.obstacle = known
        return device
    }
}

extension WirePoolDevice {
    init(_ device: PoolDevice) {
        self.init()
        name = device.name
        locations = device.locations.map { location in
            WireDeviceLocation.with {
                $0.server = location.server.number
                $0.address = location.address.text
                $0.product = location.product.description
            }
        }
        groups = device.groups.map(\.number)
        allowsRoot = device.allowsRoot
    }

    func model() throws(WireError) -> PoolDevice {
        var device = PoolDevice(name: name)
        device.locations = try locations.converted { (wire) throws(WireError) in
            PoolDevice.Location(
                server: try WireField.server(wire.server, "device.server"),
                address: try WireField.present(DeviceAddress(wire.address), "device.address"),
                product: try WireField.present(DeviceProduct(wire.product), "device.product"))
        }
        device.groups = groups.map { GroupID($0) }
        device.allowsRoot = allowsRoot
        return device
    }
}

extension WirePoolDeviceChange {
    fileprivate init(_ change: PoolDeviceChange) {
        self.init()
        locations = change.locations.map { location in
            WireDeviceLocationChange.with {
                $0.server = WireField.text(location.server)
                $0.address = location.address?.text ?? ""
            }
        }
        groups = WireListChange(change.groups) { WireField.text($0) }
        if let value = change.allowsRoot { allowsRoot = value }
        allowsDifferentData = change.allowsDifferentData
    }

    fileprivate func model() throws(WireError) -> PoolDeviceChange {
        var change = PoolDeviceChange()
        for wire in locations {
            let address = DeviceAddress(wire.address)
            guard address != nil || wire.address.isEmpty else { throw .outOfRange("device.address") }
            change.locations.append(PoolDeviceChange.Location(server: try WireField.member(wire.server), address: address))
        }
        change.groups = try groups.model(WireField.group)
        if hasAllowsRoot { change.allowsRoot = allowsRoot }
        change.allowsDifferentData = allowsDifferentData
        return change
    }
}

extension WirePoolDeviceRequest {
    init(_ request: PoolDeviceRequest, of device: String) {
        self.init()
        name = device
        switch request {
        case .create(let wanted): create = WirePoolDeviceChange(wanted)
        case .change(let wanted): change = WirePoolDeviceChange(wanted)
        case .delete: delete = true
        }
    }

    func model() throws(WireError) -> PoolDeviceRequest {
        switch kind {
        case .create(let wire): return .create(try wire.model())
        case .change(let wire): return .change(try wire.model())
        case .delete: return .delete
        case nil: throw .unknown("device.kind")
        }
    }
}
