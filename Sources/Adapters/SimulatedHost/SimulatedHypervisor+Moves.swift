import AgentCore
package import AgentPorts
import NIOCore
package import PoolModel

/// The two ends of a migration. Each end has its own connection to its host. If this connection breaks, for example because the agent ends,
/// the host cancels the operation.
///
/// The data consists of text lines. Blank lines represent memory and are sent while the host works. The last line is the domain as a JSON
/// document.
extension SimulatedHypervisor {
    package func send(
        _ domain: UInt32, _ transfer: DomainTransfer, to stream: any TransferStream
    ) async -> DomainOperationResult {
        let link = makeLink()
        defer { close(link) }
        return await withTaskGroup(of: Void.self) { group in
            let (events, event) = AsyncStream.makeStream(of: SendEvent.self)
            group.addTask {
                let operation = DomainOperation.sendDomain(domain: domain, transfer)
                event.yield(.told(await self.ask(.perform(OperationDocument(operation)), on: link)))
            }
            event.yield(.tick)
            defer { group.cancelAll() }
            return await self.send(events, transfer, to: stream, link) {
                // Schedule one tick at a time. Otherwise a slow stream would delay the host's answer behind many ticks.
                group.addTask {
                    do { try await Task.sleep(for: TravellingText.pause) } catch { return }
                    event.yield(.tick)
                }
            }
        }
    }

    private enum SendEvent: Sendable {
        /// The time to send the next piece of memory.
        case tick
        case told(Result<HostReply, LinkFailure>)
    }

    private func send(
        _ events: AsyncStream<SendEvent>, _ transfer: DomainTransfer, to stream: any TransferStream,
        _ link: NIOLoopBoundBox<HypervisorLink>, tickLater: () -> Void
    ) async -> DomainOperationResult {
        var text = TravellingText(memory: transfer.memory)
        var failure: TransferFailure?
        for await event in events {
            switch event {
            case .tick where failure == nil:
                do throws(TransferFailure) {
                    if let piece = text.nextPiece() { try await stream.write(piece) }
                    tickLater()
                } catch {
                    failure = error
                    // The caller uses the domain after this function returns. So the host must have stopped the operation before.
                    guard case .success = await ask(.cancelMove, on: link, within: timeout) else { return .failed(cause: error.cause) }
                    tickLater()
                }
            case .tick:
                // The first cancel request may have arrived before the operation itself, without effect. So repeat it.
                guard case .success = await ask(.cancelMove, on: link, within: timeout) else {
                    return .failed(cause: failure?.cause ?? LinkFailure.cancelled.operationCause)
                }
                tickLater()
            case .told(.success(.sent(let document))):
                if let failure { return .failed(cause: failure.cause) }
                do throws(TransferFailure) { try await stream.write(text.end(document)) } catch { return .failed(cause: error.cause) }
                if let pause: GuestPause = document.pause?.pause { stream.announce(pause) }
                return .done
            case .told(.success(.performed(let cause?))): return .failed(cause: failure?.cause ?? Self.bounded(cause))
            case .told(.success): return .failed(cause: LinkFailure.nonsense.operationCause)
            case .told(.failure(let loss)): return .failed(cause: failure?.cause ?? loss.operationCause)
            }
        }
        return .failed(cause: LinkFailure.cancelled.operationCause)
    }

    package func receive(
        _ specification: DomainSpecification, _ transfer: DomainTransfer, from stream: any TransferStream
    ) async -> DomainOperationResult {
        let link = makeLink()
        defer { close(link) }
        return await withTaskGroup(of: Void.self) { group in
            let (events, event) = AsyncStream.makeStream(of: ReceiveEvent.self)
            group.addTask {
                let operation = DomainOperation.receiveDomain(specification, transfer)
                event.yield(.told(await self.ask(.perform(OperationDocument(operation)), on: link)))
            }
            group.addTask {
                do throws(TransferFailure) {
                    event.yield(.came(.success(try await TravellingText.read(from: stream))))
                } catch {
                    event.yield(.came(.failure(error)))
                }
            }
            defer { group.cancelAll() }
            return await self.receive(events, from: stream, link) { error in
                // The first cancel request may have arrived before the operation itself, without effect. So repeat it.
                group.addTask {
                    do { try await Task.sleep(for: TravellingText.pause) } catch { return }
                    event.yield(.came(.failure(error)))
                }
            }
        }
    }

    private enum ReceiveEvent: Sendable {
        case came(Result<TravellingDocument, TransferFailure>)
        case told(Result<HostReply, LinkFailure>)
    }

    private func receive(
        _ events: AsyncStream<ReceiveEvent>, from stream: any TransferStream, _ link: NIOLoopBoundBox<HypervisorLink>,
        cancelLater: (TransferFailure) -> Void
    ) async -> DomainOperationResult {
        var failure: TransferFailure?
        for await event in events {
            switch event {
            case .came(.success(let document)):
                // If the document is wrong, the answer to the operation has the reason.
                _ = await ask(.deliver(document), on: link, within: timeout)
            case .came(.failure(let error)):
                failure = error
                guard case .success = await ask(.cancelMove, on: link, within: timeout) else { return .failed(cause: error.cause) }
                cancelLater(error)
            case .told(.success(.performed(nil))): return failure.map { .failed(cause: $0.cause) } ?? .done
            case .told(.success(.performed(let cause?))):
                let cause = failure?.cause ?? Self.bounded(cause)
                stream.close(TransferFailure(cause))
                return .failed(cause: cause)
            case .told(.success): return .failed(cause: LinkFailure.nonsense.operationCause)
            case .told(.failure(let loss)):
                stream.close(TransferFailure(loss.operationCause))
                return .failed(cause: failure?.cause ?? loss.operationCause)
            }
        }
        return .failed(cause: LinkFailure.cancelled.operationCause)
    }

    // MARK: The connection of a migration

    private func makeLink() -> NIOLoopBoundBox<HypervisorLink> {
        NIOLoopBoundBox.makeBoxSendingValue(HypervisorLink(path: socketPath, eventLoop: eventLoop), eventLoop: eventLoop)
    }

    private func close(_ link: NIOLoopBoundBox<HypervisorLink>) { eventLoop.execute { link.value.close() } }

    private func ask(
        _ call: HostCall, on link: NIOLoopBoundBox<HypervisorLink>, within timeout: Duration? = nil
    ) async -> Result<HostReply, LinkFailure> {
        do throws(LinkFailure) { return .success(try await ask(call, link, within: timeout)) } catch { return .failure(error) }
    }
}

/// The data that the agents of two simulated hosts exchange.
struct TravellingText: Sendable {
    /// The pause between two pieces of memory. It limits the transfer to 3 MiB/s.
    static let pause = Duration.milliseconds(20)
    /// The largest amount of simulated memory data, in MiB. More would only waste CPU time.
    private static let mostMemory = 64
    private static let pieceBytes = 64 * 1_024

    /// A piece without its line feed. A debug build compares a whole line much faster than its single bytes.
    private static let blankLine = ByteBuffer(repeating: UInt8(ascii: " "), count: pieceBytes - 1)

    private var piecesLeft: Int

    init(memory: Mebibytes) { piecesLeft = min(memory.count, Self.mostMemory) * (1_024 * 1_024 / Self.pieceBytes) }

    /// Returns a blank line, or nil after enough memory was sent.
    mutating func nextPiece() -> [UInt8]? {
        guard piecesLeft > 0 else { return nil }
        piecesLeft -= 1
        var line = [UInt8](repeating: UInt8(ascii: " "), count: Self.pieceBytes)
        line[Self.pieceBytes - 1] = UInt8(ascii: "\n")
        return line
    }

    func end(_ document: TravellingDocument) -> [UInt8] { HostLine.encode(document) }

    /// Reads the stream to its end. The document must be the last line.
    static func read(from stream: any TransferStream) async throws(TransferFailure) -> TravellingDocument {
        var lines = LineCutter()
        var found: TravellingDocument?
        while let bytes = try await stream.read() {
            lines.append(ByteBuffer(bytes: bytes))
            do throws(DocumentFault) {
                while let line = try lines.next() {
                    if line == Self.blankLine || line.readableBytesView.allSatisfy({ $0 == UInt8(ascii: " ") }) { continue }
                    guard found == nil, let document = HostLine.decode(TravellingDocument.self, from: line) else {
                        throw DocumentFault("the data has an unknown format")
                    }
                    _ = try document.domain()
                    found = document
                }
            } catch {
                throw TransferFailure("The target server cannot read the migration data, because \(error.reason).")
            }
        }
        guard let found else { throw TransferFailure("The connection ended before the migration data arrived. Try again.") }
        return found
    }
}
