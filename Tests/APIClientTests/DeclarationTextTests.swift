import APIDocuments
import Testing

@testable import APIClient

@Suite("The texts before and after a server is declared dead")
struct DeclarationTextTests {
    private static func server(_ status: String = "unreachable", machines: [String] = [], isReachable: Bool = false) -> ServerDocument {
        let none = ResourcesDocument(memoryMiB: 0, virtualCPUs: 0, networkKbps: 0)
        return ServerDocument(
            id: 3, name: "charlie", roles: ["vm"], status: status, isMaster: false, isReachable: isReachable, inMaintenance: false,
            peerAddress: "127.0.0.1:1", apiAddress: "127.0.0.1:2", key: "",
            session: status == "joining" ? nil : SessionDocument(number: 4, boot: "b", agentVersion: "1", isOpen: true), facts: nil,
            capacity: none, free: none, machineCount: machines.count, joinedAt: APITime(milliseconds: 0),
            machines: machines.map { PlacedMachineDocument(name: $0, status: "Unknown", blockedReason: nil) })
    }

    private static let loss = EventDocument(
        index: 28, ordinal: 0, time: APITime(milliseconds: 1_309_421_109_120), kind: "server-lost", target: "server charlie",
        principal: "master alpha", reason: nil, message: "Server charlie is unreachable.")

    @Test("the facts are the last sign of life, the machines that become free, and the danger if the server is on")
    func showsFacts() {
        let text = DeclarationText.facts(about: Self.server(machines: ["db01", "web01"]), lastSign: Self.loss)

        #expect(
            text == """
                Server charlie has been silent since 2011-06-30 08:05:09Z.
                If you declare the server dead, the pool treats these virtual machines as powered off: db01, web01.
                The pool then tries to restart those that were running, unless their `autostart` setting is off.
                If server charlie is still on, a virtual machine could run on two servers at once and corrupt its disks.

                """)
    }

    @Test("the facts also name a missing event, a missing machine, and an agent that waits for an operator")
    func showsWhatIsMissing() {
        let text = DeclarationText.facts(about: Self.server("blocked"), lastSign: nil)

        #expect(DeclarationText.facts(about: Self.server(), lastSign: nil).hasPrefix("The time of the last contact"))
        #expect(
            text == """
                The agent of server charlie has tried to reconnect, so the server is probably still running. \
                See `ovm server show charlie`.
                The pool has no virtual machines on server charlie.

                """)
    }

    @Test("for a server that is on, the refusal names the way to stop it; for a server without a session, the way to remove it")
    func refuses() {
        let alive = DeclarationText.refusal(of: Self.server("active", isReachable: true))
        let new = DeclarationText.refusal(of: Self.server("joining"))

        #expect(alive?.contains("ovm server maintenance on charlie") == true)
        #expect(new?.contains("ovm server delete charlie") == true)
        #expect(DeclarationText.refusal(of: Self.server()) == nil)
    }

    @Test("at most eight machines are named")
    func shortensList() {
        var dead = Self.server("dead")
        dead.blockedReason = "Remove it."
        let result = DeclarationText.result(Self.server(machines: (1...10).map { "web\($0)" }), dead)

        #expect(result.hasPrefix("charlie was declared dead. ") && result.hasSuffix(" Remove it."))
        #expect(result.contains("web7, web8 and 2 more. ") && !result.contains("web9"))
        #expect(DeclarationText.unconfirmed(Self.server()).hasSuffix("repeat the command with `--yes charlie`."))
    }
}
