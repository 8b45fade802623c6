import DequeModule
import PoolModel

extension PoolState {
    /// The digest of the whole state. Equal states have equal digests. Different states have different digests, except in 1 of 2^64 cases.
    ///
    /// Tags and events have their own digests, which are always up to date. So the time depends mostly on the number of machines.
    package var digest: UInt64 { digest(ofMachines: machines.keys.sorted()) }

    /// The digest that agents compare. It covers about 1,000 machines and everything else, because all machines of a large pool would hold
    /// up the agent for too long. Each round covers other machines.
    package func digest(inRound round: UInt64) -> UInt64 {
        let rounds = UInt64(max(1, (machines.count + 999) / 1_000))
        return digest(ofMachines: machines.keys.filter { $0.number % rounds == round % rounds }.sorted())
    }

    private func digest(ofMachines covered: [VirtualMachineID]) -> UInt64 {
        var digest = StateDigest()
        digest.add(appliedIndex.number)
        digest.add(formatVersion)
        digest.add(UInt64(bitPattern: poolTime.milliseconds))
        digest.add(settings.overcommitRatio)
        digest.add(settings.voterLimit)
        digest.add(pool != nil)
        if let pool {
            digest.add(pool.pool)
            digest.add(pool.name)
            digest.add(pool.authority.bytes)
        }
        digest.add(nextServer)
        digest.add(nextMachine)
        if lastAddress > 0 { digest.add(lastAddress) }
        digest.add(membersChangedAt.number)
        digest.add(servers.count)
        for id in servers.keys.sorted() { servers[id]?.add(to: &digest) }
        digest.add(machines.count)
        for id in covered { machines[id]?.add(to: &digest) }
        digest.add(tokens.count)
        for id in tokens.keys.sorted() { tokens[id]?.add(to: &digest) }
        digest.add(accounts.count)
        for id in accounts.keys.sorted() { accounts[id]?.add(to: &digest) }
        digest.add(groups.count)
        for id in groups.keys.sorted() { groups[id]?.add(to: &digest) }
        digest.add(tasks.count)
        for id in tasks.keys.sorted() { tasks[id]?.add(to: &digest) }
        // This covers all events since the founding. The length of their texts decides which ones are still there, so that is left out.
        digest.add(events.digest)
        addRequests(to: &digest)
        addRules(to: &digest)
        addSettings(to: &digest)
        addAuthority(to: &digest)
        storage.add(to: &digest)
        return digest.result
    }

    /// Settings that were never changed add nothing, so agents that do not know all settings compute the same digest.
    private func addSettings(to digest: inout StateDigest) {
        guard settings.changedAt > .zero else { return }
        digest.add("settings")
        digest.add(settings.changedAt.number)
        settings.voters.forEach { digest.add($0.number) }
        digest.add(UInt64(bitPattern: settings.voterReplacement.components.seconds))
        for (name, paths) in [("shared paths", settings.sharedPaths), ("released paths", settings.allowedDiskPaths)] where !paths.isEmpty {
            digest.add(name)
            digest.add(paths.count)
            paths.forEach { digest.add($0) }
        }
    }

    /// The founding authority adds nothing, so agents that cannot replace it compute the same digest.
    private func addAuthority(to digest: inout StateDigest) {
        guard authority != AuthorityRecord() else { return }
        digest.add("authority")
        digest.add(authority.current?.certificate ?? [])
        digest.add(authority.current?.privateKey ?? [])
        digest.add(authority.wantedSince?.number ?? 0)
        guard let web = authority.web else { return }
        digest.add(web.chain)
        digest.add(web.privateKey)
    }

    /// A pool without rules adds nothing, so agents that do not know rules compute the same digest.
    private func addRules(to digest: inout StateDigest) {
        guard !rules.isEmpty else { return }
        digest.add("rules")
        digest.add(rules.count)
        for id in rules.keys.sorted() { rules[id]?.add(to: &digest) }
    }

    private func addRequests(to digest: inout StateDigest) {
        for member in requests.keys.sorted() {
            guard let history = requests[member] else { continue }
            digest.add(member.number)
            digest.add(history.firstOutstanding)
            for sequence in history.outcomes.keys.sorted() {
                digest.add(sequence)
                history.outcomes[sequence]?.add(to: &digest)
            }
        }
        digest.add(idempotency.count)
        // A small table is read key by key, so agents that allow only small tables compute the same digest.
        guard idempotency.count > IdempotencyTable.readThrough else {
            for key in idempotency.keys { key.add(to: &digest) }
            return
        }
        digest.add(idempotency.digest)
    }
}

extension KeptIdempotencyKey {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add(principal)
        digest.add(key)
        digest.add(request.bytes)
        digest.add(UInt64(bitPattern: expiresAt.milliseconds))
        outcome.add(to: &digest)
    }

    /// The digest of this key alone.
    var digest: UInt64 {
        var digest = StateDigest()
        add(to: &digest)
        return digest.result
    }
}

extension CommandOutcome {
    fileprivate func add(to digest: inout StateDigest) {
        switch self {
        case .done(let result):
            digest.add(1)
            let (kind, number): (Int, UInt64) =
                switch result {
                case .none: (0, 0)
                case .server(let id): (1, id.number)
                case .machine(let id): (2, id.number)
                case .task(let id): (3, id.number)
                case .token(let id): (4, id.number)
                case .account(let id): (5, id.number)
                case .group(let id): (6, id.number)
                case .rule(let id): (40, id.number)
                }
            digest.add(kind)
            digest.add(number)
        case .refused(let refusal):
            digest.add(2)
            digest.add(refusal.type.rawValue)
            digest.add(sentence: refusal.message)
        }
    }
}

extension Server {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add(id.number)
        digest.add(name.text)
        digest.add(peerAddress)
        digest.add(apiAddress)
        digest.add(UInt64(roles.rawValue))
        digest.add(key.bytes)
        digest.add(storage)
        digest.add(session.number)
        for flag in [isSessionOpen, isReachable, isInMaintenance, isRemoved] { digest.add(flag) }
        digest.add(boot != nil)
        if let boot { digest.add(boot) }
        digest.add(run != nil)
        if let run { digest.add(run) }
        digest.add(formatVersion)
        digest.add(agentVersion)
        digest.add(UInt64(bitPattern: joinedAt.milliseconds))
        digest.add(changedAt.number)
        digest.add(facts != nil)
        facts?.add(to: &digest)
        // Added only if known, so agents that do not know this property compute the same digest.
        if let hardware {
            digest.add("hardware")
            digest.add(hardware)
        }
        // Added only if there is one, for the same reason.
        if let blockedReason {
            digest.add("blockedReason")
            digest.add(blockedReason)
        }
        // Added only if there is one, for the same reason.
        if let death {
            digest.add("death")
            digest.add(death.boot)
            digest.add(death.ended.count)
            for placement in death.ended {
                digest.add(placement.machine.number)
                digest.add(placement.epoch.number)
            }
        }
        // Added only if there are any, for the same reason.
        guard !unmanagedDomains.isEmpty else { return }
        digest.add("unmanagedDomains")
        digest.add(unmanagedDomains.count)
        for unmanagedDomain in unmanagedDomains {
            digest.add(unmanagedDomain.machine.number)
            digest.add(UInt64(unmanagedDomain.domain))
            digest.add(unmanagedDomain.epoch != nil)
            digest.add(unmanagedDomain.epoch?.number ?? 0)
        }
    }
}

extension ServerFacts {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add(totalMemory.count)
        digest.add(reservedMemory.count)
        digest.add(processors)
        // Each count comes first. Otherwise two bridges could have the digest of one bridge with a card.
        digest.add(cards.count)
        for card in cards {
            digest.add(card.name)
            digest.add(card.speed.count)
        }
        digest.add(bridges.count)
        for bridge in bridges {
            digest.add(bridge.name)
            digest.add(bridge.cards.count)
            bridge.cards.forEach { digest.add($0) }
        }
        digest.add(storageRoots.count)
        for root in storageRoots {
            digest.add(root.path)
            digest.add(root.isShared)
            digest.add(root.capacity.count)
            // Added only if known, so agents that do not report it compute the same digest.
            if let identity = root.identity { digest.add(identity) }
        }
        digest.add(domainTypes.count)
        domainTypes.forEach { digest.add($0.rawValue) }
        digest.add(hypervisor)
        // Added only if known, so agents that do not report CPUs compute the same digest.
        processor?.add(to: &digest)
        // Added only if the disk is slow, for the same reason.
        if let slowWriteTime {
            digest.add("slow disk")
            digest.add(UInt64(bitPattern: slowWriteTime.wholeNanoseconds))
        }
        if !failedChecks.isEmpty {
            digest.add("failed checks")
            digest.add(failedChecks.codes.count)
            failedChecks.codes.forEach { digest.add($0) }
            digest.add(failedChecks.repositories.count)
            failedChecks.repositories.forEach { digest.add($0) }
        }
        // Added only if there are any, for the same reason.
        guard !repositories.isEmpty else { return }
        digest.add("repositories")
        digest.add(repositories.count)
        for repository in repositories {
            digest.add(repository.binned.count)
            digest.add(repository.identity)
            digest.add(repository.capacity.count)
            digest.add(repository.free.count)
            digest.add(repository.canClone)
        }
    }
}

extension ProcessorFacts {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add("processor")
        digest.add(vendor)
        digest.add(model)
        for count in [sockets, coresPerSocket, threadsPerCore, nodes] { digest.add(count) }
        digest.add(features.words.count)
        features.words.forEach { digest.add(UInt64($0)) }
        digest.add(liveDomainTypes.count)
        liveDomainTypes.forEach { digest.add($0.rawValue) }
    }
}

extension Rule {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add(id.number)
        digest.add(definition.name.text)
        digest.add(definition.kind.rawValue)
        digest.add(definition.strength.rawValue)
        digest.add(definition.machines.count)
        definition.machines.forEach { digest.add($0.text) }
        digest.add(definition.tags.count)
        for tag in definition.tags {
            digest.add(tag.key.text)
            digest.add(tag.value != nil)
            if let value = tag.value { digest.add(value) }
        }
        // A rule that never changed adds nothing, so agents that cannot change rules compute the same digest.
        guard changedAt != LogIndex(id.number) else { return }
        digest.add("changed")
        digest.add(changedAt.number)
    }
}

extension PoolTask {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add(id.number)
        digest.add(kind.rawValue)
        digest.add(machine?.number ?? 0)
        digest.add(subjectName)
        digest.add(principal)
        digest.add(UInt64(bitPattern: startedAt.milliseconds))
        digest.add(UInt64(bitPattern: endedAt?.milliseconds ?? 0))
        digest.add(state.rawValue)
        digest.add(sentence: cause)
        digest.add(changedAt.number)
        // Tasks of machines add nothing more, so agents that know no others compute the same digest.
        switch subject {
        case .machine: break
        case .repository(let id): digest.add("repository \(id)")
        case .volume(let id): digest.add("volume \(id)")
        case .template(let id): digest.add("template \(id)")
        }
        guard let owners else { return }
        digest.add(owners.owner?.number ?? 0)
        digest.add(owners.group?.number ?? 0)
    }
}
