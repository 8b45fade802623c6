import APIDocuments

extension OpenAPIDocument {
    /// The operations of the query port. A test compares them with the routes in both directions.
    static let operations: [OpenAPIOperation] =
        openOperations + poolOperations + machineOperations + deviceOperations + tagOperations + ruleOperations + tokenOperations
        + accountOperations + sessionOperations + groupOperations + signOnOperations + observationOperations + storageOperations
        + liveOperations

    private static let openOperations = [
        open("GET", "/healthz", "health", "Whether the process responds."),
        open("GET", "/readyz", "readiness", "Whether this server knows a master and is up to date."),
        open("GET", "/openapi.json", "description", "This document.", media: "application/json"),
        OpenAPIOperation(
            method: "GET", path: "/metrics", identifier: "metrics",
            summary: "Metrics of this server, in Prometheus' text format.",
            success: (200, nil), otherMedia: "text/plain"),
    ]

    private static func open(_ method: String, _ path: String, _ identifier: String, _ summary: String, media: String = "text/plain")
        -> OpenAPIOperation
    {
        OpenAPIOperation(
            method: method, path: path, identifier: identifier, summary: summary, success: (200, nil), otherMedia: media,
            needsCredential: false)
    }

    private static let poolOperations: [OpenAPIOperation] = [
        .read("/v1/master", "showMaster", "Master", "The Server Pool Master."),
        .read("/v1/pool", "showPool", "Pool", "The pool as a whole."),
        .read("/v1/pool/settings", "showSettings", "PoolSettings", "The pool-wide settings."),
        .write(
            "PATCH", "/v1/pool/settings", "changeSettings",
            "Changes pool-wide settings: all given values, or none.",
            body: "ChangeSettings", success: (200, "PoolSettings"), problems: []),
        .read("/v1/pool/authority", "showAuthority", "Authority", "The certificate of the pool's authority."),
        .write(
            "POST", "/v1/pool/authority/rotate", "rotateAuthority", "Replaces the pool's certificate authority.",
            success: (202, "Authority"), problems: []),
        .read("/v1/pool/certificate", "showCertificate", "WebCertificate", "The organisation's certificate for the query port."),
        .write(
            "PUT", "/v1/pool/certificate", "setCertificate", "Sets the organisation's certificate on all servers.", body: "SetCertificate",
            success: (200, "WebCertificate"), problems: []),
        .write(
            "DELETE", "/v1/pool/certificate", "removeCertificate", "Removes the organisation's certificate.",
            success: (200, "WebCertificate"), problems: []),
        .read(
            "/v1/pool/state", "showPoolState", "PoolState",
            "The pool with its servers, virtual machines, rules and tags, now or at an earlier index of its log.",
            query: [
                ("at", "the log index; default: the current state"),
                ("base", "an index that you have read with `at`; the answer omits the virtual machines that are the same there"),
                (
                    "limit",
                    "the maximum number of elements; default: \(APILimits.stateElements). An answer also ends after about 4 MiB"
                ), ("after", "`next` of the previous answer, to get the following elements of the same index"),
            ], problems: [.notFound, .gone, .tooMany, .tooLarge, .internalError]),
        .read(
            "/v1/pool/diff", "showPoolDiff", "PoolDiff", "The changes between two indexes of the log, with originators, times and reasons.",
            query: [("from", "the earlier log index"), ("to", "the later log index; default: the current one")],
            problems: [.notFound, .gone, .tooMany, .tooLarge, .internalError]),
        .list("/v1/servers", "listServers", "ServerList", "All servers."),
        .read("/v1/servers/{name}", "showServer", "Server", "One server.", problems: [.notFound]),
        .write("DELETE", "/v1/servers/{name}", "removeServer", "Removes a server from the pool permanently.", success: (200, "Done")),
        .write(
            "PUT", "/v1/servers/{name}/maintenance", "beginMaintenance", "Puts a server into maintenance: no new starts.",
            success: (200, "Server"),
            problems: [.notFound]),
        .write(
            "DELETE", "/v1/servers/{name}/maintenance", "endMaintenance", "Ends a server's maintenance.", success: (200, "Server"),
            problems: [.notFound]),
        .write(
            "POST", "/v1/servers/{name}/declare-dead", "declareServerDead",
            "Declares that a server is off, so that its virtual machines can start on other servers.", body: "DeclareDead",
            success: (200, "Server")),
    ]

    private static let machineOperations: [OpenAPIOperation] = [
        .list(
            "/v1/vms", "listMachines", "MachineList", "All virtual machines, or a selection.",
            query: [
                ("name", "only names that match this pattern: * matches any characters, ? matches one"),
                ("tag", "only those with this tag: KEY, or KEY=VALUE"), ("status", "only those in this status"),
                ("server", "only those on the server with this name"),
            ], problems: [.notFound]),
        .write(
            "POST", "/v1/vms", "createMachine", "Creates a virtual machine, from a vm.cfg or from a template or an ISO file.",
            body: "CreateMachine",
            success: (201, "MachineCreated"), problems: [.notFound, .conflict, .badConfiguration, .tooLarge]),
        .read("/v1/vms/{name}", "showMachine", "Machine", "One virtual machine.", problems: [.notFound]),
        change,
        .deletion(
            "/v1/vms/{name}", "deleteMachine", "Deletes a virtual machine. Its disks stay, unless the request says otherwise.",
            query: [("disks", "true deletes its disks too")]),
        .write(
            "POST", "/v1/vms/{name}/start", "startMachine", "Starts a virtual machine on the best of its preferred servers.",
            success: (202, "TaskBegun"),
            problems: [.notFound, .conflict, .noPlacement]),
        .write(
            "POST", "/v1/vms/{name}/stop", "stopMachine", "Stops a virtual machine.",
            body: "StopMachine", isBodyOptional: true, success: (202, "TaskBegun")),
        .write(
            "POST", "/v1/vms/{name}/reboot", "rebootMachine", "Reboots a virtual machine on its server.", body: "StopMachine",
            isBodyOptional: true, success: (202, "TaskBegun")),
        .write("POST", "/v1/vms/{name}/pause", "pauseMachine", "Pauses a virtual machine.", success: (202, "TaskBegun")),
        .write("POST", "/v1/vms/{name}/unpause", "unpauseMachine", "Unpauses a virtual machine.", success: (202, "TaskBegun")),
        .write(
            "POST", "/v1/vms/{name}/suspend", "suspendMachine", "Suspends a virtual machine: writes its memory to a saved state.",
            success: (202, "TaskBegun")),
        .write(
            "POST", "/v1/vms/{name}/resume", "resumeMachine", "Resumes a suspended virtual machine from its saved state.",
            success: (202, "TaskBegun"),
            problems: [.notFound, .conflict, .noPlacement]),
        .write(
            "POST", "/v1/vms/{name}/migrate", "migrateMachine", "Migrates a running virtual machine to another server.",
            body: "MigrateMachine",
            isBodyOptional: true, success: (202, "TaskBegun"), problems: [.notFound, .conflict, .noPlacement]),
        .read(
            "/v1/vms/{name}/migration", "checkMigration", "MigrationCheck",
            "Whether a virtual machine can migrate, to which server, and what prevents it.",
            query: [("server", "the name of the only server to check")], problems: [.notFound, .conflict]),
        .write(
            "POST", "/v1/vms/{name}/reset-status", "resetMachineStatus", "Clears the Error status of a virtual machine.",
            success: (200, "Machine")),
        .write(
            "PUT", "/v1/vms/{name}/lock", "lockMachine", "Locks a virtual machine, so that nobody stops, changes or deletes it.",
            success: (200, "Machine"), problems: [.notFound]),
        .write(
            "DELETE", "/v1/vms/{name}/lock", "unlockMachine", "Unlocks a virtual machine.", success: (200, "Machine"), problems: [.notFound]
        ),
        console("/v1/vms/{name}/console", "openConsole", "The text console, as a WebSocket.", (101, nil), nil),
        console("/v1/vms/{name}/display", "openDisplay", "The display by VNC (RFC 6143), as a WebSocket.", (101, nil), nil),
        console(
            "/v1/vms/{name}/console/log", "showConsoleLog", "The latest output of the text console.", (200, nil),
            "text/plain; charset=utf-8"),
        .read(
            "/v1/vms/{name}/explain", "explainMachine", "Explanation", "The server on which a virtual machine would start, and why.",
            query: [
                ("memoryMiB", "assume this much memory"), ("virtualCPUs", "assume this many virtual CPUs"),
                ("without", "assume that these servers are gone; names separated by commas"),
            ],
            problems: [.notFound]),
    ]

    private static let deviceOperations: [OpenAPIOperation] = [
        device("POST", "/v1/vms/{name}/disks", "attachDisk", "Attaches a disk.", body: "AttachDisk"),
        device("DELETE", "/v1/vms/{name}/disks/{device}", "detachDisk", "Detaches a disk. Its file stays."),
        device(
            "PUT", "/v1/vms/{name}/cds/{device}", "insertMedium", "Inserts a medium into a CD drive, or replaces it.",
            body: "InsertMedium"),
        device("DELETE", "/v1/vms/{name}/cds/{device}", "ejectMedium", "Ejects the medium of a CD drive."),
        device("POST", "/v1/vms/{name}/interfaces", "attachInterface", "Attaches a network interface.", body: "AttachInterface"),
        device("DELETE", "/v1/vms/{name}/interfaces/{interface}", "detachInterface", "Detaches a network interface."),
    ]

    private static func device(
        _ method: String, _ path: String, _ identifier: String, _ summary: String, body: String? = nil
    ) -> OpenAPIOperation {
        var operation = OpenAPIOperation.write(
            method, path, identifier, "\(summary) If the machine runs, this starts a task (202).", body: body,
            success: (200, "Machine"),
            problems: [.notFound, .conflict, .badConfiguration] + (body == nil ? [] : [.noPlacement]))
        operation.mayBeginTask = true
        if method == "DELETE", identifier != "ejectMedium" {
            operation.query = [("force", "true removes it even if the guest does not release it")]
        }
        return operation
    }

    private static func console(
        _ path: String, _ identifier: String, _ summary: String, _ success: (Int, String?), _ media: String?
    ) -> OpenAPIOperation {
        OpenAPIOperation(
            method: "GET", path: path, identifier: identifier, summary: summary, success: success, otherMedia: media,
            query: success.0 == 101 ? [] : [OpenAPIOperation.consistency],
            problems: [.notFound, .conflict, .forbidden, .consoleUnreachable, .outcomeUnknown]
                + (success.0 == 101 ? [.upgradeRequired] : []))
    }

    private static var change: OpenAPIOperation {
        var change = OpenAPIOperation.write(
            "PATCH", "/v1/vms/{name}", "changeMachine",
            "Changes name, size, servers, rules or vm.cfg. If the machine runs, a new size starts a task (202).",
            body: "ChangeMachine", success: (200, "Machine"),
            problems: [.notFound, .conflict, .noPlacement, .badConfiguration, .tooLarge])
        change.mayBeginTask = true
        return change
    }

    private static let tagOperations: [OpenAPIOperation] = [
        .list(
            "/v1/vms/{name}/tags", "listTags", "TagList", "The tags of a virtual machine.",
            query: [("prefix", "only keys that begin with this text")], problems: [.notFound]
        ),
        .read("/v1/vms/{name}/tags/{key}", "showTag", "Tag", "One tag. The key can contain slashes.", problems: [.notFound]),
        .write(
            "PUT", "/v1/vms/{name}/tags/{key}", "putTag", "Sets a tag. The key can contain slashes.", body: "string", success: (200, "Tag"),
            problems: [.notFound, .tooLarge]),
        .write(
            "DELETE", "/v1/vms/{name}/tags/{key}", "deleteTag", "Deletes a tag. The key can contain slashes.", success: (200, "Done"),
            problems: [.notFound]),
    ]

    private static let ruleOperations: [OpenAPIOperation] = [
        .list("/v1/rules", "listRules", "RuleList", "All rules, with the servers on which they are broken."),
        .write(
            "POST", "/v1/rules", "createRule", "Creates a rule. Running machines are not moved.", body: "CreateRule",
            success: (201, "Rule"),
            problems: [.notFound, .conflict, .tooLarge]),
        .read("/v1/rules/{name}", "showRule", "Rule", "One rule, by name or ID, with its members.", problems: [.notFound]),
        .write(
            "PATCH", "/v1/rules/{name}", "changeRule",
            "Changes the strength and the members of a rule. Running machines are not moved.",
            body: "ChangeRule", success: (200, "Rule")),
        .write(
            "DELETE", "/v1/rules/{name}", "deleteRule", "Deletes a rule, by name or ID.", success: (200, "Done"),
            problems: [.notFound]),
        explain,
    ]

    private static var explain: OpenAPIOperation {
        var explain = OpenAPIOperation.read(
            "/v1/explain", "explainConfiguration", "Explanation",
            "The server on which a new virtual machine would start. Nothing is created.",
            problems: [.notFound, .badConfiguration, .tooLarge])
        explain.method = "POST"
        explain.body = "Explain"
        return explain
    }

    private static let tokenOperations: [OpenAPIOperation] = [
        .list("/v1/tokens", "listTokens", "TokenList", "All join tokens, without their secrets."),
        .write(
            "POST", "/v1/tokens", "createToken", "Creates a join token. Its text is shown only once.", body: "CreateToken",
            isBodyOptional: true, success: (201, "TokenCreated"), problems: [.conflict]),
        .read("/v1/tokens/{id}", "showToken", "Token", "One join token, without its secret.", problems: [.notFound]),
        .write("DELETE", "/v1/tokens/{id}", "revokeToken", "Revokes a join token.", success: (200, "Done"), problems: [.notFound]),
        join,
    ]

    private static var join: OpenAPIOperation {
        var join = OpenAPIOperation.write(
            "POST", "/v1/join", "join", "Adds a server to the pool. With dryRun the request is only checked; the answer is JoinChecked.",
            body: "JoinRequest", success: (200, "JoinAnswer"),
            problems: [.notFound, .conflict, .wrongPool, .tokenRefused, .clockDifference, .tooLarge])
        join.needsCredential = false
        join.query = [("dryRun", "true only checks the request")]
        return join
    }

    private static let observationOperations: [OpenAPIOperation] = [
        .read(
            "/v1/events", "listEvents", "EventList",
            "Events after an index. With Accept: text/event-stream, a continuous stream. Resume it with Last-Event-ID or since.",
            query: [
                ("since", "only events after this log index"),
                ("limit", "the maximum number of events, oldest first; not for a stream"),
                ("last", "only this many of the newest events, oldest first; not for a stream"),
                ("object", "only events of this object: vm/web01, or vm/ for a whole kind, or web01 for any kind"),
                ("principal", "only events from this originator: operator/admin, or server/ for a whole kind, or admin for any kind"),
                ("kind", "only these kinds, separated by commas: vm-placed,vm-stopping"), ("from", "only from this time on (RFC 3339)"),
                ("to", "only before this time (RFC 3339); not for a stream"),
            ], problems: [.gone]
        ).streaming("text/event-stream"),
        .list("/v1/tasks", "listTasks", "TaskList", "The newest 1,000 tasks.", hasHistory: true),
        .read(
            "/v1/tasks/{id}", "showTask", "Task", "One task.",
            query: [("wait", "true answers when the task has ended, or after one second")], problems: [.notFound]),
        .write("DELETE", "/v1/tasks/{id}", "cancelTask", "Cancels a task that has not ended.", success: (200, "Task")),
    ]
}
