import MachineLifecycle
package import PoolModel
import VMConfigFile

/// Saves changes of machines for their next start, and carries them out.
///
/// A saved change reserves nothing. So it takes effect when the machine is off, or at a reboot if the server and the quota have room. It
/// never takes effect at a start that the pool makes by itself: after a failure, the machine must fit where the pool has planned it.
enum NextStartKeeper {
    /// Returns the saved change that the machine has after `change`.
    static func approve(_ change: MachineChange, of id: VirtualMachineID, _ state: PoolState) throws(Refused) -> NextStart? {
        let machine = try state.machines.existing(id)
        switch change.nextStart {
        case .discard: return nil
        case .save(let wanted): return try approve(wanted, hasDevices: false, of: machine, state)
        case .saveWithDevices(let wanted): return try approve(wanted, hasDevices: true, of: machine, state)
        case nil:
            // The saved change would bring back a device that this change takes away.
            if machine.nextStart != nil, let edit = change.configuration, edit.requirements.devices != machine.requirements.devices {
                throw Refused(.machineStateForbids, .savedChangeExists(vm: machine.name))
            }
            // It would also undo a new limit.
            if machine.nextStart != nil, let edit = change.configuration, state.presentAuthor == .manager {
                let wanted: MachineLimits = MachineLimits(configuration: edit.configuration)
                let unsaved: [LimitKind] = wanted.kinds(differingFrom: machine.nextLimits)
                guard !wanted.kinds(differingFrom: machine.limits).contains(where: { unsaved.contains($0) }) else {
                    throw Refused(.machineStateForbids, .savedChangeExists(vm: machine.name))
                }
            }
            return machine.nextStart(afterResizeTo: change.memory, change.virtualCPUs)
        }
    }

    private static func approve(_ wanted: ConfigurationChange, hasDevices: Bool, of machine: VirtualMachine, _ state: PoolState)
        throws(Refused) -> NextStart
    {
        try MachineReview.checkBasis(of: wanted, machine)
        guard wanted.requirements.domainType == machine.requirements.domainType,
            hasDevices || wanted.requirements.disks == machine.requirements.disks
        else { throw Refused(.machineStateForbids, .changeCannotBeSaved(vm: machine.name)) }
        var saving = machine
        var saved = NextStart(configuration: wanted.configuration, requirements: wanted.requirements, epoch: machine.epoch)
        if hasDevices { saved.devices = try SavedDeviceReview(of: machine, state).save(wanted) }
        saving.nextStart = saved
        try MachineReview(state).checkText(of: saving, replacing: machine)
        guard let later = saving.afterNextStart else { throw Refused(.machineStateForbids, .changeCannotBeSaved(vm: machine.name)) }
        _ = try MachineReview(state).approve(later, replacing: machine, hostSettings: wanted.hostSettings)
        try state.checkQuota(of: machine, needing: later.requirements, insteadOf: machine.reserved)
        // `hostSettings` has only those that this request adds to the former saved change.
        saved.administrators = machine.nextStart?.administrators ?? []
        let hasNewDevice = later.requirements.devices.contains { !machine.requirements.devices.contains($0) }
        let needsAdministrator = wanted.hostSettings?.isEmpty != true || hasNewDevice && machine.group == nil
        if needsAdministrator, let account = state.context.account, !saved.administrators.contains(account) {
            // This also keeps the list shorter than that of the accounts.
            try requireAdministrators(of: machine, state)
            saved.administrators.append(account)
        }
        return saved
    }

    /// A former administrator must not become root at a later reboot.
    private static func requireAdministrators(of machine: VirtualMachine, _ state: PoolState) throws(Refused) {
        for id in machine.nextStart?.administrators ?? [] {
            guard let account = state.accounts[id], state.mayReachHosts(.operator(name: account.name, account: id, token: nil)) else {
                throw Refused(.administratorNeeded, .savedSettingsUnauthorised(vm: machine.name))
            }
        }
    }

    /// Stores the result of `approve`.
    static func store(_ saved: NextStart?, for change: MachineChange, of id: VirtualMachineID, _ state: inout PoolState) {
        guard var machine = state.machines[id], machine.nextStart != saved else { return }
        machine.nextStart = saved
        state.machines.store(machine, at: state.appliedIndex)
        guard change.nextStart != nil else { return }
        let message = saved == nil ? Message.savedChangeDiscarded(vm: machine.name) : Message.changeSaved(vm: machine.name)
        state.context.note(machine, .machineChanged, message)
    }

    /// Looks at the machines with saved changes that the present entry has touched. No server has seen their new placements yet.
    static func follow(_ state: inout PoolState) {
        guard !state.machines.touchedWithNextStart.isEmpty else { return }
        for id in state.machines.touchedWithNextStart.sorted() {
            if let machine = state.machines[id] { follow(machine, &state) }
        }
        state.machines.touchedWithNextStart = []
    }

    private static func follow(_ machine: VirtualMachine, _ state: inout PoolState) {
        guard let saved = machine.nextStart else { return }
        var changed = machine
        if let placement = machine.placement {
            guard placement.epoch > saved.epoch, placement.isBooting else { return }
            changed.nextStart?.epoch = placement.epoch
            state.machines.store(changed, at: state.appliedIndex)
        } else {
            guard case .off = machine.phase else { return }
        }
        guard machine.awaitedStart == nil, machine.deviceChange == nil,
            state.snapshots.work(of: machine.id) == nil
        else { return }
        do throws(Refused) {
            let approved = try result(for: machine, state)
            // A local disk ends the protection of the new placement.
            let keeper = ProtectionKeeper(before: .machine(.numbered(machine.id), .change(MachineChange())), state)
            state.machines.lastAddress = approved.lastAddress
            state.machines.store(approved.machine, at: state.appliedIndex)
            if saved.devices != nil || !(saved.requirements.devices + machine.requirements.devices).isEmpty { keeper?.follow(&state) }
            state.context.note(machine, .machineChanged, .savedChangeApplied(vm: machine.name))
        } catch {
            state.context.note(machine, .machineChanged, .savedChangeNotApplied(vm: machine.name, cause: error.refusal.message))
            applyLimits(of: machine.id, &state)
        }
    }

    /// A manager's limit needs no room, and must not fail with a part that a user has added to the saved change.
    private static func applyLimits(of id: VirtualMachineID, _ state: inout PoolState) {
        guard var machine = state.machines[id], let text = machine.configurationWithWaitingLimits else { return }
        let others: Int = MachineLimits(configuration: text).kinds(differingFrom: machine.limits).count { $0 != .cap }
        machine.configuration = text
        state.machines.store(machine, at: state.appliedIndex)
        state.context.note(machine, .machineChanged, .savedCapApplied(vm: machine.name, others: others))
    }

    /// Returns the machine with its saved change, if that fits into its quota and on its server.
    fileprivate static func result(for machine: VirtualMachine, _ state: PoolState) throws(Refused) -> (
        machine: VirtualMachine, lastAddress: UInt64
    ) {
        guard var later = machine.withSavedDevices else { throw Refused(.invalidValue, .changeCannotBeSaved(vm: machine.name)) }
        try requireAdministrators(of: machine, state)
        var lastAddress = state.machines.lastAddress
        if let devices = machine.nextStart?.devices {
            if let task = state.diskMove(of: machine) {
                throw Refused(.machineStateForbids, .diskMoveUnderWay(task: task, vm: machine.name))
            }
            let approval = try SavedDeviceReview(of: machine, state).approve(devices, giving: later)
            later.requirements = approval.requirements
            lastAddress = approval.lastAddress
            try DeviceReview(state).checkRoom(for: later.requirements, machine)
        }
        if !later.requirements.devices.isEmpty { try state.protection.check(later, replacing: machine) }
        guard let server = machine.placement?.server else { return (later, lastAddress) }
        try PassthroughReview(of: later, state).requireDevices(on: server)
        let processor = state.directory.processor(for: later.requirements, bootingOn: server)
        later.placement?.processor = processor
        try state.checkQuota(of: machine, needing: later.requirements, insteadOf: machine.reserved)
        try OperationReview(state).checkRoom(for: machine, needing: later.requirements)
        return (later, lastAddress)
    }
}

extension PoolView {
    /// The reason why a reboot would not carry out the saved change of a machine now. Nil if there is none.
    package func obstacleToNextStart(of machine: VirtualMachine) -> Message? {
        guard machine.nextStart != nil else { return nil }
        do throws(Refused) { _ = try NextStartKeeper.result(for: machine, state) } catch { return error.refusal.message }
        return nil
    }
}

extension VirtualMachine {
    /// The saved change after a resize that takes effect at once. The next start must not undo that resize. Nil keeps a value.
    package func nextStart(afterResizeTo memory: Mebibytes?, _ virtualCPUs: Int?) -> NextStart? {
        guard var saved = nextStart else { return nil }
        // A limit that has only grown with the saved size goes with that size.
        if memory != nil, saved.requirements.maximumMemory == saved.requirements.memory {
            saved.requirements.maximumMemory = min(saved.requirements.maximumMemory, requirements.maximumMemory)
        }
        saved.requirements.resize(memory: memory, virtualCPUs: virtualCPUs, followsDown: false)
        return saved
    }

    /// The machine with its whole saved change, before the review of its devices. Nil if it has none.
    package var withSavedDevices: VirtualMachine? {
        guard let nextStart, let devices = nextStart.devices else { return afterNextStart }
        var changed = self
        changed.nextStart = nil
        changed.configuration = nextStart.configuration
        changed.requirements = devices.applied(to: nextStart.requirements)
        changed.requirements.newImageSize = requirements.newImageSize
        return changed
    }

    /// The machine with its saved change and its present devices. Nil if it has none, or if these do not fit into the saved vm.cfg.
    package var afterNextStart: VirtualMachine? {
        guard let nextStart else { return nil }
        var changed = self
        do throws(DomainConfigurationError) {
            var present = try DomainConfigurationText.parse(configuration, file: "vm.cfg").settings
            let saved = try DomainConfigurationText.parse(nextStart.configuration, file: "vm.cfg")
            var settings = saved.settings
            // Windows gets other network cards.
            if let system = settings.system, system != present.system { present.use(system) }
            (settings.disks, settings.interfaces) = (present.disks, present.interfaces)
            changed.configuration = try saved.text(with: settings)
            let result = try DomainConfigurationText.parse(changed.configuration, file: "vm.cfg").settings
            guard result.disks == present.disks, result.interfaces == present.interfaces else { return nil }
        } catch {
            return nil
        }
        changed.nextStart = nil
        changed.requirements = nextStart.requirements
        (changed.requirements.disks, changed.requirements.interfaces) = (requirements.disks, requirements.interfaces)
        changed.requirements.newImageSize = requirements.newImageSize
        return changed
    }
}
