import PoolModel
import PoolStateMachine
import Testing

@Suite("Replacement of the pool's certificate authority")
struct AuthorityTests {
    private static let next = PoolAuthority(key: PoolScene.digest(70), certificate: Array("CERT".utf8), privateKey: Array("PRIVATE".utf8))

    @Test("a new authority is requested by the removal of a server and by an administrator")
    func isWanted() throws {
        var removed = try PoolScene(servers: 2)
        var rotated = try PoolScene()

        removed.apply(.removeServer(PoolScene.two))
        rotated.apply(.rotateAuthority)

        for scene in [removed, rotated] { #expect(scene.state.authority.wantedSince == scene.state.appliedIndex) }
    }

    @Test("a new authority is valid at once, and unused join tokens become invalid")
    func isReplaced() throws {
        var scene = try PoolScene(servers: 2)
        _ = try scene.createToken()
        scene.apply(.rotateAuthority)

        let outcome = scene.apply(.replaceAuthority(Self.next, asOf: scene.state.appliedIndex), by: .master(PoolScene.one))

        #expect(outcome == .done(.none))
        #expect(scene.state.authority.current == Self.next && scene.state.authority.wantedSince == nil)
        #expect(scene.state.pool?.authority == Self.next.key)
        #expect(scene.state.tokens.values.map(\.server) == [PoolScene.two])
        #expect(scene.state.inconsistency == nil)
    }

    @Test("if a server is removed after the master made the authority, another one is needed, because that server may have it")
    func laterRemoval() throws {
        var scene = try PoolScene(servers: 2)
        scene.apply(.rotateAuthority)
        let made = scene.state.appliedIndex
        scene.apply(.removeServer(PoolScene.two))
        let removal = scene.state.appliedIndex

        scene.apply(.replaceAuthority(Self.next, asOf: made), by: .master(PoolScene.one))

        #expect(scene.state.authority.wantedSince == removal)
    }

    @Test("only the master brings a new authority, and it has no effect if none was requested")
    func isRefused() throws {
        var scene = try PoolScene(servers: 2)
        let command = PoolCommand.replaceAuthority(Self.next, asOf: scene.state.appliedIndex)

        scene.apply(command, by: .master(PoolScene.one))
        scene.apply(.rotateAuthority)
        let refusals = [PoolScene.root, .server(PoolScene.two)].map { scene.apply(command, by: $0) }

        #expect(scene.state.authority.current == nil)
        for outcome in refusals {
            guard case .refused(let refusal) = outcome else { return #expect(Bool(false)) }
            #expect(refusal.type == .notAllowed)
        }
    }

    @Test("the private key is in no event, command text or state text")
    func isSecret() throws {
        var scene = try PoolScene()
        scene.apply(.rotateAuthority)
        let command = PoolCommand.replaceAuthority(Self.next, asOf: scene.state.appliedIndex)
        scene.apply(command, by: .master(PoolScene.one))

        var texts =
            scene.state.events.events.map(\.message.description) + ["\(command)", String(reflecting: command), "\(scene.state.authority)"]
        var dumped = ""
        dump(command, to: &dumped)
        dump(scene.state.authority, to: &dumped)
        texts.append(dumped)

        let bytes = Self.next.privateKey.map { "\($0)" }.joined(separator: ", ")
        #expect(texts.allSatisfy { !$0.contains(bytes) && !$0.contains("PRIVATE") && !$0.contains("privateKey") })
    }
}
