import PoolModel
import PoolStateMachine
import Testing

@Suite("Tokens, passwords and locks of accounts")
struct AccountTokenTests {
    private static func password(_ byte: UInt8) throws -> PasswordRecord {
        try #require(
            PasswordRecord(
                salt: Array(repeating: byte, count: 16), hash: Array(repeating: byte, count: 32), costLog2: 15, blockSize: 8,
                parallelism: 1))
    }

    /// Adds a token to the account of the principal, and returns the principal with this token.
    private static func add(
        _ number: UInt64, scope: OperatorRole = .administrator, isSession: Bool = false, lifetime: Int64? = nil, to principal: Principal,
        in scene: inout PoolScene
    ) throws -> Principal {
        guard case .operator(let name, let account, _) = principal else { throw SceneError(outcome: .done(.none)) }
        let token = NewAccountToken(
            digest: PoolScene.digest(number), scope: scope, lifetimeMilliseconds: isSession ? 3_600_000 : lifetime, isSession: isSession)
        let outcome = scene.apply(.account(.numbered(account), .addToken(token)), by: principal)
        guard outcome == .done(.none) else { throw SceneError(outcome: outcome) }
        return .operator(name: name, account: account, token: scene.state.appliedIndex)
    }

    @Test("a token has the lower permissions of its scope and its account's role, and cannot get more for itself")
    func limitsScope() throws {
        var scene = try PoolScene()
        let (id, anna) = try scene.createAccount("anna", .administrator)
        let limited = try Self.add(5, scope: .manager, to: anna, in: &scene)
        guard case .operator(_, _, let number?) = limited else {
            Issue.record("\(limited) has no token")
            return
        }
        let maintenance = PoolCommand.maintenance(server: PoolScene.one, isOn: true)

        #expect(scene.apply(maintenance, by: limited) == .done(.none))
        expectRefused(scene.apply(.rotateAuthority, by: limited), .notAllowed)
        let escalations: [AccountRequest] = [
            .addToken(NewAccountToken(digest: PoolScene.digest(6))), .replaceToken(PoolScene.digest(6)),
            .setPassword(try Self.password(1)), .removeToken(LogIndex(id.number)),
        ]
        for request in escalations { expectRefused(scene.apply(.account(.numbered(id), request), by: limited), .notAllowed) }
        #expect(scene.apply(.account(.numbered(id), .removeToken(number)), by: limited) == .done(.none))
        expectRefused(scene.apply(maintenance, by: limited), .notAllowed)
    }

    @Test("an expired token is refused, and is removed when another one is added")
    func expires() throws {
        var scene = try PoolScene()
        let (id, anna) = try scene.createAccount("anna", .manager)
        let short = try Self.add(5, lifetime: 60_000, to: anna, in: &scene)
        let maintenance = PoolCommand.maintenance(server: PoolScene.one, isOn: true)
        #expect(scene.apply(maintenance, by: short) == .done(.none))
        scene.clock += 60_000

        expectRefused(scene.apply(maintenance, by: short), .notAllowed)
        _ = try Self.add(6, to: anna, in: &scene)

        #expect(scene.state.accounts[id]?.tokens.count == 2)
        #expect(scene.state.account(withToken: PoolScene.digest(5)) == nil)
        #expect(scene.state.inconsistency == nil)
    }

    @Test("a new login replaces the oldest session if the account has too many tokens")
    func limitsTokens() throws {
        var scene = try PoolScene()
        let (id, anna) = try scene.createAccount("anna")
        for number in 0..<UInt64(PoolLimits.tokensPerAccount + 3) {
            _ = try Self.add(1_000 + number, isSession: true, to: anna, in: &scene)
        }

        let extra = scene.apply(.account(.numbered(id), .addToken(NewAccountToken(digest: PoolScene.digest(7)))))

        expectRefused(extra, .tooManyTokens)
        #expect(scene.state.accounts[id]?.tokens.count == PoolLimits.tokensPerAccount)
        #expect(scene.state.account(withToken: PoolScene.digest(1_000)) == nil)
        #expect(scene.state.account(withToken: PoolScene.digest(1_010)) != nil)
    }

    @Test("a new password ends the other sessions, and a lock ends all of them for good")
    func endsSessions() throws {
        var scene = try PoolScene()
        let (id, anna) = try scene.createAccount("anna", .manager)
        let used = try Self.add(5, isSession: true, to: anna, in: &scene)
        let other = try Self.add(6, isSession: true, to: anna, in: &scene)
        let maintenance = PoolCommand.maintenance(server: PoolScene.one, isOn: true)

        #expect(scene.apply(.account(.numbered(id), .setPassword(try Self.password(1))), by: used) == .done(.none))
        expectRefused(scene.apply(maintenance, by: other), .notAllowed)
        #expect(scene.apply(maintenance, by: used) == .done(.none))
        scene.apply(.account(.numbered(id), .setLocked(true)))
        expectRefused(scene.apply(maintenance, by: anna), .notAllowed)
        scene.apply(.account(.numbered(id), .setLocked(false)))

        expectRefused(scene.apply(maintenance, by: used), .notAllowed)
        #expect(scene.apply(maintenance, by: anna) == .done(.none))
        #expect(scene.state.accounts[id]?.password != nil)
    }

    @Test("the last administrator with a lasting credential cannot be locked, demoted, revoked, ended or left without a credential")
    func keepsLastAdministrator() throws {
        var scene = try PoolScene()
        let identity = ExternalIdentity(issuer: "https://id.example", subject: "7")
        // An account without a credential of its own depends on the directory, so it does not count.
        scene.apply(.createAccount(AccountDefinition(name: "olga", role: .administrator, externalIdentity: identity)))
        let requests: [AccountRequest] = [
            .setLocked(true), .setRole(.manager, seesWholePool: true), .revoke, .setExpiry(lifetimeMilliseconds: 60_000),
            .removeToken(LogIndex(1)),
        ]

        for request in requests { expectRefused(scene.apply(.account(.named("root"), request)), .lastAdministrator) }
        scene.apply(.account(.named("olga"), .setPassword(try Self.password(1))))

        for request in requests {
            var copy = scene
            #expect(copy.apply(.account(.named("root"), request)) == .done(.none), "\(request)")
        }
    }
}
