import PoolModel

package struct MigrationDocument: APIObject {
    package var to: String
    package var isLive: Bool
    package var bandwidthMiB: Int?
    package var maxPauseMilliseconds: Int?

    package static let schema = SchemaNotes(
        "Migration", "A current migration.",
        [
            Field("to", "The target server."),
            Field("isLive", "Whether the guest continues to run during the migration."),
            Field("bandwidthMiB", "The bandwidth limit in MiB per second; no limit if absent."),
            Field("maxPauseMilliseconds", "The migration gives up rather than pause the guest for longer; no limit if absent."),
        ])

    package init(to: String, isLive: Bool, bandwidthMiB: Int?, maxPauseMilliseconds: Int? = nil) {
        self.maxPauseMilliseconds = maxPauseMilliseconds
        self.to = to
        self.isLive = isLive
        self.bandwidthMiB = bandwidthMiB
    }
}

package struct MigrateMachineRequest: APIObject {
    package var server: String?
    package var repository: String?
    package var bandwidthMiB: Int?
    package var maxPauseMilliseconds: Int?

    package static let schema = SchemaNotes(
        "MigrateMachine", "Options of a migration.",
        [
            Field("server", .serverName, "The target server; the best one if absent."),
            Field(
                "repository", .repositoryName,
                "The repository for the disks that the target does not see. If absent, the pool chooses local ones for local disks."),
            Field("bandwidthMiB", .whole(1...MigrationRequest.mostBandwidth), "The bandwidth limit in MiB per second; no limit if absent."),
            Field(
                "maxPauseMilliseconds", .whole(PauseLimit.range),
                "The migration gives up if the copy of the last memory would pause the guest for longer; no limit if absent."),
        ])

    package init(server: String? = nil, repository: String? = nil, bandwidthMiB: Int? = nil, maxPauseMilliseconds: Int? = nil) {
        self.maxPauseMilliseconds = maxPauseMilliseconds
        self.repository = repository
        self.server = server
        self.bandwidthMiB = bandwidthMiB
    }
}

package struct MigrationCheckDocument: APIObject {
    package var vm: String
    package var from: String
    package var chosen: String?
    package var isLive: Bool
    package var warnings: [FindingDocument]?
    package var disks: [String]?
    package var repository: String?
    package var blockedReason: String?
    package var remedy: RemedyDocument?
    package var servers: [ServerExplanationDocument]

    package static let schema = SchemaNotes(
        "MigrationCheck", "Whether a virtual machine can migrate.",
        [
            Field("vm", "The name of the virtual machine."),
            Field("from", "The current server."),
            Field("chosen", "The server that a migration would choose; absent if there is none."),
            Field(
                "isLive",
                """
                Whether the guest would continue to run during the migration. Otherwise the guest is suspended for the whole migration, \
                because its server cannot track memory changes for this domain type.
                """),
            Field("warnings", "The risk of a long pause at the end, for a guest with much memory. Absent if there is none."),
            Field("disks", "The disks that would be copied to the chosen server; absent if there are none."),
            Field("repository", "The repository that would get these disks. If they return to several, that of the first disk."),
            Field("blockedReason", "A sentence that says why the machine cannot migrate now, whatever the servers are; absent if it can."),
            Field("remedy", "The advice if no server is chosen. Absent if there is a `blockedReason`."),
            Field("servers", "All servers: first the possible targets, best first, then the other servers with the reasons against them."),
        ])

    package init(
        vm: String, from: String, chosen: String?, isLive: Bool, blockedReason: String?, servers: [ServerExplanationDocument]
    ) {
        self.vm = vm
        self.from = from
        self.chosen = chosen
        self.isLive = isLive
        self.blockedReason = blockedReason
        self.servers = servers
    }
}
