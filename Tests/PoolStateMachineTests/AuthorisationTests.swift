import PoolModel
import PoolStateMachine
import Testing

@Suite("Permissions")
struct AuthorisationTests {
    /// A pool with an account of each role, in addition to root's.
    private func scene() throws -> (scene: PoolScene, viewer: Principal, user: Principal, manager: Principal) {
        var scene = try PoolScene(servers: 2)
        func add(_ name: String, _ role: OperatorRole, _ secret: UInt64) throws -> Principal {
            let outcome = scene.apply(
                .createAccount(AccountDefinition(name: name, role: role, token: PoolScene.digest(secret))))
            guard case .done(.account(let id)) = outcome else { throw SceneError(outcome: outcome) }
            return .operator(name: name, account: id, token: nil)
        }
        let viewer = try add("vera", .viewer, 901)
        let user = try add("ulla", .user, 902)
        let manager = try add("mona", .manager, 903)
        return (scene, viewer, user, manager)
    }

    private static let machine = VirtualMachineID(99)

    /// The commands for virtual machines and their storage, which a user may give.
    private static func machineCommands() throws -> [PoolCommand] {
        [
            .createMachine(try PoolScene.definition()), .deleteMachine(machine), .changeMachine(machine, MachineChange()),
            .startMachine(machine), .stopMachine(machine, force: false), .resetMachineStatus(machine), .cancelTask(TaskID(1)),
            .putTag(machine, key: try PoolScene.tag("a"), value: ""), .deleteTag(machine, key: try PoolScene.tag("a")),
            .createRule(try PoolScene.rule(machines: ["web01", "web02"])), .deleteRule(RuleID(99)),
            .changeRule(RuleID(99), RuleChange(strength: .soft)), .machine(.numbered(machine), .lock(isOn: true)),
            .createVolume(try StorageScene.volume("data")), .volume(.numbered(VolumeID(99)), .delete),
            .volume(.numbered(VolumeID(99)), .resize(Mebibytes(1))), .template(.numbered(TemplateID(99)), .delete),
        ]
    }

    /// The commands for servers and for machines of all groups, which a manager may give.
    private static func managerCommands() throws -> [PoolCommand] {
        [
            .maintenance(server: PoolScene.two, isOn: true), .declareDead(server: PoolScene.two, session: SessionNumber(1)),
            .maintain(.evacuate(.numbered(PoolScene.two))), .maintain(.bringBack(.numbered(PoolScene.two))),
            .maintain(.rebootPool(PoolReboot())), .maintain(.checkUpdates([])), .maintain(.updatePool(PoolUpdate(check: TaskID(1)))),
            .removeServer(PoolScene.two), .createRule(try PoolScene.rule(tags: ["a"])),
            .machine(.numbered(machine), .assign(owner: .named("ulla"), group: nil)),
            .addRepository(try StorageScene.repository("main")), .repository(.numbered(RepositoryID(99)), .remove),
            .volume(.numbered(VolumeID(99)), .approve(true)), .template(.numbered(TemplateID(99)), .approve(true)),
        ]
    }

    /// The commands for the pool itself, which an administrator may give.
    private static func poolCommands() throws -> [PoolCommand] {
        [
            .changeSettings(PoolSettingsChange(voterLimit: 3)), .rotateAuthority,
            .createGroup(GroupDefinition(name: try PoolScene.group("g"))), .group(.named(try PoolScene.group("g")), .delete),
            .account(.named("ulla"), .setRole(.manager, seesWholePool: false)), .account(.named("ulla"), .setLocked(true)),
            .createToken(JoinToken(secret: PoolScene.digest(3), roles: .all, lifetimeMilliseconds: 60_000)), .revokeToken(TokenID(1)),
            .createAccount(AccountDefinition(name: "x", role: .viewer, token: PoolScene.digest(4))),
            .revokeAccount(AccountID(99)), .replaceToken(AccountID(99), PoolScene.digest(4)),
        ]
    }

    /// The commands that only servers and the master may give.
    private static func words() throws -> [PoolCommand] {
        [
            .recoverPool(without: [PoolScene.two]), .raiseFormat(version: 2), .released(server: PoolScene.two, session: SessionNumber(1)),
            .sessionBlocked(server: PoolScene.two, session: SessionNumber(1), blockedReason: .foreign("It waits.")),
            .serverFacts(server: PoolScene.two, session: SessionNumber(1), PoolScene.facts()),
            .reachability(server: PoolScene.two, session: SessionNumber(1), isReachable: false),
            .join(JoinRequest(token: TokenID(1), secret: PoolScene.digest(3), server: try PoolScene.newServer(9))),
            .observed(machine, server: PoolScene.two, session: SessionNumber(1), epoch: PlacementEpoch(1), .running),
            .storageReported(TaskID(1), server: PoolScene.two, session: SessionNumber(1), attempt: 1, .cancelled),
        ]
    }

    private func isForbidden(_ outcome: CommandOutcome) -> Bool {
        if case .refused(let refusal) = outcome { refusal.type == .notAllowed } else { false }
    }

    @Test("a viewer changes nothing")
    func viewerChangesNothing() throws {
        let (scene, viewer, _, _) = try scene()

        for command in try Self.machineCommands() + Self.managerCommands() + Self.poolCommands() + Self.words() {
            var copy = scene
            expectRefused(copy.apply(command, by: viewer), .notAllowed)
        }
    }

    @Test("a user may change virtual machines, but nothing else")
    func userWorksWithMachines() throws {
        let (scene, _, user, _) = try scene()

        for command in try Self.machineCommands() {
            var copy = scene
            #expect(!isForbidden(copy.apply(command, by: user)), "\(command)")
        }
        for command in try Self.managerCommands() + Self.poolCommands() + Self.words() {
            var copy = scene
            expectRefused(copy.apply(command, by: user), .notAllowed)
        }
    }

    @Test("a manager may change all virtual machines and servers, but no accounts, groups and settings")
    func managerWorksWithServers() throws {
        let (scene, _, _, manager) = try scene()

        for command in try Self.machineCommands() + Self.managerCommands() {
            var copy = scene
            #expect(!isForbidden(copy.apply(command, by: manager)), "\(command)")
        }
        for command in try Self.poolCommands() + Self.words() {
            var copy = scene
            expectRefused(copy.apply(command, by: manager), .notAllowed)
        }
    }

    @Test("an administrator may give all commands except those of servers")
    func administratorIsNoServer() throws {
        let (scene, _, _, _) = try scene()

        for command in try Self.machineCommands() + Self.managerCommands() + Self.poolCommands() {
            var copy = scene
            #expect(!isForbidden(copy.apply(command)), "\(command)")
        }
        for command in try Self.words() {
            var copy = scene
            expectRefused(copy.apply(command), .notAllowed)
        }
    }

    @Test("a server reports only about itself")
    func serverSpeaksForItself() throws {
        let (scene, _, _, _) = try scene()
        let released = PoolCommand.released(server: PoolScene.two, session: SessionNumber(1))

        var forged = scene
        expectRefused(forged.apply(released, by: .server(PoolScene.one)), .notAllowed)
        var masters = scene
        expectRefused(masters.apply(released, by: .master(PoolScene.two)), .notAllowed)
        var own = scene
        #expect(own.apply(released, by: .server(PoolScene.two)) == .done(.none))
    }

    @Test("a server may change no machine and no setting")
    func serverIsNoOperator() throws {
        let (scene, _, _, _) = try scene()

        for command in try Self.machineCommands() + Self.managerCommands() + Self.poolCommands() {
            var copy = scene
            expectRefused(copy.apply(command, by: .server(PoolScene.two)), .notAllowed)
            expectRefused(copy.apply(command, by: .master(PoolScene.one)), .notAllowed)
            expectRefused(copy.apply(command, by: .joiner(TokenID(1))), .notAllowed)
        }
    }

    @Test("root on a server may do all that an administrator may, and nothing else, until the server is removed")
    func rootIsAdministrator() throws {
        let (scene, _, _, _) = try scene()
        let root = Principal.root(PoolScene.two)

        for command in try Self.machineCommands() + Self.managerCommands() + Self.poolCommands() {
            var copy = scene
            #expect(!isForbidden(copy.apply(command, by: root)), "\(command)")
        }
        for command in try Self.words() {
            var copy = scene
            expectRefused(copy.apply(command, by: root), .notAllowed)
        }
        var removed = scene
        #expect(removed.apply(.removeServer(PoolScene.two)) == .done(.none))
        expectRefused(removed.apply(.maintenance(server: PoolScene.one, isOn: true), by: root), .notAllowed)
    }

    @Test("a joining server may only join, with its own token")
    func joinerJoins() throws {
        var scene = try PoolScene()
        let token = try scene.createToken()
        let request = JoinRequest(token: token, secret: PoolScene.digest(9), server: try PoolScene.newServer(2))

        expectRefused(scene.apply(.join(request), by: .joiner(TokenID(1))), .notAllowed)
        #expect(scene.apply(.join(request), by: .joiner(token)) == .done(.server(PoolScene.two)))
    }

    @Test("a revoked account, a false name and a removed server are refused at once")
    func refusesStrangers() throws {
        var (scene, _, user, _) = try scene()
        guard case .operator(_, let account, _) = user else {
            Issue.record("\(user) is not an operator")
            return
        }

        expectRefused(scene.apply(.startMachine(Self.machine), by: .operator(name: "root", account: account, token: nil)), .notAllowed)
        #expect(scene.apply(.revokeAccount(account)) == .done(.none))
        expectRefused(scene.apply(.startMachine(Self.machine), by: user), .notAllowed)
        #expect(scene.apply(.removeServer(PoolScene.two)) == .done(.none))
        expectRefused(scene.open(PoolScene.two), .notAllowed)
    }
}
