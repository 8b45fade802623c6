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
            throw Refused(.serverNotFound, "The requested server is not in the pool. `ovm server ls` lists the servers.")
        }
        return server
    }

    /// Returns the server if `session` is its current session and open. Reports from any other session are refused.
    func server(_ id: ServerID, in session: SessionNumber) throws(Refused) -> Server {
        let server = try activeServer(id)
        guard server.session == session, server.isSessionOpen else {
            throw Refused(
                .staleSession,
                "Server \(server.name) sent a report from an earlier connection to the pool. The report was ignored. No action is needed.")
        }
        return server
    }

    // MARK: Sessions

    mutating func openSession(_ hello: ServerHello, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        var server = try activeServer(hello.server)
        guard server.storage == hello.storage, !server.mustJoinAgain else {
            throw Refused(
                .serverStorageChanged,
                """
                Server \(server.name) no longer has the data directory with which it joined the pool. Remove the server from the pool, \
                then join it again.
                """)
        }
        guard server.mayRun(on: hello.hardware) else {
            throw Refused(.serverHardwareChanged, server.refusal(ofHardware: hello.hardware))
        }
        if server.run == hello.run, server.session == hello.session, server.isSessionOpen { return .none }
        guard death(ofBoot: hello.boot) == nil else { throw Refused(.serverDeclaredDead, server.refusalOfDeadBoot) }
        // The agent was replaced by an older one while the format was raised. It ends when it applies that entry.
        guard hello.formatVersion >= formatVersion else { throw Self.unsupported(format: formatVersion, by: [server]) }
        guard hello.session == server.session.next else {
            throw Refused(
                .staleSession,
                """
                The agent of server \(server.name) tried to connect with outdated pool data. The agent will try again. No action is needed.
                """)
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
            with: server, event: "\(wasBooted ? "rebooted" : "restarted its agent") during the migration", wasBooted: wasBooted, entry)
        let isBoundNow = server.hardware == nil && hello.hardware != nil
        server.hardware = server.hardware ?? hello.hardware
        server.facts = hello.facts
        server.formatVersion = hello.formatVersion
        server.agentVersion = hello.agentVersion
        if let new = hello.addresses, new != ServerAddresses(peer: server.peerAddress, query: server.apiAddress) {
            (server.peerAddress, server.apiAddress, membersChangedAt) = (new.peer, new.query, appliedIndex)
            note(entry, .server, server.name.text, .serverFacts, "Server \(server.name) has moved to \(new.peer) and \(new.query).")
        }
        server.isReachable = true
        server.changedAt = appliedIndex
        servers[server.id] = server
        requests[server.id] = RequestHistory()
        let subject = wasBooted ? "Server \(server.name) has rebooted. Its agent" : "The agent of server \(server.name)"
        note(entry, .server, server.name.text, .sessionOpened, "\(subject) has connected to the pool.")
        if isBoundNow, let hardware = server.hardware {
            note(
                entry, .server, server.name.text, .serverHardwareBound,
                """
                The pool has recorded the hardware UUID of server \(server.name) (\(hardware)). It will refuse any other computer that \
                claims to be \(server.name).
                """)
        }
        // A new boot proves that all domains of the former boot are gone.
        if wasBooted { endPlacements(on: server.id, "was powered off or rebooted", formerFacts: formerFacts, entry) }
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
        endMigrations(with: server, event: "aborted the migration, because its agent was stopped", wasBooted: false, entry)
        servers[id]?.isSessionOpen = false
        servers[id]?.changedAt = appliedIndex
        note(
            entry, .server, server.name.text, .sessionReleased,
            "The agent of server \(server.name) was stopped. The server's virtual machines keep running.")
        for machine in machines(on: id).compactMap({ machines[$0] }) { commit(machine.taskInterrupted(directory), entry) }
        moveJobs(from: id, entry)
        return .none
    }

    mutating func blockSession(
        _ id: ServerID, _ session: SessionNumber, _ blockedReason: String, _ entry: PoolEntry
    ) throws(Refused) -> CommandResult {
        let server = try activeServer(id)
        guard server.session == session else {
            throw Refused(
                .staleSession,
                """
                Server \(server.name) sent a report from an earlier connection to the pool. The report was ignored. No action is \
                needed.
                """)
        }
        let blockedReason = PoolLimits.bounded(blockedReason)
        guard server.isSessionOpen || server.blockedReason != blockedReason else { return .none }
        if server.isSessionOpen { endMigrations(with: server, event: "restarted its agent during the migration", wasBooted: false, entry) }
        servers[id]?.isSessionOpen = false
        servers[id]?.blockedReason = blockedReason
        servers[id]?.isReachable = true
        servers[id]?.changedAt = appliedIndex
        note(
            entry, .server, server.name.text, .sessionBlocked,
            "The pool cannot use server \(server.name) for now. \(blockedReason)")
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
                """
                The server has too many devices, or a device with a very long name. The limits are \(PoolLimits.cards) network cards, \
                \(PoolLimits.bridges) bridges, \(PoolLimits.storageRoots) storage roots, and \(PoolLimits.factBytes) bytes for a name. \
                Remove or rename some devices on the server.
                """)
        }
        guard facts.failedChecks.isWellFormed else {
            throw Refused(
                .invalidValue, "The server reports too many failed checks, or one with an invalid code. Report this as a bug in ovm.")
        }
        guard facts.listedBytes <= PoolLimits.factsBytes else {
            throw Refused(
                .invalidValue,
                """
                The names of the server's network cards, bridges and storage roots are \(facts.listedBytes) bytes long in total, but the \
                limit is \(PoolLimits.factsBytes). Use fewer or shorter names on the server.
                """)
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
        note(entry, .server, server.name.text, .serverReachable, "Server \(server.name) is reachable again.")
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
        if server.isReachable { note(entry, .server, server.name.text, .serverLost, "Server \(server.name) is unreachable.") }
        endMigrations(to: server, event: "became unreachable", entry)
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
                ? "Server \(server.name) is in maintenance and accepts no new virtual machines. \(whoIsLeft(on: id))"
                : "Server \(server.name) is out of maintenance and can start virtual machines again.")
        assignWaitingJobs()
        return .none
    }

    /// The names of the first ten machines on a server, as a sentence.
    private func whoIsLeft(on server: ServerID) -> String {
        let names = machines(on: server).compactMap { machines[$0]?.name }.sorted().map(\.text)
        guard !names.isEmpty else { return "No virtual machine is left on the server." }
        let rest = names.count > 10 ? " and \(names.count - 10) more" : ""
        return "These virtual machines are still on the server: \(names.prefix(10).joined(separator: ", "))\(rest)."
    }

    mutating func remove(_ id: ServerID, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        let server = try activeServer(id)
        let view = directory[id]
        let bound = machines(on: id)
        guard bound.isEmpty else {
            let names = bound.prefix(5).compactMap { machines[$0]?.name.text }
            let first = names.first ?? "NAME"
            let advice = "Migrate or stop each machine first: `ovm vm migrate \(first)` or `ovm vm stop \(first)`."
            throw Refused(
                .serverInUse,
                """
                Server \(server.name) cannot be removed, because it still has \
                \(bound.count == 1 ? "1 virtual machine" : "\(bound.count) virtual machines"): \
                \(names.joined(separator: ", "))\(bound.count > 5 ? " and \(bound.count - 5) more" : ""). \
                \(view.isHeard ? advice : view.silenceAndRemedy)
                """)
        }
        if let unmanagedDomain = server.unmanagedDomains.first {
            let advice =
                view.isHeard
                ? "Run `xl shutdown \(unmanagedDomain.domain)` on that server, then try again." : view.silenceAndRemedyOfUnmanagedDomain
            throw Refused(
                .serverInUse,
                """
                Server \(server.name) cannot be removed, because virtual machine \(machines[unmanagedDomain.machine]?.name.text ?? "?") runs there \
                outside the pool's control, as domain \(unmanagedDomain.domain). \(advice)
                """)
        }
        try requireNoSavedStates(on: server)
        try requireNoMigrations(on: server)
        try requireNoJobs(on: server)
        guard activeServers.count > 1 else {
            throw Refused(.serverInUse, "The last server of a pool cannot be removed. First add another server with `ovm pool join`.")
        }
        // The pool does not wait for saved states that this server had to delete.
        leaveSavedStates(to: id, "was removed from the pool", entry)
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
        note(entry, .server, server.name.text, .serverRemoved, "Server \(server.name) was removed from the pool.")
        endChoice(ofVoter: id, "removed", entry)
        moveJobs(from: id, entry)
        return .none
    }
}
