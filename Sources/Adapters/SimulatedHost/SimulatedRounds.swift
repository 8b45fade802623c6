import AgentCore
import AgentPorts
import PoolModel

/// The course of one send, in Xen's rounds and under the agent's pacer. All times count from its beginning.
struct SimulatedRounds: Sendable {
    private(set) var length: Duration = .zero
    /// Nil if the send gives up while the guest runs.
    private(set) var suspension: Duration?
    private var pacer: MigrationPacer
    private var caps: [(since: Duration, cap: Int?)] = []
    private let limit: PauseLimit?

    /// - Parameters:
    ///   - copyTime: the time for one copy of all memory.
    ///   - load: a guest that rewrites its memory does so with one CPU.
    init(_ transfer: DomainTransfer, memory: Mebibytes, virtualCPUs: Int, load: SimulatedLoad?, copyTime: Duration) {
        limit = transfer.pauseLimit
        pacer = MigrationPacer(memory: memory, virtualCPUs: virtualCPUs, ownCap: load?.cap, limit: transfer.pauseLimit, at: .zero)
        let all: Int = max(1, memory.count * MigrationPacer.pagesInMebibyte)
        let inUse: Int = min(all, (load?.rewrittenMebibytes ?? 0) * MigrationPacer.pagesInMebibyte)
        let rate: Double = Double((load?.rewriteRate ?? 0) * MigrationPacer.pagesInMebibyte)
        var pages: Int = all
        var processorTime: Duration = .zero
        var number: Int = 0
        while transfer.isLive, pages > 0 {
            pacer.beginRound(pages: pages, processorTime: processorTime, at: length)
            guard pacer.refusedPause == nil else { return }
            caps.append((length, pacer.cap))
            let end: Duration = length + copyTime * pages / all
            var work: Duration = .zero
            if let raised: Duration = pacer.endOfStarvation, raised < end {
                work = (raised - length) * min(100, pacer.cap ?? 100) / 100
                length = raised
                pacer.timePassed(to: length)
                caps.append((length, pacer.cap))
            }
            let share: Int = min(100, pacer.cap ?? load?.cap ?? 100)
            work += (end - length) * share / 100
            length = end
            processorTime += work
            pacer.endRound(at: length)
            let isLast: Bool = MigrationPacer.isLastLiveRound(number, pages: pages)
            pages = Int(min(Double(inUse), rate * (work / Duration.seconds(1))))
            number += 1
            if isLast { break }
        }
        suspension = length
        pacer.guestSuspended(at: length)
        caps.append((length, pacer.cap))
        pacer.beginRound(pages: pages, processorTime: processorTime, at: length)
        if pacer.refusedPause == nil { length += copyTime * pages / all }
    }

    /// Nil if the send finishes.
    var failure: TransferFailure? { pacer.refusedPause.map { TransferFailure.longPause($0, limit: limit) } }

    var pause: GuestPause? { pacer.pause(at: length) }

    /// The cap that slows the guest down at this time. Nil if it has its own.
    func cap(at time: Duration) -> Int? { caps.last { $0.since <= time }?.cap }
}

/// A send that has not ended.
struct SimulatedSending: Sendable {
    let domain: UInt32
    let began: MonotonicInstant
    let rounds: SimulatedRounds
}
