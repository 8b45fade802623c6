import Adoption
import AgentCore
import AgentPorts
import AgentRuntime
import Alerting
import APIClient
import APIDocuments
import APIServer
import Backups
import BackupStore
import Diagnostics
import DiskImages
import LeaseDevices
import Logging
import Networks
import NIOCore
import NIOPosix
import OpenIDConnect
import OpenSSLTransport
import PeerNetworking
import PoolModel
import PoolRequests
import PoolSetup
import PoolStateMachine
import PrometheusMetrics
import RaftCore
import Restores
import SelfTests
import ServerDoctor
import ServerEnvironment
import SimulatedHost
import SQLiteStorage
import SystemBasics
import UnixSignals
import UsageRecords
import VolumeStorage
import WebPages
import WireFormat
import XenAdapter

/// Connects the ports of one agent, and runs it with its network and its query port. It makes no decisions.
struct AgentProcess {
    let directory: DataDirectory
    /// The web UI; nil if the program was built without it.
    let pages: (any PageSource)?
    private let log = Logger(label: "ovm.agent")
    private let poolClock: PoolClock = PoolClock(correcting: SystemClock())
    private let crashes: CrashRecord
    private let watch: LoopWatch
    private let store = MetricStore(
        SQLitePoolStorage.countedMetrics + PeerNetwork.countedMetrics + MeasuredHypervisor.countedMetrics + PoolAPI.countedMetrics
            + LoopWatch.countedMetrics)

    init(directory: DataDirectory, pages: (any PageSource)?) {
        self.directory = directory
        self.pages = pages
        crashes = CrashRecord(file: directory.crashFile)
        watch = LoopWatch(store)
    }

    /// Runs until the agent has stopped.
    ///
    /// - Throws: the error that prevents the start, or `AgentHalt`.
    func run() async throws {
        try directory.requirePrivacy()
        let configuration = try AgentConfiguration(directory)
        let lock = try directory.lock()
        defer { withExtendedLifetime(lock) {} }
        crashes.install()
        directory.endJoining()
        do {
            try await run(configuration)
        } catch {
            await askForLease(configuration, haltedBy: error)
            throw error
        }
    }

    /// A halted agent does not exit while protected machines need it. Without slots they would freeze.
    private func askForLease(_ configuration: AgentConfiguration, haltedBy cause: any Error) async {
        do {
            let leases = try AgentLeases(configuration, directory)
            guard leases.hasNote else { return }
            let network = try makeNetwork(configuration, try readCertificates(configuration), MultiThreadedEventLoopGroup.singleton.next())
            try await leases.askWhileHalted(by: cause, over: network)
            await network.close()
        } catch {
            log.error("The halted agent cannot ask for the lease of this server. \(Refusal.sentence(for: error))")
        }
    }

    private func run(_ configuration: AgentConfiguration) async throws {
        let storage = try SQLitePoolStorage(path: directory.databaseFile, coding: WireEntryCoding(), factory: store)
        // The agent and its peers have this loop to themselves. Clients use other threads, so that they cannot delay a heartbeat.
        let loops = MultiThreadedEventLoopGroup(numberOfThreads: 1, metricsDelegate: watch)
        loops.next().execute { ProcessSettings.preferThisThread() }
        let runs = RunCounter(of: directory)
        do {
            // This comes after the storage was opened, because the mark of a failed disk has a different remedy.
            try runs.beginRun(server: configuration.name)
            try await run(configuration, storage, try read(storage, configuration), loops)
        } catch {
            try await end(storage, loops)
            if let halt = error as? AgentHalt, halt.isFinal { try runs.retireDirectory() }
            throw error
        }
        try await end(storage, loops)
    }

    /// Closes the storage before the loops, because pending writes report to the loops when they are done.
    private func end(_ storage: SQLitePoolStorage, _ loops: MultiThreadedEventLoopGroup) async throws {
        storage.close()
        try await loops.shutdownGracefully()
    }

    private func read(_ storage: SQLitePoolStorage, _ configuration: AgentConfiguration) throws -> StoredPool {
        var stored = StoredPool(
            decoder: WireStateSnapshotCoding(), entriesInMemory: configuration.agentSettings.raft.entriesInMemory)
        try storage.load(into: &stored)
        return stored
    }

    /// - Parameter stored: consumed, because it would otherwise stay in memory as long as the agent runs.
    private func run(
        _ configuration: AgentConfiguration, _ storage: SQLitePoolStorage, _ stored: consuming StoredPool,
        _ loops: MultiThreadedEventLoopGroup
    ) async throws {
        let certificates = try readCertificates(configuration)
        let secrets: SecretKeyring = SecretKeyring(
            owner: certificates.key, stored: stored.preview.secretKeys.envelopes[ServerID(configuration.server)])
        let renewal = CertificateRenewal(
            of: certificates, clock: SystemClock(), secrets: secrets, isWitness: configuration.hypervisor == .witness,
            log: Logger(label: "ovm.certificates"))
        // This comes before the ports open. If the certificate expired while the agent was down, clients see the new one from the start.
        let renewalPause = await renewal.check()
        let machines = try await startHypervisor(configuration, loops)
        let networks = AgentNetworks(configuration, stored, in: directory, around: machines)
        let hypervisor = MeasuredHypervisor(networks?.hypervisor ?? (machines as any HypervisorPort), factory: store)
        let limits: LimitDuty? = try makeLimits(configuration, stored.preview, machines)
        let network = try makeNetwork(configuration, certificates, loops.next())
        var storageSettings = VolumeStorageSettings()
        storageSettings.now = { [poolClock] in poolClock.now().wall + poolClock.doubt }
        storageSettings.provenNow = { [poolClock] in poolClock.provenTime() }
        if let rate = configuration.storageMebibytesPerSecond { storageSettings.copyBytesPerSecond = Int64(rate) << 20 }
        if configuration.hypervisor == .xen { storageSettings.dmsetup = "/sbin/dmsetup" }
        if configuration.hypervisor == .xen { storageSettings.guestAgents = GuestAgentSockets.folder }
        if configuration.hypervisor != .xen { storageSettings.runFolder = "\(directory.path)/run" }
        storageSettings.diskHolds = machines as? any DiskHoldPort
        storageSettings.server = ServerID(configuration.server)
        storageSettings.dataFolder = directory.path
        storageSettings.captureFolder = "\(directory.path)/captures"
        if configuration.hypervisor == .simulated {
            storageSettings.simulatesCephDevices = true
            storageSettings.savedStatePath = try SimulatedHostFolder(directory.path).savedStateFiles()
        }
        let restic = ResticStore(BackupStoreSettings(folder: "\(directory.path)/backup"))
        let locks = RepositoryLocks(server: ServerID(configuration.server))
        let volumes = VolumeStorage(
            pool: try UniqueIdentifier.required(configuration.pool), images: DiskImageTool(), settings: storageSettings, backups: restic,
            locks: locks)
        let connections = configuration.hypervisor == .witness ? nil : ConnectionKeeper(stored.preview, storage: volumes, secrets: secrets)
        let checks = AgentChecks(
            ServerChecks(.real, hypervisor: configuration.hypervisor, directory: directory), log: Logger(label: "ovm.doctor"))
        let power: any PowerPort =
            (machines as? SimulatedHypervisor).map { SimulatedPower(host: $0, directory: directory) } ?? SystemPower()
        let writes = WriteRecording(volumes) { [log] in log.warning("\($0)") }
        let backups = BackupService(
            on: ServerID(configuration.server), store: restic,
            captures: volumes, volumes: volumes, writes: writes,
            clock: poolClock, log: Logger(label: "ovm.backups"))
        let loop = try await makeLoop(
            configuration, storage, stored, hypervisor, network, renewal, secrets, volumes, backups, writes, checks, power, loops.next())
        await backups.connect(to: loop)
        await locks.connect(to: loop)
        volumes.paceCopies { [server = storageSettings.server] in
            guard case .value(let state, _) = await loop.read(.stale, { state, _ in state }) else { return [] }
            return state.copyRules(on: server)
        }
        networks?.hypervisor.connect(to: loop)
        let peer = try NetworkAddress.required(configuration.peerAddress)
        let consoles = ConsoleDesk(
            pool: try UniqueIdentifier.required(configuration.pool), server: ServerID(configuration.server), hypervisor: hypervisor,
            consoles: machines, network: network,
            log: Logger(label: "ovm.consoles"))
        do {
            _ = try await network.listen(receiver: loop, consoles: consoles)
        } catch {
            throw AgentHalt.notListening(on: peer, setting: "peerAddress", error)
        }
        let history = UsageHistory(folder: directory.usageFolder, pool: try UniqueIdentifier.required(configuration.pool))
        let survey: UsageSurvey = UsageSurvey(pool: loop, domain0: machines as? any Domain0Port) { volumes.copyTraffic() }
        let query = try NetworkAddress.required(configuration.apiAddress)
        let archive = PoolReplay(past: storage, decoder: WireStateSnapshotCoding())
        let members: MemberQueries = MemberQueries(pool: configuration.pool, directory: directory)
        let recentUsage: RecentUsageDesk = RecentUsageDesk(history: history, members: members, clock: poolClock)
        let alerts = AlertDuty(
            on: ServerID(configuration.server), pool: loop, clock: poolClock, directory: directory, log: Logger(label: "ovm.alerts"),
            loads: { [here = ServerID(configuration.server)] whole in await recentUsage.loads(on: here, in: whole) },
            certificates: {
                (server: PoolTime(endOf: certificates.certificate), authority: PoolTime(endOf: certificates.issuer.certificate))
            })
        let addresses = AgentNetworks.addresses(configuration, queryHost: query.host)
        let selfTests: SelfTestDesk = SelfTestDesk(
            on: ServerID(configuration.server), pool: PoolAccess(loop, archive), consoles: consoles, hypervisor: hypervisor,
            holder: HolderFolder(directory, hypervisor: configuration.hypervisor), clock: poolClock, directory: directory,
            isSimulated: configuration.hypervisor == .simulated, log: Logger(label: "ovm.self-test"))
        let server = APIListener(
            configuration: APIListenerConfiguration(
                host: query.host, port: query.port, tls: certificates.query, issuer: certificates.issuer,
                requestsPerSecond: configuration.requestsPerSecond ?? APILimits.requestsPerSecond,
                generation: configuration.poolGeneration), gateway: loop,
            archive: archive,
            clock: poolClock, logger: Logger(label: "ovm.query"), audit: Logger(label: "ovm.audit"),
            monitoring: APIMonitoring(
                factory: store, sources: [ProcessFigures(), loop, storage, network, renewal, store],
                usage: { () async throws(HypervisorError) in try await hypervisor.usage() }, history: history,
                members: members, networks: networks?.host, addresses: addresses),
            review: .ofAllHypervisors, consoles: consoles, volumes: volumes,
            signOn: IdentityProvider(
                file: directory.signOnFile, clock: poolClock, group: MultiThreadedEventLoopGroup.singleton,
                log: Logger(label: "ovm.sso")),
            alerts: alerts, backups: backups, pages: pages, rehearsals: RehearsalProcess(),
            forwarding: MemberForwarder(pool: configuration.pool), crashes: crashes, esxi: ESXiReader(),
            selfTests: selfTests)
        let descriptions = DescriptionKeeper(
            on: ServerID(configuration.server), pool: loop, archive: archive, volumes: volumes, log: Logger(label: "ovm.storage"),
            key: { certificates.issuer.signer?.key })
        let restoreTests = RestoreTester(
            on: ServerID(configuration.server), pool: loop, archive: archive, backups: backups, consoles: machines, guests: volumes,
            clock: poolClock, review: .ofAllHypervisors)
        let address = AddressKeeper(
            on: ServerID(configuration.server), host: addresses, listener: server, log: Logger(label: "ovm.networks"))
        let secretDuty: SecretDuty = SecretDuty(
            on: ServerID(configuration.server), pool: loop, credential: certificates, clock: poolClock,
            writeTimeout: configuration.agentSettings.writeTimeout, log: Logger(label: "ovm.certificates")
        ) { await storage.purge(through: $0) }
        let consoleLogs = ConsoleLogKeeping(on: ServerID(configuration.server), pool: loop, consoles: machines)
        let (leases, boot) = (try AgentLeases(configuration, directory), try await hypervisor.bootIdentifier())
        log.info("The agent has started as server \(configuration.name) (\(configuration.server)) of pool \"\(configuration.poolName)\".")
        do {
            try await serve(
                loop, server, at: query, evacuation: configuration.agentSettings.evacuationTime,
                beside: [
                    { await renewal.run(after: renewalPause) }, { await consoles.run() }, { await consoleLogs.run() },
                    { if await server.boundPort() != nil { ServiceManager.reportReady() } },
                    { await backups.run() }, { await restoreTests.run() }, { await networks?.run(beside: loop) },
                    { await leases.keepNote(boot: boot, loop) }, { await address.run(in: loop) },
                    { await connections?.run(beside: loop) }, { await keepObservedTime() }, { await secretDuty.run() },
                    { await alerts.run() }, { await countRuns() }, { await record(history, hypervisor, survey) }, { await checks.run() },
                    { await volumes.tendGuestDevices() }, { await descriptions.run() }, { await followName(of: configuration, loop) },
                    { await selfTests.run() }, { await limits?.run(in: loop) },
                ])
        } catch {
            // Peers also get the goodbye message of an agent that stops because of an error.
            await network.close()
            throw error
        }
        await network.close()
        log.info("The agent has stopped. The virtual machines keep running.")
    }

    /// Nil for a witness.
    private func makeLimits(_ configuration: AgentConfiguration, _ stored: PoolState, _ machines: any HypervisorPort) throws -> LimitDuty? {
        guard let host: any LimitPort = machines as? any LimitPort else { return nil }
        return LimitDuty(
            on: ServerID(configuration.server), of: try UniqueIdentifier.required(configuration.pool), stored: stored, host: host,
            hypervisor: machines)
    }

    private func record(_ history: UsageHistory, _ hypervisor: any HypervisorPort, _ survey: UsageSurvey) async {
        await history.keepRecording(
            clock: poolClock, usage: { () async throws(HypervisorError) in try await hypervisor.usage() },
            surroundings: { await survey.surroundings(of: $0) },
            report: { cause in log.error("The agent cannot record the usage statistics. \(cause)") })
    }

    /// Copies the server's name from the pool to agent.json. Errors that come before the pool's state is read name the server by that file.
    private func followName(of configuration: AgentConfiguration, _ pool: any PoolGateway) async {
        var known = configuration.name
        var idleAt: LogIndex?
        while await Cadence.wait(.seconds(2), idleAt: idleAt, in: pool) {
            let read = await pool.read(.stale) { state, _ in state.servers[ServerID(configuration.server)]?.name.text }
            if case .value(_, let context) = read { idleAt = context.index }
            guard case .value(let name?, _) = read, name != known else { continue }
            known = name
            do {
                // An operator may have edited the file since the start.
                var present = try AgentConfiguration(directory)
                present.name = name
                try present.write(to: directory)
            } catch {
                log.warning("The agent cannot store the server's new name, \(name), in agent.json. \(error.message)")
            }
        }
    }

    private func countRuns() async {
        await RunCounter(of: directory).keepCounting { error in
            log.error("\(error.withoutGeneralAdvice) The agent keeps running, and retries every minute.")
        }
    }

    private func keepObservedTime() async {
        await ObservedTimeFile(of: directory).keep(
            { poolClock.observed },
            report: { error in log.error("\(error.withoutGeneralAdvice) The agent keeps running, and retries every minute.") })
    }

    private func serve(
        _ loop: AgentLoop, _ server: APIListener, at query: NetworkAddress, evacuation: Duration,
        beside duties: [@Sendable () async -> Void]
    ) async throws {
        let signals = await UnixSignalsSequence(trapping: .sigterm, .sigint, .sigusr1)
        try await withThrowingDiscardingTaskGroup { group in
            group.addTask {
                for await signal in signals {
                    let isGoingDown = signal == .sigterm ? await SystemPower().isGoingDown() : signal == .sigusr1
                    guard isGoingDown else {
                        loop.stop()
                        continue
                    }
                    log.info("The server is going down. The pool moves its virtual machines away first, if it can.")
                    ServiceManager.extendTimeout(by: PowerKeeper.limit(evacuation: evacuation) + .seconds(15))
                    loop.stopWithServer()
                }
            }
            group.addTask {
                // An agent without a query port must not continue. It hands leadership over, releases its session, and reports the cause.
                defer { loop.stop() }
                do {
                    try await server.run()
                } catch {
                    throw AgentHalt.notListening(on: query, setting: "apiAddress", error)
                }
                if !Task.isCancelled { throw AgentHalt.queryPortEnded(query) }
            }
            for duty in duties { group.addTask(operation: duty) }
            // The group ends with the agent. The other tasks are cancelled when the agent has stopped or has thrown an error.
            defer { group.cancelAll() }
            try await loop.run()
        }
    }

    private func readCertificates(_ configuration: AgentConfiguration) throws -> RenewableCredential {
        let files = directory.authorityFiles
        return try RenewableCredential(
            authority: try files.read(pool: configuration.pool, onWitness: configuration.hypervisor == .witness), in: files,
            certificateFile: directory.serverCertificate,
            keyFile: directory.serverKey)
    }

    private func startHypervisor(
        _ configuration: AgentConfiguration, _ loops: MultiThreadedEventLoopGroup
    ) async throws -> any HypervisorPort & ConsolePort {
        switch configuration.hypervisor {
        case .simulated:
            log.info("The hypervisor is simulated, as set in agent.json. No real virtual machine runs.")
            return try await SimulatedHypervisor.connect(socketPath: directory.simulatedSocket)
        case .witness:
            log.info("This server is a witness, as set in agent.json. It runs no virtual machines.")
            return WitnessHost()
        case .xen:
            let start = XenStart()
            let roots = configuration.storageRoots ?? StorageRootReading.standard
            let hypervisor = try await start.wait { try XenHypervisor(storageRoots: roots) }
            // Xen answers some questions before xenstored runs. The server's resources need both.
            _ = try await start.wait { try await hypervisor.facts() }
            return hypervisor
        }
    }

    private func makeNetwork(
        _ configuration: AgentConfiguration, _ certificates: RenewableCredential, _ eventLoop: any EventLoop
    ) throws -> PeerNetwork {
        let address = try NetworkAddress.required(configuration.peerAddress)
        var settings = PeerNetworkConfiguration(
            pool: try UniqueIdentifier.required(configuration.pool), server: ServerID(configuration.server), host: address.host,
            port: address.port, tls: certificates.peer, servers: certificates.servers)
        settings.generation = configuration.poolGeneration
        settings.announcedAddress = configuration.announcedAddresses?.peer ?? ""
        for (number, address) in configuration.movedPeers ?? [:] {
            if let number = UInt64(number) { settings.addressHints[ServerID(number)] = address }
        }
        return PeerNetwork(configuration: settings, eventLoop: eventLoop, log: Logger(label: "ovm.peers"), factory: store)
    }

    private func makeLoop(
        _ configuration: AgentConfiguration, _ storage: SQLitePoolStorage, _ stored: consuming StoredPool,
        _ hypervisor: any HypervisorPort, _ network: PeerNetwork, _ renewal: CertificateRenewal, _ secrets: SecretKeyring,
        _ volumes: VolumeStorage,
        _ backups: any BackupPort, _ writes: any WriteRecordPort, _ checks: any ServerCheckPort, _ power: any PowerPort,
        _ eventLoop: any EventLoop
    ) async throws -> AgentLoop {
        let identity = AgentIdentity(
            pool: try UniqueIdentifier.required(configuration.pool), server: ServerID(configuration.server),
            storage: try UniqueIdentifier.required(configuration.storage), hardware: try await hypervisor.hardwareIdentifier(),
            boot: try await hypervisor.bootIdentifier(), run: .random(), version: ProgramVersion.text,
            generation: configuration.poolGeneration)
        let leases = try AgentLeases(configuration, directory)
        try await leases.checkLog(stored, of: identity)
        let clock = SystemClock()
        // A witness reports no repositories, even if it has mounted one.
        let volumes = configuration.hypervisor == .witness ? nil : volumes
        // The first facts have the repositories already. Otherwise the storage tasks of this server would wait for the next ones.
        let facts = try await hypervisor.facts(seeing: stored.repositoryPlaces, through: volumes)
        let migrationNetwork: MigrationNetworkKeeper = MigrationNetworkKeeper(
            on: identity.server, stored: stored.preview, network: network,
            ownAddresses: { OwnAddress.all().compactMap { IPAddress($0) } })
        var settings = configuration.agentSettings
        settings.stoppedGuests = StoppedGuests(directory: directory).read()
        settings.observedTime = ObservedTimeFile(of: directory).read()
        let core = try Agent(
            identity: identity, settings: settings, stored: stored, coder: WirePoolCoding(),
            initialPeers: configuration.peerDescriptions, facts: migrationNetwork.completing(facts),
            restorer: await hypervisor.domainRestorer(), seed: identity.run.low, now: clock.now())
        var ports = AgentPortSet(
            storage: storage, hypervisor: hypervisor, peers: network, transfers: network, clock: clock,
            stateSnapshots: WireStateSnapshotCoding(), authority: renewal, volumes: volumes, checks: checks,
            holder: leases.makeHolder(), slots: leases.slots)
        ports.poolClock = poolClock
        ports.power = power
        ports.backups = backups
        ports.writes = writes
        ports.marks = volumes
        ports.secrets = secrets
        ports.migrationNetwork = migrationNetwork
        return AgentLoop(core: core, ports: ports, eventLoop: eventLoop, watch: watch, log: log)
    }
}

extension PoolTime {
    fileprivate init(endOf certificate: Certificate) { self.init(milliseconds: certificate.lifetime.notAfter.secondsSinceEpoch * 1_000) }
}
