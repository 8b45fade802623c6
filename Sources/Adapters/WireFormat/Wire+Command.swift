import PoolModel
import SwiftProtobuf

import struct FoundationEssentials.Data

extension WireCommand {
    init(_ command: PoolCommand) {
        self.init()
        kind = Self.kind(of: command)
    }

    private static func kind(of command: PoolCommand) -> OneOf_Kind {
        switch command {
        case .createPool(let foundation): .createPool(WireCreatePool(foundation))
        case .raiseFormat(let version): .raiseFormat(Int64(version))
        case .recoverPool(let lost): .recoverPool(.with { $0.without = lost.map(\.number) })
        case .changeSettings(let change): .changeSettings(WireChangeSettings(change))
        case .hello(let hello): .hello(WireHello(hello))
        case .released(let server, let session):
            .released(
                .with {
                    $0.server = server.number
                    $0.session = session.number
                })
        case .sessionBlocked(let server, let session, let blockedReason):
            .sessionBlocked(WireSessionBlocked(server, session, blockedReason))
        case .serverFacts(let server, let session, let facts):
            .serverFacts(
                .with {
                    $0.server = server.number
                    $0.session = session.number
                    $0.facts = WireFacts(facts)
                })
        case .unmanagedDomains(let server, let session, let unmanagedDomains):
            .unmanagedDomains(
                .with {
                    $0.server = server.number
                    $0.session = session.number
                    $0.unmanagedDomains = unmanagedDomains.map { WireUnmanagedDomain($0) }
                })
        case .reachability(let server, let session, let isReachable):
            .reachability(
                .with {
                    $0.server = server.number
                    $0.session = session.number
                    $0.isReachable = isReachable
                })
        case .lease(let server, let session, let report): .leaseReported(WireLeaseReported(server, session, report))
        case .rotateAuthority: .rotateAuthority(true)
        case .secrets(let command): .secrets(WireSecretCommand(command))
        case .backup(let command): .backup(WireBackupCommand(command))
        case .network(let command): .network(WireNetworkCommand(command))
        case .device(let name, let request): .device(WirePoolDeviceRequest(request, of: name))
        case .alerts(let command): .alerts(WireAlertCommand(command))
        case .setCertificate(let web): .setCertificate(.with { if let web { $0.certificate = WireWebCertificate(web) } })
        case .addressReported(let report): .addressReported(WireAddressReport(report))
        case .replaceAuthority(let authority, let index):
            .replaceAuthority(
                .with {
                    $0.authority = WireAuthority(authority)
                    $0.asOf = index.number
                })
        case .createToken(let token):
            .createToken(
                .with {
                    $0.secret = Data(token.secret.bytes)
                    $0.roles = UInt32(token.roles.rawValue)
                    $0.lifetimeMilliseconds = token.lifetimeMilliseconds
                })
        case .revokeToken(let token): .revokeToken(token.number)
        case .join(let request):
            .join(
                .with {
                    $0.token = request.token.number
                    $0.secret = Data(request.secret.bytes)
                    $0.server = WireNewServer(request.server)
                })
        case .createMachine(let definition): .createMachine(WireCreateMachine(definition))
        case .machine(let machine, let request): .machine(WireMachineRequest(machine, request))
        case .server(let server, let request): .server(WireMemberRequest(server, request))
        case .rule(let rule, let request): .rule(WireRuleRequest(rule, request))
        case .account(let account, let request): .account(WireAccountRequest(account, request))
        case .group(let group, let request): .group(WireGroupRequest(group, request))
        case .savedStateRemoved(let machine, let server, let session, let epoch, let failure):
            .savedStateRemoved(WireSavedStateRemoved(machine, server, session, epoch, failure))
        case .migrationReported(let machine, let server, let session, let epoch, let word):
            .migrationReported(WireMigrationReported(machine, server, session, epoch, word))
        case .leftoverGone(let machine, let server, let session, let epoch):
            .leftoverGone(WireLeftoverGone(machine, server, session, epoch))
        case .observed(let machine, let server, let session, let epoch, let observation):
            .observed(WireObserved(machine, server, session, epoch, observation))
        case .cancelTask(let task): .cancelTask(task.number)
        case .maintain(let command): .maintain(WireMaintain(command))
        case .restore(let command): .restore(WireRestoreCommand(command))
        case .createRule(let definition): .createRule(WireCreateRule(definition))
        case .createAccount(let definition): .createCredential(WireCredential(definition))
        case .createGroup(let definition): .createGroup(WireCreateGroup(definition))
        case .addRepository(let definition): .addRepository(WireAddRepository(definition))
        case .repository(let repository, let request): .repository(WireRepositoryRequest(repository, request))
        case .createVolume(let definition): .createVolume(WireCreateVolume(definition))
        case .volume(let volume, let request): .volume(WireVolumeRequest(volume, request))
        case .createTemplate(let definition): .createTemplate(WireCreateTemplate(definition))
        case .template(let template, let request): .template(WireTemplateRequest(template, request))
        case .disksResolved(let machine, let server, let claims): .disksResolved(WireDisksResolved(machine, server, claims))
        case .storageReported(let task, let server, let session, let attempt, let result):
            .storageReported(WireStorageReported(task, server, session, attempt, result))
        }
    }

    func model() throws(WireError) -> PoolCommand {
        guard let kind else { throw .unknown("command.kind") }
        switch kind {
        case .createPool(let wire): return .createPool(try wire.model())
        case .raiseFormat(let version): return .raiseFormat(version: try WireField.amount(version, "raise_format"))
        case .recoverPool(let wire):
            return .recoverPool(without: try WireField.servers(wire.without, "recover_pool.without", most: PoolLimits.servers))
        case .changeSettings(let wire): return .changeSettings(try wire.model())
        case .hello(let wire): return .hello(try wire.model())
        case .released(let wire):
            return .released(server: try WireField.server(wire.server, "released.server"), session: SessionNumber(wire.session))
        case .sessionBlocked(let wire): return try wire.model()
        case .serverFacts(let wire):
            return .serverFacts(
                server: try WireField.server(wire.server, "facts.server"), session: SessionNumber(wire.session), try wire.facts.model())
        case .unmanagedDomains(let wire):
            return .unmanagedDomains(
                server: try WireField.server(wire.server, "unmanagedDomains.server"), session: SessionNumber(wire.session),
                wire.unmanagedDomains.map(\.model))
        case .reachability(let wire):
            return .reachability(
                server: try WireField.server(wire.server, "reachability.server"), session: SessionNumber(wire.session),
                isReachable: wire.isReachable)
        case .leaseReported(let wire): return try wire.model()
        case .createToken(let wire):
            return .createToken(
                JoinToken(
                    secret: try WireField.digest(wire.secret, "token.secret"), roles: try WireField.roles(wire.roles, "token.roles"),
                    lifetimeMilliseconds: wire.lifetimeMilliseconds))
        case .revokeToken(let token): return .revokeToken(TokenID(token))
        case .join(let wire):
            return .join(
                JoinRequest(
                    token: TokenID(wire.token), secret: try WireField.digest(wire.secret, "join.secret"), server: try wire.server.model()))
        case .createMachine(let wire): return .createMachine(try wire.model())
        case .machine(let wire): return .machine(try WireField.machine(wire.machine), try wire.model())
        case .server(let wire): return .server(try WireField.member(wire.server), try wire.model())
        case .rule(let wire): return .rule(try WireField.rule(wire.rule), try wire.model())
        case .account(let wire): return .account(try WireField.account(wire.account), try wire.model())
        case .group(let wire): return .group(try WireField.group(wire.group), try wire.model())
        case .savedStateRemoved(let wire):
            return .savedStateRemoved(
                VirtualMachineID(wire.machine), server: try WireField.server(wire.server, "image_removed.server"),
                session: SessionNumber(wire.session), epoch: PlacementEpoch(wire.epoch),
                failure: wire.hasFailure ? try wire.failure.model() : nil)
        case .migrationReported(let wire):
            return .migrationReported(
                VirtualMachineID(wire.machine), server: try WireField.server(wire.server, "migration_reported.server"),
                session: SessionNumber(wire.session), epoch: PlacementEpoch(wire.epoch), try wire.reportModel())
        case .leftoverGone(let wire):
            return .leftoverGone(
                VirtualMachineID(wire.machine), server: try WireField.server(wire.server, "leftover_gone.server"),
                session: SessionNumber(wire.session), epoch: PlacementEpoch(wire.epoch))
        case .observed(let wire):
            return .observed(
                VirtualMachineID(wire.machine), server: try WireField.server(wire.server, "observed.server"),
                session: SessionNumber(wire.session), epoch: PlacementEpoch(wire.epoch), try wire.observationModel())
        case .cancelTask(let task): return .cancelTask(TaskID(task))
        case .maintain(let wire): return .maintain(try wire.model())
        case .restore(let wire): return .restore(try wire.model())
        case .createRule(let wire): return .createRule(try wire.model())
        case .rotateAuthority: return .rotateAuthority
        case .secrets(let wire): return .secrets(try wire.model())
        case .backup(let wire): return .backup(try wire.model())
        case .network(let wire): return .network(try wire.model())
        case .device(let wire): return .device(name: wire.name, try wire.model())
        case .alerts(let wire): return .alerts(try wire.model())
        case .setCertificate(let wire): return .setCertificate(wire.hasCertificate ? try wire.certificate.model() : nil)
        case .addressReported(let wire): return .addressReported(try wire.model())
        case .replaceAuthority(let wire): return .replaceAuthority(try wire.authority.model(), asOf: LogIndex(wire.asOf))
        case .createCredential(let wire): return .createAccount(try wire.model())
        case .createGroup(let wire): return .createGroup(try wire.model())
        case .addRepository(let wire): return .addRepository(try wire.model())
        case .repository(let wire): return .repository(try WireField.repository(wire.repository), try wire.model())
        case .createVolume(let wire): return .createVolume(try wire.model())
        case .volume(let wire): return .volume(try WireField.volume(wire.volume), try wire.model())
        case .createTemplate(let wire): return .createTemplate(try wire.model())
        case .template(let wire): return .template(try WireField.template(wire.template), try wire.model())
        case .disksResolved(let wire):
            return .disksResolved(
                VirtualMachineID(wire.machine), server: try WireField.server(wire.server, "disks_resolved.server"), wire.model)
        case .storageReported(let wire): return try wire.model()
        }
    }
}

extension WireHello {
    init(_ hello: ServerHello) {
        self.init()
        server = hello.server.number
        session = hello.session.number
        boot = WireUuid(hello.boot)
        run = WireUuid(hello.run)
        storage = WireUuid(hello.storage)
        if let known = hello.hardware { hardware = WireUuid(known) }
        formatVersion = Int64(hello.formatVersion)
        agentVersion = hello.agentVersion
        facts = WireFacts(hello.facts)
        unmanagedDomains = hello.unmanagedDomains.map { WireUnmanagedDomain($0) }
        if let known = hello.addresses { addresses = .with { ($0.peer, $0.query) = (known.peer, known.query) } }
    }

    func model() throws(WireError) -> ServerHello {
        ServerHello(
            server: try WireField.server(server, "hello.server"), session: SessionNumber(session), boot: boot.model, run: run.model,
            storage: storage.model, hardware: hasHardware ? hardware.model : nil,
            formatVersion: try WireField.amount(formatVersion, "hello.format_version"),
            agentVersion: agentVersion, facts: try facts.model(), unmanagedDomains: unmanagedDomains.map(\.model),
            addresses: hasAddresses ? ServerAddresses(peer: addresses.peer, query: addresses.query) : nil)
    }
}

extension WireUnmanagedDomain {
    init(_ unmanagedDomain: UnmanagedDomain) {
        self.init()
        machine = unmanagedDomain.machine.number
        domain = unmanagedDomain.domain
        if let known = unmanagedDomain.epoch { epoch = known.number }
    }

    var model: UnmanagedDomain {
        UnmanagedDomain(machine: VirtualMachineID(machine), domain: domain, epoch: hasEpoch ? PlacementEpoch(epoch) : nil)
    }
}

extension WireCreateMachine {
    init(_ definition: MachineDefinition) {
        self.init()
        name = definition.name.text
        uuid = WireUuid(definition.uuid)
        configuration = definition.configuration
        requirements = WireRequirements(definition.requirements)
        preferredServers = definition.preferredServers.map { WireField.text($0) }
        if let other = definition.configuredName { configuredName = other }
        if definition.autostart != AutostartSettings() { autostart = WireAutostart(definition.autostart) }
        if let reference = definition.group { group = WireField.text(reference) }
        if let found = definition.hostSettings { hostSettings = WireHostSettings(found) }
        volumes = definition.volumes.map { WireCreateVolume($0) }
        startsWhenReady = definition.startsWhenReady
        if definition.protection != .auto { protection = definition.protection.rawValue }
        if let settings = definition.cloudInit { cloudInit = WireCloudInit(settings) }
        firewall = definition.firewall.map(\.description)
        tags = definition.tags.sorted { $0.key < $1.key }.map { tag in
            WireTag.with {
                $0.key = tag.key.text
                $0.value = tag.value
            }
        }
        backupPlan = definition.backupPlan?.text ?? ""
        if let saved = definition.authors { authors = WireSettingAuthors(saved) }
    }

    func model() throws(WireError) -> MachineDefinition {
        var definition = MachineDefinition(
            name: try WireField.machineName(name, "machine.name"), uuid: uuid.model, configuration: configuration,
            requirements: try requirements.model(),
            preferredServers: try preferredServers.converted(WireField.member),
            configuredName: hasConfiguredName ? configuredName : nil,
            autostart: hasAutostart ? try autostart.model() : AutostartSettings(), group: hasGroup ? try WireField.group(group) : nil,
            hostSettings: hasHostSettings ? try hostSettings.model() : nil,
            volumes: try volumes.converted { (wire) throws(WireError) in try wire.model() }, startsWhenReady: startsWhenReady,
            protection: hasProtection ? try WireField.choice(protection, "machine.protection") : .auto)
        if hasCloudInit { definition.cloudInit = CloudInit(hostName: "").changed(by: try cloudInit.model()) }
        definition.firewall = try firewall.converted(WireField.firewallRule)
        guard tags.count <= MachineDefinition.mostTags else { throw .outOfRange("machine.tags") }
        for tag in tags { definition.tags[try WireField.tagKey(tag.key, "tag.key")] = tag.value }
        if hasAuthors { definition.authors = authors.model }
        if !backupPlan.isEmpty { definition.backupPlan = try WireField.backupName(backupPlan) }
        return definition
    }
}

extension WireChangeMachine {
    init(_ change: MachineChange) {
        self.init()
        if let name = change.name { self.name = name.text }
        if let memory = change.memory { mebibytes = Int64(memory.count) }
        if let count = change.virtualCPUs { virtualCpus = Int64(count) }
        if let servers = change.preferredServers { preferredServers = .with { $0.servers = servers.map { WireField.text($0) } } }
        addedRules = change.addedRules.map { WireField.text($0) }
        removedRules = change.removedRules.map { WireField.text($0) }
        isForced = change.isForced
        renewsGenerationID = change.renewsGenerationID
        limits = change.limits.map(\.rawValue)
        if let wish = change.protection { protection = wish.rawValue }
        if let isOn = change.autostart.isOn { autostart = isOn }
        if let order = change.autostart.order { startOrder = Int64(order) }
        if let delay = change.autostart.delay { startDelaySeconds = delay.components.seconds }
        if let configuration = change.configuration { self.configuration = WireChangeConfiguration(configuration) }
        switch change.nextStart {
        case .save(let saved): savedConfiguration = WireChangeConfiguration(saved)
        case .saveWithDevices(let saved): savedWithDevices = WireChangeConfiguration(saved)
        case .discard: discardsSaved = true
        case nil: break
        }
    }

    func model() throws(WireError) -> MachineChange {
        var change = MachineChange(
            name: hasName ? try WireField.machineName(name, "change.name") : nil,
            memory: hasMebibytes ? Mebibytes(try WireField.amount(mebibytes, "change.mebibytes")) : nil,
            virtualCPUs: hasVirtualCpus ? try WireField.amount(virtualCpus, "change.virtual_cpus") : nil,
            preferredServers: hasPreferredServers ? try preferredServers.servers.converted(WireField.member) : nil,
            addedRules: try addedRules.converted(WireField.rule), removedRules: try removedRules.converted(WireField.rule),
            isForced: isForced,
            autostart: AutostartChange(
                isOn: hasAutostart ? autostart : nil, order: hasStartOrder ? try WireField.amount(startOrder, "change.start_order") : nil,
                delay: hasStartDelaySeconds ? .seconds(try WireField.amount(startDelaySeconds, "change.start_delay_seconds")) : nil),
            configuration: hasConfiguration ? try configuration.model() : nil,
            protection: hasProtection ? try WireField.choice(protection, "change.protection") as ProtectionWish : nil)
        change.renewsGenerationID = renewsGenerationID
        for key in limits { change.limits.append(try WireField.choice(key, "change.limits")) }
        switch nextStart {
        case .savedConfiguration(let saved): change.nextStart = .save(try saved.model())
        case .savedWithDevices(let saved): change.nextStart = .saveWithDevices(try saved.model())
        case .discardsSaved: change.nextStart = .discard
        case nil: break
        }
        return change
    }
}

extension WireObserved {
    init(
        _ machine: VirtualMachineID, _ server: ServerID, _ session: SessionNumber, _ epoch: PlacementEpoch,
        _ observation: MachineObservation
    ) {
        self.init()
        self.machine = machine.number
        self.server = server.number
        self.session = session.number
        self.epoch = epoch.number
        switch observation {
        case .running: running = true
        case .paused: paused = true
        case .stopped(let reason, let cause):
            stopped = .with {
                $0.reason = reason.rawValue
                $0.cause = WireMessage(cause)
            }
        case .ended(let reason, let isTooSoon): ended = WireEnded(reason, isTooSoon: isTooSoon)
        case .dumped(let dump): dumped = WireDump(dump)
        case .suspended: suspended = true
        case .rebooted(let domain): rebootedDomain = domain
        case .startOverdue: startOverdue = true
        case .arrived(let pause): arrived = WireGuestPause(pause)
        case .resized: resized = true
        case .limited(let fault): limitFault = WireMessage(fault)
        case .deviceChanged(let task): deviceChanged = task.number
        case .failed(let task, let cause): failed = WireOfTask(task, cause)
        case .waiting(let task, let cause): waiting = WireOfTask(task, cause)
        }
    }

    func observationModel() throws(WireError) -> MachineObservation {
        switch observation {
        case .running: return .running
        case .paused: return .paused
        case .stopped(let stopped):
            guard let reason = MachineStopReason(rawValue: stopped.reason) else { throw .unknown("observed.stopped.reason") }
            return .stopped(reason, cause: try stopped.cause.model())
        case .ended(let ended): return .ended(try ended.reasonModel(), isTooSoon: ended.isTooSoon)
        case .dumped(let dump): return .dumped(try dump.model())
        case .suspended: return .suspended
        case .rebootedDomain(let domain): return .rebooted(domain: domain)
        case .startOverdue: return .startOverdue
        case .arrived(let pause): return .arrived(try pause.model())
        case .resized: return .resized
        case .limitFault(let fault): return .limited(fault: try fault.model())
        case .deviceChanged(let task): return .deviceChanged(TaskID(task))
        case .failed(let failed): return .failed(TaskID(failed.task), cause: try failed.cause.model())
        case .waiting(let waiting): return .waiting(TaskID(waiting.task), cause: try waiting.cause.model())
        case nil: throw .unknown("observed.observation")
        }
    }
}

extension WireEnded {
    init(_ reason: MachineStopReason, isTooSoon: Bool) {
        self.init()
        self.reason = reason.rawValue
        self.isTooSoon = isTooSoon
    }

    func reasonModel() throws(WireError) -> MachineStopReason {
        guard let reason = MachineStopReason(rawValue: reason) else { throw .unknown("ended.reason") }
        return reason
    }
}

extension WireDump {
    init(_ dump: MachineDump) {
        self.init()
        switch dump {
        case .made(let path): self.path = path
        case .failed(let cause): failure = WireMessage(cause)
        }
    }

    func model() throws(WireError) -> MachineDump {
        switch dump {
        case .path(let path): return .made(path: path)
        case .failure(let cause): return .failed(cause: try cause.model())
        case nil: throw .unknown("dump")
        }
    }
}

extension WireOfTask {
    init(_ task: TaskID, _ cause: PoolModel.Message) {
        self.init()
        self.task = task.number
        self.cause = WireMessage(cause)
    }
}
