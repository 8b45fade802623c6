package import AgentCore
package import AgentPorts
import Leases
package import PoolModel

/// Runs a `HaltedAgent`: it passes the holder's statuses and the events of the network to it, and carries out its effects.
package struct HaltedLoop: PeerEventReceiver {
    private let inputs: AsyncStream<AgentInput>
    private let queue: AsyncStream<AgentInput>.Continuation

    /// A holder that runs sends its first status at once.
    private static let firstStatus: Duration = .seconds(1)

    package init() { (inputs, queue) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1_024)) }

    /// Asks for the lease until the task is cancelled, or until the holder guards nothing.
    ///
    /// - Parameter begin: called once if the holder guards something. It opens the network. If it throws, this function does too.
    package func run(
        _ core: HaltedAgent, holder: any HolderPort, peers: any PeerPort, clock: any ClockPort, begin: () async throws -> Void
    ) async throws {
        try await withThrowingDiscardingTaskGroup { [queue] group in
            defer { group.cancelAll() }
            group.addTask { for await status in holder.statuses() { queue.yield(.holderReported(status)) } }
            group.addTask {
                do { try await Task.sleep(for: Self.firstStatus) } catch { return }
                queue.yield(.timePassed)
            }
            var (core, hasBegun) = (core, false)
            for await input in inputs {
                if case .timePassed = input, !hasBegun { return }
                if case .holderReported(let status) = input {
                    guard status.isArmed else { return }
                    if !hasBegun { try await begin() }
                    hasBegun = true
                }
                for effect in core.step(input, at: clock.now()) {
                    if case .send(let message, let peer) = effect { peers.send(message, to: peer) }
                    if case .tellHolder(let command) = effect { holder.tell(command) }
                }
            }
        }
    }

    package func received(_ message: PeerMessage, from server: ServerID) {
        // The master goes on sending its log. Those messages must not push an answer out of the queue.
        switch message {
        case .lease, .relayed(.lease, _): queue.yield(.received(message, from: server))
        default: break
        }
    }

    package func connected(_ server: ServerID) { queue.yield(.peerConnected(server)) }
    package func unreachable(_ server: ServerID) { queue.yield(.peerUnreachable(server)) }
    package func connectionClosed(_ server: ServerID) {}
    package func superseded(by server: ServerID) {}
    package func dismissed(by server: ServerID) {}
}
