import AgentCore
import AgentPorts
import APIDocuments
import OpenSSLTransport
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer
@testable import PoolRequests

@Suite("The second factor")
struct SecondFactorRouteTests {
    private static let password = "correct horse battery"
    private static let secret = Array("12345678901234567890".utf8)
    private static let path = "/v1/accounts/ulla/second-factor"
    private let scene: Scene

    init() async throws {
        scene = try await Scene()
        _ = try await scene.send("PUT", "/v1/accounts/ulla/password", #"{"password": "\#(Self.password)"}"#)
    }

    private func code(_ offset: Int64 = 0) -> String {
        OneTimePassword.code(of: Self.secret, step: scene.gateway.clock.now().wall.milliseconds / 30_000 + offset)
    }

    private func logIn(_ code: String? = nil, secret: String? = nil, password: String = Self.password) async throws -> Scene.Answer {
        let login = BeginSessionRequest(name: "ulla", password: password, code: code, secret: secret)
        return try await scene.send("POST", "/v1/sessions", bytes: Array(try APIJSON.encode(login)), as: nil)
    }

    private func set(code: String, password: String = Self.password, old: String? = nil, as name: String = "ulla") async throws
        -> Scene.Answer
    {
        let wanted = SetSecondFactorRequest(password: password, secret: Base32.encode(Self.secret), code: code, oldCode: old)
        return try await scene.send("PUT", Self.path, bytes: Array(try APIJSON.encode(wanted)), as: name)
    }

    private func isValid(_ login: Scene.Answer) async throws -> Bool {
        let token = try login.document(LoginDocument.self).token
        return try await scene.send("GET", "/v1/pool", credential: .bearer(Scene.digest(token))).status == 200
    }

    @Test("the codes are those of RFC 6238, and base32 is that of RFC 4648")
    func vectors() {
        let times: [Int64] = [59, 1_111_111_109, 1_234_567_890, 20_000_000_000]
        #expect(times.map { OneTimePassword.code(of: Self.secret, step: $0 / 30) } == ["287082", "081804", "005924", "353130"])
        #expect(Base32.encode(Array("foobar".utf8)) == "MZXW6YTBOI" && Base32.decode("mzxw 6ytb-oi==") == Array("foobar".utf8))
        #expect(Base32.decode("MZXW1") == nil)
    }

    @Test("a login needs a code of the present time, and each code works once")
    func login() async throws {
        let before = try await logIn()
        try #require(try await set(code: code(-1)).status == 200)

        #expect(try await !isValid(before), "the session needed only the password")
        #expect(try await logIn().problem?.code == Message.secondFactorNeeded.code)
        for wrong in [code(-1), code(2), code(-2), "aaaa-aaaa-aaaa-aaaa", "x"] {
            #expect(try await logIn(wrong).problem?.code == Message.secondFactorWrong.code, "\(wrong)")
        }
        #expect(try await logIn(code(), password: "wrong").problem?.code != Message.secondFactorWrong.code)
        #expect(try await isValid(logIn(code())))
        #expect(try await logIn(code()).status == 401)
        let browser = #"{"name": "ulla", "password": "\#(Self.password)"}"#
        #expect(try await scene.send("POST", "/v1/session", browser, as: nil).problem?.code == Message.secondFactorNeeded.code)
    }

    @Test("after ten wrong codes only a recovery code works, and only once")
    func guesses() async throws {
        let codes = try await set(code: code(-1)).document(RecoveryCodesDocument.self).recoveryCodes
        for _ in 0..<APILimits.codeGuesses { #expect(try await logIn(code(5)).status == 401) }

        #expect(try await logIn(code()).status == 429)
        #expect(try await logIn(codes[3].uppercased()).status == 201)
        #expect(try await logIn(codes[3]).status == 401)
        #expect(try await scene.send("GET", "/v1/accounts/ulla").document(AccountDocument.self).recoveryCodeCount == 9)
    }

    @Test("a login that is under way does not survive a new password or another factor")
    func race() async throws {
        try #require(try await set(code: code(-1)).status == 200)
        let other = try #require(SecondFactor(secret: [UInt8](repeating: 1, count: 20), recoveryCodes: [], usedSteps: []))

        await scene.gateway.follow(nextWriteWith: .account(.named("ulla"), .secondFactor(.set(other))))
        #expect(try await logIn(code()).status == 401)
        _ = try await scene.send("POST", Self.path + "/remove", "{}")
        await scene.gateway.follow(nextWriteWith: .account(.named("ulla"), .setPassword(nil)))
        #expect(try await logIn(code(), secret: Base32.encode(Self.secret)).status == 401)
        #expect(await scene.gateway.state.account(named: "ulla")?.tokens.contains(where: \.isSession) == false)
    }

    @Test("a token alone can neither set, replace nor remove a second factor")
    func proofs() async throws {
        #expect(try await set(code: code(), password: "wrong").status == 403)
        #expect(try await set(code: code(3)).status == 403)
        #expect(try await set(code: code(), as: "admin").status == 403)
        try #require(try await set(code: code(-1)).status == 200)

        #expect(try await set(code: code()).problem?.code == Message.secondFactorNeeded.code)
        #expect(try await logIn(code(), secret: Base32.encode(Self.secret)).status == 400)
        for (body, name) in [("{}", "ulla"), (#"{"password": "\#(Self.password)"}"#, "ulla"), ("{}", "vera")] {
            #expect(try await [403, 404].contains(scene.send("POST", Self.path + "/remove", body, as: name).status))
        }
        #expect(try await scene.send("POST", Self.path + "/remove", "{}").document(AccountDocument.self).hasSecondFactor == false)
        #expect(try await logIn().status == 201)
    }

    @Test("if the pool requires one, sessions without it end, and the next login sets it up")
    func required() async throws {
        let before = try await logIn()
        #expect(try await scene.send("PATCH", "/v1/pool/settings", #"{"requireSecondFactor": true}"#, as: "ulla").status == 403)
        try #require(try await scene.send("PATCH", "/v1/pool/settings", #"{"requireSecondFactor": true}"#).status == 200)

        #expect(try await !isValid(before))
        #expect(try await logIn().problem?.code == Message.secondFactorSetupNeeded.code)
        #expect(try await logIn(code(4), secret: Base32.encode(Self.secret)).status == 401)
        let login = try await logIn(code(), secret: Base32.encode(Self.secret))
        #expect(try login.document(LoginDocument.self).recoveryCodes?.count == SecondFactor.recoveryCodeCount)
        let proof = #"{"password": "\#(Self.password)", "code": "\#(code(1))"}"#
        #expect(try await scene.send("POST", Self.path + "/remove", proof, as: "ulla").status == 409)
    }
}
