package import AgentCore
package import AgentPorts
package import APIDocuments
import OpenSSLTransport
package import PoolModel
package import PoolStateMachine

/// The query port's only access to the pool.
///
/// The gateway and the archive are private here. So the code for requests never gets the pool's state, but only a `PoolView` for the
/// reader of the answer.
package struct PoolAccess: Sendable {
    private let gateway: any PoolGateway
    private let archive: any PoolArchive

    package init(_ gateway: any PoolGateway, _ archive: any PoolArchive) {
        self.gateway = gateway
        self.archive = archive
    }

    /// A caller, with the objects that it sees.
    package struct Reader: Hashable, Sendable {
        package let caller: Caller
        package let visibility: Visibility
        /// The machines that the caller may use.
        package let usable: Visibility
    }

    /// The bytes that an entry would take in the log.
    package func size(of entry: PoolEntry) -> Int { gateway.size(of: entry) }

    package var secrets: any SecretPort { gateway.secrets }

    // MARK: Reads

    /// Finds the caller with this credential.
    package func reader(
        showing credential: ShownCredential, at now: PoolTime, _ consistency: ReadConsistency
    ) async -> GatewayRead<Result<Reader, APIRefusal>> {
        await gateway.read(consistency) { state, _ in
            Result { () throws(APIRefusal) in try Self.reader(showing: credential, at: now, state) }
        }
    }

    /// Reads the state for the owner of a credential, which must be valid in that state.
    package func read<Value: Sendable>(
        _ consistency: ReadConsistency, showing credential: ShownCredential, at now: PoolTime,
        _ body: @escaping @Sendable (PoolView, Reader, AnswerContext) -> Value
    ) async -> GatewayRead<Result<Value, APIRefusal>> {
        await gateway.read(consistency) { state, context in
            Result { () throws(APIRefusal) in
                let reader = try Self.reader(showing: credential, at: now, state)
                return body(PoolView(state, seenBy: reader.visibility, secrets: gateway.secrets), reader, context)
            }
        }
    }

    /// Reads the state for somebody whose rights are known already.
    package func read<Value: Sendable>(
        _ consistency: ReadConsistency, seenBy visibility: Visibility, _ body: @escaping @Sendable (PoolView, AnswerContext) -> Value
    ) async -> GatewayRead<Value> {
        await gateway.read(consistency) { state, context in body(PoolView(state, seenBy: visibility, secrets: gateway.secrets), context) }
    }

    /// Returns when the account with this credential expires. Nil if it does not, or if the agent has ended.
    package func expiry(of credential: ShownCredential) async -> PoolTime? {
        guard case .value(let expiry, _) = await gateway.read(.stale, { state, _ in state.expiry(of: credential) }) else { return nil }
        return expiry
    }

    private static func reader(showing credential: ShownCredential, at now: PoolTime, _ state: PoolState) throws(APIRefusal) -> Reader {
        let caller = try state.caller(showing: credential, at: now)
        let rights = state.rights(of: caller.principal)
        return Reader(caller: caller, visibility: rights.seen, usable: rights.usable)
    }

    // MARK: History

    /// A part of the pool's log, as one reader may see it.
    package struct Span: Sendable {
        /// The state at the first index.
        package let before: PoolView
        /// The state at the last index.
        package let after: PoolView
        /// The commands after the first index that were carried out, with the events that the reader sees.
        package let steps: [PoolStep]
        /// The first index whose state this server can still restore.
        package let firstKept: LogIndex
    }

    /// Restores former states. The present rights of the reader decide, and the owner and group that each machine had then.
    package func span(from first: LogIndex, through last: LogIndex, seenBy visibility: Visibility) async throws(ArchiveRefusal) -> Span {
        let span = try await archive.span(from: first, through: last)
        let after = PoolView(span.after, seenBy: visibility, secrets: secrets)
        return Span(
            before: PoolView(span.before, seenBy: visibility, secrets: secrets), after: after,
            steps: after.isComplete ? span.steps : span.steps.compactMap { $0.seen(by: after) }, firstKept: span.firstKept)
    }

    // MARK: Live documents

    /// The way for a client that knows the pool at an earlier index to get up to date.
    package enum CatchUp: Hashable, Sendable {
        /// Each changed object has a newer version.
        case versions
        /// Something was deleted, or has changed the documents of other objects. Only a comparison with the former state shows it.
        case comparison
        /// The client has to read everything again.
        case nothing
    }

    /// Looks at the events of all objects, and returns no more than this summary.
    package func catchUp(from index: LogIndex) async -> CatchUp {
        let read = await gateway.read(.stale) { state, _ -> CatchUp in
            guard let events = state.events.since(index, most: APILimits.watchEvents + 1), events.count <= APILimits.watchEvents else {
                return .nothing
            }
            // The return of a repository changes the documents of machines and volumes, but only the version of a server.
            let hadLoss = state.alerts.all.contains { $0.cause.message.code == Message.alertRepositoryLost.code }
            if hadLoss, state.activeServers.contains(where: { $0.changedAt > index }) { return .comparison }
            return events.allSatisfy { PoolEventKind(rawValue: $0.kind)?.isInVersions ?? false } ? .versions : .comparison
        }
        guard case .value(let way, _) = read else { return .nothing }
        return way
    }

    // MARK: The agent

    package func write(
        _ command: PoolCommand, principal: Principal, reason: String, idempotency: IdempotencyKey?, expected: LogIndex?
    ) async -> GatewayWrite {
        await gateway.write(command, principal: principal, reason: reason, idempotency: idempotency, expected: expected)
    }

    package func rehearse(_ entry: PoolEntry) async -> GatewayRead<PoolRefusal?> { await gateway.rehearse(entry) }

    /// Gives the whole state to the simulator. The result has the names of all machines, so the caller must see the whole pool.
    package func play(_ request: RehearsalRequest, with player: any RehearsalPlayer) async throws(RehearsalFailure) -> RehearsalDocument {
        guard case .value(let state, let context) = await gateway.read(.stale, { state, _ in state }) else {
            throw .failed("The agent has stopped.")
        }
        return try await player.play(request, on: state, context)
    }

    /// The progress of tasks, by number. It names no objects.
    package func taskProgress() async -> [TaskProgress] { await gateway.taskProgress() }

    package func appliedIndexes() -> AsyncStream<LogIndex> { gateway.appliedIndexes() }

    /// The wait of a periodic duty, as `Cadence` has it.
    package func wait(_ time: Duration, idleAt: LogIndex?) async -> Bool { await Cadence.wait(time, idleAt: idleAt, in: gateway) }
}

extension PoolStep {
    /// Returns the step with only those events that the reader of `view` sees. Nil if there are none: the reason is not for this reader.
    fileprivate func seen(by view: PoolView) -> PoolStep? {
        let events = events.filter(view.sees)
        return events.isEmpty ? nil : PoolStep(index: index, time: time, principal: principal, reason: reason, events: events)
    }
}

extension PoolEventKind {
    /// Whether such an event changes only documents of objects that get a newer version, or of the few that each stream begins with.
    fileprivate var isInVersions: Bool {
        switch self {
        case .tagSet, .tagDeleted, .machineStatus, .machinePlaced, .machineStopping, .machineRebooting, .machineSuspending,
            .machineMigrating, .machineMigrated, .machineMigrationFailed, .machineSavedStateDiscarded, .machineConsoleOpened,
            .machineCoreDumped,
            .machineCoreDumpFailed, .unmanagedFound, .duplicateFound, .unmanagedGone, .machineLocked, .machineUnlocked,
            .taskCancelled, .ruleCreated, .volumeReady, .volumeFailed, .repositoryReady, .repositoryFilling, .accountCreated,
            .accountLoggedIn, .accountLoggedOut, .tokenCreated, .tokenRevoked, .serverJoined, .serverFacts, .serverLost, .serverReachable,
            .sessionOpened, .sessionReleased, .sessionBlocked, .maintenanceOn, .maintenanceOff, .settingChanged:
            true
        case .alertOpened, .alertChanged, .alertHandled, .alertEnded: true
        default: false
        }
    }
}
