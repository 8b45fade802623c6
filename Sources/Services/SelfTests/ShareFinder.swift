import PoolModel
import ServerEnvironment

/// Tells a share from a local folder by its file system. The pool's state cannot, as long as only one server has seen the folder.
struct ShareFinder: Sendable {
    private static let timeLimit: Duration = .seconds(3)

    private let mounts: String
    /// A share can hang.
    private let threads: CallThreads = CallThreads(name: "ovm.self-test", most: 4, mostWaiting: 0)

    /// - Parameter mounts: the file with the mounted file systems (proc(5)).
    init(mounts: String = "/proc/self/mounts") { self.mounts = mounts }

    /// Nil if the folder is missing or does not answer.
    func isShared(_ folder: String) async -> Bool? {
        let work: @Sendable () -> [StorageRoot] = { [mounts] in StorageRootReading.read([folder], former: [], mounts: mounts) }
        do {
            return try await threads.run(timeout: Self.timeLimit, slowness: Self.timeLimit, onSlow: { _ in }, work).first?.isShared
        } catch { return nil }
    }
}
