package import APIDocuments
import FoundationEssentials
import NIOHTTP1

/// Reads the pool's events without a gap, even if the connection changes.
actor EventReader {
    private let client: FailoverClient
    private let filter: EventFilterText
    private let onOlderState: (@Sendable (OlderState) -> Void)?
    /// The index after which reading resumes; nil to read only new events.
    private var since: UInt64?
    private var last: EventDocument?
    private var connection: HTTPConnection?
    private var parser = EventStreamParser()
    private var waiting: ArraySlice<EventStreamParser.Event> = []

    init(client: FailoverClient, since: UInt64?, filter: EventFilterText, onOlderState: (@Sendable (OlderState) -> Void)?) {
        self.client = client
        self.filter = filter
        self.since = since
        self.onOlderState = onOlderState
    }

    /// Waits for the next event. Throws if the caller cancels or if the pool can no longer be reached.
    func next() async throws(ClientError) -> EventDocument {
        while true {
            if let event = waiting.popFirst() {
                if let document = try take(event) { return document }
                continue
            }
            guard let connection else {
                try await connect()
                continue
            }
            try await readMore(from: connection)
        }
    }

    /// Decodes an event. Returns nil for an event that was already returned before the connection was lost.
    private func take(_ event: EventStreamParser.Event) throws(ClientError) -> EventDocument? {
        if event.data.isEmpty {
            since = event.id.flatMap(UInt64.init) ?? since
            return nil
        }
        let document: EventDocument
        do {
            document = try APIJSON.decode(EventDocument.self, from: Data(event.data.utf8))
        } catch {
            throw .badAnswer(cause: "The pool sent an event that cannot be read.")
        }
        if let number = event.id.flatMap(UInt64.init) { since = number }
        if let last, (document.index, document.ordinal) <= (last.index, last.ordinal) { return nil }
        last = document
        return document
    }

    private func connect() async throws(ClientError) {
        var headers = [(name: "Accept", value: "text/event-stream")]
        if let since { headers.append((name: "Last-Event-ID", value: String(since))) }
        var request = ClientRequest(.GET, API.listEvents.path(query: filter.query()), headers: headers)
        request.onOlderState = onOlderState
        let (head, opened) = try await client.open(request)
        connection = opened
        parser = EventStreamParser()
        // The first answer already has an index to resume from, even if no event has arrived yet.
        if since == nil { since = head.headers.first(name: APIHeader.index).flatMap(UInt64.init) }
    }

    private func readMore(from connection: HTTPConnection) async throws(ClientError) {
        do {
            guard let piece = try await connection.nextPiece(timeout: client.limits.silence) else { return try await lose() }
            waiting = try parser.feed(piece)[...]
        } catch let failure as AttemptFailure {
            if failure == .cancelled { throw .cancelled }
            try await lose()
        } catch let error as ClientError {
            throw error
        } catch {
            throw .badAnswer(cause: "The event stream of \(connection.address) cannot be read.")
        }
    }

    /// Drops the connection, and waits as long as the server asked.
    private func lose() async throws(ClientError) {
        connection = nil
        do {
            try await Task.sleep(for: parser.retry ?? .seconds(1))
        } catch {
            throw .cancelled
        }
    }
}

extension FailoverClient {
    /// Returns the pool's events after the index `since`, or only new events. After a lost connection it continues without a gap.
    ///
    /// The stream ends only with a `ClientError`.
    ///
    /// - Parameter onOlderState: as in ``ClientRequest``. It is called for each connection to a server without a master.
    package nonisolated func events(
        since: UInt64? = nil, filter: EventFilterText = EventFilterText(), onOlderState: (@Sendable (OlderState) -> Void)? = nil
    ) -> AsyncThrowingStream<EventDocument, any Error> {
        let reader = EventReader(client: self, since: since, filter: filter, onOlderState: onOlderState)
        return AsyncThrowingStream { try await reader.next() }
    }
}
