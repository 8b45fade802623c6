import PoolModel
import PoolStateMachine

/// Chooses the commands of simulated clients, so that most of them fit the pool's state. The pool may still refuse them.
struct RandomCommands {
    /// The numbers that make secrets and values of tags unique in a run.
    struct Numbers {
        /// The number of the next secret and of the server that joins with it.
        var secret: UInt64 = 100
        var value: UInt64 = 1
    }

    let state: PoolState
    /// The number of names that machines can have.
    let machineCount: Int
    /// All simulated servers, also removed ones.
    let servers: [ServerID]
    var random: SplitMix64
    var numbers: Numbers

    /// A command about a machine, an account, a server, a rule or the settings.
    mutating func next() -> PoolCommand {
        let name = "vm\(random.below(machineCount))"
        guard let machineName = VirtualMachineName(name), let machine = state.machine(named: machineName)?.id else {
            return .createMachine(Self.definition(name, memory: Mebibytes(1_024 * (1 + random.below(3))), &random))
        }
        // A pool that never had leases takes no random number here, so that older seeds replay the same faults.
        if state.settings.availability.termsChangedAt > .zero, random.happens(40_000) { return protection(of: machine) }
        switch random.below(28) {
        case 0..<10: return aboutAlerts() ?? putTag(machine)
        case 10: return TagKey("key\(random.below(8))").map { .deleteTag(machine, key: $0) } ?? putTag(machine)
        case 11..<15: return .startMachine(machine)
        case 15, 16: return .stopMachine(machine, force: random.happens(500_000))
        case 17: return random.happens(300_000) ? .deleteMachine(machine, withDisks: random.happens(500_000)) : .resetMachineStatus(machine)
        case 18:
            defer { numbers.secret += 1 }
            if let command = accountCommand(numbers.secret, machineName) { return command }
            return .createToken(
                JoinToken(secret: SimulatedIdentity.digest(of: numbers.secret), roles: .all, lifetimeMilliseconds: 3_600_000))
        case 19: return maintenance(machine)
        case 20: return rule()
        case 21: return settingsChange()
        default: return operation(on: machine)
        }
    }

    /// Usually changes the protection of a machine. Sometimes fences a server, or changes the terms of the leases.
    private mutating func protection(of machine: VirtualMachineID) -> PoolCommand {
        func change(_ change: AvailabilityChange) -> PoolCommand { .changeSettings(PoolSettingsChange(availability: change)) }
        guard state.settings.availability.isOn else { return change(AvailabilityChange(isOn: true)) }
        switch random.below(12) {
        case 0: return change(AvailabilityChange(isOn: false))
        case 1: return change(AvailabilityChange(leaseMilliseconds: 1_000 * (3 + random.below(8))))
        case 2:
            guard let server = random.choice(state.activeServers) else { fallthrough }
            return .server(.numbered(server.id), .fence(server.session))
        default: return .changeMachine(machine, MachineChange(protection: random.choice(ProtectionWish.allCases)))
        }
    }

    /// A random operation on a machine.
    private mutating func operation(on machine: VirtualMachineID) -> PoolCommand {
        switch random.below(11) {
        case 9, 10:
            let target = random.happens(400_000) ? random.choice(servers) : nil
            return .migrateMachine(self.machine(in: .running) ?? machine, MigrationRequest(target: target))
        case 6: return .suspendMachine(self.machine(in: .running) ?? machine)
        case 7, 8: return .resumeMachine(self.machine(in: .suspended) ?? machine)
        case 0: return .rebootMachine(machine, force: random.happens(300_000), timeout: random.happens(500_000) ? .seconds(2) : nil)
        case 1: return .pauseMachine(machine)
        case 2, 3: return savedDisk(of: machine) ?? .unpauseMachine(machine)
        case 4: return .stopMachine(machine, force: false, timeout: .seconds(1 + random.below(3)))
        default:
            let name = VirtualMachineName("vm\(random.below(machineCount))")
            return .changeMachine(
                machine,
                MachineChange(
                    name: random.happens(300_000) ? name : nil, memory: Mebibytes(512 * (1 + random.below(6))),
                    virtualCPUs: 1 + random.below(2), isForced: true, autostart: autostart()))
        }
    }

    /// Saves a disk that other machines write, for some running machines without disks. It takes no random number.
    private func savedDisk(of id: VirtualMachineID) -> PoolCommand? {
        guard let machine = state.machines[id], machine.status == .running,
            machine.uuid.low & 7 == 7, machine.requirements.disks.isEmpty
        else { return nil }
        var needs = machine.requirements
        needs.disks = [PoolChecks.copiedDisk]
        var change = MachineChange()
        change.nextStart = .saveWithDevices(
            ConfigurationChange(
                basis: PoolState.digest(ofConfigurationOf: machine), configuration: machine.configuration + PoolChecks.savedDiskLine,
                requirements: needs, keepsDomain: false))
        return .changeMachine(id, change)
    }

    /// Usually no change. Sometimes a random order and delay, or no automatic start at all.
    private mutating func autostart() -> AutostartChange {
        guard random.happens(300_000) else { return AutostartChange() }
        return AutostartChange(isOn: random.happens(800_000), order: random.below(4), delay: .seconds(random.below(3)))
    }

    /// A random machine in this status. For machines in other statuses the pool would refuse most operations.
    private mutating func machine(in status: MachineStatus) -> VirtualMachineID? {
        random.choice(state.machines.values.filter { $0.status == status }.map(\.id).sorted())
    }

    /// Creates, changes or deletes one of two rules. A rule applies to two machines by name, or to all machines with a tag.
    private mutating func rule() -> PoolCommand {
        guard let name = RuleName("rule\(random.below(2))"), let key = TagKey("key\(random.below(8))") else {
            preconditionFailure("a name of our own is wrong")
        }
        let machines = state.machinesInOrder.map(\.name)
        if let known = state.rule(named: name) {
            return random.happens(500_000) ? change(of: known, TagSelector(key: key)) : .deleteRule(known.id)
        }
        let first = machines.isEmpty ? 0 : random.below(machines.count)
        let pair = Array(machines.dropFirst(first).prefix(2))
        let isTagged = pair.count < 2 || random.happens(300_000)
        return .createRule(
            RuleDefinition(
                name: name, kind: random.happens(500_000) ? .affinity : .antiAffinity, strength: random.happens(600_000) ? .hard : .soft,
                machines: isTagged ? [] : pair, tags: isTagged ? [TagSelector(key: key)] : []))
    }

    /// Changes the strength and a member of a rule, through a command on the rule or on a machine.
    private mutating func change(of rule: Rule, _ tag: TagSelector) -> PoolCommand {
        guard let machine = random.choice(state.machinesInOrder) else { return .deleteRule(rule.id) }
        let isMember = rule.definition.machines.contains(machine.name)
        guard random.happens(500_000) else {
            return .changeMachine(
                machine.id,
                MachineChange(addedRules: isMember ? [] : [.numbered(rule.id)], removedRules: isMember ? [.numbered(rule.id)] : []))
        }
        return .changeRule(
            rule.id,
            RuleChange(
                strength: random.happens(600_000) ? .hard : .soft, addedMachines: isMember ? [] : [machine.name],
                removedMachines: isMember ? [machine.name] : [], addedTags: random.happens(300_000) ? [tag] : []))
    }

    /// Changes random settings within their ranges. The times are short, so that they pass during the simulation.
    private mutating func settingsChange() -> PoolCommand {
        if random.happens(100_000) {
            let number = random.below(9)
            let isSet = random.happens(700_000)
            let name = "pool\(number).example"
            if number < 3 {
                var change = PoolSettingsChange()
                change.address = isSet ? "192.0.2.\(number + 1)/24" : ""
                change.addressName = isSet ? name : nil
                return .changeSettings(change)
            }
            return .setCertificate(isSet ? WebCertificate(chain: [1], privateKey: [2], names: [name], expiresAt: state.poolTime) : nil)
        }
        if random.happens(200_000) {
            let members = state.activeServers.map { MemberReference.numbered($0.id) }
            return .changeSettings(
                PoolSettingsChange(voters: Array(members.dropFirst(random.below(2)).prefix(random.choice([0, 0, 1, 3, 5]) ?? 0))))
        }
        let isAboutVoters = random.happens(600_000)
        return .changeSettings(
            PoolSettingsChange(
                overcommitRatio: isAboutVoters ? nil : 1 + random.below(8),
                voterLimit: isAboutVoters ? random.choice(PoolLimits.voterLimits) : nil,
                voterReplacement: random.happens(300_000) ? .seconds(10 + random.below(10)) : nil))
    }

    private mutating func putTag(_ machine: VirtualMachineID) -> PoolCommand {
        guard let key = TagKey("key\(random.below(8))") else { preconditionFailure("a key of our own is wrong") }
        numbers.value += 1
        return .putTag(machine, key: key, value: "value \(numbers.value)")
    }

    /// Switches maintenance on or off, evacuates, updates, reboots or renames a server, or cancels the machine's task if it has one.
    private mutating func maintenance(_ machine: VirtualMachineID) -> PoolCommand {
        if let task = state.machines[machine]?.task { return .cancelTask(task) }
        let server = random.choice(state.activeServers.map(\.id)) ?? ServerID(1)
        if random.happens(200_000), let name = ServerName("name\(random.below(3))") { return .server(.numbered(server), .rename(name)) }
        let isOn = random.happens(300_000)
        if !isOn, let check = state.updateCheck {
            return .maintain(.updatePool(PoolUpdate(check: check, mayShutDown: true, timeoutSeconds: 10)))
        }
        switch numbers.value % 6 {
        case 0, 1: return .maintain(isOn ? .evacuate(.numbered(server)) : .bringBack(.numbered(server)))
        case 2:
            if let job = state.maintenanceJobs.first { return .cancelTask(job.task) }
            if numbers.value % 18 == 2 { return .maintain(.checkUpdates(isOn ? [] : [.numbered(server)])) }
            return .maintain(.rebootPool(PoolReboot(servers: isOn ? [] : [.numbered(server)], mayShutDown: true, timeoutSeconds: 10)))
        case 3: return balance()
        default: return .maintenance(server: server, isOn: isOn)
        }
    }

    /// Applies the plan for made-up loads, or lowers the threshold so that small pools get a plan. It takes no random numbers.
    private func balance() -> PoolCommand {
        guard state.settings.capacity.balanceThreshold == CapacitySettings.thresholds.lowerBound else {
            var change = PoolSettingsChange()
            change.capacity = CapacityChange(admission: .refuse, balanceThreshold: CapacitySettings.thresholds.lowerBound)
            return .changeSettings(change)
        }
        let loads = state.machines.keys.map { ($0, Int(($0.number &* 7 &+ state.appliedIndex.number) % 11) * 200) }
        return state.balancePlan(measured: Dictionary(uniqueKeysWithValues: loads), at: state.poolTime).command
    }

    static func definition(_ name: String, memory: Mebibytes, _ random: inout SplitMix64) -> MachineDefinition {
        guard let machineName = VirtualMachineName(name) else { preconditionFailure("a name of our own is wrong") }
        return MachineDefinition(
            name: machineName, uuid: random.identifier(), configuration: "name = '\(name)'",
            requirements: MachineRequirements(
                domainType: .pv, memory: memory, virtualCPUs: 1, maximumMemory: memory + memory, maximumVirtualCPUs: 2,
                endActions: MachineEndActions(
                    onPowerOff: .destroy, onReboot: .restart, onCrash: random.choice(MachineEndAction.allCases) ?? .destroy)),
            preferredServers: [])
    }

    /// A command about an account or a group, or nil for every fourth number. It takes no random numbers, so that older seeds replay the
    /// same faults.
    private func accountCommand(_ number: UInt64, _ machine: VirtualMachineName) -> PoolCommand? {
        guard let group = GroupName("group\(number / 4 % 3)") else { preconditionFailure("a name of our own is wrong") }
        let account = "user\(number / 4 % 3)"
        switch number % 4 {
        case 1 where state.group(named: group) == nil:
            return .createGroup(GroupDefinition(name: group, quota: GroupQuota(memory: Mebibytes(1 << 20), virtualCPUs: 1_000)))
        case 1: return .account(.named(account), .revoke)
        case 2 where state.account(named: account) == nil:
            return .createAccount(
                AccountDefinition(name: account, role: .user, token: SimulatedIdentity.digest(of: number), groups: [.named(group)]))
        case 2:
            return .account(
                .named(account),
                .addToken(
                    NewAccountToken(digest: SimulatedIdentity.digest(of: number), lifetimeMilliseconds: 60_000, isSession: true)))
        case 3: return .machine(.named(machine), .assign(owner: .named(account), group: .named(group)))
        default: return nil
        }
    }
}
