import AgentCore
import DequeModule
import Leases
import PoolModel
import SimulatedHost

/// The process `ovm lease-holder` on one boot of a server. It runs the real `LeaseHolder`, and can stall or die between any two effects.
final class SimulatedHolder {
    private unowned let leases: SimulatedLeases
    private let server: SimulatedServer
    private let boot: UniqueIdentifier
    /// Nil while the process does not run.
    private var core: LeaseHolder?
    /// Counts the starts and the ends of the process. Events of a former process are ignored.
    private var life = 0
    private var saved = HolderMemory()
    /// Each input with the run of the agent that it connects, if it does that.
    private var inputs: Deque<(input: HolderInput, agent: Int?)> = []
    private var effects: Deque<HolderEffect> = []
    private var connectedAgent: Int?
    /// The process does nothing before this instant.
    private var busyUntil: Int64 = 0
    private var resumesAt: Int64?
    private var tickAt: Int64?
    private(set) var status: HolderStatus?
    /// The instant at which the last answer of a master came.
    private(set) var answeredAt: Int64?

    private var pool: PoolSimulation { leases.pool }
    var isRunning: Bool { core != nil }

    /// The time on the socket between agent and holder, in nanoseconds. It is constant, because the socket keeps the order.
    static let latency: Int64 = 100_000

    init(on server: SimulatedServer, _ leases: SimulatedLeases) {
        self.server = server
        self.leases = leases
        boot = leases.bootShown(by: server)
    }

    // MARK: The process

    func start() {
        guard core == nil else { return }
        life += 1
        core = LeaseHolder(boot: boot, memory: saved)
        give(.tick)
        readHost()
        connectAgent()
    }

    func end() {
        life += 1
        core = nil
        inputs = []
        effects = []
        connectedAgent = nil
        resumesAt = nil
        tickAt = nil
    }

    /// Kills the process. systemd starts it again.
    func kill(for nanoseconds: Int64) {
        guard isRunning else { return }
        pool.report.counts.killedHolders += 1
        restart(after: nanoseconds)
    }

    private func restart(after nanoseconds: Int64) {
        end()
        later(after: nanoseconds) { $0.start() }
    }

    func stall(until instant: Int64) { busyUntil = max(busyUntil, instant) }

    func connectAgent() {
        let run = server.run
        later(after: Self.latency) { $0.give(.agentConnected, agent: run) }
    }

    func readHost() { give(.hostRead(hasWatchdog: true, hasGuestNetwork: !leases.paths.isCut(.guests, of: server.id))) }

    func give(_ input: HolderInput, agent: Int? = nil) {
        guard isRunning else { return }
        if case .command(let command) = input, case .answer = command.kind { answeredAt = pool.now }
        inputs.append((input, agent))
        if resumesAt == nil { work() }
    }

    private func later(after nanoseconds: Int64, _ action: @escaping (SimulatedHolder) -> Void) {
        let life = life
        leases.later(after: nanoseconds) { if self.life == life { action(self) } }
    }

    private func work() {
        // An effect may lead to an input, which then only waits in the queue.
        resumesAt = pool.now
        while isRunning, busyUntil <= pool.now {
            if let effect = effects.popFirst() {
                perform(effect)
            } else if let (input, agent) = inputs.popFirst() {
                connectedAgent = agent ?? connectedAgent
                effects += core?.step(input, at: time) ?? []
                setTick()
            } else {
                resumesAt = nil
                return
            }
            if !effects.isEmpty || !inputs.isEmpty { stumble() }
        }
        guard isRunning else { return }
        resumesAt = busyUntil
        later(after: busyUntil - pool.now) { $0.work() }
    }

    private func stumble() {
        if let length = leases.drawStall() { stall(until: pool.now + length) }
        guard !pool.isHealing, pool.random.happens(pool.settings.faults.leases.killMillionths) else { return }
        kill(for: pool.random.nanoseconds(50_000_000...1_000_000_000))
    }

    private func setTick() {
        guard let wait = core?.nextWake(at: time) else { return }
        let due = pool.now + trueLength(of: wait) + 1_000
        if let tickAt, tickAt <= due { return }
        tickAt = due
        later(after: due - pool.now) { holder in
            guard holder.tickAt == due else { return }
            holder.tickAt = nil
            holder.give(.tick)
        }
    }

    // MARK: Clocks

    var time: LeaseTime {
        let clocks = server.clock.time(at: pool.now)
        switch leases.mutation {
        case .driftAboveLimit: return LeaseTime(MonotonicInstant(nanoseconds: clocks.monotonic.nanoseconds / 3))
        case .wallClock: return LeaseTime(MonotonicInstant(nanoseconds: clocks.wall.milliseconds * 1_000_000))
        default: return LeaseTime(clocks.monotonic)
        }
    }

    /// The nanoseconds of true time in which the server's clock, and so Xen's watchdog, counts this duration.
    private func trueLength(of duration: Duration) -> Int64 {
        let length = duration.wholeNanoseconds
        return leases.mutation == .driftAboveLimit ? length * 3 : length - length * server.clock.drift / (1_000_000 + server.clock.drift)
    }

    // MARK: Effects

    private func perform(_ effect: HolderEffect) {
        switch effect {
        case .save(let memory): saved = memory
        case .call(let call):
            let answer = perform(call)
            stall(until: pool.now + pool.random.nanoseconds(20_000...300_000))
            if isRunning { inputs.prepend((.hostAnswered(answer), nil)) }
        case .beat(let beat, let place, let slot):
            let life = life
            leases.slots.write(beat, to: slot, at: place, from: server) { if self.life == life { self.give(.beatEnded($0)) } }
        case .appeal(let beat, let place, let slot):
            let life = life
            leases.slots.appeal(beat, to: slot, at: place, from: server) { if self.life == life { self.give(.appealEnded($0)) } }
        case .tell(var told):
            if leases.mutation == .cachedSlots { told.lastBeat = 0 }
            status = told
            if connectedAgent == server.run { leases.give(.holderReported(told), toAgentOf: server, after: Self.latency) }
        case .notice(.frozen): leases.frozen(server)
        case .notice(.thawed): leases.record(.thawed, on: server.id)
        case .notice: break
        case .exit: restart(after: 200_000_000)
        }
    }

    private func perform(_ call: HostCall) -> HostAnswer {
        let now = MonotonicInstant(nanoseconds: pool.now)
        pool.settle(server)
        defer { pool.settle(server) }
        switch call {
        case .setTimer(let timer, let seconds): return set(timer, to: .nanoseconds(trueLength(of: .seconds(seconds))), now)
        case .stopTimer(let timer): _ = server.host.setWatchdog(timer, to: .zero, now: now)
        case .listDomains: return .domains(server.host.domainReports.map { held($0) })
        case .crash(let number): server.host.crash(number, now: now)
        case .pause(let number):
            leases.checks.holderPauses(number, on: server, pool)
            return server.host.addPause(to: number, now: now) ? .done : .failed
        case .unpause(let number): return server.host.removePause(from: number, now: now) ? .done : .failed
        case .setBar(let isOn):
            server.host.setBar(isOn, now: now)
            leases.paths.changed(on: server)
        case .stopStorageJobs:
            pool.locks.programs[server.id] = nil
            leases.killAgent(of: server)
        case .findUnfinishedWrites: return .writes(leases.paths.unfinishedWrites(of: server))
        case .reboot: leases.reset(server)
        }
        return .done
    }

    private func held(_ report: DomainReport) -> HeldDomain {
        HeldDomain(
            domain: report.domain, uuid: report.uuid, canRun: canRun(report), hasPassthrough: server.host.hasPassthrough(report.domain))
    }

    /// Xen lists a guest that has ended or is suspended as not paused, unless it has a pause.
    private func canRun(_ domain: DomainReport) -> Bool { domain.state != .dying && server.host.pauseCount(of: domain.domain) == 0 }

    private func set(_ timer: UInt32, to length: Duration, _ now: MonotonicInstant) -> HostAnswer {
        guard leases.mutation != .noWatchdog else { return .done }
        while server.host.setWatchdog(timer, to: length, now: now) == nil {
            guard server.host.setWatchdog(0, to: length, now: now) != nil else { return .failed }
        }
        return .done
    }
}
