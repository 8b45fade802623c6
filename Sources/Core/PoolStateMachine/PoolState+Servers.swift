import MachineLifecycle
import PoolModel

extension PoolState {
    /// Adds a new server under the next number.
    mutating func add(_ new: NewServer) -> ServerID {
        let id = ServerID(nextServer)
        nextServer += 1
        var server = Server(id: id, new)
        server.joinedAt = poolTime
        server.changedAt = appliedIndex
        servers[id] = server
        membersChangedAt = appliedIndex
        return id
    }

    func activeServer(_ id: ServerID) throws(Refused) -> Server {
        guard let server = servers[id], !server.isRemoved else {
            throw Refused(.serverNotFound, .serverIsGone)
        }
        return server
    }

    /// Returns the server if `session` is its current session and open. Reports from any other session are refused.
    func server(_ id: ServerID, in session: SessionNumber) throws(Refused) -> Server {
        let server = try activeServer(id)
        guard server.session == session, server.isSessionOpen else {
            throw Refused(.staleSession, .reportOfEarlierSession(server: server.name))
        }
        return server
    }

    // MARK: Sessions

    mutating func openSession(_ hello: ServerHello, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        var server = try activeServer(hello.server)
        guard server.storage == hello.storage, !server.mustJoinAgain else {
            throw Refused(.serverStorageChanged, .dataDirectoryChanged(server: server.name))
        }
        guard server.mayRun(on: hello.hardware) else {
            throw Refused(.serverHardwareChanged, server.refusal(ofHardware: hello.hardware))
        }
        if server.run == hello.run, server.session == hello.session, server.isSessionOpen { return .none }
        guard death(ofBoot: hello.boot) == nil else { throw Refused(.serverDeclaredDead, server.refusalOfDeadBoot) }
        // The agent was replaced by an older one while the format was raised. It ends when it applies that entry.
        guard hello.formatVersion >= formatVersion else { throw Self.unsupported(format: formatVersion, by: [server]) }
        guard hello.session == server.session.next else {
            throw Refused(.staleSession, .helloOutdated(server: server.name))
        }
        try checkFacts(hello.facts, agentVersion: hello.agentVersion)
        try checkUnmanagedDomains(hello.unmanagedDomains)
        if let addresses = hello.addresses { try check(addresses) }
        let former = overcommittedMemory(on: server.id)
        let formerFacts = server.facts
        let wasBooted = server.boot != nil && server.boot != hello.boot
        server.session = hello.session
        server.isSessionOpen = true
        server.blockedReason = nil
        server.death = nil
        server.boot = hello.boot
        server.run = hello.run
        endMigrations(
            with: server, event: wasBooted ? .rebootedDuringMigration : .restartedAgentDuringMigration, wasBooted: wasBooted, entry)
        let isBoundNow = server.hardware == nil && hello.hardware != nil
        server.hardware = server.hardware ?? hello.hardware
        server.facts = hello.facts
        server.formatVersion = hello.formatVersion
        server.agentVersion = hello.agentVersion
        if let new = hello.addresses, new != ServerAddresses(peer: server.peerAddress, query: server.apiAddress) {
            (server.peerAddress, server.apiAddress, membersChangedAt) = (new.peer, new.query, appliedIndex)
            note(
                entry, .server, server.name.text, .serverFacts,
                .serverMoved(server: server.name, peerAddress: new.peer, apiAddress: new.query))
        }
        server.isReachable = true
        server.changedAt = appliedIndex
        servers[server.id] = server
        requests[server.id] = RequestHistory()
        note(entry, .server, server.name.text, .sessionOpened, .agentConnected(wasBooted: wasBooted, server: server.name))
        if isBoundNow, let hardware = server.hardware {
            note(entry, .server, server.name.text, .serverHardwareBound, .hardwareRecorded(server: server.name, hardware: hardware))
        }
        // A new boot proves that all domains of the former boot are gone.
        if wasBooted { endPlacements(on: server.id, .wasPoweredOff, formerFacts: formerFacts, entry) }
        // In the same boot, the unmanaged domains of the former session may still exist. The new session reports all of them soon.
        setUnmanagedDomains(
            of: server.id, to: wasBooted ? hello.unmanagedDomains : Self.merged(server.unmanagedDomains, hello.unmanagedDomains), entry)
        if overcommittedMemory(on: server.id) != former { noteFacts(of: server, hello.facts, former, entry) }
        beginWaitingTasks(on: server, entry)
        continueJobs(of: server.id)
        assignWaitingJobs()
        return .none
    }

    mutating func release(_ id: ServerID, _ session: SessionNumber, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        let server = try self.server(id, in: session)
        endMigrations(with: server, event: .abortedMigration, wasBooted: false, entry)
        servers[id]?.isSessionOpen = false
        servers[id]?.changedAt = appliedIndex
        note(entry, .server, server.name.text, .sessionReleased, .agentWasStopped(server: server.name))
        for machine in machines(on: id).compactMap({ machines[$0] }) { commit(machine.taskInterrupted(directory), entry) }
        moveJobs(from: id, entry)
        return .none
    }

    mutating func blockSession(
        _ id: ServerID, _ session: SessionNumber, _ blockedReason: Message, _ entry: PoolEntry
    ) throws(Refused) -> CommandResult {
        let server = try activeServer(id)
        guard server.session == session else {
            throw Refused(.staleSession, .reportOfEarlierSession(server: server.name))
        }
        let blockedReason = blockedReason.bounded
        guard server.isSessionOpen || server.blockedReason != blockedReason else { return .none }
        if server.isSessionOpen { endMigrations(with: server, event: .restartedAgentDuringMigration, wasBooted: false, entry) }
        servers[id]?.isSessionOpen = false
        servers[id]?.blockedReason = blockedReason
        servers[id]?.isReachable = true
        servers[id]?.changedAt = appliedIndex
        note(entry, .server, server.name.text, .sessionBlocked, .serverBlocked(server: server.name, cause: blockedReason))
        moveJobs(from: id, entry)
        return .none
    }

    mutating func changeFacts(
        _ id: ServerID, _ session: SessionNumber, _ facts: ServerFacts, _ entry: PoolEntry
    ) throws(Refused) -> CommandResult {
        let server = try self.server(id, in: session)
        guard server.facts != facts else { return .none }
        try checkFacts(facts)
        let former = overcommittedMemory(on: id)
        storeFacts(facts, of: id, entry)
        servers[id]?.changedAt = appliedIndex
        // The free space of a repository changes often, and has its own events.
        var others = server.facts
        others?.repositories = facts.repositories
        // The status of the pool shows the failed checks. An event about CPUs and memory would not explain them.
        others?.failedChecks = facts.failedChecks
        if others != facts { noteFacts(of: server, facts, former, entry) }
        assignWaitingJobs()
        return .none
    }

    /// Limits the facts that a server reports. All servers store them, and must not run out of memory.
    private func checkFacts(_ facts: ServerFacts, agentVersion: String = "") throws(Refused) {
        let names =
            facts.cards.map(\.name) + facts.bridges.flatMap { [$0.name] + $0.cards } + [facts.hypervisor, agentVersion]
            + facts.storageRoots.compactMap(\.identity)
        let paths = facts.storageRoots.map(\.path)
        guard
            facts.cards.count <= PoolLimits.cards, facts.bridges.count <= PoolLimits.bridges, paths.count <= PoolLimits.storageRoots,
            facts.bridges.allSatisfy({ $0.cards.count <= PoolLimits.cards }),
            names.allSatisfy({ $0.utf8.count <= PoolLimits.factBytes }), paths.allSatisfy({ $0.utf8.count <= PoolLimits.pathBytes }),
            facts.repositories.count <= PoolLimits.repositories
        else {
            throw Refused(
                .invalidValue,
                .tooManyServerDevices(
                    cards: PoolLimits.cards, bridges: PoolLimits.bridges, storageRoots: PoolLimits.storageRoots,
                    nameBytes: PoolLimits.factBytes))
        }
        guard facts.failedChecks.isWellFormed else {
            throw Refused(.invalidValue, .failedChecksInvalid)
        }
        guard facts.listedBytes <= PoolLimits.factsBytes else {
            throw Refused(.invalidValue, .factsTooLarge(bytes: facts.listedBytes, limit: PoolLimits.factsBytes))
        }
    }

    mutating func changeReachability(
        _ id: ServerID, _ session: SessionNumber, _ isReachable: Bool, _ entry: PoolEntry
    ) throws(Refused) -> CommandResult {
        // A blocked server has no open session, but it must not be declared dead while it answers.
        let blocked = servers[id].flatMap { $0.blockedReason != nil && $0.session == session ? $0 : nil }
        let server = if let blocked { blocked } else { try self.server(id, in: session) }
        guard server.isReachable != isReachable else { return .none }
        guard isReachable else {
            lose(server, entry)
            return .none
        }
        servers[id]?.isReachable = true
        servers[id]?.changedAt = appliedIndex
        note(entry, .server, server.name.text, .serverReachable, .serverIsReachable(server: server.name))
        guard server.isSessionOpen else { return .none }
        beginWaitingTasks(on: server, entry)
        explainJobs(of: id)
        assignWaitingJobs()
        return .none
    }

    /// Marks a server as unreachable. Its machines become Unknown.
    mutating func lose(_ server: Server, _ entry: PoolEntry) {
        servers[server.id]?.isReachable = false
        servers[server.id]?.changedAt = appliedIndex
        if server.isReachable { note(entry, .server, server.name.text, .serverLost, .serverIsUnreachable(server: server.name)) }
        endMigrations(to: server, event: .becameUnreachable, entry)
        for machine in machines(on: server.id).compactMap({ machines[$0] }) { commit(machine.serverLost(directory), entry) }
        explainJobs(of: server.id)
    }

    /// Begins the tasks that waited for the server. They can no longer be cancelled.
    private mutating func beginWaitingTasks(on server: Server, _ entry: PoolEntry) {
        for machine in machines(on: server.id).compactMap({ machines[$0] }) { commit(machine.serverHeard(directory), entry) }
    }

    // MARK: Operators' changes

    mutating func changeMaintenance(_ id: ServerID, _ isOn: Bool, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        let server = try activeServer(id)
        guard server.isInMaintenance != isOn else { return .none }
        servers[id]?.isInMaintenance = isOn
        servers[id]?.changedAt = appliedIndex
        note(
            entry, .server, server.name.text, isOn ? .maintenanceOn : .maintenanceOff,
            isOn
                ? .maintenanceBegan(server: server.name, machines: whoIsLeft(on: id))
                : .maintenanceEnded(server: server.name))
        assignWaitingJobs()
        return .none
    }

    /// The names of the first ten machines on a server, as a sentence.
    private func whoIsLeft(on server: ServerID) -> Message {
        let names = machines(on: server).compactMap { machines[$0]?.name }.sorted().map(\.text)
        guard !names.isEmpty else { return .noMachineLeft }

        return .machinesLeft(vms: Array(names.prefix(10)), rest: max(0, names.count - 10))
    }

    mutating func remove(_ id: ServerID, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        let server = try activeServer(id)
        let view = directory[id]
        let bound = machines(on: id)
        guard bound.isEmpty else {
            let names = bound.prefix(5).compactMap { machines[$0]?.name.text }
            let first = names.first ?? "NAME"
            let advice = Message.migrateOrStopFirst(vm: first)
            throw Refused(
                .serverInUse,
                .serverHasMachines(
                    server: server.name, count: bound.count, vms: names, rest: max(0, bound.count - 5),
                    remedy: view.isHeard ? advice : view.silenceAndRemedy))
        }
        if let unmanagedDomain = server.unmanagedDomains.first {
            let advice =
                view.isHeard
                ? .shutDownUnmanagedDomain(domain: unmanagedDomain.domain) : view.silenceAndRemedyOfUnmanagedDomain
            throw Refused(
                .serverInUse,
                .serverHasUnmanagedDomain(
                    server: server.name, vm: machines[unmanagedDomain.machine]?.name.text ?? "?", domain: unmanagedDomain.domain,
                    remedy: advice))
        }
        try requireNoSavedStates(on: server)
        try requireNoMigrations(on: server)
        try requireNoJobs(on: server)
        guard activeServers.count > 1 else {
            throw Refused(.serverInUse, .lastServer)
        }
        // The pool does not wait for saved states that this server had to delete.
        leaveSavedStates(to: id, .wasRemovedFromPool, entry)
        forgetLeftovers(on: server, entry)
        servers[id]?.isRemoved = true
        membersChangedAt = appliedIndex
        // The removed server has the authority's key. It could issue certificates that browsers and joining servers accept.
        authority.wantedSince = appliedIndex
        servers[id]?.isSessionOpen = false
        servers[id]?.blockedReason = nil
        servers[id]?.facts = nil
        servers[id]?.changedAt = appliedIndex
        requests[id] = nil
        for var machine in machines.values where machine.preferredServers.contains(id) {
            // A removed server stays listed if it was a machine's only preferred one. Otherwise the machine could suddenly run on any
            // server.
            let others = machine.preferredServers.filter { $0 != id }
            if !others.isEmpty { machine.preferredServers = others }
            store(machine)
        }
        note(entry, .server, server.name.text, .serverRemoved, .serverWasRemoved(server: server.name))
        endChoice(ofVoter: id, isDead: false, entry)
        moveJobs(from: id, entry)
        return .none
    }
}
