import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("The automatic start of virtual machines")
struct AutostartRouteTests {
    @Test("its settings are given at the creation or later, and shown")
    func changes() async throws {
        let scene = try await Scene()
        let request = CreateMachineRequest(configuration: Scene.configuration, autostart: false, startOrder: 0, startDelaySeconds: 600)

        let created = try await scene.send("POST", "/v1/vms", bytes: Array(try APIJSON.encode(request)))
        let machine = try created.document(MachineCreatedDocument.self).machine
        let changed = try await scene.send("PATCH", "/v1/vms/web01", #"{"autostart": true, "startDelaySeconds": 30}"#)
        let present = try changed.document(MachineDocument.self)
        let usual = try await scene.createMachine("web02").document(MachineCreatedDocument.self).machine

        #expect(!machine.autostart && machine.startOrder == 0 && machine.startDelaySeconds == 600)
        #expect(changed.status == 200 && present.autostart && present.startOrder == 0 && present.startDelaySeconds == 30)
        #expect(usual.autostart && usual.startOrder == 5 && usual.startDelaySeconds == 0)
    }

    @Test("values out of range are refused before anything is written")
    func refuses() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        let before = await scene.gateway.entries.count

        for body in [
            #"{"startOrder": 10}"#, #"{"startOrder": -1}"#, #"{"startDelaySeconds": 601}"#, #"{"startDelaySeconds": -1}"#,
            #"{"autostart": "on"}"#,
        ] {
            #expect(try await scene.send("PATCH", "/v1/vms/web01", body).status == 400, "\(body)")
        }
        #expect(await scene.gateway.entries.count == before)
    }

    @Test("a machine that should run but does not is shown with the cause, and counted in the metrics")
    func showsBlockedReason() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine(preferred: ["beta"])
        _ = try await scene.createMachine("web02")
        _ = try await scene.send("POST", "/v1/vms/web01/start")
        let lost = PoolCommand.reachability(server: ServerID(2), session: SessionNumber(1), isReachable: false)
        await scene.gateway.apply(lost, .master(ServerID(1)))
        _ = try await scene.send("POST", "/v1/servers/beta/declare-dead", #"{"session": 1}"#)

        let shown = try await scene.send("GET", "/v1/vms/web01").document(MachineDocument.self)
        let listed = try await scene.send("GET", "/v1/vms").document(Page<MachineDocument>.self).elements
        let metrics = try await scene.send("GET", "/metrics").text
        _ = try await scene.send("POST", "/v1/vms/web01/stop")
        let stopped = try await scene.send("GET", "/v1/vms/web01").document(MachineDocument.self)

        #expect(shown.status == "PoweredOff" && shown.intent == "running" && shown.operations.contains("stop"))
        #expect(shown.blockedReason?.contains("beta was declared dead") == true, "\(shown.blockedReason ?? "")")
        #expect(listed.map(\.blockedReason) == [shown.blockedReason, nil])
        #expect(metrics.contains("\novm_machines_awaiting_start 1\n"))
        #expect(stopped.blockedReason == nil && stopped.intent == "stopped")
    }
}
