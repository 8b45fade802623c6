import AgentCore
import AgentPorts
import APIDocuments
import ConsoleStreams
import NIOCore
import PoolModel
import PoolRequests
import PoolStateMachine

/// An open console of a client of this server.
package struct ConsoleSession: Sendable {
    let service: PoolAPI
    let request: APIRequest
    let machine: VirtualMachineID
    let opening: WebSocketOpening
    let stream: any ConsoleStream
    let permit: ConcurrencyLimit.Ticket
    /// Nil for a console without a time limit.
    var lifetime: Duration?

    /// Transfers data between client and console. Ends when one side closes, the caller loses the right to the console, or the task is
    /// cancelled.
    func run(over socket: any ConsoleStream) async {
        guard await service.consoleLimit.take(permit) else {
            stream.close(nil)
            return socket.close(.lost(cause: "The console took too long to open."))
        }
        await withDiscardingTaskGroup { group in
            group.addTask { await watch(socket) }
            group.addTask { await awaitExpiry(socket) }
            if let lifetime { group.addTask { await end(socket, after: lifetime) } }
            await ConsoleRelay.run(socket, stream)
            group.cancelAll()
        }
        await service.consoleLimit.leave(permit)
    }

    /// Ends the session when the caller loses the right to it, or when the agent is told to stop.
    private func watch(_ socket: any ConsoleStream) async {
        for await _ in service.pool.appliedIndexes() {
            if let cause = await verdict {
                socket.close(cause)
                return stream.close(cause)
            }
            do {
                // All changes during this pause need only one check.
                try await Task.sleep(for: APILimits.consoleReview)
            } catch {
                return
            }
        }
    }

    private func end(_ socket: any ConsoleStream, after lifetime: Duration) async {
        do { try await Task.sleep(for: lifetime) } catch { return }
        socket.close(nil)
        stream.close(nil)
    }

    /// Ends the session when the caller's account expires.
    private func awaitExpiry(_ socket: any ConsoleStream) async {
        while let life = await service.callers.remainingLife(of: request) {
            do { try await Task.sleep(for: life) } catch { return }
            if let cause = await verdict {
                socket.close(cause)
                return stream.close(cause)
            }
        }
    }

    /// The reason why the session must end; nil if it may continue.
    private var verdict: ConsoleFailure? {
        get async {
            do {
                return try await service.reads.lookAgain(request) { [machine] state, context throws(APIRefusal) in
                    if context.isStopping { return .lost(cause: "The agent that serves this console is stopping.") }
                    return state.machine(machine) == nil ? Self.notAllowed : nil
                }
            } catch {
                // An agent that is ending refuses the read. That is no statement about the caller.
                guard error.problem.kind == .unauthenticated else { return nil }
                return Self.notAllowed
            }
        }
    }

    private static let notAllowed = ConsoleFailure.notAllowed(
        cause: "Your login is no longer valid, or your permissions have changed.")
}

/// Turns an HTTP connection into a WebSocket.
enum WebSocketUpgrade {
    /// Answers the current request with 101, and runs the console until its end. Then the connection is closed.
    static func run(_ session: ConsoleSession, on channel: any Channel) async {
        let socket = channel.eventLoop.submit { () -> ChannelConsoleStream in
            let pipeline = channel.pipeline.syncOperations
            // The WebSocket handlers are below the decoder of HTTP, which sees none of the following data.
            let guardian = try pipeline.handler(type: ConnectionGuard.self)
            let framing = try WebSocketFraming.install(on: channel, .server, after: guardian)
            let stream = try ChannelConsoleStream(on: channel, position: .after(framing), lostCause: nil)
            let head = ByteBuffer(string: session.opening.head)
            try pipeline.context(handler: guardian).writeAndFlush(NIOAny(head), promise: nil)
            return stream
        }
        do {
            await session.run(over: try await socket.get())
            try await channel.closeFuture.get()
        } catch {
            // The client has disconnected before the answer. The console closes when its stream is released.
            return channel.close(promise: nil)
        }
    }
}
