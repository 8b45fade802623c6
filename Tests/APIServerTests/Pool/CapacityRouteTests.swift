import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer
@testable import Balancing

@Suite("Requests for the room for one failure, and for the balance")
struct CapacityRouteTests {
    /// The servers alpha (4 GiB) and beta (8 GiB) with a witness, and five machines of 1 GiB. Four of them run on beta.
    private func protectedScene() async throws -> Scene {
        let scene = try await Scene()
        let secret = Scene.digest("gamma")
        await scene.gateway.apply(.createToken(JoinToken(secret: secret, roles: .all, lifetimeMilliseconds: 60_000)), Scene.admin)
        let (token, new) = (TokenID(await scene.gateway.state.appliedIndex.number), try Scene.server("gamma", 3))
        let witness = NewServer(
            name: new.name, peerAddress: new.peerAddress, apiAddress: new.apiAddress, roles: [], key: new.key, storage: new.storage)
        await scene.gateway.apply(.join(JoinRequest(token: token, secret: secret, server: witness)), .joiner(token))
        for server in await scene.gateway.state.activeServers {
            let former = Scene.hello(server.id.number)
            let hello = ServerHello(
                server: server.id, session: server.session.next, boot: former.boot, run: UniqueIdentifier(high: 7, low: 7),
                storage: former.storage, formatVersion: 1, agentVersion: "1.0", facts: former.facts)
            await scene.gateway.apply(.hello(hello), .server(server.id))
        }
        await scene.gateway.apply(.changeSettings(PoolSettingsChange(availability: AvailabilityChange(slots: .withoutSlots))), Scene.admin)
        for server in await scene.gateway.state.activeServers {
            let report = HolderReport(state: .ready, asOf: await scene.gateway.state.appliedIndex)
            await scene.gateway.apply(.lease(server: server.id, session: server.session, .holder(report)), .server(server.id))
        }
        for number in 1...5 {
            _ = try await scene.createMachine("web\(number)", preferred: ["beta"])
            if number < 5 { await scene.gateway.apply(.startMachine(VirtualMachineID(UInt64(number))), Scene.admin) }
            await scene.gateway.apply(.changeMachine(VirtualMachineID(UInt64(number)), MachineChange(preferredServers: [])), Scene.admin)
        }
        return scene
    }

    @Test("a start that takes the room away gives a warning, and a user does not see the machines of others")
    func warns() async throws {
        let scene = try await protectedScene()
        let before = try await scene.send("GET", "/v1/pool/failover-capacity").document(FailoverCapacityDocument.self)

        let start = try await scene.send("POST", "/v1/vms/web5/start")

        let after = try await scene.send("GET", "/v1/pool/failover-capacity", as: "vera").document(FailoverCapacityDocument.self)
        let ofUser = try await scene.send("GET", "/v1/pool/failover-capacity", as: "ulla")
        #expect(before.hasCapacity && before.servers.map(\.protectedCount) == [0, 4])
        #expect(try start.status == 202 && start.warningCodes() == [Message.capacityWasTaken.code])
        #expect(!after.mayFail && after.servers.map(\.unplaceableCount) == [0, 1])
        #expect(try !ofUser.document(FailoverCapacityDocument.self).hasCapacity && !ofUser.text.contains("web"))
    }

    @Test("with the admission `refuse`, that start does not reach the log")
    func refuses() async throws {
        let scene = try await protectedScene()
        let body = #"{"capacity": {"admission": "refuse"}}"#
        #expect(try await scene.send("PATCH", "/v1/pool/settings", body, as: "ulla").status == 403)
        let settings = try await scene.send("PATCH", "/v1/pool/settings", body).document(PoolSettingsDocument.self)
        let index = await scene.gateway.state.appliedIndex

        let start = try await scene.send("POST", "/v1/vms/web5/start")

        #expect(settings.capacity?.admission == "refuse" && settings.capacity?.isBalanceAutomatic == false)
        #expect(start.status == 409 && start.problem?.code == Message.capacityWouldBeTaken.code)
        #expect(await scene.gateway.state.appliedIndex == index)
    }

    @Test(
        "wrong settings are refused",
        arguments: [#"{"admission": "never"}"#, #"{"balanceThreshold": 4}"#, #"{"balanceQuietSeconds": -1}"#, #"{"other": 1}"#])
    func refusesSettings(capacity: String) async throws {
        #expect(try await protectedScene().send("PATCH", "/v1/pool/settings", #"{"capacity": \#(capacity)}"#).status == 400)
    }

    @Test("viewers see the plan, managers apply it, and users do neither")
    func checksRights() async throws {
        let scene = try await protectedScene()
        var statuses: [Int] = []
        for account in ["ulla", "vera", "admin"] {
            for method in ["GET", "POST"] { statuses.append(try await scene.send(method, "/v1/pool/balance", as: account).status) }
        }

        #expect(statuses == [403, 403, 200, 403, 200, 200])
    }

    @Test("work beyond its budget must wait for ten times as long")
    func limitsWork() {
        var budget = WorkBudget()
        let now = ContinuousClock.now
        budget.note(.milliseconds(500), at: now)
        #expect(budget.wait(at: now) == .zero)
        budget.note(.milliseconds(50), at: now)
        #expect(budget.wait(at: now) == .milliseconds(500))
    }
}
