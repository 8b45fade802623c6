import AgentCore
import AgentPorts
import APIClient
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import SelfTestGuest
import Synchronization

/// One run: the order of its parts, and the things that they share.
final class SelfTestRun: Sendable {
    let mark: SelfTestMark
    let client: PoolClient
    let clients: PoolClients
    let report: SelfTestReport
    private let pool: PoolAccess
    private let consoles: any ConsoleGateway
    private let guests: Mutex<Int> = Mutex(0)

    init(
        _ mark: SelfTestMark, report: SelfTestReport, client: PoolClient, clients: PoolClients, pool: PoolAccess,
        consoles: any ConsoleGateway
    ) {
        self.mark = mark
        self.report = report
        self.client = client
        self.clients = clients
        self.pool = pool
        self.consoles = consoles
    }

    /// Whether the repository has a mark. It gets one when a guest uses it while two servers see it, and keeps it for good.
    func wasShared(_ repository: RepositoryDocument) async -> Bool {
        let number: UInt64 = repository.id
        let read: GatewayRead<Bool> = await pool.read(.stale, seenBy: .everything) { state, _ in
            state.repositories.contains { $0.id.number == number && $0.mark != nil }
        }
        guard case .value(let hasMark, _) = read else { return false }
        return hasMark
    }

    /// Asks the only server of a folder whether that is a share. Nil if the server cannot tell.
    func isOnShare(_ repository: RepositoryDocument) async -> Bool? {
        guard repository.kind == RepositoryKind.folder.rawValue, let server: String = repository.servers.first else { return false }
        var question: SelfTestStepRequest = SelfTestStepRequest(.look, of: mark.id)
        question.folder = repository.location
        do { return try await clients.take(question, on: server).isShared } catch { return nil }
    }

    /// Carries out all checks. The caller removes the last objects, also if the task is cancelled.
    func perform(_ request: SelfTestRequest) async {
        if let server = request.fence { return await FenceTrial(self, server: server).perform() }
        let scope: SelfTestScope
        do { scope = try await SelfTestScope(request, client) } catch {
            return report.add(SelfTestCheckDocument(.server), Finding(error, code: "pool-silent"))
        }
        for server in scope.servers + scope.bystanders {
            report.add(SelfTestCheckDocument(.server, server: server.name), all: Evidence.findings(of: server))
        }
        guard !scope.active.isEmpty else {
            let cause: String = "None of the chosen servers can start a virtual machine."
            let finding: Finding = Finding("no-server", cause, remedy: "Start a server, or end its maintenance.")
            return report.add(SelfTestCheckDocument(.start), finding)
        }
        await NetworkTrial(self, scope).perform()
        await RepositoryTrial.perform(self, scope)
        // A new pool has chosen its slots by now.
        if scope.hasProtection { await checkProtection() }
    }

    private func checkProtection() async {
        let check: SelfTestCheckDocument = SelfTestCheckDocument(.protection)
        do {
            let pool: PoolDocument = try await client.call(API.showPool)
            let members: [ServerDocument] = try await client.readAll(API.listServers).elements
            let hasShare: Bool = try await client.repositories().elements.contains { $0.servers.count > 1 }
            let isExpected: Bool = members.count >= 3 && hasShare || pool.settings.highAvailability?.slotsPath != nil
            report.add(check, all: Evidence.findings(of: pool.highAvailability, among: members, isExpected: isExpected))
        } catch {
            report.add(check, Finding(error, code: "pool-silent"))
        }
    }

    func nextName() -> String {
        let number: Int = guests.withLock { count in
            count += 1
            return count
        }
        return mark.name("guest\(number)")
    }

    /// Makes room for the next guests. The removal at the end reports the objects that stay.
    func tidy() async { _ = await Remover(client, clients, mark).remove() }

    /// The link does not use the API, which would add an event for each question.
    func link(to id: VirtualMachineID) -> GuestLink {
        GuestLink(timeout: SelfTestTimes.guest) { [pool, consoles] () async throws(ConsoleFailure) -> any ConsoleStream in
            let read: GatewayRead<VirtualMachine?> = await pool.read(.stale, seenBy: .everything) { state, _ in state.machine(id) }
            guard case .value(let machine?, _) = read, let placement = machine.placement else {
                throw ConsoleFailure.notRunning(cause: "Its virtual machine does not run any more.")
            }
            let request: ConsoleRequest = ConsoleRequest(.text, of: id, name: machine.name, epoch: placement.epoch, principal: "self-test")
            return try await consoles.open(request, on: placement.server)
        }
    }
}
