import AgentCore
import AgentPorts
import APIDocuments
import Placement
import PoolModel
import PoolStateMachine

/// The examples of problems in the OpenAPI document. The service's own code creates them. Only the refusals of the state machine are copied
/// here, and a test compares them with real ones.
enum OpenAPIProblems {
    /// The example of this kind of problem for an operation.
    static func example(of kind: ProblemKind, of operation: APIOperation) -> APIRefusal {
        switch kind {
        case .badRequest: badRequest(operation)
        case .badConfiguration:
            caught { () throws(APIRefusal) in
                try MachineReading("name = \"web02\"\nmemory = \"much\"\n")
            }
        case .unauthenticated:
            ["beginSession", "beginBrowserSession"].contains(operation.identifier)
                ? SessionHandlers.wrongPassword : caught { () throws(APIRefusal) in try PoolState().caller(showing: .nothing, at: .zero) }
        case .forbidden: APIRefusal(forbidden)
        case .notFound: notFound(operation)
        case .conflict: conflict(operation)
        case .noPlacement: rooms[operation.identifier].map { APIRefusal($0) } ?? noPlacement
        case .preconditionFailed: APIRefusal(preconditionFailed)
        case .keyReused: APIRefusal(keyReused)
        case .gone: gone(operation)
        case .tooLarge: tooLarge(operation)
        case .tooSlow: .bodyTooSlow
        case .unsupportedMediaType: .wrongMediaType("application/x-www-form-urlencoded", operation.bodyMediaType)
        case .tooMany:
            APIRefusal.tooMany("You are sending more than \(APILimits.requestsPerSecond) requests per second.", wait: .milliseconds(20))
        case .tokenRefused: JoinHandlers.unknownToken(TokenID(12))
        case .clockDifference: JoinHandlers.wrongClock(-93_000)
        case .wrongPool: .wrongPool(UniqueIdentifier(high: 1, low: 2), asked: "demo", UniqueIdentifier(high: 3, low: 4))
        case .noMaster:
            operation.identifier == "readiness"
                ? HealthHandlers.notReady("it has no contact with a Server Pool Master")
                : APIRefusal.noMaster("no master was found within 5 s.")
        case .outcomeUnknown: APIRefusal.outcomeUnknown("no answer came within 10 s.")
        case .upgradeRequired: WebSocketOpening.upgradeRequired(operation.path.replacing("{name}", with: "web01"))
        case .consoleUnreachable:
            APIRefusal(.lost(cause: "Server beta, which runs the virtual machine, cannot be reached. The server did not answer in time."))
        case .providerUnavailable:
            APIRefusal(
                SignOnFailure.unavailable(
                    cause: "The identity provider at login.example.org:443 cannot be used. No complete answer arrived within 4 s."))
        case .elsewhere: elsewhere(operation)
        case .notReady where operation.identifier == "showUsage": UsageHandlers.withoutUsage(of: "beta")
        case .notReady:
            UploadHandlers.withoutServer(
                TaskID(12), cause: "The task waits for a server that has the role `utility` and can access repository \"main\".")
        case .storageUnavailable: APIRefusal(VolumeError(.full, "The storage is full. Delete unused disks or ISO files, then try again."))
        case .internalError:
            APIRefusal(
                .internalError, cause: "Because of an internal error, the pool did not report whether it started a task for this request.",
                remedy: "Check the tasks with GET /v1/tasks.")
        // No operation documents this problem, since a documented operation uses its own method.
        case .methodNotAllowed: RouteTable.wrongMethod("TRACE", operation.path, allowed: [operation.method])
        }
    }

    // MARK: Refusals of the query port

    private static func badRequest(_ operation: APIOperation) -> APIRefusal {
        if operation.query.contains(where: { $0.name == "consistency" }) {
            return .badField("consistency", "fresh", expected: "`linearizable` or `stale`")
        }
        guard operation.kind == .write else {
            return RouteTable.unknownName("verbose", operation.method, operation.path, known: operation.query.map(\.name))
        }
        return .badField(APIHeader.idempotencyKey, "again", expected: "a UUID in the 8-4-4-4-12 form")
    }

    private static func notFound(_ operation: APIOperation) -> APIRefusal {
        if let absence = absences[operation.identifier] { return APIRefusal(absence) }
        return switch operation.path.split(separator: "/").dropFirst().first {
        case "servers", "explain": .notFound("server", "aplha", among: ["alpha"], list: "GET /v1/servers")
        case "rules": .notFound("rule", "spread-wbe", among: ["spread-web"], list: "GET /v1/rules")
        case "accounts": .notFound("account", "vear", among: ["vera"], list: "GET /v1/accounts")
        case "groups": .notFound("group", "shpo", among: ["shop"], list: "GET /v1/groups")
        case "tokens": .notFound("join token", "12", list: "GET /v1/tokens")
        case "tasks": .notFound("task", "12", list: "GET /v1/tasks")
        case "sso": APIRefusal(SignOnFailure.absent)
        case "repositories": .notFound("repository", "mian", among: ["main"], list: "GET /v1/repositories")
        case "volumes": .notFound("volume", "web1-disk1", among: ["web01-disk1"], list: "GET /v1/volumes")
        case "templates": .notFound("template", "debain12", among: ["debian12"], list: "GET /v1/templates")
        case "uploads": .notFound("task", "12", list: "GET /v1/tasks")
        case "pool", "watch": PoolReads.beyondLog(LogIndex(9_000), LogIndex(117))
        default: .notFound("virtual machine", "web1", among: ["web01"], list: "GET /v1/vms")
        }
    }

    private static func elsewhere(_ operation: APIOperation) -> APIRefusal {
        let path = operation.path.replacing("{name}", with: "main").replacing("{id}", with: "12")
        var refusal = APIRefusal(
            .elsewhere, cause: "Another server has what the request needs.", remedy: "Send the request to https://10.0.0.2:4443\(path).")
        refusal.location = "https://10.0.0.2:4443\(path)"
        return refusal
    }

    private static func gone(_ operation: APIOperation) -> APIRefusal {
        if operation.pattern == API.showUpload.operation.pattern { return UploadHandlers.endedUpload(TaskID(12), .done, cause: "") }
        if operation.identifier == "watchPool" { return WatchHandlers.unwatchable(LogIndex(7)) }
        if operation.kind == .write { return PoolWrites.deletedSince(LogIndex(117)) }
        guard operation.identifier == "listEvents" else { return PoolReads.refusal(of: .notKept(first: LogIndex(90)), asking: LogIndex(7)) }
        return EventListDocument.gone(LogIndex(7), firstKept: LogIndex(90))
    }

    private static func tooLarge(_ operation: APIOperation) -> APIRefusal {
        if operation.identifier == "receiveUpload" { return UploadHandlers.tooLong(658_505_728) }
        return operation.request == NoBody.self ? .pathTooLong : .bodyTooLarge(operation.bodyBytes)
    }

    private static func caught<Value>(_ body: () throws(APIRefusal) -> Value) -> APIRefusal {
        do throws(APIRefusal) {
            _ = try body()
            preconditionFailure("an example of an invalid request is valid")
        } catch {
            return error
        }
    }

    // MARK: Refusals of the state machine

    private static let forbidden = PoolRefusal(
        .notAllowed,
        "Account vera needs the role `user` for this change. Use an account or token that has this role, or ask an administrator.")
    private static let preconditionFailed = PoolRefusal(
        .changedMeanwhile,
        "The object has changed since you read it (version 93, now 117). Check the current state, then repeat the change.")
    private static let keyReused = PoolRefusal(
        .idempotencyKeyReused, "This Idempotency-Key was already used for a different request. Use a new UUID for each request.")
    /// Refusals because the machine's server lacks a resource, by operation.
    private static let rooms: [String: PoolRefusal] = [
        "changeMachine": PoolRefusal(
            .noServerFits,
            """
            Server beta has no room for this change. Its virtual machines would need 9216 MiB of memory, but the limit is 8192 MiB. \
            Choose less memory, or stop another virtual machine on that server.
            """),
        "attachDisk": unseen("The disk cannot be attached to", "/dev/vg/data"),
        "insertMedium": unseen("The CD cannot be inserted into", "/iso/debian.iso"),
        "attachInterface": PoolRefusal(
            .noServerFits,
            """
            The interface cannot be attached to virtual machine web01. Server beta has no bridge xenbr7. Choose another bridge. \
            `ovm server show beta` lists the bridges.
            """),
    ]

    private static func unseen(_ failure: String, _ path: String) -> PoolRefusal {
        PoolRefusal(
            .noServerFits,
            """
            \(failure) virtual machine web01. Server beta cannot use \(path), because that path is outside the server's mounted storage \
            folders. Choose a path inside a storage folder. `ovm server show beta` lists these folders.
            """)
    }

    private static var noPlacement: APIRefusal {
        let needed = Mebibytes(10_240)
        let reasons = [("alpha", 4_096), ("beta", 8_192)].map { name, free in
            (name, PlacementRefusal.notEnoughMemory(needed: needed, free: Mebibytes(free)))
        }
        let sentences = reasons.map { "Server \($0) \($1.message)." }.joined(separator: " ")
        var refusal = APIRefusal(
            PoolRefusal(
                .noServerFits,
                """
                No server can take virtual machine web01. \(sentences) Stop other virtual machines on server beta, or give web01 less \
                memory: `ovm vm set web01 --memory SIZE`.
                """))
        refusal.problem.servers = reasons.map { ServerExplanationDocument(server: $0, refusal: $1) }
        return refusal
    }

    private static func conflict(_ operation: APIOperation) -> APIRefusal {
        switch operation.identifier {
        case "endSession": SessionHandlers.noSession
        case "createToken": TokenCreatedDocument.createdBefore(TokenID(12))
        case "receiveUpload": UploadHandlers.wrongOffset(0, expected: 1_048_576)
        case "openConsole", "openDisplay", "showConsoleLog": ConsoleHandlers.withoutConsole("web01", MachineStatus.poweredOff.rawValue)
        default: APIRefusal(conflicts[operation.identifier] ?? storageConflicts[operation.identifier] ?? offAlready)
        }
    }

    /// By operation.
    private static let conflicts: [String: PoolRefusal] = [
        "createMachine": PoolRefusal(
            .machineNameTaken,
            "There is already a virtual machine named web01. Choose another name, or look at that machine: `ovm vm show web01`."),
        "changeMachine": whileStarting("resized"), "deleteMachine": whileStarting("deleted"), "startMachine": whileStarting("started"),
        "resetMachineStatus": whileStarting("reset to PoweredOff"), "stopMachine": offAlready,
        "rebootMachine": whilePoweredOff("rebooted"), "pauseMachine": whilePoweredOff("paused"),
        "unpauseMachine": whilePoweredOff("unpaused"), "suspendMachine": whilePoweredOff("suspended"),
        "resumeMachine": whilePoweredOff("resumed"), "migrateMachine": whilePoweredOff("migrated"),
        "checkMigration": PoolRefusal(
            .machineStateForbids,
            "Virtual machine web01 cannot migrate, because its status is PoweredOff. To start the machine, run `ovm vm start web01`."),
        "attachDisk": whileStarting("reconfigured"), "detachDisk": whileStarting("reconfigured"),
        "insertMedium": whileStarting("reconfigured"), "ejectMedium": whileStarting("reconfigured"),
        "attachInterface": whileStarting("reconfigured"), "detachInterface": whileStarting("reconfigured"),
        "cancelTask": PoolRefusal(.taskNotCancellable, "Task 12 has already ended (status: cancelled). Nothing was changed."),
        "createRule": PoolRefusal(
            .ruleNameTaken,
            "There is already a rule named \"spread-web\". Choose another name, or look at that rule: `ovm rule show spread-web`."),
        "createAccount": PoolRefusal(
            .accountNameTaken,
            "There is already an account named anna. Choose another name, or delete that account first: `ovm account revoke anna`."),
        "replaceToken": PoolRefusal(
            .accountExpired, "Account anna has expired. Extend it first: `ovm account set anna --expires 90d`."),
        "addAccessToken": PoolRefusal(
            .accountExpired, "Account anna has expired. Extend it first: `ovm account set anna --expires 90d`."),
        "changeAccount": lastAdministrator, "revokeAccount": lastAdministrator,
        "createGroup": groupNameTaken, "changeGroup": groupNameTaken,
        "deleteGroup": PoolRefusal(
            .groupInUse,
            "Group \"shop\" still has members: anna. Remove each member first: `ovm account set anna --remove-group shop`."),
        "assignMachine": PoolRefusal(
            .quotaExceeded,
            """
            Group "shop" has a quota of 4096 MiB of memory. Virtual machine web01 needs 8192 \
            MiB. Make the machine smaller, or ask an administrator for a larger quota: `ovm group set shop --memory 8192M`.
            """),
        "removeServer": PoolRefusal(
            .serverInUse,
            """
            Server beta cannot be removed, because it still has 1 virtual machine: web01. \
            Migrate or stop each machine first: `ovm vm migrate web01` or `ovm vm stop web01`.
            """),
        "declareServerDead": PoolRefusal(
            .serverAlive,
            """
            Server beta cannot be declared dead, because it was reachable a few seconds ago. If you have just switched the server off, try \
            again in 10 seconds. To take a running server out of service, run `ovm server maintenance on beta`. Then migrate or stop its \
            virtual machines, and shut the server down.
            """),
        "join": PoolRefusal(
            .serverNameTaken,
            """
            The pool already has a server named alpha. Choose another name with `--server-name`, or remove the old server: \
            `ovm server remove alpha`.
            """),
    ]

    private static let lastAdministrator = PoolRefusal(
        .lastAdministrator,
        """
        Account admin is the last permanent administrator, and the pool needs one. First create another administrator account that does \
        not expire: `ovm account create NAME --role administrator`.
        """)
    private static let groupNameTaken = PoolRefusal(
        .groupNameTaken, "There is already a group named \"shop\". Choose another name, or look at that group: `ovm group show shop`.")

    /// By operation.
    private static let absences: [String: PoolRefusal] = [
        "createRule": PoolRefusal(
            .machineNotFound, "There is no virtual machine web09. Check the name with `ovm vm ls`."),
        "revokeToken": PoolRefusal(.tokenNotFound, "There is no join token with the ID 12. `ovm pool token ls` lists the join tokens."),
        "cancelTask": PoolRefusal(
            .taskNotFound, "There is no task 12. The pool keeps only the newest \(PoolLimits.tasks) tasks, and `ovm task ls` lists them."),
        "join": PoolRefusal(
            .tokenNotFound, "The pool does not know this join token. Create a new token on a server of the pool: `ovm pool token create`."),
    ]

    private static func whileStarting(_ participle: String) -> PoolRefusal {
        PoolRefusal(
            .machineStateForbids,
            """
            Virtual machine web01 cannot be \(participle), because it is Initializing on server beta. \
            Wait until the current operation is done: `ovm task watch 12`.
            """)
    }

    private static func whilePoweredOff(_ participle: String) -> PoolRefusal {
        let isSubstitute = ["rebooted", "unpaused", "resumed"].contains(participle)
        return PoolRefusal(
            .machineStateForbids,
            """
            Virtual machine web01 cannot be \(participle), because it is PoweredOff. \
            \(isSubstitute ? "To start the machine instead, run" : "Start the machine first:") `ovm vm start web01`.
            """)
    }

    private static let offAlready = PoolRefusal(
        .machineStateForbids, "Virtual machine web01 is already powered off. No action is needed.")
}
