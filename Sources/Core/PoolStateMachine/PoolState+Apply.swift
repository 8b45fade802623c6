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
    package mutating func skip(to index: LogIndex) { context.begin(nil, at: index) }

    /// Checks the permission for a committed command, validates the command and carries it out.
    ///
    /// A refused command changes nothing except the stored outcome of its request.
    ///
    /// - Precondition: `index` follows the applied index.
    package mutating func apply(_ entry: PoolEntry, at index: LogIndex) -> AppliedOutcome {
        context.begin(entry, at: index)
        defer { context.end() }
        if let answered = ledger.answeredRequest(entry, serverTable) { return AppliedOutcome(outcome: answered) }
        let outcome = ledger.answeredKey(entry, at: poolTime) ?? perform(entry)
        Followers(after: entry.command).run(at: .entry, &self)
        ledger.keep(outcome, of: entry, serverTable, at: poolTime)
        return AppliedOutcome(outcome: outcome)
    }

    private mutating func perform(_ entry: PoolEntry) -> CommandOutcome {
        do {
            try Authorisation.check(entry, in: self)
            try checkExpectation(entry)
            try restores.requireUndisturbed(by: entry.command, machines)
            let followers: Followers = Followers(before: entry.command, self)
            let result = try dispatch(entry.command)
            followers.run(at: .command, &self)
            return .done(result)
        } catch {
            return .refused(error.refusal)
        }
    }

    /// Carries out a command within the present entry, with all checks of the principal's rights.
    mutating func perform(_ command: PoolCommand, as principal: Principal) throws(Refused) -> CommandResult {
        try act(as: principal) { (state) throws(Refused) in
            try Authorisation.check(PoolEntry(command: command, principal: principal, proposedAt: state.context.proposedAt), in: state)
            let followers: Followers = Followers(before: command, state)
            let result = try state.dispatch(command)
            followers.run(at: .innerCommand, &state)
            return result
        }
    }

    /// Runs `body` as if this principal had given the present entry.
    mutating func act<Value, Failure>(as principal: Principal, _ body: (inout PoolState) throws(Failure) -> Value) throws(Failure) -> Value
    {
        let former = context.principal
        context.setPrincipal(principal)
        defer { context.setPrincipal(former) }
        return try body(&self)
    }

    private mutating func dispatch(_ command: PoolCommand) throws(Refused) -> CommandResult {
        switch command {
        case .machine(let machine, let request): try carryOut(request, on: try machines.number(of: machine))
        case .createMachine(let definition): try create(definition)
        case .cancelTask(let task): try cancel(task)
        case .restore(let command): try RestoreCommands.carryOut(command, &self)
        case .observed(let machine, let server, let session, let epoch, let observation):
            try observe(machine, server, session, epoch, observation)
        case .migrationReported(let machine, let server, let session, let epoch, let word):
            try reportMigration(of: machine, server, session, epoch, word)
        case .leftoverGone(let machine, let server, let session, let epoch):
            try machines.forgetLeftover(of: machine, server, session, epoch, serverTable, &context)
        case .savedStateRemoved(let machine, let server, let session, let epoch, let failure):
            try machines.removedSavedState(of: machine, server, session, epoch, failure: failure, serverTable, &context)
        case .disksResolved(let machine, let server, let claims): try claim(claims, of: machine, on: server)

        case .server(let server, .maintenance(let isOn)): try changeMaintenance(try serverTable.number(of: server), isOn)
        case .server(let server, .declareDead(let session)): try declareDead(try serverTable.number(of: server), session)
        case .server(let server, .fence(let session)): try LeaseCommands.requestFence(of: server, session, &self)
        case .server(let server, .rename(let name)): try rename(try serverTable.number(of: server), to: name)
        case .server(let server, .remove): try remove(try serverTable.number(of: server))
        case .maintain(let command): try carryOut(command)
        case .hello(let hello): try openSession(hello)
        case .released(let server, let session): try release(server, session)
        case .sessionBlocked(let server, let session, let blockedReason): try blockSession(server, session, blockedReason)
        case .serverFacts(let server, let session, let facts): try changeFacts(server, session, facts)
        case .unmanagedDomains(let server, let session, let domains): try changeUnmanagedDomains(server, session, domains)
        case .reachability(let server, let session, let isReachable): try changeReachability(server, session, isReachable)
        case .lease(let server, let session, let report): try LeaseCommands.take(report, of: server, session, &self)
        case .createToken(let token): try joinTokens.createToken(token, &context)
        case .revokeToken(let token): try joinTokens.revokeToken(token, &context)
        case .join(let request): try join(request)

        case .createRule(let definition):
            try ruleTable.createRule(definition, seenBy: visibility(of: context.principal), ScopeChoice(self), &machines, &context)
        case .rule(let rule, .change(let change)):
            try ruleTable.changeRule(
                try ruleTable.number(of: rule), change, seenBy: visibility(of: context.principal), ScopeChoice(self), &machines, &context)
        case .rule(let rule, .delete): try ruleTable.deleteRule(try ruleTable.number(of: rule), by: presentAuthor, &machines, &context)

        case .createAccount(let definition): try accountTable.createAccount(definition, &context)
        case .account(let account, let request): try carryOut(request, on: try accountTable.existing(account))
        case .createGroup(let definition): try accountTable.createGroup(definition, &context)
        case .group(let group, let request): try accountTable.carryOut(request, on: group, machines, storage, &context)

        case .addRepository(let definition): try addRepository(definition)
        case .repository(let repository, let request): try carryOut(request, on: repository)
        case .createVolume(let definition): try createVolume(definition)
        case .volume(let volume, .move(let repository)): try DiskMover.move(volume, to: repository, &self)
        case .volume(let volume, let request): try carryOut(request, onVolume: volume)
        case .createTemplate(let definition): try createTemplate(definition)
        case .template(let template, let request): try TemplateCommands.carryOut(request, on: template, &self)
        case .storageReported(let job, let server, let session, let attempt, let result):
            try reportStorage(job, server, session, attempt, result)

        case .createPool(let foundation): try createPool(foundation)
        case .raiseFormat(let version): try raiseFormat(version)
        case .recoverPool(let lost): try recover(without: lost)
        case .changeSettings(let change): try changeSettings(change)
        case .rotateAuthority: rotateAuthority()
        case .secrets(let command): SecretCommands.carryOut(command, &self)
        case .alerts(.noteSpace): noteSpace()
        case .alerts(let command): try alerts.carryOut(command, pool: pool?.name ?? "", &context)
        case .backup(let command): try BackupCommands.carryOut(command, &self)
        case .network(let command): try NetworkCommands.carryOut(command, &self)
        case .device(let name, let request): try carryOut(request, onDevice: name)
        case .setCertificate(let certificate): try setCertificate(certificate)
        case .replaceAuthority(let authority, let index): try replaceAuthority(authority, asOf: index)
        case .addressReported(let report): try takeAddressReport(report)
        }
    }

    private mutating func addRepository(_ definition: RepositoryDefinition) throws(Refused) -> CommandResult {
        try SourceReview(self).check(definition)
        return try storage.addRepository(definition, surroundings, &context)
    }

    private mutating func carryOut(_ request: RepositoryRequest, on repository: RepositoryReference) throws(Refused) -> CommandResult {
        if case .compared(let newer) = request { return try NewerDescriptions.take(newer, in: repository, &self) }
        if case .marked(let report) = request { return try OldCopies.take(report, about: repository, &self) }
        if case .accept(let server) = request { return try OldCopies.accept(repository, on: server, &self) }
        if case .remove = request { try OldCopies.approveRemoval(of: repository, self) }
        if case .remove = request { try AvailabilityReview(self).approveRemoval(of: repository) }
        if case .source(let source) = request { try SourceReview(self).check(source, for: try storage.existing(repository)) }
        var isGuarded = false
        if case .lock(let server, _) = request { isGuarded = wouldGuardLock(of: repository, on: server) }
        return try storage.carryOut(request, on: repository, guardsLock: isGuarded, surroundings, &context)
    }

    // MARK: Accounts

    private mutating func carryOut(_ request: AccountRequest, on account: Account) throws(Refused) -> CommandResult {
        try accountTable.carryOut(request, on: account, &context)
        PasswordTokens.follow(request, on: account, &self)
        switch request {
        case .revoke:
            joinTokens.forgetUnused(of: account)
            // Without this, the machines would name an account that nobody can look up.
            machines.disown(by: account.id, in: nil, at: appliedIndex)
        case .setLocked(true): joinTokens.forgetUnused(of: account)
        case .setRole(let role, _) where role != .administrator: joinTokens.forgetUnused(of: account)
        case .setGroups:
            // As their owner, the account could still use its objects in the groups that it has left.
            let left = account.groups.filter { accounts[account.id]?.groups.contains($0) == false }
            guard !left.isEmpty else { break }
            machines.disown(by: account.id, in: left, at: appliedIndex)
            storage.disown(by: account.id, in: left, at: appliedIndex)
        default: break
        }
        return .none
    }

    // MARK: Storage

    var surroundings: StorageSurroundings {
        StorageSurroundings(servers: serverTable, machines: machines, accounts: accountTable)
    }

    private mutating func carryOut(_ request: VolumeRequest, onVolume volume: VolumeReference) throws(Refused) -> CommandResult {
        if case .rename(let name) = request { try AuthorReview(self)?.checkRename(of: volume, to: name) }
        return try storage.carryOut(request, on: volume, surroundings, &context)
    }

    private mutating func createVolume(_ definition: VolumeDefinition) throws(Refused) -> CommandResult {
        let plan = try VolumePlanner(self).plan(single: definition)
        return storage.createVolume(plan, surroundings, &context)
    }

    private mutating func createTemplate(_ definition: TemplateDefinition) throws(Refused) -> CommandResult {
        let (plan, owners) = try VolumePlanner(self).plan(template: definition)
        return storage.createTemplate(definition, plan, owners, surroundings, &context)
    }

    private mutating func reportStorage(
        _ job: TaskID, _ server: ServerID, _ session: SessionNumber, _ attempt: Int, _ result: StorageOperationResult
    ) throws(Refused) -> CommandResult {
        if let job = backups.job(job) { return try BackupCommands.report(result, of: job, server, session, attempt, &self) }
        let deleted: Volume? = if case .delete(let id)? = storageJobs[job]?.subject { volumes[id] } else { nil }
        var result = result
        if let moving = storageJobs[job], moving.moveStep != nil, moving.server == server, moving.attempt == attempt {
            _ = try serverTable.server(server, in: session)
            result = DiskMover.take(result, of: moving, &self)
        }
        let reported = storageJobs[job]
        if let reported { result = CopiesInTheWay.take(result, of: reported, self) }
        try storage.reportStorage(job, server, session, attempt, result, surroundings, &context)
        if let reported { RestoreFindings.take(result, of: reported, &self) }
        if let deleted, case .done(let findings) = result, !findings.isFileKept { accountTable.addToBin(deleted, context) }
        return .none
    }

    // MARK: Versions

    /// The index of the last change of the object that a command changes: a machine, server, task, rule, account, group,
    /// repository, volume or template, or the settings.
    ///
    /// - Returns: nil if the object does not exist, or if the command changes nothing that has a version.
    package func version(changedBy command: PoolCommand) -> LogIndex? {
        switch command {
        case .machine(_, .openConsole): nil
        case .machine(let machine, _): self.machine(machine)?.changedAt
        case .server(let server, _): member(server)?.changedAt
        case .maintain(.evacuate(let server)), .maintain(.bringBack(let server)): member(server)?.changedAt
        case .changeSettings: pool == nil ? nil : settings.changedAt
        case .backup(.backUp(let machine, _, _, _)): self.machine(machine)?.changedAt
        case .backup(.putPlan(let plan, false)): backups.plans[plan.name]?.changedAt
        case .backup(.putTarget(let target, false)): backups.targets[target.name]?.changedAt
        case .network(.change(let name, _)), .network(.delete(let name)): networks[name.text]?.changedAt
        case .cancelTask(let task): tasks[task]?.changedAt
        case .rule(.numbered(let rule), _): rules[rule]?.changedAt
        case .rule(.named(let name), _): rule(named: name)?.changedAt
        case .account(.numbered(let account), _): accounts[account]?.changedAt
        case .account(.named(let name), _): account(named: name)?.changedAt
        case .group(.numbered(let group), _): groups[group]?.changedAt
        case .group(.named(let name), _): group(named: name)?.changedAt
        case .repository(let repository, _): self.repository(repository)?.changedAt
        case .volume(let volume, _): self.volume(volume)?.changedAt
        case .template(let template, _): self.template(template)?.changedAt
        default: nil
        }
    }

    /// Refuses an entry whose caller has not seen the newest change. This is certain only here, where the entry is applied.
    func checkExpectation(_ entry: PoolEntry) throws(Refused) {
        guard let expected = entry.expected else { return }
        let version = version(changedBy: entry.command)
        guard version != expected else { return }
        guard version != nil else {
            throw Refused(.changedMeanwhile, .objectDeletedMeanwhile)
        }
        throw Refused(.changedMeanwhile, .objectChangedMeanwhile)
    }
}
