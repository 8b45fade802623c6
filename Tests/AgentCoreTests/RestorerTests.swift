import AgentCore
import PoolModel
import PoolStateMachine
import Testing

@Suite("An agent opens no session while a service restores domains without the pool")
struct RestorerTests {
    private static let restorer = DomainRestorer(name: "xendomains", switchOffCommand: "systemctl mask xendomains")

    @Test("the agent logs and reports the command that switches the service off, and continues by itself after that")
    func waitsForService() throws {
        let former = try ReconciliationTests.serving()
        var scene = try AgentScene(disk: former.disk, run: 2, boot: UniqueIdentifier(high: 3, low: 4), restorer: Self.restorer)
        scene.answerListings()
        scene.elapse(.seconds(3))
        let errors = scene.effects.compactMap { if case .notice(.error, let sentence) = $0 { sentence } else { nil } }
        let blocked = try #require(scene.core.state.servers[ServerID(1)])
        let client = ClientRequestID(50)
        scene.step(.submit(client, .deleteMachine(VirtualMachineID(9)), principal: AgentScene.admin, reason: "", idempotency: nil))
        scene.elapse(.seconds(11))
        let answers = scene.effects.compactMap { if case .answerWrite(client, let answer) = $0 { answer } else { nil } }

        scene.step(.domainRestorerRead(nil))
        scene.elapse(.seconds(1))

        #expect(errors.count == 1)
        #expect(errors.first?.includes(.restorerEnabled(command: "systemctl mask xendomains")) == true)
        #expect(blocked.blockedReason == errors.first)
        #expect(blocked.session == SessionNumber(1) && !blocked.isSessionOpen)
        guard case .notTaken(let cause)? = answers.first else { throw AgentScene.NoAnswer() }
        #expect(cause.includes(.restorerEnabled(command: "systemctl mask xendomains")))
        #expect(scene.core.state.servers[ServerID(1)]?.session == SessionNumber(2))
        #expect(scene.core.state.servers[ServerID(1)]?.blockedReason == nil)
    }

    @Test("a service that is switched on later causes a warning, and the session stays open")
    func warnsInSession() throws {
        var scene = try ReconciliationTests.serving()

        scene.step(.domainRestorerRead(Self.restorer))
        scene.elapse(.seconds(2))

        let warnings = scene.effects.compactMap { if case .notice(.warning, let sentence) = $0 { sentence } else { nil } }
        #expect(warnings.count == 1)
        #expect(scene.core.state.servers[ServerID(1)]?.isSessionOpen == true)
    }
}
