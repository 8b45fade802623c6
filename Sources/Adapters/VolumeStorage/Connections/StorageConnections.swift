import Dispatch
import PoolModel
import ServerEnvironment
import Synchronization

/// The connections of this server to shared storage. Each has a `ConnectionWorker`.
final class StorageConnections: Sendable {
    private static let connectSeconds = 160
    /// Enough for a busy server. Each connector gives up much earlier at an address that does not answer.
    private static let searchTime = Duration.seconds(160)

    private struct State {
        var workers: [String: ConnectionWorker] = [:]
        /// Nil until the pool has named its connections.
        var named: [StorageConnection]?
    }

    private let settings: VolumeStorageSettings
    private let connector: @Sendable (StorageProtocol) -> any StorageConnector
    private let state = Mutex(State())
    private let searches = CallThreads(name: "ovm.search", most: 16, mostWaiting: 0)

    init(_ settings: VolumeStorageSettings, connector: @escaping @Sendable (StorageProtocol) -> any StorageConnector) {
        self.settings = settings
        self.connector = connector
    }

    deinit {
        let workers = state.withLock { $0.workers }
        for worker in workers.values { worker.abandon() }
    }

    /// Those of the connections that the pool has named, by location.
    var reports: [ConnectionReport] {
        let workers = state.withLock { $0.workers }
        return workers.values.compactMap { $0.report }.sorted { $0.location.utf8.lexicographicallyPrecedes($1.location.utf8) }
    }

    func keep(_ connections: [StorageConnection]) {
        state.withLock { state in
            if state.named == nil {
                for former in ConnectionRecord.all(settings) where state.workers[former.location] == nil {
                    state.workers[former.location] = ConnectionWorker(former, settings, connector)
                }
            }
            for connection in connections where state.named?.contains(connection) != true {
                connector(connection.source.kind).remember(connection)
                want(connection, for: nil, in: &state)
            }
            let locations = Set(connections.map(\.location))
            for former in state.named ?? [] where !locations.contains(former.location) { state.workers[former.location]?.release() }
            state.named = connections
            state.workers = state.workers.filter { !$0.value.isEnded }
            for worker in state.workers.values { worker.start() }
        }
    }

    func connect(_ connection: StorageConnection) async throws(ConnectionFailure) {
        let outcome = ConnectionWorker.Outcome()
        state.withLock { state in want(connection, for: outcome, in: &state) }
        DispatchQueue.global().asyncAfter(deadline: .now() + .seconds(Self.connectSeconds)) { outcome.finish(.failure(.timedOut)) }
        let end = await withTaskCancellationHandler {
            await outcome.wait()
        } onCancel: {
            outcome.finish(.failure(.cancelled))
        }
        guard case .success(let report) = end else { throw ConnectionFailure.unanswered }
        if let failure = report.failure { throw failure }
    }

    private func want(_ connection: StorageConnection, for outcome: ConnectionWorker.Outcome?, in state: inout State) {
        if state.workers[connection.location]?.want(connection, for: outcome) != true {
            let worker = ConnectionWorker(connection, settings, connector)
            _ = worker.want(connection, for: outcome)
            state.workers[connection.location] = worker
        }
        state.workers[connection.location]?.start()
    }

    /// Runs a trial or a scan.
    func search<Value: Sendable>(
        _ source: StorageSource, _ work: @escaping @Sendable (any StorageConnector) throws(ConnectionFailure) -> Value
    ) async throws(ConnectionFailure) -> Value {
        let chosen = connector(source.kind)
        let call: @Sendable () -> Result<Value, ConnectionFailure> = {
            do throws(ConnectionFailure) { return .success(try work(chosen)) } catch { return .failure(error.fitToReport(about: source)) }
        }
        let result: Result<Value, ConnectionFailure>
        do throws(CallEnd) {
            result = try await searches.run(timeout: Self.searchTime, slowness: Self.searchTime, onSlow: { _ in }, call)
        } catch {
            guard error == .refused else { throw ConnectionFailure.unanswered }
            throw ConnectionFailure(fault: .other, detail: "too many earlier searches still wait for storage")
        }
        return try result.get()
    }
}

extension ConnectionFailure {
    static let unanswered = ConnectionFailure(fault: .unreachable, detail: "no answer in time")

    /// The failure with a detail that may reach the log and a terminal: one short line of ASCII, without the secret.
    func fitToReport(about source: StorageSource) -> ConnectionFailure {
        let text = source.secret.isEmpty || fault == .clientMissing ? detail : detail.replacing(source.secret, with: "***")
        let words = Array(text.utf8).split { (byte: UInt8) in byte <= 0x20 || byte >= 0x7F }
        let line = words.map { String(decoding: $0, as: UTF8.self) }.joined(separator: " ")
        return ConnectionFailure(fault: fault, detail: String(line.prefix(Self.detailBytes)))
    }
}
