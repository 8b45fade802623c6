import APIClient
import APIDocuments
import Foundation
import NIOCore
import NIOHTTP1
import NIOPosix
import OpenSSLTransport
import PoolModel
import Synchronization
import Testing

@testable import OpenIDConnect

/// A small identity provider on the loopback interface. It checks codes and PKCE as a real one does.
final class StandInProvider: Sendable {
    /// The differences from a correct provider.
    struct Behaviour: Sendable {
        /// The keys that it publishes.
        var published = [TokenSigner.rsa]
        var signer = TokenSigner.rsa
        /// Other claims than the right ones, by name, as JSON.
        var claims: [String: String] = [:]
        var head: String?
        /// The number of questions about a device login before the person confirms it.
        var timeout = 0
        /// Whether the device flow refuses the client's secret, as that of Entra ID does.
        var hasPublicDevices = false
        /// Whether the description has the keys of Entra ID.
        var isEntra = false
        /// Replies instead of the usual ones, by path.
        var replies: [String: Reply] = [:]
    }

    enum Reply: Sendable {
        case answer(Int, String)
        /// Accepts the request and never answers.
        case silence
    }

    struct Request: Sendable {
        let path: String
        let authorization: String?
        let form: [String: String]
    }

    /// 2011-06-30 08:05:09 UTC, also on the clock of the tests.
    static let now: Int64 = 1_309_421_109

    let issuer: String
    private let channel: any Channel
    private let desk: ProviderDesk

    init(_ behaviour: Behaviour = Behaviour()) async throws {
        let desk = ProviderDesk(behaviour)
        channel = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.configureHTTPServerPipeline()
                    try channel.pipeline.syncOperations.addHandler(StandInProviderHandler(desk))
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        self.desk = desk
        issuer = "http://127.0.0.1:\(channel.localAddress?.port ?? 0)"
        let name = issuer
        desk.state.withLock { $0.issuer = name }
    }

    func stop() async throws { try await channel.close() }

    func change(_ edit: @Sendable (inout Behaviour) -> Void) { desk.state.withLock { edit(&$0.behaviour) } }
    var requests: [Request] { desk.state.withLock { $0.requests } }

    /// Does the work of a browser and a person: reads the address of a login, and returns the code for it.
    func confirm(_ address: String) throws -> String {
        let items = try #require(URLComponents(string: address)?.queryItems)
        let query = Dictionary(uniqueKeysWithValues: items.map { ($0.name, $0.value ?? "") })
        #expect(query["response_type"] == "code" && query["code_challenge_method"] == "S256" && query["client_id"] == "ovm")
        let confirmed = ProviderDesk.Confirmed(
            challenge: try #require(query["code_challenge"]), nonce: try #require(query["nonce"]),
            returnAddress: try #require(query["redirect_uri"]))
        let code = Base64URL.encode(Cryptography.randomBytes(16))
        desk.state.withLock { $0.codes[code] = confirmed }
        return code
    }
}

/// Answers the requests of all connections.
private final class ProviderDesk: Sendable {
    /// A login that the provider has confirmed.
    struct Confirmed: Sendable {
        let challenge: String
        let nonce: String
        let returnAddress: String
    }

    struct State: Sendable {
        var issuer = ""
        var behaviour: StandInProvider.Behaviour
        /// By code.
        var codes: [String: Confirmed] = [:]
        var requests: [StandInProvider.Request] = []
    }

    let state: Mutex<State>

    init(_ behaviour: StandInProvider.Behaviour) { state = Mutex(State(behaviour: behaviour)) }

    func answer(_ request: StandInProvider.Request) -> StandInProvider.Reply {
        state.withLock { state in
            state.requests.append(request)
            if let reply = state.behaviour.replies[request.path] { return reply }
            let issuer = state.issuer
            switch request.path {
            case "/.well-known/openid-configuration":
                let endpoints = [
                    "authorization_endpoint": "login", "token_endpoint": "token", "jwks_uri": "keys", "userinfo_endpoint": "me",
                ]
                let cloud: [String] = state.behaviour.isEntra ? [#""cloud_instance_name": "microsoftonline.com""#] : []
                let members = endpoints.map { "\"\($0.key)\": \"\(issuer)/\($0.value)\"" } + ["\"issuer\": \"\(issuer)\""] + cloud
                return .answer(200, "{\(members.joined(separator: ", ")), \"device_authorization_endpoint\": \"\(issuer)/device\"}")
            case "/keys": return .answer(200, "{\"keys\": [\(state.behaviour.published.map(\.document).joined(separator: ", "))]}")
            case "/device":
                return .answer(
                    200,
                    #"{"device_code": "d-1", "user_code": "WDJB-MJHT", "verification_uri": "\#(issuer)/device", "expires_in": 600}"#)
            case "/token" where state.behaviour.hasPublicDevices && request.form["device_code"] != nil && request.authorization != nil:
                return .answer(401, #"{"error": "invalid_client", "error_description": "AADSTS700025: Client is public."}"#)
            case "/token": return Self.token(request.form, &state)
            case "/me": return .answer(200, #"{"sub": "4711"}"#)
            default: return .answer(404, "")
            }
        }
    }

    private static func token(
        _ form: [String: String], _ state: inout State
    ) -> StandInProvider.Reply {
        var claims = [
            "iss": "\"\(state.issuer)\"", "aud": #""ovm""#, "sub": #""4711""#, "exp": "\(StandInProvider.now + 300)",
            "iat": "\(StandInProvider.now)",
        ]
        if form["device_code"] == "d-1" {
            state.behaviour.timeout -= 1
            guard state.behaviour.timeout < 0 else { return .answer(400, #"{"error": "authorization_pending"}"#) }
        } else {
            // A code is valid once (RFC 6749 §4.1.2).
            guard let login = state.codes.removeValue(forKey: form["code"] ?? ""), login.returnAddress == form["redirect_uri"],
                login.challenge == IdentityProvider.challenge(for: form["code_verifier"] ?? "")
            else { return .answer(400, #"{"error": "invalid_grant"}"#) }
            claims["nonce"] = "\"\(login.nonce)\""
        }
        claims.merge(state.behaviour.claims) { $1 }
        let text = "{\(claims.map { "\"\($0.key)\": \($0.value)" }.joined(separator: ", "))}"
        return .answer(200, #"{"access_token": "a-1", "id_token": "\#(state.behaviour.signer.token(text, head: state.behaviour.head))"}"#)
    }
}

private final class StandInProviderHandler: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private let desk: ProviderDesk
    private var head: HTTPRequestHead?
    private var body = ""

    init(_ desk: ProviderDesk) { self.desk = desk }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head): self.head = head
        case .body(let piece): body += String(buffer: piece)
        case .end:
            guard let head else { return }
            let pairs = body.split(separator: "&").map { $0.split(separator: "=", maxSplits: 1).map { PercentText.decode($0) ?? "" } }
            let form = Dictionary(pairs.map { ($0[0], $0.count == 2 ? $0[1] : "") }, uniquingKeysWith: { $1 })
            let authorization = head.headers.first(name: "Authorization")
            let request = StandInProvider.Request(path: head.uri, authorization: authorization, form: form)
            guard case .answer(let status, let text) = desk.answer(request) else { return }
            let fields: HTTPHeaders = ["Content-Length": "\(text.utf8.count)"]
            let answerHead = HTTPResponseHead(version: .http1_1, status: .init(statusCode: status), headers: fields)
            context.write(wrapOutboundOut(.head(answerHead)), promise: nil)
            context.write(wrapOutboundOut(.body(.byteBuffer(ByteBuffer(string: text)))), promise: nil)
            context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
