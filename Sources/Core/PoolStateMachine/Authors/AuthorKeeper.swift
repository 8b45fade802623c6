import PoolModel

/// Records who has set the values of a machine (`SettingAuthors`). It is made before a command, and follows the command if that succeeds.
///
/// A manager becomes the author of each value that he names, also if it stays the same. So he can take over a value without an author.
struct AuthorKeeper {
    /// The values before a change. The whole machine would share its tags with the state.
    private struct Values {
        let preferredServers: [ServerID]
        let protection: ProtectionWish
        /// Nil if the change has no vm.cfg.
        let limits: MachineLimits?
    }

    private enum Subject {
        case creation(UniqueIdentifier)
        case restoration(UniqueIdentifier, SettingAuthors)
        case change(VirtualMachineID, MachineChange, Values)
        case lock(VirtualMachineID, Author?)
        case pause(VirtualMachineID, Author?)
        case tag(VirtualMachineID, TagKey, formerValue: String?)
        /// The tags by which a plan or a hard rule begins to select machines.
        case selection([TagSelector])
    }

    private let author: Author?
    private let subject: Subject

    /// Nil if the command changes no author.
    init?(before command: PoolCommand, _ state: PoolState) {
        guard state.knowsAuthors, let subject = Self.subject(of: command, state) else { return nil }
        self.subject = subject
        author = state.presentAuthor
    }

    private static func subject(of command: PoolCommand, _ state: PoolState) -> Subject? {
        switch command {
        case .machine(let reference, let request):
            let id: VirtualMachineID
            do { id = try state.machines.number(of: reference) } catch { return nil }
            return state.machines.stored(id).flatMap { subject(of: request, on: $0, state) }
        case .createMachine(let definition): return .creation(definition.uuid)
        case .restore(.create(.createMachine(let definition), _)): return definition.authors.map { .restoration(definition.uuid, $0) }
        case .restore(.despiteLock(let reference, _)):
            guard let machine = state.machine(reference), machine.isLocked else { return nil }
            return .lock(machine.id, machine.authors[.lock])
        case .backup(.putPlan(let plan, _)):
            let known: [TagSelector] = state.backups.plans[plan.name]?.definition.tags ?? []
            let added: [TagSelector] = plan.tags.filter { !known.contains($0) }
            return added.isEmpty ? nil : .selection(added)
        case .createRule(let rule): return rule.formerAuthor == nil && !rule.hardTags.isEmpty ? .selection(rule.hardTags) : nil
        case .rule(let reference, .change(let change)):
            guard let rule = state.rule(reference), rule.author(after: change, by: state.presentAuthor) == .manager else { return nil }
            let known: [TagSelector] = rule.author == .manager ? rule.definition.hardTags : []
            let added: [TagSelector] = rule.definition.changed(by: change).hardTags.filter { !known.contains($0) }
            return added.isEmpty ? nil : .selection(added)
        default: return nil
        }
    }

    private static func subject(of request: MachineRequest, on stored: StoredMachine, _ state: PoolState) -> Subject? {
        let id: VirtualMachineID = stored.machine.id
        switch request {
        case .change(let change):
            let machine: VirtualMachine = stored.machine
            let limits: MachineLimits? = change.hasText ? machine.nextLimits : nil
            return .change(id, change, Values(preferredServers: machine.preferredServers, protection: machine.protection, limits: limits))
        case .lock(isOn: false): return .lock(id, nil)
        case .lock(isOn: true): return stored.machine.isLocked && state.presentAuthor != .manager ? nil : .lock(id, state.presentAuthor)
        case .pause: return .pause(id, state.presentAuthor)
        case .start, .resume, .unpause, .reboot, .stop: return stored.machine.authors.pause == nil ? nil : .pause(id, nil)
        case .putTag(let key, _): return .tag(id, key, formerValue: stored.machine.tags[key])
        case .deleteTag(let key): return .tag(id, key, formerValue: nil)
        default: return nil
        }
    }

    func follow(_ state: inout PoolState) {
        switch subject {
        case .creation(let uuid):
            guard let machine = state.machine(withUUID: uuid) else { return }
            var authors: SettingAuthors = SettingAuthors()
            for setting in machine.settingsWithValues { authors[setting] = author }
            for (key, value) in machine.tags { authors.tags[key] = authorOfTag(key, value, after: nil, keeping: nil, state) }
            state.machines.setAuthors(authors, of: machine.id, at: state.appliedIndex)
        case .restoration(let uuid, let saved):
            // The pool may have refused a part of the machine.
            guard let machine = state.machine(withUUID: uuid) else { return }
            var authors: SettingAuthors = SettingAuthors()
            for setting in machine.settingsWithValues { authors[setting] = saved[setting] }
            authors.tags = saved.tags.filter { machine.tags[$0.key] != nil }
            for (key, value) in machine.tags where author == .user && authors.tags[key] == nil {
                if state.ruleTable.hasHardRule(selecting: [key: value]) { authors.tags[key] = .user }
            }
            state.machines.setAuthors(authors, of: machine.id, at: state.appliedIndex)
        case .change(let id, let change, let former): follow(change, of: id, after: former, &state)
        case .lock(let id, let locker): Self.change(id, &state) { $0[.lock] = locker }
        case .pause(let id, let pauser): Self.change(id, &state) { $0.pause = pauser }
        case .tag(let id, let key, let formerValue):
            let former: Author? = state.machines.stored(id)?.machine.authors.tags[key]
            let value: String? = state.machines.stored(id)?.machine.tags[key]
            let present: Author? = value.flatMap { authorOfTag(key, $0, after: formerValue, keeping: former, state) }
            if present != former { Self.change(id, &state) { $0.tags[key] = present } }
        case .selection(let selectors):
            // The manager relies on the machines that are selected now, whoever has tagged them.
            for id in state.machines.keys.sorted() {
                let keys: [TagKey] = selectors.filter { $0.selects(state.machines.stored(id)?.machine.tags ?? [:]) }.map(\.key)
                Self.change(id, &state) { authors in
                    for key in keys where !SkippedDisks.isTag(key) { authors.tags[key] = .manager }
                }
            }
        }
    }

    private func follow(_ change: MachineChange, of id: VirtualMachineID, after former: Values, _ state: inout PoolState) {
        guard let machine = state.machines[id] else { return }
        let isManager: Bool = author == .manager
        var chosen: [GuardedSetting] = []
        if machine.preferredServers != former.preferredServers || isManager && change.preferredServers != nil {
            chosen.append(.preferredServers)
        }
        if machine.protection != former.protection || isManager && change.protection != nil { chosen.append(.protection) }
        // A vm.cfg repeats all values, so only another limit there shows a choice.
        let changed: [LimitKind] = former.limits.map { machine.nextLimits.kinds(differingFrom: $0) } ?? []
        chosen += (changed + (isManager ? change.limits : [])).map { GuardedSetting($0) }
        guard !chosen.isEmpty else { return }
        let withValues: [GuardedSetting] = machine.settingsWithValues
        var authors: SettingAuthors = machine.authors
        for setting in chosen { authors[setting] = withValues.contains(setting) ? author : nil }
        state.machines.setAuthors(authors, of: id, at: state.appliedIndex)
    }

    private func authorOfTag(_ key: TagKey, _ value: String, after formerValue: String?, keeping former: Author?, _ state: PoolState)
        -> Author?
    {
        guard author == .manager else {
            guard author == .user, former == nil else { return former }
            if formerValue == nil, SkippedDisks.isTag(key) { return .user }
            return state.ruleTable.hasHardRule(selecting: [key: value], butNot: formerValue.map { [key: $0] } ?? [:]) ? .user : nil
        }
        let isOfPlan: Bool = state.backups.plans.values.contains { plan in plan.definition.tags.contains { $0.selects([key: value]) } }
        return isOfPlan || state.ruleTable.hasHardRule(selecting: [key: value]) ? .manager : nil
    }

    private static func change(_ id: VirtualMachineID, _ state: inout PoolState, _ body: (inout SettingAuthors) -> Void) {
        guard var authors = state.machines.stored(id)?.machine.authors else { return }
        body(&authors)
        state.machines.setAuthors(authors, of: id, at: state.appliedIndex)
    }
}

extension MachineChange {
    fileprivate var hasText: Bool { configuration != nil || nextStart != nil }
}

extension VirtualMachine {
    /// The settings that differ from their defaults.
    fileprivate var settingsWithValues: [GuardedSetting] {
        var settings: [GuardedSetting] = nextLimits.kinds.map { GuardedSetting($0) }
        if isLocked { settings.append(.lock) }
        if !preferredServers.isEmpty { settings.append(.preferredServers) }
        if protection != .auto { settings.append(.protection) }
        return settings
    }

    var isPinnedByUser: Bool { authors[.preferredServers] == .user }
    var isPausedByUser: Bool { status == .paused && authors.pause == .user }
}
