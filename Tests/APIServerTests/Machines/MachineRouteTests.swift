import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine
import Testing
import VMConfigFile

@testable import APIServer
@testable import MachineDrafts

@Suite("Requests for virtual machines")
struct MachineRouteTests {
    @Test(
        "a write to an unknown name gets the most similar name, with and without a key",
        arguments: [
            ("POST /v1/vms/wbe01/start", UnknownName(noun: "virtual machine", quotedName: #""wbe01""#, nearest: "web01"), "vm-ls"),
            ("DELETE /v1/servers/alhpa", UnknownName(noun: "server", quotedName: #""alhpa""#, nearest: "alpha"), "server-ls"),
            ("DELETE /v1/rules/x", UnknownName(noun: "rule", quotedName: #""x""#, nearest: nil), "rule-ls"),
        ])
    func namesWhatIsUnknown(request: String, unknown: UnknownName, action: String) async throws {
        let (method, path) = (String(request.prefix { $0 != " " }), String(request.drop { $0 != "/" }))
        let scene = try await Scene()
        _ = try await scene.createMachine()

        let plain = try await scene.send(method, path)
        let keyed = try await scene.send(method, path, headers: ["idempotency-key": "0b2e4a52-6a0e-4f8e-9f43-4a7a1c3f7d10"])

        for problem in [plain.problem, keyed.problem] {
            #expect(problem.flatMap(UnknownName.init) == unknown && problem?.remedy?.action == action)
        }
        #expect(keyed.problem?.kind == .notFound)
    }

    @Test("a virtual machine is created from a vm.cfg; an interface without a bridge gets xenbr0")
    func creates() async throws {
        let scene = try await Scene()

        let answer = try await scene.createMachine(preferred: ["beta", "alpha"])
        let created = try answer.document(MachineCreatedDocument.self).machine

        #expect(answer.status == 201)
        #expect(answer.headers["Location"] == "/v1/vms/web01")
        #expect(created.preferredServers == ["alpha", "beta"])
        #expect(created.status == "PoweredOff")
        #expect(created.configuration?.contains("mac=02:7d:10:00:00:01,bridge=xenbr0") == true)
        #expect(
            created.requirements
                == RequirementsDocument(
                    domainType: "pv", memoryMiB: 1_024, virtualCPUs: 2,
                    interfaces: [1, 2].map { InterfaceDocument(bridge: "xenbr0", rateKbps: 10_000, mac: "02:7d:10:00:00:0\($0)") },
                    diskPaths: ["/OVS/web01.img"], newImageMiB: 0, maximumMemoryMiB: 1_024,
                    maximumVirtualCPUs: 2, onPowerOff: "destroy", onReboot: "restart", onCrash: "auto"))
        #expect(UniqueIdentifier(created.uuid) != nil)
    }

    /// A pool with two hypervisors: that of alpha does not support `disk`, and that of beta does not support `vif`.
    private func reviewingScene() async throws -> Scene {
        let review = HypervisorReview { configuration, hypervisor in
            let key = hypervisor == "simulated" ? "vif" : "disk"
            return configuration.assignments.filter { $0.key == key }.map {
                ConfigurationWarning(line: $0.position.line, column: $0.position.column, message: "\(hypervisor) does not do \(key).")
            }
        }
        let scene = try await Scene(review: review)
        let facts = Scene.facts(memory: 4_096, hypervisor: "4.17")
        await scene.gateway.apply(.serverFacts(server: ServerID(1), session: SessionNumber(1), facts), .server(ServerID(1)))
        return scene
    }

    @Test("settings that a possible hypervisor ignores cause warnings, which the new machine also shows")
    func warns() async throws {
        let scene = try await reviewingScene()
        let on = { (hypervisor: String, key: String, line: Int) in
            ConfigurationWarningDocument(line: line, column: 1, message: "\(hypervisor) does not do \(key).")
        }

        let anywhere = try await scene.createMachine("web01").document(MachineCreatedDocument.self)
        let alone = try await scene.createMachine("web02", preferred: ["alpha"]).document(MachineCreatedDocument.self)

        #expect(anywhere.warnings == [on("simulated", "vif", 4), on("4.17", "disk", 5)])
        #expect(anywhere.machine.warnings == [on("4.17", "disk", 5), on("simulated", "vif", 4)])
        #expect(alone.warnings.filter { $0.message.contains("does not do") } == [on("4.17", "disk", 5)])
        #expect(try await scene.send("GET", "/v1/vms/web02").document(MachineDocument.self).warnings == [on("4.17", "disk", 5)])
        let listed = try await scene.send("GET", "/v1/vms").document(Page<MachineDocument>.self)
        #expect(listed.elements.map(\.warnings) == [nil, nil])
    }

    @Test("a placed machine shows only the warnings for its server")
    func warnsWherePlaced() async throws {
        let scene = try await reviewingScene()
        _ = try await scene.createMachine("web01")

        _ = try await scene.send("POST", "/v1/vms/web01/start")
        let shown = try await scene.send("GET", "/v1/vms/web01").document(MachineDocument.self)

        #expect(shown.server == "beta")
        #expect(shown.warnings?.map(\.message) == ["simulated does not do vif."])
    }

    @Test("an error in a vm.cfg has its line and column")
    func refusesConfiguration() async throws {
        let scene = try await Scene()

        let answer = try await scene.send("POST", "/v1/vms", #"{"configuration": "name = \"a\"\nmemory = = 3\n"}"#)

        #expect(answer.status == 422)
        #expect(answer.problem?.kind == .badConfiguration)
        #expect(answer.problem?.line == 2)
        #expect(answer.problem?.column == 10)
    }

    @Test("a copy of another machine's vm.cfg causes a warning about its disk")
    func warnsOfCopies() async throws {
        let scene = try await Scene()
        func create(_ name: String) async throws -> [String] {
            let text = "memory = 64\nname = 'copy'\nvif = ['']\ndisk = ['/OVS/a.img,raw,xvda,w']\n"
            let request = CreateMachineRequest(configuration: text, preferredServers: nil, name: name)
            let answer = try await scene.send("POST", "/v1/vms", bytes: Array(try APIJSON.encode(request)))
            let warnings = try answer.document(MachineCreatedDocument.self).warnings
            return warnings.filter { $0.message.contains(" already uses ") }.map { "\($0.line): \($0.message)" }
        }

        let original = try await create("web01")
        let copy = try await create("web02")

        #expect(original.isEmpty)
        #expect(copy.count == 1)
        #expect(copy.last?.hasPrefix("4: Virtual machine web01 already uses the disk /OVS/a.img.") == true, "\(copy)")
    }

    @Test("an unknown name in a request's body is refused with a similar name")
    func refusesUnknownNames() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        let created = try await scene.createMachine("web02", preferred: ["alpah"])
        let changed = try await scene.send("PATCH", "/v1/vms/web01", #"{"preferredServers": ["beta", "betta"]}"#)
        let ruled = try await scene.send("PATCH", "/v1/vms/web01", #"{"addRules": ["spread"]}"#)

        #expect(created.problem?.kind == .notFound && created.problem?.remedy?.whole.contains("alpha") == true, "\(created)")
        #expect(changed.problem?.kind == .notFound && changed.problem?.remedy?.whole.contains("beta") == true, "\(changed)")
        #expect(ruled.problem?.kind == .notFound && ruled.problem?.detail.contains("spread") == true, "\(ruled)")
    }

    @Test("names and sizes are checked before anything is written")
    func refusesValues() async throws {
        let scene = try await Scene()
        let before = await scene.gateway.entries.count

        #expect(try await scene.createMachine("-x").problem?.kind == .badRequest)
        #expect(try await scene.createMachine(preferred: ["-x"]).problem?.kind == .notFound)
        let long = String(repeating: "#", count: 65_537)
        #expect(try await scene.send("POST", "/v1/vms", "{\"configuration\": \"\(long)\"}").status == 413)
        let fast = #"{"configuration": "name = \"a\"\nmemory = 1\nvif = ['rate=4000000000GB/s']\n"}"#
        #expect(try await scene.send("POST", "/v1/vms", fast).status == 422)

        #expect(await scene.gateway.entries.count == before)
    }

    @Test("a name that is already in use is a conflict with the state machine's message")
    func refusesTakenName() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        let answer = try await scene.createMachine()

        #expect(answer.status == 409)
        #expect(answer.problem?.refusal == "machine-name-taken")
        #expect(answer.problem?.code == Message.machineExists.code && answer.problem?.arguments == ["vm": "web01"])
        #expect(answer.problem?.remedy?.action == "vm-show")
        #expect(answer.problem?.meta?.master == "alpha")
    }

    @Test("a machine is listed without its vm.cfg, changed and deleted")
    func changes() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        let listed = try await scene.send("GET", "/v1/vms").document(Page<MachineDocument>.self)
        let changed = try await scene.send("PATCH", "/v1/vms/web01", #"{"memoryMiB": 2048, "preferredServers": ["beta"]}"#)
        let deleted = try await scene.send("DELETE", "/v1/vms/web01")

        #expect(listed.elements.map(\.configuration) == [nil])
        #expect(try changed.document(MachineDocument.self).requirements.memoryMiB == 2_048)
        #expect(try changed.document(MachineDocument.self).preferredServers == ["beta"])
        #expect(deleted.status == 200)
        #expect(try await scene.send("GET", "/v1/vms/web01").status == 404)
    }

    @Test(
        "invalid sizes are refused and do not end the process", arguments: ["-1", "0", "9223372036854775807", "1.5", "1e30", "\"1\""])
    func refusesSizes(size: String) async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        #expect(try await scene.send("PATCH", "/v1/vms/web01", "{\"memoryMiB\": \(size)}").status == 400)
        #expect(try await scene.send("PATCH", "/v1/vms/web01", "{\"virtualCPUs\": \(size)}").status == 400)
        let inQuery = size.filter { $0 != "\"" } == "1" ? "x" : size
        #expect(try await scene.send("GET", "/v1/vms/web01/explain?memoryMiB=\(inQuery)").status == 400)
    }

    @Test("a machine that is powered off can be renamed, and the answer has the new name")
    func renames() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        let renamed = try await scene.send("PATCH", "/v1/vms/web01", #"{"name": "erp"}"#)
        _ = try await scene.send("POST", "/v1/vms/erp/start")
        let running = try await scene.send("PATCH", "/v1/vms/erp", #"{"name": "web01"}"#)
        let shown = try await scene.send("GET", "/v1/vms/erp")

        #expect(renamed.status == 200)
        #expect(try renamed.document(MachineDocument.self).name == "erp")
        #expect(renamed.headers["ETag"] != nil)
        #expect(running.status == 409 && running.problem?.arguments?["operation"] == "rename")
        #expect(try await scene.send("GET", "/v1/vms/web01").status == 404 && shown.status == 200)
        #expect(try await scene.send("PATCH", "/v1/vms/erp", #"{"name": "a b"}"#).status == 400)
    }

    @Test("start and stop begin tasks; a stop can be forced")
    func startsAndStops() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        let started = try await scene.send("POST", "/v1/vms/web01/start")
        let task = try started.document(TaskBegunDocument.self).task
        let again = try await scene.send("POST", "/v1/vms/web01/start")
        let stopped = try await scene.send("POST", "/v1/vms/web01/stop", #"{"force": true}"#)

        #expect(started.status == 202)
        #expect(started.headers["Location"] == "/v1/tasks/\(task.id)")
        #expect(task.kind == "start")
        #expect(task.target == "web01")
        #expect(task.principal == "operator admin")
        #expect(again.problem?.refusal == "machine-state-forbids")
        #expect(stopped.status == 202)
        let name = try #require(VirtualMachineName("web01"))
        #expect(await scene.gateway.entries.last?.command == .machine(.named(name), .stop(.destroy)))
        #expect(try await scene.send("POST", "/v1/vms/none/start").status == 404)
        #expect(try await scene.send("POST", "/v1/vms/web01/stop", #"{"forced": true}"#).status == 400)
    }

    @Test("a successful write is answered correctly, even if its object was deleted at once")
    func deletedMeanwhile() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        let rule = #"{"name": "r", "kind": "affinity", "tags": ["a"]}"#

        await scene.gateway.follow(nextWriteWith: .deleteMachine(VirtualMachineID(1)))
        let changed = try await scene.send("PATCH", "/v1/vms/web01", #"{"memoryMiB": 512}"#)
        await scene.gateway.follow(nextWriteWith: .deleteMachine(VirtualMachineID(2)))
        let created = try await scene.createMachine("web02")
        let index = await scene.gateway.state.appliedIndex
        await scene.gateway.follow(nextWriteWith: .deleteRule(RuleID(index.number + 1)))
        let ruled = try await scene.send("POST", "/v1/rules", rule)
        _ = try await scene.createMachine("web03")
        await scene.gateway.follow(nextWriteWith: .deleteMachine(VirtualMachineID(3)))
        await scene.archive.refuse(.busy)
        let unseen = try await scene.send("PATCH", "/v1/vms/web03", #"{"memoryMiB": 512}"#)

        #expect(changed.status == 200, "\(changed.text)")
        #expect(try changed.document(MachineDocument.self).requirements.memoryMiB == 512)
        #expect(created.status == 201 && ruled.status == 201, "\(created.text) \(ruled.text)")
        #expect(try created.document(MachineCreatedDocument.self).machine.name == "web02")
        #expect(unseen.status == 410 && unseen.problem?.detail.contains("Your change succeeded") == true)
        #expect(await scene.gateway.state.machines.isEmpty)
    }

    @Test("reboot, pause, unpause, stop and a change of size are tasks of a running machine")
    func operates() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine(preferred: ["alpha"])
        let id = VirtualMachineID(try await scene.send("GET", "/v1/vms/web01").document(MachineDocument.self).id)
        let early = try await scene.send("POST", "/v1/vms/web01/pause")
        _ = try await scene.send("POST", "/v1/vms/web01/start")
        await scene.observe(id, .running)

        let resized = try await scene.send("PATCH", "/v1/vms/web01", #"{"memoryMiB": 512}"#)
        let same = try await scene.send("PATCH", "/v1/vms/web01", #"{"memoryMiB": 512}"#)
        let task = try resized.document(MachineDocument.self).task
        await scene.observe(id, .resized)
        let paused = try await scene.send("POST", "/v1/vms/web01/pause")
        await scene.observe(id, .paused)
        let unpaused = try await scene.send("POST", "/v1/vms/web01/unpause")
        await scene.observe(id, .running)
        let rebooted = try await scene.send("POST", "/v1/vms/web01/reboot", #"{"timeoutSeconds": 60}"#)
        let stopped = try await scene.send("POST", "/v1/vms/web01/stop", #"{"force": true, "timeoutSeconds": 86400}"#)

        #expect(early.status == 409)
        #expect(resized.status == 202 && task != nil, "\(resized.text)")
        #expect(resized.headers["Location"] == task.map { "/v1/tasks/\($0)" })
        #expect(same.status == 200 && same.headers["Location"] == nil)
        let begun = [("pause", paused), ("unpause", unpaused), ("reboot", rebooted), ("stop", stopped)]
        for (kind, answer) in begun {
            #expect(answer.status == 202, "\(kind): \(answer.text)")
            #expect(try answer.document(TaskBegunDocument.self).task.kind == kind)
        }
        let name = try #require(VirtualMachineName("web01"))
        let commands = await scene.gateway.entries.suffix(2).map(\.command)
        #expect(
            commands == [
                .machine(.named(name), .reboot(.askThenDestroy(after: .seconds(60)))),
                .machine(.named(name), .stop(.askThenDestroy(after: .seconds(86_400)))),
            ])
        for bad in ["0", "86401", "1.5", "\"1\""] {
            #expect(try await scene.send("POST", "/v1/vms/web01/stop", "{\"timeoutSeconds\": \(bad)}").status == 400, "\(bad)")
        }
    }

    @Test("if no server can start a machine, the problem has each server's reason")
    func noPlacement() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine(preferred: ["alpha"])
        _ = try await scene.send("PATCH", "/v1/vms/web01", #"{"memoryMiB": 5000}"#)

        let answer = try await scene.send("POST", "/v1/vms/web01/start")

        #expect(answer.status == 409)
        #expect(answer.problem?.kind == .noPlacement)
        #expect(answer.problem?.servers?.map { $0.refusal?.type } == ["not-enough-memory", "not-preferred"])
        #expect(answer.problem?.servers?.first?.refusal?.message == "alpha has 4 GiB of memory free, but the machine needs 4.88 GiB.")
        #expect(answer.problem?.detail.hasPrefix("No server can take virtual machine web01. Server alpha has 4 GiB") == true)
        #expect(answer.problem?.code == Message.noServerFits.code && answer.problem?.remedy?.action == "vm-set")
    }

    @Test("an explanation of a machine that cannot start has the same reason as the start, unless its server is assumed to be gone")
    func explainsRefusal() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        func blockedReason(_ query: String = "") async throws -> String? {
            try await scene.send("GET", "/v1/vms/web01/explain\(query)").document(ExplanationDocument.self).blockedReason
        }

        let off = try await blockedReason()
        _ = try await scene.send("POST", "/v1/vms/web01/start")
        await scene.gateway.apply(
            .reachability(server: ServerID(2), session: SessionNumber(1), isReachable: false), .master(ServerID(1)))
        let start = try await scene.send("POST", "/v1/vms/web01/start")

        #expect(off == nil)
        #expect(start.problem?.detail.contains("it has the status Unknown. Server beta is unreachable") == true)
        #expect(try await blockedReason() == start.problem?.detail)
        #expect(try await blockedReason("?without=beta") == nil)
    }

    @Test("an explanation of a running machine names its server, and does not advise a reboot")
    func explainsRunning() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine(preferred: ["alpha"])
        let id = VirtualMachineID(try await scene.send("GET", "/v1/vms/web01").document(MachineDocument.self).id)
        _ = try await scene.send("POST", "/v1/vms/web01/start")
        await scene.observe(id, .running)

        let explanation = try await scene.send("GET", "/v1/vms/web01/explain").document(ExplanationDocument.self)

        #expect(explanation.blockedReason == "Virtual machine web01 already runs on server alpha.")
    }

    @Test("an explanation has each server's shares, also for another size or without a server")
    func explains() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        let plain = try await scene.send("GET", "/v1/vms/web01/explain").document(ExplanationDocument.self)
        let without = try await scene.send("GET", "/v1/vms/web01/explain?without=beta").document(ExplanationDocument.self)
        let larger = try await scene.send("GET", "/v1/vms/web01/explain?memoryMiB=100000").document(ExplanationDocument.self)

        #expect(plain.chosen == "beta")
        #expect(plain.servers.first?.shares == SharesDocument(memory: 875_000, virtualCPUs: 875_000, network: 980_000, disk: 1_000_000))
        #expect(plain.servers.first?.score == 875_000)
        #expect(without.chosen == "alpha")
        #expect(larger.chosen == nil)
        #expect(try await scene.send("GET", "/v1/vms/web01/explain?without=gamma").status == 404)
        #expect(try await scene.send("GET", "/v1/vms/web01/explain?size=3").status == 400)
    }

    @Test("tasks are listed, shown and cancelled")
    func tasks() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        let id = try await scene.send("POST", "/v1/vms/web01/start").document(TaskBegunDocument.self).task.id

        let listed = try await scene.send("GET", "/v1/tasks").document(Page<TaskDocument>.self)
        let cancelled = try await scene.send("DELETE", "/v1/tasks/\(id)").document(TaskDocument.self)

        #expect(listed.elements.map(\.id) == [id])
        #expect(cancelled.status == "cancelled")
        #expect(try await scene.send("GET", "/v1/tasks/\(id)").document(TaskDocument.self).hasEnded)
        #expect(try await scene.send("DELETE", "/v1/tasks/\(id)").problem?.refusal == "task-not-cancellable")
        #expect(try await scene.send("GET", "/v1/tasks/99").status == 404)
        #expect(try await scene.send("GET", "/v1/tasks/x").status == 404)
    }

    @Test("the status can be reset")
    func resets() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        let answer = try await scene.send("POST", "/v1/vms/web01/reset-status")

        #expect(answer.status == 200 || answer.status == 409)
        #expect(try await scene.send("POST", "/v1/vms/none/reset-status").status == 404)
    }
}

@Suite("Requests for tags")
struct TagRouteTests {
    @Test("a key may have slashes, and a value any text up to 1 KiB")
    func tags() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        let put = try await scene.send("PUT", "/v1/vms/web01/tags/owner/team%2Fa", "\"größe ✓\"")
        _ = try await scene.send("PUT", "/v1/vms/web01/tags/zone", "\"\"")
        let all = try await scene.send("GET", "/v1/vms/web01/tags").document(TagListDocument.self)
        let some = try await scene.send("GET", "/v1/vms/web01/tags?prefix=owner/").document(TagListDocument.self)

        #expect(put.status == 200)
        #expect(all.tags == [TagDocument(key: "owner/team/a", value: "größe ✓"), TagDocument(key: "zone", value: "")])
        #expect(some.tags.map(\.key) == ["owner/team/a"])
        #expect(try await scene.send("GET", "/v1/vms/web01/tags/zone").document(TagDocument.self).value == "")
        #expect(try await scene.send("DELETE", "/v1/vms/web01/tags/zone").status == 200)
        #expect(try await scene.send("GET", "/v1/vms/web01/tags/zone").status == 404)
        #expect(try await scene.send("DELETE", "/v1/vms/web01/tags/zone").problem?.refusal == "tag-not-found")
    }

    @Test(
        "invalid keys and values are refused",
        arguments: [
            ("a%20b", "\"x\"", 400), ("%C3%A9", "\"x\"", 400), ("", "\"x\"", 400), (String(repeating: "k", count: 129), "\"x\"", 400),
            ("k", "x", 400), ("k", "7", 400), ("k", "{}", 400), ("k", "\"" + String(repeating: "x", count: 1_025) + "\"", 413),
            ("%zz", "\"x\"", 400), ("%ff", "\"x\"", 400),
        ])
    func refuses(key: String, value: String, status: Int) async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        #expect(try await scene.send("PUT", "/v1/vms/web01/tags/\(key)", value).status == status)
    }
}
