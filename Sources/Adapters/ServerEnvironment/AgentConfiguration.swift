import FoundationEssentials

/// The type of hypervisor that an agent uses.
package enum HypervisorKind: String, Codable, Hashable, Sendable {
    case xen
    case simulated
    /// None: the server only votes.
    case witness
}

/// The content of agent.json: the identity of an agent and its addresses. The manual shows the comment of each property.
package struct AgentConfiguration: Codable, Hashable, Sendable {
    /// The pool's UUID, in lower case.
    package var pool: String
    /// The name of the pool.
    package var poolName: String
    /// The number of this server in the pool.
    package var server: UInt64
    /// The name with which this server has joined.
    package var name: String
    /// `HOST:PORT` for the other agents. This agent listens there.
    package var peerAddress: String
    /// `HOST:PORT` of the query port.
    package var apiAddress: String
    /// The roles of the server: `vm`, `utility`.
    package var roles: [String]
    /// `xen`, `simulated`, or `witness` for a server that only votes.
    package var hypervisor: HypervisorKind
    /// The UUID of the data directory. It is made together with the directory.
    package var storage: String
    /// The first servers to connect to. Later the pool's own state has the members.
    package var initialPeers: [Peer]
    /// The times of elections. If absent, the heartbeat interval is 50 ms, and the shortest election timeout 250 ms.
    package var timing: Timing?
    /// Absolute paths of the folders with the disk images of virtual machines. If absent, they are `/OVS`, `/dev` and `/srv`.
    /// The simulated hypervisor has its own folders.
    package var storageRoots: [String]?
    /// The long-term limit on requests of one account to the query port, per second, 1 to 1,000,000. If absent, it is 1,000.
    package var requestsPerSecond: Int?
    /// The limit for all copies, imports, exports, uploads, backups and restores of this server together, in MiB per second, 1 to
    /// 1,000,000. If absent, there is none.
    package var storageMebibytesPerSecond: Int?
    /// The time for the guests of one start order when the server goes down, in seconds, 1 to 1,200. If absent, it is 180.
    package var shutdownSeconds: Int?
    /// The time for which machines migrate away when the server goes down, in seconds, 0 to 1,200. If absent, it is 300.
    package var evacuationSeconds: Int?
    /// The generation of the pool. If absent, the pool was never started again on one server (`ovm pool recover`).
    package var generation: UInt64?
    /// New addresses of other servers as `HOST:PORT`, by their numbers (`ovm agent set-address --peer`). The agent tries them too.
    package var movedPeers: [String: String]?

    package struct Peer: Codable, Hashable, Sendable {
        /// The number of the server in the pool.
        package var server: UInt64
        /// The name of the server.
        package var name: String
        /// `HOST:PORT` of the server for the other agents.
        package var address: String
        /// The SHA-256 of the server's public key, as 64 hexadecimal digits.
        package var key: String

        package init(server: UInt64, name: String, address: String, key: String) {
            self.server = server
            self.name = name
            self.address = address
            self.key = key
        }
    }

    package struct Timing: Codable, Hashable, Sendable {
        /// The interval of heartbeats, 5 to 10,000 ms.
        package var heartbeatMilliseconds: Int
        /// The shortest election timeout: twice the heartbeat interval to 60,000 ms. The longest timeout is twice this value.
        package var electionMilliseconds: Int

        package init(heartbeatMilliseconds: Int, electionMilliseconds: Int) {
            self.heartbeatMilliseconds = heartbeatMilliseconds
            self.electionMilliseconds = electionMilliseconds
        }
    }

    package static let longestFile = 1024 * 1024

    package init(
        pool: String, poolName: String, server: UInt64, name: String, peerAddress: String, apiAddress: String, roles: [String],
        hypervisor: HypervisorKind, storage: String, initialPeers: [Peer], timing: Timing? = nil, storageRoots: [String]? = nil,
        requestsPerSecond: Int? = nil
    ) {
        self.pool = pool
        self.poolName = poolName
        self.server = server
        self.name = name
        self.peerAddress = peerAddress
        self.apiAddress = apiAddress
        self.roles = roles
        self.hypervisor = hypervisor
        self.storage = storage
        self.initialPeers = initialPeers
        self.timing = timing
        self.storageRoots = storageRoots
        self.requestsPerSecond = requestsPerSecond
    }

    /// Reads and checks agent.json in a data directory.
    package init(_ directory: DataDirectory) throws(EnvironmentError) {
        let file = directory.configurationFile
        guard FileManager.default.fileExists(atPath: file) else { throw .notFounded(path: directory.path) }
        let bytes = try directory.read(file, limit: Self.longestFile)
        do {
            self = try JSONDecoder().decode(AgentConfiguration.self, from: Data(bytes))
        } catch {
            throw .badConfiguration(path: file, reason: Self.reason(of: error))
        }
        if let fault { throw .badConfiguration(path: file, reason: fault) }
    }

    /// Writes agent.json to a data directory.
    package func write(to directory: DataDirectory) throws(EnvironmentError) {
        // Check this before writing. Otherwise the error would appear only at the next start.
        if let fault { throw .badConfiguration(path: directory.configurationFile, reason: fault) }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        let bytes: Data
        do {
            bytes = try encoder.encode(self)
        } catch {
            throw .failed(
                cause: "An internal error (\(error)) occurred while preparing \(directory.configurationFile).",
                advice: "Report this as a bug in ovm.")
        }
        try directory.write(Array(bytes) + [UInt8(ascii: "\n")], to: directory.configurationFile)
    }
}
