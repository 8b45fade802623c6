import AgentPorts
import APIDocuments
import PoolStateMachine
import Testing

@testable import APIServer
@testable import PoolRequests

struct StandInPlayer: RehearsalPlayer {
    var failure: RehearsalFailure?

    func play(_ request: RehearsalRequest, on state: PoolState, _ context: AnswerContext) throws(RehearsalFailure) -> RehearsalDocument {
        if let failure { throw failure }
        return RehearsalDocument(steps: [], machines: [], untouchedCount: state.activeServers.count, hasMaster: true, milliseconds: 1)
    }
}

struct RehearsalRouteTests {
    @Test(
        "only a checked fault of somebody who sees the whole pool reaches the simulator",
        arguments: [
            (#"{"powerOff": ["alpha"]}"#, "vera", 200), (#"{"cutNetworkSeconds": 600, "isolate": ["beta"]}"#, "admin", 200),
            (#"{"powerOff": ["alpha"]}"#, "ulla", 403), (#"{"powerOff": ["gamma"]}"#, "admin", 404), ("{}", "admin", 400),
            (#"{"cutNetworkSeconds": 601}"#, "admin", 400), (#"{"powerOff": ["alpha"], "keepsStorage": true}"#, "admin", 400),
        ])
    func checks(body: String, account: String, status: Int) async throws {
        let scene = try await Scene()

        #expect(try await scene.send("POST", "/v1/pool/rehearsal", body, as: account).status == status)
    }

    @Test("a busy server asks for a retry")
    func busy() async throws {
        let scene = try await Scene(rehearsals: StandInPlayer(failure: .busy))

        #expect(try await scene.send("POST", "/v1/pool/rehearsal", #"{"powerOff": ["alpha"]}"#).status == 429)
    }
}
