package import APIDocuments
package import PoolModel
package import PoolStateMachine
import VMConfigFile

/// The file `machine.json` in the backup of a machine: all that a restore needs beside the disks.
///
/// A later release may add optional keys. A reader trusts none of the values.
package struct SavedMachine: Codable, Hashable, Sendable {
    package static let file = "machine.json"

    /// The volume that a device of the vm.cfg had.
    package struct Disk: Codable, Hashable, Sendable {
        package var device: String
        package var volume: String
        package var repository: String?
        package var isISO: Bool
        /// The `Volume.lineage`. Release 0.1.0 has not saved it.
        package var lineage: String?
    }

    /// The vm.cfg, with the UUID and the MAC addresses.
    package var configuration: String
    package var disks: [Disk] = []
    package var spec: MachineSpec
    /// The rules that name the machine. Release 0.1.0 has not saved them.
    package var rules: [String]?

    package init(_ present: VirtualMachine, _ state: PoolView) {
        // A restored machine is off, so its next start has come.
        let machine = present.afterNextStart ?? present
        spec = MachineSpec(machine, naming: state.nameOfServer)
        rules = state.rules(of: present).map(\.definition).filter { $0.machines.contains(present.name) }.map(\.name.text).sorted()
        let needs = machine.requirements
        var kept = KeptValues(
            uuid: machine.uuid.description, memoryMebibytes: needs.memory.count, maximumMemoryMebibytes: needs.maximumMemory.count,
            virtualCPUs: needs.virtualCPUs, maximumVirtualCPUs: needs.maximumVirtualCPUs)
        kept.addresses = needs.interfaces.map(\.address)
        do {
            configuration = try DomainConfigurationText.present(machine.configuration, with: kept)
            disks = try DomainConfigurationText.parse(configuration, file: "vm.cfg").settings.disks.compactMap { disk in
                guard let volume = disk.hostPath.flatMap(state.volume(atPathOnServers:)) else { return nil }
                return Disk(
                    device: disk.virtualDevice, volume: volume.name.text, repository: state.repository(volume.repository)?.name.text,
                    isISO: volume.kind == .iso, lineage: volume.lineage.description)
            }
        } catch {
            // A later release may refuse a text that an earlier one has accepted. An operator can still read it.
            configuration = machine.configuration
        }
    }

    /// The small files of the backup. `vm.cfg` is for a restore without ovm.
    package func files() throws -> [String: [UInt8]] { ["vm.cfg": Array(configuration.utf8), Self.file: try APIJSON.bytes(of: self)] }
}
