import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("Requests about the limits of a machine")
struct LimitRouteTests {
    private static let all: String = #"{"cpuCap": 50, "cpuWeight": 64, "diskIOPS": 200, "diskMiBPerSecond": 20, "interfaceMbps": 100}"#

    /// The user ulla has the running machine `web`.
    private func makePool(format: Int = 2) async throws -> StorageScene {
        let pool = try await StorageScene(format: format)
        try await pool.end(try await pool.createMachine(#"{"name": "web", "memoryMiB": 64, "disks": [{"sizeMiB": 8}]}"#, as: "ulla").task)
        let started = try await pool.scene.send("POST", "/v1/vms/web/start")
        try #require(started.status == 202, "\(started.text)")
        try await observe(.running, pool)
        return pool
    }

    private func machine(_ pool: StorageScene) async throws -> VirtualMachine {
        try #require(await pool.scene.gateway.state.machinesInOrder.first)
    }

    private func observe(_ observation: MachineObservation, _ pool: StorageScene) async throws {
        let web = try await machine(pool)
        let placement = try #require(web.placement)
        let outcome = await pool.scene.gateway.apply(
            .observed(web.id, server: placement.server, session: placement.session, epoch: placement.epoch, observation),
            .server(placement.server))
        try #require(outcome == .done(.none))
    }

    private func edit(adding line: String, _ pool: StorageScene) async throws -> Int {
        let wanted = ChangeMachineRequest(configuration: try await machine(pool).configuration + line + "\n")
        return Int(try await pool.scene.send("PATCH", "/v1/vms/web", bytes: try APIJSON.bytes(of: wanted)).status)
    }

    @Test("a user sets and removes the limits of a running machine, by values and by its vm.cfg")
    func changes() async throws {
        let pool = try await makePool()

        let set = try await pool.scene.send("PATCH", "/v1/vms/web", #"{"limits": \#(Self.all)}"#, as: "ulla")
        _ = try await pool.scene.send("PATCH", "/v1/vms/web", #"{"limits": {"cpuCap": 0, "diskIOPS": 0}}"#, as: "ulla")
        let edited = try await edit(adding: "cpu_weight = 32", pool)

        let shown = try #require(try set.document(MachineDocument.self).limits)
        let web = try await machine(pool)
        #expect(LimitKind.allCases.map { shown[$0] } == [50, 64, 200, 20, 100])
        #expect(edited == 200 && LimitKind.allCases.map { web.limits[$0] } == [nil, 32, nil, 20, 100])
        #expect(!web.configuration.contains("disk_iops") && web.nextStart == nil)
    }

    @Test("a manager takes a limit over by naming it, and the user keeps the others")
    func guards() async throws {
        let pool = try await makePool()
        _ = try await pool.scene.send("PATCH", "/v1/vms/web", #"{"limits": \#(Self.all)}"#, as: "ulla")

        _ = try await pool.scene.send("PATCH", "/v1/vms/web", #"{"limits": {"diskIOPS": 200}}"#)
        let raised = try await pool.scene.send("PATCH", "/v1/vms/web", #"{"limits": {"diskIOPS": 900}}"#, as: "ulla")
        let weighty = try await pool.scene.send("PATCH", "/v1/vms/web", #"{"limits": {"cpuWeight": 512}}"#, as: "ulla")
        let own = try await pool.scene.send("PATCH", "/v1/vms/web", #"{"limits": {"cpuCap": 0}}"#, as: "ulla")

        #expect(raised.status == 403 && raised.text.contains("`disk_iops`"), "\(raised.text)")
        #expect(weighty.status == 403, "\(weighty.text)")
        #expect(try own.document(MachineDocument.self).setByManager == ["disk_iops"])
    }

    @Test("a new limit takes effect at once beside a saved change, and the next start does not undo it")
    func joinsSavedChange() async throws {
        let pool = try await makePool()
        _ = try await pool.scene.send("PATCH", "/v1/vms/web", #"{"memoryMiB": 96, "atNextStart": true}"#, as: "ulla")

        let answer = try await pool.scene.send("PATCH", "/v1/vms/web", #"{"limits": {"interfaceMbps": 10}}"#)

        let web = try await machine(pool)
        let saved = try #require(web.nextStart, "\(answer.text)")
        #expect(web.limits[.interfaceRate] == 10 && MachineLimits(configuration: saved.configuration) == web.limits)
        #expect(saved.requirements.memory == Mebibytes(96))
    }

    @Test("an invalid value is refused, also in a vm.cfg")
    func refusesValues() async throws {
        let pool = try await makePool()

        for value in [#""diskIOPS": 9"#, #""cpuCap": -1"#, #""interfaceMbps": 100001"#, #""diskIops": 50"#] {
            let answer = try await pool.scene.send("PATCH", "/v1/vms/web", #"{"limits": {\#(value)}}"#)
            #expect(answer.status == 400, "\(answer.text)")
        }
        for line in ["disk_iops = 1", "disk_mib_per_second = '5M'", "vif_mbit_per_second = [5]"] {
            let status = try await edit(adding: line, pool)
            #expect((400...422).contains(status), "\(line)")
        }
        #expect(try await machine(pool).limits.isEmpty)
    }

    @Test("a change of limits needs format 2, and before it a machine says that servers may ignore those of disks")
    func needsFormat() async throws {
        let pool = try await makePool(format: 1)
        let web = try await machine(pool)
        var change = MachineChange()
        change.limits = [.cap]

        #expect(PoolCommand.changeMachine(web.id, change).minimumFormat == 2)
        #expect(PoolView(await pool.scene.gateway.state, seenBy: .everything).limitFault(of: web, having: limits("cap = 5")) == nil)
        #expect(
            PoolView(await pool.scene.gateway.state, seenBy: .everything).limitFault(of: web, having: limits("disk_iops = 50"))
                == Message.limitsAwaitUpgrade)
    }

    private func limits(_ line: String) -> MachineLimits { MachineLimits(configuration: "name = 'a'; memory = 64; \(line)") }

    @Test("the machine shows the fault that its server has reported")
    func showsFault() async throws {
        let pool = try await makePool()

        try await observe(.limited(fault: Message.diskBypassesLimit(disk: "xvda")), pool)

        let shown = try await pool.scene.send("GET", "/v1/vms/web", as: "ulla").document(MachineDocument.self)
        #expect(shown.limitFault?.text.hasPrefix("Disk xvda has no limit") == true)
    }
}
