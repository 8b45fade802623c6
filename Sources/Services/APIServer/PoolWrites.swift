import PoolMessages
import AgentCore
import AgentPorts
import APIDocuments
import OpenSSLTransport
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// A command that was carried out.
struct Written: Sendable {
    let result: CommandResult
    let index: LogIndex
    /// The objects that the writer saw before.
    let visibility: Visibility
    let warnings: [Message]

    /// For warnings that the command alone does not show.
    func adding(_ more: [Message]) -> Written { Written(result: result, index: index, visibility: visibility, warnings: warnings + more) }
}

/// Proposes the commands of requests, and reads the state after them.
final class PoolWrites: Sendable {
    /// One of the writers of an object succeeds in each round of `change`.
    private static let attempts = 16

    private let pool: PoolAccess
    private let clock: any ClockPort
    private let callers: Callers
    private let reads: PoolReads
    private let audit: AuditLog
    private let limiter = WriteRateLimiter()
    private let admission: AdmissionGate

    init(_ pool: PoolAccess, clock: any ClockPort, callers: Callers, reads: PoolReads, audit: AuditLog) {
        self.pool = pool
        self.clock = clock
        self.callers = callers
        self.reads = reads
        self.audit = audit
        admission = AdmissionGate(pool)
    }

    /// Writes a command for the request's caller.
    ///
    /// - Parameter body: the bytes that identify the request; by default its body. Their digest is stored with the idempotency
    ///   key, so they must not contain a password.
    func write(_ command: PoolCommand, for request: APIRequest, body: [UInt8]? = nil) async throws(APIRefusal) -> Written {
        try await write(command, principal: try await callers.caller(of: request).principal, for: request, body: body)
    }

    /// - Parameter expected: the version that the object must have; by default that of the header `If-Match`.
    func write(
        _ command: PoolCommand, principal: Principal, for request: APIRequest, body: [UInt8]? = nil, expected: LogIndex? = nil
    ) async throws(APIRefusal) -> Written {
        var expected = expected
        if expected == nil { expected = try await expectedVersion(request) }
        let key = try request.clientKey().map { Self.idempotencyKey($0, request.method, request.path, body: body ?? request.content) }
        // At a login or a join there is no caller yet, and the answer shows nothing of the pool's objects.
        let visibility = request.reader?.visibility ?? .nothing
        let entry = PoolEntry(
            command: command, principal: principal, proposedAt: clock.now().wall, reason: try request.reason(), idempotency: key,
            expected: expected)
        let caller = request.reader?.caller
        var warnings: [Message] = []
        if let caller {
            try await admit(entry, by: caller, seenBy: visibility)
            if let warning = try await admission.check(entry, by: caller, seenBy: visibility) { warnings.append(warning) }
        }
        if request.isDryRun {
            if let refusal = try await rehearse(entry, seenBy: visibility) { throw refusal }
            throw request.commits.passDryRun()
        }
        let review = WriteWarnings.concern(command) ? await peek(seenBy: visibility, { WriteWarnings(command, before: $0) }) : nil
        let written = await pool.write(command, principal: principal, reason: entry.reason, idempotency: key, expected: entry.expected)
        switch written.answer {
        case .outcome(.done(let result), let index):
            request.commits.noteCommit()
            await audit.recordChange(command, by: principal, at: index, request, in: pool)
            if let review, let found = await peek(seenBy: visibility, { review.all(at: index, after: $0) }) { warnings += found }
            return Written(result: result, index: index, visibility: visibility, warnings: warnings)
        case .outcome(.refused(let refusal), _) where [.requestOfEndedSession, .resultForgotten].contains(refusal.message):
            // The pool has refused only this copy of the command. It no longer knows whether it has applied an earlier one.
            audit.recordUnknownOutcome(of: command, by: principal, request)
            throw .outcomeUnknown("The pool has lost the answer for this server, for example because the server was fenced meanwhile.")
        case .outcome(.refused(let refusal), _):
            if let caller { limiter.noteRefusal(of: caller, at: clock.now().monotonic) }
            throw await refused(refusal, by: written.context, command, seenBy: visibility)
        case .notTaken(let cause): throw .notTaken(cause, written.context)
        case .unknown(let cause):
            audit.recordUnknownOutcome(of: command, by: principal, request)
            throw .outcomeUnknown(cause.words)
        }
    }

    /// Reads this server's state for a warning. A failure must not fail the write.
    private func peek<Value: Sendable>(seenBy visibility: Visibility, _ view: @escaping @Sendable (PoolView) -> Value) async -> Value? {
        guard case .value(let value, _) = await pool.read(.stale, seenBy: visibility, { state, _ in view(state) }) else { return nil }
        return value
    }

    /// Writes a command that repeats values of an object, without undoing a change that somebody makes at the same time.
    ///
    /// - Parameter make: reads the object, and returns the command with the version that it has read. It runs again after a conflict.
    func change(
        for request: APIRequest, body: [UInt8]? = nil, _ make: () async throws(APIRefusal) -> (PoolCommand, LogIndex)
    ) async throws(APIRefusal) -> Written {
        let principal = try await callers.caller(of: request).principal
        let demanded = try await expectedVersion(request)
        for _ in 0..<Self.attempts {
            let (command, version) = try await make()
            do throws(APIRefusal) {
                return try await write(command, principal: principal, for: request, body: body, expected: demanded ?? version)
            } catch {
                guard demanded == nil, error.problem.refusal == PoolRefusalType.changedMeanwhile.rawValue else { throw error }
            }
        }
        throw .tooMany("Too many requests change this object at the same time.", wait: .seconds(2))
    }

    /// Writes a command that is made from the request's object. Usually this server has its newest version, and need not ask the master.
    ///
    /// - Parameter make: returns the command, and a value for the answer. It runs again if this server's state may have been too old.
    func edit<Value: Sendable>(
        for request: APIRequest, _ make: @escaping View<(PoolCommand, Value)>
    ) async throws(APIRefusal) -> (Written, Value) {
        if let own = await ownDraft(for: request, make), let version = own.version {
            let principal = try await callers.caller(of: request).principal
            do throws(APIRefusal) {
                return (try await write(own.document.0, principal: principal, for: request, expected: version), own.document.1)
            } catch {
                guard error.problem.refusal == PoolRefusalType.changedMeanwhile.rawValue else { throw error }
            }
        }
        let (command, value) = try await reads.look(request, .linearizable, make).document
        return (try await write(command, for: request), value)
    }

    /// Nil if only the master's state can decide.
    private func ownDraft<Draft: Sendable>(for request: APIRequest, _ make: @escaping View<Draft>) async -> Reading<Draft>? {
        guard request.headers["if-match"] == nil else { return nil }
        do throws(APIRefusal) {
            let read = try await reads.look(request, .stale, make)
            // A state without an age can have entries that are never committed, so its versions prove nothing.
            return read.age == nil || read.meta.master == nil ? nil : read
        } catch {
            return nil
        }
    }

    /// Returns the refusal that a command would get now. It costs as much as a write, so it counts as one.
    func refusal(of command: PoolCommand, for request: APIRequest) async throws(APIRefusal) -> APIRefusal? {
        let caller = try await callers.caller(of: request)
        let entry = PoolEntry(command: command, principal: caller.principal, proposedAt: clock.now().wall)
        if caller.hasShares, let wait = limiter.admit(command, size: 0, by: caller, at: clock.now().monotonic) {
            throw .tooMany("You are making more than \(APILimits.changesPerSecond) changes per second.", wait: wait)
        }
        return try await rehearse(entry, seenBy: request.reader?.visibility ?? .nothing)
    }

    /// Tries an entry on a copy of the newest state, and returns its refusal.
    private func rehearse(_ entry: PoolEntry, seenBy visibility: Visibility) async throws(APIRefusal) -> APIRefusal? {
        switch await pool.rehearse(entry) {
        case .value(let refusal?, let context): return await refused(refusal, by: context, entry.command, seenBy: visibility)
        case .value(nil, _): return nil
        case .refused(let cause, let context): throw .notTaken(cause, context)
        }
    }

    /// Refuses a write before it reaches the log.
    private func admit(_ entry: PoolEntry, by caller: Caller, seenBy visibility: Visibility) async throws(APIRefusal) {
        guard caller.hasShares else { return }
        let words: [SealedSecret] = entry.command.sealedSecrets
        if !words.isEmpty, await peek(seenBy: visibility, { $0.sees(words) }) != true {
            throw APIRefusal(PoolRefusal(.invalidValue, .sealedSecretRefused))
        }
        let size = pool.size(of: entry)
        if limiter.needsRehearsal(size: size, by: caller, at: clock.now().monotonic) {
            if let refusal = try await rehearse(entry, seenBy: visibility) { throw refusal }
        }
        guard let wait = limiter.admit(entry.command, size: size, by: caller, at: clock.now().monotonic) else { return }
        throw .tooMany("You are making more than \(APILimits.changesPerSecond) changes per second.", wait: wait)
    }

    /// Writes a command, and answers from the state after it. This server has already applied the command, so no further message is needed.
    func write<Document: Encodable & Sendable>(
        _ command: PoolCommand, for request: APIRequest, body: [UInt8]? = nil, status: Int = 200, headers: [APIReply.Header] = [],
        _ view: @escaping View<Document>
    ) async throws(APIRefusal) -> Reply<Document> {
        try await answer(after: try await write(command, for: request, body: body), for: request, status: status, headers: headers, view)
    }

    /// Answers a request from the state after its write.
    func answer<Document: Encodable & Sendable>(
        after written: Written, for request: APIRequest, status: Int = 200, headers: [APIReply.Header] = [],
        _ view: @escaping View<Document>
    ) async throws(APIRefusal) -> Reply<Document> {
        // An answer without content has no version.
        let read = try await lookAfter(written, about: Document.self == DoneDocument.self ? nil : request.subject, view)
        return Reply(read.document, read, status: status, headers: headers)
    }

    /// Writes a command that deletes something. A task may continue the work.
    func writeEnding(_ command: PoolCommand, for request: APIRequest) async throws(APIRefusal) -> Reply<DoneDocument> {
        let written = try await write(command, for: request)
        let task: TaskID? = if case .task(let id) = written.result { id } else { nil }
        let read = try await lookAfter(written) { _, _ throws(APIRefusal) in DoneDocument(task: task?.number) }
        guard let task else { return Reply(read.document, read) }
        return Reply(read.document, read, status: 202, headers: [.location(API.showTask.path(task.description))])
    }

    /// Reads the state after a write. If somebody has already deleted the object, the state at the index of the write is restored.
    /// Otherwise a successful write would get the answer that the object does not exist.
    func lookAfter<Document: Sendable>(
        _ written: Written, about subject: APISubject? = nil, _ view: @escaping View<Document>
    ) async throws(APIRefusal) -> Reading<Document> {
        var read: Reading<Document>
        do throws(APIRefusal) {
            read = try await reads.look(.stale, seenBy: written.visibility, about: subject, view)
        } catch {
            guard error.problem.kind == .notFound else { throw error }
            read = try await lookBack(written, about: subject, view)
        }
        if !written.warnings.isEmpty { read.meta.warnings = written.warnings.map { FindingDocument($0) } }
        return read
    }

    private func lookBack<Document: Sendable>(
        _ written: Written, about subject: APISubject?, _ view: View<Document>
    ) async throws(APIRefusal) -> Reading<Document> {
        let context = try await reads.look(.stale, seenBy: .nothing) { _, context throws(APIRefusal) in context }.document
        do {
            let state = try await pool.span(from: written.index, through: written.index, seenBy: written.visibility).after
            return Reading(
                document: try view(state, context), meta: ResponseMeta(context, in: state), age: nil,
                version: subject.flatMap { state.version(of: $0) })
        } catch {
            throw Self.deletedSince(written.index)
        }
    }

    /// The refusal for a successful write whose object no longer exists.
    static func deletedSince(_ index: LogIndex) -> APIRefusal {
        APIRefusal(
            .gone, cause: "Your change succeeded, but somebody has since deleted the item that you changed.",
            remedy: RemedyDocument(
                text: "The history shows who deleted it.", commandLine: "To see who deleted it, run `ovm event ls --since \(index)`."))
    }

    /// Returns the client's idempotency key with a digest of method, path and body.
    static func idempotencyKey(_ key: UniqueIdentifier, _ method: String, _ path: String, body: [UInt8]) -> IdempotencyKey {
        IdempotencyKey(key: key, request: SHA256Digest(of: Array("\(method)\n\(path)\n".utf8) + body))
    }

    /// Converts a refusal of the pool into a problem. If no server fits, the problem has each server's reason.
    private func refused(
        _ refusal: PoolRefusal, by context: AnswerContext, _ command: PoolCommand, seenBy visibility: Visibility
    ) async -> APIRefusal {
        var problem = APIRefusal(refusal)
        let read = await pool.read(.stale, seenBy: visibility) {
            state, _ -> (ResponseMeta, [ServerExplanationDocument]?, ProblemDocument?) in
            let answer = ResponseMeta(context, in: state)
            let unknown = Self.unknownName(refusal.type, command, in: state)?.problem
            guard refusal.type == .noServerFits, let decision = Self.decision(behind: command, in: state) else {
                return (answer, nil, unknown)
            }
            return (answer, decision.servers, nil)
        }
        if case .value((let answer, let servers, let unknown), _) = read {
            if var unknown {
                unknown.refusal = problem.problem.refusal
                problem.problem = unknown
            }
            problem.problem.meta = answer
            problem.problem.servers = servers
        }
        return problem
    }

    /// Returns the placement decision behind a command that no server fits.
    private static func decision(behind command: PoolCommand, in state: PoolView) -> ExplanationDocument? {
        switch command {
        case .machine(let reference, .start):
            state.machine(reference).map { ExplanationDocument($0, state.decidePlacement(for: $0)) }
        case .machine(let reference, .migrate(let wish)):
            state.machine(reference).flatMap { machine in
                let repository = wish.repository?.name.flatMap { state.repository(named: $0)?.id }
                return state.migrationOutlook(of: machine, to: wish.target.flatMap { state.member($0)?.id }, into: repository).map {
                    ExplanationDocument(machine, $0.decision)
                }
            }
        default: nil
        }
    }

    /// Creates a better refusal for an unknown name, with the most similar name. Returns nil for all other refusals.
    private static func unknownName(_ type: PoolRefusalType, _ command: PoolCommand, in state: PoolView) -> APIRefusal? {
        do throws(APIRefusal) {
            switch type {
            case .machineNotFound: for name in command.machineNames { _ = try state.machine(atPath: name.text) }
            case .serverNotFound: for name in command.serverNames { _ = try state.server(atPath: name.text) }
            case .ruleNotFound:
                for name in command.ruleNames { _ = try state.rule(atPath: name.text, for: command.machine(addedTo: name)) }
            case .accountNotFound: if case .account(.named(let name), _) = command { _ = try state.account(atPath: name) }
            case .groupNotFound: for name in command.groupNames { _ = try state.group(atPath: name.text) }
            case .repositoryNotFound: if case .repository(.named(let name), _) = command { _ = try state.repository(atPath: name.text) }
            case .volumeNotFound: if case .volume(.named(let name), _) = command { _ = try state.volume(atPath: name.text) }
            case .templateNotFound: if case .template(.named(let name), _) = command { _ = try state.template(atPath: name.text) }
            default: break
            }
            return nil
        } catch {
            return error
        }
    }

    /// Returns the version that a write expects, from `If-Match`; nil if any version is accepted.
    ///
    /// The version is compared when the command is applied. Only then can no other change come in between.
    private func expectedVersion(_ request: APIRequest) async throws(APIRefusal) -> LogIndex? {
        guard let text = request.headers["if-match"] else { return nil }
        guard let subject = request.subject else {
            throw APIRefusal(
                .badRequest, cause: "\(request.method) \(APIRefusal.shown(request.path)) does not support If-Match.",
                remedy: "Omit If-Match.")
        }
        guard let tags = EntityTags(text) else {
            throw APIRefusal(
                .badRequest, cause: "The If-Match header is not valid.",
                remedy: "Use * or the ETag of an earlier answer, including its double quotes.")
        }
        guard case .these(let known) = tags else { return nil }
        let versions = known.compactMap { EntityTags.version(in: $0) }
        guard let first = versions.first else {
            throw APIRefusal(
                .preconditionFailed, cause: "The If-Match header does not contain a valid ETag.",
                remedy: "Read the object again, and send its ETag.")
        }
        guard versions.count > 1 else { return first }
        let present = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in state.version(of: subject) }.document
        return versions.first { $0 == present } ?? first
    }
}

// The names of the objects in a command.
extension PoolCommand {
    fileprivate var machineNames: [VirtualMachineName] {
        if case .machine(.named(let name), _) = self { [name] } else { [] }
    }

    fileprivate var serverNames: [ServerName] {
        let references: [MemberReference] =
            switch self {
            case .server(let server, _), .maintain(.evacuate(let server)), .maintain(.bringBack(let server)): [server]
            case .maintain(.checkUpdates(let servers)): servers
            case .createMachine(let definition): definition.preferredServers
            case .machine(_, .change(let change)): change.preferredServers ?? []
            case .machine(_, .migrate(let wish)): wish.target.map { [$0] } ?? []
            default: []
            }
        return references.compactMap(\.name)
    }

    fileprivate var ruleNames: [RuleName] {
        switch self {
        case .rule(let rule, _): [rule].compactMap(\.name)
        case .machine(_, .change(let change)): (change.addedRules + change.removedRules).compactMap(\.name)
        default: []
        }
    }

    fileprivate var groupNames: [GroupName] {
        let references: [GroupReference] =
            switch self {
            case .group(let group, _): [group]
            case .createMachine(let definition): definition.group.map { [$0] } ?? []
            case .machine(_, .assign(_, let group)): group.map { [$0] } ?? []
            case .createAccount(let definition): definition.groups
            case .account(_, .setGroups(let added, let removed)): added + removed
            default: []
            }
        return references.compactMap(\.name)
    }

    /// Returns the machine that this command adds to a rule; nil for other commands.
    fileprivate func machine(addedTo rule: RuleName) -> VirtualMachineName? {
        guard case .machine(.named(let name), .change(let change)) = self, change.addedRules.contains(.named(rule)) else { return nil }
        return name
    }
}

extension Reference {
    fileprivate var name: Name? { if case .named(let name) = self { name } else { nil } }
}
