package import PoolModel

/// Finds the causes of alerts in the pool's state. That can take a tenth of a second in a large pool, so it never runs on the event loop.
package struct AlertCauses {
    /// The end of a certificate that is not in the state is announced so many days ahead.
    private static let serverCertificateDays: Int64 = 30
    private static let authorityDays: Int64 = 90
    /// The percentages of used space at which a repository's alerts begin, and below which they end.
    private static let nearlyFull = (begin: 90, end: 87)
    private static let full = (begin: 98, end: 96)
    private static let failedRebootLifetime = Duration.seconds(24 * 3_600)

    private let state: PoolState
    private let time: PoolTime
    private let search: StartSearch?

    /// - Parameters:
    ///   - time: the present time. The pool's own time stands still while nothing changes.
    ///   - search: spares a new one if it belongs to this state.
    package init(_ state: PoolState, at time: PoolTime, search: StartSearch? = nil) {
        self.search = search
        self.state = state
        self.time = time
    }

    /// The findings of the master, in a fixed order.
    ///
    /// - Parameters:
    ///   - lackOfRoom: the message of a recent check for room for one failure. Nil if there was room.
    ///   - authorityEnd: the end of the certificate of the pool's authority.
    package func ofPool(lackOfRoom: Message?, authorityEnd: PoolTime) -> [AlertFinding] {
        let roots = AlertRoots(state, at: time, search: search)
        let others = [
            Self.failedRestoreTests(roots), room(lackOfRoom, roots), failedReboot, webCertificate, authority(ending: authorityEnd), secrets,
            clock, state.addressFinding, NewerDescriptions.finding(state), UserDiskPaths(state).finding,
        ]
        let parts: [[AlertFinding]] = [
            roots.servers.findings, roots.storage.findings, LeaseTroubles(roots, at: time).findings,
            MachineTroubles(roots: roots, time: time).findings, ServerTroubles(state).findings, repositories(roots), deliveries,
            state.backupFindings(roots, at: time), others.compactMap(\.self), PoolAdvice(state: state).findings,
            ConnectionTroubles(roots).findings, MisplacedMachines(roots: roots).findings, state.oldCopyFindings,
            CredentialTroubles(state: state, time: time).findings, SpaceForecast(state: state).findings,
        ]
        return Array(parts.joined())
    }

    /// The subjects of the lost servers, repositories and guests. A voter counts their hold times, because it may be the next master.
    package var subjectsOfLosses: [String] {
        let roots = AlertRoots(state, at: time, search: search)
        let findings = roots.servers.findings + roots.storage.findings + MachineTroubles(roots: roots, time: time).losses
        return findings.filter { $0.hold != nil }.map(\.cause.subject)
    }

    /// The findings that only a server itself can make.
    ///
    /// - Parameter crashes: the number of recent crashes of its agent.
    package func of(_ server: ServerID, certificateEnd: PoolTime, crashes: Int = 0) -> [AlertFinding] {
        guard let name = state.servers[server]?.name else { return [] }
        let object = AlertObject(.server, name.text)
        var findings: [AlertFinding] = []
        let days = days(until: certificateEnd)
        if days <= Self.serverCertificateDays {
            let message = Message.alertServerCertificateEnds(server: name, days: days)
            findings.append(
                AlertFinding(
                    Self.subject(ofCertificate: server), days > 0 ? .warning : .critical, message, object: object, hold: .seconds(120)))
        }
        if crashes > 0 {
            let message = Message.alertAgentCrashed(server: name, count: crashes)
            findings.append(AlertFinding(Self.subject(ofCrashes: server), .warning, message, extent: crashes, object: object, hold: .zero))
        }
        return findings
    }

    /// The alerts that this server opens and ends: its own ones, and as the master all that belong to no other server.
    package func alerts(watchedBy server: ServerID, isMaster: Bool) -> [Alert] {
        let own = Self.ownSubjects(of: server)
        guard isMaster else { return state.alerts.all.filter { own.contains($0.cause.subject) } }
        let foreign = Set(state.activeServers.filter { $0.id != server }.flatMap { Self.ownSubjects(of: $0.id) })
        return state.alerts.all.filter { !foreign.contains($0.cause.subject) }
    }

    private static func ownSubjects(of server: ServerID) -> [String] { [subject(ofCertificate: server), subject(ofCrashes: server)] }
    private static func subject(ofCertificate server: ServerID) -> String { "server-certificate/\(server)" }
    private static func subject(ofCrashes server: ServerID) -> String { "agent-crash/\(server)" }

    // MARK: The pool

    private func room(_ lack: Message?, _ roots: AlertRoots) -> AlertFinding? {
        lack.map {
            AlertFinding("failover-capacity", .warning, .alertNoFailoverCapacity(reason: $0), hold: roots.isPoolWhole ? .seconds(60) : nil)
        }
    }

    /// The repositories that take no more data, or soon will not.
    private func repositories(_ roots: AlertRoots) -> [AlertFinding] {
        let servers = state.activeServers
        return state.repositories.values.sorted { $0.id < $1.id }.compactMap { repository in
            let subject = "repository/\(repository.id)/space"
            let name = repository.name
            let object = AlertObject(.repository, name.text)
            let known = state.alerts.listed(subject)
            // A repository that no server sees has not become emptier.
            guard let used = state.space(of: repository)?.usedPercent else { return .unchanged(subject) }
            if used >= (known?.severity == .critical ? Self.full.end : Self.full.begin) {
                return AlertFinding(subject, .critical, .alertRepositoryFull(repository: name), object: object, hold: .seconds(10))
            }
            let refused = servers.filter { server in
                // The last report of a server that is down keeps it in the alert, but opens none.
                guard server.isUp || known?.mentions(server) == true else { return false }
                return server.facts?.failedChecks.repositories.contains(repository.place.identity) == true
            }
            if !refused.isEmpty {
                guard !roots.storage.repositories.contains(repository.id) else { return .unchanged(subject) }
                let message = Message.alertRepositoryUnwritable(repository: name, servers: Message.naming(refused.map(\.name.text)))
                // The greater extent ends the mute of a nearly full repository.
                return AlertFinding(subject, .warning, message, extent: 1 + refused.count, object: object, hold: ServerTroubles.hold)
            }
            guard used >= (known == nil ? Self.nearlyFull.begin : Self.nearlyFull.end) else { return nil }
            return AlertFinding(subject, .warning, .alertRepositoryNearlyFull(repository: name), object: object, hold: .seconds(60))
        }
    }

    private var clock: AlertFinding? {
        state.poolTime > time + .seconds(60) ? AlertFinding("time", .warning, .alertPoolTimeAhead, hold: .seconds(60)) : nil
    }

    /// The alert ends with the next rolling restart or update, or after a day.
    private var failedReboot: AlertFinding? {
        let newest = state.tasks.values.filter { $0.kind == .rebootPool || $0.kind == .updatePool }.max { $0.id < $1.id }
        guard let task = newest, task.state == .failed, let end = task.endedAt, time < end + Self.failedRebootLifetime else { return nil }
        if task.kind == .updatePool {
            return AlertFinding("reboot/\(task.id)", .warning, .alertUpdateFailed(task: task.id, cause: task.cause), hold: .zero)
        }
        return AlertFinding("reboot/\(task.id)", .warning, .alertRebootFailed(task: task.id, cause: task.cause), hold: .zero)
    }

    /// The other channel carries this alert.
    private var deliveries: [AlertFinding] {
        AlertChannel.allCases.compactMap { channel in
            state.alerts.failures[channel].map {
                AlertFinding("delivery/\(channel.rawValue)", .warning, .alertDeliveryFails(channel: channel, cause: $0), hold: .seconds(60))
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
        let message: Message = state.secretKeys.isListOfWitness ? .alertWitnessHadSecrets(count: count) : .alertSecretsExposed(count: count)
        return count == 0 ? nil : AlertFinding("secrets", .warning, message, extent: count, hold: .zero)
    }

    private func authority(ending end: PoolTime) -> AlertFinding? {
        let days = days(until: end)
        guard days <= Self.authorityDays else { return nil }
        return AlertFinding("authority", days > 0 ? .warning : .critical, .alertAuthorityEnds(days: days), hold: .seconds(60))
    }

    /// Rounded up, so it is 0 only after the end.
    private func days(until end: PoolTime) -> Int64 { max(0, (end.milliseconds - time.milliseconds + 86_399_999) / 86_400_000) }
}
