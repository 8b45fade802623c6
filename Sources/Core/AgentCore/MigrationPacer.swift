package import PoolModel

/// Decides during the transfer of a guest's memory how far to slow the guest down, and when to give up. It also measures the pause.
///
/// Xen copies all memory, and then four times the pages that have changed during the round before. It then suspends the guest, and copies
/// the rest. It stops earlier only at a round of fewer than 50 pages (`simple_precopy_policy` in xg_sr_save.c).
///
/// So each round should be smaller than the one before, by a factor that makes the rest small enough. A guest changes about as many pages
/// as it gets CPU time. The pacer compares the wanted factor with the last one, and changes the guest's cap in that proportion.
///
/// All times are from one clock. Factors are in millionths.
package struct MigrationPacer: Sendable {
    private struct Round: Sendable {
        let pages: Int
        let began: Duration
        let processorTime: Duration?
    }

    /// The cap that the guest should have now, in hundredths of one CPU. Nil for its own one.
    package private(set) var cap: Int?
    /// The expected pause, after the pacer has given up.
    package private(set) var refusedPause: Duration?
    /// Whether the present round may be the last one before Xen asks the guest to suspend. It stays true.
    package private(set) var isSuspendNear: Bool = false

    private let memoryPages: Int
    private let virtualCPUs: Int
    private let ownCap: Int?
    private let limit: PauseLimit?

    private var round: Round?
    /// The number of rounds that have begun while the guest ran.
    private var rounds: Int = 0
    private var copiedPages: Int = 0
    private var copyTime: Duration = .zero
    /// The guest's use of CPUs in the last round with its own cap, in hundredths of one CPU.
    private var fullUse: Int = 0
    private var lowestPercent: Int = 100
    /// Whether the lowest cap has not made a round smaller. The guest then runs at its own speed again.
    private var isSlowingFutile: Bool = false
    private var slowedSince: Duration?
    private var slowedTime: Duration = .zero
    /// The time below `bearableCap`, up to the last change of the cap.
    private var starvedTime: Duration = .zero
    /// Xen asks the guest to suspend directly after its last report.
    private var lastReport: Duration
    private var suspension: (asked: Duration, done: Duration)?
    private var isCopied: Bool = false

    package static let pagesInMebibyte: Int = 256
    private static let liveRounds: Int = 5
    private static let smallRound: Int = 50
    /// The pause that is short enough. It is also QEMU's default.
    private static let goal: Duration = .milliseconds(300)
    /// A round of this share of the one before shows only that the guest has changed all pages in use, perhaps many times.
    private static let stagnant: Int = 950_000
    /// The assumed number of these changes.
    private static let hiddenRewrites: Int = 4
    /// A guest below a tenth of its speed hardly answers its clients. All such times of one send add up to this limit.
    private static let longestStarvation: Duration = .seconds(10)
    private static let one: Int = 1_000_000

    /// - Parameter ownCap: the guest's cap, in hundredths of one CPU. Nil without one.
    package init(memory: Mebibytes, virtualCPUs: Int, ownCap: Int?, limit: PauseLimit?, at now: Duration) {
        memoryPages = max(1, memory.count * Self.pagesInMebibyte)
        self.virtualCPUs = max(1, virtualCPUs)
        self.ownCap = ownCap
        self.limit = limit
        lastReport = now
    }

    /// Whether Xen suspends the guest after a round. The first round has the number 0.
    package static func isLastLiveRound(_ number: Int, pages: Int) -> Bool { number >= liveRounds - 1 || pages < smallRound }

    /// The time at which `timePassed` raises the present cap. Nil if that cap may stay.
    package var endOfStarvation: Duration? {
        guard let cap, let slowedSince, cap < bearableCap else { return nil }
        return slowedSince + Self.longestStarvation - starvedTime
    }

    /// Whether the guest has had its time below a tenth of its speed. The cap may then have risen within a round.
    package var hasStarved: Bool { starvedTime >= Self.longestStarvation }

    // MARK: Events

    /// - Parameters:
    ///   - pages: Xen's count. That of the first round includes the holes in the guest's address space.
    ///   - processorTime: the CPU time that the guest has used since its start. Nil if it is unknown.
    package mutating func beginRound(pages: Int, processorTime: Duration?, at now: Duration) {
        guard refusedPause == nil else { return }
        let next: Round = Round(pages: min(max(0, pages), memoryPages), began: now, processorTime: processorTime)
        lastReport = now
        if let suspension {
            guard let rest: Duration = time(toCopy: next.pages) else { return }
            return giveUp(ifLonger: now - suspension.done + rest, at: now)
        }
        endStarvation(at: now)
        let former: Round? = round
        round = next
        rounds += 1
        // After a short round, the guest may have changed no page. Xen then reports no further round.
        let isShort: Bool = time(toCopy: next.pages).map { $0 <= Self.goal } ?? false
        if isShort || Self.isLastLiveRound(rounds - 1, pages: next.pages) { isSuspendNear = true }
        if let former { steer(from: former, to: next) }
    }

    package mutating func endRound(at now: Duration) {
        lastReport = now
        guard suspension == nil else {
            isCopied = true
            return
        }
        guard let round else { return }
        copiedPages += round.pages
        copyTime += now - round.began
        // The guest needs CPU time to suspend itself. Under a low cap, that would take seconds of the pause.
        if Self.isLastLiveRound(rounds - 1, pages: round.pages) { setCap(nil, at: now) }
    }

    package mutating func guestSuspended(at now: Duration) {
        suspension = (lastReport, now)
        setCap(nil, at: now)
    }

    /// Raises a very low cap, and gives up if the copy of the rest has taken too long. A transfer that hangs reports nothing.
    package mutating func timePassed(to now: Duration) {
        endStarvation(at: now)
        guard let suspension, !isCopied, refusedPause == nil else { return }
        giveUp(ifLonger: now - suspension.done, at: now)
    }

    /// The pause so far. Nil before the guest is suspended.
    package func pause(at now: Duration) -> GuestPause? {
        suspension.map { GuestPause(now - $0.asked, slowedFor: slowedTime, toPercent: lowestPercent) }
    }

    // MARK: Decisions

    private mutating func steer(from former: Round, to next: Round) {
        guard former.pages > 0, next.began > former.began, let length: Duration = time(toCopy: next.pages) else { return }
        let goal: Duration = min(Self.goal, limit.map { Duration.milliseconds($0.milliseconds) / 2 } ?? Self.goal)
        let use: Int? = processorUse(from: former, to: next)
        if cap == nil, let use { fullUse = use }
        guard length > goal else { return }
        let roundsLeft: Int = max(1, Self.liveRounds - rounds + 1)
        let seen: Int = min(max(1, next.pages * Self.one / former.pages), 1_000 * Self.one)
        let factor: Int = seen >= Self.stagnant ? seen * Self.hiddenRewrites : seen
        var best: Int = seen
        if cap == lowestCap, seen >= Self.stagnant {
            isSlowingFutile = true
            setCap(nil, at: next.began)
        }
        if let use, use > 0, !isSlowingFutile {
            slow(to: use * Self.root(Self.ratio(goal, length), roundsLeft) / factor, at: next.began)
            // Only the last round must not rely on luck: the guest is suspended after it.
            best = (roundsLeft == 1 ? factor : seen) * min(lowestCap, use) / use
        }
        // The first round says little: it is mostly memory that the guest does not change.
        guard rounds > 2 else { return }
        giveUp(ifLonger: length * Self.power(min(Self.one, best), roundsLeft) / Self.one, at: next.began)
    }

    /// As in KVM, each virtual CPU keeps one percent. A migration that nobody has asked for leaves the guest half of its speed.
    private var lowestCap: Int { max(virtualCPUs, limit == .automatic ? fullUse / 2 : 0, hasStarved ? bearableCap : 0) }

    private var bearableCap: Int { fullUse / 10 }

    private mutating func endStarvation(at now: Duration) {
        guard let end: Duration = endOfStarvation, now >= end else { return }
        setCap(bearableCap, at: now)
    }

    private mutating func slow(to wanted: Int, at now: Duration) {
        let lower: Int = max(lowestCap, wanted)
        guard lower < fullUse, lower < ownCap ?? Int.max else { return setCap(nil, at: now) }
        lowestPercent = min(lowestPercent, lower * 100 / fullUse)
        setCap(lower, at: now)
    }

    private mutating func setCap(_ new: Int?, at now: Duration) {
        if let slowedSince { slowedTime += now - slowedSince }
        if let slowedSince, let cap, cap < bearableCap { starvedTime += now - slowedSince }
        slowedSince = new == nil ? nil : now
        cap = new
    }

    private mutating func giveUp(ifLonger expected: Duration, at now: Duration) {
        guard let limit, expected > .milliseconds(limit.milliseconds) else { return }
        refusedPause = expected
        setCap(nil, at: now)
    }

    /// By the average speed. A small round alone would mislead, because Xen's search for its pages takes longer than their copy.
    private func time(toCopy pages: Int) -> Duration? { copiedPages > 0 ? copyTime * pages / copiedPages : nil }

    /// In hundredths of one CPU.
    private func processorUse(from former: Round, to next: Round) -> Int? {
        guard let before: Duration = former.processorTime, let after: Duration = next.processorTime, after >= before else { return nil }
        let processors: Int = min(virtualCPUs * Self.one, Self.ratio(after - before, next.began - former.began))
        return (processors * 100 + Self.one / 2) / Self.one
    }

    private static func ratio(_ part: Duration, _ whole: Duration) -> Int {
        Int(clamping: part.attoseconds * Int128(one) / max(1, whole.attoseconds))
    }

    private static func power(_ base: Int, _ exponent: Int) -> Int { (0..<exponent).reduce(one) { product, _ in product * base / one } }

    /// The root of a factor up to one, by bisection.
    private static func root(_ value: Int, _ degree: Int) -> Int {
        var low: Int = 0
        var high: Int = one
        while high - low > 1 {
            let middle: Int = (low + high) / 2
            if power(middle, degree) > value { high = middle } else { low = middle }
        }
        return low
    }
}
