import AgentCore
import AgentPorts
import Foundation
import Logging
import PoolModel
import PoolStateMachine
import ServerEnvironment
import Synchronization
import Testing

@testable import Alerting

/// A pool of the servers alpha and beta with a real state, and real receivers for its alerts.
final class AlertScene: PoolGateway, ClockPort {
    struct Received: Decodable {
        let channel: String
        /// The subject of a mail, or the path of a POST.
        let subject: String
        let text: String
        let arguments: String
        let headers: [String]?
        let to: [String]?
        let alerts: [String]?
        let titles: [String]?
        let isEncrypted: Bool?
        let isLoggedIn: Bool?
    }

    struct Facts {
        var state = PoolState()
        var seconds: Int64 = 0
        var hasMaster = true
        var master = AlertScene.alpha
        var losesWrites = false
        var loads: [VirtualMachineID: MachineLoad] = [:]
        var measurements = 0
    }

    static let password = #"se"c\ret pa:ss"#
    static let (alpha, beta) = (ServerID(1), ServerID(2))

    let facts = Mutex(Facts())
    let folder = "\(NSTemporaryDirectory())/ovm-alerts-\(UUID())"
    private let ports: [String: Int]
    private let input = Pipe()

    init() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        let (process, output) = (Process(), Pipe())
        process.executableURL = URL(filePath: "/usr/bin/python3")
        process.arguments = [URL(filePath: #filePath).deletingLastPathComponent().appending(path: "receivers.py").path, folder]
        (process.standardInput, process.standardOutput) = (input, output)
        try process.run()
        let line = output.fileHandleForReading.availableData
        try #require(!line.isEmpty, "The receivers did not start. Run Deploy/install-packages.sh to get python3-aiosmtpd.")
        ports = try JSONDecoder().decode([String: Int].self, from: line)
        try found()
    }

    deinit {
        input.fileHandleForWriting.closeFile()
        do { try FileManager.default.removeItem(atPath: folder) } catch { print("could not delete \(folder)") }
    }

    private func found() throws {
        func digest(_ number: UInt8) throws -> SHA256Digest { try #require(SHA256Digest(bytes: Array(repeating: number, count: 32))) }
        func identifier(_ number: UInt64) -> UniqueIdentifier { UniqueIdentifier(high: 1, low: number) }
        let servers = try zip(["alpha", "beta"], [UInt8(1), 2]).map { name, number in
            NewServer(
                name: try #require(ServerName(name)), peerAddress: "\(name):8899", apiAddress: "\(name):4443", roles: .all,
                key: try digest(number), storage: identifier(UInt64(number)))
        }
        let account = AccountDefinition(name: "admin", role: .administrator, token: try digest(3))
        let foundation = PoolFoundation(
            pool: identifier(9), name: "clinic", authority: try digest(4), founder: servers[0], account: account)
        apply(.createPool(foundation), by: .server(Self.alpha))
        apply(.createToken(JoinToken(secret: try digest(5), roles: .all, lifetimeMilliseconds: 60_000)))
        apply(.join(JoinRequest(token: TokenID(2), secret: try digest(5), server: servers[1])), by: .joiner(TokenID(2)))
        let hardware = ServerFacts(
            totalMemory: Mebibytes(8_192), reservedMemory: Mebibytes(1_024), processors: 4, cards: [], bridges: [], storageRoots: [],
            domainTypes: [.pv], hypervisor: "simulated")
        for id in [Self.alpha, Self.beta] {
            let hello = ServerHello(
                server: id, session: SessionNumber(1), boot: identifier(7), run: identifier(8), storage: identifier(id.number),
                hardware: nil,
                formatVersion: PoolCommand.newestFormat, agentVersion: "1", facts: hardware, unmanagedDomains: [])
            apply(.hello(hello), by: .server(id))
        }
    }

    // MARK: Setting the scene

    var table: AlertTable { facts.withLock { $0.state.alerts } }

    func url(_ scheme: String, _ port: String, _ path: String = "") -> String { "\(scheme)://127.0.0.1:\(ports[port] ?? 0)\(path)" }

    func apply(_ command: PoolCommand, by principal: Principal = .root(AlertScene.alpha)) {
        let entry = PoolEntry(command: command, principal: principal, proposedAt: now().wall)
        let outcome = facts.withLock { $0.state.apply(entry, at: $0.state.appliedIndex.next).outcome }
        if case .refused(let refusal) = outcome { Issue.record("\(refusal)") }
    }

    func useBothChannels() {
        let change = AlertSettingsChange(
            mailTo: ["ops@example.org"], mailServer: url("smtp", "plain"), webhook: url("http", "http", "/token"))
        apply(.alerts(.configure(change)))
    }

    func reachBeta(_ isReachable: Bool) {
        apply(.reachability(server: Self.beta, session: SessionNumber(1), isReachable: isReachable), by: .master(Self.alpha))
    }

    /// A new duty is a new master, or an agent after its restart.
    func duty(_ courier: AlertCourier = AlertCourier()) -> AlertDuty {
        let log = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        return AlertDuty(
            on: Self.alpha, pool: self, clock: self, directory: DataDirectory(folder), courier: courier, log: log,
            loads: { _ in
                self.facts.withLock { facts in
                    facts.measurements += 1
                    return facts.loads
                }
            },
            certificates: { (PoolTime(milliseconds: 1 << 50), PoolTime(milliseconds: 1 << 50)) })
    }

    /// Lets the duty work once in each second.
    func pass(_ seconds: Int, _ duty: AlertDuty) async {
        for _ in 0..<seconds {
            facts.withLock { $0.seconds += 1 }
            await duty.review()
            for channel in AlertChannel.allCases { await duty.deliver(by: channel) }
        }
    }

    /// The messages since the last call.
    func received() throws -> [Received] {
        guard let data = FileManager.default.contents(atPath: "\(folder)/received") else { return [] }
        try FileManager.default.removeItem(atPath: "\(folder)/received")
        return try data.split(separator: 10).map { try JSONDecoder().decode(Received.self, from: $0) }
    }

    // MARK: Ports

    func now() -> AgentTime {
        let seconds = facts.withLock { $0.seconds }
        return AgentTime(monotonic: .zero + .seconds(seconds), wall: PoolTime(milliseconds: 1_800_000_000_000) + .seconds(seconds))
    }

    func context() -> AnswerContext {
        let hasMaster = facts.withLock { $0.hasMaster }
        let master = facts.withLock { $0.master }
        let status = MastershipStatus(isMaster: hasMaster && master == Self.alpha, master: hasMaster ? master : nil, term: Term(1))
        return AnswerContext(
            answeredBy: Self.alpha, mastership: status, index: .zero, age: hasMaster ? .zero : nil, voters: [Self.alpha, Self.beta])
    }

    func write(_ command: PoolCommand, principal: Principal, reason: String, idempotency: IdempotencyKey?, expected: LogIndex?)
        -> GatewayWrite
    {
        guard !facts.withLock({ $0.losesWrites }) else { return GatewayWrite(answer: .unknown(cause: .empty), context: context()) }
        apply(command, by: principal)
        return GatewayWrite(answer: .outcome(.done(.none), index: .zero), context: context())
    }

    func read<Value: Sendable>(_: ReadConsistency, _ body: @escaping @Sendable (PoolState, AnswerContext) -> Value) -> GatewayRead<Value> {
        .value(body(facts.withLock { $0.state }, context()), context())
    }

    func rehearse(_ entry: PoolEntry) -> GatewayRead<PoolRefusal?> { .value(nil, context()) }
    func size(of entry: PoolEntry) -> Int { 0 }
    func taskProgress() -> [TaskProgress] { [] }
    func appliedIndexes() -> AsyncStream<LogIndex> { AsyncStream { $0.finish() } }
    func transferMastership(to target: ServerID?) {}
}
