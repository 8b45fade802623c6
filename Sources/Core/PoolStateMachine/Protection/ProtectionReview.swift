import MachineLifecycle
import Placement
package import PoolModel

/// Finds out whether the pool, a server and a machine meet the conditions of protection. Each obstacle is a message with its remedy.
///
/// It has a copy of the state. It must be gone before the state changes, or the change would copy the tables.
package struct ProtectionReview {
    private let state: PoolState

    private static let leastVoters = 3

    init(_ state: PoolState) { self.state = state }

    // MARK: The pool

    /// Nil if the servers hold no leases.
    package var terms: LeaseTerms? {
        let settings = state.settings.availability
        guard settings.isOn, settings.slots != nil || settings.slotChoice == .none else { return nil }
        return LeaseTerms(since: settings.termsChangedAt, leaseMilliseconds: settings.leaseMilliseconds, slots: settings.slots)
    }

    package var isAvailable: Bool { terms != nil && obstacleOfPool == nil }

    /// The reason why the pool protects no machine. Nil if it meets the conditions.
    package var obstacleOfPool: Message? {
        guard state.settings.availability.isOn else { return .availabilityIsOff }
        let servers = state.servers.values.count { !$0.isRemoved && !$0.mustJoinAgain }
        let voters = state.settings.voters.isEmpty ? min(servers, state.settings.voterLimit) : state.settings.voters.count
        guard voters >= Self.leastVoters else { return .protectionNeedsVoters(count: voters, limited: servers >= Self.leastVoters) }
        return terms == nil ? .protectionNeedsSlots : nil
    }

    /// The reason why the pool would not fence a failed server, although machines are protected. It ends no protection.
    package var obstacleToFencing: Message? {
        guard let slots = terms?.slots else { return nil }
        let servers = state.activeServers
        let apart = servers.filter { $0.lease.renewal == .otherStorage && !machines(on: $0.id).isEmpty }.map(\.name)
        guard apart.isEmpty else { return .alertLeaseOnOtherStorage(servers: apart, rest: 0, path: slots.path) }
        let holders = servers.filter { $0.isSessionOpen && $0.isReachable && $0.lease.holder.state == .ready }
        guard !holders.isEmpty, !holders.contains(where: \.lease.holder.seesSlots),
            servers.contains(where: { !machines(on: $0.id).isEmpty })
        else { return nil }
        let isDevice = if case .device = slots { true } else { false }
        return .slotsUnusable(path: slots.path, device: isDevice)
    }

    // MARK: Servers

    /// The reason why a server cannot begin to protect a machine. Nil if it can.
    package func obstacle(on server: Server) -> Message? {
        let holder = server.lease.holder
        switch holder.state {
        case .missing: return .holderMissing(server: server.name)
        case .noWatchdog: return .holderWithoutWatchdog(server: server.name)
        case .ready: break
        }
        guard let slots = terms?.slots, !holder.seesSlots || !slots.isSeen(in: server.facts) else { return nil }
        return .holderWithoutSlots(server: server.name, path: slots.path)
    }

    /// The reason why machines of a silent server will not start elsewhere, although they should be protected. Nil if there is none.
    package func obstacleToRestart(from server: Server) -> Message? {
        guard !state.directory[server.id].isHeard, server.death == nil, server.lease.fence == nil, !server.mustJoinAgain,
            server.lease.renewal != .storage, let terms
        else { return nil }
        if server.lease.renewal == .unknown || server.lease.renewal == .otherStorage, let slots = terms.slots,
            !machines(on: server.id).isEmpty
        {
            return .restartNeedsBeat(server: server.name, path: slots.path)
        }
        let pending = state.machines(on: server.id).contains { if case .wanted? = protection(of: $0) { true } else { false } }
        return pending && server.isSessionOpen ? .restartNeedsConfirmation(server: server.name) : nil
    }

    /// The machines that FENCED would free, by number.
    func machines(on server: ServerID) -> [VirtualMachineID] { state.machines(on: server).filter { protection(of: $0) == .on } }

    /// Whether the server may work on storage without a lease. It must then confirm its first protected machine, because FENCED moves
    /// the jobs with that machine.
    func hasUnguardedJobs(on server: ServerID) -> Bool {
        !(state.storageJobs(on: server).isEmpty && state.backups.jobs(on: server).isEmpty) && machines(on: server).isEmpty
    }

    private func protection(of id: VirtualMachineID) -> PlacementProtection? { state.machines.stored(id)?.summary.protection }

    /// The machines whose protection a report confirms, by number.
    func confirmed(by report: HolderReport, on server: ServerID) -> [VirtualMachineID] {
        guard report.state == .ready, let terms, report.asOf >= terms.since else { return [] }
        return state.machines(on: server).filter {
            if case .wanted(let since)? = protection(of: $0) { since <= report.asOf } else { false }
        }
    }

    /// The command that stores a server's report. Nil if it would change nothing that matters.
    func command(for report: HolderReport, of id: ServerID) -> PoolCommand? {
        guard let server = state.servers[id], server.isSessionOpen else { return nil }
        let known = server.lease.holder
        let hasNewTerms = report.state == .ready && terms.map { known.asOf < $0.since && $0.since <= report.asOf } == true
        let confirmsLock = state.storage.locked(by: id).compactMap(\.lock).contains {
            $0.isGuarded && known.asOf < $0.takenAt && $0.takenAt <= report.asOf
        }
        let hasFreezeChanged = report.isFrozen != known.isFrozen || report.freezeCount > known.freezeCount
        guard
            report.state != known.state || report.seesSlots != known.seesSlots || hasNewTerms || hasFreezeChanged || confirmsLock
                || !confirmed(by: report, on: id).isEmpty
        else { return nil }
        return .lease(server: id, session: server.session, .holder(report))
    }

    // MARK: Machines

    /// Whether the machine is protected, or would be on a server that can protect it.
    func wouldProtect(_ machine: VirtualMachine) -> Bool {
        if machine.placement?.protection == .on { return true }
        return machine.protection != .off && isAvailable && unsharedDisk(of: machine) == nil && obstacleOfDevices(to: machine) == nil
    }

    /// Nil if two servers have reported all its devices. Without a second server, the end of a lease would end the guest for nothing.
    func obstacleOfDevices(to machine: VirtualMachine) -> Message? {
        let names = machine.requirements.devices
        guard !names.isEmpty else { return nil }
        // The end of a lease crashes a guest with a device. After a fault of all servers, only `on_crash` would start it again.
        if machine.requirements.endActions.onCrash?.isRestart == false { return Message.deviceNeedsRestart(vm: machine.name) }
        // After a power cut, the spare may be missing for a while. The machine's own server could then never confirm a new protection.
        if DeviceReach(of: machine, state).hasSpare(mustWork: !machine.isProtected) { return nil }
        return Message.devicePreventsProtection(devices: names, vm: machine.name, preferred: !machine.preferredServers.isEmpty)
    }

    /// The reason why a failure would leave a placed machine off. Its placement stays protected, so that it starts when a spare is back.
    private func missingSpare(of machine: VirtualMachine) -> Message? {
        let now: SpareSearch = SpareSearch(nowFor: machine, state)
        guard !now.succeeds(in: state) else { return nil }
        let search = SpareSearch(for: machine, state)
        if search.succeeds(in: state) { return Message.spareServerUnready(reason: now.firstRefusal(in: state)) }
        if !machine.requirements.devices.isEmpty, !DeviceReach(of: machine, state).hasSpare(mustWork: true) {
            return Message.spareDeviceMissing(devices: machine.requirements.devices)
        }
        let reason = search.firstRefusal(in: state)
        return Message.spareServerMissing(vm: machine.name, reason: reason, preferred: !machine.preferredServers.isEmpty)
    }

    /// The reason why a machine is not protected. For a machine that is off: why it would not be. Nil if there is none.
    package func obstacle(to machine: VirtualMachine) -> Message? {
        switch machine.placement.map({ ($0.protection, $0.server) }) {
        case (.on, _)?: missingSpare(of: machine)
        case (.wanted, let server)?: .protectionAwaited(server: state.directory[server].name)
        case (.off, _)?, nil: machine.protection == .off ? .protectionIsOff(vm: machine.name) : missingCondition(of: machine)
        }
    }

    private func missingCondition(of machine: VirtualMachine, except skipped: (String) -> Bool = { _ in false }) -> Message? {
        if let obstacle = obstacleOfPool { return obstacle }
        if let path = unsharedDisk(of: machine, except: skipped) { return .diskPreventsProtection(path: path) }
        if let obstacle = obstacleOfDevices(to: machine) { return obstacle }
        return machine.placement.flatMap { state.servers[$0.server] }.flatMap(obstacle(on:))
    }

    /// The path of the first disk that no two servers share.
    func unsharedDisk(of machine: VirtualMachine, except skipped: (String) -> Bool = { _ in false }) -> String? {
        let home = (machine.placement?.server ?? machine.lastServer).flatMap { state.servers[$0]?.facts }
        return machine.openDisks.map(\.path).first { !skipped($0) && !isShared($0, with: home) }
    }

    private func isShared(_ path: String, with home: ServerFacts?) -> Bool {
        if let volume = state.volumes.at(path) { return state.repositories[volume.repository].map(isShared) ?? false }
        let disks = DiskSituation(folders: state.storage.folders(around: [path]))
        let wanted = home.flatMap { disks.storage(of: path, on: $0) }
        var seen: Set<DiskStorage> = []
        for server in state.servers.values where server.roles.contains(.virtualMachine) {
            guard let storage = disks.storage(of: path, on: server.facts), storage != .local, storage == wanted ?? storage else { continue }
            if !seen.insert(storage).inserted { return true }
        }
        return false
    }

    func isShared(_ repository: Repository) -> Bool {
        state.servers.values.lazy.filter { $0.roles.contains(.virtualMachine) && $0.sees(repository.place.identity) }.prefix(2).count == 2
    }

    /// Whether a disk at this path has the slots, also under another name of their device.
    private func reaches(_ slots: SlotPlace, _ path: String) -> Bool {
        guard case .device(_, let identity) = slots else { return StoragePath.normalized(path) == slots.path }
        let names = state.activeServers.flatMap { $0.facts?.storageRoots ?? [] }.filter { $0.identity == identity }.map(\.path)
        return ([slots.path] + names).contains { StoragePath.isAt(path, orBelow: $0) }
    }

    /// Refuses the removal of a server that a machine with `--protect on` needs, also while that machine is off.
    func approveRemoval(of server: Server) throws(Refused) {
        // Such a server protects nothing any more, and must make way for its replacement.
        let isGone = server.death != nil || server.mustJoinAgain || server.boot == nil
        guard isAvailable, !isGone else { return }
        var later = state
        var context = state.context
        later.serverTable.remove(server, &context)
        later.endChoice(ofVoter: server.id, isDead: false)
        let lacksVoters = !later.protection.isAvailable
        var names: [String] = []
        for stored in state.machines.stored where stored.machine.protection == .on {
            if lacksVoters || losesSpare(stored.machine, in: later) { names.append(stored.machine.name.text) }
        }
        names.sort()
        guard let first = names.first else { return }
        let vms = Message.naming(names)
        let isSilent = !state.directory[server.id].isHeard
        throw Refused(
            .protectionUnavailable, .serverProtectsMachines(server: server.name, vms: vms, vm: first, voters: lacksVoters, silent: isSilent)
        )
    }

    private func losesSpare(_ machine: VirtualMachine, in later: PoolState) -> Bool {
        if later.protection.unsharedDisk(of: machine) != nil, unsharedDisk(of: machine) == nil { return true }
        // Without devices, the reach is the servers that the machine may use.
        let isRestricted = !machine.requirements.devices.isEmpty || !machine.preferredServers.isEmpty
        if isRestricted, DeviceReach(of: machine, later).isWorse(than: DeviceReach(of: machine, state)) { return true }
        let search = SpareSearch(for: machine, state)
        return !search.succeeds(in: later) && search.succeeds(in: state)
    }

    /// Refuses a new or changed machine that must be protected and cannot be, or that would write over the slots.
    ///
    /// - Parameter volumes: the volumes that are created with the machine.
    func check(_ machine: VirtualMachine, replacing former: VirtualMachine?, creating volumes: [VolumeDefinition] = []) throws(Refused) {
        let added = machine.requirements.disks.added(to: former?.requirements.disks ?? []).map(\.path)
        if let slots = state.settings.availability.slots, added.contains(where: { reaches(slots, $0) }) {
            throw Refused(.invalidValue, .slotsAreNoDisk(path: slots.path))
        }
        guard machine.protection == .on else { return }
        let before = former?.requirements
        let hasChanged = machine.requirements.devices != before?.devices || machine.requirements.endActions != before?.endActions
        if hasChanged, let reason = obstacleOfDevices(to: machine) {
            throw Refused(.protectionUnavailable, .protectionRefused(vm: machine.name, reason: reason))
        }
        if let former, machine.preferredServers != former.preferredServers,
            DeviceReach(of: machine, state).isWorse(than: DeviceReach(of: former, state))
        {
            if machine.requirements.devices.isEmpty {
                let lack = Message.spareServerMissing(vm: machine.name, preferred: true)
                throw Refused(.protectionUnavailable, .protectionRefused(vm: machine.name, reason: lack))
            }
            throw Refused(.protectionUnavailable, .preferredServersLackDevices(vm: machine.name, devices: machine.requirements.devices))
        }
        let repositories = volumes.compactMap { state.repository($0.repository) }.filter(isShared)
        let isNew = { (path: String) in repositories.contains { path.hasPrefix($0.place.path(of: "")) } }
        let reason: Message? =
            if former?.protection == .on {
                unsharedDisk(of: machine) { !added.contains($0) }.map { .diskPreventsProtection(path: $0) }
            } else if former?.placement?.protection == .on, added.isEmpty {
                nil
            } else {
                missingCondition(of: machine, except: isNew)
            }
        if let reason { throw Refused(.protectionUnavailable, .protectionRefused(vm: machine.name, reason: reason)) }
    }
}
