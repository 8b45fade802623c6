import AgentCore
import AgentPorts
import APIDocuments
package import PoolModel
package import PoolRequests
import PoolStateMachine
package import VMConfigFile

extension DeviceChange {
    /// Creates the change for an edit of the machine's current text.
    package static func make(
        of machine: VirtualMachine?, _ kind: DeviceChangeKind, _ edit: DeviceEdit, isForced: Bool, _ review: HypervisorReview
    ) throws(APIRefusal) -> DeviceChange {
        guard let machine else {
            throw APIRefusal(
                .notFound, cause: "There is no such virtual machine.",
                remedy: ListHint.machines.remedy("Check its name.") { "List the virtual machines with \($0)." })
        }
        let edited: EditedConfiguration
        let hostSettings: [HostSetting]
        do throws(DeviceEditRefusal) {
            let former = try parse(machine.configuration)
            edited = try former.edited(by: edit, addresses: machine.requirements.interfaces.map(\.address))
            // A device that the machine gives back was allowed before.
            let keys = edited.settings.hostSettings(ofDevice: edited.device)
            hostSettings = kind.needsRoom ? review.hostSettings(of: try parse(edited.text), addedTo: former, byKeys: keys) : []
        } catch {
            throw APIRefusal(error)
        }
        var requirements = try MachineReading.requirements(edited.settings)
        // A change of one device leaves the other interfaces where they are, whatever their `vlan` would select now.
        for (index, interface) in requirements.interfaces.enumerated() where interface.vlan != nil {
            let address =
                interface.address ?? (kind == .attachInterface ? nil : machine.requirements.interfaces.dropFirst(index).first?.address)
            guard let known = machine.requirements.interfaces.first(where: { $0.address == address }) else { continue }
            (requirements.interfaces[index].bridge, requirements.interfaces[index].vlan) = (known.bridge, nil)
        }
        return DeviceChange(
            DeviceOperation(kind, device: edited.device, element: edited.element, isForced: isForced),
            basis: PoolState.digest(ofConfiguration: machine.configuration), configuration: edited.text,
            interfaces: requirements.interfaces, disks: requirements.disks, hostSettings: hostSettings)
    }

    private static func parse(_ text: String) throws(DeviceEditRefusal) -> DomainConfiguration {
        do throws(DomainConfigurationError) {
            return try DomainConfigurationText.parse(text, file: "vm.cfg")
        } catch {
            throw DeviceEditRefusal(
                kind: .malformed,
                cause: "The virtual machine's vm.cfg has an error in line \(error.line), column \(error.column). \(error.cause)",
                remedy: "\(error.remedy) To do that, edit the vm.cfg (`ovm vm edit`).")
        }
    }
}

extension APIRefusal {
    package init(_ refusal: DeviceEditRefusal) {
        let kind: ProblemKind =
            switch refusal.kind {
            case .malformed: .badConfiguration
            case .taken: .conflict
            case .absent: .notFound
            }
        self.init(kind, cause: refusal.cause, remedy: refusal.remedy.isEmpty ? nil : RemedyDocument(foreign: refusal.remedy))
    }
}
