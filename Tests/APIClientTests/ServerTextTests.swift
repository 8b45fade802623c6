import APIDocuments
import Testing

@testable import APIClient

@Suite("A server as text")
struct ServerTextTests {
    private static func server(slowWrite: Int64?, _ status: String = "active") -> ServerDocument {
        let none = ResourcesDocument(memoryMiB: 0, virtualCPUs: 0, networkKbps: 0)
        let facts = ServerFactsDocument(
            totalMemoryMiB: 0, reservedMemoryMiB: 0, processors: 1, cards: [], bridges: [], storageRoots: [], domainTypes: [],
            hypervisor: "simulated", slowWriteMilliseconds: slowWrite)
        return ServerDocument(
            id: 3, name: "charlie", roles: ["vm"], status: status, isMaster: false, isReachable: true, inMaintenance: false,
            peerAddress: "127.0.0.1:1", apiAddress: "127.0.0.1:2", key: "", session: nil, facts: facts, capacity: none, free: none,
            machineCount: 0, joinedAt: APITime(milliseconds: 0))
    }

    @Test("a silent server has a next step, also in maintenance")
    func namesNextStep() {
        var silent = Self.server(slowWrite: nil, "unreachable")
        silent.blockedReason = "Start its agent."
        silent.inMaintenance = true
        silent.machineCount = 1
        silent.machines = [PlacedMachineDocument(name: "web01", status: "Unknown", blockedReason: nil)]

        let maintenance = ServerText.maintenance(of: silent).text(in: TextStyle())

        #expect(ServerText.properties(of: silent).text(in: TextStyle()).contains(#/to do +Start its agent./#))
        #expect(maintenance.contains("charlie is also unreachable") && maintenance.contains("Start its agent."))
        #expect(!maintenance.contains("FITS"))
    }

    @Test("a server in maintenance is not called empty while a machine migrates to it")
    func countsIncomingMigration() {
        var server = Self.server(slowWrite: nil, "maintenance")
        server.inMaintenance = true
        server.machineCount = 1
        server.machines = []
        let alone = ServerText.maintenance(of: server).text(in: TextStyle())
        server.machineCount = 2
        server.machines = [PlacedMachineDocument(name: "web01", status: "Running", blockedReason: nil)]
        let beside = ServerText.maintenance(of: server).text(in: TextStyle())

        #expect(!alone.contains("No virtual machine is left") && alone.contains("`ovm task ls`"), "\(alone)")
        #expect(beside.contains("The table shows only 1 of them") && beside.contains("`ovm task ls`"), "\(beside)")
    }

    @Test("a server in maintenance that still has machines names the next command")
    func advisesInMaintenance() {
        func text(blockedReason: String?) -> String {
            var server = Self.server(slowWrite: nil, "maintenance")
            server.inMaintenance = true
            server.machineCount = 1
            server.machines = [PlacedMachineDocument(name: "web01", status: "Running", blockedReason: blockedReason)]
            return ServerText.maintenance(of: server).text(in: TextStyle())
        }

        #expect(text(blockedReason: nil).hasSuffix(" --evacuate`.\n"))
        #expect(text(blockedReason: "Server alpha is unreachable.").hasSuffix("run `ovm vm migrate web01 --dry-run`.\n"))
    }

    @Test("a slow disk is something to do")
    func warnsOfSlowDisk() {
        let slow = ServerText.properties(of: Self.server(slowWrite: 600)).text(in: TextStyle())
        let fast = ServerText.properties(of: Self.server(slowWrite: nil)).text(in: TextStyle())

        #expect(slow.contains("A disk write takes 600 ms"))
        #expect(!fast.contains("to do"))
    }
}
