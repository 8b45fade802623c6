package import PoolModel

extension VirtualMachine {
    /// Takes the server's report about the machine's limits. The fault ends with the placement.
    package func limited(fault: Message, _ servers: ServerDirectory) -> MachineStep {
        var step: MachineStep = MachineStep(self, servers)
        step.machine.placement?.limitFault = fault
        return step
    }
}
