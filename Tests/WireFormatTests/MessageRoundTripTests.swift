import AgentCore
import PoolModel
import Testing
import WireFormat

@Suite("Messages in the log")
struct MessageRoundTripTests {
    private func carried(_ message: Message) throws -> Message? {
        let command = PoolCommand.sessionBlocked(server: ServerID(1), session: SessionNumber(1), blockedReason: message)
        let entry = PoolEntry(command: command, principal: .server(ServerID(1)), proposedAt: .zero)
        let frame = try PeerFrameCoding.decode(PeerFrameCoding.encode(.message(.forward(entry))))
        guard case .message(.forward(let arrived)) = frame, case .sessionBlocked(_, _, let found) = arrived.command else { return nil }
        return found
    }

    @Test("a code that this program does not know is kept, with each kind of value")
    func keepsUnknownCode() throws {
        let message = Message(code: "guest-melted")(
            server: "xen1", degrees: -90, count: 0, hot: true, memory: Mebibytes(5), rate: KilobitsPerSecond(7), names: ["a", "b"],
            cause: Message.startHasFailed(cause: Message.foreign("No kernel.")))

        #expect(try carried(message) == message)
    }

    @Test("a message beyond the limits, or with an invalid code or name, is refused")
    func refusesHostileMessages() {
        let long = MessageValue.text(String(repeating: "x", count: PoolLimits.causeBytes + 1))
        let hostile = [
            (0..<PoolLimits.storedMessageDepth).reduce(Message.guestCrashed) { cause, _ in .willTryAgain(cause: cause) },
            Message(code: "long", arguments: [Message.Argument("text", long)]),
            Message(code: "wide", arguments: [Message.Argument("flags", .list(Array(repeating: .flag, count: 20_000)))]),
            Message(code: "twice", arguments: [Message.Argument("a", .flag), Message.Argument("a", .flag)]),
            Message(code: "name", arguments: [Message.Argument("a b", .flag)]), Message(code: "\u{1B}[2J"),
        ]

        for message in hostile { #expect(throws: WireError.self, "\(message.code.debugDescription)") { try carried(message) } }
    }
}
