import PoolMessages
import PoolModel
import Testing

@Suite("Messages in words")
struct WordingTests {
    @Test("a remedy has a form with its command, a form without it, and an action")
    func separatesRemedy() {
        let wording = Message.machineLocked(vm: "web01", operation: "stop").wording

        #expect(wording.detail == "Virtual machine web01 is locked and cannot be stopped.")
        #expect(wording.remedy?.text == "Unlock it first." && wording.remedy?.commandLine == "Unlock it first: `ovm vm unlock web01`.")
        #expect(wording.remedy?.action == "vm-unlock" && wording.remedy?.target == "web01")
    }

    @Test("a message inside another one brings its remedy")
    func findsInnerRemedy() {
        let message = Message.serverSilent(server: "beta", remedy: Message.startAgentOrDeclareDead(server: "beta"))

        #expect(message.wording.remedy?.action == "server-declare-dead" && message.wording.remedy?.target == "beta")
    }

    @Test("a code of a newer agent is shown with its arguments")
    func showsUnknownCode() {
        let unknown = Message(code: "guest-melted")(server: "xen1", degrees: 90)

        #expect(unknown.words == "guest-melted (degrees: 90, server: xen1)")
        #expect(Message.startHasFailed(cause: unknown).words.hasSuffix(unknown.words))
    }

    @Test("a foreign text is never read as a template, so it cannot make a button")
    func keepsForeignText() {
        let text = "It failed. => [x|y] {@vm-rm web01} {text}"

        #expect(Message.foreign(text).wording.detail == text && Message.foreign(text).wording.remedy == nil)
    }

    @Test("a message that is too large is shortened, and one that is too deep is replaced")
    func boundsMessages() {
        let long = Message.sequence(Array(repeating: .foreign(String(repeating: "é", count: 5_000)), count: 100))
        let deep = (0..<PoolLimits.messageDepth).reduce(Message.guestCrashed) { cause, _ in .willTryAgain(cause: cause) }

        #expect(long.bounded.code == long.code && long.bounded.size <= PoolLimits.messageBytes)
        #expect(deep.bounded == .messageTooLarge && Message.guestCrashed.bounded == .guestCrashed)
    }
}
