import MachineLifecycle
import PoolModel

/// Begins restores, and takes the reports about their tests. `RestoreSteps` continues them.
enum RestoreCommands {
    static func carryOut(_ command: RestoreCommand, _ state: inout PoolState) throws(Refused) -> CommandResult {
        switch command {
        case .create(let creation, let details): return try create(creation, details, &state)
        case .replace(let reference, let change, let volumes, let keepsDisks):
            let machine = try idleMachine(reference, for: .change(MachineChange(configuration: change)), state)
            let plan = try review(change, volumes, of: machine, state)
            return try begin(.restoreBackup, .replace(change, keepsDisks: keepsDisks), plan, for: machine, &state)
        case .despiteLock(let reference, let command): return try carryOut(command, despiteLockOf: reference, &state)
        case .attach(let reference, let change, let volume):
            let machine = try idleMachine(reference, for: .changeDevice(change), state)
            let plan = try review(change, volume, of: machine, state)
            return try begin(.attachBackup, .attach(change), plan, for: machine, &state)
        case .test(let reference, let definition, let probe): return try test(reference, definition, probe, &state)
        case .reportTest(let task, let server, let failure):
            guard let job = state.restores[task], job.step == .booting, state.machines[job.machine]?.placement?.server == server else {
                throw Refused(.staleObservation, .outdatedTestReport(server: state.directory[server].name, task: task))
            }
            RestoreSteps.conclude(job, failure == nil ? .done : .failed, cause: failure?.bounded ?? .restoreTestPassed, &state)
            return .none
        case .failTest(let id, let cause):
            RestoreSteps.record(of: try state.machines.existing(id), backup: "", failure: cause.bounded, &state)
            return .none
        }
    }

    /// Nothing changes in the machine after this, even if the server completes the disks before it learns of the cancellation.
    static func cancel(_ job: RestoreJob, _ state: inout PoolState) throws(Refused) -> CommandResult {
        switch job.step {
        case .attaching(let task): return try state.cancel(task)
        case .fetching, .booting:
            let pool = state.surroundings
            if let work = state.storageJobs[job.id] { try state.storage.cancel(work, pool, &state.context) }
            state.context.reopenTask(job.id)
            RestoreSteps.conclude(job, .cancelled, cause: .taskWasCancelled, &state)
        case .cleaning: break
        }
        return .none
    }

    // MARK: New objects

    private static func create(_ creation: PoolCommand, _ details: [PoolCommand], _ state: inout PoolState) throws(Refused)
        -> CommandResult
    {
        let isValid: Bool =
            switch creation {
            case .createMachine(let machine): details.allSatisfy { $0.isDetail(ofMachine: machine.name) }
            case .createAccount(let account): details.count <= 3 && details.allSatisfy { $0.isDetail(ofAccount: account.name) }
            default: false
            }
        guard isValid, details.count <= RestoreCommand.mostTags + 3 else { throw Refused(.invalidValue, .restoreRequestInvalid) }
        let result = try state.perform(creation, as: state.context.principal)
        guard case .machine(let id) = result, let machine = state.machines[id] else {
            // Only the last administrator cannot be locked, and a new account is not the last one.
            for detail in details { _ = try state.perform(detail, as: state.context.principal) }
            return result
        }
        if !creation.newVolumes.contains(where: \.origin.isAdopted) { relabelTask(.restoreBackup, about: machine, &state) }
        for detail in details {
            do { _ = try state.perform(detail, as: state.context.principal) } catch {
                state.context.note(machine, .machineChanged, .restoredMachineLacksDetail(vm: machine.name, cause: error.refusal.message))
            }
        }
        return result
    }

    private static func relabelTask(_ kind: PoolTaskKind, about machine: VirtualMachine, _ state: inout PoolState) {
        guard let task = state.tasks[state.context.newTask] else { return }
        state.context.add(
            PoolTask(
                id: task.id, kind: kind, subject: .machine(machine.id), subjectName: machine.name.text, owners: task.owners,
                principal: task.principal, startedAt: task.startedAt, state: task.state, cause: task.cause, changedAt: task.changedAt))
    }

    // MARK: Disks for a machine that exists

    private static func carryOut(_ command: PoolCommand, despiteLockOf reference: MachineReference, _ state: inout PoolState)
        throws(Refused) -> CommandResult
    {
        switch command {
        case .machine(reference, .change), .machine(reference, .guest), .restore(.replace(reference, _, _, keepsDisks: true)): break
        default: throw Refused(.invalidValue, .restoreRequestInvalid)
        }
        let principal: Principal = state.context.principal
        // A refusal must leave no event of the unlocking.
        var next: PoolState = state
        _ = try next.perform(.machine(reference, .lock(isOn: false)), as: principal)
        try next.restores.requireUndisturbed(by: command, next.machines)
        let result: CommandResult = try next.perform(command, as: principal)
        _ = try next.perform(.machine(reference, .lock(isOn: true)), as: principal)
        state = next
        return result
    }

    /// - Parameter request: the request that the job will make when its disks are complete.
    private static func idleMachine(_ reference: MachineReference, for request: MachineRequest, _ state: PoolState) throws(Refused)
        -> VirtualMachine
    {
        let machine = try state.machines.existing(try state.machines.number(of: reference))
        try state.machines.requireUnlocked(machine.id, for: request)
        try SnapshotReview.requireNoWork(on: machine.id, for: request, in: state)
        try state.restores.requireUndisturbed(by: .machine(reference, .delete(withDisks: false)), state.machines)
        return machine
    }

    private static func review(_ change: ConfigurationChange, _ volumes: [VolumeDefinition], of machine: VirtualMachine, _ state: PoolState)
        throws(Refused) -> [PlannedVolume]
    {
        guard case .off = machine.phase, machine.awaitedStart == nil else {
            throw Refused(.machineStateForbids, .restoreNeedsPowerOff(vm: machine.name))
        }
        // This refuses a machine that somebody runs without the pool, and one whose disk moves.
        for operation in [MachineOperation.start, .changeDevices] { _ = try OperationReview(state).machine(machine.id, for: operation) }
        try MachineReview.checkBasis(of: change, machine)
        var changed = machine
        (changed.configuration, changed.requirements) = (change.configuration, change.requirements)
        return try review(changed, replacing: machine, volumes, change.hostSettings, state)
    }

    private static func review(_ change: DeviceChange, _ volume: VolumeDefinition, of machine: VirtualMachine, _ state: PoolState)
        throws(Refused) -> [PlannedVolume]
    {
        _ = try OperationReview(state).machine(machine.id, for: .changeDevices)
        guard change.basis == PoolState.digest(ofConfiguration: machine.configuration) else {
            throw Refused(.changedMeanwhile, .devicesChangedMeanwhile(vm: machine.name))
        }
        var changed = machine
        (changed.configuration, changed.requirements) = (change.configuration, change.applied(to: machine.requirements))
        return try review(changed, replacing: machine, [volume], change.hostSettings, state)
    }

    /// Makes the checks of the later change now, so that nobody waits hours for a refusal.
    private static func review(
        _ changed: VirtualMachine, replacing machine: VirtualMachine, _ volumes: [VolumeDefinition], _ hostSettings: [HostSetting]?,
        _ state: PoolState
    ) throws(Refused) -> [PlannedVolume] {
        guard !volumes.isEmpty else { throw Refused(.invalidValue, .restoreRequestInvalid) }
        let owners = ObjectOwners(owner: machine.owner, group: machine.group)
        let plan = try VolumePlanner(state).planDisks(volumes, of: changed.requirements, owners)
        _ = try MachineReview(state).approve(changed, replacing: machine, hostSettings: hostSettings, creating: plan)
        try state.protection.check(changed, replacing: machine, creating: volumes)
        return plan
    }

    private static func begin(
        _ kind: PoolTaskKind, _ purpose: RestoreJob.Purpose, _ plan: [PlannedVolume], for machine: VirtualMachine, _ state: inout PoolState
    ) throws(Refused) -> CommandResult {
        try requireRoom(state)
        store(purpose, for: machine.id, plan.map(\.volume.id), &state)
        let steps = state.storage.create(plan, with: machine.id, &state.context)
        let (owners, pool) = (ObjectOwners(owner: machine.owner, group: machine.group), state.surroundings)
        return state.storage.beginJob(kind, about: .machine(machine.id), named: machine.name.text, owners, steps, pool, &state.context)
    }

    private static func requireRoom(_ state: PoolState) throws(Refused) {
        let jobs = state.restores.jobs
        let usable = state.usableMachines(of: state.context.principal)
        let own = jobs.count { state.machines[$0.machine].map(usable.sees) ?? false }
        let isUser = state.role(of: state.context.principal) == .user
        guard jobs.count < RestoreJob.most, !isUser || Share.allows(1, own: own, used: jobs.count, limit: RestoreJob.most) else {
            throw Refused(.tooManyRequests, .tooManyRestores)
        }
    }

    private static func store(_ purpose: RestoreJob.Purpose, for machine: VirtualMachineID, _ volumes: [VolumeID], _ state: inout PoolState)
    {
        let (task, requester) = (state.context.newTask, state.context.principal.withoutToken)
        state.restores.store(RestoreJob(id: task, machine: machine, requester: requester, volumes: volumes, purpose: purpose))
    }

    // MARK: Tests

    private static func test(
        _ reference: MachineReference, _ definition: MachineDefinition, _ probe: RestoreProbe, _ state: inout PoolState
    )
        throws(Refused) -> CommandResult
    {
        let original = try state.machines.existing(try state.machines.number(of: reference))
        if let job = state.restores.jobs.first(where: { $0.tested == original.id }) {
            throw Refused(.machineStateForbids, .restoreTestRuns(vm: original.name, task: job.id))
        }
        try probe.check()
        // The copy must reach neither the network nor a disk of the original.
        let needs = definition.requirements
        guard needs.interfaces.isEmpty, needs.disks.count == definition.volumes.count, !definition.startsWhenReady,
            !definition.autostart.isOn, definition.protection == .off, case .backup(let source)? = definition.volumes.first?.origin
        else { throw Refused(.invalidValue, .restoreRequestInvalid) }
        try requireRoom(state)
        guard case .machine(let id) = try state.create(definition), let copy = state.machines[id] else { return .none }
        relabelTask(.testBackup, about: original, &state)
        store(.test(of: original.id, backup: source.backup, probe), for: id, state.storage.volumes(of: copy).map(\.id), &state)
        return .task(state.context.newTask)
    }
}

extension RestoreProbe {
    func check() throws(Refused) {
        guard Self.textBytes.contains(consoleText.utf8.count), consoleText.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }),
            Self.seconds.contains(timeoutSeconds)
        else { throw Refused(.invalidValue, .restoreProbeInvalid(bytes: Self.textBytes.upperBound, seconds: Self.seconds.upperBound)) }
    }
}

extension RestoreCommand {
    /// The ordinary commands whose permissions a user needs for this one. Inner commands are checked when they are carried out.
    var implied: [PoolCommand] {
        switch self {
        case .replace(let machine, let change, _, _): [.machine(machine, .change(MachineChange(configuration: change)))]
        case .attach(let machine, let change, _): [.machine(machine, .changeDevice(change))]
        case .test(let machine, let definition, _): [.machine(machine, .start), .createMachine(definition)]
        case .create, .despiteLock, .reportTest, .failTest: []
        }
    }
}

extension PoolCommand {
    /// A new account refuses none of these.
    fileprivate func isDetail(ofAccount name: String) -> Bool {
        switch self {
        case .account(.named(name), .setLocked(true)), .account(.named(name), .secondFactor(.set)): true
        case .account(.named(name), .changeKeys(let keys)): keys.clears && CloudInit.fault(ofKeys: keys.added) == nil
        default: false
        }
    }

    fileprivate func isDetail(ofMachine name: VirtualMachineName) -> Bool {
        switch self {
        case .machine(.named(name), .putTag), .machine(.named(name), .assign), .machine(.named(name), .lock): true
        case .machine(.named(name), .change(let change)): change == MachineChange(protection: .on)
        default: false
        }
    }
}
