import DequeModule
import MachineLifecycle
import PoolModel

// MachineLifecycle returns each change of a machine's phase as a step. This file stores the step with its tasks and events.
extension PoolState {
    var directory: ServerDirectory { ServerDirectory(servers, hasMaster: hasMaster) }

    /// The number of the task that the present entry begins.
    var newTask: TaskID { TaskID(appliedIndex.number) }

    mutating func commit(_ step: MachineStep, _ entry: PoolEntry) {
        for change in step.tasks { store(change, of: step.machine, entry) }
        store(step.machine)
        let requester = requester(of: step, entry)
        for event in step.events { note(entry, .machine, step.machine.name.text, event.kind, event.message, for: requester) }
    }

    /// The principal whose task a server works on. The server reports each result, but the history names the account that asked for it.
    private func requester(of step: MachineStep, _ entry: PoolEntry) -> Principal? {
        guard case .server = entry.principal else { return nil }
        for change in step.tasks {
            switch change {
            case .begin, .end(_, .cancelled, _): continue
            case .proceed(let task, _), .end(let task, _, _): return tasks[task]?.principal
            }
        }
        return nil
    }

    /// Stores a machine with the present index, if the machine has changed.
    mutating func store(_ machine: VirtualMachine) {
        guard machines[machine.id] != machine else { return }
        var changed = machine
        changed.changedAt = appliedIndex
        machines.replace(changed)
        if !diskClaims[machine.id].isEmpty { storage.change { $0.claims.follow(changed) } }
    }

    private mutating func store(_ change: MachineStep.TaskChange, of machine: VirtualMachine, _ entry: PoolEntry) {
        switch change {
        case .begin(let id, let kind, let cause, let isWaiting):
            tasks[id] = PoolTask(
                id: id, kind: kind, subject: .machine(machine.id), subjectName: machine.name.text, principal: entry.principal,
                startedAt: poolTime, state: isWaiting ? .waiting : .running, cause: cause, changedAt: appliedIndex)
        case .proceed(let id, let cause): setTask(id, .running, cause: cause)
        case .end(let id, let state, let cause): endTask(id, state, cause: cause)
        }
    }

    mutating func endTask(_ id: TaskID, _ state: PoolTaskState, cause: Message) {
        setTask(id, state, cause: cause)
        tasks[id]?.endedAt = poolTime
        tasks[id]?.changedAt = appliedIndex
        endedTasks.append(id)
        // Only the newest ended tasks are kept.
        while endedTasks.count > PoolLimits.tasks, let oldest = endedTasks.popFirst() { tasks[oldest] = nil }
    }

    mutating func setTask(_ id: TaskID, _ state: PoolTaskState, cause: Message) {
        guard tasks[id]?.state != state || tasks[id]?.cause != cause else { return }
        tasks[id]?.state = state
        tasks[id]?.cause = cause
        tasks[id]?.changedAt = appliedIndex
    }

    mutating func cancel(_ id: TaskID, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        guard let task = tasks[id] else { throw Self.notFound(id) }
        if let job = storageJobs[id] {
            try cancel(job, entry)
            return .none
        }
        guard !task.state.hasEnded, let machine = task.machine.flatMap({ machines[$0] }) else {
            throw Refused(.taskNotCancellable, .taskHasEnded(task: id, state: task.state))
        }
        try requireUnlocked(machine, toCancel: task)
        commit(try machine.cancel(task.kind, directory), entry)
        note(entry, .task, id.description, .taskCancelled, .machineTaskCancelled(task: id, vm: machine.name), machine)
        return .none
    }
}
