package import PoolModel

/// The lease holder of one server, as a value: inputs to effects. It renews the lease, and `HostKeeper` makes the server follow it.
package struct LeaseHolder: Sendable {
    private let boot: UniqueIdentifier
    private var memory: HolderMemory
    private var saved: HolderMemory
    private var host: HostKeeper
    /// `LeaseTerms.digest` of the configuration.
    private var digest: UInt64?
    private var confirmed = LogIndex.zero
    private var nextRound: LeaseTime?
    private var writing: (beat: Beat, slot: Int, began: LeaseTime)?
    private var appealing: (beat: Beat, lastCounter: UInt64, began: LeaseTime)?
    /// The beats and appeals that have not ended, also those at a former place of the slots.
    private var openWrites: Int = 0
    private var lastBeat: LeaseTime?
    /// The last session for which "ended" was tried, and whether it is in the slot.
    private var endedBeat: (session: SessionNumber, isWritten: Bool)?
    /// After an order the bar waits until this time, because it would also keep "ended" from the slot.
    private var barDelay: LeaseTime?
    private var lastCommand: UInt64 = 0
    private var told: HolderStatus?
    private var hasWatchdog = true
    private var hasGuestNetwork = true

    /// - Parameter memory: the last `.save` of this boot. The first input must follow at once.
    package init(boot: UniqueIdentifier, memory: HolderMemory = HolderMemory()) {
        self.boot = boot
        self.memory = memory
        saved = memory
        host = HostKeeper(after: memory)
        digest = memory.configuration?.terms?.digest
    }

    /// The time until the holder needs a `.tick`, if no other input comes. Ask after each step.
    package func nextWake(at now: LeaseTime) -> Duration {
        let times = [nextRound ?? now, memory.leaseEnd, barDelay, host.retryAt]
        return times.reduce(LeaseTiming.interval) { wait, time in time.map { min(wait, max(.zero, now.remaining(until: $0))) } ?? wait }
    }

    /// - Parameter now: read after the input came.
    package mutating func step(_ input: HolderInput, at now: LeaseTime) -> [HolderEffect] {
        var effects: [HolderEffect] = []
        let isRound = nextRound.map { now.remaining(until: $0) <= .zero } ?? true
        if isRound {
            nextRound = now + LeaseTiming.interval
            host.beginRound()
        }
        if isRound || memory.leaseEnd == nil { renewWithoutMaster(now) }
        // The end comes first, so that no late input hides it.
        if let end = memory.leaseEnd, now.remaining(until: end) <= .zero { endLease(&effects) }
        if let end = barDelay, now.remaining(until: end) <= .zero { barDelay = nil }
        var mustTell = isRound
        let formerSlots = memory.slots
        switch input {
        case .tick: break
        case .command(let command):
            obey(command, now, &effects)
            mustTell = true
        case .agentConnected:
            lastCommand = 0
            mustTell = true
        case .hostAnswered(let answer): host.receive(answer, &memory, at: now, &effects)
        case .beatEnded(let result): beatEnded(result, now, &effects)
        case .appealEnded(let result): appealEnded(result, now, &effects)
        case .thawByHand: thawByHand(now, &effects)
        case .hostRead(let watchdog, let network):
            hasWatchdog = watchdog
            hasGuestNetwork = network
        case .stop: host.beginStop()
        }
        if memory.slots.isReplaced, !formerSlots.isReplaced { effects.append(.notice(.slotsReplaced)) }
        if memory.slots.hasSeenFence, !formerSlots.hasSeenFence { effects.append(.notice(.fenceSeen)) }
        precondition(memory.leaseEnd.map { now.remaining(until: $0) > .zero } ?? true, "a lease outlived its end")
        let action = host.next(&memory, delaysBar: barDelay != nil, isWriting: openWrites > 0, at: now, &effects)
        if action != .exit, let beat = nextBeat(isRound: isRound, now) { effects.append(beat) }
        if action != .exit, isRound, let appeal = nextAppeal(now) { effects.append(appeal) }
        tell(always: mustTell, isRound: isRound, now, &effects)
        if let action { effects.append(action) }
        // The next holder must know all that this one has promised or begun.
        if memory != saved {
            saved = memory
            effects.insert(.save(memory), at: 0)
        }
        return effects
    }

    // MARK: The lease

    private var session: SessionNumber { memory.configuration?.session ?? .none }
    private var isSessionEnded: Bool { memory.ended.map { $0 >= session } ?? false }
    /// Whether the session has ended, and nothing of it can run or write any more.
    private var hasEnded: Bool { isSessionEnded && (!memory.isArmed || host.isSafe(memory)) }
    private var hasSeenFence: Bool { isSessionEnded || memory.mustReboot || memory.slots.hasSeenFence }

    private mutating func endLease(_ effects: inout [HolderEffect]) {
        memory.leaseEnd = nil
        memory.hasOldLease = false
        memory.isAppealing = true
        if memory.isArmed { effects.append(.notice(.leaseEnded)) }
        host.leaseEnded(&memory)
    }

    /// Nobody fences a server that is released, or whose pool has no leases.
    private mutating func renewWithoutMaster(_ now: LeaseTime) {
        guard let configuration = memory.configuration, !isSessionEnded, !memory.mustReboot else { return }
        guard memory.isReleased || memory.isThawedByHand || (configuration.terms == nil && memory.isArmed) else { return }
        extend(to: now + memory.timing.lease, at: now)
    }

    private mutating func thawByHand(_ now: LeaseTime, _ effects: inout [HolderEffect]) {
        guard memory.isFrozen, memory.leaseEnd == nil, !hasSeenFence else { return }
        memory.isThawedByHand = true
        effects.append(.notice(.thawedByHand))
        renewWithoutMaster(now)
    }

    private mutating func extend(to end: LeaseTime, at now: LeaseTime) {
        // The master's wait rests on this limit.
        precondition(now.remaining(until: end) <= memory.timing.lease, "a renewal reaches further than one lease")
        memory.leaseEnd = memory.leaseEnd?.later(end) ?? end
        barDelay = nil
    }

    private mutating func obey(_ command: HolderCommand, _ now: LeaseTime, _ effects: inout [HolderEffect]) {
        lastCommand = command.number
        switch command.kind {
        case .configure(let configuration): configure(configuration, now, &effects)
        case .answer(let answered, let terms, let stamp):
            let end = stamp + memory.timing.lease
            guard answered == session, terms == digest, !isSessionEnded, !memory.mustReboot else { return }
            guard stamp.remaining(until: now) >= .zero, now.remaining(until: end) > .zero else { return }
            if memory.hasOldLease || memory.isThawedByHand { memory.leaseEnd = nil }
            memory.hasOldLease = false
            memory.isThawedByHand = false
            memory.isAppealing = false
            memory.slots.answered()
            extend(to: end, at: now)
        case .check: break
        case .trustSlots(let stamp): memory.slots.trust(since: stamp)
        case .end(let ended): end(ended, &effects)
        case .released(let released):
            if released == session { memory.isReleased = true }
            renewWithoutMaster(now)
        }
    }

    private mutating func configure(_ new: HolderConfiguration, _ now: LeaseTime, _ effects: inout [HolderEffect]) {
        let old = memory.configuration
        if let old, old.owner.pool != new.owner.pool || old.owner.server != new.owner.server {
            // The server has joined a pool again. Its old domains remain under the old lease.
            guard !memory.isArmed else { return }
            memory.leaseEnd = nil
            memory.ended = nil
            memory.isReleased = false
            endedBeat = nil
            confirmed = .zero
        } else if let old, old.owner == new.owner, new.asOf < old.asOf || new.session < old.session {
            return
        }
        memory.configuration = new
        if new.session != old?.session, memory.isReleased {
            memory.isReleased = false
            memory.hasOldLease = memory.leaseEnd != nil
        }
        if new.terms != old?.terms || new.owner != old?.owner {
            digest = new.terms?.digest
            lastBeat = nil
            if new.terms?.slots != old?.terms?.slots {
                // A write to storage that is gone may never end.
                writing = nil
                appealing = nil
            }
            // Another length of the lease does not turn a copy into the original.
            if !memory.slots.isReplaced || new.terms?.slots != old?.terms?.slots { memory.slots = SlotMemory() }
            memory.leaseEnd = memory.leaseEnd?.earlier(now + memory.timing.lease)
            memory.hasOldLease = memory.leaseEnd != nil && new.terms != nil
        }
        if let fenced = new.fenced, fenced != old?.fenced {
            // FENCED uses up the next session number too.
            end(fenced.next, &effects)
            barDelay = nil
            endedBeat = (fenced.next, true)
        }
        if new.terms == nil { renewWithoutMaster(now) }
        if new.needsLease != old?.needsLease || new.unprotected != old?.unprotected { host.listAgain() }
    }

    private mutating func end(_ ended: SessionNumber, _ effects: inout [HolderEffect]) {
        guard ended >= session, memory.ended.map({ ended > $0 }) ?? true else { return }
        memory.ended = ended
        memory.isReleased = false
        memory.isThawedByHand = false
        memory.slots.endAppeals()
        effects.append(.notice(.ordered(ended)))
        guard let leaseEnd = memory.leaseEnd else { return }
        if memory.configuration?.slot != nil, memory.configuration?.terms?.slots != nil { barDelay = leaseEnd }
        endLease(&effects)
    }

    // MARK: Beats

    /// A server without a lease writes no beats. They would keep the others from starting its frozen machines.
    private mutating func nextBeat(isRound: Bool, _ now: LeaseTime) -> HolderEffect? {
        guard writing == nil, let configuration = memory.configuration, let digest, let place = configuration.terms?.slots,
            let slot = configuration.slot
        else { return nil }
        if hasEnded, let ended = memory.ended {
            if let endedBeat, endedBeat.session == ended, endedBeat.isWritten || !isRound { return nil }
            endedBeat = (ended, false)
        } else {
            guard isRound, memory.leaseEnd != nil else { return nil }
        }
        let beat = makeBeat(configuration, terms: digest)
        precondition(beat.isEnded || memory.leaseEnd != nil, "a beat without a lease")
        writing = (beat, slot, now)
        return .beat(beat, place: place, slot: slot)
    }

    private mutating func makeBeat(_ configuration: HolderConfiguration, terms: UInt64) -> Beat {
        memory.beatCounter &+= 1
        openWrites += 1
        var beat: Beat = Beat(
            owner: configuration.owner, session: max(session, memory.ended ?? .none), boot: boot, counter: memory.beatCounter,
            terms: terms, logIndex: configuration.logIndex, isEnded: hasEnded, hasGuestNetwork: hasGuestNetwork)
        beat.leastOrderCounter = memory.slots.orderCounter
        return beat
    }

    /// Counts the end of a write.
    ///
    /// - Returns: false if the result belongs to another write than `awaited`.
    private mutating func countEnd(_ result: BeatResult, awaited: Beat?) -> Bool {
        openWrites = max(0, openWrites - 1)
        guard case .written(let found) = result else { return true }
        return found.counter == awaited?.counter
    }

    private func isCurrent(_ beat: Beat) -> Bool { beat.terms == digest && beat.owner == memory.configuration?.owner }

    private mutating func beatEnded(_ result: BeatResult, _ now: LeaseTime, _ effects: inout [HolderEffect]) {
        guard countEnd(result, awaited: writing?.beat) else { return }
        guard let (beat, slot, began) = writing.take(), case .written(let found) = result, isCurrent(beat) else { return }
        lastBeat = now
        if beat.isEnded {
            endedBeat = (beat.session, true)
            barDelay = nil
        }
        if memory.isThawedByHand { checkThawByHand(found, &effects) }
        memory.slots.wrote(beat, found, at: now)
        guard !obey(found.order, &effects), memory.leaseEnd != nil, !beat.isEnded, !memory.slots.isReplaced else { return }
        extend(to: began + memory.timing.lease, at: now)
        // A beat that has hung says little about the next one.
        if now.elapsed(since: began) <= LeaseTiming.interval {
            memory.isAppealing = false
            memory.isThawedByHand = false
        }
        if !memory.hasOldLease { memory.slots.renewed(in: slot, found) }
    }

    /// - Returns: whether the order has ended the session.
    private mutating func obey(_ order: SlotOrder?, _ effects: inout [HolderEffect]) -> Bool {
        guard let order, !order.isIntent, order.owner == memory.configuration?.owner, order.session >= session else { return false }
        if order.isDeclaredDead { memory.mustReboot = true }
        end(order.session, &effects)
        return true
    }

    /// Freezes again if the storage shows that the operator was wrong.
    private mutating func checkThawByHand(_ found: SlotFindings, _ effects: inout [HolderEffect]) {
        guard !memory.slots.provesNoFence(found), memory.slots.hasSeenFence else { return }
        memory.isThawedByHand = false
        endLease(&effects)
    }

    // MARK: Appeals

    /// The slot comes from the last beat, because the agent does not see storage that hangs or is barred.
    private mutating func nextAppeal(_ now: LeaseTime) -> HolderEffect? {
        guard memory.isAppealing, memory.isArmed, appealing == nil, !hasSeenFence, let slot = memory.slots.appealSlot,
            let configuration = memory.configuration, let digest, let place = configuration.terms?.slots
        else { return nil }
        let beat = makeBeat(configuration, terms: digest)
        appealing = (beat, memory.slots.lastCounter, now)
        return .appeal(beat, place: place, slot: slot)
    }

    private mutating func appealEnded(_ result: BeatResult, _ now: LeaseTime, _ effects: inout [HolderEffect]) {
        guard countEnd(result, awaited: appealing?.beat) else { return }
        guard let (beat, counter, began) = appealing.take(), case .written(let found) = result, isCurrent(beat) else { return }
        // A beat that has landed meanwhile would make these findings look like a copy.
        guard !obey(found.order, &effects), memory.isAppealing, !hasSeenFence, memory.slots.lastCounter == counter else { return }
        if memory.isThawedByHand { return checkThawByHand(found, &effects) }
        let end = began + memory.timing.lease
        guard memory.slots.provesNoFence(found), now.remaining(until: end) > .zero else { return }
        extend(to: end, at: now)
    }

    // MARK: The agent

    private mutating func tell(always: Bool, isRound: Bool, _ now: LeaseTime, _ effects: inout [HolderEffect]) {
        let mayRun = host.mayRun(memory)
        if let configuration = memory.configuration, !memory.hasOldLease, configuration.needsLease ? mayRun : true {
            confirmed = configuration.asOf
        }
        var status = HolderStatus(stamp: told?.stamp ?? now)
        status.command = lastCommand
        status.session = session
        status.terms = memory.configuration?.terms
        status.asOf = confirmed
        status.isLeaseValid = memory.leaseEnd != nil
        status.mayRun = mayRun
        status.isFrozen = memory.isFrozen
        status.freezeCount = memory.freezeCount
        status.isEnded = hasEnded
        status.mayDestroy = memory.isFenced && (!memory.isArmed || (host.isSafe(memory) && !memory.mayHoldWrites && !memory.mayBeBarred))
        status.isReleased = memory.isReleased
        status.hasWatchdog = hasWatchdog && !host.hasTimerFailed
        status.isArmed = memory.isArmed
        status.hasNewSlots = memory.slots.isReplaced
        status.hasSameSlotFile = status.hasNewSlots && memory.slots.isSameFile
        status.seesSlots = !status.hasNewSlots && lastBeat.map { now.elapsed(since: $0) <= LeaseTiming.interval * 3 } == true
        status.hasGuestNetwork = hasGuestNetwork
        status.hasSeenFence = hasSeenFence
        status.lastBeat = told?.lastBeat ?? 0
        precondition(!mayRun || (status.isLeaseValid && status.isArmed && !status.isFrozen), "guests may run without a guarded lease")
        precondition(!mayRun || !(status.isEnded || status.mayDestroy), "guests may run in a session that has ended")
        guard always || status != told else { return }
        status.stamp = now
        status.lastBeat = memory.slots.lastCounter
        told = status
        status.isRequestDue = isRound
        effects.append(.tell(status))
    }
}

extension HolderMemory {
    var timing: LeaseTiming { configuration?.terms?.timing ?? LeaseTiming(leaseMilliseconds: LeaseProfile.normal.milliseconds) }

    /// Whether FENCED is committed, and the server has had no lease since.
    var isFenced: Bool { leaseEnd == nil && configuration?.fenced != nil }
}
