import AgentCore
import Glibc
package import NIOCore
import NIOPosix
package import PoolModel

/// Serves a simulated host in real time from its data directory, over a Unix domain socket.
///
/// Its domains live in this process. They survive the agent. Killing this process is like a power failure.
package struct SimulatedHostServer: Sendable {
    private let folder: SimulatedHostFolder
    private let eventLoop: any EventLoop

    /// - Parameter eventLoop: runs the whole host. Nil means one of NIO's own event loops.
    package init(folder: SimulatedHostFolder, eventLoop: (any EventLoop)? = nil) {
        self.folder = folder
        self.eventLoop = eventLoop ?? MultiThreadedEventLoopGroup.singleton.next()
    }

    /// Serves one boot of the host, or until the task is cancelled.
    ///
    /// - Parameter onServing: called with the identifier of this boot, once the socket accepts connections.
    /// - Returns: true if the watchdog or a reboot has ended the boot. The caller then ends the agent and the holder, and may run again.
    /// - Throws: an error if the host cannot be served, or if its journal can no longer be written.
    @discardableResult
    package func run(onServing: @Sendable (UniqueIdentifier) -> Void = { _ in }) async throws(SimulatedHostError) -> Bool {
        try folder.requireUsable()
        let lock = try folder.takeLock()
        defer { withExtendedLifetime(lock) {} }
        let settings = try SimulatedHostSettings(path: folder.settings)
        let journal = try HostJournal(folder)
        var random = SystemRandomNumberGenerator()
        let boot = UniqueIdentifier(randomHigh: random.next(), randomLow: random.next())
        let model = SimulatedHostModel(
            capacity: settings.capacity, durations: settings.durations, boot: boot, seed: random.next(), dumpFolder: folder.dumps,
            savedStateFolder: folder.savedStates, now: HostClock.now())
        let socket = try folder.listen()
        defer { folder.removeSocket() }
        return try await serve(model, settings, journal, socket, boot: boot, onServing)
    }

    private func serve(
        _ model: SimulatedHostModel, _ settings: SimulatedHostSettings, _ journal: HostJournal, _ socket: OwnedDescriptor,
        boot: UniqueIdentifier, _ onServing: @Sendable (UniqueIdentifier) -> Void
    ) async throws(SimulatedHostError) -> Bool {
        let (loop, folder) = (eventLoop, folder)
        let outcome: Result<(SimulatedHostError?, isReset: Bool), any Error>
        do {
            let (desk, channel) = try await loop.flatSubmit { () -> EventLoopFuture<(NIOLoopBound<HostDesk>, any Channel)> in
                let desk = NIOLoopBound(
                    HostDesk(
                        model: model, folder: folder, journal: journal,
                        savedStates: HostSavedStates(folder, shared: settings.sharedFolder),
                        eventLoop: loop), eventLoop: loop)
                desk.value.settle()
                return Self.bootstrap(desk, loop, socket).map { channel in
                    desk.value.listener = channel
                    if desk.value.failure != nil { channel.close(promise: nil) }
                    return (desk, channel)
                }
            }.get()
            onServing(boot)
            try await withTaskCancellationHandler {
                try await channel.closeFuture.get()
            } onCancel: {
                channel.close(promise: nil)
            }
            outcome = .success(try await loop.submit { (desk.value.end(), desk.value.isReset) }.get())
        } catch {
            outcome = .failure(error)
        }
        switch outcome {
        case .success((nil, let isReset)): return isReset
        case .success((let failure?, _)): throw failure
        case .failure(let error): throw .system(operation: "serve", path: folder.socket, code: (error as? IOError)?.errnoCode ?? EIO)
        }
    }

    private static func bootstrap(
        _ desk: NIOLoopBound<HostDesk>, _ loop: any EventLoop, _ socket: OwnedDescriptor
    ) -> EventLoopFuture<any Channel> {
        // NIO closes the descriptor, so it gets a copy.
        let descriptor = fcntl(socket.number, F_DUPFD_CLOEXEC, 0)
        guard descriptor >= 0 else { return loop.makeFailedFuture(IOError(errnoCode: errno, reason: "fcntl")) }
        return ServerBootstrap(group: loop, childGroup: loop)
            .childChannelOption(.writeBufferWaterMark, value: .init(low: 1 << 20, high: HostDesk.unreadBytes))
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(HostConnection(desk: desk.value, channel: channel))
                }
            }
            .withBoundSocket(descriptor)
    }
}
