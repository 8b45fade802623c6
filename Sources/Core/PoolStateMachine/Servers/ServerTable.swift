import MachineLifecycle
import PoolModel

/// The servers of the pool with their sessions, including removed servers.
struct ServerTable: Sendable {
    private(set) var all: [ServerID: Server] = [:]
    private(set) var nextNumber: UInt64 = 1
    /// The index at which a server last joined, moved, was renamed or was removed. Clients compare it with that of their own list.
    private(set) var membersChangedAt = LogIndex.zero
    /// The servers that have an unmanaged domain of a machine, by number.
    private(set) var unmanagedDomainServers: [VirtualMachineID: [ServerID]] = [:]
    /// False only in a copy for readers, while there is no master.
    private(set) var hasMaster = true
    /// True only in such a copy.
    private(set) var hasUnreportedFreeze = false

    init() {}

    init(restoring parts: PoolStateParts) throws(PoolStateRestoringError) {
        (nextNumber, membersChangedAt) = (parts.nextServer, parts.membersChangedAt)
        for server in parts.servers {
            guard all[server.id] == nil, server.id.number < nextNumber else {
                throw PoolStateRestoringError(message: "Record \(server.id) in the list of servers is invalid or appears twice.")
            }
            all[server.id] = server
            index(server.unmanagedDomains, on: server.id)
        }
    }

    subscript(id: ServerID) -> Server? { all[id] }

    var directory: ServerDirectory { ServerDirectory(all, hasMaster: hasMaster) }

    private mutating func change(_ id: ServerID, at index: LogIndex, _ body: (inout Server) -> Void) {
        guard var server = all[id] else { return }
        body(&server)
        server.changedAt = index
        all[id] = server
    }

    // MARK: Members

    /// Adds a new server under the next number.
    mutating func add(_ new: NewServer, _ context: ApplyContext) -> ServerID {
        let id = ServerID(nextNumber)
        nextNumber += 1
        var server = Server(id: id, new)
        server.joinedAt = context.time
        server.changedAt = context.index
        all[id] = server
        membersChangedAt = context.index
        return id
    }

    /// - Returns: the former name; nil if the server has this name already.
    mutating func rename(_ id: ServerID, to name: ServerName, _ context: inout ApplyContext) throws(Refused) -> ServerName? {
        let former = try activeServer(id).name
        guard name != former else { return nil }
        guard server(named: name) == nil else { throw Refused(.serverNameTaken, .serverNameInUse(server: name)) }
        change(id, at: context.index) { ($0.name, $0.blockedReason) = (name, $0.blockedReason?.renaming(former, to: name)) }
        membersChangedAt = context.index
        // The event is added under both names, because people search for either.
        for object in [former, name] { context.note(.server, object.text, .serverRenamed, .serverRenamed(former: former, server: name)) }
        return former
    }

    /// - Returns: whether the server has changed.
    mutating func changeMaintenance(_ id: ServerID, _ isOn: Bool, _ machines: MachineTable, _ context: inout ApplyContext) -> Bool {
        guard let server = all[id], server.isInMaintenance != isOn else { return false }
        if isOn { all[id]?.maintenance.evacuated = [] }
        all[id]?.isInMaintenance = isOn
        all[id]?.changedAt = context.index
        context.note(
            .server, server.name.text, isOn ? .maintenanceOn : .maintenanceOff,
            isOn
                ? .maintenanceBegan(server: server.name, machines: whoIsLeft(on: id, machines))
                : .maintenanceEnded(server: server.name))
        return true
    }

    mutating func changeMaintenance(of id: ServerID, at index: LogIndex, _ body: (inout ServerMaintenance) -> Void) {
        guard var maintenance = all[id]?.maintenance else { return }
        body(&maintenance)
        if maintenance != all[id]?.maintenance { change(id, at: index) { $0.maintenance = maintenance } }
    }

    /// The names of the first ten machines on a server, as a sentence.
    private func whoIsLeft(on server: ServerID, _ machines: MachineTable) -> Message {
        let names = machines.on(server).compactMap { machines[$0]?.name }.sorted().map(\.text)
        guard !names.isEmpty else { return .noMachineLeft }

        return .machinesLeft(vms: Array(names.prefix(10)), rest: max(0, names.count - 10))
    }

    /// Closes the session of a server that an operator has declared dead.
    ///
    /// - Returns: the server as it was before. Nil if it was dead already.
    mutating func declareDead(_ id: ServerID, _ session: SessionNumber, _ machines: MachineTable, _ context: inout ApplyContext)
        throws(Refused) -> Server?
    {
        let server = try activeServer(id)
        guard server.session == session || session == .none, let boot = server.boot else {
            throw Refused(.staleSession, .agentReconnected(server: server.name))
        }
        guard server.death == nil else { return nil }
        guard directory[id].isHeard || session != .none && (server.blockedReason == nil || !server.isReachable) else {
            throw Refused(.serverAlive, .agentStillAnswers(server: server.name))
        }
        guard !directory[id].isHeard else {
            throw Refused(.serverAlive, .serverWasJustReachable(server: server.name))
        }
        change(id, at: context.index) {
            $0.death = DeathDeclaration(boot: boot, ended: machines.placements(on: id))
            ($0.isSessionOpen, $0.blockedReason) = (false, nil)
            ($0.lease.order, $0.lease.renewal) = (nil, nil)
        }
        context.note(
            .server, server.name.text, .serverDeclaredDead, .serverWasDeclaredDead(server: server.name, count: machines.on(id).count))
        return server
    }

    /// Marks a server that must join again, because `ovm pool recover` has left it out.
    mutating func leaveOut(_ id: ServerID) {
        all[id]?.leaveOut()
        all[id]?.blockedReason = nil
    }

    mutating func remove(_ server: Server, _ context: inout ApplyContext) {
        change(server.id, at: context.index) {
            $0.isRemoved = true
            $0.isSessionOpen = false
            $0.blockedReason = nil
            $0.facts = nil
        }
        membersChangedAt = context.index
        context.note(.server, server.name.text, .serverRemoved, .serverWasRemoved(server: server.name))
    }

    // MARK: Sessions

    /// Opens the session of a HELLO that `admit` has accepted.
    mutating func open(_ hello: ServerHello, of former: Server, wasBooted: Bool, _ context: inout ApplyContext) -> Server {
        var server = former
        server.session = hello.session
        server.isSessionOpen = true
        server.blockedReason = nil
        server.death = nil
        server.lease.fence = nil
        server.lease.order = nil
        // The holder outlives its agent, and still lives by its copy of the slots.
        if wasBooted || server.lease.renewal != .otherStorage { server.lease.renewal = nil }
        if wasBooted { server.lease.holder = HolderReport() }
        server.boot = hello.boot
        server.run = hello.run
        (server.maintenance.isShuttingDown, server.maintenance.isRebootOrdered) = (false, false)
        if wasBooted { server.maintenance.rebootReasons = [] }
        let isBoundNow = server.hardware == nil && hello.hardware != nil
        server.hardware = server.hardware ?? hello.hardware
        server.facts = hello.facts
        server.formatVersion = hello.formatVersion
        server.agentVersion = hello.agentVersion
        if let new = hello.addresses, new != ServerAddresses(peer: server.peerAddress, query: server.apiAddress) {
            server.peerAddress = new.peer
            server.apiAddress = new.query
            membersChangedAt = context.index
            context.note(
                .server, server.name.text, .serverFacts,
                .serverMoved(server: server.name, peerAddress: new.peer, apiAddress: new.query))
        }
        server.isReachable = true
        server.changedAt = context.index
        all[server.id] = server
        context.note(.server, server.name.text, .sessionOpened, .agentConnected(wasBooted: wasBooted, server: server.name))
        if isBoundNow, let hardware = server.hardware {
            context.note(.server, server.name.text, .serverHardwareBound, .hardwareRecorded(server: server.name, hardware: hardware))
        }
        return server
    }

    mutating func release(_ server: Server, _ context: inout ApplyContext) {
        change(server.id, at: context.index) { $0.isSessionOpen = false }
        context.note(.server, server.name.text, .sessionReleased, .agentWasStopped(server: server.name))
    }

    mutating func block(_ server: Server, because cause: Message, _ context: inout ApplyContext) {
        change(server.id, at: context.index) {
            $0.isSessionOpen = false
            $0.blockedReason = cause
            $0.isReachable = true
        }
        context.note(.server, server.name.text, .sessionBlocked, .serverBlocked(server: server.name, cause: cause))
    }

    mutating func changeLease(of id: ServerID, at index: LogIndex, _ body: (inout ServerLease) -> Void) {
        change(id, at: index) { body(&$0.lease) }
    }

    /// Closes the session, and uses up the next number. So only an agent that knows of the fence can open a session.
    mutating func fence(_ id: ServerID, _ fence: ServerFence, at index: LogIndex) {
        change(id, at: index) {
            $0.session = fence.session.next
            $0.isSessionOpen = false
            $0.isReachable = false
            $0.blockedReason = nil
            $0.lease.fence = fence
            $0.lease.order = nil
            $0.lease.renewal = nil
            $0.lease.holder = HolderReport(freezeCount: $0.lease.holder.freezeCount)
        }
    }

    mutating func store(_ facts: ServerFacts, of id: ServerID, at index: LogIndex) { change(id, at: index) { $0.facts = facts } }

    mutating func store(_ copies: [OldCopy], of id: ServerID, at index: LogIndex) { change(id, at: index) { $0.oldCopies = copies } }

    mutating func setReachable(_ isReachable: Bool, _ server: Server, _ context: inout ApplyContext) {
        change(server.id, at: context.index) { $0.isReachable = isReachable }
        if isReachable {
            context.note(.server, server.name.text, .serverReachable, .serverIsReachable(server: server.name))
        } else if server.isReachable {
            context.note(.server, server.name.text, .serverLost, .serverIsUnreachable(server: server.name))
        }
    }

    /// Changes a copy for readers, while there is no master.
    mutating func showWithoutMaster(silent: [ServerID]) {
        hasMaster = false
        for server in silent { all[server]?.isReachable = false }
    }

    /// Changes a copy for readers, while there is no master.
    mutating func show(_ own: OwnSight) {
        all[own.server]?.lease.holder.isFrozen = own.isFrozen
        hasUnreportedFreeze = own.freezeCount > all[own.server]?.lease.holder.freezeCount ?? 0
        if hasUnreportedFreeze { all[own.server]?.lease.holder.freezeCount = own.freezeCount }
    }

    // MARK: Unmanaged domains

    /// - Returns: the machines whose unmanaged domains have changed.
    /// - Precondition: `said` is in order.
    mutating func setUnmanagedDomains(of id: ServerID, to said: [UnmanagedDomain], _ machines: MachineTable, _ context: inout ApplyContext)
        -> [VirtualMachineID]
    {
        guard let former = all[id]?.unmanagedDomains else { return [] }
        // The server may not know the newest entries yet. So this drops deleted machines, and domains that a placement asks for.
        let unmanagedDomains = said.filter { unmanagedDomain in
            guard let machine = machines[unmanagedDomain.machine] else { return false }
            return machine.placement?.server != id || unmanagedDomain.epoch == nil || unmanagedDomain.epoch != machine.placement?.epoch
        }
        guard unmanagedDomains != former else { return [] }
        all[id]?.unmanagedDomains = unmanagedDomains
        all[id]?.changedAt = context.index
        for unmanagedDomain in former { unindex(unmanagedDomain, on: id) }
        index(unmanagedDomains, on: id)
        let (seen, left) = (Set(unmanagedDomains.map(\.machine)), Set(former.map(\.machine)))
        let (gone, changed) = (former.filter { !seen.contains($0.machine) }, unmanagedDomains.filter { !former.contains($0) })
        for unmanagedDomain in gone { noteGone(unmanagedDomain, on: id, machines, &context) }
        for unmanagedDomain in changed where !left.contains(unmanagedDomain.machine) {
            noteSeen(unmanagedDomain, on: id, machines, &context)
        }
        return (gone + changed).map(\.machine)
    }

    private mutating func index(_ unmanagedDomains: [UnmanagedDomain], on server: ServerID) {
        for unmanagedDomain in unmanagedDomains {
            let known = unmanagedDomainServers[unmanagedDomain.machine] ?? []
            unmanagedDomainServers[unmanagedDomain.machine] = (known + [server]).sorted()
        }
    }

    private mutating func unindex(_ unmanagedDomain: UnmanagedDomain, on server: ServerID) {
        let left = (unmanagedDomainServers[unmanagedDomain.machine] ?? []).filter { $0 != server }
        unmanagedDomainServers[unmanagedDomain.machine] = left.isEmpty ? nil : left
    }

    private func noteSeen(_ unmanagedDomain: UnmanagedDomain, on id: ServerID, _ machines: MachineTable, _ context: inout ApplyContext) {
        guard let machine = machines[unmanagedDomain.machine], let server = all[id] else { return }
        guard let placement = machine.placement else {
            context.note(
                machine, .unmanagedFound,
                .unmanagedDomainWasFound(vm: machine.name, domain: unmanagedDomain.domain, server: server.name))
            return
        }
        let place = all[placement.server]?.name.text ?? placement.server.description
        context.note(
            machine, .duplicateFound,
            .machineExistsTwice(vm: machine.name, poolServer: place, domain: unmanagedDomain.domain, server: server.name))
    }

    private func noteGone(_ unmanagedDomain: UnmanagedDomain, on id: ServerID, _ machines: MachineTable, _ context: inout ApplyContext) {
        guard let machine = machines[unmanagedDomain.machine], let server = all[id] else { return }
        let end = Message.unmanagedCopyStopped(vm: machine.name, domain: unmanagedDomain.domain, server: server.name)
        let isStartable = unmanagedDomainServers[unmanagedDomain.machine] == nil && machine.placement == nil
        context.note(
            machine, .unmanagedGone,
            isStartable ? .sequence([end, .startNoLongerPrevented(vm: machine.name)]) : end)
    }
}
