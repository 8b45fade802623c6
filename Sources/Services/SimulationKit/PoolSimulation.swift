import AgentCore
import PoolModel
package import PoolStateMachine
import RaftCore
import SimulatedHost
import WireFormat

/// Simulates a whole pool in one thread from one seed: the real agent core on simulated networks, disks, hypervisors and clients.
///
/// The same settings always give the same run. The run ends at the first violation.
package final class PoolSimulation {
    package let settings: SimulationSettings
    var random: SplitMix64
    var queue = EventQueue()
    /// True time in nanoseconds.
    package internal(set) var now: Int64 = 0
    var report: SimulationReport
    var servers: [ServerID: SimulatedServer] = [:]
    var network = SimulatedNetwork()
    var checks = PoolChecks()
    var clients = ClientLedger()
    var processors = MixedProcessors()
    var generations = GenerationChecks()
    /// Whether the faults are over and the simulation is repairing everything.
    var isHealing = false
    /// The bug that is injected on purpose; nil until the pool is founded.
    var plantedBug: PlantedBug?
    /// The paths of the saved states on storage that all servers share.
    var sharedSavedStates: Set<String> = []
    /// A planted bug: the saved state from which each machine last resumed.
    var formerSavedStates: [VirtualMachineID: SavedStateLocation] = [:]
    /// Domains that arrived at a server before the server began to receive them.
    var moving: [SimulatedMove: TravellingDomain] = [:]
    /// The files of the shared repository.
    var storage = SimulatedStorage()
    lazy var restores = RandomRestores(seed: settings.seed)
    private(set) lazy var backups = SimulatedBackups(self)
    lazy var networks = RandomNetworks(seed: settings.seed)
    lazy var passthrough = RandomPassthrough(seed: settings.seed)
    lazy var exports = RandomExports(seed: settings.seed)
    let coding = WireStateSnapshotCoding()
    let pool: PoolID
    private(set) lazy var mirrors = SimulatedMirrors(self)
    private(set) lazy var locks = LockContest(self)
    package private(set) lazy var leases = SimulatedLeases(self)
    private(set) lazy var snapshots = SimulatedSnapshots(self)

    /// The state of the real pool that a rehearsal copies. Such a simulation checks nothing.
    let original: PoolState?

    /// - Parameter original: with a state, the simulation begins without servers (see `PoolCopy`).
    package init(_ settings: SimulationSettings, copying original: PoolState? = nil) {
        precondition((1...7).contains(settings.servers), "a simulation has 1 to 7 servers at the beginning")
        self.settings = settings.adapted
        random = SplitMix64(seed: settings.seed)
        report = SimulationReport(seed: settings.seed)
        self.original = original
        pool = if let known = original?.pool?.pool { known } else { random.identifier() }
        if original == nil { found() }
    }

    /// Runs faults and work for the time in the settings, then repairs everything and checks that the pool recovers.
    package func run() -> SimulationReport {
        scheduleWork()
        if settings.protection == .pairs { FaultPair(pool: self).play() } else { advance(milliseconds: settings.seconds * 1_000) }
        if report.violations.isEmpty { recover() }
        report.simulatedNanoseconds = now
        report.finalDigest = WirePoolCoding().digest(of: ComparedState(checks.reference))
        return report
    }

    /// The report up to now.
    package var currentReport: SimulationReport { report }

    var inspector: AgentInspector { AgentInspector(pool: self) }
    var storageWorker: StorageWorker { StorageWorker(pool: self) }

    /// The servers by number.
    var serversInOrder: [SimulatedServer] { servers.values.sorted { $0.id < $1.id } }

    /// Advances simulated time. Stops early at a violation.
    package func advance(milliseconds: Int) {
        let end = now + Int64(milliseconds) * 1_000_000
        while report.violations.isEmpty, let next = queue.nextInstant, next <= end { happen() }
        if report.violations.isEmpty { now = end }
    }

    /// Advances time until a condition holds.
    ///
    /// - Returns: whether the condition held within the time limit.
    package func advance(until isReached: (PoolSimulation) -> Bool, milliseconds: Int) -> Bool {
        let end = now + Int64(milliseconds) * 1_000_000
        while report.violations.isEmpty, now < end {
            if isReached(self) { return true }
            advance(milliseconds: 20)
        }
        return isReached(self)
    }

    private func happen() {
        guard let (event, instant) = queue.removeFirst() else { return }
        now = max(now, instant)
        report.events += 1
        dispatch(event)
        if report.events % settings.fullCheckInterval == 0 { inspector.checkEverything() }
    }

    private func dispatch(_ event: SimulationEvent) {
        switch event {
        case .input(let id, let run, let input): give(input, to: id, run: run, event)
        case .timer(let id, let run, let instant): timerFired(id, run: run, at: instant, event)
        case .message(let message, let sender, let receiver): arrive(message, from: sender, at: receiver, event)
        case .diskWrite(let id, let run): diskWriteDone(id, run: run)
        case .diskRead(let id, let run, let first, let last): diskReadDone(id, run: run, from: first, through: last)
        case .hostRequest(let id, let boot, let run, let operation, let what):
            hostRequested(id, boot: boot, run: run, operation, what, event)
        case .hostWakes(let id, let instant): hostWakes(id, at: instant, event)
        case .hostReleases(let id, let boot): hostReleases(id, boot: boot, event)
        case .moveArrives(let travelling, let move, let id): moveArrives(travelling, move, at: id, event)
        case .moveAbandoned(let id, let boot, let operation): moveAbandoned(id, boot: boot, operation, event)
        case .hostCancels(let id, let boot, let run, let operation): hostCancels(id, boot: boot, run: run, operation, event)
        case .restart(let id): restart(id)
        case .replace(let id): replace(id)
        case .declareDead(let id): declareDead(id)
        case .crash(let id, let run): crash(id, run: run)
        case .storageStep(let id, let run, let attempt): storageWorker.storageStep(id, run: run, attempt, event)
        case .clientRequest: clientRequest()
        case .fault(let kind): fault(kind)
        case .healed(let cut): heal(cut)
        case .action(let action): action()
        }
    }

    // MARK: Agents

    private func give(_ input: AgentInput, to id: ServerID, run: Int, _ event: SimulationEvent) {
        guard let server = servers[id], server.run == run, server.isRunning, !isPaused(server, event) else { return }
        if case .peerUnreachable(let peer) = input {
            network.pendingNotices.remove(NetworkLink(sender: id, receiver: peer))
            // This report may have been overtaken by that of the next connection. The real network reports them in order.
            connect(id, peer, after: 10_000_000)
        }
        step(server, input)
    }

    private func timerFired(_ id: ServerID, run: Int, at instant: Int64, _ event: SimulationEvent) {
        guard let server = servers[id], server.run == run, server.timerAt == instant else { return }
        guard !isPaused(server, event) else { return }
        server.timerAt = nil
        step(server, .timePassed)
    }

    /// Postpones an event for a paused agent until the agent continues.
    func isPaused(_ server: SimulatedServer, _ event: SimulationEvent) -> Bool {
        guard server.pausedUntil > now else { return false }
        queue.add(event, at: server.pausedUntil)
        return true
    }

    /// Steps an agent, checks all invariants, and performs the agent's effects.
    func step(_ server: SimulatedServer, _ input: AgentInput) {
        guard server.isRunning else { return }
        let effects = server.step(input, at: server.clock.time(at: now))
        // The checks come first: answers among the effects are compared with the entries that this step committed.
        if original == nil { inspector.checkAfterStep(server) }
        perform(effects, of: server)
        reschedule(server)
        followUp()
    }

    private func followUp() {
        while !clients.later.isEmpty {
            switch clients.later.removeFirst() {
            case .useToken(let token, let secret, let id):
                if let member = servers[id] { useToken(token, secret: secret, through: member) }
            case .joined(let id, let number): joined(id, number: number)
            }
        }
    }

    func reschedule(_ server: SimulatedServer) {
        guard let deadline = server.nextDeadline() else { return }
        let due = max(server.clock.trueInstant(of: deadline), now + 1_000)
        if let timer = server.timerAt, timer <= due { return }
        server.timerAt = due
        queue.add(.timer(server.id, run: server.run, at: due), at: due)
    }

    func queueInput(_ input: AgentInput, for server: SimulatedServer, after nanoseconds: Int64) {
        queue.add(.input(server.id, run: server.run, input), at: now + nanoseconds)
    }

    func violated(_ sentence: String) {
        guard original == nil else { return }
        report.violations.append(SimulationViolation(event: report.events, nanoseconds: now, sentence: sentence))
    }
}
