import PoolModel

/// The section `vbox:Machine` of an OVF descriptor. It has the names of the networks, and devices that the items lack.
struct VirtualBoxSection {
    /// The elements that are read, and those that Xen has in its own way.
    private static let known: Set<String> = [
        "CPU", "Memory", "HID", "HPET", "Chipset", "Paravirt", "Boot", "Display", "VideoCapture", "VideoRecording", "Recording", "RTC",
        "RemoteDisplay", "BIOS", "Firmware", "Platform", "USB", "USBController", "Network", "UART", "LPT", "AudioAdapter", "IO", "Guest",
        "SharedFolders", "Clipboard", "DragAndDrop", "HostPci", "EmulatedUSB", "GuestProperties", "StorageControllers", "Frontend",
        "TrustedPlatformModule",
    ]

    private let section: XMLElement
    private let hardware: XMLElement

    init?(of system: XMLElement) {
        guard let section = system.child("Machine"), let hardware = section.child("Hardware") else { return nil }
        self.section = section
        self.hardware = hardware
    }

    /// In the order of the items. An item has only the kind of its network, such as `Bridged`.
    var interfaces: [DescribedInterface] {
        hardware.descendants("Adapter").filter { $0.isOn("enabled") }.map { adapter in
            let mode = adapter.children.first { $0.name != "DisabledModes" }
            let words = [mode?.name.replacing("Interface", with: ""), mode?.attributes["name"]].compactMap { $0 }
            // The properties of a generic driver name its peer.
            let peer = mode?.children("Property").compactMap { $0.attributes["value"] } ?? []
            return DescribedInterface(
                network: words.joined(separator: " "), identity: peer.joined(separator: " "), address: adapter.attributes["MACAddress"],
                isConnected: mode != nil && adapter.attributes["cable"] != "false")
        }
    }

    /// - Parameter disks: the number of disks that the items have.
    func addOmissions(to machine: inout PackagedMachine, disks: Int) {
        for element in hardware.children where !Self.known.contains(element.name) { machine.omit(.device, element.name) }
        if let module = hardware.child("TrustedPlatformModule"), module.attributes["type"] != "None" { machine.omit(.tpm) }
        let passed = hardware.child("HostPci")?.descendants("Device") ?? []
        for device in passed + hardware.descendants("SharedFolder") + hardware.descendants("DeviceFilter") {
            machine.omit(.device, "\(device.name) \(device.attributes["name"] ?? "")")
        }
        for kind in ["UART", "LPT"] {
            for port in hardware.child(kind)?.children ?? [] where port.isOn("enabled") {
                machine.omit(
                    port.attributes["hostMode"] == "Disconnected" ? .accessory : .device, "\(kind) \(port.attributes["slot"] ?? "")")
            }
        }
        if !hardware.descendants("Forwarding").isEmpty { machine.omit(.setting, "port forwarding") }
        let controllers = hardware.child("StorageControllers") ?? section.child("StorageControllers")
        let attached = controllers?.descendants("AttachedDevice").filter { $0.attributes["type"] == "HardDisk" } ?? []
        for _ in attached.dropFirst(disks) { machine.omit(.disk, "HardDisk") }
    }
}
