import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("Requests for migrations")
struct MigrationRouteTests {
    /// A pool in which a machine runs on alpha. It has no preferred servers.
    private static func running() async throws -> (Scene, VirtualMachineID) {
        let scene = try await Scene()
        _ = try await scene.createMachine(preferred: ["alpha"])
        let id = VirtualMachineID(try await scene.send("GET", "/v1/vms/web01").document(MachineDocument.self).id)
        _ = try await scene.send("POST", "/v1/vms/web01/start")
        await scene.observe(id, .running)
        await scene.gateway.apply(.changeMachine(id, MachineChange(preferredServers: [])), Scene.admin)
        return (scene, id)
    }

    @Test("a migration goes to the server that the check shows")
    func migrates() async throws {
        let (scene, id) = try await Self.running()
        let check = try await scene.send("GET", "/v1/vms/web01/migration").document(MigrationCheckDocument.self)
        let begun = try await scene.send("POST", "/v1/vms/web01/migrate", #"{"server":"beta","bandwidthMiB":25}"#)
        let moving = try await scene.send("GET", "/v1/vms/web01").document(MachineDocument.self)
        let late = try await scene.send("GET", "/v1/vms/web01/migration").document(MigrationCheckDocument.self)
        await scene.gateway.apply(
            .migrationReported(id, server: ServerID(2), session: SessionNumber(1), epoch: PlacementEpoch(2), .received),
            .server(ServerID(2)))
        let handed = try await scene.send("GET", "/v1/vms/web01").document(MachineDocument.self)

        #expect(check.from == "alpha" && check.chosen == "beta" && check.blockedReason == nil && !check.isLive)
        #expect(check.servers.last?.refusal?.type == "runs-there" && check.servers.last?.server == "alpha")
        #expect(begun.status == 202 && begun.headers["Location"]?.hasPrefix("/v1/tasks/") == true, "\(begun.text)")
        #expect(try begun.document(TaskBegunDocument.self).task.kind == "migrate")
        #expect(moving.status == "Migrating" && moving.server == "alpha" && moving.operations == ["stop"])
        #expect(moving.migration == MigrationDocument(to: "beta", isLive: false, bandwidthMiB: 25))
        #expect(late.blockedReason?.contains("is Migrating") == true)
        #expect(handed.server == "beta" && handed.migration == nil && handed.leftoversOn == ["alpha"])
    }

    @Test("an explanation has advice if no server fits, but not for an imagined size")
    func explains() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        let larger = try await scene.send("GET", "/v1/vms/web01/explain?memoryMiB=100000").document(ExplanationDocument.self)
        for name in ["alpha", "beta"] { _ = try await scene.send("PUT", "/v1/servers/\(name)/maintenance") }
        let hindered = try await scene.send("GET", "/v1/vms/web01/explain").document(ExplanationDocument.self)

        #expect(larger.chosen == nil && larger.remedy == nil)
        #expect(hindered.remedy?.action == "server-maintenance-off" && hindered.remedy?.target == "alpha")
    }

    @Test("the check has the advice of the refusal, and names a suitable server if the requested one is not")
    func advises() async throws {
        let (scene, _) = try await Self.running()
        let free = try await scene.send("GET", "/v1/vms/web01/migration").document(MigrationCheckDocument.self)
        let there = try await scene.send("GET", "/v1/vms/web01/migration?server=alpha").document(MigrationCheckDocument.self)
        // The maintenance of the source is no obstacle, so the advice must not end it.
        for name in ["alpha", "beta"] { _ = try await scene.send("PUT", "/v1/servers/\(name)/maintenance") }
        let hindered = try await scene.send("GET", "/v1/vms/web01/migration").document(MigrationCheckDocument.self)
        let refused = try await scene.send("POST", "/v1/vms/web01/migrate", #"{"server":"beta"}"#)

        #expect(free.remedy == nil)
        #expect(there.remedy?.text == "Choose another server, for example beta.")
        #expect(hindered.remedy?.action == "server-maintenance-off" && hindered.remedy?.target == "beta")
        #expect(refused.problem?.remedy == hindered.remedy, "\(refused.text)")
    }

    @Test("a migration that is not possible is a conflict with each server's reason, and invalid requests are refused")
    func refuses() async throws {
        let (scene, _) = try await Self.running()
        _ = try await scene.send("PUT", "/v1/servers/beta/maintenance")
        let hindered = try await scene.send("POST", "/v1/vms/web01/migrate")
        let there = try await scene.send("POST", "/v1/vms/web01/migrate", #"{"server":"alpha"}"#)
        let nobody = try await scene.send("POST", "/v1/vms/web01/migrate", #"{"server":"gamma"}"#)
        let fast = try await scene.send("POST", "/v1/vms/web01/migrate", #"{"bandwidthMiB":0}"#)
        let unknown = try await scene.send("GET", "/v1/vms/web01/migration?server=gamma")
        _ = try await scene.createMachine("off01")
        let off = try await scene.send("GET", "/v1/vms/off01/migration")

        #expect(hindered.status == 409 && hindered.problem?.servers?.map(\.refusal?.type) == ["runs-there", "in-maintenance"])
        #expect(
            there.status == 409 && there.problem?.detail.contains("That server already hosts the machine") == true, "\(there.text)")
        #expect([nobody.status, fast.status, unknown.status, off.status] == [404, 400, 404, 409], "\(fast.text)")
        #expect(off.problem?.code == Message.cannotMigrateInStatus.code && off.problem?.arguments?["status"] == "PoweredOff")
    }

    @Test("a migration warns of the soft rule that its target breaks, and of the pause", arguments: ["anti-affinity", "affinity"])
    func warns(kind: String) async throws {
        let (scene, _) = try await Self.running()
        _ = try await scene.createMachine("web02", preferred: ["beta"])
        _ = try await scene.send("POST", "/v1/vms/web02/start")
        let rule = #"{"name": "apart", "kind": "\#(kind)", "strength": "soft", "machines": ["web01", "web02"]}"#
        _ = try await scene.send("POST", "/v1/rules", rule)

        let begun = try await scene.send("POST", "/v1/vms/web01/migrate", #"{"server":"beta"}"#)

        let broken: [String] = kind == "affinity" ? [] : [Message.migrationBreaksRule.code]
        #expect(try begun.warningCodes() == broken + [Message.migrationPausesGuest.code])
    }

    @Test("a suspension warns only if the memory does not go to shared storage", arguments: [true, false])
    func warnsOfSuspension(isShared: Bool) async throws {
        let (scene, _) = try await Self.running()
        let former = Scene.facts(memory: 4_096)
        let facts = ServerFacts(
            totalMemory: former.totalMemory, reservedMemory: former.reservedMemory, processors: former.processors, cards: former.cards,
            bridges: former.bridges, storageRoots: [StorageRoot(path: "/OVS", isShared: isShared, capacity: Mebibytes(100_000))],
            domainTypes: former.domainTypes, hypervisor: former.hypervisor)
        await scene.gateway.apply(.serverFacts(server: ServerID(1), session: SessionNumber(1), facts), .server(ServerID(1)))

        let begun = try await scene.send("POST", "/v1/vms/web01/suspend")

        #expect(try begun.warningCodes() == (isShared ? [] : [Message.suspendsToOwnDisk.code]))
    }
}
