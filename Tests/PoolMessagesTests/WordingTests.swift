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

    @Test("facts can follow a message that has advice, and the advice stays at the end")
    func defersAdvice() {
        let locked: Message = .machineLocked(vm: "db", operation: "stop")
        let fates: Message = .alertMachineFates(reasons: [locked], moved: Message.alertNames(names: ["web"]))
        let wording: Wording = Message.alertServerUnreachable(server: "beta", effects: fates).wording

        #expect(
            wording.detail.hasPrefix("Server beta is unreachable. \(locked.wording.detail) These") && wording.detail.hasSuffix(": web."))
        #expect(wording.remedy?.text.hasSuffix("server beta. Unlock it first.") == true && wording.remedy?.action == "vm-unlock")
    }

    @Test("a title is one short line, whatever its message contains")
    func boundsTitles() {
        let long: [String] = (1...8).map { String(repeating: "\($0)", count: 63) }
        let fates: Message = .alertMachineFates(stuck: Message.alertNames(names: long, rest: 92))
        let foreign: String = Message.foreign("a\r\nBcc: b\u{2028}" + String(repeating: "c", count: 500)).title

        #expect(
            Message.alertServerFenced(server: "beta", effects: fates).title
                == "\(long[0]) and 99 more cannot restart. Server beta was fenced")
        #expect(foreign.hasPrefix("a  Bcc: b c") && foreign.count == 123)
        #expect(Message(code: "guest-melted")(server: "xen1").title == "guest-melted (server: xen1)")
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
