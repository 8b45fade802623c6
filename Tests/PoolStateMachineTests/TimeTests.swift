import PoolModel
import PoolStateMachine
import Testing

@Suite("The pool's time")
struct TimeTests {
    private static let hour: Int64 = 3_600_000
    private static let year: Int64 = 365 * 24 * hour

    /// A pool whose time is a year ahead, because one clock was wrong for a while. The time of the other clocks is `clock`.
    private static func ahead() throws -> (scene: PoolScene, early: TokenID, late: TokenID, account: AccountID) {
        var scene = try PoolScene()
        let early = try scene.createToken(secret: 20)
        scene.clock += year
        let late = try scene.createToken(secret: 21)
        let outcome = scene.apply(
            .createAccount(
                AccountDefinition(name: "temp", role: .viewer, token: PoolScene.digest(22), lifetimeMilliseconds: hour)))
        guard case .done(.account(let account)) = outcome else { throw SceneError(outcome: outcome) }
        scene.apply(.replaceToken(account, PoolScene.digest(23)))
        scene.apply(.rotateAuthority, key: IdempotencyKey(key: UniqueIdentifier(high: 1, low: 1), request: PoolScene.digest(24)))
        scene.clock -= year - hour / 2
        return (scene, early, late, account)
    }

    @Test("right clocks do not bring a time back that was ahead once, but an administrator does")
    func corrects() throws {
        var scene = try Self.ahead().scene
        scene.apply(.maintenance(server: PoolScene.one, isOn: true))
        let stuck = scene.state.poolTime

        let outcome = scene.apply(.changeSettings(PoolSettingsChange(correctsTime: true)), reason: "NTP")
        let corrected = scene.state.poolTime
        scene.apply(.maintenance(server: PoolScene.one, isOn: false))

        #expect(outcome == .done(.none))
        #expect(stuck.milliseconds > scene.clock + Self.year / 2)
        #expect(corrected.milliseconds == scene.clock - 1 && scene.state.poolTime.milliseconds == scene.clock)
        let event = scene.state.events.events.last { $0.kind == "time-corrected" }
        #expect(event?.principal == PoolScene.root && event?.reason == "NTP" && event?.time == corrected)
        let seconds: Int64 = if case .number(let seconds)? = event?.message["seconds"] { seconds } else { 0 }
        #expect(event?.message.code == Message.poolClockCorrected.code && seconds / 86_400 == 364)
        #expect(scene.state.settings == PoolSettings())
        #expect(scene.state.inconsistency == nil)
    }

    @Test("tokens, accounts and idempotency keys from the wrong time expire as if they were created at the correction")
    func shortensLifetimes() throws {
        var pool = try Self.ahead()
        let former = pool.scene.state.tokens[pool.early]?.expiresAt

        pool.scene.apply(.changeSettings(PoolSettingsChange(correctsTime: true)))
        let state = pool.scene.state
        pool.scene.clock += Self.hour
        let request = JoinRequest(token: pool.late, secret: PoolScene.digest(21), server: try PoolScene.newServer(2))

        let inAnHour = state.poolTime + .seconds(3_600)
        #expect(state.tokens[pool.late]?.expiresAt == inAnHour && state.accounts[pool.account]?.expiresAt == inAnHour)
        #expect(state.parts.idempotencyKeys.map(\.expiresAt) == [state.poolTime + .seconds(24 * 3_600)])
        #expect(state.tokens[pool.early]?.expiresAt == former)
        expectRefused(pool.scene.apply(.join(request), by: .joiner(pool.late)), .tokenExpired)
    }

    @Test("a right time stays as it is, without an event")
    func keepsRightTime() throws {
        var scene = try PoolScene()
        let events = scene.state.events.events

        #expect(scene.apply(.changeSettings(PoolSettingsChange(correctsTime: true))) == .done(.none))

        #expect(scene.state.poolTime.milliseconds == scene.clock)
        #expect(scene.state.events.events == events)
    }
}
