import APIDocuments
import Foundation
import NIOPosix
import OpenSSLTransport
import PoolModel
import Testing

@testable import APIClient

@Suite("One operation for many virtual machines")
struct MachineBulkTests {
    @Test("one plain name selects one virtual machine; patterns, tags and --all may select more")
    func only() {
        #expect(MachineSelector(names: ["web01"]).only == "web01")
        #expect(MachineSelector(names: ["web*"]).only == nil)
        #expect(MachineSelector(names: ["web01"], tags: ["a"]).only == nil)
        #expect(MachineSelector(names: ["a", "b"]).only == nil && MachineSelector().only == nil)
    }

    @Test("plain names are not looked up; no request repeats a name or a tag, which a server of 0.1.0 would refuse")
    func resolves() async throws {
        try await withClient { request, _ in
            switch request.path {
            case "/v1/vms?name=web%2A&tag=role%3Dweb": .answer(status: 200, body: Self.list(["web02", "web01"]))
            case "/v1/vms?name=db01&tag=role%3Dweb": .answer(status: 200, body: Self.list(["db01"]))
            case "/v1/vms?tag=night": .answer(status: 200, body: Self.list(["db01", "web02", "x"]))
            case "/v1/vms?name=w%2A&server=a&server=b": .answer(status: 200, body: Self.list(["w", "x"]))
            case "/v1/vms?name=%2A&server=a&server=b": .answer(status: 200, body: Self.list(["v", "w"]))
            case "/v1/vms": .answer(status: 200, body: Self.list(["x"]))
            default: .answer(status: 404, body: "{}")
            }
        } claim: { client, server in
            let plain = try await MachineSelector(names: ["b", "a", "b"]).resolve(client)
            let asked = server.heard.count
            let several = try await MachineSelector(names: ["web*", "db01"], tags: ["role=web", "night"]).resolve(client)
            let all = try await MachineSelector().resolve(client)
            var placed = MachineSelector(names: ["w*", "*"])
            placed.servers = ["a", "b"]
            let many = try await placed.resolve(client)

            #expect(many == ["v", "w", "x"])
            #expect(plain == ["a", "b"] && asked == 0)
            #expect(several == ["db01", "web02"])
            #expect(all == ["x"])
        }
    }

    @Test("machines start by their order and delay, and stop in the reverse order")
    func makesWaves() throws {
        var machines = try ["app", "db", "dns", "web"].map(Self.machine)
        (machines[1].startOrder, machines[1].startDelaySeconds, machines[1].status) = (1, 30, "PoweredOff")
        (machines[2].startOrder, machines[2].startDelaySeconds, machines[2].status) = (0, 9, "Running")
        let names = machines.map(\.name) + ["unknown"]

        let up = MachineWave.waves(of: names, among: machines, .up, waits: true)
        let down = MachineWave.waves(of: names, among: machines, .down, waits: true)

        #expect(up.map(\.names) == [["dns"], ["db"], ["app", "web", "unknown"]] && up.map(\.delay) == [.zero, .seconds(30), .zero])
        #expect(down.map(\.names) == up.reversed().map(\.names) && down.allSatisfy { $0.delay == .zero })
    }

    @Test("a wave begins after the one before it, unless that one hangs", arguments: [true, false])
    func keepsOrder(hangs: Bool) async throws {
        var first = MachineWave((10..<30).map { "vm\($0)" })
        if hangs { first.patience = .zero }
        let (released, release) = AsyncStream.makeStream(of: Never.self)
        var told: [String] = []

        let done = await MachineBulk.run([first, MachineWave(["last"])]) { end in
            guard case .done(let machine) = end else { return }
            told.append(machine.name)
            if machine.name == "last" { release.finish() }
        } _: { name throws(ClientError) in
            if hangs, name == "vm10" { for await _ in released {} }
            return try Self.machine(name)
        }

        #expect(done.count == 21 && told.drop { $0 != "last" }.contains("vm10") == hangs)
        #expect(hangs || told.last == "last")
    }

    @Test("a failure does not stop the others; each result is reported once, and at most eight operations run at once")
    func goesOn() async throws {
        let names = (10..<40).map { "vm\($0)" }
        let (now, most) = (Locked(0), Locked(0))
        var ends: [MachineBulk.End] = []

        let done = await MachineBulk.run([MachineWave(names)], tell: { ends.append($0) }) { name throws(ClientError) in
            let running = now.withLockedValue { count in
                count += 1
                return count
            }
            most.withLockedValue { $0 = max($0, running) }
            for _ in 0..<10 { await Task.yield() }
            now.withLockedValue { $0 -= 1 }
            if name == "vm20" { throw .taskFailed(cause: "It broke.") }
            return try Self.machine(name)
        }

        #expect(done.map(\.name) == names.filter { $0 != "vm20" })
        #expect(ends.count == 30 && ends.contains(.failed("vm20", cause: "It broke.", status: 1)))
        #expect(most.withLockedValue { $0 } <= MachineBulk.width)
    }

    @Test("a change with the answer 202 has a task; a change with 200 has none, even if the virtual machine has one")
    func changes() async throws {
        try await withClient { _, count in
            .answer(
                status: count == 0 ? 202 : 200, headers: count == 0 ? ["Location": "/v1/tasks/77"] : [:], body: Self.text("web01", task: 5))
        } claim: { client, _ in
            let begun = try await client.changeMachine("web01", ChangeMachineRequest(memoryMiB: 1))
            let plain = try await client.changeMachine("web01", ChangeMachineRequest(preferredServers: []))

            #expect(begun.task == 77 && begun.machine.name == "web01")
            #expect(plain.task == nil && plain.machine.task == 5)
        }
    }

    @Test("a machine that already has the wanted status is no failure, but every other refusal is")
    func acceptsPresentStatus() async throws {
        try await withClient { _, _ in
            .answer(status: 200, body: Self.text("web01"))
        } claim: { client, _ in
            func fails(_ refusal: String, towards status: MachineStatus?) async -> Bool {
                var refused = ProblemDocument(.conflict, cause: "It is so already.", remedy: "Do nothing.")
                refused.refusal = refusal
                let problem = refused
                do throws(ClientError) {
                    _ = try await MachineBulk.run("web01", towards: status, client) { _ throws(ClientError) in throw .problem(problem) }
                    return false
                } catch {
                    return true
                }
            }

            let results = [
                await fails("machine-state-forbids", towards: .running), await fails("machine-state-forbids", towards: .poweredOff),
                await fails("machine-state-forbids", towards: nil), await fails("machine-locked", towards: .running),
            ]
            #expect(results == [false, true, true, true])
        }
    }

    @Test("the client asks a busy server less often for its tasks", arguments: [(-900, 20), (2, 20), (200, 1_600), (9_000, 4_000)])
    func sparesBusyServer(delay: Int, pause: Int) {
        #expect(PoolClient.pauseAmongMany(after: APILimits.taskWait + .milliseconds(delay)) == .milliseconds(pause))
    }

    @Test("the summary says how many failed, and speaks of others only if there are some")
    func summary() {
        #expect(
            MachineBulk.summary(failures: 2, of: 2) == "The operation failed for both virtual machines. See the reasons above.")
        #expect(
            MachineBulk.summary(failures: 1, of: 2)
                == "The operation succeeded for 1 of 2 virtual machines, and failed for 1. See the reasons above.")
        #expect(MachineBulk.summary(failures: 1, of: 1) == "The operation failed. See the reason above.")
        #expect(!MachineBulk.summary(failures: 1, unknown: 1, of: 3).contains("failed"))
        #expect(MachineBulk.summary(failures: 3, unknown: 1, of: 3).contains("for 1 of 3 virtual machines. The operation failed for 2."))
        #expect(MachineBulk.summary(failures: 1, of: 4).contains("succeeded for 3 of 4"))
    }

    private static func text(_ name: String, task: Int? = nil) -> String {
        #"{"name":"\#(name)","id":1,"uuid":"u","status":"Running","intent":"running","epoch":1,"#
            + #""requirements":{"domainType":"pv","memoryMiB":1,"virtualCPUs":1,"interfaces":[],"diskPaths":[],"newImageMiB":0,"#
            + #""maximumMemoryMiB":1,"maximumVirtualCPUs":1,"onPowerOff":"destroy","onReboot":"restart","onCrash":"destroy"},"#
            + #""preferredServers":[],"tagCount":0,"operations":[],"autostart":true,"startOrder":5,"startDelaySeconds":0,"isLocked":false"#
            + (task.map { ",\"task\":\($0)" } ?? "") + "}"
    }

    private static func list(_ names: [String]) -> String { #"{"machines":[\#(names.map { text($0) }.joined(separator: ","))]}"# }

    private static func machine(_ name: String) throws(ClientError) -> MachineDocument {
        do {
            return try APIJSON.decode(MachineDocument.self, from: Data(text(name).utf8))
        } catch {
            throw .badAnswer(cause: "\(error)")
        }
    }

    private func withClient(
        _ script: @escaping StandInServer.Script, claim: (PoolClient, StandInServer) async throws -> Void
    ) async throws {
        let pool = try StandInPool()
        let server = try await StandInServer(pool, script: script)
        let file = pool.file(["alpha": server])
        let client = try PoolClient(file: file, eventLoopGroup: MultiThreadedEventLoopGroup.singleton)
        try await claim(client, server)
        await client.shutdown()
        try await server.stop()
    }
}
