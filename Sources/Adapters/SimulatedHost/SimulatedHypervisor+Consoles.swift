package import AgentPorts
import ConsoleStreams
import FoundationEssentials
import NIOCore
import NIOPosix
package import PoolModel

extension SimulatedHypervisor: ConsolePort {
    package func console(of domain: UInt32, _ kind: ConsoleKind) async throws(ConsoleFailure) -> any ConsoleStream {
        let call: HostCall
        switch kind {
        case .text: call = .attachText(domain: domain)
        case .display, .thumbnail: call = .attachDisplay(domain: domain)
        case .log: throw .faulty(cause: "A console log cannot be opened as a console. Report this as a bug in ovm.")
        }
        let answered = eventLoop.makePromise(of: String?.self)
        do {
            let (channel, stream) = try await ClientBootstrap(group: eventLoop)
                .connectTimeout(.seconds(2))
                .connect(unixDomainSocketPath: socketPath) { channel in
                    channel.eventLoop.makeCompletedFuture {
                        try channel.pipeline.syncOperations.addHandler(ConsoleAttachment(call, answered))
                        return (channel, try ChannelConsoleStream(on: channel, lostCause: nil))
                    }
                }
            // A stopped host never answers. It must not block an agent that wants to end.
            let timer = eventLoop.scheduleTask(in: .seconds(5)) { channel.close(promise: nil) }
            defer { timer.cancel() }
            let refusal = try await withTaskCancellationHandler {
                try await answered.futureResult.get()
            } onCancel: {
                channel.close(promise: nil)
            }
            guard let refusal else { return stream }
            throw ConsoleFailure.notRunning(cause: refusal)
        } catch let failure as ConsoleFailure {
            throw failure
        } catch {
            answered.fail(error)
            throw .lost(cause: "The simulated host could not open the console. \(HypervisorLink.text(of: error))")
        }
    }

    /// A simulated host serves one pool for its whole life, so the machine's number is enough.
    package func consoleLog(of machine: VirtualMachineID, in pool: PoolID) async throws(ConsoleFailure) -> [UInt8] {
        let reply: HostReply
        do {
            reply = try await look(.consoleLog(machine: machine.number))
        } catch {
            throw ConsoleFailure(error)
        }
        guard case .consoleLog(let bytes) = reply else {
            throw ConsoleFailure(HypervisorError.invalidAnswer(reason: "it does not match the request"))
        }
        guard let bytes else { throw .notRunning(cause: "The simulated host has no console log for the virtual machine.") }
        return Array(bytes.suffix(ConsoleLimits.logBytes))
    }

    /// The host itself limits the length of its logs.
    package func tidyConsoleLogs(_ review: ConsoleLogReview) async {
        let machines = review.deleted.keys.map(\.number).sorted()
        guard !machines.isEmpty else { return }
        do {
            _ = try await look(.deleteLogs(machines: machines))
        } catch {
            // The logs stay until the next attempt.
            return
        }
    }
}

/// Asks a served host to turn this connection into a console connection. After the answer, all bytes pass through.
private final class ConsoleAttachment: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let call: HostCall
    private let answered: EventLoopPromise<String?>
    private var lines = LineCutter()
    private var isAttached = false

    init(_ call: HostCall, _ answered: EventLoopPromise<String?>) {
        self.call = call
        self.answered = answered
    }

    func channelActive(context: ChannelHandlerContext) {
        let line = HostLine.encode(HostRequest(id: 1, call: call))
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: line)), promise: nil)
        context.fireChannelActive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        if isAttached { return context.fireChannelRead(data) }
        lines.append(unwrapInboundIn(data))
        do throws(DocumentFault) {
            guard let line = try lines.next() else { return }
            guard case .attached(let refusal)? = HostLine.decode(HostAnswer.self, from: line)?.reply else {
                throw DocumentFault("it is not an answer")
            }
            isAttached = true
            answered.succeed(refusal)
            let rest = lines.takeRest()
            if rest.readableBytes > 0 { context.fireChannelRead(wrapInboundOut(rest)) }
        } catch {
            answered.fail(LinkFailure.nonsense)
            context.close(promise: nil)
        }
    }

    func handlerRemoved(context: ChannelHandlerContext) { answered.fail(LinkFailure.lost) }
}
