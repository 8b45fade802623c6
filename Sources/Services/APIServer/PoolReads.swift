import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine

/// A function that creates a document from the pool's state, as its reader may see it.
typealias View<Document> = @Sendable (PoolView, AnswerContext) throws(APIRefusal) -> Document

/// The result of a view, with the state that it reflects.
struct Reading<Document: Sendable>: Sendable {
    let document: Document
    var meta: ResponseMeta
    let age: Duration?
    /// The version of the request's object; nil if the object has none.
    let version: LogIndex?
}

/// Reads the pool's state for requests, with the rights of their callers.
final class PoolReads: Sendable {
    private let pool: PoolAccess
    private let clock: any ClockPort
    private let callers: Callers

    init(_ pool: PoolAccess, clock: any ClockPort, callers: Callers) {
        self.pool = pool
        self.clock = clock
        self.callers = callers
    }

    /// Answers from the pool's state, with the consistency that the request asks for.
    func answer<Document: Encodable & Sendable>(
        _ request: APIRequest, status: Int = 200, headers: [APIReply.Header] = [], _ view: @escaping View<Document>
    ) async throws(APIRefusal) -> Reply<Document> {
        let consistency = try RequestValues.consistency(of: request)
        let read = try await look(request, consistency, view)
        return Reply(read.document, read, consistency, status: status, headers: headers)
    }

    /// Answers in the same way, and also from an earlier state if the request names one.
    ///
    /// - Parameter complete: adds facts that are not in the state, for example from this server's storage. An earlier state gets none.
    func answerAside<Document: Encodable & Sendable>(
        _ request: APIRequest, _ view: View<Document>,
        complete: (inout Document, PoolView, AnswerContext) async -> Void = { _, _, _ in }
    ) async throws(APIRefusal) -> Reply<Document> {
        let consistency = try RequestValues.consistency(of: request)
        let read = try await look(request, consistency) { state, context throws(APIRefusal) in (state, context) }
        let (present, context) = read.document
        let earlier = try await earlierState(for: request, before: present)
        do throws(APIRefusal) {
            var document = try view(earlier ?? present, context)
            if earlier == nil { await complete(&document, present, context) }
            return Reply(document, read, consistency)
        } catch {
            var refusal = error
            refusal.problem.meta = read.meta
            refusal.stateAge = read.age
            throw refusal
        }
    }

    /// Reads the state for the request's caller. The caller must still be known at the index of the answer.
    func look<Document: Sendable>(
        _ request: APIRequest, _ consistency: ReadConsistency, _ view: @escaping View<Document>
    ) async throws(APIRefusal) -> Reading<Document> {
        let read = await pool.read(consistency, showing: request.credential, at: clock.now().wall) { [subject = request.subject] in
            Self.reading($0, $2, about: subject, view)
        }
        switch read {
        case .value(let result, _): return try result.get().get()
        case .refused(let cause, let context): throw .notTaken(cause, context)
        }
    }

    /// Reads the state for a client that has been connected for a while. The rights of its caller must be the same as at the beginning.
    /// Otherwise the connection must end, and the client can open another one with its present rights.
    func lookAgain<Document: Sendable>(_ request: APIRequest, _ view: @escaping View<Document>) async throws(APIRefusal) -> Document {
        let read = await pool.read(.stale, showing: request.credential, at: clock.now().wall) { [former = request.reader] in
            $1 == former ? Self.reading($0, $2, about: nil, view) : .failure(Self.rightsChanged)
        }
        switch read {
        case .value(let result, _): return try result.get().get().document
        case .refused(let cause, let context): throw .notTaken(cause, context)
        }
    }

    /// Returns when a condition no longer holds in this server's state, or after `time`. An error ends the wait too, because the
    /// following read reports it.
    func wait(
        _ request: APIRequest, atMost time: Duration, while condition: @escaping @Sendable (PoolView) throws(APIRefusal) -> Bool
    ) async {
        let indexes: AsyncStream<LogIndex> = pool.appliedIndexes()
        @Sendable func holds() async -> Bool {
            do {
                return try await self.lookAgain(request) { state, _ throws(APIRefusal) in try condition(state) }
            } catch {
                return false
            }
        }
        await withTaskGroup(of: Void.self) { group in
            group.addTask {
                var applied = indexes.makeAsyncIterator()
                while await holds(), await applied.next() != nil {}
            }
            group.addTask { do { try await Task.sleep(for: time) } catch {} }
            await group.next()
            group.cancelAll()
        }
    }

    private static let rightsChanged = APIRefusal(
        .unauthenticated, cause: "Your account's permissions have changed since this connection was opened.", remedy: "Connect again.")

    /// Reads the state without a check of the caller.
    ///
    /// - Parameters:
    ///   - sight: the objects that the document may show.
    ///   - subject: the object whose version the answer gets.
    func look<Document: Sendable>(
        _ consistency: ReadConsistency, seenBy visibility: Visibility, about subject: APISubject? = nil, _ view: @escaping View<Document>
    ) async throws(APIRefusal) -> Reading<Document> {
        switch await pool.read(consistency, seenBy: visibility, { Self.reading($0, $1, about: subject, view) }) {
        case .value(let result, _): return try result.get()
        case .refused(let cause, let context): throw .notTaken(cause, context)
        }
    }

    static func reading<Document: Sendable>(
        _ state: PoolView, _ context: AnswerContext, about subject: APISubject?, _ view: View<Document>
    ) -> Result<Reading<Document>, APIRefusal> {
        let answer = ResponseMeta(context, in: state)
        do throws(APIRefusal) {
            let version = subject.flatMap { state.version(of: $0) }
            return .success(Reading(document: try view(state, context), meta: answer, age: context.age, version: version))
        } catch {
            var refusal = error
            refusal.problem.meta = answer
            refusal.stateAge = context.age
            return .failure(refusal)
        }
    }

    // MARK: History

    /// Returns the state at the index `at`, for the lists that have this parameter. Nil if the request has none.
    func earlierState(for request: APIRequest, before present: PoolView) async throws(APIRefusal) -> PoolView? {
        guard let index = try RequestValues.index("at", of: request) else { return nil }
        try Self.require(index, upTo: present.appliedIndex)
        return try await span(from: index, through: index, seenBy: try await callers.reader(of: request).visibility).after
    }

    static func require(_ index: LogIndex, upTo applied: LogIndex) throws(APIRefusal) {
        guard index > applied else { return }
        throw beyondLog(index, applied)
    }

    static func beyondLog(_ index: LogIndex, _ applied: LogIndex) -> APIRefusal {
        APIRefusal(
            .notFound, cause: "The pool's history has not reached that moment yet.",
            remedy: RemedyDocument(
                text: "Choose an earlier moment.", commandLine: "Ask for index \(applied) or lower, instead of \(index).")
        )
    }

    func span(
        from first: LogIndex, through last: LogIndex, seenBy visibility: Visibility
    ) async throws(APIRefusal) -> PoolAccess.Span {
        do throws(ArchiveRefusal) {
            return try await pool.span(from: first, through: last, seenBy: visibility)
        } catch {
            throw Self.refusal(of: error, asking: first)
        }
    }

    /// Converts the archive's refusal to show the state at an index.
    static func refusal(of refusal: ArchiveRefusal, asking index: LogIndex) -> APIRefusal {
        switch refusal {
        case .notKept(let first):
            var gone = APIRefusal(
                .gone, cause: "The history on this server does not go back to that moment.",
                remedy: RemedyDocument(
                    text: "Choose a later moment, or try another server.",
                    commandLine: "Ask for index \(first) or later instead of \(index), or try another server with a longer history."))
            gone.problem.firstIndex = first.number
            return gone
        case .busy:
            var busy = APIRefusal(
                .tooMany, cause: "This server answers only one history request at a time, and is busy now.",
                remedy: "Try again, or use another server.")
            busy.retryAfterSeconds = APILimits.retryAfterSeconds
            return busy
        case .tooLong(let entries, let most):
            return APIRefusal(
                .tooLarge, cause: "The requested range is too long: \(entries) log entries, limit \(most).",
                remedy: "Request a shorter range.")
        case .unreadable(let message):
            return APIRefusal(
                .internalError, cause: "The pool's history is not available on this server. \(message)",
                remedy: "Another server of the pool may still have the history.")
        }
    }
}

extension ResponseMeta {
    /// Creates the description of the state that an answer reflects. The master's name comes from that state.
    init(_ context: AnswerContext, in state: PoolView) {
        let master = context.mastership.master.flatMap(state.nameOfServer)?.text
        self.init(
            master: master, term: context.mastership.term.number, index: state.appliedIndex.number,
            servers: state.membersChangedAt.number)
    }
}
