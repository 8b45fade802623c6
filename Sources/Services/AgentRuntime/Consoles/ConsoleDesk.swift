import AgentCore
package import AgentPorts
import ConsoleStreams
package import Logging
package import PoolModel

/// Opens the consoles of this server's domains for clients and for other members. Opens the consoles of other servers through them.
///
/// This runs outside the agent's loop, because the core does not know consoles.
package actor ConsoleDesk: ConsoleGateway, ConsoleCallReceiver {
    private let pool: PoolID
    private let server: ServerID
    private let hypervisor: any HypervisorPort
    private let consoles: any ConsolePort
    private let network: any ConsoleGateway
    private let log: Logger
    /// The open text consoles, by domain.
    private var hubs: [UInt32: ConsoleHub] = [:]
    private var hasEnded = false
    private let jobs: AsyncStream<Job>
    private let work: AsyncStream<Job>.Continuation

    private typealias Job = @Sendable () async -> Void

    /// - Parameters:
    ///   - server: this agent's server.
    ///   - hypervisor: finds the domain of a placement.
    ///   - network: opens the consoles of other members.
    package init(
        pool: PoolID, server: ServerID, hypervisor: any HypervisorPort, consoles: any ConsolePort, network: any ConsoleGateway, log: Logger
    ) {
        self.pool = pool
        self.server = server
        self.hypervisor = hypervisor
        self.consoles = consoles
        self.network = network
        self.log = log
        // The queue is limited: by the consoles that the network accepts, and one more for each domain with an open console.
        (jobs, work) = AsyncStream.makeStream(of: Job.self)
    }

    /// Serves consoles until the task is cancelled. Then all consoles close.
    package nonisolated func run() async {
        await withDiscardingTaskGroup { group in
            for await job in jobs { group.addTask(operation: job) }
            group.cancelAll()
        }
        await finish()
    }

    /// Fails the callers that still wait for a console, because no console opens any more.
    private func finish() async {
        hasEnded = true
        for hub in hubs.values { await hub.abandon() }
        hubs = [:]
    }

    package nonisolated func open(_ request: ConsoleRequest, on server: ServerID) async throws(ConsoleFailure) -> any ConsoleStream {
        if server == self.server { try await openHere(request) } else { try await network.open(request, on: server) }
    }

    package nonisolated func received(_ call: any ConsoleCall) {
        work.yield { await self.answer(call) }
    }

    private nonisolated func answer(_ call: any ConsoleCall) async {
        do throws(ConsoleFailure) {
            let stream = try await openHere(call.request)
            let request = call.request
            log.info("server \(call.caller) shows the \(request.kind) console of \(request.name) to \(request.principal)")
            await ConsoleRelay.run(call.accept(), stream)
        } catch {
            call.refuse(error)
        }
    }

    // MARK: This server's domains

    private func openHere(_ request: ConsoleRequest) async throws(ConsoleFailure) -> any ConsoleStream {
        switch request.kind {
        case .log: return FinishedConsole(try await consoles.consoleLog(of: request.machine, in: pool))
        case .display, .thumbnail: return try await consoles.console(of: try await domain(of: request), .display)
        case .text: return try await openText(of: try await domain(of: request))
        }
    }

    /// Finds the domain of exactly this placement.
    private func domain(of request: ConsoleRequest) async throws(ConsoleFailure) -> UInt32 {
        let reports: [DomainReport]
        do {
            reports = try await hypervisor.listDomains()
        } catch {
            throw ConsoleFailure(error)
        }
        let found = reports.first { $0.ownership?.machine == request.machine && $0.ownership?.epoch == request.epoch }
        guard let found else {
            throw .notRunning(cause: "The console cannot be opened, because virtual machine \(request.name) is not running.")
        }
        return found.domain
    }

    /// Opens a text console, or joins the open one. All viewers share it, because the pseudo-terminal sends each byte to only one reader.
    private func openText(of domain: UInt32) async throws(ConsoleFailure) -> any ConsoleStream {
        if let hub = hubs[domain], let viewer = try await hub.join() { return viewer }
        guard !hasEnded else { throw .lost(cause: "The agent on the virtual machine's server is stopping.") }
        let hub = ConsoleHub()
        hubs[domain] = hub
        work.yield { [consoles] in
            await hub.run { () throws(ConsoleFailure) in try await consoles.console(of: domain, .text) }
            await self.forget(hub, of: domain)
        }
        guard let viewer = try await hub.join() else {
            throw .notRunning(cause: "The console could not be opened, probably because the virtual machine has just stopped.")
        }
        return viewer
    }

    private func forget(_ hub: ConsoleHub, of domain: UInt32) {
        if hubs[domain] === hub { hubs[domain] = nil }
    }
}
