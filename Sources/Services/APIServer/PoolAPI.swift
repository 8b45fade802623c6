import AgentCore
package import AgentPorts
import APIDocuments
import Balancing
import Diagnostics
package import Logging
package import MachineDrafts
import NIOConcurrencyHelpers
import NIOCore
package import OpenSSLTransport
package import PoolModel
package import PoolRequests
package import SystemBasics
package import WebPages

/// The query port without its network: it turns requests into replies. The handlers of the resources share its parts.
package final class PoolAPI: Sendable {
    let pool: PoolAccess
    let issuer: CurrentAuthority
    let clock: any ClockPort
    let streams: ConcurrencyLimit
    let mirrors = LiveMirrors()
    let machineRows = MachineRows()
    let readyTimeout: Duration
    let settleTimeout: Duration
    /// The time limit for reports that usually come at once, and that a request can do without.
    var reportTimeout: Duration { settleTimeout / 12 }
    let rateLimiter: ClientRateLimiter
    let monitoring: APIMonitoring
    let review: HypervisorReview
    let consoles: any ConsoleGateway
    let generation: PoolGeneration
    let signOn: any SignOnPort
    let alerts: (any AlertPort)?
    let backups: (any BackupPort)?
    let volumes: any VolumePort
    let esxi: (any ESXiPort)?
    let pages: (any PageSource)?
    let rehearsals: (any RehearsalPlayer)?
    let selfTests: (any SelfTestPort)?
    let forwarding: (any MemberForwarding)?
    /// For the web UI. One mirror serves many of these streams, so they cost less than event streams.
    let watchLimit = ConcurrencyLimit(most: APILimits.watches, mostOfPrincipal: APILimits.watchesOfPrincipal)
    let usageLimit = ConcurrencyLimit(most: APILimits.usageRequests, mostOfPrincipal: APILimits.usageRequestsOfPrincipal)
    let uploadLimit = ConcurrencyLimit(most: APILimits.uploads, mostOfPrincipal: APILimits.uploadsOfPrincipal)
    let downloadLimit = ConcurrencyLimit(most: ExportAPI.downloads, mostOfPrincipal: ExportAPI.downloadsOfPrincipal)
    let restoreLimit = ConcurrencyLimit(most: APILimits.backupReads, mostOfPrincipal: APILimits.backupReadsOfPrincipal)
    let backupFileLimit = ConcurrencyLimit(most: APILimits.backupFileReads, mostOfPrincipal: APILimits.backupReadsOfPrincipal, reserved: 1)
    let surveyLimit = ConcurrencyLimit(most: AdoptionHandlers.mostAtOnce, mostOfPrincipal: AdoptionHandlers.mostAtOnce)
    let consoleLimit = ConcurrencyLimit(most: APILimits.consoles, mostOfPrincipal: APILimits.consolesOfPrincipal)
    let audit: AuditLog
    let passwords = PasswordDesk()
    let logins = LoginRateLimiter()
    let codeGuesses = CodeGuessLimiter()
    let metrics: APIMetrics
    let callers: Callers
    let reads: PoolReads
    let writes: PoolWrites
    let capacity: CapacityDesk
    let recentUsage: RecentUsageDesk
    let lanes = AccountLanes()
    private let crashes: CrashRecord?
    private let table = RouteTable(routes: PoolAPI.routes)

    /// The routes of all resources. The OpenAPI document describes exactly these.
    static let routes: [Route] = [
        AccessTokenHandlers.routes,
        AccountHandlers.routes,
        AdoptionHandlers.routes,
        AlertHandlers.routes,
        ThresholdHandlers.routes,
        AuthorityHandlers.routes,
        BrowserAuthorityHandlers.routes,
        BackupFileHandlers.routes,
        BackupHandlers.routes,
        BackupPlanHandlers.routes,
        BackupTargetHandlers.routes,
        BrowserSessionHandlers.routes,
        CapacityHandlers.routes,
        CertificateHandlers.routes,
        ConsoleHandlers.routes,
        DeviceHandlers.routes,
        DiagnosisHandlers.routes,
        ESXiHandlers.routes,
        EventHandlers.routes,
        ExplanationHandlers.routes,
        ExportHandlers.routes,
        ExposedSecretHandlers.routes,
        GroupHandlers.routes,
        GuestHandlers.routes,
        HealthHandlers.routes,
        HistoryHandlers.routes,
        ImportHandlers.routes,
        JoinHandlers.routes,
        MachineActionHandlers.routes,
        MachineDraftHandlers.routes,
        MachineHandlers.routes,
        MaintenanceHandlers.routes,
        MetricsHandlers.routes,
        MigrationHandlers.routes,
        NetworkCheckHandlers.routes,
        NetworkHandlers.routes,
        PassthroughHandlers.routes,
        PoolHandlers.routes,
        PoolRestoreHandlers.routes,
        RehearsalHandlers.routes,
        RepositoryFileHandlers.routes,
        OldCopyHandlers.routes,
        RepositoryHandlers.routes,
        RestoreHandlers.routes,
        RuleHandlers.routes,
        SecondFactorHandlers.routes,
        SelfTestHandlers.routes,
        ServerHandlers.routes,
        SessionHandlers.routes,
        SignOnHandlers.routes,
        SnapshotHandlers.routes,
        StorageSearch.routes,
        TagHandlers.routes,
        TaskHandlers.routes,
        TemplateHandlers.routes,
        TokenHandlers.routes,
        UploadHandlers.routes,
        UsageHandlers.routes,
        VolumeHandlers.routes,
        WatchHandlers.routes,
    ].flatMap { (routes: [Route]) in routes }

    /// The metrics that the factory must declare.
    package static var countedMetrics: [MetricFamily] { APIMetrics.counted }

    /// - Parameters:
    ///   - gateway: connects to the pool through this server's agent.
    ///   - archive: restores former states of the pool.
    ///   - issuer: the pool's authority, which issues certificates for joining servers.
    ///   - clock: measures time limits. The clocks of joining servers are compared with it.
    ///   - requestsPerSecond: the request rate that each account or server may have in the long run.
    ///   - readyTimeout: the time limit for checking whether this server is up to date.
    ///   - settleTimeout: the time limit for the servers to carry out a change that has no task.
    ///   - monitoring: counts requests, and has the other metrics for `/metrics`.
    ///   - review: finds the settings of a vm.cfg that a hypervisor ignores.
    ///   - consoles: opens the consoles of machines; nil if this agent shows none.
    ///   - generation: the generation of the pool, for joining servers.
    ///   - audit: gets a line for each change, opened console and wrong credential.
    ///   - volumes: the storage of this server, which receives uploads; nil if this agent manages none.
    ///   - signOn: logs people in at the identity provider of their organisation.
    ///   - alerts: sends test messages; nil if this agent sends no alerts.
    ///   - backups: opens and lists backup targets; nil if this agent has none.
    ///   - pages: the files of the web UI; nil if the program was built without them.
    ///   - rehearsals: plays faults on a copy of the pool; nil if this agent has no simulator.
    ///   - forwarding: passes the uploads of browsers on to other servers; nil redirects them too.
    ///   - crashes: names the requests that are in work, if the agent crashes.
    ///   - esxi: reads the machines of ESXi hosts; nil if this agent cannot.
    ///   - selfTests: runs the self-tests of this server; nil if this agent runs none.
    package init(
        gateway: any PoolGateway, archive: any PoolArchive, issuer: CurrentAuthority, clock: any ClockPort,
        requestsPerSecond: Int = APILimits.requestsPerSecond, readyTimeout: Duration = APILimits.readyTimeout,
        settleTimeout: Duration = APILimits.settleTimeout,
        monitoring: APIMonitoring = .none, review: HypervisorReview = .none,
        consoles: (any ConsoleGateway)? = nil, generation: PoolGeneration = .first, audit: Logger? = nil,
        volumes: (any VolumePort)? = nil, signOn: any SignOnPort = NoSignOn(), alerts: (any AlertPort)? = nil,
        backups: (any BackupPort)? = nil,
        pages: (any PageSource)? = nil,
        rehearsals: (any RehearsalPlayer)? = nil, forwarding: (any MemberForwarding)? = nil, crashes: CrashRecord? = nil,
        esxi: (any ESXiPort)? = nil, selfTests: (any SelfTestPort)? = nil
    ) {
        pool = PoolAccess(gateway, archive)
        self.issuer = issuer
        self.clock = clock
        self.readyTimeout = readyTimeout
        self.settleTimeout = settleTimeout
        rateLimiter = ClientRateLimiter(requestsPerSecond: requestsPerSecond)
        self.monitoring = monitoring
        self.review = review
        self.consoles = consoles ?? NoConsoles()
        self.volumes = volumes ?? NoVolumes()
        self.generation = generation
        self.audit = AuditLog(audit)
        self.signOn = signOn
        self.alerts = alerts
        self.backups = backups
        self.esxi = esxi
        self.selfTests = selfTests
        self.pages = pages
        self.rehearsals = rehearsals
        self.forwarding = forwarding
        self.crashes = crashes
        callers = Callers(pool, clock: clock, rateLimiter: rateLimiter, audit: self.audit)
        reads = PoolReads(pool, clock: clock, callers: callers)
        writes = PoolWrites(pool, clock: clock, callers: callers, reads: reads, audit: self.audit)
        recentUsage = RecentUsageDesk(history: monitoring.history, members: monitoring.members, clock: clock)
        capacity = CapacityDesk(history: monitoring.history, members: monitoring.members, clock: clock)
        metrics = APIMetrics(monitoring.factory)
        streams = ConcurrencyLimit(most: APILimits.eventStreams, mostOfPrincipal: APILimits.eventStreamsOfPrincipal)
    }

    /// Answers a request. An error becomes a problem document.
    package func reply(to request: APIRequest) async -> APIReply {
        do throws(APIRefusal) {
            if let page = try WebPageHandlers(api: self).page(for: request) {
                metrics.began()
                return metrics.ended("page", with: page, after: .zero)
            }
            return await reply(to: try table.find(request))
        } catch {
            metrics.began()
            return metrics.ended(nil, with: APIReply(error), after: .zero)
        }
    }

    /// Answers a request with a known route.
    func reply(to routed: RoutedRequest) async -> APIReply {
        let start = clock.now().monotonic
        metrics.began()
        var caller: Caller?
        var reply: APIReply
        do throws(APIRefusal) {
            reply = try await answer(routed, &caller)
            if let caller { audit.recordUnlessWritten(routed, by: caller.principal) }
        } catch {
            if let caller { audit.recordRefusal(error, of: caller.principal, routed.request) }
            let commits: CommitRecord = routed.request.commits
            reply = commits.hasPassedDryRun ? APIReply(status: 204, headers: [], content: .bytes([])) : APIReply(commits.corrected(error))
            if error.problem.meta != nil, routed.request.query["consistency"] == "stale" {
                reply.headers += APIReply.headers(ofAge: error.stateAge, .stale)
            }
        }
        reply.caller = caller
        return metrics.ended(routed.route.operation, with: reply, after: clock.now().monotonic - start)
    }

    /// - Parameter caller: is set if the pool knows the request's credential, even if the request is refused.
    private func answer(_ routed: RoutedRequest, _ caller: inout Caller?) async throws(APIRefusal) -> APIReply {
        let route = routed.route
        var request = routed.request
        try request.checkSender(of: route.mediaType)
        // An unknown caller is refused before the body is read.
        if route.access != .everyone {
            let reader = try await callers.reader(of: request)
            caller = reader.caller
            try callers.admit(reader.caller)
            try route.check(reader.caller)
            request.reader = reader
            // A request that changes nothing makes no write, so the write cannot be the only place that checks the key.
            if route.method != "GET" { _ = try request.clientKey() }
        }
        let entry = crashes?.begin(AuditLog.line(ofCrashDuring: request, by: caller?.principal))
        defer { if let entry { crashes?.end(entry) } }
        let work = { [request] () async throws(APIRefusal) -> APIReply in
            let reply = try await route.handler(self, request)
            return try EntityTags.unchanged(reply, for: request) ?? reply
        }
        return if let caller { try await lanes.run(for: caller.payer, work) } else { try await work() }
    }
}
