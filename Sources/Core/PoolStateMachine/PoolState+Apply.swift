import DequeModule
import Placement
package import PoolModel

/// The result of applying one entry.
package struct AppliedOutcome: Hashable, Sendable {
    package let outcome: CommandOutcome

    package init(outcome: CommandOutcome) { self.outcome = outcome }
}

extension PoolState {
    /// Skips an entry that belongs to Raft itself.
    ///
    /// - Precondition: `index` follows the applied index.
    package mutating func skip(to index: LogIndex) {
        precondition(index == appliedIndex.next, "entry \(index) was applied after \(appliedIndex)")
        appliedIndex = index
    }

    /// Checks the permission for a committed command, validates the command and carries it out.
    ///
    /// A refused command changes nothing except the stored outcome of its request.
    ///
    /// - Precondition: `index` follows the applied index.
    package mutating func apply(_ entry: PoolEntry, at index: LogIndex) -> AppliedOutcome {
        precondition(index == appliedIndex.next, "entry \(index) was applied after \(appliedIndex)")
        appliedIndex = index
        poolTime = max(poolTime, entry.proposedAt)
        eventOrdinal = 0
        if let answered = answeredRequest(entry) { return AppliedOutcome(outcome: answered) }
        let outcome = answeredKey(entry) ?? perform(entry)
        keep(outcome, of: entry)
        return AppliedOutcome(outcome: outcome)
    }

    private mutating func perform(_ entry: PoolEntry) -> CommandOutcome {
        do {
            try authorise(entry)
            try checkExpectation(entry)
            return .done(try dispatch(entry))
        } catch {
            return .refused(error.refusal)
        }
    }

    private mutating func dispatch(_ entry: PoolEntry) throws(Refused) -> CommandResult {
        switch entry.command {
        case .machine(let machine, let request): try carryOut(request, on: try number(of: machine), entry)
        case .server(let server, .maintenance(let isOn)): try changeMaintenance(try number(of: server), isOn, entry)
        case .server(let server, .declareDead(let session)): try declareDead(try number(of: server), session, entry)
        case .server(let server, .remove): try remove(try number(of: server), entry)
        case .rule(let rule, .change(let change)): try changeRule(try number(of: rule), change, entry)
        case .rule(let rule, .delete): try deleteRule(try number(of: rule), entry)
        case .account(let account, let request): try carryOut(request, on: try number(of: account), entry)
        case .group(let group, let request): try carryOut(request, on: try number(of: group), entry)
        case .createMachine(let definition): try create(definition, entry)
        case .createRule(let definition): try createRule(definition, entry)
        case .createAccount(let definition): try createAccount(definition, entry)
        case .createGroup(let definition): try createGroup(definition, entry)
        case .cancelTask(let task): try cancel(task, entry)
        case .createPool(let foundation): try createPool(foundation, entry)
        case .raiseFormat(let version): try raiseFormat(version, entry)
        case .recoverPool(let lost): try recover(without: lost, entry)
        case .changeSettings(let change): try changeSettings(change, entry)
        case .hello(let hello): try openSession(hello, entry)
        case .released(let server, let session): try release(server, session, entry)
        case .sessionBlocked(let server, let session, let blockedReason): try blockSession(server, session, blockedReason, entry)
        case .serverFacts(let server, let session, let facts): try changeFacts(server, session, facts, entry)
        case .unmanagedDomains(let server, let session, let unmanagedDomains):
            try changeUnmanagedDomains(server, session, unmanagedDomains, entry)
        case .reachability(let server, let session, let isReachable): try changeReachability(server, session, isReachable, entry)
        case .observed(let machine, let server, let session, let epoch, let observation):
            try observe(machine, server, session, epoch, observation, entry)
        case .migrationReported(let machine, let server, let session, let epoch, let word):
            try reportMigration(of: machine, server, session, epoch, word, entry)
        case .leftoverGone(let machine, let server, let session, let epoch):
            try forgetLeftover(of: machine, server, session, epoch, entry)
        case .savedStateRemoved(let machine, let server, let session, let epoch, let failure):
            try removedSavedState(of: machine, server, session, epoch, failure: failure, entry)
        case .addRepository(let definition): try addRepository(definition, entry)
        case .repository(let repository, let request): try carryOut(request, on: repository, entry)
        case .createVolume(let definition): try createVolume(definition, entry)
        case .volume(let volume, let request): try carryOut(request, on: volume, entry)
        case .createTemplate(let definition): try createTemplate(definition, entry)
        case .template(let template, let request): try carryOut(request, on: template, entry)
        case .storageReported(let job, let server, let session, let attempt, let result):
            try reportStorage(job, server, session, attempt, result, entry)
        case .disksResolved(let machine, let server, let claims): try claim(claims, of: machine, on: server)
        case .rotateAuthority: rotateAuthority(entry)
        case .setCertificate(let certificate): try setCertificate(certificate, entry)
        case .replaceAuthority(let authority, let index): try replaceAuthority(authority, asOf: index, entry)
        case .createToken(let token): try createToken(token, entry)
        case .revokeToken(let token): try revokeToken(token, entry)
        case .join(let request): try join(request, entry)
        }
    }

    private mutating func carryOut(
        _ request: MachineRequest, on id: VirtualMachineID, _ entry: PoolEntry
    ) throws(Refused) -> CommandResult {
        try requireUnlocked(id, for: request)
        return switch request {
        case .start: try start(id, entry)
        case .stop(let mode): try stop(id, mode, entry)
        case .reboot(let mode): try reboot(id, mode, entry)
        case .pause: try pause(id, entry)
        case .unpause: try unpause(id, entry)
        case .suspend: try suspend(id, entry)
        case .resume: try resume(id, entry)
        case .migrate(let wish): try migrate(id, wish, entry)
        case .change(let change): try self.change(id, change, entry)
        case .changeDevice(let change): try changeDevice(id, change, entry)
        case .putTag(let key, let value): try putTag(id, key, value, entry)
        case .deleteTag(let key): try deleteTag(id, key, entry)
        case .openConsole(let epoch, let kind): try openConsole(id, epoch, kind, entry)
        case .resetStatus: try resetStatus(id, entry)
        case .lock(let isOn): try changeLock(id, isOn, entry)
        case .assign(let owner, let group): try assign(id, owner: owner, group: group, entry)
        case .delete(let withDisks): try delete(id, withDisks: withDisks, entry)
        }
    }

    // MARK: Applied once

    /// Returns the outcome of a forwarded write that was applied before, or that must not be applied any more.
    private mutating func answeredRequest(_ entry: PoolEntry) -> CommandOutcome? {
        guard let request = entry.request else { return nil }
        guard let server = servers[request.member], !server.isRemoved, server.isSessionOpen, server.session == request.session else {
            return .refused(
                PoolRefusal(
                    .staleSession, .requestOfEndedSession))
        }
        var history = requests[request.member] ?? RequestHistory()
        if request.sequence < history.firstOutstanding {
            return .refused(
                PoolRefusal(
                    .alreadyAnswered, .resultForgotten))
        }
        // Limits the step, so that one entry cannot use up the numbers of a member.
        guard request.sequence - history.firstOutstanding < PoolLimits.requestStep else {
            return .refused(
                PoolRefusal(
                    .tooManyRequests, .requestNumberInvalid))
        }
        if let outcome = history.outcomes[request.sequence] { return outcome }
        // Removes the history from the dictionary first. Otherwise `forget` would change a copy.
        requests[request.member] = nil
        history.forget(below: min(request.firstOutstanding, request.sequence))
        requests[request.member] = history
        // Only the entry's own numbers count here. If the stored outcomes counted, an entry could be refused now and applied when it is
        // repeated.
        guard request.sequence >= request.firstOutstanding,
            request.sequence - request.firstOutstanding >= UInt64(PoolLimits.requestsPerMember)
        else { return nil }
        return .refused(
            PoolRefusal(.tooManyRequests, .serverTooBusy))
    }

    /// Returns the outcome of an earlier client request with the same key.
    private mutating func answeredKey(_ entry: PoolEntry) -> CommandOutcome? {
        guard let idempotency = entry.idempotency else { return nil }
        self.idempotency.expire(at: poolTime)
        let slot = IdempotencySlot(principal: entry.principal.withoutToken, key: idempotency.key)
        if let kept = self.idempotency[slot] {
            if kept.request == idempotency.request { return kept.outcome }
            return .refused(
                PoolRefusal(
                    .idempotencyKeyReused, .keyUsedForOtherRequest))
        }
        // After a clock was ahead, pool time stands still, and all later keys seem new.
        let isStandingStill = poolTime.milliseconds - PoolLimits.leastIdempotencyMilliseconds > entry.proposedAt.milliseconds
        guard self.idempotency.makeRoom(for: slot.principal, at: poolTime, isStandingStill: isStandingStill) else {
            return .refused(
                PoolRefusal(
                    .tooManyRequests, .tooManyKeys(limit: PoolLimits.idempotencyKeys)))
        }
        return nil
    }

    private mutating func keep(_ outcome: CommandOutcome, of entry: PoolEntry) {
        if let request = entry.request, servers[request.member]?.isRemoved == false {
            requests[request.member, default: RequestHistory()].outcomes[request.sequence] = outcome
        }
        guard let key = entry.idempotency else { return }

        if case .refused(let refusal) = outcome {
            // Up to 100,000 answers are stored, so each must be short.

            switch refusal.type {
            // A client that is not allowed to write must not fill the table for the others.
            case .idempotencyKeyReused, .tooManyRequests, .notAllowed, .noPool: return
            default: break
            }
        }
        let kept = KeptIdempotencyKey(
            principal: entry.principal.withoutToken, key: key.key, request: key.request, outcome: outcome,
            expiresAt: PoolTime(milliseconds: poolTime.milliseconds + PoolLimits.idempotencyLifetimeMilliseconds))
        idempotency.keep(kept)
    }

    // MARK: Events

    /// Adds an event, which people can read with `ovm event ls`.
    ///
    /// - Parameters:
    ///   - machine: the virtual machine that the event is about. Needed only if `object` is not the machine's present name.
    ///   - requester: the principal that asked for this earlier. Nil if the entry's own principal did.
    mutating func note(
        _ entry: PoolEntry, _ objectKind: PoolObjectKind, _ object: String, _ kind: PoolEventKind, _ message: Message,
        _ machine: VirtualMachine? = nil, for requester: Principal? = nil
    ) {
        let named = objectKind == .machine ? VirtualMachineName(object).flatMap { self.machine(named: $0) } : nil
        let subject = (machine ?? named).map { EventSubject($0) }
        note(entry, objectKind, object, kind, message, subject, for: requester)
    }

    /// Adds an event about a volume, a template, or a task about one of them.
    mutating func note(
        _ entry: PoolEntry, _ objectKind: PoolObjectKind, _ object: String, _ kind: PoolEventKind, _ message: Message,
        _ owners: ObjectOwners?
    ) {
        note(entry, objectKind, object, kind, message, owners.map { EventSubject(machine: nil, owner: $0.owner, group: $0.group) })
    }

    mutating func note(_ entry: PoolEntry, _ volume: Volume, _ kind: PoolEventKind, _ message: Message) {
        note(entry, .volume, volume.name.text, kind, message, volume.owners)
    }

    mutating func note(
        _ entry: PoolEntry, _ objectKind: PoolObjectKind, _ object: String, _ kind: PoolEventKind, _ message: Message,
        _ subject: EventSubject?,
        for requester: Principal? = nil
    ) {
        events.append(
            PoolEvent(
                index: appliedIndex, ordinal: eventOrdinal, time: poolTime, principal: requester ?? entry.principal,
                reason: entry.reason,
                objectKind: objectKind.rawValue, object: object, kind: kind.rawValue, message: message.bounded, subject: subject),
            reportedBy: entry.principal)
        eventOrdinal += 1
    }
}
