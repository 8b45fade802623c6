package import APIDocuments

/// PCI and USB devices, as text for people.
package enum PassthroughText {
    package static func table(of devices: [PoolDeviceDocument]) -> TextTable {
        var table = TextTable([.init("NAME"), .init("SERVERS"), .init("FREE", .right), .init("USED BY"), .init("GROUPS")])
        for device in devices {
            let free = device.locations.count { $0.status == "free" }
            let servers = device.locations.map(\.server).joined(separator: ",")
            let users = device.locations.compactMap(\.vm).joined(separator: ",")
            table.add([device.name, servers, String(free), users, device.groups.joined(separator: ",")])
        }
        return table
    }

    package static func table(ofServer server: ServerDevicesDocument) -> TextTable {
        var table = TextTable([.init("BUS"), .init("ADDRESS"), .init("PRODUCT"), .init("LABEL"), .init("NAME"), .init("STATUS")])
        for device in server.devices {
            let status: String = device.blockedReason ?? device.vm.map { "used by \($0)" } ?? "free"
            table.add([device.bus, device.address, device.product, device.label, device.name ?? "", status])
        }
        return table
    }

    package static func properties(of device: PoolDeviceDocument) -> PropertyList {
        var list = PropertyList()
        list.add("name", device.name)
        list.add("groups", device.groups.isEmpty ? ["none"] : device.groups)
        list.add("hvm machines", device.allowRoot ? "allowed, with a device model that runs as root" : "not allowed")
        list.add("servers", device.locations.isEmpty ? ["none"] : device.locations.map { line(of: $0) })
        return list
    }

    package static func nextStep(for device: PoolDeviceDocument) -> String {
        let use = "Give it to a machine with `ovm vm set NAME --device \(device.name)`."
        guard !device.allowRoot else { return use }
        let consent = "An hvm machine needs a device model that runs as root. Allow that with `ovm device set \(device.name) --allow-root`."
        return device.locations.contains { $0.bus == "usb" } ? "Only hvm machines can use it. \(consent)" : "\(use) \(consent)"
    }

    /// The devices of a machine, as a part of a list of changes.
    static func change(to devices: [String]) -> String { devices.isEmpty ? "no devices" : "devices \(devices.joined(separator: " and "))" }

    private static func line(of location: DeviceLocationDocument) -> String {
        let user = location.vm.map { " (\($0))" } ?? ""
        let reason = location.blockedReason.map { ". \($0)" } ?? ""
        return "\(location.server): \(location.bus) \(location.address), product \(location.product), \(location.status)\(user)\(reason)"
    }
}

extension PoolDeviceDocument: NamedDocument {
    package var names: [String] { [name] }
}

extension ServerDevicesDocument: NamedDocument {
    package var names: [String] { devices.map(\.address) }
}
