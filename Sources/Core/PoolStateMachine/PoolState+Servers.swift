import MachineLifecycle
import Placement
import PoolModel

// The commands about a server that also change its machines, its storage jobs or the pool.
extension PoolState {
    // MARK: Sessions

    mutating func openSession(_ hello: ServerHello) throws(Refused) -> CommandResult {
        guard let former = try serverTable.admit(hello, formatVersion: formatVersion) else { return .none }
        let missing = overcommittedMemory(on: former.id)
        let wasBooted = former.boot != nil && former.boot != hello.boot
        let event: Message = wasBooted ? .rebootedDuringMigration : .restartedAgentDuringMigration
        machines.endMigrations(with: former, event: event, wasBooted: wasBooted, serverTable, &context)
        let server = serverTable.open(hello, of: former, wasBooted: wasBooted, &context)
        ledger.beginSession(of: server.id)
        // A new boot proves that all domains of the former boot are gone.
        if wasBooted { machines.endPlacements(on: server.id, .wasPoweredOff, formerFacts: former.facts, serverTable, &context) }
        if wasBooted { storage.endLocks(of: server.id) }
        noteProcessors(in: hello.facts, of: former)
        // In the same boot, the unmanaged domains of the former session may still exist. The new session reports all of them soon.
        setUnmanagedDomains(
            of: server.id, to: wasBooted ? hello.unmanagedDomains : ServerTable.merged(server.unmanagedDomains, hello.unmanagedDomains))
        if overcommittedMemory(on: server.id) != missing { noteFacts(of: server, hello.facts, missing) }
        beginWaitingTasks(on: server)
        storage.continueJobs(of: server.id, surroundings, &context)
        storage.assignWaitingJobs(surroundings, &context)
        return .none
    }

    mutating func release(_ id: ServerID, _ session: SessionNumber) throws(Refused) -> CommandResult {
        let server = try serverTable.server(id, in: session)
        machines.endMigrations(with: server, event: .abortedMigration, wasBooted: false, serverTable, &context)
        serverTable.release(server, &context)
        LeaseCommands.release(server, &self)
        let endsGuests: Bool = server.maintenance.isShuttingDown && context.decides(by: .shutdownEndsGuests)
        machines.commit(on: id, &context) { [directory] in endsGuests ? $0.serverWentDown(directory) : $0.taskInterrupted(directory) }
        storage.moveJobs(from: id, surroundings, &context)
        return .none
    }

    mutating func blockSession(_ id: ServerID, _ session: SessionNumber, _ blockedReason: Message) throws(Refused) -> CommandResult {
        let server = try serverTable.activeServer(id)
        guard server.session == session else { throw Refused(.staleSession, .reportOfEarlierSession(server: server.name)) }
        let blockedReason = blockedReason.bounded
        guard server.isSessionOpen || server.blockedReason != blockedReason else { return .none }
        if server.isSessionOpen {
            machines.endMigrations(with: server, event: .restartedAgentDuringMigration, wasBooted: false, serverTable, &context)
        }
        serverTable.block(server, because: blockedReason, &context)
        storage.moveJobs(from: id, surroundings, &context)
        return .none
    }

    mutating func changeFacts(_ id: ServerID, _ session: SessionNumber, _ facts: ServerFacts) throws(Refused) -> CommandResult {
        let server = try serverTable.server(id, in: session)
        guard server.facts != facts else { return .none }
        try serverTable.checkFacts(facts)
        let (missing, before) = (overcommittedMemory(on: id), serverTable)
        noteProcessors(in: facts, of: server)
        serverTable.store(facts, of: id, at: appliedIndex)
        storage.follow(facts, of: id, before: before, surroundings, &context)
        // The free space of a repository changes often, and has its own events.
        var others = server.facts
        others?.repositories = facts.repositories
        // The status of the pool shows the failed checks. An event about CPUs and memory would not explain them.
        others?.failedChecks = facts.failedChecks
        others?.connections = facts.connections
        others?.devices = facts.devices
        others?.chargesOverhead = facts.chargesOverhead
        // Networks have their own events.
        others?.tunnelKey = facts.tunnelKey
        others?.migrationAddress = facts.migrationAddress
        others = others?.offering(facts.bridges, except: facts.networkFaults)
        if others != facts { noteFacts(of: server, facts, missing) }
        storage.assignWaitingJobs(surroundings, &context)
        return .none
    }

    /// Adds an event with the server's resources. The event says whether they suffice for the reservations.
    ///
    /// - Parameter former: the missing memory before the change.
    private mutating func noteFacts(of server: Server, _ facts: ServerFacts, _ former: Mebibytes) {
        let reserved = reservations(on: server.id)
        let missing = overcommittedMemory(on: server.id)
        var parts = [Message.serverReportsFacts(server: server.name, processors: facts.processors, memory: facts.capacity) as Message]
        if missing > .zero {
            parts.append(.memoryOvercommitted(memory: reserved.memory(on: facts), missing: missing))
        } else if former > .zero {
            parts.append(.memorySufficient)
        }
        if let time = facts.slowWriteTime {
            parts.append(.slowWrites(milliseconds: time.wholeNanoseconds / 1_000_000))
        }
        context.note(
            .server, server.name.text, .serverFacts,
            .sequence(parts))
    }

    mutating func changeReachability(_ id: ServerID, _ session: SessionNumber, _ isReachable: Bool) throws(Refused) -> CommandResult {
        // A blocked server has no open session, but it must not be declared dead while it answers.
        let blocked = servers[id].flatMap { $0.blockedReason != nil && $0.session == session ? $0 : nil }
        let server = if let blocked { blocked } else { try serverTable.server(id, in: session) }
        guard server.isReachable != isReachable else { return .none }
        guard isReachable else {
            lose(server)
            return .none
        }
        serverTable.setReachable(true, server, &context)
        guard server.isSessionOpen else { return .none }
        beginWaitingTasks(on: server)
        storage.explainJobs(of: id, surroundings, &context)
        storage.assignWaitingJobs(surroundings, &context)
        return .none
    }

    /// Marks a server as unreachable. Its machines become Unknown.
    mutating func lose(_ server: Server) {
        serverTable.setReachable(false, server, &context)
        machines.endMigrations(to: server, event: .becameUnreachable, serverTable, &context)
        machines.commit(on: server.id, &context) { [directory] in $0.serverLost(directory) }
        storage.explainJobs(of: server.id, surroundings, &context)
    }

    /// Begins the tasks that waited for the server. They can no longer be cancelled.
    private mutating func beginWaitingTasks(on server: Server) {
        machines.commit(on: server.id, &context) { [directory] in $0.serverHeard(directory) }
    }

    /// Takes a server's report of all its unmanaged domains. These are domains of the pool's machines that no placement asks for.
    mutating func changeUnmanagedDomains(_ id: ServerID, _ session: SessionNumber, _ domains: [UnmanagedDomain]) throws(Refused)
        -> CommandResult
    {
        _ = try serverTable.server(id, in: session)
        try serverTable.checkUnmanagedDomains(domains)
        setUnmanagedDomains(of: id, to: domains)
        return .none
    }

    private mutating func setUnmanagedDomains(of id: ServerID, to said: [UnmanagedDomain]) {
        let changed = serverTable.setUnmanagedDomains(of: id, to: said, machines, &context)
        for machine in changed { machines.touch(machine, at: appliedIndex) }
    }

    // MARK: Operators' changes

    mutating func join(_ request: JoinRequest) throws(Refused) -> CommandResult {
        let stored = try joinTokens.accepted(for: request, serverTable, at: poolTime)
        if stored.usedBy != nil, let server = stored.server { return .server(server) }
        try serverTable.checkJoiner(request.server)
        try GuestCommands.requireFreeAddress(of: request.server, self)
        let new = NewServer(
            name: request.server.name, peerAddress: request.server.peerAddress, apiAddress: request.server.apiAddress,
            roles: request.server.roles.isEmpty ? [] : stored.token.roles, key: request.server.key, storage: request.server.storage,
            hardware: request.server.hardware)
        let id = serverTable.add(new, context)
        joinTokens.use(request.token, for: id, key: request.server.key)
        context.note(.server, new.name.text, .serverJoined, .serverHasJoined(server: new.name, number: id))
        return .server(id)
    }

    mutating func changeMaintenance(_ id: ServerID, _ isOn: Bool) throws(Refused) -> CommandResult {
        try endJob(of: try serverTable.activeServer(id).id, contradicting: isOn)
        setMaintenance(isOn, of: id)
        return .none
    }

    /// The state refers to a server by its number, except in messages. Those that describe the present get the new name, because their
    /// advice can be to switch that server off. Events and ended tasks keep the former name.
    mutating func rename(_ id: ServerID, to name: ServerName) throws(Refused) -> CommandResult {
        guard let former = try serverTable.rename(id, to: name, &context) else { return .server(id) }
        for var machine in machines.values.sorted(by: { $0.id < $1.id }) {
            machine.cause = machine.cause.renaming(former, to: name)
            machines.store(machine, at: appliedIndex)
        }
        for task in context.tasks.values where !task.state.hasEnded {
            context.setTask(task.id, task.state, cause: task.cause.renaming(former, to: name))
        }
        return .server(id)
    }

    /// A server that is off cannot prove it. So an operator may declare it dead (fencing: declare-dead).
    mutating func declareDead(_ id: ServerID, _ session: SessionNumber) throws(Refused) -> CommandResult {
        // The session is closed first: nothing that follows may wait for this server.
        guard let server = try serverTable.declareDead(id, session, machines, &context) else { return .none }
        machines.endMigrations(with: server, event: .wasDeclaredDead, wasBooted: true, serverTable, &context)
        machines.endPlacements(on: id, .wasDeclaredDead, formerFacts: server.facts, serverTable, &context)
        machines.leaveSavedStates(to: id, .wasDeclaredDead, serverTable, &context)
        setUnmanagedDomains(of: id, to: [])
        endChoice(ofVoter: id, isDead: true)
        storage.endLocks(of: id)
        storage.moveJobs(from: id, surroundings, &context)
        return .none
    }

    mutating func remove(_ id: ServerID) throws(Refused) -> CommandResult {
        let server = try serverTable.activeServer(id)
        try serverTable.requireNoDomains(on: server, machines)
        guard !server.mayRunFormerPool else { throw Refused(.serverInUse, directory[id].remedyOfSilence) }
        try machines.requireNoSavedStates(on: server, serverTable)
        try machines.requireNoMigrations(on: server)
        try storage.requireNoJobs(on: server, or: backups, surroundings)
        try storage.locked(by: id).first?.requireUnlocked(serverTable)
        guard activeServers.count > 1 else { throw Refused(.serverInUse, .lastServer) }
        try protection.approveRemoval(of: server)
        // The pool does not wait for saved states that this server had to delete.
        machines.leaveSavedStates(to: id, .wasRemovedFromPool, serverTable, &context)
        machines.forgetLeftovers(on: server, serverTable, &context)
        PreferredServers.forget(server, &self)
        serverTable.remove(server, &context)
        // The removed server has the authority's key. It could issue certificates that browsers and joining servers accept.
        authority.wantedSince = appliedIndex
        SecretCommands.noteRemoval(of: server, &self)
        ledger.forget(id)
        endChoice(ofVoter: id, isDead: false)
        storage.moveJobs(from: id, surroundings, &context)
        return .none
    }
}

extension Message {
    /// The arguments whose values are names of servers.
    private static let serverArguments: Set = ["server", "servers", "source", "target", "master", "poolServer", "reporter"]

    /// The message with the new name of a server, also in the messages inside it.
    func renaming(_ former: ServerName, to name: ServerName) -> Message {
        func renamed(_ value: MessageValue, isServer: Bool) -> MessageValue {
            switch value {
            case .text(former.text) where isServer: .text(name.text)
            case .message(let message): .message(message.renaming(former, to: name))
            case .list(let values): .list(values.map { renamed($0, isServer: isServer) })
            default: value
            }
        }
        let arguments = arguments.map { Argument($0.name, renamed($0.value, isServer: Self.serverArguments.contains($0.name))) }
        return Message(code: code, arguments: arguments).bounded
    }
}
