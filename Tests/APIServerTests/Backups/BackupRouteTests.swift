import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine
import Synchronization
import Testing

@testable import Restores

/// A target whose backups a test chooses.
private final class ListedBackups: BackupPort {
    let listing = Mutex<[BackupListing]>([])
    var store: any BackupStorePort { preconditionFailure("a refused request has reached the target") }
    var localZone: String { "UTC" }

    func perform(_ operation: BackupOperation, progress: @escaping @Sendable (Int) -> Void) async -> StorageOperationResult { .cancelled }
    func access(to target: BackupName) async -> BackupAccess? { nil }
    func commit(_ report: TargetReport, about target: BackupName) async -> BackupTarget? { nil }
    func listings() async -> [BackupListing] { listing.withLock { $0 } }
    func minutesAheadOfUTC(in zone: String) async -> Int? { zone == "Europe/Berlin" ? 60 : nil }
}

@Suite("Backups in the API")
struct BackupRouteTests {
    private let backups = ListedBackups()

    /// The target `nas`, the machine `secret` of the administrator, and the machine `web01` that ulla shares.
    private func scene(hasWitness: Bool = false) async throws -> Scene {
        let scene = try await Scene(backups: backups)
        if hasWitness {
            let secret = Scene.digest("gamma")
            await scene.gateway.apply(.createToken(JoinToken(secret: secret, roles: .all, lifetimeMilliseconds: 60_000)), Scene.admin)
            let token = TokenID(await scene.gateway.state.appliedIndex.number)
            let new = try Scene.server("gamma", 3)
            let witness = NewServer(
                name: new.name, peerAddress: new.peerAddress, apiAddress: new.apiAddress, roles: [], key: new.key, storage: new.storage)
            await scene.gateway.apply(.join(JoinRequest(token: token, secret: secret, server: witness)), .joiner(token))
            await scene.gateway.apply(.hello(Scene.hello(3)), .server(ServerID(3)))
        }
        let target = BackupTargetDefinition(
            name: try #require(BackupName("nas")), access: BackupAccess(address: "/mnt/hidden", key: "very-secret"), identity: "a")
        await scene.gateway.apply(.backup(.putTarget(target, isNew: true)), Scene.admin)
        _ = try await scene.createMachine("secret")
        try await scene.shareMachines()
        _ = try await scene.createMachine()
        return scene
    }

    @Test("one other server begins the restore tests while a witness is the master")
    func testsElsewhere() async throws {
        let servers = try await scene(hasWitness: true).gateway.state.activeServers

        let testers = servers.map(\.id).filter { id in
            let mastership = MastershipStatus(isMaster: id == ServerID(3), master: ServerID(3), term: Term(1))
            return RestoreTester.beginsTests(among: servers, AnswerContext(answeredBy: id, mastership: mastership, index: .zero, age: nil))
        }

        #expect(testers == [ServerID(1)])
    }

    @Test("a witness opens no target, and names a server that does")
    func avoidsWitness() async throws {
        let scene = try await scene(hasWitness: true)
        await scene.gateway.answer(as: ServerID(3))

        let added = try await scene.send("POST", "/v1/backup-targets", #"{"name": "far", "address": "nfs://a/b", "key": "very-secret"}"#)
        let listed = try await scene.send("GET", "/v1/backups?vm=web01")
        let restored = try await scene.send("POST", "/v1/backups/77777777/restore", "{}")

        #expect([added.status, listed.status, restored.status] == [307, 307, 307])
        #expect(listed.headers["Location"] == "https://10.0.0.1:4443/v1/backups?vm=web01")
    }

    @Test("a user sees and deletes only the backups of the user's machines, and none of a plan")
    func filters() async throws {
        let scene = try await scene()
        let (state, name) = (await scene.gateway.state, try #require(BackupName("nas")))
        let uuid = try #require(state.machines[VirtualMachineID(2)]?.uuid)
        let group = try #require(state.groups.keys.first).description
        let labels: [[String: String]] = [
            ["machine": "2"], ["machine": "2", "plan": "p", "slot": "1"], ["machine": "9", "group": group],
            ["machine": "1", "group": group],
            ["machine": "2", "pool": uuid.description], ["machine": "8"], [:],
        ]
        let listed = labels.enumerated().map { number, labels in
            let subject = BackupSubject(
                kind: .machine, identifier: uuid, name: "n", labels: labels.merging(["pool": Scene.pool]) { own, _ in own })
            let id = String(repeating: "\(number)", count: 64)
            return ListedBackup(StoredBackup(id: id, subject: subject, time: .zero, sequence: 1, disks: []), at: name)
        }
        backups.listing.withLock { $0 = [BackupListing(target: name, backups: listed)] }
        func delete(_ digit: Int, _ query: String = "") async throws -> Int {
            try await scene.send("DELETE", "/v1/backups/\(String(repeating: "\(digit)", count: 8))\(query)", as: "ulla").status
        }

        let own: BackupListDocument = try await scene.send("GET", "/v1/backups", as: "ulla").document()
        let all: BackupListDocument = try await scene.send("GET", "/v1/backups").document()

        #expect(own.backups.map(\.id.first) == ["0", "1", "2"] && own.backups.allSatisfy { $0.target == nil })
        #expect(all.backups.count == 7 && all.backups.allSatisfy { $0.target == "nas" })
        #expect(try await [delete(1), delete(3), delete(2), delete(2, "?force=true"), delete(0)] == [403, 404, 409, 202, 202])
    }

    @Test("an administrator's token with the scope user cannot use the backups that it sees")
    func checksScope() async throws {
        let scene = try await scene()
        let (state, name) = (await scene.gateway.state, try #require(BackupName("nas")))
        let uuid = try #require(state.machines[VirtualMachineID(2)]?.uuid)
        let subject = BackupSubject(kind: .machine, identifier: uuid, name: "n", labels: ["pool": Scene.pool, "machine": "9"])
        let stored = StoredBackup(id: String(repeating: "7", count: 64), subject: subject, time: .zero, sequence: 1, disks: [])
        backups.listing.withLock { $0 = [BackupListing(target: name, backups: [ListedBackup(stored, at: name)])] }
        let token = #"{"tokenDigest": "\#(Scene.digest("weak-secret").hexadecimal)", "scope": "user"}"#
        try #require(try await scene.send("POST", "/v1/accounts/admin/tokens", token).status == 201)

        #expect(try await scene.send("POST", "/v1/backups/77777777/attach", #"{"vm": "secret"}"#, as: "weak").status == 403)
        for path in ["/v1/backups/77777777/files", "/v1/backups/77777777/content?path=/xvda/a"] {
            #expect(try await scene.send("GET", path, as: "weak").status == 403)
        }
    }

    @Test("a user's manual backups have a limit for each machine, and one for all deleted machines of the group")
    func limitsBackups() async throws {
        let state = await (try scene()).gateway.state
        let (web, target) = (try #require(state.machines[VirtualMachineID(2)]), try #require(state.backups.targetsInOrder.first))
        var operation = BackupOperation(work: .backUp(web.id, run: nil, freezes: false), target: target, pool: try #require(state.pool))
        (operation.machine, operation.isLimited) = (web, true)
        func excess(_ count: Int, _ changes: [String: String]) -> String? {
            let labels = ListedBackup.labels(for: operation, isFrozen: false).merging(changes) { $1 }
            let subject = BackupSubject(kind: .machine, identifier: web.uuid, name: "n", labels: labels)
            let backup = StoredBackup(id: "1", subject: subject, time: .zero, sequence: 1, disks: [])
            return operation.excess(among: Array(repeating: backup, count: count)) { state.machines[$0] != nil }?.code
        }

        #expect(
            [excess(9, [:]), excess(10, ["machine": "9", "group": "99"]), excess(10, ["plan": "p", "slot": "1"])] == [nil, nil, nil])
        #expect([excess(10, [:]), excess(10, ["machine": "9"])] == ["too-many-manual-backups", "too-many-backups-of-deleted"])
    }

    @Test("a user deletes no machine while plans have saved 10 times the disk quota of deleted ones", arguments: [9, 10])
    func limitsDeletedMachines(count: Int) async throws {
        let scene = try await scene()
        let name = try #require(BackupName("nas"))
        let web = try #require(await scene.gateway.state.machines[VirtualMachineID(2)])
        let group = try #require(web.group)
        try #require(try await scene.send("PATCH", "/v1/groups/staff", #"{"diskLimitMiB": 2048}"#).status == 200)
        var plan = BackupPlanDefinition(
            name: name, tags: [], schedule: BackupSchedule(minuteOfDay: 120), targets: [name], retention: BackupRetention(daily: 7))
        plan.isForAll = true
        await scene.gateway.apply(.backup(.putPlan(plan, isNew: true)), Scene.admin)
        await scene.gateway.apply(.backup(.runPlan(name, minute: 1)), Scene.admin)
        // Each machine has two backups, and counts once.
        let machines = [2] + Array(100..<100 + count)
        let listed = (machines + machines).enumerated().map { number, machine in
            let labels = ["pool": Scene.pool, "machine": "\(machine)", "group": group.description, "plan": "nas", "slot": "1"]
            let subject = BackupSubject(kind: .machine, identifier: web.uuid, name: "n", labels: labels)
            let disk = StoredBackup.Disk(name: "xvda", bytes: 2 << 30, dataBytes: 2 << 30)
            return ListedBackup(StoredBackup(id: "\(number)", subject: subject, time: .zero, sequence: 1, disks: [disk]), at: name)
        }
        backups.listing.withLock { [listed] in $0 = [BackupListing(target: name, backups: listed)] }

        let answer = try await scene.send("DELETE", "/v1/vms/web01", as: "ulla")

        #expect(answer.status == (count == 10 ? 409 : 200))
        #expect(try await scene.send("DELETE", "/v1/vms/web01").status == (count == 10 ? 200 : 404))
    }

    @Test("the manual backups of all machines of a group hold at most 10 times its disk quota")
    func limitsBackupData() async throws {
        let state = await (try scene()).gateway.state
        let (web, target) = (try #require(state.machines[VirtualMachineID(2)]), try #require(state.backups.targetsInOrder.first))
        var operation = BackupOperation(work: .backUp(web.id, run: nil, freezes: false), target: target, pool: try #require(state.pool))
        operation.machine = web
        operation.isLimited = true
        func excess(_ count: Int, quota: Int?, _ changes: [String: String] = [:], bytes: Int64 = 100 << 20) -> String? {
            let backups = (0..<count).map { number in
                let labels = ListedBackup.labels(for: operation, isFrozen: false).merging(["machine": "\(100 + number)"]) { $1 }
                let subject = BackupSubject(kind: .machine, identifier: web.uuid, name: "n", labels: labels.merging(changes) { $1 })
                let disk = StoredBackup.Disk(name: "xvda", bytes: bytes, dataBytes: bytes)
                return StoredBackup(id: "\(number)", subject: subject, time: .zero, sequence: 1, disks: [disk])
            }
            return operation.excess(among: backups, diskQuota: quota.map { Mebibytes($0) }) { _ in true }?.code
        }

        #expect([excess(9, quota: 100), excess(50, quota: nil), excess(0, quota: 0)] == [nil, nil, nil])
        #expect([excess(50, quota: 100, ["group": "99"]), excess(50, quota: 100, ["plan": "p", "slot": "1"])] == [nil, nil])
        for code in [excess(10, quota: 100), excess(3, quota: 100, bytes: .max)] { #expect(code == Message.manualBackupsExceedQuota.code) }
    }

    @Test("the backups of a deleted machine belong to its group")
    func checksOwners() async throws {
        let scene = try await scene()
        let (state, name) = (PoolView(await scene.gateway.state, seenBy: .everything), try #require(BackupName("nas")))
        let (ulla, web) = (try #require(state.account(named: "ulla")), try #require(state.machine(VirtualMachineID(2))))
        let group = try #require(web.group.flatMap { state.groups[$0] })
        func mayUse(_ labels: [String: String], uuid: UniqueIdentifier = UniqueIdentifier(high: 1, low: 1)) -> Bool {
            let all = labels.merging(["pool": Scene.pool, "machine": "9"]) { own, _ in own }
            let subject = BackupSubject(kind: .machine, identifier: uuid, name: "n", labels: all)
            let backup = ListedBackup(StoredBackup(id: "1", subject: subject, time: .zero, sequence: 1, disks: []), at: name)
            return state.sees(backup, with: .some(account: ulla.id, groups: ulla.groups))
        }
        let lost = ["pool": web.uuid.description, "groupName": group.name.text]

        #expect(mayUse(["owner": "\(ulla.id)"]) && mayUse(["group": "\(group.id)"]) && mayUse(lost, uuid: web.uuid))
        #expect(!mayUse(["owner": "\(ulla.id)", "group": "99"]) && !mayUse(lost) && !mayUse(["group": "99"], uuid: web.uuid))
    }

    @Test("only administrators see targets and their faults, and no answer has the key")
    func hidesTargets() async throws {
        let scene = try await scene()
        let failure = Message.backupTargetUnreachable(targetDetail: "/mnt/hidden")
        let listing = BackupListing(target: try #require(BackupName("nas")), backups: [], failure: failure)
        backups.listing.withLock { $0 = [listing] }
        #expect(try await scene.send("POST", "/v1/backup-plans", #"{"name": "all", "tags": []}"#).status == 201)
        let paths = [
            "/v1/backups", "/v1/backup-targets", "/v1/backup-plans", "/v1/backup-status", "/v1/events", "/v1/pool/state", "/metrics",
        ]
        var texts: [String: String] = [:]

        for account in ["admin", "vera", "ulla"] {
            for path in paths { texts[account, default: ""] += try await scene.send("GET", path, as: account).text }
        }

        #expect(texts.filter { $0.value.contains("hidden") }.map(\.key) == ["admin"] && !texts.values.joined().contains("very-secret"))
        let target = #"{"name": "x", "address": "/x", "key": "12345678"}"#
        #expect(try await scene.send("POST", "/v1/backup-targets", target, as: "ulla").status == 403)
        #expect(try await scene.send("POST", "/v1/vms/web01/backups", as: "vera").status == 403)
        #expect(try await scene.send("POST", "/v1/vms/web01/backups", as: "ulla").status == 202)
    }

    @Test("a plan names machines and groups, hides those of others, and does not run without a machine")
    func namesMachines() async throws {
        let scene = try await scene()
        let group = try #require(await scene.gateway.state.groups.values.first).name.text
        let body = #"{"name": "p", "tags": [], "machines": ["secret"], "groups": ["\#(group)"]}"#

        let plan: BackupPlanDocument = try await scene.send("POST", "/v1/backup-plans", body).document()
        let shown = try await scene.send("GET", "/v1/backup-plans", as: "ulla").text
        let single: BackupPlanDocument = try await scene.send("GET", "/v1/backup-plans/p", as: "ulla").document()
        #expect(single.name == "p" && single.machines.isEmpty && single.targets == nil)
        #expect(try await scene.send("GET", "/v1/backup-plans/q").status == 404)
        let kept = try await scene.send("PATCH", "/v1/backup-plans/p", #"{"removeMachines": ["web01"]}"#)
        _ = try await scene.send("PATCH", "/v1/backup-plans/p", #"{"removeMachines": ["secret"], "removeGroups": ["\#(group)"]}"#)
        let run = try await scene.send("POST", "/v1/backup-plans/p/run")

        #expect(plan.machineCount == 2 && !plan.all && !shown.contains("secret"))
        #expect(plan.machines == ["secret"] && plan.groups == [group])
        #expect(kept.problem?.code == "backup-plan-keeps-machine" && run.problem?.code == "backup-plan-is-empty")
    }

    @Test("a user sees only the plans that can have his machines")
    func hidesPlans() async throws {
        let scene = try await scene()
        let group = try #require(await scene.gateway.state.groups.values.first).name.text
        try #require(try await scene.send("POST", "/v1/groups", #"{"name": "others"}"#).status == 201)
        let selections = [
            "all": #""tags": []"#, "tagged": #""tags": ["a=b"]"#, "own-machine": #""tags": [], "machines": ["web01"]"#,
            "own-group": #""tags": [], "groups": ["\#(group)"]"#, "other-machine": #""tags": [], "machines": ["secret"]"#,
            "other-group": #""tags": [], "groups": ["others"]"#,
        ]
        for (name, selection) in selections {
            try #require(try await scene.send("POST", "/v1/backup-plans", #"{"name": "\#(name)", \#(selection)}"#).status == 201)
        }

        let listed = try await scene.send("GET", "/v1/backup-plans", as: "ulla").text

        for name in selections.keys {
            let status = try await scene.send("GET", "/v1/backup-plans/\(name)", as: "ulla").status
            let isHidden = name.hasPrefix("other")
            #expect(status == (isHidden ? 404 : 200) && listed.contains(#""name":"\#(name)""#) != isHidden, "\(name): \(listed)")
        }
    }

    @Test("a new machine gets its tags and its plan, or is not created")
    func createsMachineInPlan() async throws {
        let scene = try await scene()
        _ = try await scene.send("POST", "/v1/backup-plans", #"{"name": "p", "tags": ["env=prod"]}"#)
        func create(_ name: String, _ fields: String, as account: String) async throws -> Int {
            let body = #"{"configuration": "name = '\#(name)'\ntype = 'hvm'\nmemory = 64\n", \#(fields)}"#
            return try await scene.send("POST", "/v1/vms", body, as: account).status
        }

        #expect(try await create("a", #""backupPlan": "q""#, as: "admin") == 404)
        #expect(try await create("a", #""tags": ["env=a", "env=b"]"#, as: "admin") == 400)
        #expect(try await create("a", #""backupPlan": "p""#, as: "ulla") == 403)
        #expect(try await create("a", #""backupPlan": "p", "tags": ["env=prod"]"#, as: "ulla") == 201)
        #expect(try await create("b", #""backupPlan": "p""#, as: "admin") == 201)

        let plan: BackupPlanDocument = try await scene.send("POST", "/v1/backup-plans/p/run").document()
        #expect(plan.machineCount == 2 && plan.machines == ["b"])
    }

    @Test("a change of a plan, a quota or a role keeps the change that came between its read and its write")
    func keepsBothChanges() async throws {
        let scene = try await scene()
        _ = try await scene.send("POST", "/v1/backup-plans", #"{"name": "p", "tags": []}"#)
        let state = await scene.gateway.state
        let group = try #require(state.groups.values.first)
        var rival = try #require(state.backups.plansInOrder.first).definition
        rival.retention = BackupRetention(last: 9)
        var quota = GroupQuota()
        quota.virtualCPUs = 7
        let key = ["idempotency-key": "5f0c3a52-6a0e-4f8e-9f43-4a7a1c3f7d10"]

        await scene.gateway.precede(nextWriteWith: .backup(.putPlan(rival, isNew: false)))
        let plan: BackupPlanDocument = try await scene.send("PATCH", "/v1/backup-plans/p", #"{"at": "03:30"}"#, headers: key).document()
        await scene.gateway.precede(nextWriteWith: .group(.numbered(group.id), .setQuota(quota)))
        let limits: GroupDocument = try await scene.send("PATCH", "/v1/groups/\(group.name.text)", #"{"diskLimitMiB": 99}"#).document()
        await scene.gateway.precede(nextWriteWith: .account(.named("ulla"), .setRole(.viewer, seesWholePool: false)))
        let account: AccountDocument = try await scene.send("PATCH", "/v1/accounts/ulla", #"{"seesWholePool": true}"#).document()

        #expect(plan.at == "03:30" && plan.keep.last == 9)
        #expect(limits.diskLimitMiB == 99 && limits.virtualCPULimit == 7)
        #expect(account.role == "viewer" && account.seesWholePool)
    }

    @Test("each wrong value of a plan is refused, and the pool counts the machines without one")
    func checksPlans() async throws {
        let scene = try await scene()
        let wrong = [
            #""at": "24:00""#, #""days": []"#, #""days": ["son"]"#, #""everyHours": 5"#, #""timeZone": "Europe/Berln""#, #""keep": {}"#,
            #""keep": {"last": -1}"#, #""targets": []"#, #""alertAfterHours": 3"#, #""testTimeoutSeconds": 0"#,
        ]
        func unplanned() async throws -> Int? {
            try await scene.send("GET", "/v1/pool").document(PoolDocument.self).machinesWithoutBackupPlan
        }

        for value in wrong {
            #expect(try await scene.send("POST", "/v1/backup-plans", #"{"name": "p", "tags": [], \#(value)}"#).status == 400, "\(value)")
        }
        _ = try await scene.send("PUT", "/v1/vms/web01/tags/env", #""prod""#)
        let body = #"{"name": "p", "tags": ["env=prod"], "timeZone": "Europe/Berlin"}"#
        let plan: BackupPlanDocument = try await scene.send("POST", "/v1/backup-plans", body).document()

        #expect(plan.machineCount == 1 && plan.alertAfterHours == 36 && plan.nextRunAt?.description.hasSuffix("T01:00:00.000Z") == true)
        #expect(try await unplanned() == 1)
        _ = try await scene.send("PATCH", "/v1/backup-plans/p", #"{"isEnabled": false}"#)
        #expect(try await unplanned() == 2)
    }
}
