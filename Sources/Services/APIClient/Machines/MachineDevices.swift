package import APIDocuments
import VMConfigFile

/// The disks and interfaces of a virtual machine, with the names that the device commands accept.
package struct MachineDevices: Hashable, Sendable {
    /// The two lists of devices. CD drives are disks.
    package enum Kind: String, Sendable {
        case disks, interfaces
    }

    /// A disk as an element of the vm.cfg.
    struct Element: Hashable, Sendable {
        let device: String
        /// Nil for an empty drive.
        let path: String?
    }

    /// In the order of the vm.cfg.
    let elements: [Element]
    /// `xvda /OVS/web01.img`, in the order of the vm.cfg.
    package let disks: [String]
    /// `00:16:3e:2a:4c:8d on xenbr0, 10 Mb/s`, in the order of the vm.cfg.
    package let interfaces: [String]
    /// The device names of the CD drives.
    package let drives: [String]
    /// A free device name for another disk, such as `xvdb`; nil if there is none.
    package let freeDisk: String?
    /// The letters of the boot devices; nil if the vm.cfg has none.
    package let bootOrder: String?
    /// The text for people in the vm.cfg; nil if there is none.
    package let description: String?

    /// Reads the vm.cfg of a virtual machine. Returns nil if it is missing, or if it was accepted by a newer version and cannot be read
    /// here.
    ///
    /// - Parameter atNextStart: reads the saved change, if the machine has one.
    package init?(of machine: MachineDocument, atNextStart: Bool = false) {
        var machine = machine
        if atNextStart, let later = machine.nextStart {
            machine.configuration = later.configuration
            machine.interfaces = nil
            machine.requirements.interfaces = []
        }
        guard let configuration = machine.configuration else { return nil }
        let settings: DomainSettings
        do throws(DomainConfigurationError) {
            settings = try DomainConfigurationText.parse(configuration, file: "vm.cfg").settings
        } catch {
            return nil
        }

        freeDisk = settings.freeDisk
        bootOrder = settings.boot
        description = settings.oracle.summary
        drives = settings.disks.filter(\.isCDROM).map(\.virtualDevice)
        disks = settings.disks.map { disk in
            let target = disk.target.isEmpty ? "empty" : disk.hostPath ?? disk.target
            return "\(disk.virtualDevice) \(target)\(disk.isCDROM ? ", a CD drive" : "")"
        }
        elements = settings.disks.map { Element(device: $0.virtualDevice, path: $0.hostPath) }
        let needs = machine.requirements.interfaces
        interfaces = settings.interfaces.enumerated().map { index, interface in
            if let known = machine.interfaces?.dropFirst(index).first { return NetworkText.line(of: known) }
            let rate = needs.indices.contains(index) ? ", \(QuantityText.rate(kilobits: needs[index].rateKbps))" : ""
            let bridge = needs.indices.contains(index) ? needs[index].bridge : interface.bridge ?? "the default bridge"
            return "\(interface.mac?.description ?? "none") on \(bridge)\(rate)"
        }
    }

    /// The confirmation of a device change, and then one line for each device of this kind.
    ///
    /// - Parameter done: a sentence about the change.
    package static func confirmation(_ done: String, of machine: MachineDocument, showing kind: Kind) -> String {
        let sentence = TextTable.printable(done)
        guard let devices = MachineDevices(of: machine) else { return sentence }
        let lines = kind == .disks ? devices.disks : devices.interfaces
        guard !lines.isEmpty else { return "\(sentence) The machine now has no \(kind.rawValue)." }
        return "\(sentence) The machine now has these \(kind.rawValue):" + lines.map { "\n  " + TextTable.printable($0) }.joined()
    }

}
