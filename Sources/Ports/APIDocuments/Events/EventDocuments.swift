package struct EventDocument: APIObject {
    package var index: UInt64
    package var ordinal: Int
    package var time: APITime
    package var kind: String
    package var target: String
    package var principal: String
    package var reason: String?
    package var message: String
    package var code: String
    package var arguments: [String: JSONValue]?
    package var remedy: RemedyDocument?

    package static let schema = SchemaNotes(
        "Event", "An event in the pool, at one index of its log.",
        [
            Field("index", "The log index; several events may share one."),
            Field("ordinal", "The position among the events with the same index, from 0."),
            Field("time", "The pool time of the event."),
            Field("kind", .eventKind, "A stable identifier, such as `vm-placed`."),
            Field("target", .eventTarget, "The object of the event, such as `vm web01` or `server alpha`."),
            Field("principal", .principal, "The originator of the event, such as `operator admin` or `server alpha`."),
            Field("reason", "The reason that the originator gave; absent if there is none."),
            Field("message", "The event in words."),
            Field("code", "The stable code of `message`, such as `agent-restarted`."),
            Field("arguments", "The values in the sentence, by their names. Absent if there are none."),
            Field("remedy", "The advice that follows `message`. Absent if there is none."),
        ])

    package init(
        index: UInt64, ordinal: Int, time: APITime, kind: String, target: String, principal: String, reason: String?, message: String,
        code: String = "", arguments: [String: JSONValue]? = nil, remedy: RemedyDocument? = nil
    ) {
        self.index = index
        self.ordinal = ordinal
        self.time = time
        self.kind = kind
        self.target = target
        self.principal = principal
        self.reason = reason
        self.message = message
        self.code = code
        self.arguments = arguments
        self.remedy = remedy
    }

    /// The sentence and its advice, for a terminal.
    package var wholeMessage: String { message.followed(by: remedy) }
}

package struct EventListDocument: APIObject {
    package var events: [EventDocument]
    package var through: UInt64
    package var tagsMissingThrough: UInt64?

    package static let schema = SchemaNotes(
        "EventList", "Events after an index.",
        [
            Field("events", "The events, oldest first."),
            Field("through", "The last index that the list covers. Send it as `since` to get the following events."),
            Field(
                "tagsMissingThrough",
                """
                The last index up to which events of tags are missing from the list, because they are no longer stored. Absent if none are \
                missing.
                """),
        ])

    package init(events: [EventDocument], through: UInt64, tagsMissingThrough: UInt64? = nil) {
        self.events = events
        self.through = through
        self.tagsMissingThrough = tagsMissingThrough
    }
}
