import AgentCore
import AgentPorts
import EventLoops
import NIOCore
import NIOHTTP1
import NIOPosix
import OpenSSLTransport
import PoolModel
import PoolStateMachine
import Synchronization
import Testing

@testable import APIServer

@Suite("Answers without a task")
struct DirectAnswerTests {
    private static let requests: [(String, String, String, [String: String])] = [
        ("PUT", "/v1/vms/web01/tags/owner", #""anna""#, [:]),
        ("GET", "/v1/vms/web01/tags/owner", "", [:]),
        ("GET", "/v1/vms/web01/tags/owner?consistency=stale", "", [:]),
        ("PUT", "/v1/vms/web01/tags/owner", #""ben é""#, ["ovm-reason": "handover"]),
        ("GET", "/v1/vms/web01/tags/missing", "", [:]),
        ("GET", "/v1/vms/missing/tags/owner", "", [:]),
        ("PUT", "/v1/vms/missing/tags/owner", #""anna""#, [:]),
        ("DELETE", "/v1/vms/web01/tags/owner", "", ["idempotency-key": "5f0c3a52-6a0e-4f8e-9f43-4a7a1c3f7d11"]),
        ("DELETE", "/v1/vms/web01/tags/owner", "", ["idempotency-key": "5f0c3a52-6a0e-4f8e-9f43-4a7a1c3f7d11"]),
    ]

    @Test("an answer is the same with and without a task")
    func sameAnswers() async throws {
        let (scene, twin) = (try await Scene(), try await Scene())
        _ = try await scene.createMachine()
        _ = try await twin.createMachine()
        let direct = try await DirectScene(twin)
        for (method, target, body, headers) in Self.requests {
            let expected = try await scene.reply(method, target, bytes: Array(body.utf8), headers: headers)
            let answer = try #require(try await direct.send(method, target, body, headers), "\(method) \(target)")
            switch answer {
            case .text(let text): #expect(String(buffer: text).withoutDate == expected.text, "\(method) \(target)")
            case .reply(let reply): #expect(reply.text == expected.text, "\(method) \(target)")
            case .unusual: #expect(method == "GET" && expected.status != 200, "\(method) \(target)")
            }
        }
    }

    @Test("a read gets no tag if the account was locked while the read waited for the newest state")
    func checksAgain() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        _ = try await scene.reply("PUT", "/v1/vms/web01/tags/owner", bytes: Array(#""anna""#.utf8), headers: [:])
        let direct = try await DirectScene(scene)
        var parts = await scene.gateway.state.parts
        for position in parts.accounts.indices { parts.accounts[position].isLocked = true }
        var locked = try PoolState(restoring: parts)
        locked.skip(to: locked.appliedIndex.next)
        direct.pool.newest.withLock { $0 = locked }

        let answer = try await direct.send("GET", "/v1/vms/web01/tags/owner", "", [:])

        if case .unusual? = answer {} else { Issue.record("the read was answered") }
    }

    @Test(
        "an unusual request leaves no trace",
        arguments: [
            ("PUT", "/v1/vms/web01/tags/owner", #"{"a":1}"#, [:]),
            ("PUT", "/v1/vms/web01/tags/owner", #""ben \u00e9""#, [:]),
            ("PUT", "/v1/vms/web01/tags/owner", "", [:]),
            ("PUT", "/v1/vms/web01/tags/owner", #""anna""#, ["if-match": #""3""#]),
            ("PUT", "/v1/vms/web01/tags/owner", #""anna""#, ["authorization": "Bearer unknown"]),
            ("PUT", "/v1/vms/web01/tags/owner", #""anna""#, ["origin": "https://example.org"]),
            ("PUT", "/v1/vms/web01/tags/owner", #""anna""#, ["content-type": "text/plain"]),
            ("PUT", "/v1/vms/web01/tags/owner", #""anna""#, ["idempotency-key": "one"]),
            ("PUT", "/v1/vms/web01/tags/owner", #""anna""#, ["expect": "100-continue"]),
            ("PUT", "/v1/vms/web01/tags/own%20er", #""anna""#, [:]),
            ("PUT", "/v1/vms/web01/tags/owner?consistency=stale", #""anna""#, [:]),
            ("DELETE", "/v1/vms/web01/tags/", "", [:]),
            ("GET", "/v1/vms/web01/tags", "", [:]),
            ("GET", "/v1/vms/web01", "", [:]),
        ] as [(String, String, String, [String: String])])
    func unusualRequests(method: String, target: String, body: String, headers: [String: String]) async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        let direct = try await DirectScene(scene)
        let index = direct.pool.index
        #expect(try await direct.send(method, target, body, headers) == nil)
        #expect(direct.pool.index == index)
    }
}

extension APIReply {
    /// The reply as HTTP sends it, without the date.
    fileprivate var text: String {
        guard case .bytes(let bytes) = content else { return "a stream" }
        let fields = headers.map { "\($0.name): \($0.value)\r\n" }.joined()
        return "HTTP/1.1 \(status) OK\r\n\(fields)Content-Length: \(bytes.count)\r\n\r\n" + String(decoding: bytes, as: UTF8.self)
    }
}

extension String {
    fileprivate var withoutDate: String { replacing(#/Date: [^\r]*\r\n/#, with: "") }
}

/// Answers requests for tags without a task, from the state of another scene.
private struct DirectScene {
    let pool: DirectPool
    let service: PoolAPI

    init(_ scene: Scene) async throws {
        pool = await DirectPool(scene.gateway.state, scene.gateway.clock)
        service = PoolAPI(gateway: pool, archive: scene.archive, issuer: CurrentAuthority(scene.authority), clock: scene.gateway.clock)
    }

    /// Returns nil if the request needs a task.
    func send(_ method: String, _ target: String, _ body: String, _ headers: [String: String]) async throws -> TagAnswer? {
        var fields = ["authorization": "Bearer admin-secret"]
        if !body.isEmpty { fields.merge(["content-type": "application/json", "content-length": "\(body.utf8.count)"]) { $1 } }
        let head = HTTPRequestHead(
            version: .http1_1, method: HTTPMethod(rawValue: method), uri: target,
            headers: HTTPHeaders(fields.merging(headers) { $1 }.map { ($0.key, $0.value) }))
        let client = ClientFields.Client(address: ClientAddress("unknown"), host: "unknown", certificate: nil)
        guard let call = ClientFields(head.headers, of: client).flatMap({ TagCall(head, $0) }) else { return nil }
        let direct = try #require(service.pool.direct)
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let runner = RequestRunner(LoopExecutor(loop))
        let bytes = body.isEmpty ? nil : ByteBuffer(string: body)
        return await withCheckedContinuation { continuation in
            loop.execute {
                let isAnswered = service.answer(call, body: bytes, through: direct, runner, ByteBufferAllocator()) {
                    continuation.resume(returning: $0)
                }
                if !isAnswered { continuation.resume(returning: nil) }
            }
        }
    }
}

/// A pool that applies each command at once, without a task.
private final class DirectPool: DirectGateway {
    private let state: Mutex<PoolState>
    private let clock: FakeClock
    /// The state that a linearizable read finds, if this server is behind.
    let newest = Mutex<PoolState?>(nil)

    init(_ state: PoolState, _ clock: FakeClock) {
        self.state = Mutex(state)
        self.clock = clock
    }

    var index: LogIndex { state.withLock { $0.appliedIndex } }

    private func context(_ state: PoolState, age: Duration? = nil) -> AnswerContext {
        AnswerContext(
            answeredBy: ServerID(1), mastership: MastershipStatus(isMaster: true, master: ServerID(1), term: Term(7)),
            index: state.appliedIndex, age: age)
    }

    func propose(
        _ command: PoolCommand, principal: Principal, reason: String, idempotency: IdempotencyKey?, expected: LogIndex?,
        _ done: @escaping @Sendable (GatewayWrite) -> Void
    ) {
        let written = state.withLock { state in
            let entry = PoolEntry(
                command: command, principal: principal, proposedAt: clock.now().wall, reason: reason, idempotency: idempotency,
                expected: expected)
            let outcome = state.apply(entry, at: state.appliedIndex.next).outcome
            return GatewayWrite(answer: .outcome(outcome, index: state.appliedIndex), context: context(state))
        }
        done(written)
    }

    func look<Value: Sendable>(_ body: @Sendable (PoolState, AnswerContext) -> Value) -> Value? {
        let state = state.withLock { $0 }
        return body(state, context(state))
    }

    func lookFresh<Value: Sendable>(
        _ body: @escaping @Sendable (PoolState, AnswerContext) -> Value, _ done: @escaping @Sendable (Value?) -> Void
    ) {
        if let newest = newest.withLock({ $0 }) { state.withLock { $0 = newest } }
        done(look(body))
    }

    // MARK: For tasks

    func write(
        _ command: PoolCommand, principal: Principal, reason: String, idempotency: IdempotencyKey?, expected: LogIndex?
    ) async -> GatewayWrite {
        await withCheckedContinuation { continuation in
            propose(command, principal: principal, reason: reason, idempotency: idempotency, expected: expected) {
                continuation.resume(returning: $0)
            }
        }
    }

    func read<Value: Sendable>(
        _ consistency: ReadConsistency, _ body: @escaping @Sendable (PoolState, AnswerContext) -> Value
    ) async -> GatewayRead<Value> {
        let state = state.withLock { $0 }
        return .value(body(state, context(state)), context(state))
    }

    func taskProgress() async -> [TaskProgress] { [] }
    func context() async -> AnswerContext { state.withLock { context($0) } }
    func appliedIndexes() -> AsyncStream<LogIndex> { AsyncStream { $0.finish() } }
    func transferMastership(to target: ServerID?) async {}
}
