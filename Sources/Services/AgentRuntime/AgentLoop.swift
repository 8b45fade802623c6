import PoolMessages
package import AgentCore
import AgentPorts
package import EventLoops
package import Logging
package import NIOCore
import PoolModel
import PoolStateMachine
import RaftCore
import Synchronization

/// Passes inputs to the core of an agent, one at a time, and carries out the effects in their order.
///
/// The actor runs on one event loop. Inputs from the network, the disk and the clock arrive there without a change of thread. Nothing on
/// the loop may block. Slow work, such as hypervisor calls and the encoding of snapshots, runs in the task group of `run()`.
package actor AgentLoop {
    /// Tasks that wait for the agent should prefer this executor.
    package nonisolated let executor: LoopExecutor
    private var eventLoop: any EventLoop { executor.eventLoop }
    let ports: AgentPortSet
    let log: Logger
    var core: Agent
    nonisolated let coder: any PoolCoding

    private let calls: AsyncStream<OutsideCall>
    private let callQueue: AsyncStream<OutsideCall>.Continuation
    private var end: AgentEnd?
    private var endWaiters: [CheckedContinuation<AgentEnd, Never>] = []

    /// The state for stale reads, which need no turn of the loop.
    let shared: SharedState
    /// The requests that their callers have not passed to the loop yet.
    let inbox = Mutex<[@Sendable (isolated AgentLoop) -> Void]>([])
    let largeWrites: LargeWriteQueue
    let nextClient = Atomic<UInt64>(1)
    var writes: [ClientRequestID: PendingAnswer<GatewayWrite>] = [:]
    var reads: [ClientRequestID: PendingRead] = [:]
    var progressReads: [ClientRequestID: CheckedContinuation<[TaskProgress], Never>] = [:]
    /// The running operations that can be cancelled: those that migrate domains. The end of a sequence cancels its operation.
    private var cancellations: [DomainOperationID: AsyncStream<Never>.Continuation] = [:]
    /// The running storage operations. The end of a sequence cancels its operation.
    private var storageCancellations: [StorageAttempt: AsyncStream<Never>.Continuation] = [:]
    /// The repositories for which the server looks when it reads its facts.
    private var repositories: [RepositoryPlace] = []
    /// Each element makes the server read its facts.
    private let factsWanted: AsyncStream<Void>
    private let factsWanter: AsyncStream<Void>.Continuation
    /// The organisation's certificates, in the order of the log.
    private let certificates: AsyncStream<WebCertificate?>
    private let certificateWanter: AsyncStream<WebCertificate?>.Continuation
    var watchers: [ClientRequestID: AsyncStream<LogIndex>.Continuation] = [:]
    /// The requests that have arrived in this turn of the event loop.
    private var gathered: [AgentInput] = []

    /// Whether the keyring has got this server's envelope from the applied state.
    private var hasEnvelope: Bool = false
    private let watch: LoopWatch?
    private var timer: Scheduled<Void>?
    private var timerDeadline: MonotonicInstant?

    package nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    /// - Parameter core: must not have been started yet.
    package init(core: Agent, ports: AgentPortSet, eventLoop: any EventLoop, watch: LoopWatch? = nil, log: Logger) {
        var core = core
        shared = SharedState(core.copyForStaleReads(at: ports.clock.now()))
        self.core = core
        coder = core.coder
        self.ports = ports
        executor = LoopExecutor(eventLoop)
        largeWrites = LargeWriteQueue(on: eventLoop)
        self.watch = watch
        self.log = log
        (calls, callQueue) = AsyncStream.makeStream()
        (factsWanted, factsWanter) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
        (certificates, certificateWanter) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// Runs the agent until it was stopped normally.
    ///
    /// - Throws: `AgentHalt` if the agent must not run again until an operator acts.
    package func run() async throws {
        change { core, _ in core.start() }
        let copies: CopyGuard? = makeCopyGuard()
        let outcome = await withDiscardingTaskGroup(returning: AgentEnd.self) { group in
            group.addTask { await self.serveCalls(copies) }
            group.addTask { await copies?.keeper.follow() }
            group.addTask { await self.followHypervisor() }
            group.addTask { await self.followHolder() }
            group.addTask { await self.readFacts() }
            group.addTask { await self.wantFactsAgain() }
            group.addTask { await self.followMigrationNetwork() }
            group.addTask { await self.useCertificates() }
            group.addTask { await self.diskGuard?.watch() }
            group.addTask { await self.diskGuard?.activation.follow() }
            group.addTask { await self.writeReporter?.follow() }
            let outcome = await self.awaitEnd()
            group.cancelAll()
            self.callQueue.finish()
            return outcome
        }
        timer?.cancel()
        largeWrites.passAll()
        failWaitingClients()
        switch outcome {
        case .stopped: return
        case .halted(let sentence): throw AgentHalt(message: sentence)
        case .retired(let sentence): throw AgentHalt(message: sentence, isFinal: true)
        }
    }

    /// Reads the facts of this server now, and not only in a few seconds.
    package nonisolated func refreshFacts() { factsWanter.yield() }

    /// Stops the agent normally. `run()` returns when this is done.
    package nonisolated func stop() {
        ports.volumes?.keepUploads()
        submit(.stop)
    }

    /// Stops the agent, because its server is shutting down. The pool evacuates the server first.
    package nonisolated func stopWithServer() {
        ports.volumes?.keepUploads()
        submit(.power(.serverGoesDown))
    }

    /// Passes an input to the core, from any thread. Inputs from one thread keep their order.
    package nonisolated func submit(_ input: AgentInput) {
        onLoop { $0.take(input) }
    }

    /// Passes an input to the core. Requests wait for the end of this turn of the event loop and are passed together. So writes share one
    /// write to the disk and one message to each peer, and reads share one round of heartbeats.
    func take(_ input: AgentInput) {
        guard input.isRequest else { return step(input) }
        gathered.append(input)
        // A full batch of writes is passed at once, so that the disk and the peers can start while more requests are read.
        if gathered.count >= Self.mostGathered, !input.isRead { return stepGathered() }
        guard gathered.count == 1 else { return }
        eventLoop.execute { self.assumeIsolated { $0.stepGathered() } }
    }

    private static let mostGathered = 64

    private func stepGathered() {
        guard !gathered.isEmpty else { return }
        let requests = gathered
        gathered = []
        step(.together(requests))
    }

    /// Passes an input to the core, and carries out the effects.
    private func step(_ input: AgentInput) {
        guard end == nil else { return }
        if case .operationEnded(let id, _) = input { cancellations[id] = nil }
        if case .storageEnded(let attempt, _) = input { storageCancellations[attempt] = nil }
        change { core, now in core.step(input, at: now) }
    }

    /// Readers get the new state before any effect is carried out. So a client always reads its own write.
    private func change(_ body: (inout Agent, AgentTime) -> [AgentEffect]) {
        let now = ports.clock.now()
        shared.withdraw()
        let effects = body(&core, now)
        if !hasEnvelope, let envelope = core.state.secretKeys.envelopes[core.identity.server] {
            hasEnvelope = true
            ports.secrets?.take(envelope, isCommitted: true)
        }
        shared.offer(core.copyForStaleReads(at: now))
        ports.poolClock?.follow(core.agreedTime)
        perform(effects)
        reschedule()
    }

    /// Runs a closure on the loop, from any thread.
    nonisolated func onLoop(_ body: @escaping @Sendable (isolated AgentLoop) -> Void) {
        executor.eventLoop.execute { self.assumeIsolated(body) }
    }

    var hasEnded: Bool { end != nil }

    // MARK: Effects

    func perform(_ effects: [AgentEffect]) {
        var confirmed: StateCopy?
        for effect in effects {
            switch effect {
            case .write(let write): store(write)
            case .readEntries(let first, let last): readEntries(from: first, through: last)
            case .send(let message, let peer): ports.peers.send(message, to: peer)
            case .encodeStateSnapshot(let state, let index): callQueue.yield(.encodeStateSnapshot(state, index: index))
            case .decodeStateSnapshot(let data, let index): callQueue.yield(.decodeStateSnapshot(data, index: index, coder))
            case .computeDigest(let state): callQueue.yield(.computeDigest(state, coder))
            case .answerWrite(let client, let answer): answerWrite(client, answer)
            case .answerRead(let client, let answer): answerRead(client, answer, sharing: &confirmed)
            case .answerProgress(let client, let tasks): progressReads.removeValue(forKey: client)?.resume(returning: tasks)
            case .listDomains(let number): callQueue.yield(.listDomains(number: number))
            case .perform(let id, let operation): begin(id, operation)
            case .cancel(let id): cancellations[id]?.finish()
            case .performStorage(let attempt, let operation): begin(attempt, operation)
            case .cancelStorage(let attempt): storageCancellations[attempt]?.finish()
            case .tellHolder(let command): ports.holder?.tell(command)
            case .readSlots(let read): callQueue.yield(.readSlots(read))
            case .repositoriesChanged(let places):
                repositories = places
                factsWanter.yield()
            case .peersChanged(let peers): ports.peers.setPeers(peers)
            case .dismissedChanged(let servers): ports.peers.setDismissed(servers)
            case .useCertificate(let certificate): certificateWanter.yield(certificate)
            case .makeAuthority: callQueue.yield(.makeAuthority)
            case .useAuthority(let authority): callQueue.yield(.useAuthority(authority))
            case .applied(let index): for watcher in watchers.values { watcher.yield(index) }
            case .mastershipChanged(let status): logMastership(status)
            case .rebootServer: callQueue.yield(.rebootServer)
            case .updateServer(let order): callQueue.yield(.updateServer(order))
            case .goodbye: ports.peers.goodbye()
            case .notice(let level, let message): logNotice(level, message.words)
            case .halt(let message): finish(.halted(message.words))
            case .retire(let message): finish(.retired(message.words))
            case .stopped: finish(.stopped)
            }
        }
    }

    private func begin(_ id: DomainOperationID, _ operation: DomainOperation) {
        switch operation {
        case .sendDomain, .receiveDomain:
            let (cancellation, cancelling) = AsyncStream.makeStream(of: Never.self)
            cancellations[id] = cancelling
            callQueue.yield(.move(id, operation, cancellation: cancellation))
        default: callQueue.yield(.perform(id, operation))
        }
    }

    private func begin(_ attempt: StorageAttempt, _ operation: StorageOperation) {
        let (cancellation, cancelling) = AsyncStream.makeStream(of: Never.self)
        storageCancellations[attempt] = cancelling
        callQueue.yield(.store(attempt, operation, cancellation: cancellation))
    }

    private func store(_ write: RaftWrite) {
        let sequence = write.sequence
        ports.storage.write(write) { error in
            if let error {
                self.onLoop { $0.finish(.halted(error.message)) }
            } else {
                self.submit(.writeCompleted(sequence: sequence))
            }
        }
    }

    private func readEntries(from first: LogIndex, through last: LogIndex) {
        ports.storage.read(from: first, through: last) { result in
            switch result {
            case .success(let entries): self.submit(.entriesRead(from: first, entries))
            case .failure(let error): self.onLoop { $0.finish(.halted(error.message)) }
            }
        }
    }

    private func answerWrite(_ client: ClientRequestID, _ answer: WriteAnswer) {
        writes.removeValue(forKey: client)?.give(GatewayWrite(answer: answer, context: answerContext()))
    }

    private func logMastership(_ status: MastershipStatus) {
        log.info(
            "mastership",
            metadata: [
                "isMaster": "\(status.isMaster)", "master": "\(status.master.map(String.init(describing:)) ?? "none")",
                "term": "\(status.term)",
            ])
    }

    private func logNotice(_ level: NoticeLevel, _ sentence: String) {
        switch level {
        case .information: log.info("\(sentence)")
        case .warning: log.warning("\(sentence)")
        case .error: log.error("\(sentence)")
        }
    }

    // MARK: Time

    private func reschedule() {
        guard end == nil else { return }
        let deadline = core.nextDeadline
        if let timerDeadline, timerDeadline <= deadline { return }
        timer?.cancel()
        timerDeadline = deadline
        let wait = max(0, (deadline - ports.clock.now().monotonic).wholeNanoseconds)
        let due = NIODeadline.now() + TimeAmount.nanoseconds(wait)
        timer = eventLoop.scheduleTask(deadline: due) {
            self.assumeIsolated { loop in
                loop.watch?.recordDelay(since: due)
                loop.timerDeadline = nil
                loop.take(.timePassed)
            }
        }
    }

    // MARK: The end

    private func finish(_ outcome: AgentEnd) {
        guard end == nil else { return }
        end = outcome
        shared.end()
        ports.volumes?.keepUploads()
        endWaiters.forEach { $0.resume(returning: outcome) }
        endWaiters = []
    }

    /// Ends the agent, because an operator has started the pool again without this server (hazard B21). `server` is a member of that pool.
    func endSuperseded(by server: ServerID) {
        let own = core.identity.server
        let (ownName, name) = core.lookStale { state in
            (state.servers[own]?.name.text ?? "\(own)", state.servers[server]?.name.text ?? "\(server)")
        }
        finish(
            .halted(
                """
                This server (\(ownName)) is locked out of the pool, because an operator has run `ovm pool recover` on another server. \
                First switch \(ownName) off, so that none of its virtual machines can run on two servers at once. Next, on a server that \
                is still in the pool, such as \(name), run `ovm server declare-dead \(ownName)` and `ovm server delete \(ownName)`. Then \
                boot \(ownName), rename its data directory, and run `ovm pool join` there.
                """))
    }

    private func awaitEnd() async -> AgentEnd {
        if let end { return end }
        return await withCheckedContinuation { endWaiters.append($0) }
    }

    private func failWaitingClients() {
        let waiting = writes
        writes = [:]
        for write in waiting.values { write.give(GatewayWrite(answer: .unknown(cause: .agentIsStopping), context: answerContext())) }
        let readers = reads
        reads = [:]
        for read in readers.values { read.answer.give(.refused(cause: .agentIsStopping, answerContext())) }
        for reader in progressReads.values { reader.resume(returning: []) }
        progressReads = [:]
        for watcher in watchers.values { watcher.finish() }
        watchers = [:]
    }

    // MARK: Slow work

    private var diskGuard: DiskGuard? { ports.volumes.map { DiskGuard(server: core.identity.server, pool: self, volumes: $0) } }

    private var writeReporter: WriteReporter? {
        ports.writes.map { WriteReporter(server: core.identity.server, pool: self, hypervisor: ports.hypervisor, port: $0) }
    }

    private func makeCopyGuard() -> CopyGuard? {
        guard let storage = ports.marks else { return nil }
        let keeper: MarkKeeper = MarkKeeper(
            server: core.identity.server, run: core.identity.run, pool: self, storage: storage, clock: ports.poolClock ?? ports.clock)
        return CopyGuard(keeper: keeper, pool: self, storage: storage)
    }

    private nonisolated func serveCalls(_ copies: CopyGuard?) async {
        let (ports, disks) = (self.ports, await diskGuard?.guarding(copies))
        let writes = await writeReporter
        let lingering = LingeringDomains()
        await withDiscardingTaskGroup { group in
            for await call in calls {
                group.addTask {
                    if let refusal = await disks?.refusal(of: call) { return self.submit(refusal) }
                    let rest = await writes?.prepare(call)
                    guard let answer = await call.perform(through: ports, disks, tell: { self.submit($0) }) else { return }
                    if let rest, case .operationEnded(_, .done) = answer { await writes?.finish(rest) }
                    if case .domainsListed(let domains?, _) = answer { writes?.distrust(lingering.among(domains)) }
                    self.submit(answer)
                }
            }
            // An operation that hangs must not keep the process from ending.
            group.cancelAll()
        }
    }

    private nonisolated func followHypervisor() async {
        for await _ in ports.hypervisor.changes() { submit(.domainsChanged) }
    }

    private nonisolated func followHolder() async {
        guard let holder = ports.holder else { return }
        for await status in holder.statuses() { submit(.holderReported(status)) }
    }

    private nonisolated func followMigrationNetwork() async {
        await ports.migrationNetwork?.run(in: self) { self.refreshFacts() }
    }

    private nonisolated func useCertificates() async {
        for await certificate in certificates { await ports.authority.useCertificate(certificate) }
    }

    private nonisolated func wantFactsAgain() async {
        while await Cadence.wait(.seconds(5)) {
            factsWanter.yield()
        }
    }

    private nonisolated func readFacts() async {
        for await _ in factsWanted {
            submit(.domainRestorerRead(await ports.hypervisor.domainRestorer()))
            if let power = ports.power { submit(.power(.rebootReasonsRead(await power.rebootReasons()))) }
            do {
                let places = await repositories
                var facts = try await ports.hypervisor.facts(seeing: places, through: ports.volumes)
                var failed = ports.checks?.failedChecks(with: places) ?? .none
                if ports.poolClock?.isOwnClockWrong == true { failed = failed.adding(FailedChecks.wrongClock) }
                facts.failedChecks = failed.adding(silent: ports.volumes?.silent(among: places) ?? [])
                submit(.factsRead(ports.migrationNetwork?.completing(facts) ?? facts))
            } catch {
                // The facts stay as they were. The listing fails too, and the operator learns of it from there.
                continue
            }
        }
    }
}

/// The reason for the end of an agent's run.
private enum AgentEnd: Sendable {
    case stopped
    case halted(String)
    /// The data directory must never be used again.
    case retired(String)
}
