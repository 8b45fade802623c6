import PoolModel
import PoolStateMachine
import Testing

@Suite("A credential makes no longer or stronger one without a fresh login")
struct CredentialTests {
    private static let hour: Int64 = 3_600_000
    private var scene: PoolScene
    private let anna: AccountID

    init() throws {
        scene = try PoolScene()
        anna = try scene.createAccount("anna", .administrator).id
    }

    private static func password(_ byte: UInt8) -> PasswordRecord? {
        PasswordRecord(
            salt: Array(repeating: 0, count: 16), hash: Array(repeating: byte, count: 32), costLog2: 10, blockSize: 8, parallelism: 1)
    }

    private func add(_ number: UInt64, lifetime: Int64? = nil, isSession: Bool = false) -> PoolCommand {
        .account(
            .numbered(anna),
            .addToken(NewAccountToken(digest: PoolScene.digest(number), lifetimeMilliseconds: lifetime, isSession: isSession)))
    }

    /// Gives the account a token of 12 hours.
    private mutating func shortToken(isSession: Bool) -> Principal {
        scene.apply(add(70, lifetime: 12 * Self.hour, isSession: isSession))
        return .operator(name: "anna", account: anna, token: scene.state.appliedIndex)
    }

    private func longerCredentials() -> [PoolCommand] {
        [
            add(71), add(72, lifetime: 13 * Self.hour), .replaceToken(anna, PoolScene.digest(73)),
            .createAccount(AccountDefinition(name: "ben", role: .administrator, token: PoolScene.digest(74))),
            .account(.named("root"), .setPassword(Self.password(1))),
            .account(.named("root"), .setExternalIdentity(ExternalIdentity(issuer: "https://login", subject: "anna"))),
            .createToken(JoinToken(secret: PoolScene.digest(75), roles: .all, lifetimeMilliseconds: 60_000)),
            .account(.named("anna"), .setExpiry(lifetimeMilliseconds: nil)),
        ]
    }

    @Test("an old session and a token with an end are refused", arguments: [true, false], 0..<8)
    mutating func refusesLonger(isSession: Bool, position: Int) {
        let caller = shortToken(isSession: isSession)
        if isSession { scene.clock += Self.hour }

        expectRefused(scene.apply(longerCredentials()[position], by: caller), .notAllowed)
        #expect(scene.apply(add(80, lifetime: Self.hour), by: caller) == .done(.none))
    }

    @Test("a session that has just begun is a fresh login", arguments: 0..<8)
    mutating func acceptsFreshLogin(position: Int) {
        let caller = shortToken(isSession: true)

        if case .refused(let refusal) = scene.apply(longerCredentials()[position], by: caller) { Issue.record("\(refusal)") }
    }

    @Test("an account with an end gives no access beyond it, also right after its login", arguments: 0..<7)
    func keepsEndOfAccount(way: Int) throws {
        var scene = try PoolScene.protected()
        let definition = AccountDefinition(
            name: "brief", role: .administrator, token: PoolScene.digest(60), lifetimeMilliseconds: Self.hour)
        guard case .done(.account(let brief)) = scene.apply(.createAccount(definition)) else { throw CancellationError() }
        _ = try scene.createAccount("ben")
        scene.apply(.account(.named("ben"), .setLocked(true)))
        let session = NewAccountToken(digest: PoolScene.digest(61), lifetimeMilliseconds: Self.hour / 2, isSession: true)
        scene.apply(.account(.numbered(brief), .addToken(session)))
        let caller = Principal.operator(name: "brief", account: brief, token: scene.state.appliedIndex)
        let ways: [PoolCommand] = [
            .account(.numbered(brief), .setExpiry(lifetimeMilliseconds: nil)),
            .account(.numbered(brief), .setExpiry(lifetimeMilliseconds: 2 * Self.hour)),
            .createAccount(AccountDefinition(name: "heir", role: .administrator, token: PoolScene.digest(62))),
            .account(.named("root"), .setPassword(Self.password(1))),
            .account(.named("ben"), .setRole(.administrator, seesWholePool: true)),
            .account(.named("ben"), .setLocked(false)),
            .createToken(JoinToken(secret: PoolScene.digest(63), roles: .all, lifetimeMilliseconds: 60_000)),
        ]

        expectRefused(scene.apply(ways[way], by: caller), .notAllowed)
        #expect(scene.apply(.account(.numbered(brief), .setPassword(Self.password(2))), by: caller) == .done(.none))
    }

    @Test("a user gives the disk of one group to no machine of another, so that no access outlasts the membership")
    func keepsDisksInGroup() throws {
        var scene = try PoolScene.protected()
        let shop = try scene.createGroup("shop")
        let lab = try scene.createGroup("lab")
        let sara = try scene.createAccount("sara", groups: [shop, lab]).principal
        let task = try scene.task(scene.apply(.createVolume(try StorageScene.volume("ledger", group: shop))))
        scene.report(task, .done(StorageFindings()))
        func create(in group: GroupID) throws -> CommandOutcome {
            let plain = try PoolScene.definition(disks: [MachineDisk("/repo/disks/ledger.img")])
            let definition = MachineDefinition(
                name: plain.name, uuid: plain.uuid, configuration: "", requirements: plain.requirements, preferredServers: [],
                group: .numbered(group), hostSettings: [])
            return scene.apply(.createMachine(definition), by: sara)
        }

        expectRefused(try create(in: lab), .notAllowed)
        guard case .done(.machine(let machine)) = try create(in: shop) else { throw CancellationError() }
        expectRefused(scene.apply(.machine(.numbered(machine), .assign(owner: nil, group: .numbered(lab))), by: sara), .notAllowed)
    }

    @Test("an account of the directory cannot give itself a password")
    mutating func keepsDirectoryInCharge() {
        scene.apply(.account(.numbered(anna), .setExternalIdentity(ExternalIdentity(issuer: "https://login", subject: "anna"))))
        let caller = shortToken(isSession: true)

        expectRefused(scene.apply(.account(.numbered(anna), .setPassword(Self.password(1))), by: caller), .notAllowed)
    }

    @Test("the reset of a password by somebody else ends all tokens")
    mutating func resetEndsTokens() {
        scene.apply(.account(.numbered(anna), .setPassword(Self.password(1))))
        #expect(scene.state.accounts[anna]?.tokens.count == 1)

        scene.apply(.account(.numbered(anna), .setPassword(Self.password(2))))

        #expect(scene.state.accounts[anna]?.tokens.isEmpty == true)
    }

    @Test("a user who leaves a group loses the machines and disks that were created there")
    func leavesObjectsBehind() throws {
        let pool = try TwoGroups()
        var storage = try StorageScene(in: pool.scene)
        try storage.makeVolume("ledger", by: pool.sara)

        storage.scene.apply(.account(.named("sara"), .setGroups(add: [.numbered(pool.lab)], remove: [.numbered(pool.shop)])))

        let theft = PoolCommand.machine(.numbered(pool.till), .assign(owner: nil, group: .numbered(pool.lab)))
        expectRefused(storage.scene.apply(theft, by: pool.sara), .machineNotFound)
        expectRefused(storage.scene.apply(.volume(try StorageScene.reference("ledger"), .delete), by: pool.sara), .volumeNotFound)
    }

    @Test("a token makes no token with a higher scope")
    mutating func keepsScope() throws {
        let ben = try scene.createAccount("ben").id
        func token(_ number: UInt64, _ scope: OperatorRole) -> PoolCommand {
            .account(.numbered(ben), .addToken(NewAccountToken(digest: PoolScene.digest(number), scope: scope)))
        }
        scene.apply(token(90, .user))
        let caller = Principal.operator(name: "ben", account: ben, token: scene.state.appliedIndex)

        expectRefused(scene.apply(token(91, .administrator), by: caller), .notAllowed)
        expectRefused(scene.apply(.replaceToken(ben, PoolScene.digest(92)), by: caller), .notAllowed)
        #expect(scene.apply(token(93, .user), by: caller) == .done(.none))
    }
}
