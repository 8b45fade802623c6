package import AgentPorts
import CoreMetrics
import Glibc
import PoolModel
import RaftCore

/// The metrics of transactions.
struct StorageMetrics: Sendable {
    private let transaction: Timer
    private let group: Recorder
    private let entries: Counter
    private let bytes: Counter
    private let stateSnapshots: Counter
    private let checkpoints: Counter

    init(_ factory: any MetricsFactory) {
        transaction = Timer(label: Self.transactionFamily.name, factory: factory)
        group = Recorder(label: Self.groupFamily.name, factory: factory)
        entries = Counter(label: Self.entriesFamily.name, factory: factory)
        bytes = Counter(label: Self.bytesFamily.name, factory: factory)
        stateSnapshots = Counter(label: Self.stateSnapshotsFamily.name, factory: factory)
        checkpoints = Counter(label: Self.checkpointsFamily.name, factory: factory)
    }

    /// Counts writes that became durable in one transaction.
    func committed(_ writes: [RaftWrite], logBytes: Int, in time: Duration) {
        transaction.recordNanoseconds(time.components.seconds * 1_000_000_000 + time.components.attoseconds / 1_000_000_000)
        group.record(writes.count)
        entries.increment(by: writes.reduce(0) { $0 + $1.entries.count })
        bytes.increment(by: logBytes)
        stateSnapshots.increment(by: writes.count { $0.stateSnapshot != nil })
    }

    func checkpointed() { checkpoints.increment() }

    // MARK: Names

    static let counted = [transactionFamily, groupFamily, entriesFamily, bytesFamily, stateSnapshotsFamily, checkpointsFamily]

    private static let transactionFamily = MetricFamily(
        "ovm_storage_transaction_seconds", .histogram(bounds: MetricFamily.secondBounds),
        "Time for one transaction, including its sync")
    private static let groupFamily = MetricFamily(
        "ovm_storage_transaction_writes", .histogram(bounds: MetricFamily.countBounds), "Writes in one transaction")
    private static let entriesFamily = MetricFamily("ovm_storage_entries_written_total", .counter, "Log entries written to disk")
    private static let bytesFamily = MetricFamily(
        "ovm_storage_written_bytes_total", .counter, "Bytes written to the write-ahead log")
    private static let stateSnapshotsFamily = MetricFamily("ovm_storage_state_snapshots_total", .counter, "Snapshots written to disk")
    private static let checkpointsFamily = MetricFamily(
        "ovm_storage_checkpoints_total", .counter, "Checkpoints: copies of the write-ahead log into the database")
    static let databaseSize = MetricFamily("ovm_storage_database_bytes", .gauge, "Size of the pool database")
    static let writeAheadLogSize = MetricFamily("ovm_storage_wal_bytes", .gauge, "Size of the write-ahead log")
}

extension SQLitePoolStorage: MetricsSource {
    /// The metrics that this storage counts. The metrics factory must know them.
    package static var countedMetrics: [MetricFamily] { StorageMetrics.counted }

    package func metrics() async -> [MetricTable] {
        let files = StorageFiles(path: path)
        return [
            MetricTable(StorageMetrics.databaseSize, Self.size(of: files.path)),
            MetricTable(StorageMetrics.writeAheadLogSize, Self.size(of: files.writeAheadLog)),
        ]
    }

    /// Returns the size in bytes, or nil if the file does not exist.
    private static func size(of file: String) -> Double? {
        var status = stat()
        return stat(file, &status) == 0 ? Double(status.st_size) : nil
    }
}
