package import APIDocuments

/// The query port's filter for events. An empty filter selects all events.
package struct EventFilterText: Hashable, Sendable {
    /// `vm/web01`, `vm/` or `web01`.
    package var object: String?
    /// `operator/admin`, `server/` or `admin`.
    package var principal: String?
    /// Event kinds such as `vm-placed`, separated by commas.
    package var kinds: String?
    package var from: APITime?
    package var to: APITime?
    /// Words that an event must have, separated by spaces.
    package var words: String?

    package init(
        object: String? = nil, principal: String? = nil, kinds: String? = nil, from: APITime? = nil, to: APITime? = nil,
        words: String? = nil
    ) {
        self.object = object
        self.principal = principal
        self.kinds = kinds
        self.from = from
        self.to = to
        self.words = words
    }

    func query(since: UInt64? = nil, limit: Int? = nil, last: Int? = nil) -> APIQuery {
        [
            "since": since?.description, "limit": limit?.description, "last": last?.description, "object": object, "principal": principal,
            "kind": kinds, "from": from?.description, "to": to?.description, "text": words,
        ]
    }
}
