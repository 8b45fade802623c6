import PoolModel

/// Makes the server follow the lease, one call at a time: the watchdog, the pauses and the bar.
///
/// The next call follows from the state alone. So a new process goes on wherever the former one ended.
struct HostKeeper: Sendable {
    /// The agent may take one pause away, if it saw the pause of an earlier freeze and then stalled. The second pause still holds.
    private static let pausesOfDomain = 2
    private static let retryDelay = Duration.milliseconds(100)

    /// The call that is under way. `leaseEnd` is the end that a timer is being set to.
    private var pending: (call: HostCall, began: LeaseTime, leaseEnd: LeaseTime?)?
    /// The end of the lease that each timer was set to in time. Nil for any other setting.
    private var timerEnds: [LeaseTime?] = [nil, nil]
    /// Whether both timers were right at some time in this lease. From then on, one is always right.
    private var isGuarded = false
    /// The number of timers to set in this round of a freeze.
    private var feedsDue = 0
    private var timersStopped = 0
    /// The domains that are not known to be unprotected. Nil if a new list is needed.
    private var protected: [HeldDomain]?
    private var isListOutdated = false
    /// The domains that this process has crashed in this freeze.
    private var crashed: Set<UInt32> = []
    private var areJobsStopped = false
    private var isBarred = false
    /// The last finding since all domains were paused. Nil if a new one is needed.
    private var writes: UnfinishedWrites?
    private var hasBarFailed = false
    /// Whether this freeze began in a former process. That one may have ended between a call and its record, and left a pause too many.
    private var mayMissPauses: Bool
    private var wasSafe = false
    private var hasWarned = false
    private var isStopping = false
    private var hasExited = false
    private(set) var hasTimerFailed = false
    /// The time at which a call that failed is repeated.
    private(set) var retryAt: LeaseTime?

    init(after memory: HolderMemory) { mayMissPauses = memory.isFrozen }

    func mayRun(_ memory: HolderMemory) -> Bool {
        guard let end = memory.leaseEnd, memory.isArmed, !memory.isFrozen, isGuarded, !isStopping, timersStopped == 0 else { return false }
        if case .stopTimer = pending?.call { return false }
        // New terms can shorten the lease.
        return timerEnds.allSatisfy { $0.map { $0.remaining(until: end) >= .zero } ?? true }
    }

    /// Whether the freeze is complete: no protected domain runs, and no write can leave the server.
    func isSafe(_ memory: HolderMemory) -> Bool { memory.isFrozen && memory.leaseEnd == nil && wasSafe }

    mutating func beginRound() {
        protected = nil
        feedsDue = 2
    }

    mutating func listAgain() {
        protected = nil
        isListOutdated = pending?.call == .listDomains
    }

    mutating func beginStop() {
        isStopping = true
        listAgain()
    }

    mutating func leaseEnded(_ memory: inout HolderMemory) {
        timerEnds = [nil, nil]
        isGuarded = false
        wasSafe = false
        hasWarned = false
        crashed = []
        areJobsStopped = false
        writes = nil
        retryAt = nil
        pending?.leaseEnd = nil
        listAgain()
        guard memory.isArmed, !memory.isFrozen else { return }
        memory.isFrozen = true
        mayMissPauses = false
        memory.freezeCount &+= 1
    }

    // MARK: The next call

    /// - Parameter isWriting: whether a beat is under way. A process cannot end while a disk holds its write, and no new one could start.
    mutating func next(_ memory: inout HolderMemory, delaysBar: Bool, isWriting: Bool, at now: LeaseTime, _ effects: inout [HolderEffect])
        -> HolderEffect?
    {
        if let time = retryAt, now.remaining(until: time) <= .zero {
            retryAt = nil
            hasBarFailed = false
            if memory.mayHoldWrites, !wasSafe { writes = nil }
        }
        guard pending == nil, !hasExited else { return nil }
        var call: HostCall?
        if memory.mustReboot {
            if retryAt == nil { call = .reboot }
        } else if timersStopped > 0 {
            if retryAt == nil { call = .stopTimer(2) }
        } else if memory.isFrozen, memory.leaseEnd == nil {
            call = freeze(&memory, delaysBar: delaysBar, now, &effects)
        } else if retryAt == nil {
            call = run(&memory, now, &effects)
        }
        guard let call else {
            guard isStopping, !isWriting || !memory.isArmed else { return nil }
            hasExited = true
            if memory.isArmed { effects.append(.notice(.leftArmed)) }
            return .exit
        }
        checkRules(before: call, memory)
        if call == .reboot { effects.append(.notice(.rebooting)) }
        pending = (call, now, memory.leaseEnd)
        return .call(call)
    }

    /// Checks the rules of DESIGN.md for the calls that could let a machine run twice. If the holder ends here, the watchdog stays armed.
    private func checkRules(before call: HostCall, _ memory: HolderMemory) {
        let areTimersRight = memory.leaseEnd != nil && timerEnds.allSatisfy { $0 == memory.leaseEnd }
        switch call {
        case .unpause: precondition(areTimersRight && !memory.mayBeBarred, "a thaw before the lease, the timers and the storage are back")
        case .setBar(false): precondition(areTimersRight || !memory.mayHoldWrites, "the bar would let a write pass without a lease")
        case .setTimer: precondition(memory.leaseEnd != nil || isSafe(memory), "the watchdog is fed without a lease or a whole freeze")
        case .stopTimer(1): precondition(protected?.isEmpty == true, "the watchdog is disarmed beside a protected domain")
        case .pause, .crash, .setBar(true): precondition(memory.isFrozen && memory.leaseEnd == nil, "a freeze under a valid lease")
        case .stopTimer, .listDomains, .stopStorageJobs, .findUnfinishedWrites, .reboot: break
        }
    }

    private mutating func run(_ memory: inout HolderMemory, _ now: LeaseTime, _ effects: inout [HolderEffect]) -> HostCall? {
        guard let end = memory.leaseEnd, let configuration = memory.configuration else { return nil }
        let isNeeded = configuration.needsLease && (!isStopping || configuration.hasStorageJobs)
        if !memory.isArmed {
            guard isNeeded, !isStopping else { return nil }
            memory.isArmed = true
            timerEnds = [nil, nil]
            isGuarded = false
            effects.append(.notice(.armed))
        }
        // A thaw begins only when both timers are right.
        if timerEnds.contains(where: { $0 != end }) {
            let seconds = (now.remaining(until: end).wholeNanoseconds + 999_999_999) / 1_000_000_000 + 1
            return .setTimer(UInt32(memory.nextTimer + 1), seconds: UInt32(clamping: seconds))
        }
        if memory.isFrozen, let call = thaw(&memory, &effects) { return call }
        guard !isNeeded else { return nil }
        guard let protected else { return .listDomains }
        return protected.isEmpty ? .stopTimer(1) : nil
    }

    private mutating func thaw(_ memory: inout HolderMemory, _ effects: inout [HolderEffect]) -> HostCall? {
        wasSafe = false
        writes = nil
        if memory.mayBeBarred { return .setBar(false) }
        // The pause is forgotten first. A holder that is killed here leaves one pause too many, never one too few.
        if let last = memory.pauses.popLast() {
            if last.count > 1 { memory.pauses.append(HolderMemory.Pauses(domain: last.domain, count: last.count - 1)) }
            return .unpause(domain: last.domain)
        }
        // Xen does not tell how many pauses a domain has. It refuses the call when none is left.
        if mayMissPauses, let domain = memory.stoppedDomains.last { return .unpause(domain: domain) }
        memory.isFrozen = false
        memory.mayHoldWrites = false
        memory.stoppedDomains = []
        effects.append(.notice(.thawed))
        return nil
    }

    private mutating func freeze(
        _ memory: inout HolderMemory, delaysBar: Bool, _ now: LeaseTime, _ effects: inout [HolderEffect]
    ) -> HostCall? {
        guard let protected else { return retryAt == nil ? .listDomains : nil }
        // Each domain gets its first pause before any gets its second.
        for count in 1...Self.pausesOfDomain {
            if let domain = protected.first(where: { memory.pauses(of: $0.domain) < count }) {
                wasSafe = false
                writes = nil
                memory.mayHoldWrites = true
                if domain.canRun, !memory.stoppedDomains.contains(domain.domain) { memory.stoppedDomains.append(domain.domain) }
                return .pause(domain: domain.domain)
            }
        }
        if let domain = protected.first(where: { $0.hasPassthrough && !crashed.contains($0.domain) }) {
            wasSafe = false
            return retryAt == nil ? .crash(domain: domain.domain) : nil
        }
        if memory.configuration?.hasStorageJobs == true, !areJobsStopped {
            wasSafe = false
            writes = nil
            memory.mayHoldWrites = true
            return retryAt == nil ? .stopStorageJobs : nil
        }
        if memory.mayHoldWrites {
            if !isBarred, !delaysBar, !hasBarFailed {
                memory.mayBeBarred = true
                return .setBar(true)
            }
            guard let writes else { return .findUnfinishedWrites }
            if memory.isFenced {
                memory.mustReboot = true
                return .reboot
            }
            guard writes == .barrable, isBarred else {
                if !delaysBar, !hasWarned { effects.append(.notice(.awaitsReset)) }
                hasWarned = hasWarned || !delaysBar
                retryAt = retryAt ?? now + Self.retryDelay
                return nil
            }
        }
        if !wasSafe {
            wasSafe = true
            feedsDue = 2
            effects.append(.notice(.frozen(domains: protected.count)))
        }
        guard retryAt == nil else { return nil }
        if feedsDue > 0 { return .setTimer(UInt32(memory.nextTimer + 1), seconds: UInt32(memory.timing.lease.components.seconds + 1)) }
        guard !memory.mayHoldWrites else { return nil }
        // No write is left to hold back. An appeal needs the storage, and so does the agent to destroy the domains.
        if memory.mayBeBarred { return .setBar(false) }
        // A domain may have lost its protection since it was paused. It still needs the thaw.
        guard memory.pauses.isEmpty, memory.stoppedDomains.isEmpty else { return nil }
        return protected.isEmpty && (isStopping || memory.configuration?.needsLease == false) ? .stopTimer(1) : nil
    }

    // MARK: Answers

    mutating func receive(_ answer: HostAnswer, _ memory: inout HolderMemory, at now: LeaseTime, _ effects: inout [HolderEffect]) {
        guard let (call, began, leaseEnd) = pending else { return }
        pending = nil
        switch (call, answer) {
        case (.setTimer, .done):
            hasTimerFailed = false
            let isInTime = now.elapsed(since: began) <= LeaseTiming.slowestTimerCall
            timerEnds[memory.nextTimer] = isInTime ? leaseEnd : nil
            guard isInTime else { return }
            memory.nextTimer = 1 - memory.nextTimer
            feedsDue = max(0, feedsDue - 1)
            if !timerEnds.contains(nil) { isGuarded = true }
        case (.stopTimer(1), .done): timersStopped = 1
        case (.stopTimer, .done):
            timersStopped = 0
            isGuarded = false
            wasSafe = false
            memory.isArmed = false
            memory.isFrozen = false
            memory.pauses = []
            effects.append(.notice(.disarmed))
        case (.listDomains, .domains(let domains)): listed(domains, &memory)
        case (.pause(let domain), _):
            // A domain that has gone, or is dying, may refuse the pause.
            guard answer == .done || protected?.contains(where: { $0.domain == domain && !$0.canRun }) == true else {
                protected = nil
                return
            }
            let count = memory.pauses(of: domain) + 1
            memory.pauses.removeAll { $0.domain == domain }
            memory.pauses.append(HolderMemory.Pauses(domain: domain, count: count))
        case (.unpause(let domain), _): if answer != .done { memory.stoppedDomains.removeAll { $0 == domain } }
        case (.crash(let domain), .done):
            crashed.insert(domain)
            effects.append(.notice(.crashed(domain: domain)))
        case (.setBar(let isOn), .done):
            isBarred = isOn
            memory.mayBeBarred = isOn
            writes = nil
        case (.stopStorageJobs, .done): areJobsStopped = true
        case (.findUnfinishedWrites, .writes(let found)):
            // A thaw has not begun meanwhile, as it needs calls.
            writes = found
            if found == .none, memory.leaseEnd == nil, protected != nil { memory.mayHoldWrites = false }
            if found == .none, memory.mayHoldWrites { writes = nil }
        default:
            if case .setTimer = call { hasTimerFailed = true }
            if case .setBar = call {
                isBarred = false
                hasBarFailed = true
            }
            if call == .findUnfinishedWrites { writes = .unbarrable }
            retryAt = now + (call == .reboot ? LeaseTiming.interval : Self.retryDelay)
        }
    }

    private mutating func listed(_ domains: [HeldDomain], _ memory: inout HolderMemory) {
        // The list may be older than the end of the lease, and lack a domain that the agent has started since.
        guard !isListOutdated else {
            isListOutdated = false
            return
        }
        let unprotected = Set(memory.configuration?.unprotected ?? [])
        protected = domains.filter { !unprotected.contains($0.uuid) }
        // A domain that can run has lost the holder's pauses.
        let held = Set(domains.filter { !$0.canRun }.map(\.domain))
        memory.pauses.removeAll { !held.contains($0.domain) }
        memory.stoppedDomains.removeAll { !held.contains($0) }
    }
}

extension HolderMemory {
    fileprivate func pauses(of domain: UInt32) -> Int { pauses.first { $0.domain == domain }?.count ?? 0 }
}
