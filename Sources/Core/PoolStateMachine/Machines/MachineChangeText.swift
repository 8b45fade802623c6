import MachineLifecycle
import PoolModel

/// Describes the change of a machine for its event.
enum MachineChangeText {
    static func message(
        of machine: VirtualMachine, to changed: VirtualMachine, _ new: MachineRequirements, _ transitions: [RuleTransition],
        limits: [LimitKind], _ directory: ServerDirectory, _ name: (RuleDefinition) -> Message
    ) -> Message {
        var changes: [Message] = []
        let (old, preferred) = (machine.requirements, changed.preferredServers)
        if old.memory != new.memory { changes.append(.memorySet(memory: new.memory, former: old.memory)) }
        if old.virtualCPUs != new.virtualCPUs {
            changes.append(.processorsSet(virtualCPUs: new.virtualCPUs, former: old.virtualCPUs))
        }
        if changed.configuration != machine.configuration { changes.append(.configurationEdited) }
        if !limits.isEmpty {
            let present: MachineLimits = changed.limits
            for kind in present.kinds(differingFrom: machine.limits) { changes.append(.limitSet(limit: kind, value: present[kind])) }
        }
        for moved in new.interfaces.moved(since: old.interfaces).prefix(8) {
            changes.append(.interfaceMoved(mac: AddressCounter.text(of: moved.address ?? 0), network: moved.bridge))
        }
        if changed.autostart != machine.autostart { changes.append(changed.autostart.message) }
        if changed.protection != machine.protection { changes.append(.protectionSet(wish: changed.protection)) }
        // If nothing else has changed, the preferred servers were given again to name the server of the disks.
        if preferred != machine.preferredServers || changes.isEmpty && transitions.isEmpty {
            let (names, rest) = (preferred.prefix(8).map { directory[$0].name }, max(0, preferred.count - 8))
            changes.append(preferred.isEmpty ? .noPreferredServers : .preferredServersSet(rest: rest, servers: names))
        }
        let entered = transitions.filter { $0.present.machines.contains(machine.name) }.map { name($0.present) }
        let left = transitions.filter { !$0.present.machines.contains(machine.name) }.map { name($0.former) }
        if !entered.isEmpty { changes.append(.addedToRules(rules: entered)) }
        if !left.isEmpty { changes.append(.removedFromRules(rules: left)) }
        return .machineWasChanged(vm: machine.name, changes: changes)
    }
}
