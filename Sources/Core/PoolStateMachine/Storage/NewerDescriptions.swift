package import PoolModel

/// Holds the machines of a recovered pool whose lost changes are still in a repository. After a lost rollback or restore, such a machine
/// would start with its former disks (hazard B21).
enum NewerDescriptions {
    /// Asks for a comparison of each repository. The entry of the recovery has the first index that may be lost.
    static func doubtAll(_ state: inout PoolState) {
        guard state.context.decides(by: .recoveryAwaitsDescriptions) else { return }
        for var repository in state.repositories.values where repository.recoveredAt == nil {
            repository.recoveredAt = state.appliedIndex
            state.storage.store(repository, at: state.appliedIndex)
        }
    }

    /// Only the first comparison adds machines. So a late one undoes no decision of an operator.
    static func take(_ newer: [VirtualMachineID], in reference: RepositoryReference, _ state: inout PoolState) throws(Refused)
        -> CommandResult
    {
        var repository: Repository = try state.storage.existing(reference)
        let known: Set<VirtualMachineID> = Set(repository.outdatedMachines)
        let machines: [VirtualMachine] = Set(newer).sorted().compactMap { state.machines[$0] }
        for machine in machines where repository.recoveredAt != nil && !known.contains(machine.id) {
            state.context.note(machine, .machineChanged, .descriptionIsNewer(repository: repository.name, vm: machine.name))
        }
        repository.outdatedMachines = machines.map(\.id).filter { repository.recoveredAt != nil || known.contains($0) }
        repository.recoveredAt = nil
        state.storage.store(repository, at: state.appliedIndex)
        return .none
    }

    /// Lets the machine keep the pool's vm.cfg. Returns false if it has no newer description.
    static func dismiss(_ machine: VirtualMachine, _ state: inout PoolState) -> Bool {
        guard state.repository(outdating: machine.id) != nil else { return false }
        for var repository in state.repositories.values where repository.outdatedMachines.contains(machine.id) {
            repository.outdatedMachines.removeAll { $0 == machine.id }
            state.storage.store(repository, at: state.appliedIndex)
        }
        state.machines.touch(machine.id, at: state.appliedIndex)
        state.context.note(machine, .machineChanged, .newerDescriptionDismissed(vm: machine.name))
        return true
    }

    /// The reason why nobody may start the machine.
    static func obstacle(to machine: VirtualMachine, _ state: PoolState) -> Message? {
        state.repository(outdating: machine.id).map { .descriptionIsNewer(repository: $0.name, vm: machine.name) }
    }

    /// An automatic start also waits for the comparison. An operator need not, because the descriptions may be unreadable.
    static func obstacle(toAutomaticStartOf machine: VirtualMachine, _ state: PoolState) -> Message? {
        if let obstacle = obstacle(to: machine, state) { return obstacle }
        guard state.repositories.values.contains(where: { $0.recoveredAt != nil }) else { return nil }
        let homes: [Repository] = state.volumes(of: machine).filter { $0.kind == .disk }.compactMap { state.repositories[$0.repository] }
        return homes.first { $0.recoveredAt != nil }.map { .waitingForDescriptions(repository: $0.name) }
    }

    static func finding(_ state: PoolState) -> AlertFinding? {
        let numbers: Set<VirtualMachineID> = Set(state.repositories.values.flatMap(\.outdatedMachines))
        let machines: [VirtualMachine] = numbers.compactMap { state.machines[$0] }.sorted { $0.name < $1.name }
        guard let first = machines.first else { return nil }
        let message: Message = .alertDescriptionsNewer(
            count: machines.count, vms: Message.naming(machines.map(\.name.text)), cause: obstacle(to: first, state))
        return AlertFinding("newer-descriptions", .critical, message, extent: machines.count, hold: .zero)
    }
}

extension PoolState {
    /// The first repository that has a newer description of the machine.
    func repository(outdating machine: VirtualMachineID) -> Repository? {
        repositories.values.filter { $0.outdatedMachines.contains(machine) }.min { $0.id < $1.id }
    }
}

extension PoolView {
    /// The machines that wait for an operator, because a repository has a newer description of them.
    package var outdatedMachines: [VirtualMachine] { Set(repositories.flatMap(\.outdatedMachines)).sorted().compactMap { machine($0) } }
}
