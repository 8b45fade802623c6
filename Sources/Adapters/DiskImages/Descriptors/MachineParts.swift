import PoolModel
import VMConfigFile

/// A network interface in a descriptor.
struct DescribedInterface {
    let network: String
    /// Distinguishes networks that have the same name.
    var identity = ""
    var address: String?
    var isConnected = true
}

// The readers of all formats describe a machine with these functions.
extension PackagedMachine {
    mutating func omit(_ kind: ImportOmission.Kind, _ subject: String = "") { omissions.append(ImportOmission(kind, subject)) }

    /// Two interfaces get the same network only if the descriptor shows that they had the same.
    mutating func addInterfaces(_ described: [DescribedInterface]) {
        var names: [[String]: String] = [:]
        // The package is refused for more interfaces.
        for (index, interface) in described.prefix(Self.mostElements + 1).enumerated() {
            let address = interface.address.flatMap { MACAddress($0) }.flatMap { $0.isMulticast || $0.value == 0 ? nil : $0 }
            if let text = interface.address, !text.isEmpty, address == nil { omit(.setting, "MAC address \(text)") }
            let isUnknown = interface.network.isEmpty && interface.identity.isEmpty
            let key = isUnknown ? ["\(index)"] : [interface.network, interface.identity]
            let name = names[key] ?? PlainText.unique(interface.network, among: Array(names.values))
            names[key] = name
            interfaces.append(Interface(network: name, address: address?.value, isUnplugged: !interface.isConnected))
        }
    }

    /// Keeps the device of each disk of a guest from Xen, because its fstab can name them.
    ///
    /// - Parameter names: such as `xvde`, or XenServer's `4`.
    mutating func keepDevices(_ names: [String]) {
        var taken: Set<Substring> = []
        for name in names.prefix(Self.mostElements) {
            let device = UInt8(name).flatMap { $0 < 26 ? "xvd\(Unicode.Scalar(97 + $0))" : nil } ?? name
            // The letters y and z are for the pool's own disks.
            if let match = device.wholeMatch(of: #/(?:xv|h|s)d([a-x](?:[1-9]|1[0-5])?)/#), taken.insert(match.1).inserted {
                devices.append(device)
            } else {
                devices.append("")
                omit(.device, "device name \(device)")
            }
        }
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
