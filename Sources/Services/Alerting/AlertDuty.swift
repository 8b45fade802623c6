import AgentCore
package import AgentPorts
import APIDocuments
import FoundationEssentials
package import Logging
import PoolMessages
package import PoolModel
package import PoolStateMachine
package import ServerEnvironment
import SystemBasics

/// Opens, ends and sends the pool's alerts while this server is the master, and its own alert while there is none.
///
/// It reads copies of the state and proposes commands, as a client does. Nothing of it runs on the agent's event loop.
package actor AlertDuty: AlertPort {
    /// The ends of the certificates that this server uses now.
    package typealias CertificateEnds = @Sendable () -> (server: PoolTime, authority: PoolTime)
    /// Collects the measurements of the last minute from all servers. It gets a view of the whole pool.
    package typealias Loads = @Sendable (PoolView) async -> [VirtualMachineID: MachineLoad]

    /// The state, as far as a delivery needs it.
    private struct Desk: Sendable {
        let table: AlertTable
        let pool: String
        let server: String
        let isMaster: Bool
        let hasFrozen: Bool
    }

    /// The deliveries by one channel.
    private struct Line {
        /// The settings to which the other values belong.
        var values: [String] = []
        var pause = Duration.zero
        var retry = MonotonicInstant.zero
        var recent = RecentLetters()
        /// A delivery that the log does not have yet. Only this report is repeated, not the message.
        var unreported: AlertCommand?
    }

    private static let pause = Duration.seconds(1)
    private static let roomInterval = Duration.seconds(15)
    /// A state of this age shows that the master, if there is one, has no majority.
    private static let mostAge = Duration.seconds(10)
    private static let sendTimeout = Duration.seconds(30)
    /// Clients wait 15 seconds for an answer.
    private static let testTimeout = Duration.seconds(8)
    static let retries = Duration.seconds(5)...Duration.seconds(300)

    private let server: ServerID
    private let pool: any PoolGateway
    private let clock: any ClockPort
    private let directory: DataDirectory
    private let certificates: CertificateEnds
    private let loads: Loads
    private let courier: AlertCourier
    private let log: Logger
    /// Tests have their own threads, so that they cannot delay an alert.
    private let threads = CallThreads(name: "ovm.alerts", most: 4, mostWaiting: 2)
    private let testThreads = CallThreads(name: "ovm.alerts", most: 4, mostWaiting: 2)

    private var watch = AlertWatch()
    private var loadWatch: LoadWatch = LoadWatch()
    /// The losses that this server saw when it last had a master.
    private var losses: (subjects: [String], seen: MonotonicInstant) = ([], .zero)
    private var room: (lack: Message?, checked: MonotonicInstant)?
    private var search: StartSearch?
    private var lostMajority: LostMajority
    private var lines: [AlertChannel: Line] = [:]

    package init(
        on server: ServerID, pool: any PoolGateway, clock: any ClockPort, directory: DataDirectory, courier: AlertCourier = AlertCourier(),
        log: Logger, loads: @escaping Loads, certificates: @escaping CertificateEnds
    ) {
        self.server = server
        self.pool = pool
        self.clock = clock
        self.directory = directory
        self.courier = courier
        self.log = log
        self.loads = loads
        self.certificates = certificates
        do {
            let bytes = try directory.read(Self.file(in: directory), limit: 4_096)
            lostMajority = LostMajority(try APIJSON.decode([LostMajority.Record].self, from: Data(bytes)).first)
        } catch {
            // Without the file, the alert is sent once more at worst.
            lostMajority = LostMajority(nil)
        }
    }

    /// Works until the task is cancelled. Each channel has its own task, so a mail server that hangs delays no webhook.
    package func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await Self.repeating(rest: 20) { await self.review() } }
            group.addTask { while await Cadence.wait(LoadWatch.interval) { await self.measure() } }
            for channel in AlertChannel.allCases { group.addTask { await Self.repeating(rest: 0) { await self.deliver(by: channel) } } }
        }
    }

    /// - Parameter rest: the pause is at least so many times as long as the work, up to 3 seconds. That spares the processors of a large pool.
    private static func repeating(rest: Int, _ work: () async -> Void) async {
        var worked = Duration.zero
        while await Cadence.wait(max(pause, min(worked * rest, .seconds(3)))) {
            worked = await ContinuousClock().measure(work)
        }
    }

    // MARK: Opening and ending

    /// Counts one minute of the machines' load, and has the pool note the space of its repositories once a day.
    func measure() async {
        let read = await pool.read(.stale) { state, context -> PoolState? in context.mastership.isMaster ? state : nil }
        guard case .value(let state?, _) = read, state.watchesLoad else { return }
        let measured: [VirtualMachineID: MachineLoad] = await loads(PoolView(state, seenBy: .everything))
        loadWatch.add(measured, in: state, at: clock.now().wall)
        if state.isSpaceNoteDue(at: clock.now().wall) { _ = await propose(.noteSpace) }
    }

    /// Compares the causes with the list once.
    func review() async {
        let server = server
        let now = clock.now()
        let ends = certificates()
        let crashes = CrashRecord.recentCrashes(in: directory.crashFile)
        let recent = room.flatMap { now.monotonic - $0.checked < Self.roomInterval ? $0 : nil }
        let read = await pool.read(.stale) { [loadWatch, former = search] state, context in
            // Without a master, the state shows this server's own view, which changes at the same index.
            let isSettled: Bool = context.mastership.master != nil && context.age ?? Self.mostAge < Self.mostAge
            let search: StartSearch? = isSettled && context.voters.contains(server) ? StartSearch(state, after: former) : nil
            let (causes, isMaster) = (AlertCauses(state, at: now.wall, search: search), context.mastership.isMaster)
            let room = isMaster ? recent ?? (state.roomForOneFailure().message, now.monotonic) : nil
            var findings: [AlertFinding] = causes.of(server, certificateEnd: ends.server, crashes: crashes)
            if isMaster { findings += causes.ofPool(lackOfRoom: room?.lack, authorityEnd: ends.authority) + loadWatch.findings(in: state) }
            let losses: [String] = !isMaster && context.voters.contains(server) ? causes.subjectsOfLosses : []
            return (
                losses: losses, findings: findings, alerts: causes.alerts(watchedBy: server, isMaster: isMaster), room: room,
                channels: state.alerts.settings.channels, search: search, hasMaster: isSettled
            )
        }
        guard case .value(let seen, let context) = read, !context.isStopping else { return }
        room = seen.room
        search = seen.search
        // Another master counts the minutes now. During an election the counts stay.
        if let master: ServerID = context.mastership.master, master != server { loadWatch = LoadWatch() }
        let hasMaster: Bool = seen.hasMaster
        changeOwnAlert { $0.follow(hasMaster: hasMaster, channels: seen.channels, at: now) }
        if hasMaster { losses = (subjects: seen.losses, seen: now.monotonic) }
        // The hold times outlast an election. After a longer time without a master, the causes may be gone.
        let foreseen = now.monotonic - losses.seen < Self.mostAge ? losses.subjects : []
        let report = watch.report(seen.findings, beside: seen.alerts, foreseen: foreseen, at: now.monotonic, time: now.wall)
        guard hasMaster, let report, await propose(report), case .report(let present, _) = report else { return }
        for cause in present
        where cause.severity != .advice && !seen.alerts.contains(where: { $0.isOpen && $0.cause.subject == cause.subject }) {
            log.warning("\(AlertLetter.line(cause.explained.words, bytes: 2_000))")
        }
    }

    private func propose(_ command: AlertCommand) async -> Bool {
        let written = await pool.write(.alerts(command), principal: .server(server), reason: "", idempotency: nil, expected: nil)
        if case .outcome(.done, _) = written.answer { return true }
        return false
    }

    private static func file(in directory: DataDirectory) -> String { "\(directory.path)/lost-majority.json" }

    private func changeOwnAlert(_ change: (inout LostMajority) -> Void) {
        let former = lostMajority.record
        change(&lostMajority)
        guard lostMajority.record != former else { return }
        do {
            try directory.write(try APIJSON.bytes(of: [lostMajority.record].compactMap(\.self)), to: Self.file(in: directory))
        } catch {
            log.warning("The agent cannot write \(Self.file(in: directory)). After a restart it may repeat its alert about the majority.")
        }
    }

    // MARK: Sending

    private func desk() async -> Desk? {
        let read = await pool.read(.stale) { [server] state, context in
            Desk(
                table: state.alerts, pool: state.pool?.name ?? "", server: state.servers[server]?.name.text ?? server.description,
                isMaster: context.actsAsMaster(in: state), hasFrozen: state.hasUnreportedFreeze)
        }
        guard case .value(let desk, _) = read else { return nil }
        if desk.hasFrozen { changeOwnAlert { $0.noteFreeze() } }
        return desk
    }

    /// Nil on a witness, if the channel needs a secret.
    private func opened(_ settings: AlertSettings, for channel: AlertChannel) -> AlertSettings? {
        if let all = pool.secrets.opened(settings) { return all }
        let secret: String = channel == .mail ? settings.mailPassword : settings.webhook
        return secret.isEmpty ? settings : nil
    }

    /// Sends one letter by this channel, if one is due. The log learns of a delivery only afterwards, so a new master may repeat it.
    func deliver(by channel: AlertChannel) async {
        guard let desk = await desk(), let settings = opened(desk.table.settings, for: channel) else { return }
        // Only this task uses the line of its channel.
        var line =
            lines[channel].flatMap { $0.values == settings.values(of: channel) ? $0 : nil } ?? Line(values: settings.values(of: channel))
        defer { lines[channel] = line }
        if desk.isMaster, let report = line.unreported {
            if await propose(report) { line.unreported = nil }
            return
        }
        line.unreported = nil
        let own = lostMajority.alert(of: desk.server, channels: settings.channels).flatMap { $0.unsent.contains(channel) ? $0 : nil }
        let waiting = (own.map { [$0] } ?? []) + (desk.isMaster ? desk.table.unsent(by: channel) : [])
        let now = clock.now().monotonic
        let recent = line.recent
        guard now >= line.retry, own != nil || waiting.contains(where: { recent.isDue($0, at: now) }) else { return }
        let letter = AlertLetter(pool: desk.pool, server: desk.server, fitting: waiting)
        let delivery = await courier.send(letter, by: channel, settings, at: clock.now().wall, within: Self.sendTimeout, on: threads)
        guard !Task.isCancelled else { return }
        if let failure = delivery.failure, line.pause == .zero { log.error("\(failure.words)") }
        line.pause = delivery.isSent ? .zero : min(max(line.pause * 2, Self.retries.lowerBound), Self.retries.upperBound)
        line.retry = clock.now().monotonic + line.pause
        if delivery.isSent { line.recent.note(letter.alerts, at: now) }
        if delivery.isSent, let own { changeOwnAlert { $0.noteSent(own, by: channel) } }
        let through = delivery.isSent ? letter.alerts.last?.revision ?? 0 : 0
        guard desk.isMaster, through > 0 || delivery.failure != desk.table.failures[channel] else { return }
        let report = AlertCommand.delivered(channel, through: through, failure: delivery.failure)
        if await !propose(report) { line.unreported = report }
    }

    // MARK: The query port

    package func test() async -> [(channel: AlertChannel, failure: Message?)] {
        guard let desk = await desk() else { return [] }
        let letter = AlertLetter(pool: desk.pool, server: desk.server, fitting: [])
        guard let settings = pool.secrets.opened(desk.table.settings) else {
            return desk.table.settings.channels.map { ($0, .witnessLacksKeys) }
        }
        let time = clock.now().wall
        var results: [AlertChannel: AlertDelivery] = [:]
        await withTaskGroup(of: (AlertChannel, AlertDelivery).self) { group in
            for channel in settings.channels {
                group.addTask { [courier, testThreads] in
                    (channel, await courier.send(letter, by: channel, settings, at: time, within: Self.testTimeout, on: testThreads))
                }
            }
            for await (channel, delivery) in group { results[channel] = delivery }
        }
        // An operator has just repaired the channel, so the waiting alerts need not wait for the end of a long pause.
        for (channel, delivery) in results where delivery.isSent { lines[channel]?.retry = .zero }
        for (channel, delivery) in results where delivery.failure == nil && desk.isMaster && desk.table.failures[channel] != nil {
            _ = await propose(.delivered(channel, through: 0, failure: nil))
        }
        return settings.channels.map { ($0, results[$0]?.failure) }
    }

    package func ownAlert() async -> Alert? {
        guard lostMajority.record != nil, let desk = await desk() else { return nil }
        return lostMajority.alert(of: desk.server, channels: desk.table.settings.channels)
    }
}
