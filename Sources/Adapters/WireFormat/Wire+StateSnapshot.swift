import PoolModel
import PoolStateMachine
import SwiftProtobuf

import struct FoundationEssentials.Data

extension WirePoolStateSnapshot {
    init(_ parts: PoolStateParts) {
        self.init()
        if let summary = parts.pool {
            pool = WireUuid(summary.pool)
            poolName = summary.name
            authority = Data(summary.authority.bytes)
        }
        if let current = parts.authority.current { presentAuthority = WireAuthority(current) }
        if let index = parts.authority.wantedSince { authorityWantedSince = index.number }
        formatVersion = Int64(parts.formatVersion)
        overcommitRatio = Int64(parts.settings.overcommitRatio)
        voterLimit = Int64(parts.settings.voterLimit)
        if parts.settings.capacity != CapacitySettings() { capacity = WireCapacity(CapacityChange(to: parts.settings.capacity)) }
        if parts.settings.changedAt > .zero {
            voterReplacementNanoseconds = parts.settings.voterReplacement.wholeNanoseconds
            settingsChangedAt = parts.settings.changedAt.number
            allowedDiskPaths = parts.settings.allowedDiskPaths
            requiresSecondFactor = parts.settings.requiresSecondFactor
        }
        if parts.settings.availability != AvailabilitySettings() { availability = WireAvailability(parts.settings.availability) }
        poolTimeMilliseconds = parts.poolTime.milliseconds
        appliedIndex = parts.appliedIndex.number
        nextServer = parts.nextServer
        nextMachine = parts.nextMachine
        lastAddress = parts.lastAddress
        chosenVoters = parts.settings.voters.map(\.number)
        if let own = parts.settings.address { address = own.description }
        if let name = parts.settings.addressName { addressName = name }
        if let subnet: Subnet = parts.settings.migrationNetwork { migrationNetwork = subnet.description }
        if let report = parts.addressReport { addressReport = WireAddressReport(report) }
        if parts.secretKeys != SecretKeys() { secretKeys = WireSecretKeys(parts.secretKeys) }
        if let web = parts.authority.web { webCertificate = WireWebCertificate(web) }
        if !parts.backups.targets.isEmpty { backups = WireBackupState(parts.backups) }
        if parts.networks != NetworkTable() || !parts.releasedAddresses.isEmpty { networks = WireNetworkState(parts) }
        if parts.alerts != AlertTable() { alerts = WireAlertState(parts.alerts) }
        devices = parts.devices.all.map { WirePoolDevice($0) }
        membersChangedAt = parts.membersChangedAt.number
        servers = parts.servers.map { WireServerState($0) }
        machines = parts.machines.map { WireMachineState($0) }
        rules = parts.rules.map { WireRuleState($0) }
        tokens = parts.tokens.map { WireTokenState($0) }
        accounts = parts.accounts.map { WireAccountState($0) }
        groups = parts.groups.map { WireGroupState($0) }
        tasks = parts.tasks.map { WireTaskState($0) }
        endedTasks = parts.endedTasks.map(\.number)
        maintenanceJobs = parts.maintenanceJobs.map { WireMaintenanceJob($0) }
        (restoreJobs, restoreTests) = (parts.restoreJobs.map { WireRestoreJob($0) }, parts.restoreTests.map { WireRestoreTestResult($0) })
        events = parts.events.map { WireEventState($0) }
        eventsDroppedUpTo = parts.eventsDroppedUpTo.number
        tagEventsDroppedUpTo = parts.tagEventsDroppedUpTo.number
        eventDigest = parts.eventDigest
        requests = parts.requests.sorted { $0.key < $1.key }.map { WireRequestsState($0.key, $0.value) }
        keys = parts.idempotencyKeys.map { WireKeyState($0) }
        if let state = WireStorageState(parts.storage) { storage = state }
    }

    func model() throws(WireError) -> PoolStateParts {
        var parts = PoolStateParts()
        if hasPool {
            parts.pool = PoolSummary(pool: pool.model, name: poolName, authority: try WireField.digest(authority, "snapshot.authority"))
        }
        if hasPresentAuthority { parts.authority.current = try presentAuthority.model() }
        if hasAuthorityWantedSince { parts.authority.wantedSince = LogIndex(authorityWantedSince) }
        parts.formatVersion = try WireField.amount(formatVersion, "snapshot.format_version")
        parts.settings.overcommitRatio = try WireField.amount(overcommitRatio, "snapshot.overcommit_ratio")
        parts.settings.capacity = CapacitySettings().changed(by: try capacity.model())
        parts.settings.voterLimit = try WireField.amount(voterLimit, "snapshot.voter_limit")
        if hasVoterReplacementNanoseconds { parts.settings.voterReplacement = .nanoseconds(voterReplacementNanoseconds) }
        parts.settings.changedAt = LogIndex(settingsChangedAt)
        parts.settings.allowedDiskPaths = allowedDiskPaths
        parts.settings.requiresSecondFactor = requiresSecondFactor
        if hasAvailability { parts.settings.availability = try availability.model() }
        parts.poolTime = PoolTime(milliseconds: poolTimeMilliseconds)
        parts.appliedIndex = LogIndex(appliedIndex)
        parts.nextServer = nextServer
        parts.nextMachine = nextMachine
        parts.lastAddress = lastAddress & 0xFF_FFFF
        parts.settings.voters = try chosenVoters.converted { (number) throws(WireError) in
            try WireField.server(number, "snapshot.chosen_voters")
        }
        if hasAddress { parts.settings.address = try WireField.present(PoolAddress(address), "snapshot.address") }
        if hasAddressName { parts.settings.addressName = addressName }
        if hasMigrationNetwork {
            parts.settings.migrationNetwork = try WireField.present(Subnet(migrationNetwork), "snapshot.migration_network")
        }
        if hasAddressReport { parts.addressReport = try addressReport.model() }
        if hasSecretKeys { parts.secretKeys = try secretKeys.model() }
        if hasWebCertificate { parts.authority.web = try webCertificate.model() }
        if hasBackups { parts.backups = try backups.model() }
        if hasNetworks { (parts.networks, parts.releasedAddresses) = try networks.model() }
        if hasAlerts { parts.alerts = try alerts.model() }
        parts.devices = PoolDeviceTable(try devices.converted { (wire) throws(WireError) in try wire.model() })
        parts.membersChangedAt = LogIndex(membersChangedAt)
        parts.servers = try servers.converted { (wire) throws(WireError) in try wire.model() }
        parts.machines = try machines.converted { (wire) throws(WireError) in try wire.model() }
        parts.rules = try rules.converted { (wire) throws(WireError) in try wire.model() }
        parts.tokens = try tokens.converted { (wire) throws(WireError) in try wire.model() }
        parts.accounts = try accounts.converted { (wire) throws(WireError) in try wire.model() }
        parts.groups = try groups.converted { (wire) throws(WireError) in try wire.model() }
        parts.tasks = try tasks.converted { (wire) throws(WireError) in try wire.model() }
        parts.endedTasks = endedTasks.map(TaskID.init)
        parts.restoreJobs = try restoreJobs.converted { (wire) throws(WireError) in try wire.model() }
        parts.restoreTests = try restoreTests.converted { (wire) throws(WireError) in try wire.model() }
        parts.maintenanceJobs = try maintenanceJobs.converted { (wire) throws(WireError) in try wire.model() }
        parts.events = try events.converted { (wire) throws(WireError) in try wire.model() }
        parts.eventsDroppedUpTo = LogIndex(eventsDroppedUpTo)
        parts.tagEventsDroppedUpTo = LogIndex(tagEventsDroppedUpTo)
        parts.eventDigest = eventDigest
        for wire in requests { parts.requests[try WireField.server(wire.member, "requests.member")] = try wire.model() }
        parts.idempotencyKeys = try keys.converted { (wire) throws(WireError) in try wire.model() }
        if hasStorage { parts.storage = try storage.model() }
        return parts
    }
}

extension WireServerState {
    init(_ state: Server) {
        self.init()
        id = state.id.number
        server = WireNewServer(
            NewServer(
                name: state.name, peerAddress: state.peerAddress, apiAddress: state.apiAddress, roles: state.roles, key: state.key,
                storage: state.storage, hardware: state.hardware))
        if let known = state.facts { facts = WireFacts(known) }
        session = state.session.number
        isSessionOpen = state.isSessionOpen
        if let known = state.blockedReason { blockedReason = WireMessage(known) }
        if let known = state.death { death = WireDeath(known) }
        if state.lease != ServerLease() { lease = WireServerLease(state.lease) }
        if let known = state.boot { boot = WireUuid(known) }
        if let known = state.run { run = WireUuid(known) }
        formatVersion = Int64(state.formatVersion)
        agentVersion = state.agentVersion
        isReachable = state.isReachable
        isInMaintenance = state.isInMaintenance
        if state.maintenance != ServerMaintenance() { maintenance = WireServerMaintenance(state.maintenance) }
        isRemoved = state.isRemoved
        unmanagedDomains = state.unmanagedDomains.map { WireUnmanagedDomain($0) }
        oldCopies = state.oldCopies.map { WireOldCopy($0) }
        joinedAtMilliseconds = state.joinedAt.milliseconds
        changedAt = state.changedAt.number
    }

    func model() throws(WireError) -> Server {
        var state = Server(id: try WireField.server(id, "server.id"), try server.model())
        if hasFacts { state.facts = try facts.model() }
        state.session = SessionNumber(session)
        state.isSessionOpen = isSessionOpen
        if hasBlockedReason { state.blockedReason = try blockedReason.model() }
        if hasDeath { state.death = death.model }
        if hasLease { state.lease = try lease.model() }
        if hasBoot { state.boot = boot.model }
        if hasRun { state.run = run.model }
        state.formatVersion = try WireField.amount(formatVersion, "server.format_version")
        state.agentVersion = agentVersion
        state.isReachable = isReachable
        state.isInMaintenance = isInMaintenance
        state.maintenance = try maintenance.model()
        state.isRemoved = isRemoved
        state.unmanagedDomains = unmanagedDomains.map(\.model)
        state.oldCopies = oldCopies.map(\.model)
        state.joinedAt = PoolTime(milliseconds: joinedAtMilliseconds)
        state.changedAt = LogIndex(changedAt)
        return state
    }
}

extension WireTokenState {
    init(_ stored: StoredToken) {
        self.init()
        id = stored.id.number
        token = .with {
            $0.secret = Data(stored.token.secret.bytes)
            $0.roles = UInt32(stored.token.roles.rawValue)
            $0.lifetimeMilliseconds = stored.token.lifetimeMilliseconds
        }
        expiresAtMilliseconds = stored.expiresAt.milliseconds
        createdBy = WirePrincipal(stored.createdBy)
        isRevoked = stored.isRevoked
        if let key = stored.usedBy { usedBy = Data(key.bytes) }
        server = stored.server?.number ?? 0
    }

    func model() throws(WireError) -> StoredToken {
        let known = JoinToken(
            secret: try WireField.digest(token.secret, "token.secret"), roles: try WireField.roles(token.roles, "token.roles"),
            lifetimeMilliseconds: token.lifetimeMilliseconds)
        var stored = StoredToken(
            id: TokenID(id), token: known, expiresAt: PoolTime(milliseconds: expiresAtMilliseconds), createdBy: try createdBy.model())
        stored.isRevoked = isRevoked
        if !usedBy.isEmpty { stored.usedBy = try WireField.digest(usedBy, "token.used_by") }
        if server != 0 { stored.server = ServerID(server) }
        return stored
    }
}

extension WireTaskState {
    init(_ task: PoolTask) {
        self.init()
        id = task.id.number
        kind = task.kind.rawValue
        switch task.subject {
        case .machine(let id): machine = id.number
        case .repository(let id): repository = id.number
        case .volume(let id): volume = id.number
        case .template(let id): template = id.number
        case .server(let id): server = id.number
        case .pool: pool = true
        }
        machineName = task.subjectName
        if let known = task.owners { owners = WireOwners(known) }
        principal = WirePrincipal(task.principal)
        startedAtMilliseconds = task.startedAt.milliseconds
        if let ended = task.endedAt { endedAtMilliseconds = ended.milliseconds }
        changedAt = task.changedAt.number
        state = task.state.rawValue
        cause = WireMessage(task.cause)
    }

    func model() throws(WireError) -> PoolTask {
        guard let kind = PoolTaskKind(rawValue: kind), let state = PoolTaskState(rawValue: state) else { throw .unknown("task.kind") }
        return PoolTask(
            id: TaskID(id), kind: kind, subject: try subjectModel(), subjectName: machineName, owners: hasOwners ? owners.model : nil,
            principal: try principal.model(),
            startedAt: PoolTime(milliseconds: startedAtMilliseconds),
            endedAt: hasEndedAtMilliseconds ? PoolTime(milliseconds: endedAtMilliseconds) : nil, state: state, cause: try cause.model(),
            changedAt: LogIndex(changedAt))
    }

    private func subjectModel() throws(WireError) -> TaskSubject {
        switch subject {
        case .repository(let id): .repository(RepositoryID(id))
        case .volume(let id): .volume(VolumeID(id))
        case .template(let id): .template(TemplateID(id))
        case .server(let id): .server(try WireField.server(id, "task.server"))
        case .pool: .pool
        case nil: .machine(VirtualMachineID(machine))
        }
    }
}

extension WireEventState {
    init(_ event: PoolEvent) {
        self.init()
        index = event.index.number
        ordinal = Int64(event.ordinal)
        timeMilliseconds = event.time.milliseconds
        principal = WirePrincipal(event.principal)
        reason = event.reason
        objectKind = event.objectKind
        object = event.object
        kind = event.kind
        message = WireMessage(event.message)
        guard let subject = event.subject else { return }
        machine = .with {
            $0.id = subject.machine?.number ?? 0
            if let owner = subject.owner { $0.owner = owner.number }
            if let group = subject.group { $0.group = group.number }
        }
    }

    func model() throws(WireError) -> PoolEvent {
        let subject = EventSubject(
            machine: machine.id == 0 ? nil : VirtualMachineID(machine.id), owner: machine.hasOwner ? AccountID(machine.owner) : nil,
            group: machine.hasGroup ? GroupID(machine.group) : nil)
        return PoolEvent(
            index: LogIndex(index), ordinal: Int(ordinal), time: PoolTime(milliseconds: timeMilliseconds), principal: try principal.model(),
            reason: reason, objectKind: objectKind, object: object, kind: kind, message: try message.model(),
            subject: hasMachine ? subject : nil)
    }
}

extension WireRequestsState {
    init(_ member: ServerID, _ history: RequestHistory) {
        self.init()
        self.member = member.number
        firstOutstanding = history.firstOutstanding
        outcomes = history.outcomes.sorted { $0.key < $1.key }.map { kept in
            .with {
                $0.sequence = kept.key
                $0.outcome = WireOutcome(kept.value)
            }
        }
    }

    func model() throws(WireError) -> RequestHistory {
        var history = RequestHistory(firstOutstanding: firstOutstanding)
        for kept in outcomes { history.outcomes[kept.sequence] = try kept.outcome.model() }
        return history
    }
}

extension WireKeyState {
    init(_ kept: KeptIdempotencyKey) {
        self.init()
        principal = WirePrincipal(kept.principal)
        key = WireUuid(kept.key)
        request = Data(kept.request.bytes)
        outcome = WireOutcome(kept.outcome)
        expiresAtMilliseconds = kept.expiresAt.milliseconds
    }

    func model() throws(WireError) -> KeptIdempotencyKey {
        KeptIdempotencyKey(
            principal: try principal.model(), key: key.model, request: try WireField.digest(request, "key.request"),
            outcome: try outcome.model(),
            expiresAt: PoolTime(milliseconds: expiresAtMilliseconds))
    }
}

extension WireOutcome {
    init(_ outcome: CommandOutcome) {
        self.init()
        switch outcome {
        case .done(.none): none = true
        case .done(.server(let id)): server = id.number
        case .done(.machine(let id)): machine = id.number
        case .done(.task(let id)): task = id.number
        case .done(.token(let id)): token = id.number
        case .done(.account(let id)): credential = id.number
        case .done(.group(let id)): group = id.number
        case .done(.rule(let id)): rule = id.number
        case .refused(let refusal):
            refused = .with {
                $0.type = refusal.type.rawValue
                $0.message = WireMessage(refusal.message)
            }
        }
    }

    func model() throws(WireError) -> CommandOutcome {
        switch kind {
        case .none?: return .done(.none)
        case .server(let id): return .done(.server(try WireField.server(id, "outcome.server")))
        case .machine(let id): return .done(.machine(VirtualMachineID(id)))
        case .task(let id): return .done(.task(TaskID(id)))
        case .token(let id): return .done(.token(TokenID(id)))
        case .credential(let id): return .done(.account(AccountID(id)))
        case .group(let id): return .done(.group(GroupID(id)))
        case .rule(let id): return .done(.rule(RuleID(id)))
        case .refused(let wire):
            guard let type = PoolRefusalType(rawValue: wire.type) else { throw .unknown("outcome.refused.type") }
            return .refused(PoolRefusal(type, try wire.message.model()))
        case nil: throw .unknown("outcome.kind")
        }
    }
}
