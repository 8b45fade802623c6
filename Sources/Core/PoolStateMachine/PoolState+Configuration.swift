import MachineLifecycle
package import PoolModel

// New configuration texts of virtual machines. The API has read them, because Core does not know their syntax.
extension PoolState {
    /// The digest of a machine's configuration: the text, and the values that the pool keeps beside it.
    package static func digest(ofConfigurationOf machine: VirtualMachine) -> UInt64 {
        var digest = StateDigest()
        digest.add(machine.configuration)
        let needs = machine.requirements
        for amount in [needs.memory.count, needs.maximumMemory.count, needs.virtualCPUs, needs.maximumVirtualCPUs] { digest.add(amount) }
        return digest.result
    }

    /// Refuses a new configuration that was made from an older one.
    func checkBasis(of change: ConfigurationChange, _ machine: VirtualMachine) throws(Refused) {
        guard change.basis == Self.digest(ofConfigurationOf: machine) else {
            throw Refused(.changedMeanwhile, .configurationChangedMeanwhile(vm: machine.name))
        }
    }

    /// Refuses a new configuration that the domain or the saved memory of a machine does not fit.
    ///
    /// - Parameter interfaces: those of the new configuration, with their addresses.
    func checkDomain(of machine: VirtualMachine, for change: ConfigurationChange, _ interfaces: [InterfaceRequirement]) throws(Refused) {
        try machine.requireDevicesAtRest(before: nil)
        guard machine.placement != nil || machine.savedState != nil else { return }
        var kept = change.requirements
        kept.interfaces = interfaces
        kept.endActions = machine.requirements.endActions
        guard change.keepsDomain, kept == machine.requirements else {
            throw Refused(.machineStateForbids, .changeNeedsPowerOff(vm: machine.name, status: machine.status))
        }

    }
}
