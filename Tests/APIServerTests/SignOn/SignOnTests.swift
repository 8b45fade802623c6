import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine
import Synchronization
import Testing

@testable import APIServer
@testable import PoolRequests

/// An identity provider that confirms each login with the code `right`.
private final class FakeSignOn: SignOnPort {
    static let issuer = "https://login.example.org"

    private let person: Mutex<DirectoryPerson>
    private let questions = Mutex(0)

    init(_ person: DirectoryPerson) { self.person = Mutex(person) }

    func becomes(_ person: DirectoryPerson) { self.person.withLock { $0 = person } }

    func issuer() async throws(SignOnFailure) -> String { Self.issuer }

    func address(of login: BrowserLogin) async throws(SignOnFailure) -> String {
        "\(Self.issuer)/login?state=\(login.state)&redirect_uri=\(login.answerAddress)"
    }

    func person(of login: BrowserLogin, code: String) async throws(SignOnFailure) -> DirectoryPerson {
        guard code == "right" else { throw .refused(cause: "The code is wrong.") }
        return person.withLock { $0 }
    }

    func beginDeviceLogin() async throws(SignOnFailure) -> DeviceLogin {
        DeviceLogin(
            deviceCode: "d-1", userCode: "WDJB", address: "\(Self.issuer)/device", completeAddress: nil, interval: .seconds(5),
            lifetime: .seconds(600))
    }

    func person(ofDevice code: String) async throws(SignOnFailure) -> DeviceAnswer {
        if code == "unsuitable" { throw .unsuitable(cause: "The client is wrong.") }
        if code == "broken" { throw .notConfigured(cause: "The file /private is wrong.") }
        if code == "away" { throw .unavailable(cause: "The provider is away.") }
        guard code == "d-1" else { throw .refused(cause: "The code is wrong.") }
        let isFirst = questions.withLock { questions in
            questions += 1
            return questions == 1
        }
        return isFirst ? .waiting(slowDown: false) : .confirmed(person.withLock { $0 })
    }
}

@Suite("Logins with an identity provider, over the API")
struct SignOnTests {
    private static func person(
        _ subject: String = "4711", name: String? = "anna", role: DirectoryRole = .unmanaged, groups: [GroupName] = [],
        managed: [GroupName] = [], getsAccount: Bool = false
    ) -> DirectoryPerson {
        DirectoryPerson(
            identity: ExternalIdentity(issuer: FakeSignOn.issuer, subject: subject), name: name, role: role, groups: groups,
            managedGroups: managed, getsAccount: getsAccount)
    }

    /// A browser, which keeps its cookies.
    private struct Browser {
        let scene: Scene
        var cookies: [String: String] = [:]

        mutating func get(_ target: String) async throws -> (status: Int, location: String, text: String) {
            let headers = ["host": "xen1:4443", "cookie": cookies.map { "\($0.key)=\($0.value)" }.joined(separator: "; ")]
            let credential = try ShownCredential(authorization: NamedTexts(headers).authorization, certificate: nil)
            let reply = try await scene.reply("GET", target, as: nil, headers: headers, credential: credential)
            for header in reply.headers where header.name == "Set-Cookie" {
                let pair = header.value.prefix { $0 != ";" }.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
                #expect(header.value.contains("; Path=/; Secure; HttpOnly; SameSite=Lax; Max-Age="))
                cookies[String(pair[0])] = header.value.hasSuffix("Max-Age=0") ? nil : String(pair[1])
            }
            guard case .bytes(let bytes) = reply.content else { throw Scene.Unexpected.stream }
            let location = reply.headers.first { $0.name == "Location" }?.value ?? ""
            return (reply.status, location, String(decoding: bytes, as: UTF8.self))
        }

        /// Begins a login, and returns its state.
        mutating func begin(_ target: String = "/v1/sso/login") async throws -> String {
            let answer = try await get(target)
            #expect(answer.status == 303)
            #expect(answer.location.hasSuffix("redirect_uri=https://xen1:4443/v1/sso/callback"))
            return String(answer.location.split(separator: "=")[1].prefix { $0 != "&" })
        }
    }

    /// Makes a scene whose account ulla is connected with the person 4711.
    private func connected(_ provider: FakeSignOn) async throws -> Scene {
        let scene = try await Scene(signOn: provider)
        let identity = ExternalIdentity(issuer: FakeSignOn.issuer, subject: "4711")
        await scene.gateway.apply(.account(.named("ulla"), .setExternalIdentity(identity)), Scene.admin)
        return scene
    }

    @Test("a browser comes back with a session, which only its cookie has")
    func logsIn() async throws {
        var browser = Browser(scene: try await connected(FakeSignOn(Self.person())))

        let state = try await browser.begin("/v1/sso/login?to=/machines")
        let answer = try await browser.get("/v1/sso/callback?code=right&state=\(state)&session_state=x")

        #expect(answer.status == 303 && answer.location == "/machines" && answer.text.isEmpty)
        #expect(Array(browser.cookies.keys) == ["__Host-ovm-session"])
        #expect(try await browser.get("/v1/accounts/ulla").text.contains(#""isYours":true"#))
    }

    @Test("the answer for another browser is refused, and so is a repeated one")
    func refusesOthers() async throws {
        let scene = try await connected(FakeSignOn(Self.person()))
        var (victim, attacker) = (Browser(scene: scene), Browser(scene: scene))
        let state = try await attacker.begin()

        // Without a login of its own, and with one.
        #expect(try await victim.get("/v1/sso/callback?code=right&state=\(state)").status == 403)
        _ = try await victim.begin()
        #expect(try await victim.get("/v1/sso/callback?code=right&state=\(state)").status == 403)
        #expect(victim.cookies.isEmpty)

        #expect(try await attacker.get("/v1/sso/callback?code=right&state=\(state)").status == 303)
        #expect(try await attacker.get("/v1/sso/callback?code=right&state=\(state)").status == 403)
    }

    @Test(
        "wrong codes, errors and other issuers end the login",
        arguments: ["code=wrong", "error=access_denied", "code=right&iss=https://a.org"])
    func refusesAnswers(query: String) async throws {
        var browser = Browser(scene: try await connected(FakeSignOn(Self.person())))
        let state = try await browser.begin()

        #expect(try await browser.get("/v1/sso/callback?\(query)&state=\(state)").status == 403)
        #expect(browser.cookies.isEmpty)
    }

    @Test("after the login, a browser goes only to pages of this server", arguments: ["//a.org", "https://a.org", "/%5Ca.org", "", "a"])
    func staysHere(path: String) async throws {
        var browser = Browser(scene: try await connected(FakeSignOn(Self.person())))

        #expect(try await browser.get("/v1/sso/login?to=\(path)").status == 400)
    }

    @Test("a device login gives a session after the person has confirmed it")
    func logsInWithDevice() async throws {
        let scene = try await connected(FakeSignOn(Self.person()))

        let begun = try await scene.send("POST", "/v1/sso/device", as: nil).document(DeviceLoginDocument.self)
        let body = #"{"deviceCode": "\#(begun.deviceCode)"}"#
        let first = try await scene.send("POST", "/v1/sso/device/result", body, as: nil).document(DeviceResultDocument.self)
        let second = try await scene.send("POST", "/v1/sso/device/result", body, as: nil).document(DeviceResultDocument.self)

        #expect(first.session == nil)
        let session = try #require(second.session)
        #expect(session.account == "ulla")
        let own = try await scene.send("GET", "/v1/accounts/ulla", credential: .bearer(Scene.digest(session.token)))
        #expect(own.status == 200)
    }

    @Test("a person without an account gets none, and learns the subject for an administrator")
    func refusesStrangers() async throws {
        let scene = try await Scene(signOn: FakeSignOn(Self.person("unknown-7")))
        var browser = Browser(scene: scene)
        let state = try await browser.begin()

        let answer = try await browser.get("/v1/sso/callback?code=right&state=\(state)")

        #expect(answer.status == 403 && answer.text.contains("unknown-7"))
        #expect(await scene.gateway.state.account(named: "anna") == nil)
    }

    @Test("if the settings allow it, a stranger gets an account, but never that of somebody with the same name")
    func createsAccounts() async throws {
        let provider = FakeSignOn(Self.person(getsAccount: true))
        let scene = try await Scene(signOn: provider)
        var browser = Browser(scene: scene)

        let first = try await browser.begin()
        #expect(try await browser.get("/v1/sso/callback?code=right&state=\(first)").location == "/ui/")
        let anna = try #require(await scene.gateway.state.account(named: "anna"))
        #expect(anna.role == .viewer && !anna.seesWholePool)

        provider.becomes(Self.person("4712", name: "admin", role: .role(.administrator), getsAccount: true))
        let second = try await browser.begin()
        #expect(try await browser.get("/v1/sso/callback?code=right&state=\(second)").status == 409)
        #expect(await scene.gateway.state.account(named: "admin")?.externalIdentity == nil)
    }

    @Test("the directory decides about role and groups at each login, and leaves other groups alone")
    func followsDirectory() async throws {
        let lab = try #require(GroupName("lab"))
        let ward = try #require(GroupName("ward"))
        let own = try #require(GroupName("own"))
        let provider = FakeSignOn(Self.person(role: .role(.manager), groups: [lab], managed: [lab, ward]))
        let scene = try await connected(provider)
        for name in [lab, ward, own] { await scene.gateway.apply(.createGroup(GroupDefinition(name: name)), Scene.admin) }
        await scene.gateway.apply(.account(.named("ulla"), .setGroups(add: [.named(ward), .named(own)], remove: [])), Scene.admin)
        var browser = Browser(scene: scene)

        let state = try await browser.begin()
        #expect(try await browser.get("/v1/sso/callback?code=right&state=\(state)").status == 303)

        let ulla = try #require(await scene.gateway.state.account(named: "ulla"))
        let groups = await scene.gateway.state.groups
        #expect(ulla.role == .manager)
        #expect(ulla.groups.compactMap { groups[$0]?.name } == [lab, own])

        provider.becomes(Self.person(role: .missing))
        let last = try await browser.begin()
        #expect(try await browser.get("/v1/sso/callback?code=right&state=\(last)").status == 403)
    }

    @Test("the directory cannot take the last administrator away")
    func keepsAdministrator() async throws {
        let scene = try await Scene(signOn: FakeSignOn(Self.person(role: .role(.viewer))))
        let identity = ExternalIdentity(issuer: FakeSignOn.issuer, subject: "4711")
        await scene.gateway.apply(.account(.named("admin"), .setExternalIdentity(identity)), Scene.admin)
        var browser = Browser(scene: scene)

        let state = try await browser.begin()

        #expect(try await browser.get("/v1/sso/callback?code=right&state=\(state)").status == 409)
        #expect(await scene.gateway.state.account(named: "admin")?.role == .administrator)
    }

    @Test("a locked account gets no session")
    func refusesLocked() async throws {
        let scene = try await connected(FakeSignOn(Self.person()))
        await scene.gateway.apply(.account(.named("ulla"), .setLocked(true)), Scene.admin)
        var browser = Browser(scene: scene)

        let state = try await browser.begin()

        #expect(try await browser.get("/v1/sso/callback?code=right&state=\(state)").status == 401)
        #expect(browser.cookies.isEmpty)
    }

    @Test("an administrator connects an account, and only administrators and its owner see with whom")
    func connectsAccounts() async throws {
        let scene = try await Scene(signOn: FakeSignOn(Self.person()))

        let refused = try await scene.send("PATCH", "/v1/accounts/ulla", #"{"ssoSubject": "4711"}"#, as: "ulla")
        let done = try await scene.send("PATCH", "/v1/accounts/ulla", #"{"ssoSubject": "4711"}"#)

        #expect(refused.status == 403)
        #expect(try done.document(AccountDocument.self).ssoSubject == "4711")
        #expect(
            await scene.gateway.state.account(named: "ulla")?.externalIdentity
                == ExternalIdentity(issuer: FakeSignOn.issuer, subject: "4711"))
        let own = try await scene.send("GET", "/v1/accounts/ulla", as: "ulla").document(AccountDocument.self)
        #expect(own.ssoSubject == "4711")
        _ = try await scene.send("PATCH", "/v1/accounts/ulla", #"{"ssoSubject": ""}"#)
        #expect(await scene.gateway.state.account(named: "ulla")?.externalIdentity == nil)
    }

    @Test("only a failure that can pass lets a program ask again", arguments: [("unsuitable", 403), ("broken", 403), ("away", 502)])
    func endsPolling(code: String, status: Int) async throws {
        let scene = try await Scene(signOn: FakeSignOn(Self.person()))

        let answer = try await scene.send("POST", "/v1/sso/device/result", #"{"deviceCode": "\#(code)"}"#, as: nil)

        #expect(answer.status == status && !answer.text.contains("/private"))
    }

    @Test("a server without a provider has no such login")
    func needsProvider() async throws {
        let scene = try await Scene()

        #expect(try await scene.send("GET", "/v1/sso/login", as: nil, headers: ["host": "xen1"]).status == 404)
        #expect(try await scene.send("POST", "/v1/sso/device", as: nil).status == 404)
    }
}
