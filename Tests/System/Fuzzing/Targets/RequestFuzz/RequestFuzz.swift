import AgentCore
import AgentPorts
import APIDocuments
import Dispatch
import FuzzedPool
import MachineDrafts
import OpenSSLTransport
import PoolModel
import PoolRequests
import PoolStateMachine
import Synchronization
import VMConfigFile
import XenAdapter

@testable import APIServer

private let client = wait { await Client() }

/// libFuzzer calls this function with each input: up to four requests, with the byte 0x1E between them. Each one is a line
/// `ACCOUNT METHOD TARGET`, and then its body. They go through the router, the handlers, the log's encoding, the state machine and the plan
/// for Xen.
@_cdecl("LLVMFuzzerTestOneInput")
package func fuzzRequests(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let requests = UnsafeBufferPointer(start: start, count: count).split(separator: 0x1E).prefix(4).map(Array.init)
    let client = client
    wait { await client.run(requests) }
    return 0
}

private func wait<Value: Sendable>(_ work: @escaping @Sendable () async -> Value) -> Value {
    let outcome = Outcome<Value>()
    Task {
        let value = await work()
        outcome.value.withLock { $0 = value }
        outcome.done.signal()
    }
    outcome.done.wait()
    guard let value = outcome.value.withLock({ $0 }) else { preconditionFailure("the work has no result") }
    return value
}

private final class Outcome<Value: Sendable>: Sendable {
    let value = Mutex<Value?>(nil)
    let done = DispatchSemaphore(value: 0)
}

/// Sends requests to a pool with some objects of each kind. Each input begins with the same state.
private final class Client: Sendable {
    private static let setup = [
        #"admin POST /v1/groups\#n{"name": "shop"}"#,
        account("ulla", "user"), account("vera", "viewer"), account("anna", "user"),
        #"admin POST /v1/repositories\#n{"name": "main", "path": "/OVS"}"#,
        #"admin POST /v1/networks\#n{"name": "lan", "kind": "bridge", "bridge": "xenbr0"}"#,
        #"ulla POST /v1/volumes\#n{"name": "data", "sizeMiB": 100}"#,
        #"ulla POST /v1/vms\#n{"name": "web01", "memoryMiB": 256, "disks": [{"sizeMiB": 100}]}"#,
        #"ulla POST /v1/vms\#n{"name": "web02", "memoryMiB": 256, "disks": [{"sizeMiB": 100}]}"#,
        #"ulla POST /v1/templates\#n{"name": "base", "fromMachine": "web01"}"#,
        #"ulla POST /v1/vms/web01/snapshots\#n{"name": "before"}"#,
        #"ulla POST /v1/rules\#n{"name": "apart", "kind": "anti-affinity", "strength": "soft", "machines": ["web01", "web02"]}"#,
        "ulla POST /v1/vms/web02/start\n",
    ]

    private let pool: MemoryPool
    private let api: PoolAPI
    private let first = Mutex(PoolState())

    init() async {
        pool = MemoryPool(firstToken: Self.digest("admin"))
        let review = HypervisorReview(rootReaders: XenDomainPlan.rootReaders(of:)) { configuration, _ in
            XenDomainPlan.warnings(for: configuration).map { ConfigurationWarning(line: $0.line, column: $0.column, message: $0.sentence) }
        }
        do {
            let issuer = CurrentAuthority(try CertificateAuthority.create(pool: MemoryPool.identity.description))
            api = PoolAPI(gateway: pool, archive: pool, issuer: issuer, clock: pool, review: review)
        } catch {
            preconditionFailure("there is no authority: \(error)")
        }
        for request in Self.setup {
            let answer = await send(Array(request.utf8))
            precondition(answer.status < 300, "the setup has failed at \(request): \(answer.text)")
        }
        first.withLock { $0 = pool.state }
    }

    func run(_ requests: [[UInt8]]) async {
        let before = first.withLock { $0 }
        pool.state = before
        for request in requests { _ = await send(request) }
        let after = pool.state
        guard after.events.since(before.appliedIndex, most: 1)?.isEmpty != true else { return }
        StateChecks.use(after, changedSince: before.appliedIndex)
        // An accepted value is used again by each later start and each later answer.
        for machine in after.machines.values where machine.changedAt > before.appliedIndex {
            for (method, rest) in [("GET", ""), ("POST", "/start")] {
                _ = await send(Array("admin \(method) /v1/vms/\(machine.name)\(rest)\n".utf8))
            }
        }
        _ = await send(Array("admin GET /metrics\n".utf8))
    }

    private func send(_ bytes: [UInt8]) async -> (status: Int, text: String) {
        let head = bytes.prefix { $0 != UInt8(ascii: "\n") }
        let words = String(decoding: head, as: UTF8.self).split(separator: " ").map(String.init)
        guard words.count == 3 else { return (400, "") }
        let body = Array(bytes.dropFirst(head.count + 1))
        let headers: NamedTexts = body.isEmpty ? [:] : ["content-type": "application/json", "content-length": "\(body.count)"]
        do throws(APIRefusal) {
            let request = try APIRequest(method: words[1], target: words[2], headers: headers, credential: .bearer(Self.digest(words[0]))) {
                _ throws(APIRefusal) in body
            }
            let reply = await api.reply(to: request)
            pool.settle()
            guard case .bytes(let content) = reply.content else { return (reply.status, "") }
            return (reply.status, String(decoding: content, as: UTF8.self))
        } catch {
            return (error.problem.status, "")
        }
    }

    private static func digest(_ account: String) -> SHA256Digest { SHA256Digest(of: Array(account.utf8)) }

    private static func account(_ name: String, _ role: String) -> String {
        #"admin POST /v1/accounts\#n{"name": "\#(name)", "role": "\#(role)", "groups": ["shop"], "tokenDigest": "\#(digest(name).hexadecimal)"}"#
    }
}

/// A pool of two servers that applies each command at once. Its servers do all work without a fault.
private final class MemoryPool: PoolGateway, PoolArchive, ClockPort {
    static let identity = UniqueIdentifier(high: 0x5F0C_3A52_6A0E_4F8E, low: 0x9F43_4A7A_1C3F_7D10)
    private static let storage = UniqueIdentifier(high: 7, low: 1)
    private static let wall = PoolTime(milliseconds: 1_309_421_109_120)

    private let present = Mutex(PoolState())
    private let minutes = Atomic<Int64>(0)

    var state: PoolState {
        get { present.withLock { $0 } }
        set { present.withLock { $0 = newValue } }
    }

    init(firstToken: SHA256Digest) {
        let admin = AccountDefinition(name: "admin", role: .administrator, token: firstToken)
        let foundation = PoolFoundation(
            pool: Self.identity, name: "fuzz", authority: firstToken, founder: Self.server("alpha", 1), account: admin)
        apply(.createPool(foundation), .server(ServerID(1)))
        apply(.createToken(JoinToken(secret: firstToken, roles: .all, lifetimeMilliseconds: 60_000)), .root(ServerID(1)))
        let token = TokenID(state.appliedIndex.number)
        apply(.join(JoinRequest(token: token, secret: firstToken, server: Self.server("beta", 2))), .joiner(token))
        for number in [1, 2] as [UInt64] { apply(.hello(Self.hello(number)), .server(ServerID(number))) }
    }

    /// Ends the storage jobs, and lets the placed machines run.
    func settle() {
        for _ in 0..<32 {
            guard let job = state.storageJobs.values.filter({ $0.server != nil }).min(by: { $0.id < $1.id }), let server = job.server else {
                break
            }
            let findings = StorageFindings(identity: state.repositories.count == 1 ? Self.storage : nil)
            apply(
                .storageReported(job.id, server: server, session: SessionNumber(1), attempt: job.attempt, .done(findings)), .server(server))
        }
        for machine in state.machines.values.sorted(by: { $0.id < $1.id }) {
            guard let placement = machine.placement, !placement.isStarted else { continue }
            apply(
                .observed(machine.id, server: placement.server, session: SessionNumber(1), epoch: placement.epoch, .running),
                .server(placement.server))
        }
    }

    private func apply(_ command: PoolCommand, _ principal: Principal) {
        _ = apply(PoolEntry(command: command, principal: principal, proposedAt: Self.wall))
    }

    private func apply(_ entry: PoolEntry) -> CommandOutcome {
        present.withLock { $0.apply(entry, at: $0.appliedIndex.next).outcome }
    }

    private static func server(_ text: String, _ number: UInt64) -> NewServer {
        guard let name = ServerName(text) else { preconditionFailure("\(text) is no name") }
        return NewServer(
            name: name, peerAddress: "10.0.0.\(number):8899", apiAddress: "10.0.0.\(number):4443", roles: .all,
            key: SHA256Digest(of: Array(text.utf8)), storage: UniqueIdentifier(high: number, low: number))
    }

    private static func hello(_ number: UInt64) -> ServerHello {
        let facts = ServerFacts(
            totalMemory: Mebibytes(65_536), reservedMemory: Mebibytes(1_024), processors: 16,
            cards: [NetworkInterfaceCard(name: "eth0", speed: KilobitsPerSecond(1_000_000))],
            bridges: [NetworkBridge(name: "xenbr0", cards: ["eth0"])],
            storageRoots: [StorageRoot(path: "/OVS", isShared: true, capacity: Mebibytes(100_000))], domainTypes: DomainType.allCases,
            hypervisor: "xen",
            repositories: [RepositorySighting(identity: storage, capacity: Mebibytes(100_000), free: Mebibytes(90_000), canClone: true)])
        return ServerHello(
            server: ServerID(number), session: SessionNumber(1), boot: UniqueIdentifier(high: 9, low: number),
            run: UniqueIdentifier(high: 8, low: number), storage: UniqueIdentifier(high: number, low: number),
            formatVersion: PoolCommand.newestFormat, agentVersion: "1.0", facts: facts)
    }

    // MARK: The ports

    /// Each reading is a minute later, so that no limit of a rate refuses an input.
    func now() -> AgentTime {
        AgentTime(monotonic: MonotonicInstant(nanoseconds: minutes.add(1, ordering: .relaxed).newValue * 60_000_000_000), wall: Self.wall)
    }

    func write(_ command: PoolCommand, principal: Principal, reason: String, idempotency: IdempotencyKey?, expected: LogIndex?) async
        -> GatewayWrite
    {
        let outcome = apply(StateChecks.transmitted(PoolEntry(command: command, principal: principal, proposedAt: Self.wall)))
        return GatewayWrite(answer: .outcome(outcome, index: state.appliedIndex), context: context())
    }

    func read<Value: Sendable>(_ consistency: ReadConsistency, _ body: @escaping @Sendable (PoolState, AnswerContext) -> Value) async
        -> GatewayRead<Value>
    {
        .value(body(state, context()), context())
    }

    func context() -> AnswerContext {
        let mastership = MastershipStatus(isMaster: true, master: ServerID(1), term: Term(1))
        return AnswerContext(answeredBy: ServerID(1), mastership: mastership, index: state.appliedIndex, age: nil)
    }

    func rehearse(_ entry: PoolEntry) async -> GatewayRead<PoolRefusal?> { .value(state.refusal(of: entry), context()) }
    func taskProgress() async -> [TaskProgress] { [] }
    func size(of entry: PoolEntry) -> Int { 0 }
    func appliedIndexes() -> AsyncStream<LogIndex> { AsyncStream { $0.finish() } }
    func transferMastership(to target: ServerID?) async {}

    func span(from first: LogIndex, through last: LogIndex) async throws(ArchiveRefusal) -> PoolSpan {
        PoolSpan(before: state, after: state, steps: [], firstKept: LogIndex(1))
    }
}
