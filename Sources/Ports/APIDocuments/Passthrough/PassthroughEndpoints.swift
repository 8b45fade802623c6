/// The endpoints of PCI and USB devices.
package enum PassthroughAPI {
    package static var listServerDevices: Endpoint<NoBody, ServerDevicesDocument> {
        Endpoint(
            .get, "/v1/servers/{name}/devices", for: .manager, "The PCI and USB devices of a server.",
            "Each device that no guest can get has a reason.",
            problems: [.forbidden, .notFound])
    }

    package static var listPoolDevices: Endpoint<NoBody, Page<PoolDeviceDocument>> {
        Endpoint(
            .get, "/v1/devices", for: .viewer, "All named PCI and USB devices.",
            "Ordered by name. Users see the devices that their groups may use.",
            kind: .list(by: .deviceName))
    }

    package static var createPoolDevice: Endpoint<CreateDeviceRequest, PoolDeviceDocument> {
        Endpoint(
            .post, "/v1/devices", for: .administrator, "Gives PCI or USB devices a name that machines can ask for.",
            "Only administrators may do that. Each server must report its device without an obstacle.",
            status: 201, problems: [.notFound, .conflict])
    }

    package static var showPoolDevice: Endpoint<NoBody, PoolDeviceDocument> {
        Endpoint(
            .get, "/v1/devices/{name}", for: .viewer, "One named device.",
            "With its state on each server that has it.",
            problems: [.notFound])
    }

    package static var changePoolDevice: Endpoint<DeviceSettingsRequest, PoolDeviceDocument> {
        Endpoint(
            .patch, "/v1/devices/{name}", for: .administrator, "Changes the addresses or the groups of a device.",
            "It is refused if it would take the device from a machine that uses it now.",
            problems: [.notFound, .conflict])
    }

    package static var deletePoolDevice: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/devices/{name}", for: .administrator, "Deletes the name of a device.",
            "It is refused while a machine asks for the device.",
            problems: [.notFound, .conflict])
    }
}
