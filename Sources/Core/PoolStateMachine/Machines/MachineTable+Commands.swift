import MachineLifecycle
import PoolModel

// The commands that change only machines.
extension MachineTable {
    // MARK: Looking

    func existing(_ id: VirtualMachineID) throws(Refused) -> VirtualMachine {
        guard let machine = self[id] else { throw Refused.notFound(MachineReference.numbered(id)) }
        return machine
    }

    func number(of reference: MachineReference) throws(Refused) -> VirtualMachineID {
        switch reference {
        case .numbered(let id): return id
        case .named(let name):
            guard let id = withNameOrUUID(name) else { throw Refused.notFound(reference) }
            return id
        }
    }

    func withNameOrUUID(_ name: VirtualMachineName) -> VirtualMachineID? {
        guard let uuid = name.uuid else { return named(name) }
        return withUUID(uuid)
    }

    /// The virtual machine with this name.
    func machine(named name: VirtualMachineName) -> VirtualMachine? { named(name).flatMap { self[$0] } }

    /// The resources that the machines of a group use now, without one of them. Machines that the pool will start by itself count too.
    func usage(of group: GroupID, without left: VirtualMachineID?, _ memory: QuotaMemory) -> (memory: Mebibytes, virtualCPUs: Int) {
        var sum = (memory: Mebibytes.zero, virtualCPUs: 0)
        for machine in self.of(group).compactMap({ self[$0] }) where machine.usesQuota && machine.id != left {
            sum.memory = sum.memory + memory.of(machine.reserved)
            sum.virtualCPUs += machine.reserved.virtualCPUs
        }
        return sum
    }

    // MARK: Steps

    /// MachineLifecycle returns each change of a machine's phase as a step. This stores the step with its tasks and events.
    mutating func commit(_ step: MachineStep, _ context: inout ApplyContext) {
        for change in step.tasks { store(change, of: step.machine, &context) }
        var machine = step.machine
        if case .off = machine.phase { machine.bootedAt = nil }
        store(machine, at: context.index)
        let requester = requester(of: step, context)
        for event in step.events { context.note(step.machine, event.kind, event.message, for: requester) }
    }

    /// The principal whose task a server works on. The server reports each result, but the history names the account that asked for it.
    private func requester(of step: MachineStep, _ context: ApplyContext) -> Principal? {
        guard case .server = context.principal else { return nil }
        for change in step.tasks {
            switch change {
            case .begin, .end(_, .cancelled, _): continue
            case .proceed(let task, _), .end(let task, _, _): return context.tasks[task]?.principal
            }
        }
        return nil
    }

    private func store(_ change: MachineStep.TaskChange, of machine: VirtualMachine, _ context: inout ApplyContext) {
        switch change {
        case .begin(let id, let kind, let cause, let isWaiting):
            context.add(
                PoolTask(
                    id: id, kind: kind, subject: .machine(machine.id), subjectName: machine.name.text, principal: context.principal,
                    startedAt: context.time, state: isWaiting ? .waiting : .running, cause: cause, changedAt: context.index))
        case .proceed(let id, let cause): context.setTask(id, .running, cause: cause)
        case .end(let id, let state, let cause): context.endTask(id, state, cause: cause)
        }
    }

    /// - Returns: the task that the step begins.
    mutating func begin(_ step: MachineStep, _ context: inout ApplyContext) -> CommandResult {
        commit(step, &context)
        return .task(context.newTask)
    }

    // MARK: Locks

    /// An operator locks a machine so that nobody stops, changes or deletes it by mistake. The pool itself starts and migrates it as usual.
    mutating func changeLock(_ id: VirtualMachineID, _ isOn: Bool, _ context: inout ApplyContext) throws(Refused) -> CommandResult {
        var machine = try existing(id)
        guard machine.isLocked != isOn else { return .none }
        machine.isLocked = isOn
        store(machine, at: context.index)
        touch(id, at: context.index)
        context.note(
            machine, isOn ? .machineLocked : .machineUnlocked,
            isOn
                ? .machineWasLocked(vm: machine.name)
                : .machineWasUnlocked(vm: machine.name))
        return .none
    }

    /// Refuses a request that could interrupt or harm a locked machine.
    func requireUnlocked(_ id: VirtualMachineID, for request: MachineRequest) throws(Refused) {
        guard let deed = request.deedUnderLock else { return }
        try requireUnlocked(try existing(id), for: deed)
    }

    /// Refuses to cancel the start of a locked machine, because that destroys its new domain.
    func requireUnlocked(_ machine: VirtualMachine, toCancel task: PoolTask) throws(Refused) {
        guard case .start? = machine.placement?.order?.action else { return }
        try requireUnlocked(machine, for: .stop)
    }

    private func requireUnlocked(_ machine: VirtualMachine, for deed: LockedDeed) throws(Refused) {
        guard machine.isLocked else { return }
        throw Refused(.machineLocked, .machineLocked(vm: machine.name, operation: deed))
    }

    // MARK: Tags

    func requireRoom(forTagsOf definition: MachineDefinition) throws(Refused) {
        guard definition.tags.values.allSatisfy({ $0.utf8.count <= PoolLimits.tagValueBytes }) else {
            throw Refused(.invalidValue, .tagValueTooLong(limit: PoolLimits.tagValueBytes))
        }
        guard tagBytes + definition.tagBytes <= PoolLimits.tagBytes else {
            throw Refused(.tooManyTags, .tagsTooLarge(limit: PoolLimits.tagBytes >> 20))
        }
    }

    mutating func putTag(
        _ id: VirtualMachineID, _ key: TagKey, _ value: String, _ context: inout ApplyContext
    ) throws(Refused) -> CommandResult {
        guard let (name, count, former, subject) = tag(key, of: id) else { _ = try existing(id); return .none }
        guard value.utf8.count <= PoolLimits.tagValueBytes else {
            throw Refused(.invalidValue, .tagValueTooLong(limit: PoolLimits.tagValueBytes))
        }
        guard former != nil || count < PoolLimits.tagsPerMachine else {
            throw Refused(.tooManyTags, .tagLimitReached(vm: name, limit: PoolLimits.tagsPerMachine))
        }
        let added = value.utf8.count + (former.map { -$0.utf8.count } ?? key.text.utf8.count)
        guard tagBytes + added <= PoolLimits.tagBytes else {
            throw Refused(.tooManyTags, .tagsTooLarge(limit: PoolLimits.tagBytes >> 20))
        }
        setTag(key, to: value, of: id, at: context.index)
        context.note(.machine, name.text, .tagSet, .tagWasSet(tag: key, vm: name), subject)
        return .none
    }

    mutating func deleteTag(_ id: VirtualMachineID, _ key: TagKey, _ context: inout ApplyContext) throws(Refused) -> CommandResult {
        guard let (name, _, former, subject) = tag(key, of: id) else { _ = try existing(id); return .none }
        guard former != nil else {
            throw Refused(.tagNotFound, .noSuchTag(vm: name, tag: key))
        }
        setTag(key, to: nil, of: id, at: context.index)
        context.note(.machine, name.text, .tagDeleted, .tagWasDeleted(tag: key, vm: name), subject)
        return .none
    }

    static func digest(of key: TagKey, _ value: String) -> UInt64 {
        var digest = StateDigest()
        digest.add(key.text)
        digest.add(value)
        return digest.result
    }

    // MARK: Owners

    /// Takes an account's machines away from it.
    ///
    /// - Parameter groups: only the machines in these groups. Nil for all.
    mutating func disown(by account: AccountID, in groups: [GroupID]?, at index: LogIndex) {
        for id in groups?.flatMap({ of($0) }) ?? keys.sorted() {
            guard stored(id)?.machine.owner == account, var machine = self[id] else { continue }
            machine.owner = nil
            store(machine, at: index)
        }
    }
}

/// The operations that a lock forbids.
private enum LockedDeed: String, MessageArgument {
    case stop, reboot, pause, suspend, change, delete
}

extension MachineRequest {
    var isRefusedByLock: Bool { deedUnderLock != nil }

    /// The request after "cannot be" if the lock of a machine refuses it. Nil if a locked machine allows it.
    fileprivate var deedUnderLock: LockedDeed? {
        switch self {
        case .stop: .stop
        case .reboot: .reboot
        case .pause: .pause
        case .suspend: .suspend
        case .change, .changeDevice, .resetStatus, .guest: .change
        case .export: nil
        case .delete: .delete
        case .snapshot(.create(let definition)): definition.hasMemory ? .suspend : nil
        case .snapshot(.advance): nil
        case .snapshot: .change
        case .start, .unpause, .resume, .migrate, .putTag, .deleteTag, .openConsole, .lock, .assign: nil
        }
    }
}

extension VirtualMachine {
    /// Whether the machine counts in the quota of its group: it has a server, or the pool will start it by itself.
    var usesQuota: Bool { placement != nil || waitsForStart }

    /// The size of its saved memory, from the request to suspend it on.
    var savedMemory: Mebibytes { savedState == nil ? .zero : requirements.memory }
}
