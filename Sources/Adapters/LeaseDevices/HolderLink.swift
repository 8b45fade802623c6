import AgentPorts
import Glibc
package import Leases
import Synchronization
import SystemBasics

/// The agent's end of the socket to the holder. It connects again whenever the holder has restarted.
package final class HolderLink: HolderPort {
    private struct State {
        var descriptor: Int32?
        var isClosed = false
    }

    private let folder: HolderFolder
    private let state = Mutex(State())

    package init(folder: HolderFolder) { self.folder = folder }

    /// Connects, until the reader is cancelled. Call this once. Only the newest statuses wait for a slow reader.
    package func statuses() -> AsyncStream<HolderStatus> {
        let (statuses, continuation) = AsyncStream.makeStream(of: HolderStatus.self, bufferingPolicy: .bufferingNewest(64))
        continuation.onTermination = { _ in self.close() }
        if !SystemThread.start(name: "ovm.holder", { self.serve { continuation.yield($0) } }) { continuation.finish() }
        return statuses
    }

    /// Never waits. The command is lost if no holder is connected.
    package func tell(_ command: HolderCommand) {
        let bytes = command.bytes
        state.withLock { if let descriptor = $0.descriptor { HolderSocket.send(bytes, on: descriptor) } }
    }

    private func close() {
        state.withLock { state in
            state.isClosed = true
            if let descriptor = state.descriptor { shutdown(descriptor, Int32(SHUT_RDWR)) }
        }
    }

    private func serve(_ deliver: (HolderStatus) -> Void) {
        var buffer = [UInt8](repeating: 0, count: HolderSocket.longestMessage)
        var absences = 0
        while !state.withLock({ $0.isClosed }) {
            if let descriptor = HolderSocket.connect(to: folder.socket) {
                state.withLock { $0.descriptor = descriptor }
                while !state.withLock({ $0.isClosed }), let bytes = HolderSocket.receive(on: descriptor, into: &buffer) {
                    if let status = HolderStatus(bytes: bytes) { deliver(status) }
                    var waiting = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
                    poll(&waiting, 1, -1)
                }
                state.withLock { $0.descriptor = nil }
                Glibc.close(descriptor)
            }
            // Without its folder, no holder has run in this boot. A witness never has one.
            absences = access(folder.path, F_OK) == 0 ? 0 : absences + 1
            poll(nil, 0, absences > 50 ? 2_000 : 200)
        }
    }
}
