package import PoolModel

/// Finds the causes of alerts in the pool's state. That can take a tenth of a second in a large pool, so it never runs on the event loop.
///
/// A new kind of alert is a message, and a function here that returns its findings.
package struct AlertCauses {
    /// The end of a certificate that is not in the state is announced so many days ahead.
    private static let serverCertificateDays: Int64 = 30
    private static let authorityDays: Int64 = 90
    /// The percentages of used space at which a repository's alerts begin, and below which they end.
    private static let nearlyFull = (begin: 90, end: 87)
    private static let full = (begin: 98, end: 96)
    /// A server that is down by plan, or that has just joined, gets this time.
    private static let plannedAbsence = Duration.seconds(30 * 60)
    private static let failedRebootLifetime = Duration.seconds(24 * 3_600)
    private static let fenceMemory = Duration.seconds(10)
    private static let protectionMemory = Duration.seconds(600)
    private static let mostNames = 8

    private let state: PoolState
    private let time: PoolTime
    private let recentFences: [PoolEvent]

    /// - Parameter time: the present time. The pool's own time stands still while nothing changes.
    package init(_ state: PoolState, at time: PoolTime) {
        (self.state, self.time) = (state, time)
        recentFences = state.events.newest { $0.time + Self.fenceMemory > time }.filter { $0.kind == PoolEventKind.serverFenced.rawValue }
    }

    /// The findings of the master, in a fixed order.
    ///
    /// - Parameters:
    ///   - lackOfRoom: the message of a recent check for room for one failure. Nil if there was room.
    ///   - authorityEnd: the end of the certificate of the pool's authority.
    package func ofPool(lackOfRoom: Message?, authorityEnd: PoolTime) -> [AlertFinding] {
        let servers = state.activeServers.compactMap(finding)
        let others = [
            machinesDown, room(lackOfRoom), failedReboot, webCertificate, authority(ending: authorityEnd), secrets, state.addressFinding,
        ]
        let backups = state.backupFindings(at: time) + [Self.failedRestoreTests(in: state)].compactMap(\.self)
        let protection = leases + crashes + [freezes, endedProtection].compactMap(\.self)
        return servers + protection + repositories + deliveries + backups + others.compactMap(\.self)
    }

    /// The findings that only a server itself can make.
    ///
    /// - Parameter crashes: the number of recent crashes of its agent.
    package func of(_ server: ServerID, certificateEnd: PoolTime, crashes: Int = 0) -> [AlertFinding] {
        guard let name = state.servers[server]?.name else { return [] }
        var findings: [AlertFinding] = []
        let days = days(until: certificateEnd)
        if days <= Self.serverCertificateDays {
            let message = Message.alertServerCertificateEnds(server: name, days: days)
            findings.append(
                AlertFinding(Self.subject(ofCertificate: server), days > 0 ? .warning : .critical, message, hold: .seconds(120)))
        }
        if crashes > 0 {
            let message = Message.alertAgentCrashed(server: name, count: crashes)
            findings.append(AlertFinding(Self.subject(ofCrashes: server), .warning, message, extent: crashes, hold: .zero))
        }
        return findings
    }

    /// The alerts that this server opens and ends: its own ones, and as the master all that belong to no other server.
    package func alerts(watchedBy server: ServerID, isMaster: Bool) -> [Alert] {
        guard isMaster else { return state.alerts.all.filter { Self.ownSubjects(of: server).contains($0.cause.subject) } }
        let foreign = Set(state.activeServers.filter { $0.id != server }.flatMap { Self.ownSubjects(of: $0.id) })
        return state.alerts.all.filter { !foreign.contains($0.cause.subject) }
    }

    private static func ownSubjects(of server: ServerID) -> [String] { [subject(ofCertificate: server), subject(ofCrashes: server)] }
    private static func subject(ofCertificate server: ServerID) -> String { "server-certificate/\(server)" }
    private static func subject(ofCrashes server: ServerID) -> String { "agent-crash/\(server)" }

    // MARK: Servers

    private func isUp(_ server: Server) -> Bool { server.isSessionOpen && server.isReachable }

    /// All the troubles of one server share one subject. The hold times outlast a fence with the normal lease, so a power cut is one message.
    private func finding(of server: Server) -> AlertFinding? {
        let (subject, name) = ("server/\(server.id)", server.name)
        guard !isUp(server) else { return recentFence(of: server).map { AlertFinding(subject, .critical, $0, hold: .zero) } }
        if server.death != nil { return AlertFinding(subject, .warning, .alertServerDead(server: name), hold: .seconds(20)) }
        let isGoingDown = server.maintenance.isGoingDown || server.lease.fence?.cause == .shutDown
        if let fence = server.lease.fence, !isGoingDown || fence.cause == .storageLost {
            let message = Message.alertServerFenced(server: name, cause: fence.cause.rawValue, machines: fence.ended.count)
            return AlertFinding(subject, .critical, message, hold: .zero)
        }
        if let reason = server.blockedReason, server.isReachable {
            return AlertFinding(subject, .critical, .alertAgentBlocked(server: name, reason: reason), hold: .seconds(60))
        }
        let hasMachines = !state.machines(on: server.id).isEmpty
        let isPlanned = isGoingDown || server.session == .none || server.isInMaintenance && !hasMachines
        // An upgrade of the agent releases the session for a moment.
        let hold: Duration = isPlanned ? Self.plannedAbsence : .seconds(server.isSessionOpen ? 20 : 60)
        if server.lease.renewal == .storage { return AlertFinding(subject, .warning, .alertAgentDown(server: name), hold: hold) }
        let message: Message = server.isSessionOpen ? .alertServerUnreachable(server: name) : .alertAgentStopped(server: name)
        return AlertFinding(subject, hasMachines ? .critical : .warning, message, hold: hold)
    }

    /// A fenced server can be back before anybody has looked at the state. Only its event is left then.
    private func recentFence(of server: Server) -> Message? {
        let event = recentFences.first { $0.object == server.name.text }
        guard let event, event.message["cause"] != .text(FenceCause.shutDown.rawValue) else { return nil }
        return .alertServerWasFenced(server: server.name, event: event.message)
    }

    /// A fault of the storage hits all servers at once, so each way has one alert for all of them.
    private var leases: [AlertFinding] {
        guard let slots = state.leaseTerms?.slots else { return [] }
        func names(renewingBy way: LeaseRenewal) -> [ServerName] {
            state.activeServers.filter { server in
                isUp(server) && !server.maintenance.isGoingDown && server.lease.renewal == way
                    && (slots.isSeen(in: server.facts) || !state.protectedMachines(on: server.id).isEmpty)
            }.map(\.name).sorted()
        }
        return [LeaseRenewal.master, .storage, .otherStorage].compactMap { way in
            let all = names(renewingBy: way)
            guard !all.isEmpty else { return nil }
            let (shown, rest) = (Array(all.prefix(Self.mostNames)), max(0, all.count - Self.mostNames))
            if way == .otherStorage {
                let message = Message.alertLeaseOnOtherStorage(servers: shown, rest: rest, path: slots.path)
                return AlertFinding("lease/\(way.rawValue)", .critical, message, extent: all.count, hold: .seconds(10))
            }
            let message: Message =
                way == .master
                ? .alertLeaseWithoutStorage(count: all.count, servers: shown, rest: rest)
                : .alertLeaseWithoutMaster(count: all.count, servers: shown, rest: rest)
            return AlertFinding("lease/\(way.rawValue)", .warning, message, extent: all.count, hold: .seconds(20))
        }
    }

    /// A freeze is usually over when a master learns of it. Only its event is left then.
    private var freezes: AlertFinding? {
        let recent = objects(of: .serverFrozen, within: Self.fenceMemory)
        let names = state.activeServers.filter { server in
            recent.contains(server.name.text) || isUp(server) && server.lease.holder.isFrozen && server.lease.order == nil
        }.map(\.name).sorted()
        guard !names.isEmpty else { return nil }
        let message = Message.alertMachinesFrozen(servers: Array(names.prefix(Self.mostNames)), rest: max(0, names.count - Self.mostNames))
        return AlertFinding("lease/frozen", .critical, message, extent: names.count, hold: .zero)
    }

    private func objects(of kind: PoolEventKind, within age: Duration) -> Set<String> {
        Set(state.events.newest { $0.time + age > time }.filter { $0.kind == kind.rawValue }.map(\.object))
    }

    // MARK: Machines

    /// The operator may want the new state, so the alert ends by itself.
    private var endedProtection: AlertFinding? {
        let names = objects(of: .machineUnprotected, within: Self.protectionMemory).compactMap { VirtualMachineName($0) }.sorted()
        let machines = names.compactMap { state.machine(named: $0) }.filter { $0.placement?.protection == .off && $0.protection != .off }
        guard state.settings.availability.isOn, let first = machines.first else { return nil }
        let message = Message.alertProtectionEnded(
            vms: machines.prefix(Self.mostNames).map(\.name), rest: max(0, machines.count - Self.mostNames),
            reason: state.protection.obstacle(to: first))
        return AlertFinding("protection", .warning, message, extent: machines.count, hold: .seconds(10))
    }

    private var machinesDown: AlertFinding? {
        let stuck = state.machines.values.filter { machine in
            guard let awaited = machine.awaitedStart, machine.lastServer != nil,
                awaited.isFailover || awaited.isRestart || state.wouldProtect(machine)
            else { return false }
            // The next attempt must not interrupt the hold time.
            if awaited.isOverdue || !awaited.failures.isEmpty { return true }
            return machine.placement == nil && state.outlook(ofStarting: machine) == .impossible
        }.sorted { $0.name < $1.name }
        guard let first = stuck.first else { return nil }
        let message = Message.alertMachinesDown(
            count: stuck.count, vms: stuck.prefix(Self.mostNames).map(\.name), rest: max(0, stuck.count - Self.mostNames),
            reason: reason(ofStuck: first))
        return AlertFinding("machines", .critical, message, extent: stuck.count, hold: .seconds(20))
    }

    private func reason(ofStuck machine: VirtualMachine) -> Message {
        if let reason = state.blockedReason(toStarting: machine) { return reason }
        guard let awaited = machine.awaitedStart, !awaited.isOverdue, let failure = awaited.failures.last else { return machine.cause }
        return .startWillBeRetried(server: state.servers[failure.server]?.name.text ?? "\(failure.server)", cause: failure.cause)
    }

    /// A restart can be over before anybody has looked at the state, so the alert outlasts it.
    private var crashes: [AlertFinding] {
        func isDown(_ machine: VirtualMachine) -> Bool { machine.status == .error && machine.lastCrash?.epoch == machine.epoch }
        let crashed = state.machines.values.filter { $0.lastCrash?.isRecent(at: time) == true || isDown($0) }.sorted { $0.name < $1.name }
        guard let first = crashed.first else { return [] }
        let message = Message.alertGuestsCrashed(
            count: crashed.count, vms: crashed.prefix(Self.mostNames).map(\.name), rest: max(0, crashed.count - Self.mostNames),
            vm: first.name)
        let isCritical = crashed.contains { isDown($0) || $0.lastCrash?.repeats != 0 }
        return [AlertFinding("crashes", isCritical ? .critical : .warning, message, extent: crashed.count, hold: .zero)]
    }

    /// A pool that lacks a server has used its reserve. The alert of that server, or the operator's maintenance, explains this already.
    private func room(_ lack: Message?) -> AlertFinding? {
        guard let lack else { return nil }
        let isWhole = state.activeServers.allSatisfy { isUp($0) && !$0.isInMaintenance }
        return AlertFinding("room", .warning, .alertNoRoom(reason: lack), hold: isWhole ? .seconds(60) : nil)
    }

    // MARK: The pool

    private var repositories: [AlertFinding] {
        let open = state.alerts.open
        return state.repositories.values.sorted { $0.id < $1.id }.compactMap { repository in
            let subject = "repository/\(repository.id)"
            let known = open.first { $0.cause.subject == subject }?.cause.severity
            // A repository that no server sees has not become emptier.
            guard let used = state.space(of: repository)?.usedPercent else { return AlertFinding(subject, .warning, .empty, hold: nil) }
            if used >= (known == .critical ? Self.full.end : Self.full.begin) {
                return AlertFinding(subject, .critical, .alertRepositoryFull(repository: repository.name), hold: .seconds(10))
            }
            guard used >= (known == nil ? Self.nearlyFull.begin : Self.nearlyFull.end) else { return nil }
            return AlertFinding(subject, .warning, .alertRepositoryNearlyFull(repository: repository.name), hold: .seconds(60))
        }
    }

    /// The alert ends with the next rolling restart, or after a day.
    private var failedReboot: AlertFinding? {
        guard let task = state.tasks.values.filter({ $0.kind == .rebootPool }).max(by: { $0.id < $1.id }), task.state == .failed,
            let end = task.endedAt, time < end + Self.failedRebootLifetime
        else { return nil }
        return AlertFinding("reboot/\(task.id)", .warning, .alertRebootFailed(task: task.id, cause: task.cause), hold: .zero)
    }

    /// The other way carries this alert.
    private var deliveries: [AlertFinding] {
        AlertWay.allCases.compactMap { way in
            state.alerts.failures[way].map {
                AlertFinding("delivery/\(way.rawValue)", .warning, .alertDeliveryFails(way: way, cause: $0), hold: .seconds(60))
            }
        }
    }

    private var webCertificate: AlertFinding? {
        guard let certificate = state.authority.web, certificate.isNearEnd(at: time) else { return nil }
        let days = days(until: certificate.expiresAt)
        return AlertFinding("web-certificate", days > 0 ? .warning : .critical, .alertWebCertificateEnds(days: days), hold: .seconds(5))
    }

    private var secrets: AlertFinding? {
        let count = state.exposedSecrets.count
        return count == 0 ? nil : AlertFinding("secrets", .warning, .alertSecretsExposed(count: count), extent: count, hold: .zero)
    }

    private func authority(ending end: PoolTime) -> AlertFinding? {
        let days = days(until: end)
        guard days <= Self.authorityDays else { return nil }
        return AlertFinding("authority", days > 0 ? .warning : .critical, .alertAuthorityEnds(days: days), hold: .seconds(60))
    }

    /// Rounded up, so it is 0 only after the end.
    private func days(until end: PoolTime) -> Int64 { max(0, (end.milliseconds - time.milliseconds + 86_399_999) / 86_400_000) }
}
