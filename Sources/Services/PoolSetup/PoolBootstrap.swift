package import AgentPorts
import APIClient
import APIDocuments
import FoundationEssentials
import OpenSSLTransport
package import PoolModel
import RaftCore
import ServerEnvironment

/// Creates a pool on its first server: authority, certificates, database, credentials, configuration.
package struct PoolBootstrap: Sendable {
    private let setup: ServerSetup
    private let poolName: String
    private let storage: any StorageFounding

    /// The name of the first administrator's account.
    package static let operatorName = "admin"

    package init(setup: ServerSetup, poolName: String, storage: any StorageFounding) throws(SetupError) {
        guard NameRule.accepts(poolName, longest: 63) else {
            throw .invalid(
                cause: "A pool cannot be named \"\(poolName.prefix(80))\".",
                remedy: "Choose a --name of 1 to 63 letters, digits, dots, dashes and underscores.")
        }
        self.setup = setup
        self.poolName = poolName
        self.storage = storage
    }

    /// Creates the pool. After an error nothing is changed.
    ///
    /// - Returns: the pool's UUID.
    package func run() throws(SetupError) -> PoolID {
        try setup.check()
        let taking = try setup.takeDirectory()
        defer { withExtendedLifetime(taking) {} }
        do {
            return try found()
        } catch {
            taking.undo.undo()
            throw error
        }
    }

    private func found() throws(SetupError) -> PoolID {
        let pool = UniqueIdentifier.random()
        let storageID = UniqueIdentifier.random()
        let authority: CertificateAuthority
        let key: PrivateKey
        let operatorKey: PrivateKey
        do {
            authority = try CertificateAuthority.create(pool: pool.description)
            key = try PrivateKey.generate()
            operatorKey = try PrivateKey.generate()
            try writeCertificates(authority, key, operatorKey)
        } catch {
            throw .certificate(error)
        }
        let token = BearerToken()
        let account = AccountDefinition(
            name: Self.operatorName, role: .administrator, token: token.digest,
            certificateKey: operatorKey.publicKeyFingerprint)
        let founding = foundation(pool, storageID, authority, key, account)
        // A join that was interrupted may have left one.
        do { try setup.directory.removeUnfinishedDatabase() } catch { throw .environment(error) }
        do {
            try storage.create(path: setup.directory.databaseFile, initial: Self.firstLog(founding))
        } catch {
            throw .storage(error)
        }
        try writePoolFile(pool, key, token)
        do {
            try RunCounter(of: setup.directory).beginDirectory()
            // agent.json is written last: a directory without it belongs to no pool.
            try setup.configuration(pool: pool.description, poolName: poolName, server: 1, storage: storageID, peers: [])
                .write(to: setup.directory)
        } catch {
            throw .environment(error)
        }
        return pool
    }

    private func writeCertificates(
        _ authority: CertificateAuthority, _ key: PrivateKey, _ operatorKey: PrivateKey
    ) throws(CertificateError) {
        let directory = setup.directory
        let certificate = try authority.issueServerCertificate(
            id: 1, for: SigningRequest(key: key), names: [setup.apiAddress.host, "localhost"])
        try directory.authorityFiles.write(authority)
        try certificate.write(to: directory.serverCertificate)
        try key.write(to: directory.serverKey)
        let operatorCertificate = try authority.issueOperatorCertificate(
            name: Self.operatorName, for: SigningRequest(key: operatorKey))
        try operatorCertificate.write(to: "\(directory.operatorFolder)/\(Self.operatorName).pem")
        try operatorKey.write(to: "\(directory.operatorFolder)/\(Self.operatorName).key")
    }

    private func foundation(
        _ pool: PoolID, _ storageID: UniqueIdentifier, _ authority: CertificateAuthority, _ key: PrivateKey, _ account: AccountDefinition
    ) -> PoolFoundation {
        PoolFoundation(
            pool: pool, name: poolName, authority: authority.certificate.publicKeyFingerprint,
            founder: NewServer(
                name: setup.name, peerAddress: setup.peerAddress.description, apiAddress: setup.apiAddress.description,
                roles: setup.roles, key: key.publicKeyFingerprint, storage: storageID,
                hardware: setup.hardware),
            account: account)
    }

    /// The first entries of each pool's log: its first voter, then its creation.
    private static func firstLog(_ founding: PoolFoundation) -> RaftStoredState {
        let now = PoolTime(milliseconds: Int64(Date.now.timeIntervalSince1970 * 1_000))
        let founder = ServerID(1)
        let entry = PoolEntry(command: .createPool(founding), principal: .master(founder), proposedAt: now, reason: "bootstrap")
        let term = Term(1)
        return RaftStoredState(
            hardState: RaftHardState(term: term, votedFor: founder), stateSnapshot: nil,
            entries: [
                RaftEntry(index: LogIndex(1), term: term, content: .configuration(RaftConfiguration(voters: [founder])), size: 64),
                RaftEntry(index: LogIndex(2), term: term, content: .command(entry), size: 2_048),
            ])
    }

    private func writePoolFile(_ pool: PoolID, _ key: PrivateKey, _ token: BearerToken) throws(SetupError) {
        let file = PoolFile(
            pool: pool.description, token: token.text,
            servers: [
                PoolFile.Server(
                    name: setup.name.text, query: setup.apiAddress.description, key: key.publicKeyFingerprint.hexadecimal)
            ])
        try setup.write(file)
    }
}
