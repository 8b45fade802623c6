import PoolModel

package struct MasterDocument: APIObject {
    package var master: ServerReference?
    package var term: UInt64
    package var answeredBy: ServerReference
    package var isMaster: Bool

    package static let schema = SchemaNotes(
        "Master", "The Server Pool Master.",
        [
            Field("master", "The master. Absent if no master is known."),
            Field("term", "The election that chose the master, as a number."),
            Field("answeredBy", "The answering server."),
            Field("isMaster", "Whether the answering server is the master and ready for requests."),
        ])

    package init(master: ServerReference?, term: UInt64, answeredBy: ServerReference, isMaster: Bool) {
        self.master = master
        self.term = term
        self.answeredBy = answeredBy
        self.isMaster = isMaster
    }
}

package struct ServerReference: APIObject {
    package var id: UInt64
    package var name: String
    package var apiAddress: String

    package static let schema = SchemaNotes(
        "ServerReference", "A server with its query port.",
        [
            Field("id", "The server's number."),
            Field("name", "The server's name."),
            Field("apiAddress", "The `HOST:PORT` of the server's query port."),
        ])

    package init(id: UInt64, name: String, apiAddress: String) {
        self.id = id
        self.name = name
        self.apiAddress = apiAddress
    }
}

package struct PoolDocument: APIObject {
    package var id: String
    package var name: String
    package var address: PoolAddressDocument?
    package var authority: String
    package var formatVersion: Int
    package var time: APITime
    package var settings: PoolSettingsDocument
    package var servers: ServerCountsDocument
    package var machines: MachineCountsDocument
    package var highAvailability: AvailabilityDocument?
    package var openAlerts: Int?
    package var alertsChangedAt: UInt64?
    package var machinesWithoutBackupPlan: Int?
    package var capacity: ResourcesDocument
    package var free: ResourcesDocument

    package static let schema = SchemaNotes(
        "Pool", "The pool as a whole.",
        [
            Field("id", "The pool's UUID."),
            Field("name", "The pool's name."),
            Field("address", "The pool's own address; absent if it has none."),
            Field("authority", "The SHA-256 of the public key of the pool's authority, in hexadecimal."),
            Field("formatVersion", "The format version by which commands are applied."),
            Field("time", "The pool time."),
            Field("settings", "The pool-wide settings."),
            Field("servers", "The numbers of its servers."),
            Field("machines", "The numbers of its virtual machines."),
            Field("highAvailability", "The protection of virtual machines against the failure of a server."),
            Field("machinesWithoutBackupPlan", "The number of your virtual machines that no plan backs up."),
            Field("openAlerts", "The number of open alerts that you see, without advice."),
            Field("alertsChangedAt", "The log index of the last change of the alerts. Read their list again when it changes."),
            Field("capacity", "The resources of all active servers together."),
            Field("free", "The free part of the capacity."),
        ])

    package init(
        id: String, name: String, authority: String, formatVersion: Int, time: APITime, settings: PoolSettingsDocument,
        servers: ServerCountsDocument, machines: MachineCountsDocument, capacity: ResourcesDocument, free: ResourcesDocument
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
    }
}

package struct PoolSettingsDocument: APIObject {
    package var overcommitRatio: Int
    package var capacity: CapacitySettingsDocument?
    package var voterLimit: Int
    package var voters: [String]?
    package var voterReplacementSeconds: Int64
    package var highAvailability: AvailabilitySettingsDocument?
    package var allowedDiskPaths: [String]?
    package var requireSecondFactor: Bool?
    package var address: String?
    package var addressName: String?
    package var migrationNetwork: String?
    package var changedAt: UInt64

    package static let schema = SchemaNotes(
        "PoolSettings", "Pool-wide settings.",
        [
            Field("overcommitRatio", .whole(PoolLimits.overcommitRatio), "The number of virtual CPUs for each physical CPU."),
            Field("capacity", "The settings for the room for one failure, and for the balance."),
            Field("voterLimit", .oneOf(PoolLimits.voterLimits), "The greatest number of servers that vote."),
            Field("voters", "The names of the voters that an administrator has chosen; absent if the pool chooses them."),
            Field(
                "voterReplacementSeconds", .whole(PoolLimits.voterReplacementSeconds),
                "The time without contact, in seconds, after which a voter is replaced by a server that is up to date."),
            Field("highAvailability", "The settings for high availability."),
            Field(
                "allowedDiskPaths",
                "Devices and folders whose files accounts without the role administrator may use as disks; absent if there are none."),
            Field("requireSecondFactor", "Whether each login with a password needs a second factor."),
            Field("address", "The pool's virtual IP address with its prefix length; absent if it has none."),
            Field("addressName", "The DNS name of that address; absent if it has none."),
            Field("migrationNetwork", "The subnet in which migrations travel; absent if they use the peer addresses."),
            Field("changedAt", "The log index of the last change; 0 before the first."),
        ])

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

package struct PoolAddressDocument: APIObject {
    package var url: String
    package var server: String?

    package static let schema = SchemaNotes(
        "PoolAddress", "The virtual IP address that moves between the servers.",
        [
            Field("url", "The URL of the web UI at this address."),
            Field("server", "The server that holds the address; absent if none does."),
        ])

    package init(url: String, server: String?) {
        self.url = url
        self.server = server
    }
}

package struct AuthorityDocument: APIObject {
    package var certificate: String
    package var key: String
    package var isBeingReplaced: Bool

    package static let schema = SchemaNotes(
        "Authority", "The pool's certificate authority.",
        [
            Field("certificate", "The certificate in PEM."),
            Field("key", "The SHA-256 of its public key, 64 hexadecimal digits."),
            Field("isBeingReplaced", "Whether the pool is replacing the authority."),
        ])

    package init(certificate: String, key: String, isBeingReplaced: Bool) {
        self.certificate = certificate
        self.key = key
        self.isBeingReplaced = isBeingReplaced
    }
}

package struct ServerCountsDocument: APIObject {
    package var total: Int
    package var reachable: Int
    package var inMaintenance: Int

    package static let schema = SchemaNotes(
        "ServerCounts", "The numbers of servers.",
        [
            Field("total", "The number of all servers."),
            Field("reachable", "The number of servers that the master reaches."),
            Field("inMaintenance", "The number of servers in maintenance."),
        ])

    package init(total: Int, reachable: Int, inMaintenance: Int) {
        self.total = total
        self.reachable = reachable
        self.inMaintenance = inMaintenance
    }
}

package struct MachineCountsDocument: APIObject {
    package var total: Int
    package var byStatus: [String: Int]
    package var waitingForDisks: Int?
    package var needingAttention: Int?

    package static let schema = SchemaNotes(
        "MachineCounts", "The numbers of virtual machines, in total and for each status.",
        [
            Field("total", "The number of all virtual machines."),
            Field(
                "byStatus", .machineStatus,
                "The number of machines for each status, such as `Running`. A status without machines is absent."),
            Field("waitingForDisks", "The number of `Running` machines whose repository is lost; absent if there is none."),
            Field(
                "needingAttention",
                """
                The number of machines with the status `Error`, `Unknown` or `Frozen`, or with `blockedReason`, `waitsForDisks` or \
                `unmanagedDomains`. Absent if there is none.
                """),
        ])

    package init(total: Int, byStatus: [String: Int]) {
        self.total = total
        self.byStatus = byStatus
    }
}

package struct ResourcesDocument: APIObject {
    package var memoryMiB: Int
    package var virtualCPUs: Int
    package var networkKbps: Int

    package static let schema = SchemaNotes(
        "Resources", "Amounts of server resources for virtual machines.",
        [
            Field("memoryMiB", "The memory."),
            Field("virtualCPUs", "The number of virtual CPUs."),
            Field("networkKbps", "The bandwidth in kilobits (1,000 bits) per second."),
        ])

    package init(memoryMiB: Int, virtualCPUs: Int, networkKbps: Int) {
        self.memoryMiB = memoryMiB
        self.virtualCPUs = virtualCPUs
        self.networkKbps = networkKbps
    }
}

package struct ChangeSettingsRequest: APIObject {
    package var overcommitRatio: Int?
    package var capacity: CapacitySettingsDocument?
    package var voterLimit: Int?
    package var voters: [String]?
    package var voterReplacementSeconds: Int64?
    package var highAvailability: ChangeAvailabilityRequest?
    package var allowDiskPaths: [String]?
    package var disallowDiskPaths: [String]?
    package var requireSecondFactor: Bool?
    package var address: String?
    package var addressName: String?
    package var migrationNetwork: String?
    package var correctTime: Bool?

    package static let schema = SchemaNotes(
        "ChangeSettings", "A change of pool-wide settings. Absent values stay unchanged.",
        [
            Field("overcommitRatio", .whole(PoolLimits.overcommitRatio), "The number of virtual CPUs for each physical CPU, 1 to 64."),
            Field("capacity", "The settings for the room for one failure, and for the balance."),
            Field("voterLimit", .oneOf(PoolLimits.voterLimits), "The greatest number of servers that vote: 1, 3, 5 or 7."),
            Field("voters", count: 0...7, "The names of the servers that vote: 1, 3, 5 or 7. With an empty list, the pool chooses them."),
            Field(
                "voterReplacementSeconds", .whole(PoolLimits.voterReplacementSeconds),
                """
                The time without contact after which a voter is replaced by a server that is up to date: 10 to 2,592,000 (30 days) \
                seconds.
                """),
            Field("highAvailability", "A change of the settings for high availability."),
            Field(
                "allowDiskPaths", .mediumPath, count: 0...PoolLimits.allowedDiskPaths,
                "Absolute paths of devices and folders whose files users may use as disks."),
            Field(
                "disallowDiskPaths", .mediumPath, count: 0...PoolLimits.allowedDiskPaths,
                "Paths that users may no longer use for new disks."),
            Field(
                "requireSecondFactor",
                """
                Whether each login with a password needs a second factor. True ends the sessions and tokens that a password alone may \
                have made, except the caller's.
                """),
            Field("address", "A free IP address for the pool, such as `10.0.0.10/24`. An empty text removes the address and its name."),
            Field("addressName", "A DNS name of the pool's address, for its certificate. An empty text removes the name."),
            Field(
                "migrationNetwork",
                "The subnet for migrations, such as `10.0.1.0/24`. Each server uses its own address in it. An empty text removes it."),
            Field("correctTime", "Whether to set the pool's time back to the real time, after a wrong clock had put it ahead."),
        ])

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
