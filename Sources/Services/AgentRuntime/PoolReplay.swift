package import AgentCore
package import AgentPorts
package import PoolModel
import PoolStateMachine
import RaftCore

/// Restores former states of the pool. It loads a stored snapshot, and then applies each entry with the same function as the agent.
///
/// The replay has its own state and runs outside the agent's loop. Its effects are discarded. Only one replay runs at a time, because it
/// may need the memory for a whole state and must read a large part of the log.
package actor PoolReplay: PoolArchive {
    private let past: any PastPort
    private let decoder: any PoolStateDecoding
    private let mostEntries: UInt64
    private var isBusy = false
    private var restored = RestoredStates()
    /// Discards `restored` after its lifetime. That frees its memory, and the next replay learns where the history begins by then.
    private var expiry: Task<Void, Never>?
    private static let lifetime: Duration = .seconds(60)

    /// The greatest number of entries that one request may replay. The log between two snapshots, with the entries after the second one, is
    /// much shorter.
    package static let mostEntries: UInt64 = 250_000

    package init(past: any PastPort, decoder: any PoolStateDecoding, mostEntries: UInt64 = PoolReplay.mostEntries) {
        self.past = past
        self.decoder = decoder
        self.mostEntries = mostEntries
    }

    deinit { expiry?.cancel() }

    package func span(from first: LogIndex, through last: LogIndex) async throws(ArchiveRefusal) -> PoolSpan {
        precondition(first <= last, "a span from \(first) through \(last) was requested")
        guard !isBusy else { throw .busy }
        isBusy = true
        defer { isBusy = false }
        let result: Result<Replay, ArchiveRefusal>
        do throws(PastError) {
            result = try await replay(from: first, through: last, after: await restoredState(before: first))
        } catch {
            switch error {
            case .notKept(let kept): throw .notKept(first: kept)
            case .notStored: throw .busy
            case .failed(let failure): throw .unreadable(message: failure.message)
            }
        }
        let replay = try result.get()
        remember(replay.restored)
        return PoolSpan(before: replay.before ?? replay.state, after: replay.state, steps: replay.steps, firstKept: replay.firstKept)
    }

    /// Returns a state of a former replay, if the log still leads to it. A server without a master also shows entries that a later master
    /// replaces.
    private func restoredState(before index: LogIndex) async -> RestoredState? {
        guard let known = restored.nearest(to: index) else { return nil }
        do throws(PastError) {
            if try await past.pastEntries(after: known.index.previous, through: known.index).first?.term == known.term { return known }
        } catch {
            // The replay from a snapshot reports the error if it matters.
        }
        restored = RestoredStates()
        return nil
    }

    private func remember(_ states: [RestoredState]) {
        restored.add(states)
        guard expiry == nil else { return }
        expiry = Task { [weak self] in
            do { try await Task.sleep(for: Self.lifetime) } catch { return }
            await self?.discardStates()
        }
    }

    private func discardStates() {
        restored = RestoredStates()
        expiry = nil
    }

    /// Runs outside the actor, so that other callers get the error `busy` at once.
    @concurrent
    private nonisolated func replay(
        from first: LogIndex, through last: LogIndex, after known: RestoredState?
    ) async throws(PastError) -> Result<Replay, ArchiveRefusal> {
        if let known { return try await run(Replay(state: known.state, first: first, last: last, firstKept: known.firstKept)) }
        let beginning = try await past.pastBeginning(before: first)
        var state = PoolState()
        if let stateSnapshot = beginning.stateSnapshot {
            do throws(PoolStateDecodingError) {
                state = try decoder.decode(stateSnapshot.data)
            } catch {
                return .failure(
                    .unreadable(message: "The stored history is damaged, or was written by a newer agent."))
            }
        }
        guard state.appliedIndex == beginning.stateSnapshot?.index ?? .zero, state.appliedIndex <= first else {
            return .failure(Self.broken)
        }
        return try await run(Replay(state: state, first: first, last: last, firstKept: beginning.first))
    }

    private nonisolated func run(_ start: Replay) async throws(PastError) -> Result<Replay, ArchiveRefusal> {
        var replay = start
        let last = replay.last
        let count = last.number - replay.state.appliedIndex.number
        guard count <= mostEntries else { return .failure(.tooLong(entries: count, most: mostEntries)) }
        var entries = try await read(after: replay.state.appliedIndex, through: last).get()
        while let newest = entries.last?.index {
            // The client has disconnected.
            guard !Task.isCancelled else { return .failure(.busy) }
            // Reading and decoding take as long as applying, so both run at the same time.
            async let following = read(after: newest, through: last)
            for entry in entries {
                guard entry.index == replay.state.appliedIndex.next else { return .failure(Self.broken) }
                replay.apply(entry)
            }
            entries = try await following.get()
        }
        return replay.state.appliedIndex == last ? .success(replay) : .failure(Self.broken)
    }

    /// Reads the next entries. There are none after `last`.
    private nonisolated func read(after index: LogIndex, through last: LogIndex) async -> Result<[RaftEntry], PastError> {
        guard index < last else { return .success([]) }
        do throws(PastError) { return .success(try await past.pastEntries(after: index, through: last)) } catch { return .failure(error) }
    }

    private static let broken = ArchiveRefusal.unreadable(message: "The stored log is damaged.")
}

/// A state to which entries are applied, from the first index to the last.
private struct Replay {
    var state: PoolState
    let first: LogIndex
    let last: LogIndex
    let firstKept: LogIndex
    /// The checkpoints, and the state at the last index.
    private(set) var restored: [RestoredState] = []
    private(set) var before: PoolState?
    private(set) var steps: [PoolStep] = []

    init(state: PoolState, first: LogIndex, last: LogIndex, firstKept: LogIndex) {
        self.state = state
        self.first = first
        self.last = last
        self.firstKept = firstKept
        if state.appliedIndex == first { before = state }
    }

    mutating func apply(_ entry: RaftEntry) {
        switch entry.content {
        case .command(let command):
            let outcome = state.apply(command, at: entry.index).outcome
            if entry.index > first, case .done = outcome { steps.append(step(command, at: entry.index)) }
        case .noOperation, .configuration:
            state.pass(entry)
        }
        if entry.index == first { before = state }
        if entry.index == last || RestoredStates.checkpointDistances.contains(where: { entry.index.number + $0 == last.number }) {
            restored.append(RestoredState(state: state, term: entry.term, firstKept: firstKept))
        }
    }

    private func step(_ command: PoolEntry, at index: LogIndex) -> PoolStep {
        PoolStep(
            index: index, time: state.poolTime, principal: command.principal, reason: command.reason,
            events: state.events.since(index.previous, most: PoolLimits.events) ?? [])
    }
}
