import Dispatch
import PoolModel
import ServerEnvironment
import Synchronization
import SystemBasics

/// Makes, checks and ends the connection at one location, on a thread of its own.
final class ConnectionWorker: Sendable {
    typealias Outcome = CallOutcome<ConnectionReport>

    private static let pauseSeconds = 5
    /// A directory locks an account after many wrong passwords.
    private static let deniedPauseSeconds = 60
    /// The life of a connection that the pool does not name.
    private static let loan = Duration.seconds(600)
    private static let mostWaiters = 64

    private struct State {
        var wanted: StorageConnection
        var isNamed = false
        var lentUntil: ContinuousClock.Instant?
        var waiters: [Outcome] = []
        var report: ConnectionReport?
        var busySince: ContinuousClock.Instant?
        var isStarted = false
        var isEnded = false

        var isWanted: Bool { isNamed || (lentUntil.map { ContinuousClock.now < $0 } ?? false) }
    }

    private let first: StorageConnection
    private let settings: VolumeStorageSettings
    private let connector: @Sendable (StorageProtocol) -> any StorageConnector
    private let state: Mutex<State>
    private let bell = DispatchSemaphore(value: 0)

    /// - Parameter connection: counts as present. Without a call of `want`, the worker ends it.
    init(
        _ connection: StorageConnection, _ settings: VolumeStorageSettings,
        _ connector: @escaping @Sendable (StorageProtocol) -> any StorageConnector
    ) {
        first = connection
        self.settings = settings
        self.connector = connector
        state = Mutex(State(wanted: connection))
    }

    var isEnded: Bool { state.withLock { $0.isEnded } }

    /// Nil before the first result, and if the pool does not name the connection.
    var report: ConnectionReport? {
        let now = state.withLock { $0 }
        guard now.isNamed else { return nil }
        // The first attempt also loads modules and starts daemons.
        let limit: Duration = now.report == nil ? settings.connectionTime * 3 : settings.connectionTime
        // A known cause stays during a slow retry, because each change is written to the log.
        guard now.report?.failure == nil, let since = now.busySince, ContinuousClock.now - since >= limit else {
            return now.report
        }
        return ConnectionReport(location: first.location, failure: .unanswered)
    }

    /// Can be repeated, because the system may refuse a thread.
    func start() {
        state.withLock { state in
            if !state.isStarted { state.isStarted = SystemThread.start(name: "ovm.connection") { self.run() } }
        }
    }

    /// - Parameter outcome: gets the result of the next attempt. Nil if the pool names the connection.
    /// - Returns: false if the worker has ended.
    func want(_ connection: StorageConnection, for outcome: Outcome?) -> Bool {
        defer { bell.signal() }
        return state.withLock { state -> Bool in
            guard !state.isEnded else { return false }
            guard let outcome else {
                state.wanted = connection
                state.isNamed = true
                return true
            }
            if !state.isNamed {
                state.wanted = connection
                state.lentUntil = ContinuousClock.now + Self.loan
            }
            if Self.isOtherStorage(state.wanted.source, connection.source) {
                let failure = ConnectionFailure(fault: .occupied, detail: state.wanted.source.description)
                outcome.finish(.success(ConnectionReport(location: connection.location, failure: failure)))
            } else {
                state.waiters = Array(state.waiters.suffix(Self.mostWaiters)) + [outcome]
            }
            return true
        }
    }

    /// Ends the connection as soon as nothing uses it.
    func release() {
        state.withLock { state in
            state.isNamed = false
            state.lentUntil = nil
            state.report = nil
        }
        bell.signal()
    }

    /// Ends the thread, and leaves the connection as it is.
    func abandon() {
        state.withLock { $0.isEnded = true }
        bell.signal()
    }

    private func run() {
        var present = first
        while true {
            while bell.wait(timeout: .now()) == .success {}
            let round = state.withLock { state -> State in
                let before = state
                state.waiters = []
                state.busySince = ContinuousClock.now
                return before
            }
            guard !round.isEnded else { return }
            let report: ConnectionReport? = round.isWanted ? connect(round.wanted, after: &present) : nil
            let isGone = report == nil && disconnect(present) == nil
            let isOver = state.withLock { state -> Bool in
                state.report = report
                state.busySince = nil
                if report?.failure != nil, !round.waiters.isEmpty, state.waiters.isEmpty { state.lentUntil = nil }
                if isGone, !state.isWanted { state.isEnded = true }
                return state.isEnded
            }
            if let report { for waiter in round.waiters { waiter.finish(.success(report)) } }
            guard !isOver else { return }
            let isDenied = report?.failure?.fault == .denied && round.wanted.source.kind == .smb
            _ = bell.wait(timeout: .now() + .seconds(isDenied ? Self.deniedPauseSeconds : Self.pauseSeconds))
        }
    }

    private func connect(_ wanted: StorageConnection, after present: inout StorageConnection) -> ConnectionReport {
        let former = present.source
        if Self.isOtherStorage(former, wanted.source), let failure = disconnect(present) {
            return ConnectionReport(location: wanted.location, failure: failure)
        }
        // The kernel keeps the password and the version of a mount. A mount that is in use works on, and is replaced when it is idle.
        let isNewLogin = former.user != wanted.source.user || (!former.secret.isEmpty && former.secret != wanted.source.secret)
        let isNewVersion: Bool = !former.version.isEmpty && former.version != wanted.source.version
        if !former.kind.repositoryKind.hasFiles || !(isNewLogin || isNewVersion) || disconnect(present) == nil { present = wanted }
        let chosen = connector(wanted.source.kind)
        chosen.remember(wanted)
        var report = ConnectionReport(location: wanted.location)
        do throws(ConnectionFailure) {
            // An attempt that fails can leave something behind too.
            try ConnectionRecord(present).store(settings)
            report = try chosen.connect(wanted)
        } catch {
            report.failure = error
        }
        report.failure = report.failure?.fitToReport(about: wanted.source)
        return report
    }

    private func disconnect(_ connection: StorageConnection) -> ConnectionFailure? {
        do throws(ConnectionFailure) { try connector(connection.source.kind).disconnect(connection) } catch {
            return error.fitToReport(about: connection.source)
        }
        ConnectionRecord(connection).remove(settings)
        return nil
    }

    /// The location of block storage is its identity. A mount point can get any export.
    private static func isOtherStorage(_ one: StorageSource, _ other: StorageSource) -> Bool {
        one.kind.repositoryKind.hasFiles && one.description != other.description
    }
}
