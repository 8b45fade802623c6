/// A current migration.
package struct MigrationDocument: Codable, Hashable, Sendable {
    /// The target server.
    package var to: String
    /// Whether the guest continues to run during the migration.
    package var isLive: Bool
    /// The bandwidth limit in MiB per second; no limit if absent.
    package var bandwidthMiB: Int?

    package init(to: String, isLive: Bool, bandwidthMiB: Int?) {
        self.to = to
        self.isLive = isLive
        self.bandwidthMiB = bandwidthMiB
    }
}

/// The request to migrate a virtual machine (`POST /v1/vms/{name}/migrate`).
package struct MigrateMachineRequest: Codable, Hashable, Sendable {
    /// The target server; the best one if absent.
    package var server: String?
    /// The bandwidth limit in MiB per second; no limit if absent.
    package var bandwidthMiB: Int?

    package init(server: String? = nil, bandwidthMiB: Int? = nil) {
        self.server = server
        self.bandwidthMiB = bandwidthMiB
    }
}

/// The answer whether a virtual machine can migrate, and what prevents it (`GET /v1/vms/{name}/migration`).
package struct MigrationCheckDocument: Codable, Hashable, Sendable {
    package var machine: String
    /// The current server.
    package var from: String
    /// The server that a migration would choose; absent if there is none.
    package var chosen: String?
    /// Whether the guest would continue to run during the migration. Otherwise the guest is suspended for the whole migration, because its
    /// server cannot track memory changes for this domain type.
    package var isLive: Bool
    /// A sentence that says why the machine cannot migrate now, whatever the servers are; absent if it can.
    package var blockedReason: String?
    /// The advice if no server is chosen. Absent if there is an obstacle.
    package var remedy: String?
    /// All servers: first the possible targets, best first, then the other servers with the reasons against them.
    package var servers: [ServerExplanationDocument]

    package init(
        machine: String, from: String, chosen: String?, isLive: Bool, blockedReason: String?, servers: [ServerExplanationDocument]
    ) {
        self.machine = machine
        self.from = from
        self.chosen = chosen
        self.isLive = isLive
        self.blockedReason = blockedReason
        self.servers = servers
    }
}
