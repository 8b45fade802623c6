import PoolModel

/// The endpoint of rehearsals.
package enum RehearsalAPI {
    /// The longest cut of a network, in seconds.
    package static let longestCut = 600
    /// The time after which a server gives a rehearsal up.
    package static let timeLimit = Duration.seconds(120)

    package static var rehearse: Endpoint<RehearsalRequest, RehearsalDocument> {
        Endpoint(
            .post, "/v1/pool/rehearsal", for: .viewer, "Plays a fault on a simulated copy of the pool. The pool itself does not change.",
            """
            For accounts that see the whole pool. The server copies the pool's present state into the simulator, which runs the code of \
            the agents and the lease holders. All faults begin at the same instant. A server plays one rehearsal at a time, and gives up \
            after \(timeLimit.components.seconds) s. Without a master, the rehearsal is refused.
            """,
            kind: .read, problems: [.notFound, .forbidden, .tooMany])
    }
}

package struct RehearsalRequest: APIObject {
    package var powerOff: [String]?
    package var cutNetworkSeconds: Int?
    package var isolate: [String]?
    package var keepsStorage: Bool?

    package static let schema = SchemaNotes(
        "RehearsalRequest", "The faults of a rehearsal. It needs `powerOff` or `cutNetworkSeconds`.",
        [
            Field("powerOff", .serverName, count: 0...PoolLimits.servers, "The servers that lose their power, and stay off."),
            Field("cutNetworkSeconds", .whole(1...RehearsalAPI.longestCut), "The time for which the network is away."),
            Field("isolate", .serverName, count: 0...PoolLimits.servers, "The servers that lose the network; default: all."),
            Field("keepsStorage", "Whether these servers still reach the shared storage; default: false."),
        ])

    package init(powerOff: [String]? = nil, cutNetworkSeconds: Int? = nil, isolate: [String]? = nil, keepsStorage: Bool? = nil) {
        self.powerOff = powerOff
        self.cutNetworkSeconds = cutNetworkSeconds
        self.isolate = isolate
        self.keepsStorage = keepsStorage
    }
}

package struct RehearsalDocument: APIObject {
    package var steps: [RehearsalStepDocument]
    package var machines: [RehearsedMachineDocument]
    package var untouchedCount: Int
    package var hasMaster: Bool
    package var milliseconds: Int

    package static let schema = SchemaNotes(
        "Rehearsal", "The course of a simulated fault.",
        [
            Field("steps", "The timeline, in order."),
            Field("machines", "The virtual machines that the fault has frozen or ended, by name."),
            Field("untouchedCount", "The number of virtual machines that ran all the time."),
            Field("hasMaster", "Whether the pool has a master at the end."),
            Field("milliseconds", "The simulated time from the fault to the end of the rehearsal."),
        ])

    package init(
        steps: [RehearsalStepDocument], machines: [RehearsedMachineDocument], untouchedCount: Int, hasMaster: Bool, milliseconds: Int
    ) {
        self.steps = steps
        self.machines = machines
        self.untouchedCount = untouchedCount
        self.hasMaster = hasMaster
        self.milliseconds = milliseconds
    }
}

package struct RehearsalStepDocument: APIObject {
    package enum Kind: String, Sendable, CaseIterable {
        case powerOff = "power-off"
        case networkCut = "network-cut"
        case networkBack = "network-back"
        case master, fenced, reset, frozen, thawed, ended, started
    }

    package var milliseconds: Int
    package var kind: String
    package var server: String?
    package var machines: [String]

    package static let schema = SchemaNotes(
        "RehearsalStep", "One step of a rehearsal's timeline.",
        [
            Field("milliseconds", "The simulated time since the fault."),
            Field(
                "kind", .words(Kind.allCases.map(\.rawValue)),
                "`master`: the server was elected. `fenced`: the pool has given its protected machines away. `reset`: the server reboots."),
            Field("server", "The server of the step; absent if the step concerns all servers."),
            Field("machines", "The virtual machines that are frozen, thawed, ended or started in this step."),
        ])

    package init(milliseconds: Int, _ kind: Kind, server: String?, machines: [String] = []) {
        self.milliseconds = milliseconds
        self.kind = kind.rawValue
        self.server = server
        self.machines = machines
    }
}

package struct RehearsedMachineDocument: APIObject {
    package enum Outcome: String, Sendable, CaseIterable {
        case continued, restarted, frozen, down
    }

    package var name: String
    package var outcome: String
    package var from: String
    package var to: String?
    package var outageMilliseconds: Int?
    package var code: String?
    package var reason: String?

    package static let schema = SchemaNotes(
        "RehearsedMachine", "The fate of one virtual machine in a rehearsal.",
        [
            Field("name", "The name of the virtual machine."),
            Field(
                "outcome", .words(Outcome.allCases.map(\.rawValue)),
                "`continued`: the guest was frozen, and has lost nothing. `restarted`: it boots again. The others do not run at the end."),
            Field("from", "The server before the fault."),
            Field("to", "The server at the end; absent if the machine does not run."),
            Field("outageMilliseconds", "The time until its domain ran again, without the guest's boot; absent if it does not run."),
            Field("code", "A stable word for the reason; absent if the machine runs."),
            Field("reason", "Why the machine does not run; absent if it runs."),
        ])

    package init(name: String, _ outcome: Outcome, from: String, to: String? = nil, outageMilliseconds: Int? = nil) {
        self.name = name
        self.outcome = outcome.rawValue
        self.from = from
        self.to = to
        self.outageMilliseconds = outageMilliseconds
    }
}
