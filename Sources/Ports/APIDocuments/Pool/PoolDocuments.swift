/// The Server Pool Master, as far as the answering server knows (`GET /v1/master`).
package struct MasterDocument: Codable, Hashable, Sendable {
    /// Absent if no master is known.
    package var master: ServerReference?
    package var term: UInt64
    /// The answering server.
    package var answeredBy: ServerReference
    /// Whether the answering server is the master and ready for requests.
    package var isMaster: Bool

    package init(master: ServerReference?, term: UInt64, answeredBy: ServerReference, isMaster: Bool) {
        self.master = master
        self.term = term
        self.answeredBy = answeredBy
        self.isMaster = isMaster
    }
}

/// A server with its number, name and query port.
package struct ServerReference: Codable, Hashable, Sendable {
    package var id: UInt64
    package var name: String
    /// The `HOST:PORT` of the server's query port.
    package var apiAddress: String

    package init(id: UInt64, name: String, apiAddress: String) {
        self.id = id
        self.name = name
        self.apiAddress = apiAddress
    }
}

/// The pool as a whole (`GET /v1/pool`).
package struct PoolDocument: Codable, Hashable, Sendable {
    /// The pool's UUID.
    package var id: String
    package var name: String
    /// The SHA-256 of the public key of the pool's authority, in hexadecimal.
    package var authority: String
    /// The format version by which commands are applied.
    package var formatVersion: Int
    /// Pool time.
    package var time: APITime
    package var settings: PoolSettingsDocument
    package var servers: ServerCountsDocument
    package var machines: MachineCountsDocument
    /// The resources of all active servers together.
    package var capacity: ResourcesDocument
    /// The free part of the capacity.
    package var free: ResourcesDocument
    /// The servers that need an operator, with the reason and what to do, ordered by name: their agents wait, or they are unreachable.
    /// The failed checks of the servers follow. Absent if there are none.
    package var blockedReasons: [String]?

    package init(
        id: String, name: String, authority: String, formatVersion: Int, time: APITime, settings: PoolSettingsDocument,
        servers: ServerCountsDocument, machines: MachineCountsDocument, capacity: ResourcesDocument, free: ResourcesDocument,
        blockedReasons: [String]? = nil
    ) {
        self.id = id
        self.name = name
        self.authority = authority
        self.formatVersion = formatVersion
        self.time = time
        self.settings = settings
        self.servers = servers
        self.machines = machines
        self.capacity = capacity
        self.free = free
        self.blockedReasons = blockedReasons
    }
}

/// The pool-wide settings (`GET /v1/pool/settings`).
package struct PoolSettingsDocument: Codable, Hashable, Sendable {
    /// The number of virtual CPUs for each physical CPU.
    package var overcommitRatio: Int
    /// The greatest number of servers that vote.
    package var voterLimit: Int
    /// The names of the voters that an administrator has chosen; absent if the pool chooses them.
    package var voters: [String]?
    /// The time without contact, in seconds, after which a voter is replaced by a server that is up to date.
    package var voterReplacementSeconds: Int64
    /// Devices and folders whose files accounts without the role administrator may use as disks; absent if there are none.
    package var allowedDiskPaths: [String]?
    /// The log index of the last change; 0 before the first.
    package var changedAt: UInt64

    package init(
        overcommitRatio: Int, voterLimit: Int, voterReplacementSeconds: Int64, allowedDiskPaths: [String]? = nil, changedAt: UInt64
    ) {
        self.overcommitRatio = overcommitRatio
        self.voterLimit = voterLimit
        self.voterReplacementSeconds = voterReplacementSeconds
        self.allowedDiskPaths = allowedDiskPaths
        self.changedAt = changedAt
    }
}

/// The pool's certificate authority (`GET /v1/pool/authority`), without its private key.
package struct AuthorityDocument: Codable, Hashable, Sendable {
    /// The certificate in PEM.
    package var certificate: String
    /// The SHA-256 of its public key, 64 hexadecimal digits.
    package var key: String
    /// Whether the pool is replacing the authority.
    package var isBeingReplaced: Bool

    package init(certificate: String, key: String, isBeingReplaced: Bool) {
        self.certificate = certificate
        self.key = key
        self.isBeingReplaced = isBeingReplaced
    }
}

/// The numbers of servers in the pool.
package struct ServerCountsDocument: Codable, Hashable, Sendable {
    package var total: Int
    package var reachable: Int
    package var inMaintenance: Int

    package init(total: Int, reachable: Int, inMaintenance: Int) {
        self.total = total
        self.reachable = reachable
        self.inMaintenance = inMaintenance
    }
}

/// The numbers of virtual machines in the pool.
package struct MachineCountsDocument: Codable, Hashable, Sendable {
    package var total: Int
    /// The number of machines for each status, such as `Running`. A status without machines is absent.
    package var byStatus: [String: Int]

    package init(total: Int, byStatus: [String: Int]) {
        self.total = total
        self.byStatus = byStatus
    }
}

/// Amounts of server resources for virtual machines.
package struct ResourcesDocument: Codable, Hashable, Sendable {
    package var memoryMiB: Int
    package var virtualCPUs: Int
    /// The bandwidth in kilobits (1,000 bits) per second.
    package var networkKbps: Int

    package init(memoryMiB: Int, virtualCPUs: Int, networkKbps: Int) {
        self.memoryMiB = memoryMiB
        self.virtualCPUs = virtualCPUs
        self.networkKbps = networkKbps
    }
}

/// The request to change pool-wide settings (`PATCH /v1/pool/settings`). Absent values stay unchanged.
package struct ChangeSettingsRequest: Codable, Hashable, Sendable {
    /// The number of virtual CPUs for each physical CPU, 1 to 64.
    package var overcommitRatio: Int?
    /// The greatest number of servers that vote: 1, 3, 5 or 7.
    package var voterLimit: Int?
    /// The names of the servers that vote: 1, 3, 5 or 7. With an empty list, the pool chooses them.
    package var voters: [String]?
    /// The time without contact after which a voter is replaced by a server that is up to date: 10 to 2,592,000 (30 days) seconds.
    package var voterReplacementSeconds: Int64?
    /// Absolute paths of devices and folders whose files users may use as disks.
    package var allowDiskPaths: [String]?
    /// Paths that are no longer released to users.
    package var disallowDiskPaths: [String]?
    /// Whether to set the pool's time back to the real time, after a wrong clock had put it ahead.
    package var correctTime: Bool?

    package init(
        overcommitRatio: Int? = nil, voterLimit: Int? = nil, voterReplacementSeconds: Int64? = nil, allowDiskPaths: [String]? = nil,
        disallowDiskPaths: [String]? = nil, correctTime: Bool? = nil
    ) {
        self.overcommitRatio = overcommitRatio
        self.voterLimit = voterLimit
        self.voterReplacementSeconds = voterReplacementSeconds
        self.allowDiskPaths = allowDiskPaths
        self.disallowDiskPaths = disallowDiskPaths
        self.correctTime = correctTime
    }
}
