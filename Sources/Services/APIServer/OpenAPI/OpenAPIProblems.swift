import AgentCore
import AgentPorts
import APIDocuments
import MachineDrafts
import Placement
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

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
                remedy: ListHint.tasks.remedy("Check the tasks.") { "Check the tasks with \($0)." })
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
        if operation.identifier == "beginSelfTest" { return .notFound("server", "aplha", among: ["alpha"], list: .servers) }
        if operation.identifier == "restorePool" { return APIRefusal(PoolRefusal(.backupNotFound, .noSuchBackupTarget(name: "nas"))) }
        return switch operation.path.split(separator: "/").dropFirst().first {
        case "servers", "explain": .notFound("server", "aplha", among: ["alpha"], list: .servers)
        case "rules": .notFound("rule", "spread-wbe", among: ["spread-web"], list: .rules)
        case "networks": .notFound("network", "shpo", among: ["shop"], list: .networks)
        case "devices": .notFound("device", "dongel", among: ["dongle"], list: .devices)
        case "accounts": .notFound("account", "vear", among: ["vera"], list: .accounts)
        case "groups": .notFound("group", "shpo", among: ["shop"], list: .groups)
        case "tokens": .notFound("join token", "12", list: .joinTokens)
        case "tasks": .notFound("task", "12", list: .tasks)
        case "alerts": AlertHandlers.notOpen
        case "alert-thresholds" where operation.request == NoBody.self:
            APIRefusal(PoolRefusal(.alertNotFound, .noSuchThreshold(threshold: "busy")))
        case "sso": APIRefusal(SignOnFailure.absent)
        case "repositories": .notFound("repository", "mian", among: ["main"], list: .repositories)
        case "volumes": .notFound("volume", "web1-disk1", among: ["web01-disk1"], list: .volumes)
        case "templates": .notFound("template", "debain12", among: ["debian12"], list: .templates)
        case "backups": APIRefusal(PoolRefusal(.backupNotFound, .noSuchBackup(backup: "4f2a9c1e")))
        case "backup-targets": APIRefusal(PoolRefusal(.backupNotFound, .noSuchBackupTarget(name: "nas")))
        case "backup-plans": APIRefusal(PoolRefusal(.backupNotFound, .noSuchBackupPlan(plan: "nightly")))
        case "uploads": .notFound("task", "12", list: .tasks)
        case "pool", "watch": PoolReads.beyondLog(LogIndex(9_000), LogIndex(117))
        default: .notFound("virtual machine", "web1", among: ["web01"], list: .machines)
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
        if operation.pattern == API.showUpload.operation.pattern { return UploadHandlers.endedUpload(TaskID(12), .done, cause: .empty) }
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

    private static let forbidden = PoolRefusal(.notAllowed, .roleNeeded(requester: Message.requesterAccount(account: "vera"), role: "user"))
    private static let preconditionFailed = PoolRefusal(.changedMeanwhile, .objectChangedMeanwhile)
    private static let keyReused = PoolRefusal(.idempotencyKeyReused, .keyUsedForOtherRequest)
    /// Refusals because the machine's server lacks a resource, by operation.
    private static let rooms: [String: PoolRefusal] = [
        "changeMachine": PoolRefusal(.noServerFits, .noMemoryForResize(server: "beta", needed: Mebibytes(9_216), limit: Mebibytes(8_192))),
        "attachDisk": noRoom(.attachDisk, .diskOutsideStorage(path: "/dev/vg/data"), .choosePathInStorage(server: "beta")),
        "insertMedium": noRoom(.insertMedium, .diskOutsideStorage(path: "/iso/debian.iso"), .choosePathInStorage(server: "beta")),
        "changeInterface": noRoom(.attachInterface, .lacksBridge(bridge: "xenbr7"), .chooseAnotherBridge(server: "beta")),
        "attachInterface": noRoom(.attachInterface, .lacksBridge(bridge: "xenbr7"), .chooseAnotherBridge(server: "beta")),
    ]

    private static func noRoom(_ change: DeviceChangeKind, _ reason: Message, _ remedy: Message) -> PoolRefusal {
        let cause = Message.serverRefuses(server: "beta", reason: reason)
        return PoolRefusal(.noServerFits, .deviceHasNoRoom(change: change, vm: "web01", cause: cause, remedy: remedy))
    }

    private static var noPlacement: APIRefusal {
        let needed = Mebibytes(10_240)
        let reasons = [("alpha", 4_096), ("beta", 8_192)].map { name, free in
            (name, PlacementRefusal.notEnoughMemory(needed: needed, free: Mebibytes(free)))
        }
        let message = Message.noServerFits(
            operation: "start", vm: "web01", reasons: Message.sequence(reasons.map { .serverRefuses(server: $0, reason: $1.message) }),
            remedy: Message.freeMemory(server: "beta", vm: "web01"))
        var refusal = APIRefusal(PoolRefusal(.noServerFits, message))
        refusal.problem.servers = reasons.map { ServerExplanationDocument(server: $0, refusal: $1) }
        return refusal
    }

    private static func conflict(_ operation: APIOperation) -> APIRefusal {
        switch operation.identifier {
        case "endSession": SessionHandlers.noSession
        case "setSecondFactor": SecondFactorHandlers.withoutPassword("anna")
        case "removeSecondFactor": SecondFactorHandlers.required
        case "createToken": TokenCreatedDocument.createdBefore(TokenID(12))
        case "exportMachine": ExportHandlers.withoutDisks("web01")
        case "downloadVolume": ExportDownload.notExported("web01-disk1")
        case "showBrowserAuthority": BrowserAuthorityHandlers.beingReplaced
        case "beginSelfTest": SelfTestHandlers.busy(on: "alpha")
        case "cancelSelfTest": SelfTestHandlers.notRunning
        case "takeSelfTestStep": SelfTestHandlers.withoutRunner
        case "listBackups": TargetReach.withoutServer
        case "listBackupFiles", "downloadBackupFile":
            BackupFileHandlers.unreadable("/xvda1/etc", of: "4f2a9c1e", detail: "the reading takes too long")
        case "receiveUpload": UploadHandlers.wrongOffset(0, expected: 1_048_576)
        case "openConsole", "openDisplay", "showConsoleLog": ConsoleHandlers.withoutConsole("web01", MachineStatus.poweredOff.rawValue)
        case "showESXiCertificate", "listESXiMachines", "copyFromESXi":
            ESXiHandlers.refusal("The certificate of esx1:443 cannot be read. Check that this is the address of an ESXi host.")
        case let name where SnapshotHandlers.conflicts[name] != nil: APIRefusal(SnapshotHandlers.conflicts[name] ?? offAlready)
        case let name where NetworkHandlers.conflicts[name] != nil: APIRefusal(NetworkHandlers.conflicts[name] ?? offAlready)
        default: APIRefusal(conflicts[operation.identifier] ?? storageConflicts[operation.identifier] ?? offAlready)
        }
    }

    /// By operation.
    private static let conflicts: [String: PoolRefusal] = [
        "createMachine": PoolRefusal(.machineNameTaken, .machineExists(vm: "web01")),
        "createPoolDevice": PoolRefusal(.deviceConflict, .deviceExists(device: "dongle")),
        "changePoolDevice": PoolRefusal(.deviceConflict, .deviceHeld(device: "dongle", vm: "web01")),
        "deletePoolDevice": PoolRefusal(.deviceConflict, .deviceAskedFor(vm: "web01", device: "dongle")),
        "changeSettings": PoolRefusal(.networkConflict, .ipAddressReserved(address: "10.0.0.1", ofServer: true)),
        "changeMachine": whileStarting("resize"), "deleteMachine": whileStarting("delete"), "startMachine": whileStarting("start"),
        "resetMachineStatus": whileStarting("reset-status"), "stopMachine": offAlready,
        "rebootMachine": whilePoweredOff("reboot"), "pauseMachine": whilePoweredOff("pause"),
        "unpauseMachine": whilePoweredOff("unpause"), "suspendMachine": whilePoweredOff("suspend"),
        "resumeMachine": whilePoweredOff("resume"), "migrateMachine": whilePoweredOff("migrate"),
        "checkMigration": PoolRefusal(
            .machineStateForbids, .cannotMigrateInStatus(vm: "web01", status: MachineStatus.poweredOff, operation: "start")),
        "attachDisk": devicesWhileStarting, "detachDisk": devicesWhileStarting, "insertMedium": devicesWhileStarting,
        "ejectMedium": devicesWhileStarting, "attachInterface": devicesWhileStarting, "detachInterface": devicesWhileStarting,
        "cancelTask": PoolRefusal(.taskNotCancellable, .taskHasEnded(task: 12, state: PoolTaskState.cancelled)),
        "applyBalance": PoolRefusal(.maintenanceRefused, .poolHasTask(task: 12, kind: PoolTaskKind.balance)),
        "restoreBackup": PoolRefusal(.machineStateForbids, .restoreNeedsPowerOff(vm: "web01")),
        "attachBackup": PoolRefusal(.machineStateForbids, .machineBeingRestored(vm: "web01", task: 12)),
        "testBackup": PoolRefusal(.machineStateForbids, .restoreTestRuns(vm: "web01", task: 12)),
        "restorePool": PoolRefusal(.backupTargetFailed, .backupTargetWrongKey),
        "backUpMachine": PoolRefusal(.backupConflict, .noBackupTarget),
        "backUpDisk": PoolRefusal(.backupConflict, .noBackupTarget),
        "deleteBackup": PoolRefusal(.forceNeeded, .backupIsLast(backup: "4f2a9c1e", name: "web01")),
        "addBackupTarget": PoolRefusal(.backupTargetFailed, .backupTargetWrongKey),
        "changeBackupTarget": PoolRefusal(.backupConflict, .backupTargetIsOther(name: "nas")),
        "removeBackupTarget": PoolRefusal(.backupConflict, .backupTargetInPlan(name: "nas", plan: "nightly")),
        "addBackupPlan": PoolRefusal(.backupConflict, .backupPlanExists(plan: "nightly")),
        "runBackupPlan": PoolRefusal(.backupConflict, .backupPlanIsEmpty(plan: "nightly")),
        "createRule": PoolRefusal(.ruleNameTaken, .ruleExists(rule: "spread-web")),
        "createAccount": PoolRefusal(.accountNameTaken, .accountExists(account: "anna")),
        "replaceToken": accountExpired, "addAccessToken": accountExpired,
        "changeAccount": lastAdministrator, "revokeAccount": lastAdministrator,
        "createGroup": groupNameTaken, "changeGroup": groupNameTaken,
        "deleteGroup": PoolRefusal(.groupInUse, .groupHasMembers(group: "shop", account: "anna", rest: 0)),
        "assignMachine": PoolRefusal(
            .quotaExceeded,
            .memoryQuotaExceeded(
                group: "shop", limit: Mebibytes(4_096), tooLarge: true, used: Mebibytes(0), vm: "web01", needed: Mebibytes(8_192),
                mebibytes: 8_192)),
        "removeServer": PoolRefusal(
            .serverInUse,
            .serverHasMachines(server: "beta", count: 1, vms: ["web01"], rest: 0, remedy: Message.migrateOrStopFirst(vm: "web01"))),
        "declareServerDead": PoolRefusal(.serverAlive, .serverWasJustReachable(server: "beta")),
        "evacuateServer": PoolRefusal(.maintenanceRefused, .serverHasTask(server: "bravo", task: 12)),
        "returnMachines": PoolRefusal(.maintenanceRefused, .serverHasTask(server: "bravo", task: 12)),
        "rebootPool": PoolRefusal(.maintenanceRefused, .poolIsRebooting(task: 12)),
        "checkUpdates": PoolRefusal(.maintenanceRefused, .cannotUpdateSilent(server: "bravo")),
        "updatePool": PoolRefusal(.maintenanceRefused, .updateListIsGone(task: 12)),
        "fenceServer": PoolRefusal(.protectionUnavailable, .nothingToFence(server: "beta")),
        "renameServer": PoolRefusal(.serverNameTaken, .serverNameInUse(server: "bravo")),
        "join": PoolRefusal(.serverNameTaken, .serverExists(server: "alpha")),
    ]

    private static let accountExpired = PoolRefusal(.accountExpired, .accountHasExpired(account: "anna"))
    private static let lastAdministrator = PoolRefusal(.lastAdministrator, .lastPermanentAdministrator(account: "admin"))
    private static let groupNameTaken = PoolRefusal(.groupNameTaken, .groupExists(group: "shop"))
    private static let devicesWhileStarting = whileStarting("change-devices")
    private static let offAlready = PoolRefusal(.machineStateForbids, .machineAlreadyInState(vm: "web01", status: MachineStatus.poweredOff))

    /// By operation.
    private static let absences: [String: PoolRefusal] = [
        "createRule": PoolRefusal(.machineNotFound, .noSuchRuleMember(vm: "web09")),
        "revokeToken": PoolRefusal(.tokenNotFound, .noSuchJoinToken(token: 12)),
        "cancelTask": PoolRefusal(.taskNotFound, .noSuchTask(task: 12, limit: PoolLimits.tasks)),
        "join": PoolRefusal(.tokenNotFound, .joinTokenUnknown),
    ]

    private static func whileStarting(_ operation: String) -> PoolRefusal {
        let reason = Message.becauseOfStatusOnServer(status: MachineStatus.initializing, server: "beta")
        let remedy = Message.waitForOperation(task: 12)
        return PoolRefusal(.machineStateForbids, .operationNotAllowed(vm: "web01", operation: operation, reason: reason, remedy: remedy))
    }

    private static func whilePoweredOff(_ operation: String) -> PoolRefusal {
        let reason = Message.becauseOfStatus(status: MachineStatus.poweredOff)
        let remedy: Message =
            ["reboot", "unpause", "resume"].contains(operation)
            ? .otherOperationInstead(operation: "start", vm: "web01") : .otherOperationFirst(operation: "start", vm: "web01")
        return PoolRefusal(.machineStateForbids, .operationNotAllowed(vm: "web01", operation: operation, reason: reason, remedy: remedy))
    }
}
