import PoolModel
import VMConfigFile

// The readers of all formats describe a machine with these functions.
extension PackagedMachine {
    mutating func omit(_ kind: ImportOmission.Kind, _ subject: String = "") { omissions.append(ImportOmission(kind, subject)) }

    mutating func addInterface(in network: String, address text: String?, isConnected: Bool = true) {
        let address = text.flatMap { MACAddress($0) }.flatMap { $0.isMulticast || $0.value == 0 ? nil : $0 }
        if let text, !text.isEmpty, address == nil { omit(.setting, "MAC address \(text)") }
        if !isConnected { omit(.disconnected, "\(interfaces.count)") }
        interfaces.append(Interface(network: network, address: address?.value))
    }

    /// Takes over the firmware from its name in a descriptor.
    mutating func useFirmware(named name: String?) {
        guard let name = name?.lowercased(), !name.isEmpty else { return }
        firmware = name.hasPrefix("efi") || name == "uefi" ? .uefi : name == "bios" ? .bios : nil
        if firmware == nil { omit(.setting, "firmware \(name)") }
    }

    /// Moves the disks with these keys to the front, in this order.
    static func inBootOrder<Disk>(_ disks: [Disk], first keys: [String], by key: (Disk) -> String) -> [Disk] {
        let ranks = disks.map { keys.firstIndex(of: key($0)) ?? keys.count }
        return disks.indices.sorted { (ranks[$0], $0) < (ranks[$1], $1) }.map { disks[$0] }
    }
}
