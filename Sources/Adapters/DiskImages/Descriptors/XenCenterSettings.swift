import PoolModel

/// The fields of xapi's database that XenCenter and XCP-ng Center add to an OVF descriptor.
struct XenCenterSettings {
    static let element = "VirtualSystemOtherConfigurationData"
    /// The fields that are read, and those that only XenServer needs.
    private static let known: Set<String> = [
        "HVM_boot_params", "HVM_boot_policy", "HVM_shadow_multiplier", "platform", "PV_bootloader", "hardware_platform_version",
        "recommendations", "reference_label", "VM_has_vendor_device",
    ]

    private let fields: [(name: String, value: String)]

    init?(of hardware: XMLElement) {
        fields = hardware.children(Self.element).map { ($0.attributes["Name"] ?? "", $0.value("Value") ?? "") }
        if fields.isEmpty { return nil }
    }

    private subscript(name: String) -> String { fields.first { $0.name == name }?.value ?? "" }

    /// A value within a field such as `order=cd;firmware=uefi`.
    private func value(_ key: String, in field: String) -> String? {
        self[field].split(separator: ";").first { $0.hasPrefix("\(key)=") }.map { String($0.dropFirst(key.count + 1)) }
    }

    func apply(to machine: inout PackagedMachine) {
        // XenCenter invents the identifier for each export.
        machine.uuid = nil
        if self["HVM_boot_policy"].isEmpty, fields.contains(where: { $0.name.hasPrefix("PV_") }) {
            machine.domainType = .pv
        } else {
            machine.useFirmware(named: value("firmware", in: "HVM_boot_params") ?? "bios")
        }
        if machine.system == nil { machine.system = GuestSystem(describedAs: self["reference_label"]) }
        if value("secureboot", in: "platform") == "true" { machine.omit(.secureBoot) }
        if value("vtpm", in: "platform") == "true" { machine.omit(.tpm) }
        for (key, usual) in [("cores-per-socket", "1"), ("timeoffset", "0")] where value(key, in: "platform") ?? usual != usual {
            machine.omit(.setting, key)
        }
        for (name, _) in fields where !Self.known.contains(name) {
            machine.omit(name == "NVRAM" ? .variables : name.hasPrefix("PV_") ? .setting : .device, name)
        }
    }
}
