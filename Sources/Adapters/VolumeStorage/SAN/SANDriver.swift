import AgentPorts
import PoolModel
import Synchronization

/// Connects this server to the LUNs of its pool.
final class SANDriver: StorageDriver {
    private struct Memory {
        var source: StorageSource
        let cache = GroupCache()
        var mostPaths = 0
        /// While a path works, the search for the others waits until this time.
        var nextSearch = MonotonicInstant.zero
    }

    private static let searchPause = Duration.seconds(30)

    private let pool: PoolID
    private let settings: VolumeStorageSettings
    private let locks: (any RepositoryLockPort)?
    /// By the WWIDs.
    private let luns = Mutex<[String: Memory]>([:])

    /// - Parameter locks: without them, the engines change nothing.
    init(pool: PoolID, settings: VolumeStorageSettings, locks: (any RepositoryLockPort)?) {
        self.pool = pool
        self.settings = settings
        self.locks = locks
    }

    func engine(for place: RepositoryPlace) -> any StorageEngine {
        let cache = luns.withLock { $0[place.location]?.cache } ?? GroupCache()
        return SANEngine(place: place, pool: pool, settings: settings, lock: lock(of: place.location), cache: cache)
    }

    private func lock(of wwid: String) -> MetadataLock { MetadataLock(location: wwid, port: locks, folder: settings.runFolder) }

    func remember(_ connection: StorageConnection) {
        luns.withLock { luns in
            if luns[connection.location]?.source != connection.source { luns[connection.location] = Memory(source: connection.source) }
        }
    }

    func connect(_ connection: StorageConnection) throws(ConnectionFailure) -> ConnectionReport {
        let wwid = connection.location
        lock(of: wwid).releaseIfUnused()
        try requireClients(for: connection.source)
        remember(connection)
        let map = MultipathMap(wwid: wwid, settings: settings)
        var failure: ConnectionFailure?
        let nextSearch = luns.withLock { $0[wwid]?.nextSearch } ?? MonotonicInstant.zero
        if nextSearch == .zero, paths(to: wwid).isEmpty { MultipathMap.awaitPathEvents() }
        if WorkWatch.now() >= nextSearch || !paths(to: wwid).contains(where: \.isRunning) {
            failure = search(connection)
            luns.withLock { $0[wwid]?.nextSearch = WorkWatch.now() + Self.searchPause }
        }
        let found = paths(to: wwid)
        guard found.contains(where: \.isRunning) else {
            throw failure ?? ConnectionFailure(fault: found.isEmpty ? .notFound : .unreachable)
        }
        try map.make()
        let working = map.workingPaths.intersection(found.filter(\.isRunning).map(\.number)).count
        guard working > 0 else { throw ConnectionFailure(fault: .unreachable) }
        let most = luns.withLock { (luns) -> Int in
            let most = max(working, luns[wwid]?.mostPaths ?? 0)
            luns[wwid]?.mostPaths = most
            return most
        }
        return ConnectionReport(location: wwid, paths: working, expectedPaths: max(most, connection.source.hosts.count))
    }

    func disconnect(_ connection: StorageConnection) throws(ConnectionFailure) {
        let wwid = connection.location
        let isFree: Bool
        do throws(StorageStop) { isFree = try LUNDevices(wwid: wwid, settings: settings).removeAll() } catch { throw .san(error) }
        guard isFree else { throw ConnectionFailure(fault: .other, detail: "a volume of the LUN is open") }
        try MultipathMap(wwid: wwid, settings: settings).remove()
        luns.withLock { $0[wwid] = nil }
        let initiator = ISCSIInitiator(source: connection.source, interface: .lasting, settings: settings)
        let numbers = paths(to: wwid).compactMap(\.session)
        for session in initiator.sessions where numbers.contains(session.number) && !isNeeded(session) { try initiator.logOut(session) }
    }

    func trial(of source: StorageSource, at folder: String?) throws(ConnectionFailure) -> StorageOffer {
        try requireClients(for: source)
        guard let offer = try scan(source).first(where: { $0.location == source.path }) else { throw ConnectionFailure(fault: .notFound) }
        guard offer.content != .unknown else { throw ConnectionFailure(fault: .unreachable, detail: "the LUN cannot be read") }
        return offer
    }

    func scan(_ source: StorageSource) throws(ConnectionFailure) -> [StorageOffer] {
        try LUNSearch(source: source, pool: pool, settings: settings).offers()
    }

    private func requireClients(for source: StorageSource) throws(ConnectionFailure) {
        try SANProgram(path: settings.lvm, debianPackage: "lvm2").require()
        try SANProgram.multipath.require()
        if !source.hosts.isEmpty { try SANProgram.iscsiadm.require() }
    }

    /// Without the short-lived paths of a trial.
    private func paths(to wwid: String) -> [SCSIPath] {
        let paths = SCSIPath.all(settings).filter { $0.wwid == wwid }
        let lasting = lastingSessions.map(\.number)
        return paths.filter { path in path.session.map { lasting.contains($0) } ?? true }
    }

    private var lastingSessions: [ISCSISession] {
        ISCSISession.all(settings).filter { $0.interface != ISCSIInitiator.Interface.trial.rawValue }
    }

    private func isNeeded(_ session: ISCSISession) -> Bool {
        let wanted = luns.withLock { Set($0.keys) }
        return SCSIPath.all(settings).contains { $0.session == session.number && (wanted.contains($0.wwid) || $0.isInUse(settings)) }
    }

    /// Looks for missing paths. Returns the failure of a portal.
    private func search(_ connection: StorageConnection) -> ConnectionFailure? {
        if connection.source.hosts.isEmpty, paths(to: connection.location).isEmpty { SCSIPath.scanAdapters(settings) }
        var failure: ConnectionFailure?
        for host in connection.source.hosts {
            do throws(ConnectionFailure) { try reach(connection, at: ISCSIPortal(host).resolved()) } catch { failure = failure ?? error }
        }
        return failure
    }

    private func reach(_ connection: StorageConnection, at portal: ISCSIPortal) throws(ConnectionFailure) {
        let source = connection.source
        let initiator = ISCSIInitiator(source: source, interface: .lasting, settings: settings)
        func sessions() -> [ISCSISession] { lastingSessions.filter { $0.portal == portal } }
        func serving() -> [Int] {
            let numbers = paths(to: connection.location).compactMap(\.session)
            return sessions().map(\.number).filter { numbers.contains($0) }
        }
        // iscsid repairs a session by itself, but only with the secret of its first login.
        for session in initiator.sessions where !session.isLoggedIn && serving().contains(session.number) {
            if !session.uses(user: source.user, secret: source.secret) { try initiator.logOut(session) }
        }
        guard serving().isEmpty else { return }
        let known = sessions().map(\.target)
        let refusal = try initiator.logIn(at: portal, except: known)
        for session in sessions() { session.scan(settings) }
        for session in initiator.sessions where session.portal == portal && !known.contains(session.target) && !isNeeded(session) {
            try initiator.logOut(session)
        }
        if serving().isEmpty { throw refusal ?? ConnectionFailure(fault: .notFound, detail: portal.text) }
    }
}
