import AgentPorts
package import APIDocuments
package import Backups
package import MachineDrafts
package import PoolModel
package import PoolRequests
package import PoolStateMachine
import VMConfigFile

/// An object of a lost pool. Later cases need earlier ones.
package enum LostObject: Sendable {
    case group(SavedPool.Group)
    case account(SavedPool.Account)
    case network(CreateNetworkRequest)
    case device(SavedPool.Device)
    case iso(SavedPool.File, RestoreSource)
    case template(SavedPool.Template, RestoreSource)
    case machine(RestoreSource)
    /// A machine of which the target has no backup. An adoption may have brought it back.
    case unsaved(SavedPool.Machine)
    /// A machine or a disk that is not restored, with the reason.
    case absent(kind: String, name: String, reason: String)
    /// A rule, with those of its machines that the backup describes.
    case rule(SavedPool.Rule, [SavedPool.Machine])
    case target(SavedPool.Target)
    case plan(SavedPool.Plan)
    case threshold(SavedPool.Threshold)
    case settings(LostSettings)

    /// Lists the objects. The same backups always give the same order.
    ///
    /// - Parameters:
    ///   - pool: the description of the lost pool, with its backup. Nil if the target has none.
    ///   - backups: all backups of the target.
    ///   - own: the identifier of the pool that is filled.
    ///   - time: later backups of machines are not used.
    package static func all(
        of pool: (saved: SavedPool, source: RestoreSource)?, _ backups: [RestoreSource], into own: PoolID?, asOf time: PoolTime? = nil
    ) -> [LostObject] {
        let listed = Set(pool?.saved.machines.map(\.uuid) ?? [])
        let described = pool.map { DescribedMachines($0.saved, from: $0.source) }
        func isWanted(_ one: RestoreSource) -> Bool { described.map { $0.has(one) || $0.isLater(one) } ?? true }
        // Another pool may have run copies of the machines, as in a drill.
        func rank(_ one: RestoreSource) -> (Int, Int, Int, Int64) {
            let isOfPool = one.pool == pool?.source.backup.subject.identifier
            return (one.isMade(by: time) ? 1 : 0, isWanted(one) ? 1 : 0, isOfPool ? 1 : 0, one.backup.sequence)
        }
        // The newest backup goes first. So it fills a shared disk, and the later of two machines with one name keeps it.
        let machines = Dictionary(grouping: backups.filter { $0.backup.subject.kind == .machine }, by: \.backup.subject.identifier)
            .values.compactMap { $0.max { rank($0) < rank($1) } }
            .sorted { ($1.backup.time, $0.backup.subject.name, $0.backup.id) < ($0.backup.time, $1.backup.subject.name, $1.backup.id) }
        func absent(_ machine: RestoreSource, _ cause: String) -> LostObject {
            let reason = "\(cause) To get it back, run `ovm backup restore \(machine.shortName)`."
            return .absent(kind: "vm", name: machine.backup.subject.name, reason: reason)
        }
        func object(_ machine: RestoreSource) -> LostObject {
            machine.isMade(by: time) ? .machine(machine) : absent(machine, "This machine has only backups after the chosen time.")
        }
        let foreign = backups.filter { $0.pool != own || $0.pool == pool?.source.backup.subject.identifier }
        let disks = looseDisks(named: pool?.saved.looseDisks ?? [], foreign, asOf: time)
        guard let (saved, source) = pool else { return machines.filter { $0.pool != own }.map(object) + disks }
        var objects = saved.groups.map(LostObject.group) + saved.accounts.map(LostObject.account)
        for lost in saved.sources ?? [] {
            let reason = "If \(APIRefusal.shown(lost.address)) has survived, add it with `ovm storage create ADDRESS --take-over`."
            objects.append(.absent(kind: "repository", name: lost.name, reason: reason))
        }
        objects += (saved.networks ?? []).map(LostObject.network)
        objects += (saved.devices ?? []).map(LostObject.device)
        objects += saved.isoFiles.map { LostObject.iso($0, source.holder(of: [$0.image], among: backups)) }
        objects += saved.templates.map { LostObject.template($0, source.holder(of: $0.disks.map(\.image), among: backups)) }
        for machine in machines {
            let (subject, isOfPool) = (machine.backup.subject, machine.pool == source.backup.subject.identifier)
            if isWanted(machine) {
                objects.append(object(machine))
            } else if listed.contains(subject.identifier.description) {
                objects.append(absent(machine, "In the lost pool, a machine of other owners had the UUID of this machine."))
            } else if isOfPool {
                objects.append(absent(machine, "The lost pool had deleted this machine."))
            } else if machine.pool != own {
                objects.append(absent(machine, "The lost pool did not have this machine, but another pool has backed it up."))
            }
        }
        let stored = Set(machines.filter(isWanted).map(\.backup.subject.identifier.description))
        objects += saved.machines.filter { !stored.contains($0.uuid) }.map(LostObject.unsaved)
        objects += disks
        let named = Dictionary(saved.machines.map { ($0.name, $0) }) { first, _ in first }
        objects += saved.rules.map { .rule($0, $0.machines.compactMap { named[$0] }) }
        objects += (saved.targets ?? []).map(LostObject.target) + saved.plans.map(LostObject.plan)
        objects += (saved.thresholds ?? []).map(LostObject.threshold)
        return objects + LostSettings.all(of: saved.settings ?? SavedSettings()).map(LostObject.settings)
    }

    /// Names the newest backup of each disk without a machine. The description may lack the disk, or have another name for it.
    private static func looseDisks(named described: [String], _ backups: [RestoreSource], asOf time: PoolTime?) -> [LostObject] {
        func rank(_ one: RestoreSource) -> (Int, Int64) { (one.isMade(by: time) ? 1 : 0, one.backup.sequence) }
        let newest = Dictionary(grouping: backups.filter { $0.backup.subject.kind == .disk }, by: \.backup.subject.identifier)
            .values.compactMap { $0.max { rank($0) < rank($1) } }
            .sorted { ($0.backup.subject.name, $0.backup.id) < ($1.backup.subject.name, $1.backup.id) }
        let saved = newest.map { disk -> LostObject in
            let cause = disk.isMade(by: time) ? "a backup of its own" : "only backups after the chosen time"
            let reason = "This disk has \(cause). To get it back, run `ovm backup restore \(disk.shortName)`."
            return .absent(kind: "disk", name: disk.backup.subject.name, reason: reason)
        }
        let unsaved = Set(described).subtracting(newest.map(\.backup.subject.name)).sorted()
        return saved + unsaved.map { .absent(kind: "disk", name: $0, reason: "The target has no backup of a disk with this name.") }
    }

    /// The backup that has the object's data. Nil for an object without data.
    package var source: RestoreSource? {
        switch self {
        case .iso(_, let source), .template(_, let source), .machine(let source): source
        case .group, .account, .network, .device, .absent, .unsaved, .rule, .target, .plan, .threshold, .settings: nil
        }
    }

    /// The object as one that a dry run would restore.
    package var document: RestoredObjectDocument {
        let (kind, name) =
            switch self {
            case .group(let group): ("group", group.name)
            case .account(let account): ("account", account.name)
            case .network(let network): ("network", network.name)
            case .device(let device): ("device", device.name)
            case .iso(let file, _): ("iso", file.name)
            case .template(let template, _): ("template", template.name)
            case .machine(let source): ("vm", source.backup.subject.name)
            case .absent(let kind, let name, _): (kind, name)
            case .rule(let rule, _): ("rule", rule.name)
            case .plan(let plan): ("plan", plan.name)
            case .threshold(let threshold): ("threshold", threshold.name)
            case .unsaved(let machine): ("vm", machine.name)
            case .target(let target): ("target", target.name)
            case .settings(let settings): ("settings", settings.part.rawValue)
            }
        var document = RestoredObjectDocument(kind: kind, name: String(name.prefix(100)), status: "new")
        if case .machine(let source) = self { document.savedAt = APITime(milliseconds: source.backup.time.milliseconds) }
        return document
    }

    /// An object that this pool has already.
    package struct Present {
        package var volumes: [Volume] = []
        /// The commands that delete it.
        fileprivate var deletion: [PoolCommand] = []
        /// The volumes that would go with it.
        fileprivate var own: [Volume] = []

        package var task: TaskID? { volumes.lazy.compactMap(\.state.job).first }
        /// Whether one of its disks was never complete.
        package var hasFailed: Bool { task == nil && volumes.contains { !$0.wasReady } }

        /// The deletion of what a failed restore has left, with a sentence about it. Nil if anything else has made one of its volumes,
        /// or if a guest may have written to one.
        package var cleanup: (commands: [PoolCommand], note: String)? {
            let concerned: [Volume] = own + volumes.filter { !$0.wasReady }
            guard hasFailed, concerned.allSatisfy({ $0.provenance == .backup && $0.formerUse == nil }) else { return nil }
            let names: String = own.map { "\"\($0.name)\"" }.joined(separator: ", ")
            return (deletion, "An earlier restore of it has failed. This one deletes it first\(own.isEmpty ? "" : ", with \(names)").")
        }

        /// The reason why an object that has failed stays as it is.
        package func refusal(_ state: PoolView) -> APIRefusal {
            let failed: Volume? = volumes.first { !$0.wasReady }
            let name: String = failed?.name.text ?? ""
            guard let failed, failed.isUnadopted, let home = state.repository(failed.repository) else {
                return APIRefusal(
                    .conflict,
                    cause: "Its volume \"\(name)\" is unusable. The restore deletes nothing, because it may have newer data too.",
                    remedy: "Detach and delete that volume, or delete the whole object if you do not need it. Then restore the pool again.")
            }
            return APIRefusal(
                .conflict, cause: "The adoption of its volume \"\(name)\" has failed. That file may be newer than the backup.",
                remedy: RemedyDocument(
                    text: "Adopt the repository again. Then restore the pool again.",
                    commandLine: "Run `ovm storage adopt \(home.name)` again. Then restore the pool again."))
        }
    }

    package func present(in state: PoolView) -> Present? {
        switch self {
        case .group(let group): return GroupName(group.name).flatMap(state.group(named:)).map { _ in Present() }
        case .account(let account): return state.account(named: account.name).map { _ in Present() }
        case .network(let network): return state.network(network.name).map { _ in Present() }
        case .rule(let rule, _): return RuleName(rule.name).flatMap(state.rule(named:)).map { _ in Present() }
        case .plan(let plan): return state.backupPlans.contains { $0.name.text == plan.name } ? Present() : nil
        case .threshold(let threshold): return state.alertThresholds.contains { $0.name.text == threshold.name } ? Present() : nil
        case .unsaved(let machine): return state.names(of: [machine]).isEmpty ? nil : Present()
        case .target(let target): return state.backupTargets.contains { $0.definition.identity == target.identity } ? Present() : nil
        case .settings(let settings): return settings.command(in: state) == nil ? Present() : nil
        case .absent("disk", let name, _): return VolumeName(name).flatMap(state.volume(named:))?.kind == .disk ? Present() : nil
        case .absent("repository", let name, _): return state.repositories.contains { $0.name.text == name } ? Present() : nil
        case .device(let device): return state.devices.contains { $0.name == device.name } ? Present() : nil
        case .absent: return nil
        case .iso(let file, _):
            guard let iso = VolumeName(file.name).flatMap(state.volume(named:)), iso.kind == .iso else { return nil }
            return Present(volumes: [iso], deletion: [.volume(.numbered(iso.id), .delete)], own: [iso])
        case .template(let template, _):
            guard let found = TemplateName(template.name).flatMap(state.template(named:)) else { return nil }
            let disks: [Volume] = found.volumes.compactMap { state.volume($0) }
            return Present(volumes: disks, deletion: [.template(.numbered(found.id), .delete)], own: disks)
        case .machine(let source):
            guard let machine = source.namesake(in: state) else { return nil }
            // Only a machine that has never run has nothing to lose.
            guard machine.epoch == .none else { return Present() }
            return Present(
                volumes: state.volumes(of: machine).filter { $0.madeWith == machine.id || $0.kind == .disk },
                deletion: [.lockMachine(machine.id, isOn: false), .deleteMachine(machine.id, withDisks: true)],
                own: state.volumes(of: machine).filter { $0.madeWith == machine.id })
        }
    }

    /// The change for a present object whose owner or members came back after it, for example because they needed a confirmation.
    ///
    /// - Parameter described: the machines of the lost pool that may get their former owners.
    package func completion(in state: PoolView, by caller: Caller, described: [SavedPool.Machine]) -> (command: PoolCommand, note: String)?
    {
        switch self {
        case .rule(let saved, let machines):
            let members = state.names(of: machines)
            guard let rule = RuleName(saved.name).flatMap(state.rule(named:)), rule.definition.kind.rawValue == saved.kind,
                Set(rule.definition.machines).isStrictSubset(of: members)
            else { return nil }
            let added = members.filter { !rule.definition.machines.contains($0) }
            let command = PoolCommand.rule(.numbered(rule.id), .change(RuleChange(addedMachines: added)))
            return (command, "The rule gets \(added.count) more of its machines.")
        case .machine(let source):
            let uuid = source.backup.subject.identifier.description
            if let owner = described.first(where: { $0.uuid == uuid })?.formerOwner(in: state) { return owner }
            // A machine without its owner belongs to the account that has restored it. Only an administrator comes back late, and
            // he gains no right by this. Another account could get a stranger's machine that has the same UUID.
            let restorer: AccountID? = if case .operator(_, let account, _) = caller.principal { account } else { nil }
            guard let machine = source.namesake(in: state), machine.owner == restorer,
                let owner = source.owner(in: state, for: machine.group.map { .numbered($0) }), owner.id != restorer,
                owner.role == .administrator
            else { return nil }
            let command = PoolCommand.machine(.numbered(machine.id), .assign(owner: .numbered(owner.id), group: nil))
            return (command, "The machine gets its former owner \(owner.name).")
        case .unsaved(let machine): return described.contains(machine) ? machine.formerOwner(in: state) : nil
        case .group(let saved):
            // An adoption creates its groups without a quota.
            guard let group = GroupName(saved.name).flatMap(state.group(named:)), group.quota == GroupQuota(), saved.quota != group.quota
            else { return nil }
            return (.group(.numbered(group.id), .setQuota(saved.quota)), "The group gets its former quota.")
        case .account, .network, .device, .iso, .template, .absent, .target, .plan, .threshold, .settings: return nil
        }
    }
}

/// Makes the commands for the objects of a lost pool. They pass the same checks as those of any administrator.
package struct LostObjectReading {
    /// The differences between the result and the original, in sentences.
    package private(set) var notes: [String] = []
    package let state: PoolView
    private let repository: String?
    private let survivors: SurvivingFiles
    /// In a dry run, the pool lacks the objects before this one.
    private let isTrial: Bool

    package init(_ state: PoolView, _ wanted: RestorePoolRequest, beside survivors: SurvivingFiles = SurvivingFiles()) {
        self.survivors = survivors
        self.state = state
        repository = wanted.repository
        isTrial = wanted.dryRun == true
    }

    private func valid<Value>(_ value: Value?, _ noun: String) throws(APIRefusal) -> Value {
        guard let value else {
            throw APIRefusal(.conflict, cause: "The backup has an invalid \(noun) for this object.", remedy: "Create the object by hand.")
        }
        return value
    }

    private func group(_ name: String?) -> GroupReference? { name.flatMap(GroupName.init).map { .named($0) } }

    private func selectors(_ texts: [String]) throws(APIRefusal) -> [TagSelector] {
        try texts.map { (text) throws(APIRefusal) in try valid(TagSelector(text), "tag") }
    }

    /// Leaves out the user disk paths that the pool would refuse. Nil if nothing remains.
    package mutating func command(_ settings: LostSettings) -> PoolCommand? {
        let command: PoolCommand? = settings.command(in: state)
        guard case .changeSettings(let change)? = command, !change.allowedDiskPaths.isEmpty else { return command }
        var paths: [String] = []
        for path in change.allowedDiskPaths {
            if let overlap = state.overlap(ofUserDiskPath: path) { notes.append(overlap.advice.text) } else { paths.append(path) }
        }
        return paths.isEmpty ? nil : .changeSettings(PoolSettingsChange(allowedDiskPaths: paths))
    }

    package func command(_ group: SavedPool.Group) throws(APIRefusal) -> PoolCommand {
        .createGroup(GroupDefinition(name: try valid(GroupName(group.name), "name"), quota: group.quota))
    }

    package mutating func command(_ device: SavedPool.Device) throws(APIRefusal) -> PoolCommand {
        let name = try valid(PoolDevice.isName(device.name) ? device.name : nil, "name")
        var change = PoolDeviceChange()
        change.groups.added = try References.groups(device.groups)
        notes += device.locations.prefix(PoolLimits.servers).map { "It was at \(APIRefusal.shown($0))." }
        notes.append("It has no address yet, and no device model may run as root. Use `ovm device set \(name)`.")
        return .device(name: name, .create(change))
    }

    /// Nil for an account that has expired.
    package mutating func command(_ account: SavedPool.Account, at now: PoolTime) throws(APIRefusal) -> PoolCommand? {
        let lifetime = account.expiresAt.map { max($0, now.milliseconds) - now.milliseconds }
        guard lifetime != 0 else {
            notes.append("The account has expired.")
            return nil
        }
        let password = try account.password.map { (saved) throws(APIRefusal) in
            let (cost, size) = (saved.costLog2, saved.blockSize)
            return try valid(
                PasswordRecord(salt: saved.salt, hash: saved.hash, costLog2: cost, blockSize: size, parallelism: saved.parallelism),
                "password")
        }
        let identity = account.issuer.flatMap { issuer in account.subject.map { ExternalIdentity(issuer: issuer, subject: $0) } }
        if password == nil, identity == nil {
            notes.append("The account has no credential, because a backup has no tokens. `ovm account token create` makes one.")
        }
        let definition = AccountDefinition(
            name: try valid(NameRule.acceptsAccount(account.name) ? account.name : nil, "name"),
            role: try valid(OperatorRole(word: account.role), "role"), seesWholePool: account.seesWholePool, password: password,
            groups: try References.groups(account.groups), externalIdentity: identity, lifetimeMilliseconds: lifetime)
        var details: [AccountRequest] = account.isLocked ? [.setLocked(true)] : []
        if let saved = account.secondFactor {
            let codes = saved.recoveryCodes.compactMap { SHA256Digest(bytes: $0) }
            let factor = SecondFactor(secret: saved.secret, recoveryCodes: codes, usedSteps: [])
            details.append(.secondFactor(.set(try valid(factor, "second factor"))))
        }
        if let keys = account.keys, !keys.isEmpty {
            details.append(.changeKeys(ListChange(clears: true, added: try NetworkValues.keys(keys))))
        }
        return .restore(.create(.createAccount(definition), then: details.map { .account(.named(account.name), $0) }))
    }

    private mutating func lacks(_ files: [SavedPool.File], in source: RestoreSource) -> Bool {
        guard let file = files.first(where: { !source.has($0.image) }) else { return false }
        notes.append("The backup lacks \(APIRefusal.shown(file.name)), because the server that made the backup could not read it.")
        return true
    }

    /// Nil if the backup lacks the file.
    package mutating func command(_ file: SavedPool.File, from source: RestoreSource) throws(APIRefusal) -> PoolCommand? {
        guard !lacks([file], in: source) else { return nil }
        var volumes = try RestoredVolumes(from: source, repository: repository, beside: survivors, state)
        _ = try volumes.add(
            file.image, .iso, named: try valid(VolumeName(file.name), "name").text, after: file.name, formerRepository: file.repository,
            group: group(file.group), isApproved: file.isApproved)
        // Machines and later runs find an ISO file only by its name.
        if let survivor = volumes.renamed.first?.survivor {
            throw APIRefusal(
                .conflict, cause: survivor.mention,
                remedy: "Adopt it with \(survivor.adoption), or move it away if you do not trust it. Then restore the pool again.")
        }
        let volume = volumes.definitions[0]
        guard volume.name.text == file.name || isTrial else {
            throw APIRefusal(.conflict, cause: "A disk of this pool has the name of the ISO file.", remedy: "Rename that disk.")
        }
        return .createVolume(volume)
    }

    package mutating func command(_ template: SavedPool.Template, from source: RestoreSource, _ review: HypervisorReview) throws(APIRefusal)
        -> PoolCommand?
    {
        guard !lacks(template.disks, in: source) else { return nil }
        var volumes = try RestoredVolumes(from: source, repository: repository, beside: survivors, state)
        var settings = try MachineReading.parse(template.configuration).settings
        for index in settings.disks.indices where !settings.disks[index].target.isEmpty {
            let path = settings.disks[index].hostPath.map(StoragePath.normalized)
            let file = try valid(template.disks.first { $0.path == path }, "disk")
            settings.disks[index].target = try volumes.add(
                file.image, .templateDisk, named: file.name, after: template.name, formerRepository: file.repository,
                group: group(template.group), isApproved: file.isApproved)
        }
        notes += volumes.notes
        let text = settings.canonicalText()
        let read = try MachineReading(text, named: template.name)
        return .createTemplate(
            TemplateDefinition(
                name: read.name, description: template.description, configuration: text, requirements: read.requirements,
                volumes: volumes.definitions, group: group(template.group), hostSettings: review.hostSettings(of: read.configuration),
                spec: try MachineSpec.ofTemplate(template.spec ?? "").text))
    }

    /// Nil if too few of its machines have come back.
    package mutating func command(_ rule: SavedPool.Rule, with members: [SavedPool.Machine]) throws(APIRefusal) -> PoolCommand? {
        let machines = isTrial ? rule.machines.compactMap(VirtualMachineName.init) : state.names(of: members)
        if machines.count < rule.machines.count { notes.append("The pool lacks \(rule.machines.count - machines.count) of its machines.") }
        guard machines.count > 1 || !rule.tags.isEmpty else {
            notes.append("A rule without tags needs two machines.")
            return nil
        }
        var strength: RuleStrength = try valid(RuleStrength(rawValue: rule.strength), "strength")
        var scope: RuleScope? = rule.tags.isEmpty ? nil : .group
        if let word = rule.scope {
            scope = try valid(RuleScope(rawValue: word), "scope")
        } else if strength == .hard, state.knowsAuthors, state.accounts.values.contains(where: { $0.role == .user }),
            !rule.tags.isEmpty || Set(members.map(\.group)).count > 1
        {
            strength = .soft
            notes.append("The rule is soft now, because release 0.1.0 let a user add the machines of others to it. Check its members.")
        }
        var definition: RuleDefinition = RuleDefinition(
            name: try valid(RuleName(rule.name), "name"), kind: try valid(RuleKind(rawValue: rule.kind), "kind"),
            strength: strength, machines: machines, tags: try selectors(rule.tags), scope: state.knowsAuthors ? scope : nil)
        if state.knowsAuthors { definition.formerAuthor = FormerAuthor(rule.author.flatMap { Author(rawValue: $0) }) }
        return .createRule(definition)
    }

    /// Nil if this pool has none of its targets.
    package mutating func command(_ plan: SavedPool.Plan) throws(APIRefusal) -> PoolCommand? {
        let targets = plan.targets.compactMap { identity in state.backupTargets.first { $0.definition.identity == identity }?.name }
        if targets.count < plan.targets.count { notes.append("The pool lacks \(plan.targets.count - targets.count) of its targets.") }
        guard !targets.isEmpty else { return nil }
        var definition = BackupPlanDefinition(
            name: try valid(BackupName(plan.name), "name"), tags: try selectors(plan.tags),
            schedule: BackupSchedule(minuteOfDay: plan.minuteOfDay, everyHours: plan.everyHours, days: plan.days, timeZone: plan.timeZone),
            targets: targets,
            retention: BackupRetention(last: plan.keepLast, daily: plan.keepDaily, weekly: plan.keepWeekly, monthly: plan.keepMonthly))
        // The lost pool may still run, and two pools would expire each other's backups.
        definition.isOn = false
        definition.isForAll = plan.isForAll ?? plan.tags.isEmpty
        for text in plan.machines ?? [] { definition.machines.insert(try valid(UniqueIdentifier(text), "machine")) }
        definition.groups = presentGroups(among: Set(plan.groups ?? []))
        definition.freezes = plan.freezes
        definition.notifies = plan.notifies ?? false
        definition.alertAfterHours = plan.alertAfterHours
        definition.restoreTest = plan.testSeconds.map { BackupTestSettings(consoleText: plan.testText ?? "", timeoutSeconds: $0) }
        if let fault = definition.fault { throw APIRefusal(.conflict, fault) }
        return .backup(.putPlan(definition, isNew: true))
    }

    package mutating func command(_ saved: SavedPool.Threshold) throws(APIRefusal) -> PoolCommand {
        var threshold: AlertThreshold = AlertThreshold(
            name: try valid(ThresholdName(saved.name), "name"), figure: try valid(ThresholdFigure(rawValue: saved.figure), "figure"),
            limit: saved.limit, minutes: saved.minutes)
        threshold.isForAll = saved.isForAll
        threshold.tags = try selectors(saved.tags)
        for text in saved.machines { threshold.machines.insert(try valid(UniqueIdentifier(text), "machine")) }
        threshold.groups = presentGroups(among: Set(saved.groups))
        if let fault: Message = threshold.fault { throw APIRefusal(.conflict, fault) }
        return .alerts(.putThreshold(threshold))
    }

    private mutating func presentGroups(among names: Set<String>) -> Set<GroupID> {
        let found: Set<GroupID> = Set(state.groups.values.filter { names.contains($0.name.text) }.map(\.id))
        if found.count < names.count, !isTrial { notes.append("The pool lacks \(names.count - found.count) of its groups.") }
        return found
    }
}

extension SavedPool.Group {
    fileprivate var quota: GroupQuota {
        func size(_ count: Int?) -> Mebibytes? { count.map { Mebibytes(min(max(0, $0), 1 << 40)) } }
        return GroupQuota(memory: size(memoryMiB), virtualCPUs: virtualCPUs.map { max(0, $0) }, disk: size(diskMiB))
    }
}

extension SavedPool.Machine {
    /// Gives an adopted machine to its former owner. A user can choose a UUID, so the machine must also have the former group. Without
    /// such a group of the owner, it must have a disk in a former repository.
    fileprivate func formerOwner(in state: PoolView) -> (command: PoolCommand, note: String)? {
        guard let machine = UniqueIdentifier(uuid).flatMap(state.machine(withUUID:)), let account = owner.flatMap(state.account(named:)),
            account.id != machine.owner, machine.group.flatMap({ state.groups[$0]?.name.text }) == group
        else { return nil }
        let holder = machine.owner.flatMap { state.accounts[$0] }
        let isMember = machine.group.map(account.groups.contains) == true
        guard holder == nil || holder?.role == .administrator,
            isMember || !SavedPool.repositories(of: machine, state).isDisjoint(with: repositories ?? [])
        else { return nil }
        let command = PoolCommand.machine(.numbered(machine.id), .assign(owner: .numbered(account.id), group: nil))
        return (command, "The machine gets its former owner \(account.name).")
    }
}

extension PoolView {
    /// The present names of those machines that have come back. Another machine may have taken a former name, so the UUID decides.
    /// A user can choose a UUID, so the machine of a user must also have its former group or owner.
    fileprivate func names(of machines: [SavedPool.Machine]) -> [VirtualMachineName] {
        machines.compactMap { saved in
            guard let machine = UniqueIdentifier(saved.uuid).flatMap(machine(withUUID:)) else { return nil }
            let hasGroup: Bool = saved.group != nil && machine.group.flatMap { groups[$0]?.name.text } == saved.group
            let hasOwner: Bool = machine.owner.flatMap { accounts[$0]?.name } == saved.owner
            return hasGroup || hasOwner || !isOwnedByUser(machine) ? machine.name : nil
        }
    }
}
