import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine

extension PoolAPI {
    /// Shows the pool's state at the index `at`; without it, the current state.
    func showPoolState(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let consistency = try Self.consistency(of: request)
        // The document is built outside the agent's event loop, because the whole state takes too long for it.
        let present = try await look(request, consistency) { state, context throws(APIRefusal) in (state, context.mastership.master) }
        let (state, master) = present.document
        let page = try PoolStatePage(request)
        let asked = try Self.index("at", of: request)
        if let asked, let after = page.after, after.index != asked {
            throw APIRefusal(
                .badRequest,
                cause: "The parameter `at` asks for index \(asked), but the previous page was read at index \(after.index).",
                remedy: "Omit the parameter `at` when you request the next page.")
        }
        var base: PoolView?
        if let index = try Self.index("base", of: request) {
            try Self.require(index, upTo: state.appliedIndex)
            base = try await span(from: index, through: index, seenBy: try await reader(of: request).visibility).after
        }
        guard let index = page.after?.index ?? asked, asked != nil || index != state.appliedIndex else {
            return reply(try PoolStateDocument(state, page, base: base, master: master, firstKept: nil), present, consistency)
        }
        try Self.require(index, upTo: state.appliedIndex)
        let span = try await span(from: index, through: index, seenBy: try await reader(of: request).visibility)
        return reply(try PoolStateDocument(span.after, page, base: base, master: nil, firstKept: span.firstKept), present, consistency)
    }

    /// Shows the changes between two indexes, with originators and reasons.
    func showPoolDiff(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let consistency = try Self.consistency(of: request)
        let present = try await look(request, consistency) { state, _ throws(APIRefusal) in state.appliedIndex }
        guard let from = try Self.index("from", of: request) else {
            throw APIRefusal(.badRequest, cause: "The parameter `from` is missing.", remedy: "Send ?from=INDEX.")
        }
        let to = try Self.index("to", of: request) ?? present.document
        try Self.require(max(from, to), upTo: present.document)
        guard from <= to else {
            throw APIRefusal(
                .badRequest, cause: "`from` (\(from)) is greater than `to` (\(to)).", remedy: "Send the lower index as `from`.")
        }
        let span = try await span(from: from, through: to, seenBy: try await reader(of: request).visibility)
        return reply(try PoolDiffDocument(span, usable: request.usable), present, consistency)
    }

    /// Returns the state at the index `at`, for the lists that have this parameter. Nil if the request has none.
    func earlierState(for request: APIRequest, before present: PoolView) async throws(APIRefusal) -> PoolView? {
        guard let index = try Self.index("at", of: request) else { return nil }
        try Self.require(index, upTo: present.appliedIndex)
        return try await span(from: index, through: index, seenBy: try await reader(of: request).visibility).after
    }

    private static func index(_ name: String, of request: APIRequest) throws(APIRefusal) -> LogIndex? {
        guard let text = request.query[name] else { return nil }
        guard let number = UInt64(text), number > 0 else { throw .badField(name, text, expected: "a log index above 0") }
        return LogIndex(number)
    }

    private static func require(_ index: LogIndex, upTo applied: LogIndex) throws(APIRefusal) {
        guard index > applied else { return }
        throw beyondLog(index, applied)
    }

    static func beyondLog(_ index: LogIndex, _ applied: LogIndex) -> APIRefusal {
        APIRefusal(
            .notFound, cause: "The pool's log has no index \(index) yet. The newest index is \(applied).",
            remedy: "Ask for index \(applied) or lower."
        )
    }

    private func span(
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
                .gone, cause: "The history on this server does not go back to log index \(index). The oldest index is \(first).",
                remedy: "Ask for index \(first) or later, or try another server, which may have a longer history.")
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

extension PoolDiffDocument {
    /// - Parameter usable: the machines whose passwords the reader may see.
    init(_ span: PoolAccess.Span, usable: Visibility) throws(APIRefusal) {
        let diff = try PoolDiff(span, usable: usable)
        self.init(
            from: span.before.appliedIndex.number, to: span.after.appliedIndex.number, fromTime: APITime(span.before.poolTime),
            toTime: APITime(span.after.poolTime), firstIndex: span.firstKept.number, objectCount: diff.objectCount,
            objects: diff.objects)
    }
}
