import PoolModel

/// The endpoints of evacuations and rolling reboots.
package enum MaintenanceAPI {
    package static var planEvacuation: Endpoint<NoBody, EvacuationPlanDocument> {
        Endpoint(
            .get, "/v1/servers/{name}/evacuation", for: .manager,
            "Shows which virtual machines could leave a server, and why the others could not.",
            "For managers. Changes nothing. The machines are checked together, so each one finds only the room that the former ones leave.",
            problems: [.forbidden, .notFound])
    }

    package static var evacuateServer: Endpoint<NoBody, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/servers/{name}/evacuation", for: .manager,
            "Puts a server into maintenance, and migrates its virtual machines away.",
            """
            For managers. The task migrates two machines at a time, the largest first. It survives a change of the master, and can be \
            cancelled. It fails at its end if machines are left. If the server is being evacuated already, the answer has that task.
            """,
            status: 202, problems: [.notFound, .conflict])
    }

    package static var returnMachines: Endpoint<NoBody, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/servers/{name}/return", for: .manager, "Ends a server's maintenance, and migrates its evacuated machines back.",
            "For managers. The task migrates the machines in `evacuated` of the server, two at a time. It fails at its end if one could not.",
            status: 202, problems: [.notFound, .conflict])
    }

    package static var planPoolReboot: Endpoint<NoBody, RebootPlanDocument> {
        Endpoint(
            .get, "/v1/pool/reboot", for: .manager, "Shows what a rolling reboot would do, and all reasons against it.",
            "For managers. Changes nothing.",
            query: [
                APIParameter("servers", .serverNames, "the servers, separated by commas; default: all"),
                APIParameter("ifNeeded", .flag, "true leaves out the servers that need no reboot"),
                APIParameter("shutDown", .flag, "true allows the pool to shut down machines that cannot migrate"),
            ], problems: [.forbidden, .notFound])
    }

    package static var rebootPool: Endpoint<RebootPoolRequest, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/pool/reboot", for: .manager, "Reboots one server after the other.",
            """
            For managers. The task evacuates a server, reboots it, waits until it is healthy, and migrates its machines back. The master \
            comes last. The task survives a change of the master, can be cancelled, and stops at the first failure. Refused if the pool \
            would lose its majority, or if machines cannot leave.
            """,
            isBodyOptional: true, status: 202, problems: [.notFound, .conflict])
    }
}

package struct RebootPoolRequest: APIObject {
    package var servers: [String]?
    package var ifNeeded: Bool?
    package var shutDown: Bool?
    package var timeoutSeconds: Int?

    package static let schema = SchemaNotes(
        "RebootPool", "Options of a rolling reboot.",
        [
            Field("servers", .serverName, count: 1...PoolLimits.servers, "The servers; all if absent."),
            Field("ifNeeded", "Whether servers without `rebootReasons` are left out; default: false."),
            Field("shutDown", "Whether machines that cannot migrate are shut down, and started again afterwards; default: false."),
            Field("timeoutSeconds", .whole(PoolReboot.timeouts), "The time for one server to reboot and to become healthy; default: 1200."),
        ])

    package init(servers: [String]? = nil, ifNeeded: Bool? = nil, shutDown: Bool? = nil, timeoutSeconds: Int? = nil) {
        self.servers = servers
        self.ifNeeded = ifNeeded
        self.shutDown = shutDown
        self.timeoutSeconds = timeoutSeconds
    }
}

package struct EvacuationPlanDocument: APIObject {
    package var server: String
    package var leaving: [LeavingMachineDocument]
    package var staying: [StayingMachineDocument]
    package var majorityWarning: FindingDocument?

    package static let schema = SchemaNotes(
        "EvacuationPlan", "The forecast for the evacuation of a server.",
        [
            Field("server", "The server's name."),
            Field("leaving", "The virtual machines that can migrate, in the order of their migrations."),
            Field("staying", "The virtual machines that cannot migrate."),
            Field("majorityWarning", "The warning that the majority needs this server. Absent otherwise, and in the plan of a reboot."),
        ])

    package init(server: String, leaving: [LeavingMachineDocument], staying: [StayingMachineDocument]) {
        self.server = server
        self.leaving = leaving
        self.staying = staying
    }
}

package struct LeavingMachineDocument: APIObject {
    package var name: String
    package var to: String
    package var isLive: Bool
    package var repository: String?

    package static let schema = SchemaNotes(
        "LeavingMachine", "A virtual machine that can leave its server.",
        [
            Field("name", "The name of the virtual machine."),
            Field("to", "The likely target. The pool chooses again when the migration begins."),
            Field("isLive", "Whether the guest continues to run during the migration."),
            Field("repository", "The repository that gets the machine's first local disk; absent if no disk is copied."),
        ])

    package init(name: String, to: String, isLive: Bool, repository: String? = nil) {
        self.repository = repository
        self.name = name
        self.to = to
        self.isLive = isLive
    }
}

package struct StayingMachineDocument: APIObject {
    package var name: String
    package var cause: String
    package var remedy: RemedyDocument?
    package var canRestart: Bool
    package var staysOff: Bool?
    package var endsAnyway: Bool?

    package static let schema = SchemaNotes(
        "StayingMachine", "A virtual machine that cannot leave its server.",
        [
            Field("name", "The name of the virtual machine."),
            Field("cause", "The reason, in whole sentences."),
            Field("remedy", "The advice that follows `cause`. Absent if there is none."),
            Field(
                "canRestart",
                "Whether a rolling reboot with `shutDown` would shut the machine down and, without `staysOff`, start it again."),
            Field(
                "staysOff", "True if the guest is paused or has ended. The machine then stays off after that shutdown. Absent otherwise."),
            Field("endsAnyway", "True if the guest of a user has ended. A rolling reboot then needs no `shutDown`. Absent otherwise."),
        ])

    package init(name: String, cause: String, remedy: RemedyDocument?, canRestart: Bool, staysOff: Bool = false, endsAnyway: Bool = false) {
        self.endsAnyway = endsAnyway ? true : nil
        self.staysOff = staysOff ? true : nil
        self.name = name
        self.cause = cause
        self.remedy = remedy
        self.canRestart = canRestart
    }
}

package struct RebootPlanDocument: APIObject {
    package var servers: [EvacuationPlanDocument]
    package var blockedReasons: [RemedyDocument]

    package static let schema = SchemaNotes(
        "RebootPlan", "The forecast for a rolling reboot.",
        [
            Field("servers", "The servers in the order of their reboots."),
            Field(
                "blockedReasons", "The reasons why the pool would refuse the reboot, each with its advice. Empty if the reboot can begin."),
        ])

    package init(servers: [EvacuationPlanDocument], blockedReasons: [RemedyDocument]) {
        self.servers = servers
        self.blockedReasons = blockedReasons
    }
}
