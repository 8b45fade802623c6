import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine

extension PoolAPI {
    /// A function that creates a document from the pool's state, as its reader may see it.
    typealias View<Document> = @Sendable (PoolView, AnswerContext) throws(APIRefusal) -> Document

    /// Answers from the pool's state, with the consistency that the request asks for.
    func answer<Document: Encodable & Sendable>(
        _ request: APIRequest, status: Int = 200, headers: [APIReply.Header] = [], _ view: @escaping View<Document>
    ) async throws(APIRefusal) -> APIReply {
        let consistency = try Self.consistency(of: request)
        let read = try await look(request, consistency, view)
        return reply(read.document, read, consistency, status: status, headers: headers)
    }

    /// Answers in the same way, and also from an earlier state if the request names one.
    ///
    /// - Parameter complete: adds facts that are not in the state, for example from this server's storage. An earlier state gets none.
    func answerAside<Document: Encodable & Sendable>(
        _ request: APIRequest, _ view: View<Document>,
        complete: (inout Document, PoolView, AnswerContext) async -> Void = { _, _, _ in }
    ) async throws(APIRefusal) -> APIReply {
        let consistency = try Self.consistency(of: request)
        let read = try await look(request, consistency) { state, context throws(APIRefusal) in (state, context) }
        let (present, context) = read.document
        let earlier = try await earlierState(for: request, before: present)
        do throws(APIRefusal) {
            var document = try view(earlier ?? present, context)
            if earlier == nil { await complete(&document, present, context) }
            return reply(document, read, consistency)
        } catch {
            var refusal = error
            refusal.problem.meta = read.meta
            refusal.stateAge = read.age
            throw refusal
        }
    }

    /// Answers with a document that was created from a reading.
    func reply<Source>(
        _ document: some Encodable & Sendable, _ read: Reading<Source>, _ consistency: ReadConsistency = .linearizable, status: Int = 200,
        headers: [APIReply.Header] = []
    ) -> APIReply {
        Self.reply(document, read, consistency, status: status, headers: headers)
    }

    static func reply<Source>(
        _ document: some Encodable & Sendable, _ read: Reading<Source>, _ consistency: ReadConsistency, status: Int = 200,
        headers: [APIReply.Header] = []
    ) -> APIReply {
        let headers = headers + APIReply.headers(of: read.meta) + Self.headers(ofAge: read.age, consistency)
        return .json(document, meta: read.meta, version: read.version, status: status, headers: headers)
    }

    /// The result of a view, with the state that it reflects.
    struct Reading<Document: Sendable>: Sendable {
        let document: Document
        let meta: ResponseMeta
        let age: Duration?
        /// The version of the request's object; nil if the object has none.
        let version: LogIndex?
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
        case .refused(let cause, let context): throw Self.notTaken(cause, context)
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
        case .refused(let cause, let context): throw Self.notTaken(cause, context)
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
        case .refused(let cause, let context): throw Self.notTaken(cause, context)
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

    static func consistency(of request: APIRequest) throws(APIRefusal) -> ReadConsistency {
        switch request.query["consistency"] {
        case nil, "linearizable": return .linearizable
        case "stale": return .stale
        case .some(let other): throw .badField("consistency", other, expected: "`linearizable` or `stale`")
        }
    }

    /// The header with the age of the answer to a stale read. Other answers have none.
    static func headers(ofAge age: Duration?, _ consistency: ReadConsistency) -> [APIReply.Header] {
        guard consistency == .stale else { return [] }
        return [APIReply.Header(APIHeader.age, age.map { String(max(0, $0.wholeNanoseconds) / 1_000_000) } ?? "unknown")]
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
