import PoolModel

/// The endpoints for the updates of the servers' Debian packages.
package enum UpdateAPI {
    package static var checkUpdates: Endpoint<CheckUpdatesRequest, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/pool/updates/check", for: .manager, "Lets the servers check for updates.",
            """
            For managers. Each server reads its sources of packages again, and lists what `apt upgrade` would install. The task discards \
            the lists of the former check. It fails if one server cannot read one of its sources.
            """,
            isBodyOptional: true, status: 202, problems: [.notFound, .conflict])
    }

    package static var showUpdates: Endpoint<NoBody, PoolUpdatesDocument> {
        Endpoint(
            .get, "/v1/pool/updates", for: .manager, "Shows the updates that the newest check has found.",
            "For managers. The answer has no servers while a check runs, after a check has failed, and after an update has begun.",
            problems: [.forbidden])
    }

    package static var updatePool: Endpoint<UpdatePoolRequest, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/pool/updates", for: .manager, "Installs the listed updates on one server after the other.",
            """
            For managers. The task installs exactly the versions that the check has listed. The master comes last. Then the task goes on \
            as a rolling reboot of the servers that need one. It survives a change of the master, can be cancelled, and stops at the first \
            failure. Refused if the pool would refuse a rolling reboot of the checked servers, unless `reboot` is false.
            """,
            status: 202, problems: [.conflict])
    }
}

package struct CheckUpdatesRequest: APIObject {
    package var servers: [String]?

    package static let schema = SchemaNotes(
        "CheckUpdates", "Options of a check for updates.",
        [Field("servers", .serverName, count: 1...PoolLimits.servers, "The servers; all if absent, also the witnesses.")])

    package init(servers: [String]? = nil) { self.servers = servers }
}

package struct UpdatePoolRequest: APIObject {
    package var check: UInt64
    package var reboot: Bool?
    package var shutDown: Bool?
    package var timeoutSeconds: Int?

    package static let schema = SchemaNotes(
        "UpdatePool", "Options of an update.",
        [
            Field("check", .natural, "The task of the check whose lists the pool installs. It must be the newest check."),
            Field("reboot", "Whether the servers that need a reboot get one afterwards; default: true."),
            Field("shutDown", "Whether machines that cannot migrate are shut down for the reboot, and started again; default: false."),
            Field("timeoutSeconds", .whole(PoolReboot.timeouts), "The time for one server to install, and again to reboot; default: 1200."),
        ])

    package init(check: UInt64, reboot: Bool? = nil, shutDown: Bool? = nil, timeoutSeconds: Int? = nil) {
        self.check = check
        self.reboot = reboot
        self.shutDown = shutDown
        self.timeoutSeconds = timeoutSeconds
    }
}

package struct PoolUpdatesDocument: APIObject {
    package var check: UInt64?
    package var servers: [ServerUpdatesDocument]

    package static let schema = SchemaNotes(
        "PoolUpdates", "The result of the newest check for updates.",
        [
            Field("check", "The task of the check; absent if the pool has no lists."),
            Field("servers", "The checked servers, ordered by name."),
        ])

    package init(check: UInt64?, servers: [ServerUpdatesDocument]) {
        self.check = check
        self.servers = servers
    }
}

package struct ServerUpdatesDocument: APIObject {
    package var server: String
    package var packages: [PackageUpdateDocument]
    package var needsReboot: Bool

    package static let schema = SchemaNotes(
        "ServerUpdates", "The updates that wait on one server.",
        [
            Field("server", "The server's name."),
            Field("packages", "The packages that an update installs."),
            Field("needsReboot", "Whether the server needs a reboot already."),
        ])

    package init(server: String, packages: [PackageUpdateDocument], needsReboot: Bool) {
        self.server = server
        self.packages = packages
        self.needsReboot = needsReboot
    }
}

package struct PackageUpdateDocument: APIObject {
    package var name: String
    package var version: String
    package var installedVersion: String?

    package static let schema = SchemaNotes(
        "PackageUpdate", "The update of one Debian package.",
        [
            Field("name", "The package's name."),
            Field("version", "The new version."),
            Field("installedVersion", "The version at the time of the check; absent for a new package that another update needs."),
        ])

    package init(name: String, version: String, installedVersion: String?) {
        self.name = name
        self.version = version
        self.installedVersion = installedVersion
    }
}
