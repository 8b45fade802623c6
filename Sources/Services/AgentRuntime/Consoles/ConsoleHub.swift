import AgentPorts

/// A text console with all its viewers. Each viewer sees the whole output, and all type into the same line.
///
/// The guest never waits for a viewer, and no viewer waits for another. A slow viewer loses the oldest output, and sees a note in its
/// place.
actor ConsoleHub {
    private enum State {
        case opening
        case open(any ConsoleStream)
        case ended(ConsoleFailure?)
    }

    /// The state of one viewer.
    private struct Permit {
        var kept: [UInt8] = []
        var lost = 0
        var reader: CheckedContinuation<Void, Never>?
    }

    private var state = State.opening
    private var permits: [UInt64: Permit] = [:]
    private var lastPermit: UInt64 = 0
    private var joining: [CheckedContinuation<Void, Never>] = []

    /// The viewers that have closed their streams.
    private let leavings: AsyncStream<UInt64>
    private let leaving: AsyncStream<UInt64>.Continuation

    init() { (leavings, leaving) = AsyncStream.makeStream(of: UInt64.self) }

    /// Opens the console and distributes its output. Returns when the console ends, the last viewer has left, or the task is cancelled.
    func run(_ open: @escaping @Sendable () async throws(ConsoleFailure) -> any ConsoleStream) async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await self.pump(open) }
            group.addTask { [leavings] in
                for await permit in leavings { await self.leave(permit) }
            }
            await group.next()
            group.cancelAll()
        }
    }

    private func pump(_ open: @Sendable () async throws(ConsoleFailure) -> any ConsoleStream) async {
        do throws(ConsoleFailure) {
            let stream = try await open()
            state = .open(stream)
            admit()
            while let bytes = try await stream.read() { hand(bytes) }
            end(nil)
        } catch {
            end(error)
        }
    }

    /// Adds a viewer. Returns nil if the console has just ended. The caller may open it again then.
    func join() async throws(ConsoleFailure) -> (any ConsoleStream)? {
        if case .opening = state { await withCheckedContinuation { joining.append($0) } }
        switch state {
        case .ended(let failure?): throw failure
        case .ended(nil), .opening: return nil
        case .open:
            lastPermit += 1
            permits[lastPermit] = Permit()
            return HubViewer(hub: self, permit: lastPermit, leaving: leaving)
        }
    }

    /// Ends a console that will not be opened any more.
    func abandon() { end(.lost(cause: "The agent on the virtual machine's server is stopping.")) }

    // MARK: One viewer

    func read(_ permit: UInt64) async throws(ConsoleFailure) -> [UInt8]? {
        while true {
            if let bytes = take(permit) { return bytes }
            if case .ended(let failure) = state {
                if let failure { throw failure }
                return nil
            }
            guard permits[permit] != nil else { return nil }
            await withCheckedContinuation { permits[permit]?.reader = $0 }
        }
    }

    private func take(_ permit: UInt64) -> [UInt8]? {
        guard let place = permits[permit] else { return nil }
        if place.lost > 0 {
            permits[permit]?.lost = 0
            return Array("\r\n[ovm: \(place.lost) bytes of output were skipped here, because your connection could not keep up]\r\n".utf8)
        }
        guard !place.kept.isEmpty else { return nil }
        let bytes = Array(place.kept.prefix(ConsoleLimits.pieceBytes))
        permits[permit]?.kept.removeFirst(bytes.count)
        return bytes
    }

    func write(_ bytes: [UInt8], _ permit: UInt64) async throws(ConsoleFailure) {
        switch state {
        case .open(let stream) where permits[permit] != nil: try await stream.write(bytes)
        case .ended(let failure?): throw failure
        case .open, .opening, .ended: throw .lost(cause: "The console has ended.")
        }
    }

    private func leave(_ permit: UInt64) {
        permits.removeValue(forKey: permit)?.reader?.resume()
        guard permits.isEmpty, case .open(let stream) = state else { return }
        // New viewers can no longer join, and open the console again.
        state = .ended(nil)
        stream.close(nil)
    }

    // MARK: All of them

    private func admit() {
        let waiting = joining
        joining = []
        for continuation in waiting { continuation.resume() }
    }

    private func hand(_ bytes: [UInt8]) {
        for id in Array(permits.keys) {
            guard var permit = permits.removeValue(forKey: id) else { continue }
            permit.kept += bytes
            let surplus = permit.kept.count - ConsoleLimits.bufferBytes
            if surplus > 0 {
                // Half of the buffer is discarded at once. Otherwise a viewer that is always slow would cause a move of the whole buffer
                // for each byte.
                let gone = min(permit.kept.count, surplus + ConsoleLimits.bufferBytes / 2)
                permit.kept.removeFirst(gone)
                permit.lost += gone
            }
            let reader = permit.reader.take()
            permits[id] = permit
            reader?.resume()
        }
    }

    private func end(_ failure: ConsoleFailure?) {
        if case .ended = state {} else { state = .ended(failure) }
        admit()
        for id in Array(permits.keys) { permits[id]?.reader.take()?.resume() }
    }
}

/// One viewer's stream.
final class HubViewer: ConsoleStream {
    private let hub: ConsoleHub
    private let permit: UInt64
    private let leaving: AsyncStream<UInt64>.Continuation

    init(hub: ConsoleHub, permit: UInt64, leaving: AsyncStream<UInt64>.Continuation) {
        self.hub = hub
        self.permit = permit
        self.leaving = leaving
    }

    deinit { leaving.yield(permit) }

    func read() async throws(ConsoleFailure) -> [UInt8]? {
        do {
            return try await withTaskCancellationHandler {
                try await hub.read(permit)
            } onCancel: {
                close(nil)
            }
        } catch let failure as ConsoleFailure {
            throw failure
        } catch {
            throw .lost(cause: "The console has ended.")
        }
    }

    func write(_ bytes: [UInt8]) async throws(ConsoleFailure) { try await hub.write(bytes, permit) }

    func close(_ cause: ConsoleFailure?) { leaving.yield(permit) }
}
