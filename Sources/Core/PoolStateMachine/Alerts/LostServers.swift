import MachineLifecycle
import PoolModel

/// The servers that are down, each with the fate of its machines and of its local repositories.
struct LostServers {
    /// A server that is down by plan, or that has just joined, gets this time.
    private static let plannedAbsence = Duration.seconds(30 * 60)
    /// The time for a boot after a fence that the alert of a repository names. A longer absence is a fault of its own.
    private static let returnTime = Duration.seconds(10 * 60)

    private(set) var findings: [AlertFinding] = []
    /// The machines whose troubles these findings explain. A machine that runs again is not among them.
    private(set) var machines: Set<VirtualMachineID> = []

    private let state: PoolState
    private let starts: StuckStarts
    /// These have their own alerts.
    private let storage: LostRepositories
    /// The master reports the end of the renewals only after a whole lease. So these servers may be dead, although they seem to renew.
    private let justLost: Set<String>
    /// The forecasts search a server for at most so many machines, because each voter repeats that in each review.
    private var searchesLeft: Int = 256

    init(_ state: PoolState, _ starts: StuckStarts, _ storage: LostRepositories, fences: [PoolEvent], at time: PoolTime) {
        self.state = state
        self.starts = starts
        self.storage = storage
        let lease = Duration.milliseconds(state.leaseTerms?.leaseMilliseconds ?? 0)
        justLost = Set(state.events(of: .serverLost, within: lease + .seconds(5), before: time).map(\.object))
        for server in state.activeServers {
            if !server.isUp {
                review(server, at: time)
            } else if let event = fences.first(where: { $0.object == server.name.text }),
                event.message["cause"] != .text(FenceCause.shutDown.rawValue)
            {
                if storage.fencedServers.contains(server.id), event.message["cause"] == .text(FenceCause.storageLost.rawValue) { continue }
                // A fenced server can be back before anybody has looked at the state. Only its event is left then.
                let subject = "server/\(server.id)"
                findings.append(
                    AlertFinding(
                        subject, .critical, .alertServerWasFenced(server: server.name, event: event.message),
                        object: AlertObject(.server, server.name.text), machines: state.alerts.listed(subject)?.machines ?? [], hold: .zero)
                )
            }
        }
    }

    private mutating func review(_ server: Server, at time: PoolTime) {
        let mayBeOff: Bool = server.blockedReason == nil && !server.mustJoinAgain && !isAlive(server)
        let forecast: FenceForecast? = mayBeOff ? FenceForecast(for: server, state, at: time) : nil
        let fates: MachineFates = MachineFates(of: server, state, starts, forecast: forecast, searchesLeft: &searchesLeft)
        let suffering: [VirtualMachineID] = fates.bound.numbers + fates.stuck.numbers
        let local = state.repositories.values.filter {
            storage.unreachable.contains($0.id) && server.sees($0.place.identity) && !storage.repositories.contains($0.id)
        }
        let effects: Message = fates.message(repositories: Message.naming(local.map(\.name.text).sorted()))
        let fault = fault(of: server, hasMachines: !fates.bound.isEmpty, effects)
        // A machine that is down must not wait for the end of a planned absence.
        if fault.hold < Self.plannedAbsence { machines.formUnion(suffering) }
        let isOfStorage = server.lease.fence?.cause == .storageLost && storage.fencedServers.contains(server.id)
        let isSymptom = isOfStorage && suffering.isEmpty
        let affected = Set(fates.freed.map { $0.machine.id } + suffering)
        findings.append(
            AlertFinding(
                "server/\(server.id)", fates.stuck.isEmpty ? fault.severity : .critical, fault.message,
                extent: 1 + fates.countOfFailures + local.count, object: AlertObject(.server, server.name.text), machines: Array(affected),
                hold: isSymptom ? Self.returnTime : fault.hold))
    }

    /// Whether a server that is down still renews its lease. Its machines run then, and nobody may declare it dead.
    private func isAlive(_ server: Server) -> Bool {
        server.lease.fence == nil && (server.lease.renewal == .storage || server.isSessionOpen && isHalted(server))
    }

    /// The hold times outlast a fence with the normal lease, so a power cut is one message.
    private func fault(of server: Server, hasMachines: Bool, _ effects: Message) -> (
        severity: AlertSeverity, message: Message, hold: Duration
    ) {
        let name = server.name
        let usual: AlertSeverity = hasMachines ? .critical : .warning
        if server.mustJoinAgain {
            let advice = server.death == nil ? state.directory[server.id].remedyOfSilence : Message.excludedByRecovery(server: name)
            return (usual, .alertServerExcluded(server: name, effects: effects, advice: advice), .seconds(10))
        }
        if let reason = server.blockedReason {
            return (.critical, .alertAgentBlocked(server: name, effects: effects, reason: reason), .seconds(20))
        }
        if server.death != nil { return (.warning, .alertServerDead(server: name, effects: effects), .seconds(20)) }
        let isGoingDown = server.maintenance.isGoingDown || server.lease.fence?.cause == .shutDown
        if let fence = server.lease.fence, !isGoingDown || fence.cause == .storageLost {
            return (.critical, .alertServerFenced(server: name, cause: fence.cause.rawValue, effects: effects), .zero)
        }
        let isPlanned = isGoingDown || server.session == .none || server.isInMaintenance && !hasMachines
        // An upgrade of the agent releases the session for a moment.
        let hold: Duration = isPlanned ? Self.plannedAbsence : .seconds(server.isSessionOpen ? 20 : 60)
        if server.lease.renewal == .storage { return (.warning, .alertAgentDown(server: name), hold) }
        guard server.isSessionOpen else { return (usual, .alertAgentStopped(server: name, effects: effects), hold) }
        if isHalted(server) { return (usual, .alertAgentHalted(server: name, effects: effects), hold) }
        return (usual, .alertServerUnreachable(server: name, effects: effects), hold)
    }

    /// Whether an unreachable server still asks the master for its lease.
    private func isHalted(_ server: Server) -> Bool {
        guard server.lease.holder.state == .ready, !justLost.contains(server.name.text) else { return false }
        return server.lease.renewal == .both || server.lease.renewal == .master
    }
}
