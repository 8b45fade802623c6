import PoolModel

/// A PCI or USB device in simulated.json and in the protocol.
struct SimulatedDeviceDocument: Codable, Sendable {
    let address: String
    let product: String
    let label: String
    let obstacle: String?
    let controller: String?
    let isStorage: Bool?

    init(_ device: HostDevice) {
        address = device.address.text
        product = device.product.description
        label = device.label
        obstacle = device.obstacle?.rawValue
        controller = device.controller?.text
        isStorage = device.isStorage
    }

    /// Returns the devices, sorted by address.
    static func devices(_ documents: [Self]) throws(DocumentFault) -> [HostDevice] {
        guard documents.count <= HostDevice.limit else { throw DocumentFault("`devices` has more than \(HostDevice.limit) items") }
        var devices: [HostDevice] = []
        for document in documents {
            let obstacle = document.obstacle.flatMap { DeviceObstacle(rawValue: $0) }
            guard let address = DeviceAddress(document.address), let product = DeviceProduct(document.product),
                obstacle?.rawValue == document.obstacle
            else { throw DocumentFault("an item of `devices` has an invalid `address`, `product` or `obstacle`") }
            guard !devices.contains(where: { $0.address == address }) else { throw DocumentFault("`devices` has the same address twice") }
            var device = HostDevice(address: address, product: product, label: document.label, obstacle: obstacle)
            device.controller = document.controller.flatMap { DeviceAddress($0) }
            guard document.controller == nil || device.controller?.bus == .pci else {
                throw DocumentFault("`controller` is no PCI address")
            }
            device.isStorage = document.isStorage ?? false
            devices.append(device)
        }
        return devices.sorted { $0.address < $1.address }
    }
}

/// The PCI and USB devices of a domain specification in the protocol.
struct PassthroughDocument: Codable, Sendable {
    struct Device: Codable, Sendable {
        let name: String
        let address: String
        let product: String
        let allowsRoot: Bool
    }

    let wanted: [String]
    let assigned: [Device]

    init(_ specification: DomainSpecification) {
        wanted = specification.requirements.devices
        assigned = specification.devices.map {
            Device(name: $0.name, address: $0.address.text, product: $0.product.description, allowsRoot: $0.allowsRoot)
        }
    }

    func devices() throws(DocumentFault) -> [AssignedDevice] {
        try assigned.map { (device) throws(DocumentFault) -> AssignedDevice in
            guard let address = DeviceAddress(device.address), let product = DeviceProduct(device.product) else {
                throw DocumentFault("the address or the product of a device is malformed")
            }
            return AssignedDevice(name: device.name, address: address, product: product, allowsRoot: device.allowsRoot)
        }
    }
}
