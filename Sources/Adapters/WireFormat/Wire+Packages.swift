import PoolModel
import SwiftProtobuf

// The content of uploaded packages.

extension WirePackageContents {
    init(_ contents: PackageContents) {
        self.init()
        members = contents.members.map { member in
            .with {
                $0.name = member.name
                $0.format = member.format.rawValue
                $0.offset = member.offset
                $0.length = member.length
                $0.isUnrecognised = member.isUnrecognised
                $0.isPacked = member.isPacked
                $0.isCd = member.isCD
                ($0.mebibytes, $0.firmware) = (Int64(member.size.count), member.firmware?.rawValue ?? "")
            }
        }
        machines = contents.machines.map { WirePackagedMachine($0) }
    }

    func model() throws(WireError) -> PackageContents {
        let found = try members.converted { (wire) throws(WireError) in
            guard let format = PackageMember.Format(rawValue: wire.format) else { throw .unknown("package.format") }
            var member = PackageMember(
                name: wire.name, format: format, offset: wire.offset, length: wire.length,
                size: try WireField.size(wire.mebibytes, "package.mebibytes"))
            member.isUnrecognised = wire.isUnrecognised
            member.isPacked = wire.isPacked
            member.isCD = wire.isCd
            member.firmware = try word(wire.firmware, "package.firmware")
            return member
        }
        return PackageContents(members: found, machines: try machines.converted { (wire) throws(WireError) in try wire.model() })
    }
}

extension WirePackagedMachine {
    fileprivate init(_ machine: PackagedMachine) {
        self.init()
        name = machine.name
        size = machine.size
        summary = machine.summary
        configuration = machine.configuration
        devices = machine.devices
        (mebibytes, virtualCpus) = (Int64(machine.memory.count), Int64(machine.virtualCPUs))
        (disks, drives) = (machine.disks, machine.drives)
        if let known = machine.uuid { uuid = WireUuid(known) }
        firmware = machine.firmware?.rawValue ?? ""
        system = machine.system?.rawValue ?? ""
        domainType = machine.domainType?.rawValue ?? ""
        omissions = machine.omissions.map { omission in .with { ($0.kind, $0.subject) = (omission.kind.rawValue, omission.subject) } }
        networks = machine.interfaces.map { interface in
            .with {
                $0.network = interface.network
                $0.isUnplugged = interface.isUnplugged
                if let address = interface.address { $0.address = address }
            }
        }
    }

    fileprivate func model() throws(WireError) -> PackagedMachine {
        var machine = PackagedMachine(
            name: name, memory: try WireField.size(mebibytes, "packaged_machine.mebibytes"),
            virtualCPUs: try WireField.amount(virtualCpus, "packaged_machine.virtual_cpus"))
        machine.size = size
        machine.summary = summary
        machine.configuration = configuration
        machine.devices = devices
        (machine.disks, machine.drives) = (disks, drives)
        machine.uuid = hasUuid ? uuid.model : nil
        machine.firmware = try word(firmware, "packaged_machine.firmware")
        machine.system = try word(system, "packaged_machine.system")
        machine.domainType = try word(domainType, "packaged_machine.domain_type")
        guard networks.allSatisfy({ $0.address >> 48 == 0 }) else { throw .outOfRange("packaged_machine.networks") }
        machine.interfaces = networks.map {
            PackagedMachine.Interface(network: $0.network, address: $0.hasAddress ? $0.address : nil, isUnplugged: $0.isUnplugged)
        }
        machine.omissions = try omissions.converted { (wire) throws(WireError) in
            guard let kind = ImportOmission.Kind(rawValue: wire.kind) else { throw .unknown("packaged_machine.omissions") }
            return ImportOmission(kind, wire.subject)
        }
        return machine
    }
}

/// Reads a word of an enumeration. An empty text stands for nil.
private func word<Word: RawRepresentable<String>>(_ text: String, _ field: String) throws(WireError) -> Word? {
    guard !text.isEmpty else { return nil }
    guard let word = Word(rawValue: text) else { throw .unknown(field) }
    return word
}
