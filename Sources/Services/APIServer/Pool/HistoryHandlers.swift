import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The former states of the pool, and their differences.
struct HistoryHandlers: Handlers {
    static let routes = [
        Route(API.showPoolState, showPoolState),
        Route(API.showPoolDiff, showPoolDiff),
    ]

    let api: PoolAPI

    /// Shows the pool's state at the index `at`; without it, the current state.
    func showPoolState(_ request: APIRequest) async throws(APIRefusal) -> Reply<PoolStateDocument> {
        let consistency = try RequestValues.consistency(of: request)
        // The document is built outside the agent's event loop, because the whole state takes too long for it.
        let present = try await reads.look(request, consistency) { state, context throws(APIRefusal) in (state, context.mastership.master) }
        let (state, master) = present.document
        let page = try PoolStatePage(request)
        let asked = try RequestValues.index("at", of: request)
        if let asked, let after = page.after, after.index != asked {
            throw APIRefusal(
                .badRequest,
                cause: "The parameter `at` asks for index \(asked), but the previous page was read at index \(after.index).",
                remedy: "Omit the parameter `at` when you request the next page.")
        }
        var base: PoolView?
        if let index = try RequestValues.index("base", of: request) {
            try PoolReads.require(index, upTo: state.appliedIndex)
            base = try await reads.span(from: index, through: index, seenBy: try await callers.reader(of: request).visibility).after
        }
        guard let index = page.after?.index ?? asked, asked != nil || index != state.appliedIndex else {
            let document = try SplicedDocument<PoolStateDocument>(state, page, base: base, master: master, firstKept: nil)
            return Reply(spliced: Reply(document, present, consistency))
        }
        try PoolReads.require(index, upTo: state.appliedIndex)
        let span = try await reads.span(from: index, through: index, seenBy: try await callers.reader(of: request).visibility)
        let document = try SplicedDocument<PoolStateDocument>(span.after, page, base: base, master: nil, firstKept: span.firstKept)
        return Reply(spliced: Reply(document, present, consistency))
    }

    /// Shows the changes between two indexes, with originators and reasons.
    func showPoolDiff(_ request: APIRequest) async throws(APIRefusal) -> Reply<PoolDiffDocument> {
        let consistency = try RequestValues.consistency(of: request)
        let present = try await reads.look(request, consistency) { state, _ throws(APIRefusal) in state.appliedIndex }
        guard let from = try RequestValues.index("from", of: request) else {
            throw APIRefusal(.badRequest, cause: "The parameter `from` is missing.", remedy: "Send ?from=INDEX.")
        }
        let to = try RequestValues.index("to", of: request) ?? present.document
        try PoolReads.require(max(from, to), upTo: present.document)
        guard from <= to else {
            throw APIRefusal(
                .badRequest, cause: "`from` (\(from)) is greater than `to` (\(to)).", remedy: "Send the lower index as `from`.")
        }
        let span = try await reads.span(from: from, through: to, seenBy: try await callers.reader(of: request).visibility)
        return Reply(try PoolDiffDocument(span, usable: request.usable), present, consistency)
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
