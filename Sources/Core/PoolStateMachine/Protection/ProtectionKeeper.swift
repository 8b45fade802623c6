import MachineLifecycle
import Placement
import PoolModel

/// Keeps the place of the slots and the protection of placements in step with one command. It is made before the command is applied.
///
/// A fault never switches a confirmed protection off: storage and holders fail just when protection is needed. Only a decision does that.
struct ProtectionKeeper {
    private enum Subject {
        /// With the placement and the disks from before the command. A machine that is off counts as protected if a start would
        /// protect it.
        case machine(VirtualMachineID, PlacementEpoch?, wasProtected: Bool, [MachineDisk])
        /// With the equipment that the server saw before the command.
        case facts(ServerID, Equipment)
        case holder(ServerID)
        /// The servers that have a device may change.
        case devices
        case pool
    }

    /// The part of a server's facts that decides which disks are shared, and which named devices work.
    private struct Equipment: Equatable {
        let repositories: [UniqueIdentifier]
        let roots: [StorageRoot]
        let devices: [String]

        init(of server: ServerID, _ state: PoolState) {
            let facts = state.servers[server]?.facts
            devices = state.devices.all.filter { $0.refusal(on: server, facts) == nil }.map(\.name)
            repositories = facts?.repositories.map(\.identity).filter { state.servers[server]?.oldCopy(of: $0) == nil } ?? []
            roots =
                facts?.storageRoots.map { StorageRoot(path: $0.path, isShared: $0.isShared, capacity: .zero, identity: $0.identity) } ?? []
        }
    }

    /// One command names at most so many machines in events, so that it does not displace the whole history.
    private static let mostEvents = 100

    private let subject: Subject
    private let terms: LeaseTerms?
    private let wasAvailable: Bool
    /// The protected machine whose preferred servers the command changes, if it had a spare.
    private let spared: VirtualMachineID?

    /// Nil if the command cannot change any protection.
    init?(before command: PoolCommand, _ state: PoolState) {
        guard let subject = Self.subject(of: command, state) else { return nil }
        self.subject = subject
        terms = state.leaseTerms
        wasAvailable = state.protection.isAvailable
        spared = Self.sparedMachine(of: command, state)
    }

    private static func sparedMachine(of command: PoolCommand, _ state: PoolState) -> VirtualMachineID? {
        guard case .machine(let reference, .change(let change)) = command, change.preferredServers != nil,
            state.context.decides(by: .preferredServersAreFollowed), let machine = state.machine(reference), machine.isProtected
        else { return nil }
        return SpareSearch(nowFor: machine, state).succeeds(in: state) ? machine.id : nil
    }

    private static func subject(of command: PoolCommand, _ state: PoolState) -> Subject? {
        func machine(_ reference: MachineReference) -> Subject? {
            guard state.leaseTerms != nil, let found = state.machine(reference) else { return nil }
            let wasProtected = found.placement.map { $0.protection != .off } ?? state.protection.wouldProtect(found)
            return .machine(found.id, found.placement?.epoch, wasProtected: wasProtected, found.openDisks)
        }
        switch command {
        case .machine(let reference, .start), .machine(let reference, .resume), .machine(let reference, .change),
            .machine(let reference, .changeDevice), .machine(let reference, .snapshot(.advance)):
            return machine(reference)
        case .observed(let id, _, _, _, _), .migrationReported(let id, _, _, _, _): return machine(.numbered(id))
        case .storageReported(let job, _, _, _, _):
            if let snapshot = state.snapshots[working: job], snapshot.work?.rollback != nil { return machine(.numbered(snapshot.machine)) }
            let step = state.storageJobs[job]?.moveStep
            if let guest = step?.guest { return machine(.numbered(guest.machine)) }
            guard case .copy(let move)? = step, let volume = state.volumes[move.volumes.old], let id = state.machines(having: volume).first
            else { return .pool }
            return machine(.numbered(id))
        case .hello(let hello): return .facts(hello.server, Equipment(of: hello.server, state))
        case .serverFacts(let id, _, _): return .facts(id, Equipment(of: id, state))
        case .repository(_, .marked(let report)): return .facts(report.server, Equipment(of: report.server, state))
        case .lease(let id, _, .holder): return .holder(id)
        case .device: return .devices
        case .server(_, .remove) where !state.devices.all.isEmpty: return .devices
        case .changeSettings, .join, .recoverPool, .server(_, .remove), .server(_, .declareDead), .repository(_, .remove):
            return .pool
        default: return nil
        }
    }

    /// Follows the command, after it has succeeded.
    func follow(_ state: inout PoolState) {
        if case .machine(let id, let epoch, let wasProtected, let disks) = subject {
            return follow(id, formerEpoch: epoch, wasProtected: wasProtected, formerDisks: disks, &state)
        }
        keepSlots(&state)
        let (hasNewTerms, isAvailable) = (state.leaseTerms != terms, state.protection.isAvailable)
        if wasAvailable, !isAvailable, state.settings.availability.isOn {
            state.context.note(
                .pool, state.pool?.name ?? "", .settingChanged, .protectionOfPoolEnded(reason: state.protection.obstacleOfPool))
        }
        var affected = hasNewTerms || isAvailable != wasAvailable ? state.servers.keys.sorted() : []
        if affected.isEmpty, isAvailable {
            if case .holder(let id) = subject { affected = [id] }
            if case .devices = subject { affected = state.servers.keys.sorted() }
            if case .facts(let id, let seen) = subject {
                affected = seen == Equipment(of: id, state) ? [id] : state.servers.keys.sorted()
            }
        }
        var eventsLeft = state.settings.availability.isOn ? Self.mostEvents : 0
        for server in affected {
            if hasNewTerms, state.servers[server]?.lease.order != nil || state.servers[server]?.lease.renewal != nil {
                state.serverTable.changeLease(of: server, at: state.appliedIndex) { ($0.order, $0.renewal) = (nil, nil) }
            }
            let canProtect = state.canProtect(on: server)
            for id in state.machines(on: server) {
                guard let former = state.machines.stored(id)?.summary.protection else { continue }
                // The lease of the former terms says nothing about the new ones.
                let held: PlacementProtection = hasNewTerms && former != .off ? .wanted(since: state.appliedIndex) : former
                let protection = isAvailable ? Self.protection(of: id, holding: held, serverCanProtect: canProtect, state) : .off
                guard protection != former else { continue }
                state.machines.setProtection(protection, of: id, at: state.appliedIndex)
                guard protection == .off, eventsLeft > 0, let machine = state.machines[id] else { continue }
                eventsLeft -= 1
                Self.noteEnd(of: machine, &state)
            }
        }
    }

    private func follow(
        _ id: VirtualMachineID, formerEpoch: PlacementEpoch?, wasProtected: Bool, formerDisks: [MachineDisk], _ state: inout PoolState
    ) {
        guard wasAvailable, var machine = state.machines[id] else { return }
        guard let placement = machine.placement else {
            let hasChanged = machine.openDisks != formerDisks || !machine.requirements.devices.isEmpty
            if wasProtected, hasChanged, !state.protection.wouldProtect(machine) { Self.noteEnd(of: machine, &state) }
            return
        }
        let added = machine.openDisks.added(to: formerDisks).map(\.path)
        let hasLocalDisk = !added.isEmpty && state.protection.unsharedDisk(of: machine) { !added.contains($0) } != nil
        var protection = hasLocalDisk ? .off : Self.protection(of: machine, state)
        // No domain of a new placement has run, and its server unpauses none without a lease. So the server need not confirm it.
        if placement.epoch != formerEpoch, protection != .off, let terms,
            let holder = state.servers[placement.server]?.lease.holder, holder.asOf >= terms.since,
            !state.protection.hasUnguardedJobs(on: placement.server)
        {
            protection = .on
        }
        machine.placement?.protection = protection
        state.machines.store(machine, at: state.appliedIndex)
        let hasLostSpare: Bool = spared == id && !SpareSearch(nowFor: machine, state).succeeds(in: state)
        if wasProtected, protection == .off || hasLostSpare { Self.noteEnd(of: machine, &state) }
    }

    private static func noteEnd(of machine: VirtualMachine, _ state: inout PoolState) {
        guard machine.protection != .off else { return }
        let reason = state.protection.obstacle(to: machine)
        state.context.note(machine, .machineUnprotected, .protectionEnded(vm: machine.name, reason: reason))
    }

    /// One entry can ask this for all machines, so the usual cases copy none.
    private static func protection(
        of id: VirtualMachineID, holding held: PlacementProtection, serverCanProtect: Bool, _ state: PoolState
    ) -> PlacementProtection {
        guard let stored = state.machines.stored(id), stored.machine.protection != .off else { return .off }
        if serverCanProtect, held != .off, stored.machine.requirements.devices.isEmpty { return held }
        var machine = stored.machine
        machine.placement?.protection = held
        return protection(of: machine, state)
    }

    /// - Precondition: the pool meets the conditions of protection.
    private static func protection(of machine: VirtualMachine, _ state: PoolState) -> PlacementProtection {
        guard machine.protection != .off, let placement = machine.placement, let server = state.servers[placement.server] else {
            return .off
        }
        guard state.protection.obstacleOfDevices(to: machine) == nil else { return .off }
        // Without a holder, a new domain would wait for a lease for ever.
        if placement.protection == .on, placement.isStarted || server.lease.holder.state == .ready { return .on }
        guard state.protection.obstacle(on: server) == nil else { return .off }
        if placement.protection != .off { return placement.protection }
        return state.protection.unsharedDisk(of: machine) == nil ? .wanted(since: state.appliedIndex) : .off
    }

    /// Chooses a place for the slots if the pool has none, or if their repository was removed.
    private func keepSlots(_ state: inout PoolState) {
        let former = state.settings.availability
        var settings = former
        if case .repository(let place)? = settings.slots, !state.repositories.values.contains(where: { $0.place == place }) {
            (settings.slotChoice, settings.slots) = (.automatic, nil)
        }
        if settings.isOn, settings.slotChoice == .automatic, settings.slots == nil {
            settings.slots = AvailabilityReview(state).automaticPlace()
        }
        guard settings != former else { return }
        settings.termsChangedAt = state.appliedIndex
        (state.settings.availability, state.settings.changedAt) = (settings, state.appliedIndex)
        for change in AvailabilityReview.changes(from: former, to: settings) {
            state.context.note(.pool, state.pool?.name ?? "", .settingChanged, change)
        }
    }
}
