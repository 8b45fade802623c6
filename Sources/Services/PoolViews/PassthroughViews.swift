import APIDocuments
import Placement
import PoolMessages
package import PoolModel
package import PoolStateMachine

extension PoolDeviceDocument {
    package init(_ device: PoolDevice, _ state: PoolView) {
        let places = device.locations.compactMap { location -> DeviceLocationDocument? in
            guard let server = state.server(location.server) else { return nil }
            var document = DeviceLocationDocument(
                server: server.name.text, bus: location.address.bus.rawValue, address: location.address.text,
                product: location.product.description, status: "free")
            if state.isUsed(device: device.name, on: server.id) {
                document.status = "in-use"
                document.vm = state.holder(ofDevice: device.name, on: server.id)?.text
            }
            if !server.isSessionOpen || !server.isReachable {
                document.status = "unknown"
            } else if let refusal = device.refusal(on: server.id, server.facts) {
                document.status = "unavailable"
                document.blockedReason = refusal.sentence
            }
            return document
        }
        let granted = device.groups.compactMap { state.groups[$0]?.name.text }
        self.init(name: device.name, groups: granted, allowRoot: device.allowsRoot, locations: places)
    }
}

extension ServerDevicesDocument {
    package init(_ server: Server, _ state: PoolView) {
        let named = state.devices
        let documents = (server.facts?.devices ?? []).map { device -> ServerDeviceDocument in
            var document = ServerDeviceDocument(
                bus: device.address.bus.rawValue, address: device.address.text, product: device.product.description, label: device.label)
            document.blockedCode = device.obstacle?.rawValue
            document.blockedReason = device.obstacle.map { DeviceRefusal.obstacle($0).sentence }
            document.name = named.first { $0.location(on: server.id)?.address == device.address }?.name
            document.vm = document.name.flatMap { state.holder(ofDevice: $0, on: server.id)?.text }
            return document
        }
        self.init(server: server.name.text, devices: documents)
    }
}

extension DeviceRefusal {
    fileprivate var sentence: String { Message.deviceIsUnavailable(reason: reason).words }
}
