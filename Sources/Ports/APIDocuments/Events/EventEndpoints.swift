import PoolModel

extension API {
    package static var listEvents: Endpoint<NoBody, EventListDocument> {
        Endpoint(
            .get, "/v1/events", for: .viewer,
            "Events after an index. With Accept: text/event-stream, a continuous stream. Resume it with Last-Event-ID or since.",
            """
            The pool keeps the newest \(PoolLimits.events) events, and \(PoolLimits.tagEvents) more of tags. If `since` is too old, the \
            answer is 410 with the first available index. If only events of tags are missing, the answer has `tagsMissingThrough`, and a \
            stream has a comment. `since` returns only events after that index: send `through` of the last answer. An event must match all \
            given filters. A stream without events sends a comment every \(APILimits.eventStreamPulse.components.seconds) seconds.
            """,
            query: [
                APIParameter("since", .natural, "only events after this log index"),
                APIParameter("limit", .whole(1...APILimits.eventsAtOnce), "the maximum number of events, oldest first; not for a stream"),
                APIParameter(
                    "last", .whole(1...APILimits.eventsAtOnce), "only this many of the newest events, oldest first; not for a stream"),
                APIParameter(
                    "object", .eventObject, "only events of this object: vm/web01, or vm/ for a whole kind, or web01 for any kind"),
                APIParameter(
                    "principal", .eventPrincipal,
                    "only events from this originator: operator/admin, or server/ for a whole kind, or admin for any kind"),
                APIParameter("kind", .eventKinds, "only these kinds, separated by commas: vm-placed,vm-stopping"),
                APIParameter(
                    "text", .searchText,
                    """
                    only events that have all these words in their message, target, principal or reason, in upper or lower case; at most \
                    \(APILimits.searchBytes) bytes
                    """),
                APIParameter("from", .time, "only from this time on (RFC 3339)"),
                APIParameter("to", .time, "only before this time (RFC 3339); not for a stream"),
            ], media: "text/event-stream", problems: [.gone])
    }
}
