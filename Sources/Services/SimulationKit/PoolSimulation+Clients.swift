import AgentCore
import PoolModel
import PoolStateMachine

extension PoolSimulation {
    static let operatorPrincipal = Principal.operator(name: "admin", account: AccountID(2), token: LogIndex(2))

    /// Sends a client's write to a server.
    @discardableResult
    func submit(
        _ command: PoolCommand, to server: SimulatedServer, as principal: Principal = PoolSimulation.operatorPrincipal,
        follow: FollowUp = .nothing
    ) -> ClientRequestID {
        let client = open(command, at: server, follow: follow)
        if plantedBug == .answersEarly, follow == .nothing, random.happens(20_000) {
            writeAnswered(client, .outcome(.done(.none), index: checks.reference.appliedIndex.next))
            return client
        }
        let principal = command.isAlertReport ? .server(server.id) : principal
        step(server, .submit(client, command, principal: principal, reason: "", idempotency: nil))
        return client
    }

    /// Sends writes of several clients to one server at the same moment.
    private func submit(_ commands: [PoolCommand], to server: SimulatedServer) {
        let writes = commands.map { command in
            AgentInput.submit(
                open(command, at: server, follow: .nothing), command, principal: Self.operatorPrincipal, reason: "", idempotency: nil)
        }
        step(server, .together(writes))
    }

    private func open(_ command: PoolCommand, at server: SimulatedServer, follow: FollowUp) -> ClientRequestID {
        let client = ClientRequestID(clients.nextClient)
        clients.nextClient += 1
        clients.open[client] = OpenRequest(server: server.id, command: command, followUp: follow, leastIndex: .zero)
        return client
    }

    /// Sends a client's linearizable read to a server.
    @discardableResult
    func read(from server: SimulatedServer) -> ClientRequestID {
        let client = ClientRequestID(clients.nextClient)
        clients.nextClient += 1
        clients.open[client] = OpenRequest(
            server: server.id, command: nil, followUp: .nothing, leastIndex: clients.acknowledgedIndex)
        step(server, .read(client, plantedBug == .readsStale ? .stale : .linearizable))
        return client
    }

    func writeAnswered(_ client: ClientRequestID, _ answer: WriteAnswer) {
        guard clients.writeAnswers.updateValue(answer, forKey: client) == nil else {
            return violated("Write \(client.number) was answered twice.")
        }
        guard let request = clients.open.removeValue(forKey: client), let command = request.command else { return }
        switch answer {
        case .outcome(let outcome, let index):
            if let sentence = checks.acknowledged(command, outcome, at: index) { violated(sentence) }
            clients.acknowledgedIndex = max(clients.acknowledgedIndex, index)
            acknowledged(outcome, request)
        case .notTaken, .unknown:
            report.counts.unknownWrites += 1
        }
    }

    private func acknowledged(_ outcome: CommandOutcome, _ request: OpenRequest) {
        guard case .done(let result) = outcome else {
            report.counts.refusedWrites += 1
            return
        }
        report.counts.acknowledgedWrites += 1
        if case .server(_, .declareDead)? = request.command { report.counts.declarations += 1 }
        guard let member = servers[request.server] else { return }
        switch (request.followUp, result) {
        case (.join(let secret), .token(let token)): clients.later.append(.useToken(token, secret: secret, member: member.id))
        case (.startServer(let number), .server(let id)): clients.later.append(.joined(id, number: number))
        default: break
        }
    }

    func readAnswered(_ client: ClientRequestID, _ answer: ReadAnswer, by server: SimulatedServer) {
        guard clients.readAnswers.updateValue(answer, forKey: client) == nil else {
            return violated("Read \(client.number) was answered twice.")
        }
        guard let request = clients.open.removeValue(forKey: client), case .ready = answer, let applied = server.look()?.appliedIndex
        else { return }
        report.counts.reads += 1
        guard applied < request.leastIndex else { return }
        violated(
            """
            Server \(server.id) answered a read from index \(applied), but index \(request.leastIndex) was acknowledged before the read \
            began.
            """)
    }

    // MARK: Work

    func clientRequest() {
        guard !isHealing, settings.workload.requestMilliseconds > 0 else { return }
        let mean = Int64(settings.workload.requestMilliseconds) * 1_000_000
        queue.add(.clientRequest, at: now + random.nanoseconds(mean / 10...mean * 2))
        guard let server = random.choice(serversInOrder.filter { $0.isRunning && $0.pausedUntil <= now }) else { return }
        submitRandomRestore(to: server)
        backups.request(at: server)
        guard server.isRunning else { return }
        if let command = networks.next(settings.workload.networkMillionths, in: checks.reference) { submit(command, to: server) }
        guard server.isRunning else { return }
        if let command = passthrough.next(settings.workload.passthroughMillionths, in: checks.reference) { submit(command, to: server) }
        guard server.isRunning else { return }
        if let export = exports.next(settings.workload.exportMillionths, in: checks.reference) { submit(export, to: server) }
        guard server.isRunning else { return }
        if random.happens(200_000) {
            read(from: server)
            return
        }
        if random.happens(200_000) { return submit((0..<3).map { _ in nextCommand() }, to: server) }
        submit(nextCommand(), to: server)
    }

    private func nextCommand() -> PoolCommand {
        if let command = snapshots.nextCommand() { return command }
        let isAboutStorage = random.happens(settings.workload.storageMillionths)
        // A repository that is taken back in time loses writes.
        if isAboutStorage, !settings.workload.movesDisks, let repository = RandomCommands.repository(in: checks.reference) {
            storage.disturb(repository.place, settings.faults.foreignFileMillionths, known: checks.reference.volumes, &random)
        }
        var commands = RandomCommands(
            state: checks.reference, machineCount: settings.workload.machines, servers: serversInOrder.map(\.id), random: random,
            numbers: clients.numbers)
        let command = (isAboutStorage ? commands.aboutStorage(over: settings.storageProtocol) : nil) ?? commands.next()
        (random, clients.numbers) = (commands.random, commands.numbers)
        guard case .createMachine(let definition) = command else { return command }
        return .createMachine(givingDisks(to: definition))
    }

    func definition(_ name: String, memory: Mebibytes = Mebibytes(1_024)) -> MachineDefinition {
        RandomCommands.definition(name, memory: memory, &random)
    }
}
