import Dispatch
import OpenSSLTransport
import PoolModel
import Synchronization

/// The SHA-256 of a file that arrives in parts.
///
/// It is computed on a thread of its own. OpenSSL needs as much time for a part as the network, so the next part arrives meanwhile.
final class ArrivingDigest: Sendable {
    private let stream = Mutex(SHA256Stream())
    private let queue = DispatchQueue(label: "ovm.upload.digest")
    /// The parts that may wait, because each of them needs memory. They keep the thread busy until the client's next request has begun.
    private let permits = DispatchSemaphore(value: 4)

    /// Adds the next part. Blocks while too many others wait.
    func add(_ part: [UInt8]) {
        permits.wait()
        queue.async {
            self.stream.withLock { stream in part.withUnsafeBytes { stream.add($0) } }
            self.permits.signal()
        }
    }

    /// The digest of all parts so far.
    var value: SHA256Digest { queue.sync { stream.withLock { $0.digest } } }
}
