import PoolModel
import PoolStateMachine
import Testing

@Suite("Accounts")
struct AccountTests {
    /// An account with its principal.
    private func add(
        _ name: String, _ role: OperatorRole = .user, secret: UInt64, key: UInt64? = nil, lifetime: Int64? = nil, to scene: inout PoolScene
    ) throws -> (id: AccountID, principal: Principal) {
        let definition = AccountDefinition(
            name: name, role: role, token: PoolScene.digest(secret), certificateKey: key.map(PoolScene.digest),
            lifetimeMilliseconds: lifetime)
        let outcome = scene.apply(.createAccount(definition))
        guard case .done(.account(let id)) = outcome else { throw SceneError(outcome: outcome) }
        return (id, .operator(name: name, account: id, token: nil))
    }

    @Test("the last administrator account that does not expire cannot be revoked")
    func keepsAnAdministrator() throws {
        var scene = try PoolScene()
        _ = try add("ulla", secret: 4, to: &scene)
        _ = try add("temp", .administrator, secret: 5, lifetime: 3_600_000, to: &scene)

        let last = scene.apply(.revokeAccount(AccountID(1)))
        _ = try add("anna", .administrator, secret: 6, to: &scene)
        let notLast = scene.apply(.revokeAccount(AccountID(1)))

        expectRefused(last, .lastAdministrator)
        #expect(notLast == .done(.none))
        #expect(scene.state.account(withToken: PoolScene.digest(2)) == nil)
        #expect(scene.state.account(named: "root") == nil)
    }

    @Test("the join tokens of an administrator who is not trusted any more become invalid", arguments: ["revoked", "locked", "user"])
    func endsJoinTokens(change: String) throws {
        var scene = try PoolScene()
        let anna = try add("anna", .administrator, secret: 6, to: &scene)
        let kept = try scene.createToken()
        let token = JoinToken(secret: PoolScene.digest(8), roles: .all, lifetimeMilliseconds: 3_600_000)
        scene.apply(.createToken(token), by: anna.principal)
        #expect(scene.state.tokens.count == 2)

        let commands: [String: PoolCommand] = [
            "revoked": .revokeAccount(anna.id), "locked": .account(.numbered(anna.id), .setLocked(true)),
            "user": .account(.numbered(anna.id), .setRole(.user, seesWholePool: false)),
        ]
        scene.apply(try #require(commands[change]))

        #expect(Array(scene.state.tokens.keys) == [kept])
    }

    @Test("an account is refused if its name, token, key or lifetime is invalid or already used")
    func checksAccounts() throws {
        var scene = try PoolScene()
        _ = try add("anna", secret: 5, key: 7, to: &scene)
        func create(_ name: String, secret: UInt64 = 6, key: UInt64? = nil, lifetime: Int64? = nil) -> PoolCommand {
            .createAccount(
                AccountDefinition(
                    name: name, role: .user, token: PoolScene.digest(secret), certificateKey: key.map(PoolScene.digest),
                    lifetimeMilliseconds: lifetime))
        }

        expectRefused(scene.apply(create("a b")), .invalidValue)
        expectRefused(scene.apply(create("anna")), .accountNameTaken)
        expectRefused(scene.apply(create("Anna")), .accountNameTaken)
        expectRefused(scene.apply(create("bert", secret: 5)), .accountTokenTaken)
        expectRefused(scene.apply(create("bert", key: 7)), .invalidValue)
        for lifetime in [Int64.min, 0, 59_999, .max] { expectRefused(scene.apply(create("bert", lifetime: lifetime)), .invalidValue) }
        expectRefused(scene.apply(.revokeAccount(AccountID(77))), .accountNotFound)
        #expect(scene.apply(create("bert", lifetime: 60_000)) != .done(.none))
        #expect(scene.state.inconsistency == nil)
    }

    @Test("an expired account can write nothing; pool time counts")
    func expires() throws {
        var scene = try PoolScene()
        let (_, anna) = try add("anna", .administrator, secret: 5, lifetime: 60_000, to: &scene)

        let before = scene.apply(.maintenance(server: PoolScene.one, isOn: true), by: anna)
        scene.clock += 60_000
        let after = scene.apply(.maintenance(server: PoolScene.one, isOn: false), by: anna)

        #expect(before == .done(.none))
        expectRefused(after, .notAllowed)
    }

    @Test("all operators may replace their own token, administrators any; the old token and certificate become invalid at once")
    func replacesTokens() throws {
        var scene = try PoolScene()
        let (id, vera) = try add("vera", .viewer, secret: 5, key: 7, to: &scene)
        let (other, _) = try add("ulla", secret: 6, to: &scene)

        let own = scene.apply(.replaceToken(id, PoolScene.digest(8)), by: vera)
        let again = scene.apply(.replaceToken(id, PoolScene.digest(8)), by: vera)

        #expect(own == .done(.none) && again == .done(.none))
        #expect(scene.state.account(withToken: PoolScene.digest(8))?.account.id == id)
        #expect(scene.state.account(withToken: PoolScene.digest(5)) == nil)
        #expect(scene.state.account(withCertificateKey: PoolScene.digest(7)) == nil)
        let events = scene.state.events.since(.zero, most: 100) ?? []
        #expect(events.count { $0.kind == PoolEventKind.accountTokenReplaced.rawValue } == 1)
        expectRefused(scene.apply(.replaceToken(other, PoolScene.digest(9)), by: vera), .notAllowed)
        expectRefused(scene.apply(.replaceToken(other, PoolScene.digest(8))), .accountTokenTaken)
        #expect(scene.apply(.replaceToken(other, PoolScene.digest(9))) == .done(.none))
        #expect(scene.state.inconsistency == nil)
    }

    @Test("the index of the member list changes only when a server joins or is removed")
    func countsMemberships() throws {
        var scene = try PoolScene(servers: 2)
        let joined = scene.state.membersChangedAt

        scene.apply(.maintenance(server: PoolScene.two, isOn: true))
        let same = scene.state.membersChangedAt
        scene.apply(.removeServer(PoolScene.two))

        #expect(joined > .zero && same == joined)
        #expect(scene.state.membersChangedAt == scene.state.appliedIndex)
    }
}
