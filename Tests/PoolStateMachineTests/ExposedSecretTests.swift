import PoolModel
import PoolStateMachine
import Testing

@Suite("The secrets of a removed server")
struct ExposedSecretTests {
    private static func password(_ byte: UInt8) -> PoolCommand {
        let record = PasswordRecord(
            salt: Array(repeating: 0, count: 16), hash: Array(repeating: byte, count: 32), costLog2: 10, blockSize: 8, parallelism: 1)
        return .account(.named("sara"), .setPassword(record))
    }

    @Test("the list has each secret until it is replaced, and again when it comes back")
    func listsSecrets() throws {
        var scene = try PoolScene.protected(servers: 2, hasHolders: false)
        _ = try scene.createAccount("sara")
        let name = try #require(BackupName("cloud"))
        var access = BackupAccess(address: "s3:https://s3.example.org/backups", key: "very-secret")
        access.accessKeyID = "pool"
        access.secretAccessKey = "secret"
        let factor = try #require(SecondFactor(secret: Array(repeating: 1, count: 20), recoveryCodes: [], usedSteps: []))
        let commands: [PoolCommand] = [
            .backup(.putTarget(.init(name: name, access: access, identity: "a"), isNew: true)), Self.password(1),
            .account(.named("sara"), .secondFactor(.set(factor))), .removeServer(PoolScene.two),
        ]
        for command in commands { try #require(scene.apply(command) == .done(.none), "\(command)") }
        let others: [Message] = [
            .exposedTargetKey(name: name), .exposedTargetCredentials(name: name, sftp: false), .exposedSecondFactor(account: "sara"),
        ]
        #expect(scene.state.exposedSecrets == others + [.exposedPassword(account: "sara")])

        scene.apply(Self.password(2))
        #expect(scene.state.exposedSecrets == others)

        scene.apply(Self.password(1))
        #expect(scene.state.exposedSecrets.last == .exposedPassword(account: "sara"))
    }
}
