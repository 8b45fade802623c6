package import AgentCore
package import AgentPorts
package import NIOCore
import NIOPosix
package import PoolModel
import Synchronization

/// The agent's connection to a served host. It connects on the first request, and again after a connection has broken.
package final class SimulatedHypervisor: HypervisorPort, Domain0Port {
    let eventLoop: any EventLoop
    let socketPath: String
    private let link: NIOLoopBoundBox<HypervisorLink>
    /// The timeout for queries.
    let timeout: Duration
    /// Whether a domain of the host may have a limit. Nil until that is known.
    let mayHaveLimits: Mutex<Bool?> = Mutex(nil)

    /// Creates a client without connecting it.
    ///
    /// - Parameter patience: the timeout for queries and control requests. Operations have no timeout.
    package init(socketPath: String, eventLoop: (any EventLoop)? = nil, timeout: Duration = .seconds(5)) {
        let loop = eventLoop ?? MultiThreadedEventLoopGroup.singleton.next()
        self.eventLoop = loop
        self.socketPath = socketPath
        self.timeout = timeout
        link = NIOLoopBoundBox.makeBoxSendingValue(HypervisorLink(path: socketPath, eventLoop: loop), eventLoop: loop)
    }

    deinit { close() }

    /// Returns a connected client. It waits up to `timeout` for a host that is still starting.
    package static func connect(
        socketPath: String, eventLoop: (any EventLoop)? = nil, timeout: Duration = .seconds(5)
    ) async throws(HypervisorError) -> SimulatedHypervisor {
        let hypervisor = SimulatedHypervisor(socketPath: socketPath, eventLoop: eventLoop, timeout: timeout)
        let deadline = ContinuousClock.now + timeout
        while true {
            do throws(HypervisorError) {
                _ = try await hypervisor.bootIdentifier()
                return hypervisor
            } catch {
                do {
                    guard ContinuousClock.now < deadline else { throw error }
                    try await Task.sleep(for: .milliseconds(50))
                } catch _ {
                    hypervisor.close()
                    throw error
                }
            }
        }
    }

    /// Closes the connection and fails all waiting requests. No further requests are possible.
    package func close() {
        let link = link
        eventLoop.execute { link.value.close() }
    }

    // MARK: HypervisorPort

    package func listDomains() async throws(HypervisorError) -> [DomainReport] {
        guard case .domains(let documents) = try await look(.list) else { throw Self.mismatch }
        guard documents.count <= SimulatedHostLimits.domains else { throw Self.tooManyDomains }
        do throws(DocumentFault) {
            var reports: [DomainReport] = []
            for document in documents { reports.append(try document.report()) }
            return reports
        } catch {
            throw .invalidAnswer(reason: error.reason)
        }
    }

    package func facts() async throws(HypervisorError) -> ServerFacts {
        guard case .facts(let document) = try await look(.facts) else { throw Self.mismatch }
        do throws(DocumentFault) {
            return try document.serverFacts()
        } catch {
            throw .invalidAnswer(reason: error.reason)
        }
    }

    package func usage() async throws(HypervisorError) -> [DomainUsage] {
        guard case .usage(let documents, _) = try await look(.usage, within: min(timeout, Self.usageTimeout)) else { throw Self.mismatch }
        guard documents.count <= SimulatedHostLimits.domains else { throw Self.tooManyDomains }
        do throws(DocumentFault) {
            var usage: [DomainUsage] = []
            for document in documents { usage.append(try document.usage()) }
            return usage
        } catch {
            throw .invalidAnswer(reason: error.reason)
        }
    }

    package func domain0Usage() async -> Domain0Usage? {
        do throws(HypervisorError) {
            guard case .usage(_, let domain0) = try await look(.usage, within: min(timeout, Self.usageTimeout)) else { return nil }
            return domain0?.usage
        } catch {
            return nil
        }
    }

    package func bootIdentifier() async throws(HypervisorError) -> UniqueIdentifier {
        guard case .boot(let text) = try await look(.boot), let boot = UniqueIdentifier(text) else { throw Self.mismatch }
        return boot
    }

    /// Only the pool starts simulated domains.
    package func domainRestorer() async -> DomainRestorer? { nil }

    package func hardwareIdentifier() async throws(HypervisorError) -> UniqueIdentifier? {
        guard case .hardware(let text) = try await look(.hardware), let hardware = UniqueIdentifier(text) else { throw Self.mismatch }
        return hardware
    }

    package func perform(_ operation: DomainOperation) async -> DomainOperationResult {
        guard !operation.isMove else { return .failed(cause: "The migration has no connection to the other server.") }
        do throws(LinkFailure) {
            switch try await ask(.perform(OperationDocument(operation)), within: nil) {
            case .performed(nil): return .done
            case .performed(let failure?): return .failed(cause: Self.bounded(failure))
            case .dumped(let path): return .dumped(path: Self.bounded(path))
            default: throw LinkFailure.nonsense
            }
        } catch {
            return .failed(cause: error.operationCause)
        }
    }

    package func changes() -> AsyncStream<Void> {
        let (link, eventLoop) = (link, eventLoop)
        return AsyncStream(bufferingPolicy: .bufferingNewest(1)) { continuation in
            // The number distinguishes the watchers. A random number needs no state shared between threads.
            let number = UInt64.random(in: 0 ... .max)
            continuation.onTermination = { _ in eventLoop.execute { link.value.unwatch(number) } }
            eventLoop.execute { link.value.watch(number, continuation) }
        }
    }

    /// Asks for a reboot. The host ends its boot when this client closes, or after 10 s.
    package func reboot() async throws(HypervisorError) {
        guard case .rebooting = try await look(.reboot) else { throw Self.mismatch }
    }

    // MARK: Tests and tools

    /// Applies an external action to the host.
    ///
    /// - Returns: the reason for a refusal as a sentence, or nil after success.
    package func control(_ control: SimulatedHostControl) async throws(HypervisorError) -> String? {
        guard case .controlled(let refusal) = try await look(.control(control)) else { throw Self.mismatch }
        return refusal.map(Self.bounded)
    }

    // MARK: Helpers

    /// The timeout for reading resource usage.
    private static let usageTimeout = Duration.seconds(2)
    private static let mismatch = HypervisorError.invalidAnswer(reason: "it does not match the request")
    private static let tooManyDomains = HypervisorError.invalidAnswer(reason: "it lists an impossible number of domains")

    static func bounded(_ text: String) -> String {
        text.utf8.count <= SimulatedHostLimits.causeBytes ? text : String(text.prefix(SimulatedHostLimits.causeBytes / 4)) + "..."
    }

    func look(_ call: HostCall, within timeout: Duration? = nil) async throws(HypervisorError) -> HostReply {
        do throws(LinkFailure) {
            return try await ask(call, within: timeout ?? self.timeout)
        } catch {
            throw error.hypervisorError
        }
    }

    private func ask(_ call: HostCall, within timeout: Duration?) async throws(LinkFailure) -> HostReply {
        try await ask(call, link, within: timeout)
    }

    func ask(
        _ call: HostCall, _ link: NIOLoopBoundBox<HypervisorLink>, within timeout: Duration?
    ) async throws(LinkFailure) -> HostReply {
        let promise = eventLoop.makePromise(of: HostReply.self)
        eventLoop.execute { link.value.ask(call, promise) }
        // A promise keeps its first result, so a late timeout or cancellation has no effect.
        let timer = timeout.map { timeout in
            eventLoop.scheduleTask(in: .nanoseconds(timeout.wholeNanoseconds)) { promise.fail(LinkFailure.timedOut) }
        }
        defer { timer?.cancel() }
        do {
            return try await withTaskCancellationHandler {
                try await promise.futureResult.get()
            } onCancel: {
                promise.fail(LinkFailure.cancelled)
            }
        } catch {
            throw error as? LinkFailure ?? .lost
        }
    }
}

extension LinkFailure {
    private static let checkHost = "Check that `ovm simulated-host` is running."

    /// The result of an operation for the operator, as far as it is known.
    var operationCause: String {
        switch self {
        case .notSent(let reason): "The simulated host could not be reached, so nothing was done. \(reason)"
        case .withheld(let reason): "The request was not sent to the simulated host, because \(reason)."
        case .lost: "The connection to the simulated host broke before the answer arrived. The host may still have carried out the request."
        case .timedOut: "The simulated host did not answer in time. The host may still have carried out the request."
        case .nonsense: "The simulated host sent an invalid answer. The host may still have carried out the request."
        case .cancelled: "The agent stopped waiting for the simulated host. The host may still have carried out the request."
        }
    }

    /// The failure of a query.
    var hypervisorError: HypervisorError {
        switch self {
        case .notSent(let reason): .unreachable(reason: "The simulated host could not be reached. \(reason)", advice: Self.checkHost)
        case .withheld: .unreachable(reason: operationCause)
        case .lost: .unreachable(reason: "The connection to the simulated host broke.", advice: Self.checkHost)
        case .timedOut: .unreachable(reason: "The simulated host did not answer in time.", advice: Self.checkHost)
        case .cancelled: .unreachable(reason: "The agent cancelled its request to the simulated host.")
        case .nonsense: .invalidAnswer(reason: "it cannot be parsed")
        }
    }
}
