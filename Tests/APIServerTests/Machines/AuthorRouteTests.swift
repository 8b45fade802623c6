import AgentPorts
import APIDocuments
import Backups
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer
@testable import MachineDrafts
@testable import PoolRequests
@testable import Restores

@Suite("Requests about what a manager has set")
struct AuthorRouteTests {
    private let pool: StorageScene
    private var scene: Scene { pool.scene }

    /// The user ulla has the machine `web`.
    init() async throws {
        pool = try await StorageScene(format: 2)
        try await pool.end(try await pool.createMachine(#"{"name": "web", "memoryMiB": 64, "disks": [{"sizeMiB": 8}]}"#, as: "ulla").task)
    }

    private func machine() async throws -> VirtualMachine { try #require(await scene.gateway.state.machinesInOrder.first) }

    private func setCapAndPin() async throws {
        var wanted = ChangeMachineRequest(preferredServers: ["alpha"])
        wanted.configuration = try await machine().configuration + "cap = 50\n"
        let answer = try await scene.send("PATCH", "/v1/vms/web", bytes: try APIJSON.bytes(of: wanted))
        try #require(answer.status == 200, "\(answer.text)")
    }

    private func backup() async throws -> (source: RestoreSource, saved: SavedMachine) {
        let web = try await machine()
        let name = try #require(BackupName("vault"))
        let target = BackupTargetDefinition(
            name: name, access: BackupAccess(address: "/backup", key: "the key of the vault"), identity: "a")
        await scene.gateway.apply(.backup(.putTarget(target, isNew: true)), Scene.admin)
        let stored = StoredBackup(
            id: String(repeating: "b", count: 64), subject: BackupSubject(kind: .machine, identifier: web.uuid, name: "web"), time: .zero,
            sequence: 1, disks: [StoredBackup.Disk(name: "xvda", bytes: 8 << 20, dataBytes: 0)])
        return (RestoreSource(ListedBackup(stored, at: name)), SavedMachine(web, await view()))
    }

    private func view() async -> PoolView { PoolView(await scene.gateway.state, seenBy: .everything) }

    private func applyAsUser(_ command: PoolCommand) async throws {
        let account = try #require(await view().account(named: "ulla"))
        let outcome = await scene.gateway.apply(command, .operator(name: "ulla", account: account.id, token: nil))
        guard case .done = outcome else { throw Scene.Unexpected.stream }
        for task in await scene.gateway.state.storageJobs.keys { try await pool.end(task.number, StorageFindings(size: Mebibytes(8))) }
    }

    @Test("a user sees a manager's values, and the refusal says who can change them")
    func showsAndRefuses() async throws {
        try await setCapAndPin()
        let unpinned = try await scene.send("PATCH", "/v1/vms/web", #"{"preferredServers": []}"#, as: "ulla")
        _ = try await scene.send("PUT", "/v1/vms/web/lock")
        let unlocked = try await scene.send("DELETE", "/v1/vms/web/lock", as: "ulla")

        let shown = try await scene.send("GET", "/v1/vms/web", as: "ulla").document(MachineDocument.self)

        #expect(shown.setByManager == ["lock", "preferred-servers", "cap"])
        for answer in [unpinned, unlocked] { #expect(answer.status == 403 && answer.text.contains("`manager`"), "\(answer.text)") }
    }

    @Test("a user's rollback to the time before a manager's cap keeps the cap")
    func rollsBack() async throws {
        let taken = try await scene.send("POST", "/v1/vms/web/snapshots", #"{"name": "old"}"#, as: "ulla")
        try #require((200...202).contains(taken.status), "\(taken.text)")
        for task in await scene.gateway.state.storageJobs.keys { try await pool.end(task.number) }
        try await setCapAndPin()
        let before = try await machine()

        let back = try await scene.send("POST", "/v1/vms/web/snapshots/old/rollback", "{}", as: "ulla")
        try await pool.end(back.document(TaskBegunDocument.self).task.id)

        let after = try await machine()
        #expect(after.requirements.diskPaths != before.requirements.diskPaths)
        #expect(after.limits[.cap] == 50 && after.authors == before.authors)
    }

    @Test("a user's restore in place of a backup from before a manager's cap keeps the cap")
    func restoresInPlace() async throws {
        let (source, saved) = try await backup()
        try await setCapAndPin()
        let before = try await machine()
        var restore = try MachineRestore(source, saved, repository: "main", await view(), .none)

        try await applyAsUser(try restore.replace(before, keepsDisks: true))

        let after = try await machine()
        #expect(after.requirements.diskPaths != before.requirements.diskPaths)
        #expect(after.limits[.cap] == 50 && after.authors == before.authors)
    }

    @Test("a deleted machine that its user restores still has the manager's values")
    func restoresDeletedMachine() async throws {
        try await setCapAndPin()
        let (source, saved) = try await backup()
        let refused = try await scene.send("DELETE", "/v1/vms/web", as: "ulla")
        #expect(refused.status == 403, "\(refused.text)")
        let id = try await machine().id
        await scene.gateway.apply(.deleteMachine(id, withDisks: true), Scene.admin)
        for task in await scene.gateway.state.storageJobs.keys { try await pool.end(task.number, StorageFindings(size: Mebibytes(8))) }
        var restore = try MachineRestore(source, saved, repository: "main", await view(), .none)

        try await applyAsUser(try restore.newMachine(named: nil, group: nil, by: .server(ServerID(1))))

        #expect(try await machine().authors.words(of: .manager) == ["preferred-servers", "cap"])
    }

    @Test("a user's restore names the tag and the plan that the machine does not get back")
    func warnsOfLostTag() async throws {
        _ = try await scene.send("POST", "/v1/rules", #"{"name": "spread", "kind": "anti-affinity", "tags": ["env"], "scope": "pool"}"#)
        _ = try await scene.send("PUT", "/v1/vms/web/tags/env", #""prod""#)
        let (source, saved) = try await backup()
        let name = try #require(BackupName("vault"))
        let selector = try #require(TagSelector("env=prod"))
        let plan = BackupPlanDefinition(
            name: name, tags: [selector], schedule: BackupSchedule(minuteOfDay: 120), targets: [name], retention: BackupRetention(daily: 7))
        await scene.gateway.apply(.backup(.putPlan(plan, isNew: true)), Scene.admin)
        await scene.gateway.apply(.deleteMachine(try await machine().id, withDisks: true), Scene.admin)
        for task in await scene.gateway.state.storageJobs.keys { try await pool.end(task.number, StorageFindings(size: Mebibytes(8))) }
        var restore = try MachineRestore(source, saved, repository: "main", await view(), .none)
        let command = try restore.newMachine(named: nil, group: nil, by: .server(ServerID(1)))
        let review = WriteWarnings(command, before: await view())

        try await applyAsUser(command)

        let web = try await machine()
        let warnings = review.all(at: web.createdAt, after: await view())
        #expect(WriteWarnings.concern(command))
        #expect(warnings.contains(Message.restoredMachineLeftPlan(plan: name, vm: web.name)))
        #expect(warnings.contains(Message.restoredMachineLacksTag(tag: selector.key, vm: web.name)))
        #expect(warnings.map(\.code).contains(Message.restoredMachineLacksDetail.code))
    }

    @Test("a move to another group names the hard rule that no longer binds the machine")
    func warnsOfLoosenedRule() async throws {
        _ = try await scene.send("POST", "/v1/groups", #"{"name": "hr"}"#)
        _ = try await scene.send("POST", "/v1/rules", #"{"name": "spread", "kind": "anti-affinity", "tags": ["env"]}"#)
        for name in ["r1", "r2"] {
            _ = try await scene.send("POST", "/v1/vms", #"{"name": "\#(name)", "memoryMiB": 64}"#)
            _ = try await scene.send("PUT", "/v1/vms/\(name)/tags/env", #""a""#)
        }

        let apart = try await scene.send("POST", "/v1/vms/r1/assign", #"{"group": "hr"}"#).warningCodes()
        let together = try await scene.send("POST", "/v1/vms/r2/assign", #"{"group": "hr"}"#).warningCodes()

        #expect(apart == [Message.ruleNoLongerBinds.code] && together.isEmpty)
    }

    @Test("a rule shows its scope, and a request chooses it")
    func choosesScope() async throws {
        let created = try await scene.send("POST", "/v1/rules", #"{"name": "spread", "kind": "anti-affinity", "tags": ["env"]}"#)
        let wrong = try await scene.send("PATCH", "/v1/rules/spread", #"{"scope": "all"}"#)
        let changed = try await scene.send("PATCH", "/v1/rules/spread", #"{"scope": "pool"}"#)
        let tagged = try await scene.send("PUT", "/v1/vms/web/tags/env", #""a""#, as: "ulla")

        #expect(try [created, changed].map { try $0.document(RuleDocument.self).scope } == ["group", "pool"])
        #expect(wrong.status == 400 && tagged.status == 403)
        #expect(try created.document(RuleDocument.self).author == "manager")
    }
}
