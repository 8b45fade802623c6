import PoolModel
import SwiftProtobuf

extension WireMachineState {
    init(_ machine: VirtualMachine) {
        self.init()
        id = machine.id.number
        definition = .with {
            $0.name = machine.name.text
            $0.uuid = WireUuid(machine.uuid)
            $0.configuration = machine.configuration
            $0.requirements = WireRequirements(machine.requirements)
            if let other = machine.configuredName { $0.configuredName = other }
            if machine.protection != .auto { $0.protection = machine.protection.rawValue }
            if machine.autostart != AutostartSettings() { $0.autostart = WireAutostart(machine.autostart) }
            if let settings = machine.cloudInit { $0.cloudInit = WireCloudInit(settings) }
            $0.firewall = machine.firewall.map(\.description)
        }
        (ports, portsChangedAt) = (machine.ports.map { WirePortObservation($0) }, machine.portsChangedAt.number)
        preferredServers = machine.preferredServers.map(\.number)
        phase = WireMachinePhase(machine.phase)
        cause = WireMessage(machine.cause)
        epoch = machine.epoch.number
        if machine.generationID != machine.uuid { generationID = WireUuid(machine.generationID) }
        if let last = machine.lastServer { lastServer = last.number }
        if let account = machine.owner { owner = account.number }
        if let shared = machine.group { group = shared.number }
        if let awaited = machine.awaitedStart { awaitedStart = WireAwaitedStart(awaited) }
        if let crash = machine.lastCrash {
            lastCrash = .with {
                $0.epoch = crash.epoch.number
                $0.milliseconds = crash.time.milliseconds
                $0.repeats = UInt32(clamping: crash.repeats)
            }
        }
        isLocked = machine.isLocked
        if machine.authors != SettingAuthors() { authors = WireSettingAuthors(machine.authors) }
        if let kept = machine.keptName { keptName = kept.text }
        leftovers = machine.leftovers.map { WireLeftover($0) }
        if let time = machine.migratedAt { migratedAtMilliseconds = time.milliseconds }
        if let time = machine.bootedAt { bootedAtMilliseconds = time.milliseconds }
        if let saved = machine.nextStart {
            nextStart = .with {
                $0.configuration = saved.configuration
                $0.requirements = WireRequirements(saved.devices?.applied(to: saved.requirements) ?? saved.requirements)
                $0.epoch = saved.epoch.number
                $0.administrators = saved.administrators.map(\.number)
                if let devices = saved.devices {
                    $0.devices.requester = WirePrincipal(devices.requester)
                    $0.devices.basis = devices.basis
                }
            }
        }
        tags = machine.tags.sorted { $0.key < $1.key }.map { tag in
            .with {
                $0.key = tag.key.text
                $0.value = tag.value
            }
        }
        createdAt = machine.createdAt.number
        changedAt = machine.changedAt.number
    }

    func model() throws(WireError) -> VirtualMachine {
        var machine = VirtualMachine(
            id: VirtualMachineID(id), try definition.model(),
            preferredServers: try WireField.servers(preferredServers, "machine.preferred_servers"))
        machine.phase = try phase.model()
        machine.cause = try cause.model()
        machine.epoch = PlacementEpoch(epoch)
        if hasGenerationID { machine.generationID = generationID.model }
        if hasLastServer { machine.lastServer = try WireField.server(lastServer, "machine.last_server") }
        if hasKeptName { machine.keptName = try WireField.machineName(keptName, "machine.kept_name") }
        if hasAuthors { machine.authors = authors.model }
        if hasOwner { machine.owner = AccountID(owner) }
        if hasGroup { machine.group = GroupID(group) }
        if hasAwaitedStart { machine.awaitedStart = try awaitedStart.model() }
        (machine.isLocked, machine.portsChangedAt) = (isLocked, LogIndex(portsChangedAt))
        machine.ports = try ports.converted { (wire) throws(WireError) in try wire.model() }
        machine.leftovers = try leftovers.converted { (wire) throws(WireError) in try wire.model() }
        if hasMigratedAtMilliseconds { machine.migratedAt = PoolTime(milliseconds: migratedAtMilliseconds) }
        if hasBootedAtMilliseconds { machine.bootedAt = PoolTime(milliseconds: bootedAtMilliseconds) }
        if hasLastCrash {
            machine.lastCrash = GuestCrash(
                epoch: PlacementEpoch(lastCrash.epoch), time: PoolTime(milliseconds: lastCrash.milliseconds),
                repeats: Int(lastCrash.repeats))
        }
        if hasNextStart {
            machine.nextStart = NextStart(
                configuration: nextStart.configuration, requirements: try nextStart.requirements.model(),
                epoch: PlacementEpoch(nextStart.epoch))
            machine.nextStart?.administrators = nextStart.administrators.map { AccountID($0) }
            if nextStart.hasDevices {
                machine.nextStart?.devices = SavedDevices(
                    of: try nextStart.requirements.model(), requester: try nextStart.devices.requester.model(),
                    basis: nextStart.devices.basis)
            }
        }
        for tag in tags { machine.tags[try WireField.tagKey(tag.key, "tag.key")] = tag.value }
        machine.createdAt = LogIndex(createdAt)
        machine.changedAt = LogIndex(changedAt)
        return machine
    }
}

extension WireMachinePhase {
    fileprivate init(_ phase: MachinePhase) {
        self.init()
        switch phase {
        case .off(.stopped): stopped = true
        case .off(.failed): failed = true
        case .suspended(let savedState): suspended = WireSavedState(savedState)
        case .deletingSavedState(let savedState, let task):
            deletingSavedState = .with {
                $0.savedState = WireSavedState(savedState)
                $0.task = task.number
            }
        case .placed(let placement): placed = WireMachinePlacement(placement)
        }
    }

    fileprivate func model() throws(WireError) -> MachinePhase {
        switch phase {
        case .stopped: return .off(.stopped)
        case .failed: return .off(.failed)
        case .suspended(let savedState): return .suspended(try savedState.model())
        case .deletingSavedState(let deleted): return .deletingSavedState(try deleted.savedState.model(), TaskID(deleted.task))
        case .placed(let placement): return .placed(try placement.model())
        case nil: throw .unknown("machine.phase")
        }
    }
}

extension WireMachinePlacement {
    fileprivate init(_ placement: MachinePlacement) {
        self.init()
        server = placement.server.number
        epoch = placement.epoch.number
        session = placement.session.number
        isConfirmed = placement.isConfirmed
        isFrozen = placement.isFrozen
        if !placement.limitFault.isEmpty { limitFault = WireMessage(placement.limitFault) }
        if let known = placement.processor { processor = WireGuestProcessor(known) }
        switch placement.protection {
        case .off: break
        case .wanted(let since): protectionWantedSince = since.number
        case .on: isProtected = true
        }
        switch placement.domain {
        case .notStarted(.boot): boot = true
        case .notStarted(.restart): restart = true
        case .notStarted(.savedState(let savedState)): self.savedState = WireSavedState(savedState)
        case .notStarted(.migration): migration = true
        case .running: running = true
        case .paused: paused = true
        case .halted: halted = true
        case .ended(let end):
            ended = WireEnded(end.reason, isTooSoon: end.isTooSoon)
            if let dump = end.dump { ended.dump = WireDump(dump) }
        }
        if let order = placement.order { self.order = WirePendingOperation(order) }
        if let number = placement.rebootedDomain { rebootedDomain = number }
        if let size = placement.formerSize {
            formerSize = .with {
                $0.mebibytes = Int64(size.memory.count)
                $0.virtualCpus = Int64(size.virtualCPUs)
            }
        }
    }

    fileprivate func model() throws(WireError) -> MachinePlacement {
        var placement = MachinePlacement(
            server: try WireField.server(server, "placement.server"), epoch: PlacementEpoch(epoch), session: SessionNumber(session),
            domain: try domainModel(), order: hasOrder ? try order.model() : nil)
        placement.isConfirmed = isConfirmed
        placement.isFrozen = isFrozen
        if hasLimitFault { placement.limitFault = try limitFault.model() }
        if hasProcessor { placement.processor = try processor.model() }
        switch protection {
        case .protectionWantedSince(let index)?: placement.protection = .wanted(since: LogIndex(index))
        case .isProtected?: placement.protection = .on
        case nil: break
        }
        if hasRebootedDomain { placement.rebootedDomain = rebootedDomain }
        if hasFormerSize {
            placement.formerSize = MachineSize(
                memory: Mebibytes(try WireField.amount(formerSize.mebibytes, "placement.former_size")),
                virtualCPUs: try WireField.amount(formerSize.virtualCpus, "placement.former_size"))
        }
        return placement
    }

    private func domainModel() throws(WireError) -> DomainPhase {
        switch domain {
        case .boot: return .notStarted(.boot)
        case .restart: return .notStarted(.restart)
        case .savedState(let savedState): return .notStarted(.savedState(try savedState.model()))
        case .migration: return .notStarted(.migration)
        case .running: return .running
        case .paused: return .paused
        case .halted: return .halted
        case .ended(let ended):
            return .ended(
                MachineEnd(
                    reason: try ended.reasonModel(), isTooSoon: ended.isTooSoon, dump: ended.hasDump ? try ended.dump.model() : nil))
        case nil: throw .unknown("placement.domain")
        }
    }
}

extension WirePendingOperation {
    fileprivate init(_ order: PendingOperation) {
        self.init()
        if let task = order.task { self.task = task.number }
        isWaiting = order.isWaiting
        if let awaited = order.thenAwaited { thenAwaited = WireAwaitedStart(awaited) }
        switch order.action {
        case .start: start = true
        case .stop(let mode, let savedState):
            stop.mode = WireShutdownMode(mode)
            if let savedState { stop.savedState = WireSavedState(savedState) }
        case .reboot(let mode): reboot = WireShutdownMode(mode)
        case .pause: pause = true
        case .unpause: unpause = true
        case .suspend(let savedState, let isWhole):
            suspend = .with {
                $0.savedState = WireSavedState(savedState)
                $0.isWhole = isWhole
            }
        case .migrate(let migration): migrate = WireMigration(migration)
        case .resize: resize = true
        case .changeDevice(let change): changeDevice = WireChangeDevice(change)
        }
    }

    fileprivate func model() throws(WireError) -> PendingOperation {
        let action = try actionModel()
        if !hasTask { guard case .stop = action else { throw .unknown("order.task") } }
        var order = PendingOperation(action, task: hasTask ? TaskID(task) : nil, isWaiting: isWaiting)
        if hasThenAwaited { order.thenAwaited = try thenAwaited.model() }
        return order
    }

    private func actionModel() throws(WireError) -> MachineAction {
        switch action {
        case .start: return .start
        case .stop(let stop): return .stop(try stop.mode.model(), savedState: stop.hasSavedState ? try stop.savedState.model() : nil)
        case .reboot(let mode): return .reboot(try mode.model())
        case .pause: return .pause
        case .unpause: return .unpause
        case .suspend(let suspend): return .suspend(try suspend.savedState.model(), isWhole: suspend.isWhole)
        case .migrate(let migration): return .migrate(try migration.model())
        case .resize: return .resize
        case .changeDevice(let change): return .changeDevice(try change.model())
        case nil: throw .unknown("order.action")
        }
    }
}

extension WireShutdownMode {
    init(_ mode: ShutdownMode) {
        self.init()
        switch mode {
        case .ask: break
        case .destroy: destroy = true
        case .askThenDestroy(let timeout): timeoutNanoseconds = timeout.wholeNanoseconds
        }
    }

    func model() throws(WireError) -> ShutdownMode {
        ShutdownMode(force: destroy, timeout: try WireField.timeout(hasTimeoutNanoseconds ? timeoutNanoseconds : nil))
    }
}

extension WireSettingAuthors {
    init(_ authors: SettingAuthors) {
        self.init()
        ofManager = authors.words(of: .manager)
        ofUser = authors.words(of: .user)
    }

    var model: SettingAuthors { SettingAuthors(ofManager: ofManager, ofUser: ofUser) }
}
