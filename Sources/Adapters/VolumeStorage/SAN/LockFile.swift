import Glibc
import PoolModel

/// Excludes the other threads and processes of this server (flock(2)). The lock lasts while any process has the open file.
struct LockFile: Sendable {
    let folder: String
    let name: String

    func holding<Value, Failure: Error>(
        within time: Duration, failing: (StorageStop) -> Failure, _ work: (OpenFile) throws(Failure) -> Value
    ) throws(Failure) -> Value {
        let file: OpenFile
        do throws(StorageStop) { file = try take(within: time) } catch { throw failing(error) }
        defer { withExtendedLifetime(file) { _ = flock(file.descriptor, LOCK_UN) } }
        return try work(file)
    }

    func holding<Value>(within time: Duration = .seconds(300), _ work: (OpenFile) throws(StorageStop) -> Value) throws(StorageStop) -> Value
    {
        try holding(within: time, failing: { (stop: StorageStop) -> StorageStop in stop }, work)
    }

    private func take(within time: Duration) throws(StorageStop) -> OpenFile {
        let path = try OpenFolder.local(folder).path + "/\(name).lock"
        let descriptor = Glibc.open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw .system("open \(path)", errno) }
        let file = OpenFile(descriptor: descriptor, path: path)
        let end = WorkWatch.now() + time
        while flock(descriptor, LOCK_EX | LOCK_NB) != 0 {
            guard WorkWatch.now() < end else { throw .san("use the SAN", "earlier work still waits for it") }
            usleep(20_000)
        }
        return file
    }
}
