import AgentCore
import APIDocuments
import PoolModel
import Testing

@testable import APIServer

@Suite("The progress of tasks")
struct ProgressRouteTests {
    @Test("a running task has the last progress that its server reported, with the time")
    func shows() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        let begun: TaskBegunDocument = try await scene.send("POST", "/v1/vms/web01/start").document()
        let id = begun.task.id
        await scene.gateway.report([
            TaskProgress(task: TaskID(id + 1), phase: .pausing),
            TaskProgress(task: TaskID(id), phase: .waitingForGuest, permille: 350, age: .milliseconds(1_500)),
        ])

        let shown: TaskDocument = try await scene.send("GET", "/v1/tasks/\(id)").document()
        let listed: Page<TaskDocument> = try await scene.send("GET", "/v1/tasks").document()

        let time = APITime(milliseconds: scene.gateway.clock.now().wall.milliseconds - 1_500)
        #expect(shown.progress == TaskProgressDocument(phase: "waiting for the guest to shut down", permille: 350, asOf: time))
        #expect(listed.elements.map(\.progress) == [shown.progress])
        #expect(begun.task.progress == nil)
    }

    @Test("a request with `wait` answers with the end of the task, or with the running task after its time limit")
    func waits() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        let begun: TaskBegunDocument = try await scene.send("POST", "/v1/vms/web01/start").document()
        let path = "/v1/tasks/\(begun.task.id)"

        let start = ContinuousClock.now
        let open: TaskDocument = try await scene.send("GET", path + "?wait=true").document()
        let waited = ContinuousClock.now - start
        _ = try await scene.send("DELETE", path)
        let ended: TaskDocument = try await scene.send("GET", path + "?wait=true").document()

        #expect(!open.hasEnded && waited >= .seconds(1) && ended.hasEnded)
        #expect(try await scene.send("GET", "/v1/tasks/999?wait=true").status == 404)
        #expect(try await scene.send("GET", path + "?wait=soon").status == 400)
    }

    @Test("a task whose server went silent waits for it, whatever was reported before; the pool shows the next step")
    func showsSilentServer() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine(preferred: ["beta"])
        let begun: TaskBegunDocument = try await scene.send("POST", "/v1/vms/web01/start").document()
        await scene.gateway.report([TaskProgress(task: TaskID(begun.task.id), phase: .creating)])
        let lost = PoolCommand.reachability(server: ServerID(2), session: SessionNumber(1), isReachable: false)
        await scene.gateway.apply(lost, .master(ServerID(1)))

        let task: TaskDocument = try await scene.send("GET", "/v1/tasks/\(begun.task.id)").document()
        let alerts = try await scene.troubles()

        #expect(task.status == "running" && task.progress?.phase == "waiting for its server")
        #expect(task.remedy?.action == "server-declare-dead" && task.remedy?.target == "beta")
        #expect(alerts.first?.whole.contains("ovm server declare-dead beta") == true)
    }

    @Test("there may be no progress, and for an ended task the master is not asked")
    func absent() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        let begun: TaskBegunDocument = try await scene.send("POST", "/v1/vms/web01/start").document()
        let quiet: TaskDocument = try await scene.send("GET", "/v1/tasks/\(begun.task.id)").document()
        _ = try await scene.send("DELETE", "/v1/tasks/\(begun.task.id)")
        let reads = await scene.gateway.progressReads

        let ended: TaskDocument = try await scene.send("GET", "/v1/tasks/\(begun.task.id)").document()

        #expect(quiet.progress == nil && reads == 1)
        #expect(ended.hasEnded && ended.progress == nil)
        #expect(await scene.gateway.progressReads == reads)
    }
}
