import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine

/// One client's stream of changed documents.
struct LiveFeed: Sendable {
    let service: PoolAPI
    let request: APIRequest
    let visibility: Visibility
    /// The log index that the client knows. 0 if it knows nothing.
    let since: LogIndex
    let permit: ConcurrencyLimit.Ticket

    enum Wake: Sendable {
        /// Log entries were applied. More will probably follow at once.
        case applied
        /// The mirror has new documents.
        case news
        case pulse
    }

    /// The last message.
    private struct Sent {
        var version: UInt64
        var index: LogIndex
        var master: ServerName?
        var time = ContinuousClock.now
    }

    /// Writes changes until the client disconnects or its rights change, or until the agent or the server stops.
    @concurrent func run(into sink: inout any TextSink) async throws {
        // The seat expired before the stream began. The client reconnects immediately.
        guard await service.watchLimit.take(permit) else { return }
        let mirror = await service.mirrors.join(visibility)
        let result: Result<Void, any Error>
        do {
            result = .success(try await watch(mirror, &sink))
        } catch {
            result = .failure(error)
        }
        await service.mirrors.leave(visibility)
        await service.watchLimit.leave(permit)
        try result.get()
    }

    @concurrent private func watch(_ mirror: LiveMirror, _ sink: inout any TextSink) async throws {
        guard let sent = try await begin(mirror, &sink) else { return }
        let (wakes, alarm) = AsyncStream.makeStream(of: Wake.self, bufferingPolicy: .bufferingNewest(1))
        let number = await mirror.join(alarm)
        let result: Result<Void, any Error>
        do {
            try await withThrowingDiscardingTaskGroup { group in
                group.addTask { await ring(alarm) }
                try await follow(wakes, mirror, sent, &sink)
                group.cancelAll()
            }
            result = .success(())
        } catch {
            result = .failure(error)
        }
        await mirror.leave(number)
        try result.get()
    }

    // MARK: The first message

    /// Sends everything that the client does not know. Returns nil if it must read the lists again, or if it has lost its rights.
    @concurrent private func begin(_ mirror: LiveMirror, _ sink: inout any TextSink) async throws -> Sent? {
        // Nobody else may have updated the mirror since the client read its lists.
        guard let head = await look(mirror, LiveMirror.Duty(isReview: false, needsProgress: false)) else { return nil }
        var (known, former): (LogIndex, PoolView?) = (since, nil)
        if since > .zero {
            // The events are read after the documents. So no deletion is missing in both.
            switch await service.pool.catchUp(from: since) {
            case .versions: break
            case .comparison:
                do throws(ArchiveRefusal) {
                    former = try await service.pool.span(from: since, through: since, seenBy: visibility).before
                } catch {
                    return nil
                }
                known = .zero
            case .nothing: return nil
            }
            // Without a master, machines can have another status although no log entry says so.
            if head.master == nil { known = .zero }
        }
        let (content, version, index) = await mirror.beginning(since: known, former: former)
        try await sink.write(head.text(at: index, try content.members()))
        return Sent(version: version, index: index, master: head.master)
    }

    // MARK: Changes

    @concurrent private func follow(
        _ wakes: AsyncStream<Wake>, _ mirror: LiveMirror, _ first: Sent, _ sink: inout any TextSink
    ) async throws {
        var sent = first
        for await wake in wakes {
            // Changes often come together, and one message is cheaper than many.
            if wake == .applied { try await Task.sleep(for: APILimits.watchBatch) }
            guard let head = await look(mirror, await mirror.duty()), let news = try await mirror.news(after: sent.version) else { return }
            sent.version = news.version
            let silence = ContinuousClock.now - sent.time
            let isDue =
                !news.members.isEmpty || head.master != sent.master || silence >= APILimits.watchPulse
                || news.index > sent.index && silence >= APILimits.watchBeat
            guard isDue else { continue }
            try await sink.write(head.text(at: news.index, news.members))
            sent = Sent(version: news.version, index: news.index, master: head.master)
        }
    }

    /// Checks the rights of the client, and does the work on the mirror that is due. Returns nil if the rights have changed.
    private func look(_ mirror: LiveMirror, _ duty: LiveMirror.Duty?) async -> LiveHead? {
        do throws(APIRefusal) {
            // A copy of the state makes the next write slower, so only the stream with the duty takes one.
            let (head, master, voters, state) = try await service.reads.lookAgain(request) { state, context throws(APIRefusal) in
                let master = context.mastership.master
                return (
                    LiveHead(master: master.flatMap(state.nameOfServer), age: context.age), master, context.voters,
                    duty == nil ? nil : state
                )
            }
            guard let duty, let state else { return head }
            // Only the master knows the progress.
            let progress = duty.needsProgress && master != nil ? await TaskHandlers(api: service).progressDocuments() : nil
            await mirror.update(to: state, master: master, voters: voters, isReview: duty.isReview, progress: progress)
            return head
        } catch {
            return nil
        }
    }

    /// Wakes the feed after entries were applied, and regularly: the loss of the master, the age of the state and the progress of tasks are
    /// in no log entry. Ends with the agent.
    private func ring(_ alarm: AsyncStream<Wake>.Continuation) async {
        await service.pool.ring(applied: { alarm.yield(.applied) }, pulse: { alarm.yield(.pulse) }, every: { APILimits.watchBeat })
        alarm.finish()
    }
}

extension PoolAccess {
    /// Calls `applied` after log entries were applied, and `pulse` after each pause. Ends with the agent.
    func ring(
        applied: @escaping @Sendable () -> Void, pulse: @escaping @Sendable () -> Void,
        every pause: @escaping @Sendable () async -> Duration
    ) async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask { for await _ in self.appliedIndexes() { applied() } }
            group.addTask {
                while !Task.isCancelled {
                    do { try await Task.sleep(for: await pause()) } catch { return }
                    pulse()
                }
            }
            await group.next()
            group.cancelAll()
        }
    }
}
