import AgentCore
package import AgentPorts
import APIClient
package import APIDocuments
import FoundationEssentials
package import LeaseDevices
package import Logging
package import PoolModel
package import PoolRequests
import PoolStateMachine
package import ServerEnvironment
import Synchronization

/// The self-tests of one agent: it runs them, keeps the last result, and removes the objects of runs that were interrupted.
package final class SelfTestDesk: SelfTestPort {
    private static let fileBytes: Int = 16 << 20

    private struct Order: Sendable {
        let request: SelfTestRequest
        let mark: SelfTestMark
        let report: SelfTestReport
    }

    private struct State {
        var report: SelfTestReport?
        var work: Task<Void, Never>?
        var isCancelled: Bool = false
    }

    private let server: ServerID
    private let pool: PoolAccess
    private let clients: PoolClients
    private let consoles: any ConsoleGateway
    private let stalls: StallKeeper
    private let shares: ShareFinder = ShareFinder()
    private let clock: any ClockPort
    private let directory: DataDirectory
    private let isSimulated: Bool
    private let log: Logger
    private let state: Mutex<State> = Mutex(State())
    private let orders: (stream: AsyncStream<Order>, continuation: AsyncStream<Order>.Continuation) = AsyncStream.makeStream(of: Order.self)

    package init(
        on server: ServerID, pool: PoolAccess, consoles: any ConsoleGateway, hypervisor: any HypervisorPort, holder: HolderFolder,
        clock: any ClockPort, directory: DataDirectory, isSimulated: Bool, log: Logger
    ) {
        self.server = server
        self.pool = pool
        self.consoles = consoles
        self.clock = clock
        self.directory = directory
        self.isSimulated = isSimulated
        self.log = log
        clients = PoolClients(own: server, pool: pool, directory: directory)
        stalls = StallKeeper(HolderStall(folder: holder), hypervisor: hypervisor, log: log)
        load()
    }

    // MARK: Requests

    package var last: SelfTestDocument? { state.withLock { $0.report }?.document }

    package func begin(_ request: SelfTestRequest, on name: String) -> SelfTestDocument? {
        let mark: SelfTestMark = SelfTestMark(newOn: server)
        let report: SelfTestReport = SelfTestReport(SelfTestDocument(id: mark.id, server: name, isSimulated: isSimulated, startedAt: now))
        let isFree: Bool = state.withLock { state in
            guard state.report?.document.isRunning != true else { return false }
            state = State(report: report)
            return true
        }
        guard isFree else { return nil }
        orders.continuation.yield(Order(request: request, mark: mark, report: report))
        return report.document
    }

    package func cancel() -> SelfTestDocument? {
        let found: State? = state.withLock { state in
            guard state.report?.document.isRunning == true else { return nil }
            state.isCancelled = true
            return state
        }
        found?.work?.cancel()
        return found?.report?.document
    }

    package func take(_ step: SelfTestStepRequest.Step, of test: String) async throws(APIRefusal) -> SelfTestStepDocument {
        try await stalls.take(step, of: test)
    }

    package func isShared(folder: String) async -> Bool? { await shares.isShared(folder) }

    // MARK: Runs

    /// Works until the task is cancelled.
    package func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.stalls.run() }
            group.addTask {
                await Sweeper(clients: self.clients, log: self.log).run { self.last.flatMap { $0.isRunning ? $0.id : nil } }
            }
            for await order in orders.stream { await carryOut(order) }
        }
    }

    private func carryOut(_ order: Order) async {
        store(order.report)
        log.info("Self-test \(order.mark.id) begins.")
        do {
            let client: PoolClient = try await clients.ofPool(reason: "self-test \(order.mark.id)")
            await withDiscardingTaskGroup { group in
                group.addTask { await self.keepStoring(order.report) }
                await perform(order, client)
                group.cancelAll()
            }
            await client.shutdown()
        } catch {
            order.report.add(SelfTestCheckDocument(.server), Finding(error, code: "pool-silent"))
        }
        if Task.isCancelled {
            order.report.end(as: .interrupted, at: nil)
        } else {
            order.report.end(as: state.withLock { $0.isCancelled } ? .cancelled : nil, at: now)
        }
        store(order.report)
        log.info("Self-test \(order.mark.id) has ended: \(order.report.document.status).")
    }

    private func perform(_ order: Order, _ client: PoolClient) async {
        let run: SelfTestRun = SelfTestRun(
            order.mark, report: order.report, client: client, clients: clients, pool: pool, consoles: consoles)
        // The checks have a task of their own, so that the removal still works after they were cancelled.
        let work: Task<Void, Never> = Task { await run.perform(order.request) }
        let isCancelled: Bool = state.withLock { state in
            state.work = work
            return state.isCancelled
        }
        if isCancelled { work.cancel() }
        await withTaskCancellationHandler {
            await work.value
        } onCancel: {
            work.cancel()
        }
        order.report.announce("Removing the objects of the test.")
        if let stalled = order.request.fence {
            do { _ = try await clients.take(SelfTestStepRequest(.resume, of: order.mark.id), on: stalled) } catch {
                log.debug("Server \(stalled) does not answer. If its lease holder still stalls, its agent ends that.")
            }
        }
        order.report.add(SelfTestCheckDocument(.cleanup), await Remover(client, clients, order.mark).remove())
    }

    private var now: APITime { APITime(milliseconds: clock.now().wall.milliseconds) }

    // MARK: The last result

    private var file: String { "\(directory.path)/self-test.json" }

    private func load() {
        guard SystemFile.exists(file) else { return }
        do {
            let bytes: [UInt8] = try directory.read(file, limit: Self.fileBytes)
            let report: SelfTestReport = SelfTestReport(try APIJSON.decode(SelfTestDocument.self, from: Data(bytes)))
            if report.document.isRunning { report.end(as: .interrupted, at: nil) }
            state.withLock { $0.report = report }
        } catch {
            log.warning("The agent cannot read the result of its last self-test in \(file). The next test replaces that file.")
        }
    }

    /// The checks that have ended survive a crash. A large pool has thousands, so the file is not written for each one.
    private func keepStoring(_ report: SelfTestReport) async {
        var stored: Int = 0
        while await Cadence.wait(.seconds(1)) {
            let count: Int = report.document.checks.count
            if count != stored { store(report) }
            stored = count
        }
    }

    private func store(_ report: SelfTestReport) {
        do { try directory.write(try APIJSON.bytes(of: report.document), to: file) } catch {
            log.warning("The agent cannot store the result of the self-test in \(file). It keeps the result until it ends.")
        }
    }
}
