import PoolMessages
import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("Declaring a server dead")
struct DeclareDeadRouteTests {
    private static let path = "/v1/servers/beta/declare-dead"

    /// A pool that has lost `beta`, with a machine there.
    private static func lostServer() async throws -> Scene {
        let scene = try await Scene()
        _ = try await scene.createMachine(preferred: ["beta"])
        _ = try await scene.send("POST", "/v1/vms/web01/start")
        await scene.gateway.apply(
            .reachability(server: ServerID(2), session: SessionNumber(1), isReachable: false), .master(ServerID(1)))
        return scene
    }

    @Test("answers with the server, which is dead and holds no machine; the same again changes nothing")
    func declares() async throws {
        let scene = try await Self.lostServer()

        let first = try await scene.send("POST", Self.path, #"{"session": 1}"#)
        let again = try await scene.send("POST", Self.path, #"{"session": 1}"#)
        let machine = try await scene.send("GET", "/v1/vms/web01").document(MachineDocument.self)

        let beta = try first.document(ServerDocument.self)
        #expect(first.status == 200 && again.status == 200)
        #expect(beta.status == "dead" && !beta.isReachable && beta.machineCount == 0)
        #expect(machine.status == "PoweredOff" && machine.cause?.contains("beta was declared dead") == true)
        #expect(try await scene.send("DELETE", "/v1/servers/beta").status == 200)
    }

    @Test("a server that does not work shows what to do, and after a restart of the pool without it, nothing proposes to start its agent")
    func showsNextStep() async throws {
        let scene = try await Self.lostServer()
        func blockedReason() async throws -> String {
            let beta = try await scene.send("GET", "/v1/servers/beta").document(ServerDocument.self)
            return beta.blockedReason?.followed(by: beta.remedy) ?? "none"
        }

        let lost = try await blockedReason()
        await scene.gateway.apply(.recoverPool(without: [ServerID(2)]), .master(ServerID(1)))
        let (leftOut, shown) = (try await blockedReason(), try await scene.troubles())
        _ = try await scene.send("POST", Self.path, #"{"session": 1}"#)
        let dead = try await blockedReason()

        #expect(lost.contains("systemctl start ovm-agent") && lost.contains("ovm server declare-dead beta"))
        #expect(shown.contains { $0.subject == "server/2" && $0.whole.hasSuffix(leftOut) })
        #expect(leftOut.contains("ovm server declare-dead beta") && !dead.contains("declare-dead"))
        for text in [leftOut, dead] {
            #expect(text.contains("ovm server delete beta") && text.contains("join again with an empty data directory"), "\(text)")
            #expect(!text.contains("systemctl start") && !text.contains("reboot"), "\(text)")
        }
        #expect(try await scene.send("GET", "/v1/servers/alpha").document(ServerDocument.self).blockedReason == nil)
    }

    @Test("only for administrators, with the server's last session in the body")
    func refuses() async throws {
        let scene = try await Self.lostServer()

        for body in ["", "{}", "null", #"{"session": "1"}"#, #"{"session": 0}"#, #"{"session": -1}"#, #"{"session": 1, "force": true}"#] {
            #expect(try await scene.send("POST", Self.path, body).status == 400, "\(body)")
        }
        #expect(try await scene.send("POST", Self.path, #"{"session": 1}"#, as: "ulla").status == 403)
        #expect(try await scene.send("POST", "/v1/servers/gamma/declare-dead", #"{"session": 1}"#).status == 404)
        let outdated = try await scene.send("POST", Self.path, #"{"session": 2}"#)
        #expect(outdated.status == 409 && outdated.problem?.refusal == "stale-session")
        #expect(await scene.gateway.state.servers[ServerID(2)]?.death == nil)
    }

    @Test("if the agent is refused afterwards, the server and the pool show the reason and what to do")
    func showsBlockedReason() async throws {
        let scene = try await Self.lostServer()
        _ = try await scene.send("POST", Self.path, #"{"session": 1}"#)
        let blockedReason = try #require(await scene.gateway.state.servers[ServerID(2)]?.refusalOfDeadBoot)
        await scene.gateway.apply(
            .sessionBlocked(server: ServerID(2), session: SessionNumber(1), blockedReason: blockedReason), .server(ServerID(2)))

        let alerts = try await scene.troubles()
        let beta = try await scene.send("GET", "/v1/servers/beta").document(ServerDocument.self)

        #expect(alerts.map { $0.whole.hasSuffix(blockedReason.words) } == [true])
        #expect(beta.status == "blocked" && beta.blockedReason?.followed(by: beta.remedy) == blockedReason.words)
    }
}
