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

    /// Checks a new configuration of a machine, and returns its requirements.
    func requirements(
        by change: ConfigurationChange, of machine: VirtualMachine, _ entry: PoolEntry
    ) throws(Refused) -> MachineRequirements {
        guard change.basis == Self.digest(ofConfigurationOf: machine) else {
            throw Refused(
                .changedMeanwhile,
                """
                The configuration of virtual machine \(machine.name) has changed since you read it. Read the configuration again, then \
                repeat your change.
                """)
        }
        guard change.configuration.utf8.count <= PoolLimits.configurationBytes else {
            throw Refused(.invalidValue, "The configuration is longer than \(PoolLimits.configurationBytes) bytes. Make it shorter.")
        }
        try requireHostAccess(to: change.hostSettings, change.requirements.disks.added(to: machine.requirements.disks), entry)
        try machine.requireDevicesAtRest("change the machine's configuration")
        guard machine.placement != nil || machine.image != nil else { return change.requirements }
        var kept = change.requirements
        kept.endActions = machine.requirements.endActions
        guard change.keepsDomain, kept == machine.requirements else {
            let cure = machine.status == .suspended ? "Resume it (`ovm vm resume \(machine.name)`), then stop it" : "Stop it first"
            throw Refused(
                .machineStateForbids,
                """
                Virtual machine \(machine.name) is \(machine.status.rawValue), but this configuration change is possible only while the \
                machine is powered off. \(cure): `ovm vm stop \(machine.name)`.
                """)
        }
        return change.requirements
    }
}
