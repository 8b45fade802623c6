import AgentCore
import APIDocuments
import NIOCore
import NIOEmbedded
import OpenSSLTransport
import PoolModel
import Synchronization
import Testing

@testable import APIServer
@testable import PoolRequests

@Suite("Limits for clients")
struct LimitTests {
    private let start = MonotonicInstant.zero + .seconds(1_000)

    @Test("a token bucket allows a burst and then a fixed rate, for each key")
    func buckets() {
        var buckets = TokenBuckets<String>(rate: 10, burst: 3, capacity: 8)

        let burst = (0..<4).map { _ in buckets.take("a", at: start) }
        let other = buckets.take("b", at: start)
        let later = [100, 100, 250, 250, 250].map { buckets.take("a", at: start + .milliseconds($0)) }

        #expect(burst == [nil, nil, nil, .milliseconds(100)])
        #expect(other == nil)
        #expect(later == [nil, .milliseconds(100), nil, .milliseconds(50), .milliseconds(50)])
    }

    @Test("the number of stored keys is limited, and full buckets are removed")
    func boundedBuckets() {
        var buckets = TokenBuckets<Int>(rate: 10, burst: 1, capacity: 2)

        let crowd = (0..<3).map { buckets.take($0, at: start) }
        let later = (10..<12).map { buckets.take($0, at: start + .milliseconds(100)) }

        #expect(crowd == [nil, nil, .milliseconds(100)])
        #expect(later == [nil, nil])
    }

    @Test("connections are limited for each address; a new one may replace an idle one, but not often, and closed ones do not count")
    func connectionsOfAddress() {
        let rateLimiter = ClientRateLimiter()
        let address = ClientAddress("10.0.0.1")

        let permits = (0..<200).compactMap { _ in rateLimiter.enter(address, at: start) {} }
        let other = rateLimiter.enter(ClientAddress("10.0.0.2"), at: start) {}
        permits.last?.leave()
        let again = rateLimiter.enter(address, at: start) {}
        let oneMore = rateLimiter.enter(address, at: start) {}

        #expect(permits.count == APILimits.connectionsOfAddress + APILimits.displacementBurst)
        #expect(other != nil && again != nil && oneMore == nil)
        #expect(rateLimiter.connections == APILimits.connectionsOfAddress + 1)
        #expect(rateLimiter.refusedConnections == 200 - APILimits.connectionsOfAddress + 1)
    }

    @Test("unknown callers cannot lock others out: a new connection replaces their oldest one, but not that of a known caller")
    func strangersMakeRoom() {
        let rateLimiter = ClientRateLimiter()
        let closed = Mutex<[Int]>([])
        rateLimiter.enter(ClientAddress("10.0.0.1"), at: start) { closed.withLock { $0.append(-1) } }?.recognise()

        for number in 0..<APILimits.connections {
            let address = ClientAddress("10.1.\(number / 250).\(number % 250)")
            _ = rateLimiter.enter(address, at: start) { closed.withLock { $0.append(number) } }
        }
        let newcomer = rateLimiter.enter(ClientAddress("10.0.0.2"), at: start) {}

        let order = closed.withLock { $0 }

        #expect(newcomer != nil && rateLimiter.connections == APILimits.strangers + 1)
        #expect(order == Array(0...(APILimits.connections - APILimits.strangers)))
    }

    @Test("known callers can have all connections")
    func knownCallersFill() {
        let rateLimiter = ClientRateLimiter()

        for number in 0..<APILimits.connections {
            rateLimiter.enter(ClientAddress("10.1.\(number / 250).\(number % 250)"), at: start) {}?.recognise()
        }

        #expect(rateLimiter.connections == APILimits.connections)
        let oneMore = rateLimiter.enter(ClientAddress("10.0.0.1"), at: start) {}
        #expect(oneMore == nil)
    }

    @Test("an idle connection is replaced before one with a running request, but slow requests cannot keep all seats")
    func idleStrangersLeaveFirst() {
        let rateLimiter = ClientRateLimiter()
        let closed = Mutex<[Int]>([])
        for number in 0..<APILimits.strangers {
            let permit = rateLimiter.enter(ClientAddress("10.1.0.\(number)"), at: start) { closed.withLock { $0.append(number) } }
            if number != 7 { permit?.setAnswering(true) }
        }

        let first = rateLimiter.enter(ClientAddress("10.0.0.1"), at: start) {}
        first?.setAnswering(true)
        let second = rateLimiter.enter(ClientAddress("10.0.0.1"), at: start) {}
        let order = closed.withLock { $0 }

        #expect(first != nil && second != nil)
        #expect(order == [7, 0])
    }

    @Test("an IPv6 network of 64 bits is one client, and a mapped IPv4 address counts as IPv4")
    func addresses() throws {
        let one = ClientAddress(try SocketAddress(ipAddress: "2001:db8::1", port: 1))
        let two = ClientAddress(try SocketAddress(ipAddress: "2001:db8::ffff:2", port: 2))
        let elsewhere = ClientAddress(try SocketAddress(ipAddress: "2001:db8:0:1::1", port: 1))

        #expect(one == two && one != elsewhere)
        #expect(ClientAddress(try SocketAddress(ipAddress: "::ffff:10.0.0.1", port: 1)) == ClientAddress("10.0.0.1"))
        #expect(ClientAddress(try SocketAddress(ipAddress: "10.0.0.1", port: 9)) == ClientAddress("10.0.0.1"))
    }

    @Test("a principal with too many requests gets 429 and Retry-After, but others do not")
    func tooFast() async throws {
        let scene = try await Scene()
        for _ in 0..<APILimits.requestBurst { _ = scene.service.rateLimiter.request(of: .account(AccountID(1)), at: FakeClock.now) }

        let refused = try await scene.send("GET", "/v1/master")
        let other = try await scene.send("GET", "/v1/master", as: "vera")

        #expect(refused.status == 429 && refused.problem?.kind == .tooMany)
        #expect(refused.headers["Retry-After"] == "1")
        #expect(other.status == 200)
    }

    @Test("too many unknown credentials get 429, but known callers from the same address do not")
    func strangers() async throws {
        let scene = try await Scene()
        var statuses: [Int] = []

        for number in 0...APILimits.failureBurst {
            statuses.append(try await scene.send("GET", "/v1/master", credential: .bearer(Scene.digest("guess \(number)"))).status)
        }

        #expect(statuses.dropLast().allSatisfy { $0 == 401 })
        #expect(statuses.last == 429)
        #expect(try await scene.send("GET", "/v1/master").status == 200)
        #expect(try await scene.send("GET", "/v1/master", as: nil).status == 429)
    }
}

@Suite("Slow clients")
struct SlowClientTests {
    private func channel() throws -> EmbeddedChannel {
        let channel = EmbeddedChannel(handler: ConnectionGuard())
        try channel.connect(to: SocketAddress(ipAddress: "10.0.0.1", port: 1)).wait()
        return channel
    }

    private func note(_ phase: ConnectionGuard.Phase, _ channel: EmbeddedChannel) throws {
        try channel.pipeline.syncOperations.handler(type: ConnectionGuard.self).note(phase)
    }

    private func send(_ text: String, to channel: EmbeddedChannel) throws {
        try channel.writeInbound(ByteBuffer(string: text))
    }

    @Test("frequent requests for the OpenAPI document get 429, but other requests do not")
    func describesSlowly() async throws {
        let scene = try await Scene()
        var statuses: [Int: Int] = [:]

        for _ in 0..<(APILimits.failureBurst + 20) {
            statuses[try await scene.send("GET", "/openapi.json", as: nil).status, default: 0] += 1
        }

        let most = APILimits.failureBurst / APILimits.descriptionCost
        #expect(statuses == [200: most, 429: APILimits.failureBurst + 20 - most])
        #expect(try await scene.send("GET", "/healthz", as: nil).status == 200)
        #expect(try await scene.send("GET", "/v1/pool").status == 200)
    }

    @Test("a head must be complete within the time limit, even if bytes keep arriving")
    func trickle() throws {
        let channel = try channel()

        for _ in 0..<9 {
            try send("G", to: channel)
            channel.embeddedEventLoop.advanceTime(by: .seconds(1))
        }
        let before = channel.isActive
        channel.embeddedEventLoop.advanceTime(by: .seconds(1))

        #expect(before && !channel.isActive)
    }

    @Test("a connection may be idle between requests, but a head that has begun has a time limit")
    func rests() throws {
        let channel = try channel()
        try send("GET", to: channel)
        try note(.requestBegan, channel)
        channel.embeddedEventLoop.advanceTime(by: .seconds(300))
        let whileAnswering = channel.isActive
        try note(.requestEnded, channel)
        channel.embeddedEventLoop.advanceTime(by: .seconds(50))
        let atRest = channel.isActive

        try send("G", to: channel)
        channel.embeddedEventLoop.advanceTime(by: .seconds(9))
        let withinHead = channel.isActive
        channel.embeddedEventLoop.advanceTime(by: .seconds(1))

        #expect(whileAnswering && atRest && withinHead)
        #expect(!channel.isActive)
    }

    @Test("a slow head gets 408 before the connection closes, but a silent client gets no answer")
    func tellsSlowHeads() throws {
        let (slow, silent) = (try channel(), try channel())
        for channel in [slow, silent] {
            channel.pipeline.fireUserInboundEventTriggered(TLSHandshakeCompleted(peer: nil, version: "TLSv1.3"))
        }
        try send("GET /heal", to: slow)

        for channel in [slow, silent] { channel.embeddedEventLoop.advanceTime(by: .seconds(10)) }
        let told = try slow.readOutbound(as: ByteBuffer.self).map { String(buffer: $0) }
        let nothing = try silent.readOutbound(as: ByteBuffer.self)

        #expect(told?.hasPrefix("HTTP/1.1 408 Request Timeout\r\nConnection: close\r\nContent-Type: application/problem+json") == true)
        #expect(told?.contains("urn:ovm:problem:too-slow") == true)
        #expect(nothing == nil && !slow.isActive && !silent.isActive)
    }

    @Test("the rest of a body that nobody reads has a time limit, and gets no second answer")
    func unreadRest() throws {
        let channel = try channel()
        channel.pipeline.fireUserInboundEventTriggered(TLSHandshakeCompleted(peer: nil, version: "TLSv1.3"))
        try note(.requestBegan, channel)
        try note(.restExpected, channel)

        channel.embeddedEventLoop.advanceTime(by: .seconds(29))
        try send("x", to: channel)
        let before = channel.isActive
        channel.embeddedEventLoop.advanceTime(by: .seconds(1))

        #expect(before && !channel.isActive)
        #expect(try channel.readOutbound(as: ByteBuffer.self) == nil)
    }

    @Test("each part of an upload has a time limit, but the time to store it does not count")
    func stalledUpload() throws {
        let channel = try channel()
        try send("PATCH", to: channel)
        func pass(_ phase: ConnectionGuard.Phase, _ seconds: Int64) throws -> Bool {
            try note(phase, channel)
            channel.embeddedEventLoop.advanceTime(by: .seconds(seconds))
            return channel.isActive
        }

        let isOpen = try pass(.requestBegan, 1) && pass(.partExpected, 119) && pass(.partArrived, 600) && pass(.partExpected, 119)
        let isStillOpen = try pass(.partExpected, 120)

        #expect(isOpen && !isStillOpen)
    }

    @Test("an idle connection is closed")
    func silence() throws {
        let channel = try channel()
        try send("GET", to: channel)
        try note(.requestBegan, channel)
        try note(.requestEnded, channel)

        channel.embeddedEventLoop.advanceTime(by: .seconds(60))

        #expect(!channel.isActive)
    }

    @Test("a client that does not read its answers is disconnected, but a slow one is not")
    func neverReads() throws {
        let channel = try channel()
        try send("GET", to: channel)
        try note(.requestBegan, channel)
        func become(writable: Bool) {
            channel.isWritable = writable
            channel.pipeline.fireChannelWritabilityChanged()
        }

        for _ in 0..<5 {
            become(writable: false)
            channel.embeddedEventLoop.advanceTime(by: .seconds(19))
            become(writable: true)
        }
        let whileSlow = channel.isActive
        become(writable: false)
        channel.embeddedEventLoop.advanceTime(by: .seconds(20))

        #expect(whileSlow && !channel.isActive)
    }
}
