import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("Requests for evacuations and rolling reboots")
struct MaintenanceRouteTests {
    /// A pool of two servers. `web01` may run on both, and `db01` only on alpha.
    private static func running() async throws -> Scene {
        let scene = try await Scene()
        for number in [1, 2] as [UInt64] {
            let first = Scene.hello(number)
            let hello = ServerHello(
                server: first.server, session: first.session.next, boot: first.boot, run: first.run, storage: first.storage,
                formatVersion: PoolCommand.newestFormat, agentVersion: "2.0", facts: first.facts)
            await scene.gateway.apply(.hello(hello), .server(first.server))
        }
        for name in ["web01", "db01"] {
            _ = try await scene.createMachine(name, preferred: ["alpha"])
            let id = VirtualMachineID(try await scene.send("GET", "/v1/vms/\(name)").document(MachineDocument.self).id)
            _ = try await scene.send("POST", "/v1/vms/\(name)/start")
            await scene.gateway.apply(
                .observed(id, server: ServerID(1), session: SessionNumber(2), epoch: PlacementEpoch(1), .running), .server(ServerID(1)))
            if name == "web01" { await scene.gateway.apply(.changeMachine(id, MachineChange(preferredServers: [])), Scene.admin) }
        }
        return scene
    }

    @Test("the forecast changes nothing, and a second evacuation is the first one")
    func evacuates() async throws {
        let scene = try await Self.running()

        let plan = try await scene.send("GET", "/v1/servers/alpha/evacuation").document(EvacuationPlanDocument.self)
        let before = try await scene.send("GET", "/v1/servers/alpha").document(ServerDocument.self)
        let begun = try await scene.send("POST", "/v1/servers/alpha/evacuation").document(TaskBegunDocument.self).task
        let again = try await scene.send("POST", "/v1/servers/alpha/evacuation").document(TaskBegunDocument.self).task
        let back = try await scene.send("POST", "/v1/servers/alpha/return").document(TaskBegunDocument.self).task

        #expect(plan.leaving.map(\.to) == ["beta"] && plan.staying.map(\.name) == ["db01"] && !before.inMaintenance)
        #expect(begun.kind == "evacuate" && begun.progress?.permille == 0 && again.id == begun.id && back.kind == "return")
        #expect(try await scene.send("GET", "/v1/tasks/\(begun.id)").document(TaskDocument.self).status == "cancelled")
    }

    @Test("a rolling reboot is refused before anything changes")
    func refusesReboot() async throws {
        let scene = try await Self.running()
        let index = await scene.gateway.state.appliedIndex

        let plan = try await scene.send("GET", "/v1/pool/reboot?servers=alpha").document(RebootPlanDocument.self)
        var statuses: [Int] = []
        for body in ["", #"{"servers":[]}"#, #"{"servers":["alfa"]}"#, #"{"timeoutSeconds":1}"#] {
            statuses.append(try await scene.send("POST", "/v1/pool/reboot", body).status)
        }

        #expect(plan.servers.map(\.server) == ["alpha"] && !plan.blockedReasons.isEmpty)
        #expect(statuses == [409, 400, 404, 400])
        #expect(await scene.gateway.state.appliedIndex == index)
    }

    @Test("viewers and users get no forecast, and begin nothing", arguments: ["vera", "ulla"])
    func needsManager(account: String) async throws {
        let scene = try await Self.running()
        let requests = [
            ("GET", "/v1/servers/alpha/evacuation"), ("POST", "/v1/servers/alpha/evacuation"), ("POST", "/v1/servers/alpha/return"),
            ("GET", "/v1/pool/reboot"), ("POST", "/v1/pool/reboot"), ("GET", "/v1/pool/updates"), ("POST", "/v1/pool/updates/check"),
        ]

        for (method, path) in requests { #expect(try await scene.send(method, path, as: account).status == 403, "\(method) \(path)") }
    }

    @Test("an update is refused before it installs anything, if its reboot is impossible")
    func refusesUpdate() async throws {
        let scene = try await Self.running()
        let update = try #require(PackageUpdate(name: "xen", version: "2", installedVersion: "1"))
        let begun = try await scene.send("POST", "/v1/pool/updates/check", #"{"servers":["alpha"]}"#).document(TaskBegunDocument.self)
        let check = begun.task.id
        let state = await scene.gateway.state
        let alpha = try #require(state.servers[ServerID(1)])
        let report = PowerReport.updateEnded(TaskID(check), .listed([update]))
        await scene.gateway.apply(.maintain(.report(alpha.id, alpha.session, report)), .server(alpha.id))

        let lists = try await scene.send("GET", "/v1/pool/updates").document(PoolUpdatesDocument.self)
        var statuses: [Int] = []
        for body in [#"{"check":\#(check)}"#, #"{"check":1,"reboot":false}"#, #"{"check":\#(check),"reboot":false}"#] {
            statuses.append(try await scene.send("POST", "/v1/pool/updates", body).status)
        }

        #expect(lists.check == check)
        #expect(lists.servers.flatMap(\.packages) == [PackageUpdateDocument(name: "xen", version: "2", installedVersion: "1")])
        #expect(statuses == [409, 409, 202])
        #expect(try await scene.send("POST", "/v1/pool/updates", #"{"check":1,"reboot":false,"shutDown":true}"#).status == 400)
    }
}
