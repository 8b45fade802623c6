import Foundation
import PoolModel
import PoolStateMachine
import Synchronization
import Testing

@testable import Alerting

@Suite("The master sends alerts", .serialized)
struct DutyTests {
    @Test("a lost server is sent once by each channel, and once more when it is back, also across a new master")
    func sendsBeginAndEnd() async throws {
        let scene = try AlertScene()
        scene.useBothChannels()
        scene.reachBeta(false)

        await scene.pass(19, scene.duty())
        let early = try scene.received()
        await scene.pass(60, scene.duty())
        await scene.pass(60, scene.duty())
        let opened = try scene.received()
        scene.reachBeta(true)
        await scene.pass(60, scene.duty())
        let ended = try scene.received()

        #expect(early.isEmpty)
        #expect(opened.map(\.channel) == ["mail", "webhook"] && ended.map(\.channel) == ["mail", "webhook"])
        #expect(opened.first?.subject.hasPrefix("[ovm clinic] WARNING: ") == true && ended.first?.subject.contains("RESOLVED") == true)
        #expect(opened.allSatisfy { $0.text.contains("Check the power") && !$0.text.contains("declare-dead") }, "beta has no machines")
        #expect(opened.last?.alerts == ["open alert-server-unreachable"] && ended.last?.alerts == ["resolved alert-server-unreachable"])
        #expect(scene.table.all.map(\.unsent) == [[]])
    }

    @Test("only the master measures, and it sends one message about a machine that waits")
    func sendsWait() async throws {
        let scene = try AlertScene()
        scene.apply(.raiseFormat(version: PoolCommand.newestFormat), by: .master(AlertScene.alpha))
        scene.useBothChannels()
        let requirements = MachineRequirements(domainType: .pv, memory: Mebibytes(512), virtualCPUs: 1)
        let name = try #require(VirtualMachineName("web"))
        let uuid = UniqueIdentifier(high: 5, low: 5)
        scene.apply(
            .createMachine(MachineDefinition(name: name, uuid: uuid, configuration: "", requirements: requirements, preferredServers: [])))
        let web = try #require(scene.facts.withLock { $0.state.machine(named: name)?.id })
        scene.apply(.startMachine(web))
        var load = MachineLoad()
        load.waitsForProcessors = true
        scene.facts.withLock { [load] in $0.loads = [web: load] }
        let duty = scene.duty()

        scene.facts.withLock { $0.master = AlertScene.beta }
        await duty.measure()
        scene.facts.withLock { $0.master = AlertScene.alpha }
        for _ in 0..<10 { await duty.measure() }
        await scene.pass(2, duty)
        await scene.pass(15, scene.duty())

        #expect(scene.facts.withLock { $0.measurements } == 10)
        #expect(try scene.received().compactMap(\.alerts) == [["open alert-cpus-wait"]])
    }

    @Test("the subject and the text begin with the machines that are down, and a long reason does not push the advice out")
    func beginsWithWorstAlert() async throws {
        let scene: AlertScene = try AlertScene()
        scene.useBothChannels()
        let reason: Message = .foreign(String(repeating: "Xen refuses. ", count: 75))
        let fates: [Message] = [
            .alertMachineFates(moved: Message.alertNames(names: ["web"])),
            .alertMachineFates(
                stuck: Message.alertNames(names: ["db", "lab", "pacs"], rest: 2), reasons: [reason],
                stranded: Message.alertNames(names: ["old"]),
                server: "s1"),
        ]
        let causes: [AlertCause] = fates.enumerated().map { number, effects in
            AlertCause("server/\(number)", .critical, .alertServerFenced(server: "s\(number)", cause: "lease-ended", effects: effects))
        }
        scene.apply(.alerts(.report(present: causes, gone: [])), by: .server(AlertScene.alpha))

        for channel in AlertChannel.allCases { await scene.duty().deliver(by: channel) }
        let received: [AlertScene.Received] = try scene.received()

        let title: String = "db, lab and 3 more cannot restart. Server s1 was fenced"
        #expect(received.first?.subject == "[ovm clinic] CRITICAL: \(title) (and 1 more)")
        #expect(received.map { $0.text.trimmingPrefix("[ovm clinic] ").hasPrefix("CRITICAL: \(title) (Alert 2,") } == [true, true])
        #expect(received.allSatisfy { $0.text.contains("`ovm server declare-dead s1`") })
        #expect(received.last?.titles == ["Server s0 was fenced", title])
        #expect(scene.table.all.allSatisfy { $0.unsent.isEmpty })
    }

    @Test("a new master continues the hold time of a loss, unless the pool had no master for long", arguments: [3, 15])
    func continuesHoldTime(election: Int) async throws {
        let scene = try AlertScene()
        let duty = scene.duty()
        scene.facts.withLock { $0.master = AlertScene.beta }
        scene.reachBeta(false)
        await scene.pass(17, duty)

        scene.facts.withLock { $0.hasMaster = false }
        await scene.pass(election, duty)
        scene.facts.withLock { $0.master = AlertScene.alpha }
        scene.facts.withLock { $0.hasMaster = true }
        await scene.pass(1, duty)

        #expect(scene.table.open.count == (election == 3 ? 1 : 0))
    }

    @Test("an alert that grows each second is sent once a minute, and at once when it gets more severe")
    func pacesGrowth() async throws {
        let scene = try AlertScene()
        let duty = scene.duty()
        scene.useBothChannels()
        var sentAt: [Int] = []

        for second in 1...70 {
            let cause = AlertCause("crashes", second < 65 ? .warning : .critical, .foreign("crash"), extent: second)
            scene.facts.withLock { $0.seconds += 1 }
            scene.apply(.alerts(.report(present: [cause], gone: [])), by: .server(AlertScene.alpha))
            await duty.deliver(by: .mail)
            if try !scene.received().isEmpty { sentAt.append(second) }
        }

        #expect(sentAt == [1, 61, 65])
    }

    @Test("a failed channel is visible, is reported by the other channel, and catches up")
    func retries() async throws {
        let scene = try AlertScene()
        let duty = scene.duty()
        scene.useBothChannels()
        try Data().write(to: URL(filePath: "\(scene.folder)/broken"))
        scene.reachBeta(false)

        await scene.pass(100, duty)
        let (failures, mails) = (scene.table.failures, try scene.received())
        try FileManager.default.removeItem(atPath: "\(scene.folder)/broken")
        await scene.pass(30, duty)
        let duringPause = try scene.received()
        await scene.pass(300, duty)

        #expect(failures == [.webhook: .alertSendRefused(server: "alpha", channel: AlertChannel.webhook, detail: "HTTP status 500")])
        #expect(mails.map(\.channel) == ["mail", "mail"] && duringPause.isEmpty)
        #expect(
            try scene.received().compactMap(\.alerts) == [
                ["open alert-server-unreachable", "open alert-delivery-fails"], ["resolved alert-delivery-fails"],
            ])
        #expect(scene.table.failures.isEmpty)
    }

    @Test("a delivery that has not reached the log is repeated by a new master only")
    func deliversAtLeastOnce() async throws {
        let scene = try AlertScene()
        let duty = scene.duty()
        scene.reachBeta(false)
        await scene.pass(30, duty)
        scene.useBothChannels()

        scene.facts.withLock { $0.losesWrites = true }
        await scene.pass(10, duty)
        let first = try scene.received()
        scene.facts.withLock { $0.losesWrites = false }
        await scene.pass(10, scene.duty())

        #expect(first.count == 2)
        #expect(try scene.received().count == 2)
    }

    @Test("a server without a majority sends one alert and its end, however often its agent restarts")
    func sendsOwnAlert() async throws {
        let scene = try AlertScene()
        scene.useBothChannels()
        scene.facts.withLock { $0.hasMaster = false }

        await scene.pass(15, scene.duty())
        let early = try scene.received()
        for _ in 0..<3 { await scene.pass(60, scene.duty()) }
        let (opened, own) = (try scene.received(), await scene.duty().ownAlert())
        scene.facts.withLock { $0.hasMaster = true }
        for _ in 0..<3 { await scene.pass(60, scene.duty()) }

        #expect(early.isEmpty && own?.cause.message == .alertNoMaster(server: "alpha", frozen: false))
        #expect(opened.map(\.alerts) == [nil, ["open alert-no-master"]])
        #expect(try scene.received().map(\.alerts) == [nil, ["resolved alert-no-master"]])
        #expect(await scene.duty().ownAlert() == nil)
    }

    @Test("many large alerts with hostile texts all arrive, and add no header")
    func survivesHostileTexts() async throws {
        let scene = try AlertScene()
        scene.useBothChannels()
        let text =
            "x\r\nBcc: thief@example.org\r\n.\r\n<!channel> \u{D4E}<!here> [a](https://b.example) \u{e4}\u{2028}"
            + String(repeating: "\"", count: 2_000)
        let causes = (0..<25).map { AlertCause("hostile/\($0)", .critical, .foreign(text)) }
        scene.apply(.alerts(.report(present: causes, gone: [])), by: .server(AlertScene.alpha))

        await scene.pass(8, scene.duty())
        let received = try scene.received()

        #expect(received.compactMap(\.alerts).joined().count == 25 && received.count < 12)
        for mail in received where mail.channel == "mail" { #expect(mail.headers?.count == 9 && mail.to == ["ops@example.org"]) }
        for post in received where post.channel == "webhook" {
            #expect(!post.text.utf8.contains(UInt8(ascii: "<")) && !post.text.contains("]("))
        }
    }
}
