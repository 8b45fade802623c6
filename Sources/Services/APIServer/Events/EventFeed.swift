import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine

/// One client's stream of server-sent events (WHATWG HTML §9.2).
struct EventFeed: Sendable {
    let service: PoolAPI
    let request: APIRequest
    let filter: EventFilter
    let first: EventListDocument
    let permit: ConcurrencyLimit.Ticket

    private enum Wake: Sendable {
        case applied
        case pulse
    }

    /// Writes events until the client disconnects or loses its credential, or until the agent or the server stops.
    @concurrent func run(into sink: inout any TextSink) async throws {
        // The seat expired before the stream began. The client needs no error, because it reconnects immediately.
        guard await service.streams.take(permit) else { return }
        do {
            try await feed(&sink)
        } catch {
            await service.streams.leave(permit)
            throw error
        }
        await service.streams.leave(permit)
    }

    @concurrent private func feed(_ sink: inout any TextSink) async throws {
        try await sink.write("retry: 1000\n\n")
        try await write(first, to: &sink)
        let (wakes, alarm) = AsyncStream.makeStream(of: Wake.self, bufferingPolicy: .bufferingNewest(1))
        try await withThrowingDiscardingTaskGroup { group in
            group.addTask { await ring(alarm) }
            try await follow(wakes, &sink)
            group.cancelAll()
        }
    }

    @concurrent private func follow(_ wakes: AsyncStream<Wake>, _ sink: inout any TextSink) async throws {
        var through = LogIndex(first.through)
        for await wake in wakes {
            var isQuiet = true
            while true {
                guard let news = await news(after: through) else { return }
                through = LogIndex(news.through)
                if news.events.isEmpty { break }
                try await write(news, to: &sink)
                isQuiet = false
            }
            // The index to resume from advances even if no event matches the filter. Otherwise it could become older than the stored
            // events.
            if isQuiet, wake == .pulse { try await sink.write("id: \(through)\n: still here\n\n") }
        }
    }

    /// Wakes the feed after entries were applied, and regularly to check that the client is still connected. Ends with the agent.
    private func ring(_ alarm: AsyncStream<Wake>.Continuation) async {
        await service.pool.ring(
            applied: { alarm.yield(.applied) }, pulse: { alarm.yield(.pulse) },
            every: { min(APILimits.eventStreamPulse, await service.callers.remainingLife(of: request) ?? APILimits.eventStreamPulse) })
        alarm.finish()
    }

    /// The events after an index. Returns nil if the stream must end, because the rights of the caller have changed or events are missing.
    private func news(after index: LogIndex) async -> EventListDocument? {
        do {
            return try await service.reads.lookAgain(request) { state, _ throws(APIRefusal) in
                try EventListDocument(state, after: index, filter)
            }
        } catch {
            return nil
        }
    }

    @concurrent private func write(_ list: EventListDocument, to sink: inout any TextSink) async throws {
        guard !list.events.isEmpty else { return }
        var text =
            list.tagsMissingThrough.map {
                """
                : this stream is incomplete. The pool has deleted old events about tag changes, up to log entry \($0).\n\n
                """
            } ?? ""
        for (position, event) in list.events.enumerated() {
            // Only the last event of an index has the index as its ID. A client that resumes from it has received all events of the index.
            let isLastOfIndex = position + 1 == list.events.count || list.events[position + 1].index != event.index
            if isLastOfIndex { text += "id: \(event.index)\n" }
            text += "event: \(event.kind)\ndata: \(String(decoding: try APIJSON.encode(event), as: UTF8.self))\n\n"
        }
        try await sink.write(text)
    }
}
