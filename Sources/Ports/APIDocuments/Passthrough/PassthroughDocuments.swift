import PoolModel

package struct PoolDeviceDocument: PageElement {
    package var name: String
    package var groups: [String]
    package var allowRoot: Bool
    package var locations: [DeviceLocationDocument]

    package static let listKey = "devices"
    package static let schema = SchemaNotes(
        "PoolDevice", "A name for PCI or USB devices that can replace each other, at most one in each server.",
        [
            Field("name", .deviceName, "The name that machines ask for."),
            Field("groups", .groupName, "The groups whose machines may use it. A user sees only the own groups."),
            Field("allowRoot", "Whether hvm machines may use it. Their device model then runs as root."),
            Field("locations", "The servers that have it."),
        ])

    package init(name: String, groups: [String], allowRoot: Bool, locations: [DeviceLocationDocument]) {
        self.name = name
        self.groups = groups
        self.allowRoot = allowRoot
        self.locations = locations
    }
}

package struct DeviceLocationDocument: APIObject {
    package var server: String
    package var bus: String
    package var address: String
    package var product: String
    package var status: String
    package var blockedReason: String?
    package var vm: String?

    package static let schema = SchemaNotes(
        "DeviceLocation", "A named device on one server.",
        [
            Field("server", .serverName, "The server's name."),
            Field("bus", .words(DeviceBus.allCases.map(\.rawValue)), "The kind of the device."),
            Field("address", .deviceAddress, "The PCI address, or the USB port."),
            Field("product", "The vendor, the product and any serial number that each start expects."),
            Field("status", .words(["in-use", "free", "unavailable", "unknown"]), "`unknown` is for a silent server."),
            Field("blockedReason", "A sentence about why no guest can get it. Absent if one can."),
            Field("vm", .machineName, "The machine that uses it. Absent if the reader sees none."),
        ])

    package init(server: String, bus: String, address: String, product: String, status: String) {
        self.server = server
        self.bus = bus
        self.address = address
        self.product = product
        self.status = status
    }
}

package struct ServerDevicesDocument: APIObject {
    package var server: String
    package var devices: [ServerDeviceDocument]

    package static let schema = SchemaNotes(
        "ServerDevices", "The PCI and USB devices of a server, as it reported them last.",
        [
            Field("server", .serverName, "The server's name."),
            Field("devices", "Ordered by address."),
        ])

    package init(server: String, devices: [ServerDeviceDocument]) {
        self.server = server
        self.devices = devices
    }
}

package struct ServerDeviceDocument: APIObject {
    package var bus: String
    package var address: String
    package var product: String
    package var label: String
    package var blockedCode: String?
    package var blockedReason: String?
    package var name: String?
    package var vm: String?

    package static let schema = SchemaNotes(
        "ServerDevice", "A PCI function or a USB device.",
        [
            Field("bus", .words(DeviceBus.allCases.map(\.rawValue)), "The kind of the device."),
            Field("address", .deviceAddress, "The PCI address, or the USB port."),
            Field("product", "The vendor and the product, in hexadecimal. A serial number follows after a slash."),
            Field("label", "Its class, or the name that the device gives itself."),
            Field("blockedCode", .words(DeviceObstacle.allCases.map(\.rawValue)), "The same as `blockedReason`, for programs."),
            Field("blockedReason", "A sentence about why no guest can get it. Absent if one can."),
            Field("name", .deviceName, "The name of its address in the pool; absent if it has none."),
            Field("vm", .machineName, "The machine that uses it. Absent if the reader sees none."),
        ])

    package init(bus: String, address: String, product: String, label: String) {
        self.bus = bus
        self.address = address
        self.product = product
        self.label = label
    }
}

package struct DeviceLocationRequest: APIObject {
    package var server: String
    package var address: String

    package static let schema = SchemaNotes(
        "NewDeviceLocation", "The address of a device on one server.",
        [
            Field("server", .serverName, "The server's name."),
            Field("address", .deviceAddress, "The PCI address, or the USB port."),
        ])

    package init(server: String, address: String) {
        self.server = server
        self.address = address
    }
}

package struct DeviceSettingsRequest: APIObject {
    package var locations: [DeviceLocationRequest]?
    package var removeServers: [String]?
    package var addGroups: [String]?
    package var removeGroups: [String]?
    package var allowRoot: Bool?
    package var allowDifferentData: Bool?

    package static let schema = SchemaNotes(
        "DeviceSettings", "The settings of a device. An absent key keeps its value.",
        [
            Field("locations", "Each one replaces the address on its server. The pool notes the product that is there now."),
            Field("removeServers", .serverName, "The servers that no longer have it."),
            Field("addGroups", .groupName, "Further groups whose machines may use it."),
            Field("removeGroups", .groupName, "The groups whose machines no longer start with it."),
            Field("allowRoot", "Whether hvm machines may use it. Their device model then runs as root."),
            Field("allowDifferentData", "Lets this request add a storage device to a name with several servers. No data is copied."),
        ])

    package init() {}
}

package struct CreateDeviceRequest: APIObject {
    package var name: String
    package var settings: DeviceSettingsRequest?

    package static let schema = SchemaNotes(
        "CreateDevice", "A new name for PCI or USB devices.",
        [
            Field("name", .deviceName, "The name. It cannot change later."),
            Field("settings", "Its addresses and its groups."),
        ])

    package init(name: String) {
        self.name = name
    }
}
