import AgentCore
import AgentPorts
import APIClient
import APIDocuments
import Foundation
import Logging
import NIOPosix
import OpenSSLTransport
import PoolModel
import Testing

@testable import OpenIDConnect

@Suite("Logins with an identity provider")
struct IdentityProviderTests {
    private struct Clock: ClockPort {
        func now() -> AgentTime { AgentTime(monotonic: .zero, wall: PoolTime(milliseconds: StandInProvider.now * 1_000)) }
    }

    /// A provider, and the port that uses it.
    private struct Scene {
        let provider: StandInProvider
        let port: IdentityProvider
        let folder: URL

        init(_ behaviour: StandInProvider.Behaviour = .init(), more: String = "", limits: ClientLimits = SignOnLimits.client) async throws {
            provider = try await StandInProvider(behaviour)
            folder = FileManager.default.temporaryDirectory.appending(path: "ovm-sso-\(UUID().uuidString)")
            try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
            let file = folder.appending(path: "sso.json").path
            let text = #"{"issuer": "\#(provider.issuer)", "clientID": "ovm", "clientSecret": "a:b"\#(more)}"#
            try SecretFile.write(Array(text.utf8), to: file)
            port = IdentityProvider(
                file: file, clock: Clock(), group: MultiThreadedEventLoopGroup.singleton, limits: limits, log: Logger(label: "test"))
        }

        func end() async throws {
            try await provider.stop()
            try FileManager.default.removeItem(at: folder)
        }

        /// Logs in as a browser does.
        func logIn(_ login: BrowserLogin = Self.login()) async throws -> DirectoryPerson {
            try await port.person(of: login, code: try provider.confirm(try await port.address(of: login)))
        }

        static func login(nonce: String = "n-1") -> BrowserLogin {
            BrowserLogin(
                state: "s-1", nonce: nonce, verifier: String(repeating: "v", count: 43), answerAddress: "https://xen1:4443/v1/sso/callback")
        }
    }

    /// Runs `body` with a scene, and returns the failure.
    private func failure(
        _ behaviour: StandInProvider.Behaviour = .init(), more: String = "", limits: ClientLimits = SignOnLimits.client,
        _ body: (Scene) async throws -> Void = { _ = try await $0.logIn() }
    ) async throws -> SignOnFailure? {
        let scene = try await Scene(behaviour, more: more, limits: limits)
        var found: SignOnFailure?
        do { try await body(scene) } catch let error as SignOnFailure { found = error }
        try await scene.end()
        return found
    }

    @Test("a browser's code gives the person's identity, and the secret goes only to the token endpoint")
    func logsIn() async throws {
        let scene = try await Scene()

        let person = try await scene.logIn()

        #expect(person.identity == ExternalIdentity(issuer: scene.provider.issuer, subject: "4711"))
        let authorizations = scene.provider.requests.map { "\($0.path) \($0.authorization ?? "")" }
        let basic = Data("ovm:a%3Ab".utf8).base64EncodedString()
        #expect(authorizations == ["/.well-known/openid-configuration ", "/keys ", "/token Basic \(basic)"])
        try await scene.end()
    }

    @Test("a code is valid once, and only with the secret of its browser")
    func refusesReplays() async throws {
        let refused = SignOnFailure.refused(cause: "This login attempt has expired or was already completed.")

        let replay = try await failure { scene in
            let login = Scene.login()
            let code = try scene.provider.confirm(try await scene.port.address(of: login))
            _ = try await scene.port.person(of: login, code: code)
            _ = try await scene.port.person(of: login, code: code)
        }
        let theft = try await failure { scene in
            let code = try scene.provider.confirm(try await scene.port.address(of: Scene.login()))
            let thief = BrowserLogin(
                state: "s-2", nonce: "n-1", verifier: String(repeating: "w", count: 43), answerAddress: Scene.login().answerAddress)
            _ = try await scene.port.person(of: thief, code: code)
        }

        #expect(replay == refused)
        #expect(theft == refused)
    }

    @Test("a provider that does not accept this client is a mistake in sso.json, whatever the status of its answer", arguments: [401, 403])
    func reportsWrongClient(status: Int) async throws {
        let refused = StandInProvider.Reply.answer(status, #"{"error": "unauthorized_client"}"#)
        var behaviour = StandInProvider.Behaviour()
        behaviour.replies = ["/token": refused, "/device": refused]
        let expected = SignOnFailure.unsuitable(
            cause: "The identity provider does not accept the `clientID` or the `clientSecret` in sso.json (unauthorized_client).")

        let browser = try await failure(behaviour)
        let program = try await failure(behaviour) { _ = try await $0.port.beginDeviceLogin() }

        #expect(browser == expected)
        #expect(program == expected)
    }

    @Test("a token that was made for another login is refused, even with the right code")
    func refusesOtherNonce() async throws {
        let found = try await failure { scene in
            let code = try scene.provider.confirm(try await scene.port.address(of: Scene.login()))
            _ = try await scene.port.person(of: Scene.login(nonce: "n-2"), code: code)
        }

        #expect(found == .refused(cause: TokenRefusal.otherNonce.cause))
    }

    @Test("wrong tokens of a provider are refused")
    func refusesTokens() async throws {
        var forged = StandInProvider.Behaviour()
        forged.signer = .otherRSA
        var unsigned = StandInProvider.Behaviour()
        unsigned.head = #"{"alg": "none"}"#
        var foreign = StandInProvider.Behaviour()
        foreign.claims = ["aud": #""mail""#]
        var old = StandInProvider.Behaviour()
        old.claims = ["exp": "\(StandInProvider.now - 3_600)"]

        for (behaviour, refusal) in [(forged, TokenRefusal.wrongSignature), (old, .expired)] {
            #expect(try await failure(behaviour) == .refused(cause: refusal.cause))
        }
        for (behaviour, refusal) in [(unsigned, TokenRefusal.algorithmRefused), (foreign, .otherAudience)] {
            let remedy = try #require(refusal.remedy)
            #expect(try await failure(behaviour) == .mismatched(cause: refusal.cause, remedy: remedy))
        }
    }

    @Test("new keys of a provider are found without a restart")
    func learnsKeys() async throws {
        let scene = try await Scene()
        _ = try await scene.logIn()
        let signer = TokenSigner(.ellipticCurve, "second")
        scene.provider.change { behaviour in
            behaviour.signer = signer
            behaviour.published = [signer]
        }

        let person = try await scene.logIn()

        #expect(person.identity.subject == "4711")
        try await scene.end()
    }

    @Test("a silent provider and a huge answer end the login, and the next one works")
    func limitsAnswers() async throws {
        var limits = SignOnLimits.client
        limits.attempt = .milliseconds(50)
        var slow = StandInProvider.Behaviour()
        slow.replies = ["/token": .silence]
        var huge = StandInProvider.Behaviour()
        huge.replies = ["/keys": .answer(200, String(repeating: " ", count: SignOnLimits.answerBytes + 1))]

        guard case .unavailable(let slowness) = try await failure(slow, limits: limits) else {
            Issue.record("a silent provider was not noticed")
            return
        }
        guard case .unavailable(let size) = try await failure(huge) else {
            Issue.record("a huge answer was accepted")
            return
        }
        #expect(slowness.contains("No complete answer"))
        #expect(size.contains("longer than"))
    }

    @Test("a description of another issuer is refused")
    func refusesOtherIssuer() async throws {
        var other = StandInProvider.Behaviour()
        other.replies["/.well-known/openid-configuration"] = .answer(
            200,
            #"{"issuer": "https://a.org", "authorization_endpoint": "https://a.org", "token_endpoint": "https://a.org", "jwks_uri": "https://a.org"}"#
        )

        guard case .unsuitable(let cause) = try await failure(other) else {
            Issue.record("the description was accepted")
            return
        }
        #expect(cause.contains("does not match the setting `issuer`"))
    }

    @Test("a device login waits for the person, then gives the identity")
    func logsInWithDevice() async throws {
        var behaviour = StandInProvider.Behaviour()
        behaviour.timeout = 1
        let scene = try await Scene(behaviour)

        let begun = try await scene.port.beginDeviceLogin()
        let first = try await scene.port.person(ofDevice: begun.deviceCode)
        let second = try await scene.port.person(ofDevice: begun.deviceCode)

        #expect(begun.userCode == "WDJB-MJHT" && begun.interval == .seconds(5))
        #expect(first == .waiting(slowDown: false))
        guard case .confirmed(let person) = second else {
            Issue.record("the login was not confirmed")
            return
        }
        #expect(person.identity.subject == "4711")
        try await scene.end()
    }

    @Test(
        "a device sends the secret unless the provider refuses it, and a browser always sends it",
        arguments: [(false, false, [true, true]), (true, false, [true, true, false]), (true, true, [false, false])])
    func omitsSecret(hasPublicDevices: Bool, isEntra: Bool, secrets: [Bool]) async throws {
        var behaviour = StandInProvider.Behaviour()
        behaviour.hasPublicDevices = hasPublicDevices
        behaviour.isEntra = isEntra
        let scene = try await Scene(behaviour)

        let answer = try await scene.port.person(ofDevice: try await scene.port.beginDeviceLogin().deviceCode)
        let person = try await scene.logIn()

        #expect(answer == .confirmed(person))
        #expect(scene.provider.requests.dropFirst(2).map { $0.authorization != nil } == secrets + [true])
        try await scene.end()
    }

    @Test(
        "each error of Entra ID ends a device login, and names its cause",
        arguments: [
            ["invalid_client", "AADSTS7000218: The request body must contain a secret.", "Allow public client flows"],
            ["invalid_grant", "AADSTS53003: Access has been blocked.", "(invalid_grant, AADSTS53003)"],
            ["authorization_declined", "", "denied the login"], ["bad_verification_code", "", "has expired"],
            ["expired_token", "", "in time"],
        ])
    func explainsDeviceErrors(row: [String]) async throws {
        var behaviour = StandInProvider.Behaviour()
        behaviour.isEntra = true
        behaviour.replies["/token"] = .answer(400, #"{"error": "\#(row[0])", "error_description": "\#(row[1])"}"#)

        let found = try #require(try await failure(behaviour) { _ = try await $0.port.person(ofDevice: "d-1") })

        #expect(found.cause.contains(row[2]) && found != .unavailable(cause: found.cause))
    }

    @Test("a device answer may have the former name of the address, and numbers as texts")
    func readsFormerDeviceAnswer() async throws {
        var behaviour = StandInProvider.Behaviour()
        behaviour.replies["/device"] = .answer(
            200, #"{"device_code": "d", "user_code": "U", "verification_url": "https://a.org/d", "expires_in": "900", "interval": "7"}"#)
        let scene = try await Scene(behaviour)

        let begun = try await scene.port.beginDeviceLogin()

        #expect(begun.address == "https://a.org/d" && begun.lifetime == .seconds(900) && begun.interval == .seconds(7))
        try await scene.end()
    }

    private static let roles = #", "roles": {"it": "manager"}"#
    private static let groups = #", "groups": {"it": "lab"}"#

    @Test("the user information gives the groups only if the token has none")
    func asksForGroups() async throws {
        var behaviour = StandInProvider.Behaviour()
        behaviour.replies["/me"] = .answer(200, #"{"sub": "4711", "groups": ["it"]}"#)
        let scene = try await Scene(behaviour, more: Self.roles + Self.groups)

        let asked = try await scene.logIn()
        scene.provider.change { $0.claims = ["groups": "[]"] }
        let told = try await scene.logIn()

        #expect(asked.role == .role(.manager) && asked.groups.map(\.text) == ["lab"])
        #expect(told.role == .missing && told.groups.isEmpty)
        #expect(scene.provider.requests.filter { $0.path == "/me" }.map(\.authorization) == ["Bearer a-1"])
        try await scene.end()
    }

    @Test("a login without groups names the cause")
    func explainsMissingGroups() async throws {
        var foreign = StandInProvider.Behaviour()
        foreign.replies["/me"] = .answer(200, #"{"sub": "4712", "groups": ["it"]}"#)

        #expect(try await failure(more: Self.roles)?.cause.contains("no claim `groups`") == true)
        #expect(try await failure(foreign, more: Self.roles)?.cause.contains("user information failed") == true)
        #expect(try await failure(more: Self.groups) == nil)
        for mark in [["hasgroups": "true"], ["_claim_names": #"{"groups": "src1"}"#]] {
            var crowded = StandInProvider.Behaviour()
            crowded.claims = mark
            for more in [Self.roles, Self.groups] { #expect(try await failure(crowded, more: more)?.cause.contains("too many") == true) }
            #expect(try await failure(crowded) == nil)
        }
    }

    @Test("a server without sso.json has no provider, and a file that others can read is refused")
    func needsPrivateFile() async throws {
        let absent = try await failure { scene in
            try FileManager.default.removeItem(at: scene.folder.appending(path: "sso.json"))
            _ = try await scene.port.issuer()
        }
        let open = try await failure { scene in
            try FileManager.default.setAttributes([.posixPermissions: 0o644], ofItemAtPath: scene.folder.appending(path: "sso.json").path)
            _ = try await scene.port.issuer()
        }

        #expect(absent == .absent)
        guard case .notConfigured = open else {
            Issue.record("the file was accepted")
            return
        }
    }

    @Test("addresses need HTTPS, except on the loopback interface")
    func needsEncryption() {
        #expect(WebAddress("https://login.example.org/staff?a=b")?.target == "/staff?a=b")
        #expect(WebAddress("https://[::1]:8443")?.server.port == 8_443)
        #expect(WebAddress("https://login.example.org")?.server.port == 443)
        #expect(WebAddress("http://127.0.0.1:80/a") != nil)
        for text in [
            "http://login.example.org", "http://127.0.0.1.example.org", "ftp://a.org", "https://", "https://a b", "https://a@b",
            "https://a#b",
            "https://a.org/\"", "//a.org", "https://a.org:0",
        ] {
            #expect(WebAddress(text) == nil, "\(text)")
        }
    }
}
