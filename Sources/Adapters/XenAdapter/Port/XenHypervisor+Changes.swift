import CXenLight
import Glibc
import Synchronization
import SystemBasics

extension XenHypervisor {
    /// Yields when a domain appears, ends or disappears. It uses two special watches of xenstored, as libxl's own events do.
    package func changes() -> AsyncStream<Void> {
        let library = library
        return AsyncStream(bufferingPolicy: .bufferingNewest(1)) { continuation in
            let watch = DomainWatch(library, continuation)
            continuation.onTermination = { _ in watch.stop() }
            watch.start()
        }
    }
}

/// A thread that waits for notifications from xenstored.
private final class DomainWatch: Sendable {
    private let library: XenLibrary
    private let continuation: AsyncStream<Void>.Continuation
    private let isOver = Mutex(false)

    /// The time between two checks whether somebody still listens.
    private static let timeoutMilliseconds: Int32 = 60_000

    init(_ library: XenLibrary, _ continuation: AsyncStream<Void>.Continuation) {
        self.library = library
        self.continuation = continuation
    }

    func start() {
        // Without the thread, the agent finds the changes by polling.
        _ = SystemThread.start(name: "ovm.xen.watch") { self.run() }
    }

    func stop() { isOver.withLock { $0 = true } }

    private func run() {
        while !isOver.withLock({ $0 }) {
            follow()
            // xenstored never restarts on a running Xen, so a broken connection is very rare. The agent polls in the meantime.
            continuation.yield()
            sleep(1)
        }
        continuation.finish()
    }

    /// Uses one connection until it breaks or nobody listens.
    private func follow() {
        guard let handle = library.store.xs_open(0) else { return }
        defer { library.store.xs_close(handle) }
        for path in ["@introduceDomain", "@releaseDomain"] {
            guard library.store.xs_watch(handle, path, "ovm") else { return }
        }
        var entry = pollfd(fd: library.store.xs_fileno(handle), events: Int16(POLLIN), revents: 0)
        while !isOver.withLock({ $0 }) {
            let count = poll(&entry, 1, Self.timeoutMilliseconds)
            if count < 0 && errno == EINTR { continue }
            guard count >= 0, entry.revents & Int16(POLLERR | POLLHUP | POLLNVAL) == 0 else { return }
            if count > 0 {
                guard drain(handle) else { return }
                continuation.yield()
            }
        }
    }

    /// Reads all pending notifications.
    ///
    /// - Returns: false if the connection is broken.
    private func drain(_ handle: OpaquePointer) -> Bool {
        while let event = library.store.xs_check_watch(handle) { free(event) }
        return errno == EAGAIN
    }
}
