import APIClient
package import APIDocuments
import FoundationEssentials
package import OpenSSLTransport
package import PoolModel
package import ServerEnvironment

/// The common settings of bootstrap and join for the new server.
package struct ServerSetup: Sendable {
    package let directory: DataDirectory
    package let name: ServerName
    package let peerAddress: NetworkAddress
    package let apiAddress: NetworkAddress
    package let roles: ServerRoles
    package let hypervisor: HypervisorKind
    /// The folders with disk images of virtual machines; nil for the standard folders.
    package let storageRoots: [String]?
    /// The SMBIOS UUID of this server. If it is nil, the agent reports it in its first HELLO.
    package let hardware: UniqueIdentifier?
    /// The CPUs, which the pool compares with those of its servers; nil if they are unknown.
    package let processor: ProcessorFacts?
    package var timing: AgentConfiguration.Timing?

    package static let standardPeerPort = 8899
    package static let standardAPIPort = NetworkAddress.standardAPIPort

    /// - Throws: `.invalid` for a wrong name or address.
    package init(
        directory: DataDirectory, name: String, peerAddress: String, apiAddress: String, roles: ServerRoles = .all,
        hypervisor: HypervisorKind, storageRoots: [String]? = nil, hardware: UniqueIdentifier? = nil, processor: ProcessorFacts? = nil
    ) throws(SetupError) {
        guard let serverName = ServerName(name), !serverName.isReserved else {
            throw .invalid(
                cause: "A server cannot be named \"\(name.prefix(80))\".",
                remedy: "Choose a --server-name of 1 to 63 letters, digits, dots, dashes and underscores, but not any or auto.")
        }
        self.directory = directory
        self.name = serverName
        self.peerAddress = try Self.address(peerAddress, option: "--address")
        self.apiAddress = try Self.address(apiAddress, option: "--query")
        self.roles = roles
        self.hypervisor = hypervisor
        for path in storageRoots ?? [] where !AgentConfiguration.isStorageRoot(path) {
            throw .invalid(
                cause: "\(path.prefix(80)) cannot be a storage root.",
                remedy:
                    """
                    Set --storage-root to a path that begins with a slash. The path must not end with a slash, or contain // or a folder \
                    named `.` or `..`.
                    """
            )
        }
        self.storageRoots = storageRoots
        self.hardware = hardware
        self.processor = processor
    }

    private static func address(_ text: String, option: String) throws(SetupError) -> NetworkAddress {
        guard let address = NetworkAddress(text) else {
            throw .invalid(
                cause: "The address \"\(text.prefix(80))\" is not valid.",
                remedy: "Set \(option) to a HOST:PORT that other servers can reach. The port must be from 1 to 65535.")
        }
        return address
    }

    /// Checks that the directory is not in use and that the ports are free, before anything is written.
    func check() throws(SetupError) {
        guard peerAddress != apiAddress else {
            throw .invalid(
                cause: "--address and --query cannot both be \(peerAddress).", remedy: "Choose two different ports.")
        }
        guard !directory.isFounded else { throw .environment(.alreadyFounded(path: directory.path)) }
        for address in [peerAddress, apiAddress] {
            if let blockedReason = FreePorts.blockedReason(host: address.host, port: address.port) {
                throw .cannotListen(address: address.description, blockedReason)
            }
        }
    }

    /// Creates and locks the directory, until the result is released.
    ///
    /// - Throws: also if another setup has the lock, or has created or joined a pool here since ``check()``. The other setup's files are
    ///   not touched.
    func takeDirectory() throws(SetupError) -> DirectoryTaking {
        let wasThere = FileManager.default.fileExists(atPath: directory.path)
        let hadRuns = FileManager.default.fileExists(atPath: directory.runsFolder)
        do {
            try directory.create()
        } catch {
            if !wasThere { SetupUndo(directory: directory, removesDirectory: true, removesRuns: false).undo() }
            throw .environment(error)
        }
        let lock: DirectoryLock
        do { lock = try directory.lock() } catch { throw .environment(error) }
        // This is checked again, because another setup may have finished since the first check.
        guard !directory.isFounded else { throw .environment(.alreadyFounded(path: directory.path)) }
        return DirectoryTaking(undo: SetupUndo(directory: directory, removesDirectory: !wasThere, removesRuns: !hadRuns), lock: lock)
    }

    /// Writes the pool file of root on this server.
    func write(_ file: PoolFile) throws(SetupError) {
        let bytes: Data
        do {
            bytes = try APIJSON.encode(file)
        } catch {
            throw .invalid(
                cause: "An internal error (\(error)) occurred while preparing \(directory.poolFile).",
                remedy: "Report this as a bug in ovm.")
        }
        do { try directory.write(Array(bytes), to: directory.poolFile) } catch { throw .environment(error) }
    }

    func configuration(pool: String, poolName: String, server: UInt64, storage: UniqueIdentifier, peers: [AgentConfiguration.Peer])
        -> AgentConfiguration
    {
        AgentConfiguration(
            pool: pool, poolName: poolName, server: server, name: name.text, peerAddress: peerAddress.description,
            apiAddress: apiAddress.description, roles: roles.words, hypervisor: hypervisor, storage: storage.description,
            initialPeers: peers, timing: timing, storageRoots: storageRoots)
    }
}

/// A data directory that only this setup may write to.
struct DirectoryTaking {
    /// Deletes this setup's files. Only the holder of the lock may do this.
    let undo: SetupUndo
    let lock: DirectoryLock
}

/// Restores the directory after a refused setup: deletes the files that did not exist before.
struct SetupUndo {
    let directory: DataDirectory
    let removesDirectory: Bool
    /// Whether the folder of the run counter is deleted too.
    let removesRuns: Bool

    func undo() {
        let names = [
            directory.configurationFile, directory.databaseFile, directory.poolFile, directory.lockFile, directory.certificateFolder,
            directory.operatorFolder, directory.simulatedFile, "\(directory.path)/joining", "\(directory.path)/runs",
        ]
        for path in (removesDirectory ? [directory.path] : names) + (removesRuns ? [directory.runsFolder] : []) {
            // A missing file is fine. A file that cannot be deleted is reported by the next attempt.
            do { try FileManager.default.removeItem(atPath: path) } catch { continue }
        }
    }
}

extension DataDirectory {
    /// The files of the pool's certificate authority.
    package var authorityFiles: AuthorityFiles { AuthorityFiles(certificate: authorityCertificate, key: authorityKey) }
}
