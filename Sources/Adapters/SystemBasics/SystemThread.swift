import CLinuxFiles
import Glibc

/// A thread of its own, for work that blocks. Nobody waits for its end.
package enum SystemThread {
    private final class Job {
        let name: String
        let body: @Sendable () -> Void

        init(name: String, body: @escaping @Sendable () -> Void) {
            self.name = name
            self.body = body
        }
    }

    /// Runs `body` on a new thread.
    ///
    /// - Parameters:
    ///   - name: for debuggers. Linux keeps the first 15 bytes.
    ///   - stackBytes: nil for the system's default.
    /// - Returns: false if the system refuses another thread. `body` then never runs.
    package static func start(name: String, stackBytes: Int? = nil, _ body: @escaping @Sendable () -> Void) -> Bool {
        // Swift finds no initializer for this type, because several of its modules declare it.
        let attributes = UnsafeMutablePointer<pthread_attr_t>.allocate(capacity: 1)
        defer { attributes.deallocate() }
        pthread_attr_init(attributes)
        defer { pthread_attr_destroy(attributes) }
        pthread_attr_setdetachstate(attributes, Int32(PTHREAD_CREATE_DETACHED))
        if let stackBytes { pthread_attr_setstacksize(attributes, stackBytes) }
        let job = Unmanaged.passRetained(Job(name: name, body: body))
        var thread = pthread_t()
        guard pthread_create(&thread, attributes, { SystemThread.run($0) }, job.toOpaque()) == 0 else {
            job.release()
            return false
        }
        return true
    }

    private static func run(_ pointer: UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? {
        guard let pointer else { return nil }
        let job = Unmanaged<Job>.fromOpaque(pointer).takeRetainedValue()
        _ = ovm_name_thread(job.name)
        job.body()
        return nil
    }
}
