import AgentPorts
import PoolModel
import Synchronization

/// The storage of a server that keeps uploads in memory.
final class FakeVolumes: VolumePort {
    private struct State {
        var uploads: [TaskID: [UInt8]] = [:]
        var parts: [Int] = []
        var failure: VolumeError?
        var files: [StoredFile] = []
        var texts: [String: String] = [:]
        /// The files that do not exist.
        var lost: Set<String> = []
        var offer: StorageOffer?
    }

    private let state = Mutex(State())

    /// From now on, this server receives the upload of a job.
    func expect(_ job: TaskID) { state.withLock { $0.uploads[job] = [] } }
    func fail(with failure: VolumeError?) { state.withLock { $0.failure = failure } }
    func add(_ file: String, bytes: Int64) {
        state.withLock {
            $0.files.append(StoredFile(file: file, bytes: bytes, allocatedBytes: bytes, changed: PoolTime(milliseconds: FakeClock.start)))
        }
    }
    func add(_ file: String, snapshot: String) {
        var stored = StoredFile(file: file, bytes: 1 << 20, allocatedBytes: 0, changed: PoolTime(milliseconds: FakeClock.start))
        stored.snapshot = snapshot
        state.withLock { [stored] in $0.files.append(stored) }
    }
    func add(_ file: String, text: String) {
        add(file, bytes: Int64(text.utf8.count))
        state.withLock { $0.texts[file] = text }
    }
    func cut(_ file: String) {
        state.withLock { state in
            for index in state.files.indices where state.files[index].file == file { state.files[index].isCut = true }
        }
    }
    func content(of job: TaskID) -> [UInt8] { state.withLock { $0.uploads[job] ?? [] } }
    func lose(_ file: String) { state.withLock { _ = $0.lost.insert(file) } }
    /// The sizes of the parts that were stored, in order.
    var parts: [Int] { state.withLock { $0.parts } }

    /// The result of each trial from now on.
    func offer(_ content: StorageContent, at location: String, version: String = "") {
        state.withLock { $0.offer = StorageOffer(address: location, location: location, content: content, version: version) }
    }
    var offered: StorageOffer? { state.withLock { $0.offer } }

    func trial(of source: StorageSource, at folder: String?) async throws(ConnectionFailure) -> StorageOffer {
        guard let offered else { throw ConnectionFailure(fault: .unreachable) }
        return offered
    }

    func sightings(of places: [RepositoryPlace]) async -> [RepositorySighting] { [] }

    func perform(
        _ operation: StorageOperation, as attempt: StorageAttempt, progress: @escaping @Sendable (Int) -> Void
    ) async -> StorageOperationResult { .cancelled }

    func received(for job: TaskID) async -> Int64? { state.withLock { $0.uploads[job].map { Int64($0.count) } } }

    func receive(_ bytes: [UInt8], at offset: Int64, for job: TaskID) async throws(VolumeError) -> Int64 {
        try state.withLock { (state) throws(VolumeError) in
            if let failure = state.failure { throw failure }
            guard let present = state.uploads[job] else { throw VolumeError(.unknownUpload, "There is no such upload. Begin again.") }
            guard Int64(present.count) == offset else {
                throw VolumeError(.wrongOffset(expected: Int64(present.count)), "The bytes do not fit. Ask again.")
            }
            state.uploads[job]?.append(contentsOf: bytes)
            state.parts.append(bytes.count)
            return offset + Int64(bytes.count)
        }
    }

    /// Each byte of each file is the number of its mebibyte.
    static func bytes(_ count: Int, at offset: Int64) -> [UInt8] {
        var bytes: [UInt8] = []
        while case let place = Int(offset) + bytes.count, bytes.count < count {
            bytes += [UInt8](repeating: UInt8(place >> 20), count: min(count - bytes.count, (place | 0xF_FFFF) + 1 - place))
        }
        return bytes
    }

    func read(_ count: Int, at offset: Int64, of file: VolumePlace) async throws(VolumeError) -> [UInt8] {
        if let failure = state.withLock(\.failure) { throw failure }
        return Self.bytes(count, at: offset)
    }

    func texts(of files: [String], in place: RepositoryPlace) async throws(VolumeError) -> [String: String] {
        state.withLock { state in state.texts.filter { files.contains($0.key) } }
    }

    func missing(among files: [String], in place: RepositoryPlace) async -> Set<String> {
        state.withLock { state in state.failure == nil ? Set(files).intersection(state.lost) : [] }
    }

    func files(in place: RepositoryPlace) async throws(VolumeError) -> [StoredFile] {
        try state.withLock { (state) throws(VolumeError) in
            if let failure = state.failure { throw failure }
            return state.files
        }
    }
}
