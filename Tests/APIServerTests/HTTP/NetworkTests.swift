import AgentCore
import AgentPorts
import APIDocuments
import Logging
import NIOCore
import NIOPosix
import OpenSSLTransport
import PoolModel
import Testing

@testable import APIServer

/// A query port on the loopback interface, with a client that sends raw HTTP over TLS.
struct Port {
    let scene: Scene
    let number: Int
    /// The TLS context for new connections.
    let tls: CurrentTLSContext

    /// Runs the port during `body`.
    static func with(
        consoles: (any ConsoleGateway)? = nil, volumes: (any VolumePort)? = nil, timeouts: ConnectionTimeouts = ConnectionTimeouts(),
        _ body: (Port) async throws -> Void
    ) async throws {
        let scene = try await Scene(consoles: consoles, volumes: volumes)
        let key = try PrivateKey.generate()
        let certificate = try scene.authority.issueServerCertificate(
            id: 1, for: try SigningRequest(key: key), names: ["127.0.0.1"])
        let tls = CurrentTLSContext(
            try TLSContext(
                .queryServer(
                    pool: Scene.pool, authority: scene.authority.certificate,
                    credential: try TLSCredential(certificate: certificate, key: key))))
        var configuration = APIListenerConfiguration(host: "127.0.0.1", port: 0, tls: tls, issuer: CurrentAuthority(scene.authority))
        configuration.timeouts = timeouts
        let server = APIListener(
            configuration: configuration, gateway: scene.gateway, archive: scene.archive, clock: scene.gateway.clock,
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }, consoles: consoles, volumes: volumes)

        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await server.run() }
            let number = try #require(await server.boundPort())
            try await body(Port(scene: scene, number: number, tls: tls))
            group.cancelAll()
        }
    }

    /// Opens a connection. Its TLS handshake may not be complete yet.
    func connect(_ credential: TLSCredential? = nil) async throws -> NIOAsyncChannel<ByteBuffer, ByteBuffer> {
        let context = try TLSContext(
            .queryClient(pool: Scene.pool, authority: scene.authority.certificate, credential: credential))
        return try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connect(host: "127.0.0.1", port: number) { channel in
                channel.eventLoop.makeCompletedFuture {
                    var limits = TLSLimits()
                    limits.handshakeTimeout = .seconds(3_600)
                    limits.pendingBytes = 4 * 1_048_576
                    try channel.pipeline.syncOperations.addHandler(context.makeHandler(.connecting, limits: limits))
                    return try NIOAsyncChannel<ByteBuffer, ByteBuffer>(
                        wrappingChannelSynchronously: channel, configuration: .init(isOutboundHalfClosureEnabled: false))
                }
            }
    }

    /// Sends the parts in order, and reads until the server closes the connection or `isEnough` is true.
    ///
    /// - Parameters:
    ///   - operator: the owner of the client's certificate. `admin` has the key that the pool knows, and all others get a new key.
    ///   - name: another name for the certificate.
    ///   - issuer: the issuer of the certificate; nil for the pool's authority.
    func exchange(
        _ parts: [[UInt8]], as operator: String? = nil, named name: String? = nil, issuer: CertificateAuthority? = nil,
        until isEnough: @escaping @Sendable (String) -> Bool = { _ in false }
    ) async throws -> String {
        let authority = issuer ?? scene.authority
        var credential: TLSCredential?
        if let `operator` {
            let key = `operator` == "admin" ? scene.operatorKey : try PrivateKey.generate()
            let certificate = try authority.issueOperatorCertificate(name: name ?? `operator`, for: try SigningRequest(key: key))
            credential = try TLSCredential(certificate: certificate, key: key)
        }
        let channel = try await connect(credential)
        var text = ""
        try await channel.executeThenClose { inbound, outbound in
            for part in parts { try await outbound.write(ByteBuffer(bytes: part)) }
            for try await buffer in inbound {
                text += String(buffer: buffer)
                if isEnough(text) { break }
            }
        }
        return text
    }

    func exchange(_ text: String, as operator: String? = nil) async throws -> String {
        try await exchange([Array(text.utf8)], as: `operator`)
    }
}

@Suite("The query port on a network", .timeLimit(.minutes(2)))
struct NetworkTests {
    private let bearer = "Authorization: Bearer admin-secret\r\n"
    private let json = "Content-Type: application/json\r\n"

    @Test("everyone can read /healthz; other paths need a known token or certificate")
    func authentication() async throws {
        try await Port.with { port in
            let health = try await port.exchange("GET /healthz HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
            let nobody = try await port.exchange("GET /v1/pool HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
            let bearer = try await port.exchange("GET /v1/pool HTTP/1.1\r\nHost: a\r\n\(bearer)Connection: close\r\n\r\n")
            let certificate = try await port.exchange("GET /v1/pool HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n", as: "admin")
            let stranger = try await port.exchange("GET /v1/pool HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n", as: "stranger")

            #expect(health.hasPrefix("HTTP/1.1 200") && health.hasSuffix("ok\n"))
            #expect(nobody.hasPrefix("HTTP/1.1 401"))
            #expect(bearer.hasPrefix("HTTP/1.1 200") && bearer.contains("\"name\":\"test\""))
            #expect(bearer.lowercased().contains("ovm-master: alpha\r\n"))
            #expect(certificate.hasPrefix("HTTP/1.1 200"))
            #expect(stranger.hasPrefix("HTTP/1.1 401"))
        }
    }

    @Test("only the key of a certificate counts, and not its issuer")
    func judgesKeys() async throws {
        try await Port.with { port in
            let request = Array("GET /v1/pool HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n".utf8)
            let other = try CertificateAuthority.create(pool: Scene.pool)

            // A removed server can forge this certificate, because it still has the authority's key.
            let forged = try await port.exchange([request], as: "forger", named: "admin")
            // An operator has such a certificate after the authority was replaced.
            let former = try await port.exchange([request], as: "admin", issuer: other)

            #expect(forged.hasPrefix("HTTP/1.1 401"))
            #expect(former.hasPrefix("HTTP/1.1 200"))
        }
    }

    @Test("a connection can be used for several requests")
    func keepsAlive() async throws {
        try await Port.with { port in
            let one = "GET /healthz HTTP/1.1\r\nHost: a\r\n\r\n"
            let last = "GET /readyz HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"

            let answer = try await port.exchange(one + one + last)

            #expect(answer.ranges(of: "HTTP/1.1 200").count == 3)
            #expect(answer.hasSuffix("ready\n"))
        }
    }

    @Test("pipelined requests are answered in order")
    func answersInOrder() async throws {
        try await Port.with { port in
            _ = try await port.scene.createMachine()
            let tag = "/v1/vms/web01/tags/a"
            func request(_ line: String, _ fields: String = "", _ body: String = "") -> String {
                "\(line) HTTP/1.1\r\nHost: a\r\n\(bearer)\(fields)\r\n\(body)"
            }
            let requests = [
                request("PUT \(tag)", "Content-Length: 5\r\n\(json)", "\"one\""), request("GET \(tag)"), request("GET /healthz"),
                request("GET \(tag)"), request("GET \(tag)/none"), request("HEAD \(tag)"),
                request("PUT \(tag)", "Transfer-Encoding: chunked\r\n\(json)", "5\r\n\"two\"\r\n0\r\n\r\n"), request("GET \(tag)"),
                request("GET \(tag)", "Connection: close\r\n"),
            ]

            let whole = try await port.exchange(requests.joined())
            let inParts = try await port.exchange(requests.joined().utf8.map { [$0] })

            for answer in [whole, inParts] {
                let parts = answer.split(separator: "HTTP/1.1 ", omittingEmptySubsequences: true)
                #expect(parts.map { $0.prefix(3) } == ["200", "200", "200", "200", "404", "200", "200", "200", "200"])
                #expect(parts.count == 9 && parts[1].contains("\"one\"") && parts[2].hasSuffix("ok\n") && parts[7].contains("\"two\""))
                #expect(parts.allSatisfy { $0.lowercased().contains("\r\ndate: ") })
            }
        }
    }

    @Test("a web page of another origin cannot use an operator's certificate for a change")
    func refusesForeignPages() async throws {
        try await Port.with { port in
            _ = try await port.scene.createMachine()
            func put(_ fields: String, hasLength: Bool) async throws -> String {
                let length = hasLength ? "Content-Length: 3" : "Transfer-Encoding: chunked"
                let body = hasLength ? "\"x\"" : "3\r\n\"x\"\r\n0\r\n\r\n"
                let head = "PUT /v1/vms/web01/tags/a HTTP/1.1\r\nHost: alpha:4443\r\n\(length)\r\n\(fields)\r\n"
                return try await port.exchange([Array((head + body).utf8)], as: "admin") { $0.hasSuffix("}\n") }
            }

            for hasLength in [true, false] {
                for foreign in ["Origin: https://evil.example\r\n", "Origin: null\r\n", "Sec-Fetch-Site: same-site\r\n"] {
                    #expect(try await put(json + foreign, hasLength: hasLength).hasPrefix("HTTP/1.1 403"), "\(foreign)")
                }
                #expect(try await put("", hasLength: hasLength).hasPrefix("HTTP/1.1 415"))
                #expect(try await put("Content-Type: text/plain\r\n", hasLength: hasLength).hasPrefix("HTTP/1.1 415"))
                let own = "Origin: https://alpha:4443\r\nSec-Fetch-Site: same-origin\r\n"
                #expect(try await put(json + own, hasLength: hasLength).hasPrefix("HTTP/1.1 200"))
            }
        }
    }

    @Test("the answer to HEAD is that to GET without the body, and the connection stays open")
    func heads() async throws {
        try await Port.with { port in
            let heads = "HEAD /healthz HTTP/1.1\r\nHost: a\r\n\r\nHEAD /v1/nothing HTTP/1.1\r\nHost: a\r\n\r\n"
            let last = "GET /healthz HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"

            let answer = try await port.exchange(heads + last)
            let parts = answer.split(separator: "HTTP/1.1 ", omittingEmptySubsequences: true)

            #expect(parts.map { $0.prefix(3) } == ["200", "404", "200"])
            #expect(parts.first?.lowercased().contains("content-length: 3\r\n") == true)
            #expect(parts.dropLast().allSatisfy { $0.hasSuffix("\r\n\r\n") } && parts.last?.hasSuffix("ok\n") == true)
        }
    }

    @Test("a body that is too large is refused with a problem document")
    func hugeBody() async throws {
        try await Port.with { port in
            let head = "POST /v1/vms HTTP/1.1\r\nHost: a\r\n\(bearer)\(json)Content-Length: 3000000\r\n\r\n"
            let body = [UInt8](repeating: UInt8(ascii: "x"), count: 1_500_000)

            let answer = try await port.exchange([Array(head.utf8), body]) { $0.hasSuffix("}\n") }

            #expect(answer.hasPrefix("HTTP/1.1 413"))
            #expect(answer.contains("application/problem+json"))
            #expect(try await port.exchange("GET /healthz HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n").hasPrefix("HTTP/1.1 200"))
        }
    }

    @Test(
        "invalid HTTP and huge heads are refused with a problem document",
        arguments: ["not HTTP", "a bad field", "a huge field", "many fields"])
    func noHTTP(fault: String) async throws {
        let requests = [
            "not HTTP": "HELLO\r\n\r\n", "a bad field": "GET / HTTP/1.1\r\nHost: a\r\nBad Field: \u{1}\r\n\r\n",
            "many fields": "GET / HTTP/1.1\r\nHost: a\r\n\(String(repeating: "X: x\r\n", count: 65))\r\n",
            "a huge field": "GET / HTTP/1.1\r\nHost: a\r\nX: \(String(repeating: "x", count: 40_000))\r\n\r\n",
        ]
        let text = try #require(requests[fault])
        try await Port.with { port in
            let answer = try await port.exchange(text)

            #expect(answer.hasPrefix("HTTP/1.1 400"))
            #expect(answer.contains("application/problem+json"))
            #expect(answer.hasSuffix("}\n"))
        }
    }

    @Test("an event stream works over the network")
    func streams() async throws {
        try await Port.with { port in
            let index = await port.scene.gateway.context().index.number
            let head = "GET /v1/events?since=\(index) HTTP/1.1\r\nHost: a\r\n\(bearer)Accept: text/event-stream\r\n\r\n"

            async let heard = port.exchange([Array(head.utf8)]) { $0.contains("event: maintenance-on") }
            let deadline = ContinuousClock.now + .seconds(30)
            while await port.scene.gateway.watcherCount == 0, ContinuousClock.now < deadline { await Task.yield() }
            _ = try await port.scene.send("PUT", "/v1/servers/beta/maintenance")

            #expect(try await heard.contains("id: \(index + 1)\nevent: maintenance-on\n"))
        }
    }
}
