import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The events, as a list or as a stream.
struct EventHandlers: Handlers {
    static let routes = [
        Route(API.listEvents, listEvents)
    ]

    let api: PoolAPI

    func listEvents(_ request: APIRequest) async throws(APIRefusal) -> Reply<EventListDocument> {
        let since = try RequestValues.since(request)
        let filter = try EventFilter(request)
        // A HEAD request gets the head of the list, because a stream has only a body.
        guard request.accepts("text/event-stream"), request.method == "GET" else {
            let limit = try Self.count("limit", of: request)
            let last = try Self.count("last", of: request)
            return try await reads.answerAside(request) { state, _ throws(APIRefusal) in
                let since = since ?? state.eventsDroppedUpTo
                if let last { return try EventListDocument(state, newest: last, after: since, filter) }
                return try EventListDocument(state, after: since, filter, most: limit ?? APILimits.eventsAtOnce)
            }
        }
        guard request.query["limit"] == nil, request.query["last"] == nil else {
            throw APIRefusal(
                .badRequest, cause: "An event stream does not support the parameters `limit` and `last`.",
                remedy: "Omit them. To get a list instead of a stream, send the header `Accept: application/json`.")
        }
        guard filter.to == nil else {
            throw APIRefusal(
                .badRequest, cause: "An event stream does not support the parameter `to`.",
                remedy: "Omit that parameter. To get a list of past events instead, send the header `Accept: application/json`.")
        }
        let consistency = try RequestValues.consistency(of: request)
        // The first events are read before the stream begins, so that missing events get 410 and do not end the stream.
        let first = try await reads.look(request, consistency) { state, _ throws(APIRefusal) in
            // Without an index, the client gets only new events.
            try EventListDocument(state, after: since ?? state.appliedIndex, filter)
        }
        // The seat is reserved before the status line is sent, so that the status can be an error.
        let permit = try await callers.keepPermit(among: api.streams, for: try await callers.caller(of: request), "open event streams")
        let headers = [APIReply.Header("Content-Type", "text/event-stream"), APIReply.Header("Cache-Control", "no-store")]
        let feed = EventFeed(service: api, request: request, filter: filter, first: first.document, permit: permit)
        let stream = APIReply(
            status: 200, headers: headers + APIReply.headers(of: first.meta) + APIReply.headers(ofAge: first.age, consistency),
            content: .stream { sink in
                try await feed.run(into: &sink)
            })
        return Reply(otherwise: stream)
    }

    private static func count(_ name: String, of request: APIRequest) throws(APIRefusal) -> Int? {
        guard let text = request.query[name] else { return nil }
        let range = 1...APILimits.eventsAtOnce
        guard let count = Int(text), range.contains(count) else {
            throw .badField(name, text, expected: "\(range.lowerBound) to \(range.upperBound)")
        }
        return count
    }
}

extension EventListDocument {
    /// Lists the events after an index that match the filter, up to a limit. All events of one index are in the same answer, so that a
    /// client can resume from an index.
    init(
        _ state: PoolView, after since: LogIndex, _ filter: EventFilter, most limit: Int = APILimits.eventsAtOnce
    ) throws(APIRefusal) {
        guard let found = state.events(since, filter, most: limit + 1) else { throw Self.gone(since, state) }
        var events = found
        let isCut = found.count > limit
        if isCut, let next = found.last?.index {
            events.removeAll { $0.index == next }
            if events.isEmpty { events = (state.events(since, filter, most: PoolLimits.events) ?? []).filter { $0.index == next } }
        }
        let through = isCut ? events.last?.index : state.appliedIndex
        self.init(
            events: events.map { EventDocument($0, state) }, through: max(since, through ?? since).number,
            tagsMissingThrough: state.missingTags(after: since, filter))
    }

    /// Lists the newest events after an index that match the filter, oldest first.
    init(_ state: PoolView, newest count: Int, after since: LogIndex, _ filter: EventFilter) throws(APIRefusal) {
        guard let found = state.events(since, filter, most: PoolLimits.events) else { throw Self.gone(since, state) }
        // Newer events than the missing ones fill the list, unless all found events are in it.
        self.init(
            events: found.suffix(count).map { EventDocument($0, state) }, through: max(since, state.appliedIndex).number,
            tagsMissingThrough: state.missingTags(after: found.count > count ? found[found.count - count].index : since, filter))
    }

    private static func gone(_ since: LogIndex, _ state: PoolView) -> APIRefusal {
        gone(since, firstKept: state.eventsDroppedUpTo.next)
    }

    static func gone(_ since: LogIndex, firstKept first: LogIndex) -> APIRefusal {
        var refusal = APIRefusal(
            .gone, cause: "Some of the requested events are no longer stored.",
            remedy: RemedyDocument(
                text: "Begin at a later moment.",
                commandLine: "To get the events that are still stored, use `--since \(first.previous)` (in the API, the parameter `since`)."
            ))
        refusal.problem.firstIndex = first.number
        return refusal
    }
}

extension PoolView {
    /// The events after `index` that match, at most `most`; nil if some of them are no longer stored.
    fileprivate func events(_ index: LogIndex, _ filter: EventFilter, most: Int) -> [PoolEvent]? {
        events(after: index, most: most, where: filter.isEmpty ? nil : { filter.fits($0, in: self) })
    }

    /// The index up to which events of tags are missing after `index`; nil if none are missing, or if the filter excludes them.
    fileprivate func missingTags(after index: LogIndex, _ filter: EventFilter) -> UInt64? {
        filter.includesTags && tagEventsDroppedUpTo > index ? tagEventsDroppedUpTo.number : nil
    }
}

extension EventDocument {
    init(_ event: PoolEvent, _ state: PoolView) {
        let (sentence, remedy) = event.message.shown
        self.init(
            index: event.index.number, ordinal: event.ordinal, time: APITime(event.time), kind: event.kind,
            target: "\(event.objectKind) \(event.object)", principal: state.shown(principal: event.principal),
            reason: event.reason.isEmpty ? nil : event.reason,
            message: sentence ?? "", code: event.message.code, arguments: event.message.argumentsDocument, remedy: remedy)
    }
}
