import AgentPorts
import APIDocuments
import Backups
import FoundationEssentials
import OpenSSLTransport
import PoolModel
import PoolStateMachine
import PoolViews
import Testing

@testable import Adoption
@testable import APIServer
@testable import MachineDrafts
@testable import PoolRequests
@testable import Restores

/// Each stored property must differ from `blank`, and must have come back. So a new property fails until it is saved, or is an exception.
private func expectWhole<Object>(
    _ original: Object, _ returned: Object, blank: Object, except exceptions: String = "", at place: SourceLocation = #_sourceLocation
) {
    func properties(_ object: Object) -> [String: AnyHashable?] {
        Dictionary(uniqueKeysWithValues: Mirror(reflecting: object).children.map { ($0.label ?? "", $0.value as? AnyHashable) })
    }
    let skipped = Set(exceptions.split(separator: " ").map { String($0) })
    let values = properties(original).filter { !skipped.contains($0.key) }
    let unset = values.keys.filter { values[$0] == properties(blank)[$0] }
    let lost = values.keys.filter { values[$0] != properties(returned)[$0] }
    #expect(unset.isEmpty, "Give these properties a value in this test: \(unset)", sourceLocation: place)
    #expect(lost.isEmpty, "Add these properties to the spec: \(lost)", sourceLocation: place)
}

@Suite("Every setting takes every way")
struct SpecTests {
    /// The pool finds these by itself. `nextStart` becomes a part of the vm.cfg, which has `configuredName` and `requirements` too.
    private static let facts = """
        id configuration configuredName requirements nextStart bootedAt phase cause lastServer ports portsChangedAt awaitedStart lastCrash \
        generationID keptName leftovers migratedAt epoch tagDigest createdAt changedAt
        """
    private static let root = Caller.server(ServerID(1))

    private let old: StorageScene
    private let new: StorageScene

    init() async throws {
        old = try await Self.pool()
        new = try await Self.pool()
        try await apply(Self.shop(GroupQuota(memory: Mebibytes(512), virtualCPUs: 4, disk: Mebibytes(900))), to: old)
        try await apply(Self.membership(), to: old)
        let body = """
            {"name": "db", "memoryMiB": 64, "disks": [{"sizeMiB": 8}, {"sizeMiB": 8}], "repository": "main", "networks": ["xenbr0"],
            "group": "shop", "preferredServers": ["beta"], "autostart": false, "startOrder": 2, "startDelaySeconds": 7, "protect": "off",
            "tags": ["env=a\u{2028}b"], "firewall": ["tcp:22"],
            "interfaces": [{"addresses": ["10.0.9.5/24"], "gateways": ["10.0.9.1"], "sharedAddresses": ["10.0.9.6"], "trusted": true,
            "ownAddress": true, "unplugged": true}],
            "cloudInit": {"hostName": "h", "user": "anna", "keys": ["\(NetworkRouteTests.key)"], "nameServers": ["10.0.9.2"],
            "searchDomains": ["example.org"], "networkConfig": "version: 2 #!secret", "userData": "#!secret"}}
            """
        try await old.end(try await old.createMachine(body).task)
        let id = try await machine("db", in: old).id
        try await apply(.machine(.numbered(id), .assign(owner: .named("ulla"), group: nil)), to: old)
        try await apply(.lockMachine(id, isOn: true), to: old)
    }

    private static func pool() async throws -> StorageScene {
        let pool = try await StorageScene(format: 2)
        await pool.scene.gateway.apply(.backup(.putTarget(try vault(), isNew: true)), Scene.admin)
        return pool
    }

    private static func vault() throws -> BackupTargetDefinition {
        let access = BackupAccess(address: "/backup", key: "the key of the vault")
        return BackupTargetDefinition(name: try #require(BackupName("vault")), access: access, identity: String(repeating: "a", count: 64))
    }

    /// The group is the same entry in both pools, so it has the same number.
    private static func shop(_ quota: GroupQuota = GroupQuota()) throws -> PoolCommand {
        .createGroup(GroupDefinition(name: try #require(GroupName("shop")), quota: quota))
    }

    private static func membership() throws -> PoolCommand {
        .account(.named("ulla"), .setGroups(add: [.named(try #require(GroupName("shop")))], remove: []))
    }

    private func view(_ pool: StorageScene) async -> PoolView { PoolView(await pool.scene.gateway.state, seenBy: .everything) }

    private func apply(_ command: PoolCommand?, to pool: StorageScene, at place: SourceLocation = #_sourceLocation) async throws {
        let outcome = await pool.scene.gateway.apply(try #require(command, sourceLocation: place), Scene.admin)
        let isDone = if case .done = outcome { true } else { false }
        try #require(isDone, "\(outcome)", sourceLocation: place)
    }

    /// `DescriptionTests` has the other signers.
    private func signedByNewPool(_ texts: [String: String]?) -> [String: String] {
        let signer = DescriptionSigner(new.scene.authority.key)
        return Dictionary(uniqueKeysWithValues: (texts ?? [:]).map { ($0.key, signer.stored($0.value, named: $0.key, at: .zero)) })
    }

    private func endJobs(of pool: StorageScene) async throws {
        for task in await pool.scene.gateway.state.storageJobs.keys { try await pool.end(task.number, StorageFindings(size: Mebibytes(8))) }
    }

    private func machine(_ name: String, in pool: StorageScene) async throws -> VirtualMachine {
        let machines = await view(pool).machinesInOrder
        return try #require(machines.first { $0.name.text == name })
    }

    private func stored<Saved: Codable>(_ saved: Saved) throws -> Saved {
        try APIJSON.decode(Saved.self, from: Data(try APIJSON.bytes(of: saved)))
    }

    private func backup(beside survivors: SurvivingFiles = SurvivingFiles()) async throws -> MachineRestore {
        let db = try await machine("db", in: old)
        let subject = BackupSubject(kind: .machine, identifier: db.uuid, name: "db", labels: ["groupName": "shop", "ownerName": "ulla"])
        let disks = ["xvda", "xvdb"].map { StoredBackup.Disk(name: $0, bytes: 8 << 20, dataBytes: 0) }
        let backup = StoredBackup(id: String(repeating: "b", count: 64), subject: subject, time: .zero, sequence: 1, disks: disks)
        let source = RestoreSource(ListedBackup(backup, at: try Self.vault().name))
        return try MachineRestore(
            source, try stored(SavedMachine(db, await view(old))), repository: nil, beside: survivors, await view(new), .none)
    }

    private func survivors(_ files: String...) async -> SurvivingFiles {
        for file in files { new.volumes.add(file, bytes: 8 << 20) }
        new.volumes.lose(SurvivingFiles.absentFile)
        let state = await view(new)
        return await SurvivingFiles(in: state.repositories, new.volumes, state)
    }

    private func expectSettings(in returned: VirtualMachine, except exceptions: String = "") async throws {
        let db = try await machine("db", in: old)
        let plain = MachineDefinition(
            name: try #require(VirtualMachineName("x")), uuid: StorageScene.main, configuration: "", requirements: db.requirements,
            preferredServers: [])
        expectWhole(db, returned, blank: VirtualMachine(id: db.id, plain, preferredServers: []), except: "\(Self.facts) \(exceptions)")
        guard exceptions.isEmpty else { return }
        expectWhole(db.autostart, returned.autostart, blank: AutostartSettings())
        expectWhole(try #require(db.cloudInit), try #require(returned.cloudInit), blank: CloudInit(for: db.name))
        // `NetworkRouteTests` has the VLANs and the need for a lease. A parked address is no setting.
        expectWhole(
            db.requirements.interfaces[0].settings, returned.requirements.interfaces[0].settings, blank: InterfaceSettings(),
            except: "vlans parkedAddresses needsLease hasNoGateway")
    }

    @Test("an interface without a gateway is saved as such")
    func savesLackOfGateway() async throws {
        var db = try await machine("db", in: old)
        db.requirements.interfaces[0].settings = InterfaceSettings(addresses: [try #require(StaticAddress("10.0.9.5/24"))])
        db.requirements.interfaces[0].settings.hasNoGateway = true

        let guest: SavedGuest? = try stored(SavedGuest(db))
        let saved = try #require(guest?.interfaces.first)

        #expect(try NetworkValues.settings(saved) == db.requirements.interfaces[0].settings)
    }

    @Test("a machine comes back whole from its backup")
    func restoresMachine() async throws {
        for command in [try Self.shop(), try Self.membership()] { try await apply(command, to: new) }
        var restore = try await backup()

        try await apply(restore.newMachine(named: nil, group: nil, by: Self.root), to: new)

        try await expectSettings(in: machine("db", in: new))
    }

    @Test("an adoption and then a restore bring back a whole machine, also if one of its disks is lost")
    func adoptsMachine() async throws {
        let former = await view(old)
        let disk = try #require(former.volumes(of: try await machine("db", in: old)).first)
        let repository = try #require(former.repository(disk.repository))
        var writer = DescriptionWriter()
        let texts = signedByNewPool(writer.descriptions(for: [repository], in: former)[repository.id])
        var file = StoredFile(file: disk.file, bytes: 8 << 20, allocatedBytes: 0, changed: .zero)
        file.label = disk.label
        let empty = await view(new)
        var plan = AdoptionPlan(of: repository, for: nil, .none)
        try plan.add(AdoptionPlan.Content(survey: RepositorySurvey(files: [file]), descriptions: texts), [], empty)
        var trial = plan
        trial.review(confirmed: nil, empty)
        let code = try #require(trial.steps.first?.document.confirmation)

        for group in plan.newGroups(of: 0) { try await apply(group, to: new) }
        try await apply(plan.command(of: 0, confirmed: [code], empty), to: new)
        try await endJobs(of: new)
        try await expectSettings(in: machine("db", in: new), except: "owner cloudInit")
        let saved = try stored(SavedPool(await old.scene.gateway.state))
        for object in [LostObject.group(saved.groups[0]), .unsaved(saved.machines[0])] {
            try await apply(object.completion(in: view(new), by: Self.root, described: saved.machines)?.command, to: new)
        }
        let adopted = try await machine("db", in: new)
        var early = try await backup(beside: survivors("disks/db-disk2.img"))
        #expect(throws: APIRefusal.self, "a disk whose file exists is not lost") { try early.complete(adopted) }
        var restore = try await backup()
        try await apply(.lockMachine(adopted.id, isOn: false), to: new)
        for command in try restore.complete(adopted) { try await apply(command, to: new) }
        try await apply(.lockMachine(adopted.id, isOn: true), to: new)
        try await endJobs(of: new)

        let db = try await machine("db", in: new)
        try await expectSettings(in: db)
        #expect(db.requirements.diskPaths == ["/OVS/disks/db-disk1.img", "/OVS/disks/db-disk2-restored.img"])
        #expect(!texts.values.joined().contains("secret"))
    }

    @Test("a restored disk does not get the path of a surviving file, and a note names that file")
    func avoidsSurvivor() async throws {
        var restore = try await backup(beside: survivors("disks/db-disk1.img", "disks/db-disk1-restored.img"))

        let command = try restore.newMachine(named: nil, group: nil, by: Self.root)

        #expect(command.newVolumes.map(\.name.text) == ["db-disk1-restored2", "db-disk2"])
        #expect(restore.notes.count { $0.contains("disks/db-disk1.img") } == 1)
    }

    @Test("a machine whose disks wait in another repository gets the command for that one, and no code")
    func awaitsOtherRepository() async throws {
        let former = await view(old)
        let main = try former.repository(atPath: "main")
        var writer = DescriptionWriter()
        let texts = signedByNewPool(writer.descriptions(for: [main], in: former)[main.id])
        let empty = await view(new)
        var plan = AdoptionPlan(of: try empty.repository(atPath: "local"), for: nil, .none)
        try plan.add(AdoptionPlan.Content(survey: RepositorySurvey(files: []), descriptions: texts), [], empty)
        plan.unadopted = ["/OVS/disks/db-disk1.img": main.name]

        plan.review(confirmed: nil, empty)

        let db = try #require(plan.steps.first?.document)
        #expect(db.status == "left-out" && db.confirmation == nil)
        #expect(db.notes.last?.contains("`ovm storage adopt main`") == true)
    }

    @Test("an adoption names a file whose path a failed disk has")
    func namesBlockedFile() async throws {
        _ = try await new.scene.send("POST", "/v1/volumes", #"{"name": "data", "sizeMiB": 8, "repository": "main"}"#)
        let pool = await new.scene.gateway.state
        let (task, job) = try #require(pool.storageJobs.first)
        let server = try #require(job.server.flatMap { pool.servers[$0] })
        await new.scene.gateway.apply(
            .storageReported(task, server: server.id, session: server.session, attempt: job.attempt, .failed(cause: .backupTargetDamaged)),
            .server(server.id))
        let state = await view(new)
        var file = StoredFile(file: "disks/data.img", bytes: 8 << 20, allocatedBytes: 0, changed: .zero)
        file.label = await view(old).volumes.first?.label
        var plan = AdoptionPlan(of: try state.repository(atPath: "main"), for: nil, .none)

        try plan.add(AdoptionPlan.Content(survey: RepositorySurvey(files: [file])), [], state)

        #expect(plan.steps.map { [$0.document.source, $0.document.status] } == [["disks/data.img", "left-out"]])
    }

    @Test("a machine with another disk or other keys than its backup gets the backup's data only with a confirmation")
    func doubtsPlantedMachine() async throws {
        let state = await view(old)
        var db = try await machine("db", in: old)
        let saved = try stored(SavedMachine(db, state))
        db.cloudInit?.userData = []
        db.cloudInit?.networkConfig = []
        var otherDisk = saved
        otherDisk.configuration = saved.configuration.replacing("db-disk1", with: "other")
        var otherKeys = saved
        otherKeys.spec.guest?.cloudInit?.keys = []

        let asks = try [saved, otherDisk, otherKeys].map { try CompletionReview(db, $0, state).question != nil }

        #expect(asks == [false, true, true])
    }

    @Test("a trusted interface needs a confirmation, and so does an address that a user could not choose")
    func reviewsInterfaces() async throws {
        let network = """
            {"name": "lan", "kind": "vlan", "vlan": 20, "settings": {"ranges": ["10.0.20.50-250/24"], "nameServers": ["10.0.20.53"]}}
            """
        _ = try await new.scene.send("POST", "/v1/networks", network)
        let state = await view(new)
        var restore = try await backup()
        let command = try restore.newMachine(named: nil, group: nil, by: Self.root)
        guard case .restore(.create(.createMachine(var db), _)) = command else { throw Scene.Unexpected.stream }
        db.requirements.interfaces[0].bridge = "lan"

        var asks = [try ReturnReview(command, state, .none).confirmation != nil]
        for text in ["10.0.20.60", "10.0.20.7", "10.0.20.53", "fe80::1"] {
            db.requirements.interfaces[0].settings = InterfaceSettings(sharedAddresses: [try #require(IPAddress(text))])
            asks.append(try ReturnReview(.createMachine(db), state, .none).confirmation != nil)
        }

        #expect(asks == [true, false, true, true, true])
    }

    @Test("a clone and a machine from a template get the firewall, but no address, tag or lock")
    func copiesMachine() async throws {
        _ = try await old.scene.send("POST", "/v1/vms/db/clone", #"{"name": "clone"}"#)
        try await endJobs(of: old)
        _ = try await old.scene.send("POST", "/v1/templates", #"{"name": "gold", "fromMachine": "db"}"#)
        try await endJobs(of: old)
        _ = try await old.createMachine(#"{"name": "child", "template": "gold"}"#)

        let clone = try await machine("clone", in: old)
        let child = try await machine("child", in: old)
        let own = "name uuid owner group tags isLocked authors cloudInit"
        try await expectSettings(in: clone, except: own)
        try await expectSettings(in: child, except: "\(own) preferredServers autostart protection")
        for copy in [clone, child] { #expect(copy.tags.isEmpty && !copy.isLocked && copy.requirements.heldAddresses.isEmpty) }
        #expect(clone.cloudInit?.hostName == "clone" && clone.cloudInit?.user == "anna")
        #expect(clone.cloudInit?.searchDomains == ["example.org"] && clone.cloudInit?.networkConfig.isEmpty == true)
        #expect(clone.requirements.interfaces.map(\.settings.setsOwnAddress) == [false])
        #expect(child.cloudInit?.hasLogin == false)
    }

    @Test("each kind of copy says that it gets no device")
    func namesLostDevices() async throws {
        let db = try await machine("db", in: old)
        var grant = PoolDeviceChange()
        grant.groups.added = [.numbered(try #require(db.group))]
        grant.allowsRoot = true
        try await apply(.device(name: "dongle", .create(grant)), to: old)
        try await apply(.lockMachine(db.id, isOn: false), to: old)
        let changed = try await old.scene.send("PATCH", "/v1/vms/db", #"{"devices": ["dongle"]}"#)
        try #require(changed.status == 200, "\(changed.text)")

        var restore = try await backup()
        _ = try restore.newMachine(named: VirtualMachineName("copy"), group: nil, by: Self.root)
        let clone = try await old.scene.send("POST", "/v1/vms/db/clone", #"{"name": "clone"}"#).document(MachineCreatedDocument.self)
        try await endJobs(of: old)
        let template = try await old.scene.send("POST", "/v1/templates", #"{"name": "gold", "fromMachine": "db"}"#)
        try await endJobs(of: old)
        let export = try await old.scene.send("POST", "/v1/vms/db/export")

        for notes in [restore.notes, clone.notes ?? []] { #expect(notes.count { $0.contains("dongle") } == 1) }
        for answer in [template, export] { #expect(try answer.warningCodes() == [Message.devicesNotCopied.code], "\(answer.text)") }
    }

    @Test("groups, networks, rules, plans and targets come back whole")
    func restoresObjects() async throws {
        let db = try await machine("db", in: old)
        let tags = [try #require(TagSelector("env=prod"))]
        let network = """
            {"name": "lan", "kind": "vlan", "vlan": 20, "settings": {"mtu": 1400, "everyone": true, "dhcp": false, "addGroups": ["shop"],
            "searchDomains": ["example.org"],
            "excluded": ["10.0.20.60-69"],
            "ranges": ["10.0.20.50-250/24"], "gateways": ["10.0.20.1"], "nameServers": ["10.0.20.2"], "firewall": {"add": ["tcp:80"]}}}
            """
        _ = try await old.scene.send("POST", "/v1/networks", network)
        var rule = RuleDefinition(
            name: try #require(RuleName("apart")), kind: .antiAffinity, strength: .soft, machines: [db.name], tags: tags, scope: .pool)
        rule.formerAuthor = .manager
        var plan = BackupPlanDefinition(
            name: try #require(BackupName("nightly")), tags: tags,
            schedule: BackupSchedule(minuteOfDay: 5, everyHours: 12, days: 63, timeZone: "Europe/Berlin"), targets: [try Self.vault().name],
            retention: BackupRetention(last: 1, daily: 2, weekly: 3, monthly: 4))
        plan.machines = [db.uuid]
        plan.groups = [try #require(db.group)]
        plan.freezes = true
        plan.notifies = true
        plan.restoreTest = BackupTestSettings(consoleText: "ready", timeoutSeconds: 20)
        plan.alertAfterHours = 99
        var target = try Self.vault()
        target.access.compresses = false
        target.access.bandwidth = 50
        for command in [PoolCommand.createRule(rule), .backup(.putPlan(plan, isNew: true))] { try await apply(command, to: old) }
        var grant = PoolDeviceChange()
        grant.groups.added = [.numbered(try #require(db.group))]
        grant.allowsRoot = true
        try await apply(.device(name: "dongle", .create(grant)), to: old)
        let former = await view(old)
        let saved = try stored(SavedPool(await old.scene.gateway.state))

        var reading = LostObjectReading(former, RestorePoolRequest(target: "vault"))
        try await apply(reading.command(saved.groups[0]), to: new)
        for network in saved.networks ?? [] { try await apply(NetworkHandlers.command(network), to: new) }
        for device in saved.devices ?? [] {
            let command = try reading.command(device)
            let review = try ReturnReview(command, former, .none)
            #expect(review.refusal(unlessAmong: nil)?.confirmation != nil)
            try await apply(command, to: new)
        }
        guard case .createRule(let sameRule)? = try reading.command(saved.rules[0], with: saved.machines),
            case .backup(.putPlan(let samePlan, _))? = try reading.command(saved.plans[0])
        else { throw Scene.Unexpected.stream }
        let sameTarget = try stored(SavedPool.Target(target)).completing(Self.vault())

        let state = await view(new)
        let group = try #require(former.groups.values.first)
        let sameGroup = try #require(state.groups.values.first)
        expectWhole(
            group, sameGroup, blank: AccountGroup(id: group.id, name: try #require(GroupName("x")), quota: GroupQuota()),
            except: "id bin changedAt")
        expectWhole(group.quota, sameGroup.quota, blank: GroupQuota())
        expectWhole(
            try #require(former.devices.first), try #require(state.devices.first), blank: PoolDevice(name: "x"),
            except: "locations allowsRoot")
        #expect(state.devices.first?.allowsRoot == false)
        let lan = try #require(former.network("lan"))
        expectWhole(
            lan, try #require(state.network("lan")), blank: Network(id: lan.id, name: try #require(NetworkName("x")), kind: .private),
            except: "id changedAt barredPorts")
        expectWhole(rule, sameRule, blank: RuleDefinition(name: try #require(RuleName("x")), kind: .affinity, strength: .hard))
        let blank = BackupPlanDefinition(
            name: target.name, tags: [], schedule: BackupSchedule(minuteOfDay: 0), targets: [], retention: BackupRetention())
        expectWhole(plan, samePlan, blank: blank, except: "isOn")
        expectWhole(plan.schedule, samePlan.schedule, blank: blank.schedule)
        expectWhole(plan.retention, samePlan.retention, blank: blank.retention)
        expectWhole(try #require(plan.restoreTest), try #require(samePlan.restoreTest), blank: BackupTestSettings())
        expectWhole(target, sameTarget, blank: try Self.vault(), except: "name folder identity lockDays isReadOnly")
        // The mirror of this type hides its secrets, so only its size shows a new property.
        let known = 7 * MemoryLayout<String>.size + 3 * 8 + MemoryLayout<StorageSource?>.stride
        #expect(MemoryLayout<BackupAccess>.size == known, "Add the new setting to SavedPool.Target.")
        target.access.source = StorageSource(kind: .smb, hosts: ["files"], path: "/backup", user: "ovm", secret: "hidden")
        #expect(SavedPool.Target(target).address == "smb://files/backup")
    }

    @Test("a threshold comes back whole, and only once")
    func restoresThreshold() async throws {
        let db = try await machine("db", in: old)
        var threshold = AlertThreshold(name: try #require(ThresholdName("slow")), figure: .diskLatency, limit: 30, minutes: 5)
        threshold.tags = [try #require(TagSelector("env=prod"))]
        threshold.machines = [db.uuid]
        threshold.groups = [try #require(db.group)]
        try await apply(.alerts(.putThreshold(threshold)), to: old)
        try await apply(Self.shop(), to: new)
        let saved = try #require(try stored(SavedPool(await old.scene.gateway.state)).thresholds?.first)
        let empty = await view(new)
        var reading = LostObjectReading(empty, RestorePoolRequest(target: "vault"))

        try await apply(reading.command(saved), to: new)

        let state = await view(new)
        let blank = AlertThreshold(name: try #require(ThresholdName("x")), figure: .snapshotAge, limit: 1, minutes: nil)
        expectWhole(threshold, try #require(state.alertThresholds.first), blank: blank, except: "isForAll")
        #expect(LostObject.threshold(saved).present(in: empty) == nil && LostObject.threshold(saved).present(in: state) != nil)
    }

    @Test("the pool's settings come back whole and only once, and the dangerous ones need a confirmation")
    func restoresSettings() async throws {
        var settings = PoolSettings()
        settings.overcommitRatio = 9
        settings.capacity = settings.capacity.changed(
            by: CapacityChange(admission: .refuse, isBalanceAutomatic: true, balanceThreshold: 30, balanceQuietSeconds: 70))
        settings.voterLimit = 3
        settings.voters = [ServerID(1)]
        settings.voterReplacement = .seconds(77)
        settings.allowedDiskPaths = ["/srv/users"]
        settings.availability.isOn = false
        settings.availability.leaseMilliseconds = 45_000
        settings.availability.slotChoice = .none
        settings.requiresSecondFactor = true
        settings.address = PoolAddress("10.0.0.200/24")
        settings.addressName = "pool.example.org"
        settings.migrationNetwork = Subnet("10.0.1.0/24")
        let alerts = try AlertSettings().applying(
            AlertSettingsChange(
                mailTo: ["a@example.org"], mailFrom: "b@example.org", mailServer: "smtps://mail", mailUser: "b", mailPassword: "secret",
                mailClient: MailClient(tokenURL: "https://issuer", id: "c", scope: "d"), webhook: "https://hook/secret",
                proxy: "http://proxy"))
        let parts = LostSettings.all(of: try stored(SavedSettings(settings, alerts, await view(old))))

        var confirmed: [LostSettings.Part] = []
        for lost in parts {
            let state = await view(new)
            let command = try #require(lost.command(in: state))
            if try ReturnReview(command, state, .none).confirmation != nil { confirmed.append(lost.part) }
            try await apply(command, to: new)
        }

        let state = await view(new)
        expectWhole(settings, state.settings, blank: PoolSettings(), except: "availability changedAt")
        expectWhole(settings.capacity, state.settings.capacity, blank: CapacitySettings())
        expectWhole(settings.availability, state.settings.availability, blank: AvailabilitySettings(), except: "slots termsChangedAt")
        #expect(await new.scene.gateway.state.alerts.settings == alerts)
        #expect(confirmed == [.availability, .slots, .alerts, .address, .diskPaths])
        #expect(parts.compactMap { $0.command(in: state) }.isEmpty)
        // The mirror of this type hides its secrets, so only its size shows a new property.
        #expect(MemoryLayout<AlertSettings>.size == MemoryLayout<SavedSettings.Alerts>.size)
    }
}
