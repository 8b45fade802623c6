import PoolModel
import PoolStateMachine

extension OpenAPIDocument {
    /// The objects of the query port. A test compares them with the documents of APIDocuments.
    static let objects: [OpenAPIObject] =
        poolObjects + serverObjects + machineObjects + machineRequestObjects + ruleObjects + joinObjects + accountObjects + groupObjects
        + signOnObjects + otherObjects + historyObjects + storageObjects + [.failedCheck]

    private typealias Property = OpenAPIProperty

    /// The `next` of a list with more pages.
    private static let next = Property.optional("next", .text)

    private static let poolObjects =
        [
            OpenAPIObject(
                "Meta",
                "The pool state in the answer. `index`: its log index. `servers`: the log index at which a server last joined or was "
                    + "removed.",
                [.optional("master", .text), Property("term", .integer), Property("index", .integer), .optional("servers", .integer)]),
            OpenAPIObject(
                "Problem",
                "The reason why a request failed (RFC 9457). `detail` says what happened and what to do. `remedy` has only what to do, "
                    + "and may be empty.",
                [
                    Property("type", .form(.problemType)), Property("title", .text), Property("status", .integer),
                    Property("detail", .text), Property("remedy", .text), .optional("refusal", .form(.poolRefusal)),
                    .optional("line", .integer),
                    .optional("column", .integer), .optional("firstIndex", .integer),
                    .optional("servers", .list(.named("ServerExplanation"))), .optional("meta", .named("Meta")),
                ]),
            OpenAPIObject(
                "Done", "The request was successful. `task`: the task that continues the work, if something is left to do.",
                [.optional("task", .integer)]),
            OpenAPIObject(
                "ServerReference", "A server with its query port.",
                [Property("id", .integer), Property("name", .text), Property("apiAddress", .text)]),
            OpenAPIObject(
                "Master", "The Server Pool Master. `isMaster`: whether the answering server is the master.",
                [
                    .optional("master", .named("ServerReference")), Property("term", .integer),
                    Property("answeredBy", .named("ServerReference")), Property("isMaster", .boolean),
                ]),
            OpenAPIObject(
                "Resources", "Memory in MiB, virtual CPUs, and network bandwidth in kilobits (1,000 bits) per second.",
                [Property("memoryMiB", .integer), Property("virtualCPUs", .integer), Property("networkKbps", .integer)]),
            OpenAPIObject(
                "PoolSettings",
                "Pool-wide settings. `overcommitRatio`: virtual CPUs for each physical CPU. `voterLimit`: the maximum number of servers "
                    + "that "
                    + "vote. `voterReplacementSeconds`: the time after which an unreachable voter is replaced. `allowedDiskPaths`: devices and "
                    + "folders whose files users may use as disks. `changedAt`: the log index of the last change, or 0.",
                [
                    Property("overcommitRatio", .whole(PoolLimits.overcommitRatio)), Property("voterLimit", .oneOf(PoolLimits.voterLimits)),
                    Property("voterReplacementSeconds", .whole(PoolLimits.voterReplacementSeconds)),
                    .optional("voters", .list(.text)), .optional("allowedDiskPaths", .list(.text)), Property("changedAt", .integer),
                ]),
            OpenAPIObject(
                "ServerCounts", "The numbers of servers.",
                [Property("total", .integer), Property("reachable", .integer), Property("inMaintenance", .integer)]),
            OpenAPIObject(
                "MachineCounts", "The numbers of virtual machines, in total and for each status.",
                [Property("total", .integer), Property("byStatus", .counts(.machineStatus))]),
            OpenAPIObject(
                "Pool", "The pool as a whole.",
                [
                    Property("id", .text), Property("name", .text), Property("authority", .text), Property("formatVersion", .integer),
                    Property("time", .time),
                    Property("settings", .named("PoolSettings")), Property("servers", .named("ServerCounts")),
                    Property("machines", .named("MachineCounts")),
                    Property("capacity", .named("Resources")), Property("free", .named("Resources")),
                    .optional("blockedReasons", .list(.text)),
                ]),
        ] + OpenAPIObject.settings

    private static let serverObjects = [
        OpenAPIObject(
            "Session", "One run of a server's agent.",
            [Property("number", .integer), Property("boot", .text), Property("agentVersion", .text), Property("isOpen", .boolean)]),
        OpenAPIObject(
            "Card", "A network interface card. `speedKbps`: 1,000 bits per second.",
            [Property("name", .text), Property("speedKbps", .integer)]),
        OpenAPIObject("Bridge", "A bridge and its network interface cards.", [Property("name", .text), Property("cards", .list(.text))]),
        OpenAPIObject(
            "StorageRoot",
            "A directory for disk images, or a device with an identity of its own. `isShared`: whether the directory is on a network file "
                + "system. Servers with the same `identity` at the same path have the same disk.",
            [
                Property("path", .text), Property("isShared", .boolean), Property("capacityMiB", .integer), .optional("identity", .text),
            ]),
        OpenAPIObject(
            "ServerFacts",
            "The hardware and hypervisor of a server. `reservedMemoryMiB`: memory of Xen, Domain-0 and domains outside the pool. "
                + "`slowWriteMilliseconds`: the time of a write to the agent's disk, if that is so long that it delays a failover.",
            [
                Property("totalMemoryMiB", .integer), Property("reservedMemoryMiB", .integer), Property("processors", .integer),
                Property("cards", .list(.named("Card"))), Property("bridges", .list(.named("Bridge"))),
                Property("storageRoots", .list(.named("StorageRoot"))), Property("domainTypes", .list(.form(.domainType))),
                Property("hypervisor", .text), .optional("processor", .named("Processor")), .optional("slowWriteMilliseconds", .integer),
            ]),
        processor,
        OpenAPIObject(
            "ProcessorGap",
            "A server to which virtual machines that started on this server cannot migrate live. `features`: missing CPU features. "
                + "`vendor`: the other CPU vendor, if it differs.",
            [Property("server", .text), Property("features", .list(.text)), .optional("vendor", .text)]),
        OpenAPIObject(
            "Server", "One Oracle VM Server. `blockedReason`: what to do, so that it works again.",
            [
                Property("id", .integer), Property("name", .text), Property("roles", .list(.form(.role))),
                Property("status", .form(.serverStatus)), Property("isMaster", .boolean), .optional("isVoter", .boolean),
                Property("isReachable", .boolean),
                Property("inMaintenance", .boolean), Property("peerAddress", .text), Property("apiAddress", .text),
                Property("key", .text), .optional("blockedReason", .text), .optional("session", .named("Session")),
                .optional("facts", .named("ServerFacts")), Property("capacity", .named("Resources")), Property("free", .named("Resources")),
                .optional("overcommittedMiB", .integer), Property("machineCount", .integer), Property("joinedAt", .time),
                .optional("hardware", .text), .optional("machines", .list(.named("PlacedMachine"))),
                .optional("unmanagedDomains", .list(.named("UnmanagedDomain"))), .optional("processorGaps", .list(.named("ProcessorGap"))),
                .optional("failedChecks", .list(.named("FailedCheck"))),
            ]),
        OpenAPIObject(
            "UnmanagedDomain", "An unmanaged domain of a virtual machine: the pool did not start it there. `domain`: its domain ID.",
            [Property("machine", .text), Property("domain", .integer)]),
        OpenAPIObject(
            "PlacedMachine", "A virtual machine that is placed on a server. `blockedReason`: why no other server could run it now.",
            [Property("name", .text), Property("status", .form(.machineStatus)), .optional("blockedReason", .text)]),
        OpenAPIObject(
            "DeclareDead", "Declares that a server is off. `session`: its last session.",
            [Property("session", .whole(1...Int.max))]),
        OpenAPIObject("ServerList", "All servers, ordered by name.", [Property("servers", .list(.named("Server"))), next]),
    ]

    private static let processor = OpenAPIObject(
        "Processor",
        "The CPUs of a server. `features`: Xen's feature set, as hw_caps in `xl info`. `liveDomainTypes`: domain types that can migrate "
            + "live from this server.",
        [
            Property("vendor", .form(.processorVendor)), Property("model", .form(.processorModel)),
            Property("sockets", .whole(ProcessorFacts.counts)), Property("coresPerSocket", .whole(ProcessorFacts.counts)),
            Property("threadsPerCore", .whole(ProcessorFacts.counts)), Property("numaNodes", .whole(ProcessorFacts.counts)),
            Property("features", .form(.processorFeatures)),
            Property("liveDomainTypes", .items(.form(.domainType), 0...DomainType.allCases.count)),
        ])

    static let preferredServers = OpenAPISchema.items(.form(.serverName), 0...PoolLimits.servers)

    private static let machineObjects = [
        OpenAPIObject(
            "Interface", "The requirements of a virtual network interface. `rateKbps`: 1,000 bits per second.",
            [Property("bridge", .text), Property("rateKbps", .integer)]),
        OpenAPIObject(
            "Requirements", "The resources that a virtual machine needs. `newImageMiB`: space for disk images that do not exist yet.",
            [
                Property("domainType", .form(.domainType)), Property("memoryMiB", .integer), Property("virtualCPUs", .integer),
                Property("interfaces", .list(.named("Interface"))), Property("diskPaths", .list(.text)), Property("newImageMiB", .integer),
                Property("maximumMemoryMiB", .integer), Property("maximumVirtualCPUs", .integer),
                Property("onPowerOff", .form(.onPowerOff)),
                Property("onReboot", .form(.endAction)), Property("onCrash", .form(.endAction)),
            ]),
        OpenAPIObject(
            "Machine",
            "One virtual machine. `blockedReason`: why it is off although it should run. `autostart`, `startOrder` and "
                + "`startDelaySeconds`: its "
                + "automatic start after its server was off. `locked`: it cannot be stopped, changed or deleted.",
            [
                Property("name", .text), Property("id", .integer), Property("uuid", .text),
                Property("status", .form(.machineStatus)), .optional("cause", .text), Property("intent", .form(.machineIntent)),
                .optional("server", .text), Property("epoch", .integer),
                Property("requirements", .named("Requirements")),
                Property("preferredServers", .list(.text)), Property("tagCount", .integer), .optional("rules", .list(.text)),
                .optional("task", .integer), .optional("blockedReason", .text), Property("autostart", .boolean),
                Property("startOrder", .integer), Property("startDelaySeconds", .integer), Property("locked", .boolean),
                .optional("configuration", .text), .optional("configurationVersion", .text),
                .optional("disks", .list(.named("MachineDisk"))), .optional("interfaces", .list(.named("MachineInterface"))),
                .optional("asksForDisplay", .boolean),
                Property("operations", .list(.form(.machineOperation))),
                .optional("unmanagedDomains", .list(.named("Sighting"))), .optional("warnings", .list(.named("ConfigurationWarning"))),
                .optional("savedState", .named("SavedState")), .optional("suspendsTo", .named("SavedState")),
                .optional("migration", .named("Migration")), .optional("leftoversOn", .list(.text)),
                .optional("owner", .text), .optional("group", .text),
            ]),
        OpenAPIObject(
            "Migration", "A current migration. `isLive`: whether the guest continues to run. `bandwidthMiB`: the limit in MiB per second.",
            [Property("to", .text), Property("isLive", .boolean), .optional("bandwidthMiB", .integer)]),
        OpenAPIObject(
            "MigrateMachine",
            "The target of a migration (default: the best server), and the bandwidth limit in MiB per second (default: none).",
            [.optional("server", .form(.serverName)), .optional("bandwidthMiB", .whole(1...MigrationRequest.mostBandwidth))]),
        OpenAPIObject(
            "MigrationCheck",
            "Whether a virtual machine can migrate. `blockedReason`: why it cannot migrate now to any server. `remedy`: what to do if "
                + "no server "
                + "is chosen.",
            [
                Property("machine", .text), Property("from", .text), .optional("chosen", .text), Property("isLive", .boolean),
                .optional("blockedReason", .text), .optional("remedy", .text), Property("servers", .list(.named("ServerExplanation"))),
            ]),
        OpenAPIObject(
            "SavedState", "The saved state of a suspended virtual machine. Without `sharedRoot` it is on the server's own disk.",
            [Property("server", .text), .optional("sharedRoot", .text)]),
        OpenAPIObject(
            "Sighting", "An unmanaged domain of a virtual machine. `domain`: its domain ID on the server.",
            [Property("server", .text), Property("domain", .integer)]),
        OpenAPIObject("MachineList", "All virtual machines, ordered by name.", [Property("machines", .list(.named("Machine"))), next]),
        OpenAPIObject(
            "ConfigurationWarning", "A warning about a vm.cfg. Lines and columns count from 1.",
            [Property("line", .integer), Property("column", .integer), Property("message", .text)]),
        OpenAPIObject(
            "MachineCreated", "The new virtual machine, and the warnings about its vm.cfg. `task`: the task that makes its disks.",
            [
                Property("machine", .named("Machine")), Property("warnings", .list(.named("ConfigurationWarning"))),
                .optional("task", .integer),
            ]),
        OpenAPIObject(
            "Shares", "The share of each resource that would remain free, in millionths.",
            [Property("memory", .integer), Property("virtualCPUs", .integer), Property("network", .integer), Property("disk", .integer)]),
        OpenAPIObject(
            "Refusal", "The reason why a server is refused.", [Property("type", .form(.placementRefusal)), Property("message", .text)]),
        OpenAPIObject(
            "ServerExplanation", "The score of a server (its smallest share, in millionths), or the reason why it is refused.",
            [
                Property("server", .text), .optional("score", .integer), .optional("shares", .named("Shares")),
                .optional("refusal", .named("Refusal")), .optional("brokenRules", .list(.named("BrokenRule"))),
            ]),
        OpenAPIObject(
            "Explanation",
            "The server on which a virtual machine would start, and all servers with their scores or refusals. `blockedReason`: why it "
                + "cannot "
                + "start now on any server, for example because it runs. `remedy`: what to do if no server is chosen.",
            [
                Property("machine", .text), .optional("chosen", .text), .optional("blockedReason", .text), .optional("remedy", .text),
                Property("servers", .list(.named("ServerExplanation"))),
            ]),
        OpenAPIObject("Tag", "A tag of a virtual machine.", [Property("key", .text), Property("value", .text)]),
        OpenAPIObject(
            "TagList", "The tags of a virtual machine, ordered by key.",
            [Property("machine", .text), Property("tags", .list(.named("Tag"))), next]),
    ]

    private static let changedMachines = OpenAPISchema.items(.form(.machineName), 0...PoolLimits.machinesPerRule)
    private static let changedTags = OpenAPISchema.items(.form(.tagSelector), 0...PoolLimits.tagsPerRule)

    private static let ruleObjects = [
        OpenAPIObject(
            "BrokenRule", "A soft rule that a start on this server would break.", [Property("rule", .text), Property("message", .text)]),
        OpenAPIObject(
            "RuleMember", "A virtual machine to which a rule applies, and its server.",
            [Property("machine", .text), .optional("server", .text)]),
        OpenAPIObject(
            "RuleBreach",
            "A server on which a rule is broken. `machines`: some of the machines that break it. `count`: the number of all of them.",
            [Property("server", .text), Property("machines", .list(.text)), Property("count", .integer)]),
        OpenAPIObject(
            "Rule", "Keeps virtual machines together (affinity) or apart (anti-affinity).",
            [
                Property("name", .text), Property("id", .integer), Property("kind", .form(.ruleKind)),
                Property("strength", .form(.ruleStrength)), Property("machines", .list(.text)),
                Property("tags", .list(.form(.tagSelector))), .optional("members", .list(.named("RuleMember"))),
                Property("broken", .list(.named("RuleBreach"))),
            ]),
        OpenAPIObject("RuleList", "All rules, ordered by name.", [Property("rules", .list(.named("Rule"))), next]),
        OpenAPIObject(
            "CreateRule", "A new rule. It needs at least two machines or one tag. `strength` defaults to `hard`.",
            [
                Property("name", .form(.ruleName)), Property("kind", .form(.ruleKind)), .optional("strength", .form(.ruleStrength)),
                .optional("machines", .items(.form(.machineName), 0...PoolLimits.machinesPerRule)),
                .optional("tags", .items(.form(.tagSelector), 0...PoolLimits.tagsPerRule)),
            ], leastElements: [("machines", 2), ("tags", 1)]),
        OpenAPIObject(
            "ChangeRule", "A change of a rule. Absent values stay unchanged.",
            [
                .optional("strength", .form(.ruleStrength)), .optional("addMachines", changedMachines),
                .optional("removeMachines", changedMachines), .optional("addTags", changedTags), .optional("removeTags", changedTags),
            ]),
        OpenAPIObject(
            "Explain", "A virtual machine that does not exist yet. `without`: servers that are assumed to be gone.",
            [
                Property("configuration", .form(.configuration)), .optional("preferredServers", preferredServers),
                .optional("name", .form(.newMachineName)),
                .optional("tags", .items(.form(.tagSelector), 0...APILimits.explainedTags)),
                .optional("memoryMiB", .whole(1...PoolLimits.memoryMebibytes)),
                .optional("virtualCPUs", .whole(1...PoolLimits.virtualCPUs)), .optional("without", preferredServers),
            ]),
    ]

    private static let joinObjects = [
        OpenAPIObject(
            "CreateToken", "A new join token. Defaults: both roles, and 10,800 seconds (3 hours).",
            [.optional("roles", .items(.form(.role), 1...2)), .optional("ttlSeconds", .whole(60...2_592_000))]),
        OpenAPIObject(
            "TokenCreated", "A new join token. `token` is a secret.",
            [Property("id", .integer), Property("token", .text), Property("roles", .list(.form(.role))), Property("expiresAt", .time)]),
        OpenAPIObject(
            "Token", "A join token without its secret.",
            [
                Property("id", .integer), Property("roles", .list(.form(.role))), Property("expiresAt", .time),
                Property("status", .form(.tokenStatus)), .optional("usedBy", .text), Property("createdBy", .form(.principal)),
            ]),
        OpenAPIObject("TokenList", "All join tokens, ordered by number.", [Property("tokens", .list(.named("Token"))), next]),
        OpenAPIObject(
            "JoinRequest", "The request of a server to join the pool. `ovm pool join` creates it.",
            [
                Property("pool", .form(.uuid)), Property("tokenID", .whole(1...Int.max)), Property("secret", .form(.secret)),
                Property("name", .form(.serverName)), Property("peerAddress", .form(.address)),
                Property("apiAddress", .form(.address)), Property("storage", .form(.uuid)), Property("signingRequest", .text),
                Property("signingRequestCode", .form(.secret)),
                Property("time", .time), Property("hypervisor", .form(.word("simulated", "xen"))), .optional("hardware", .form(.uuid)),
                .optional("processor", .named("Processor")),
            ]),
        OpenAPIObject(
            "Member", "A member of the pool. `key`: SHA-256 of its public key, in hexadecimal.",
            [
                Property("id", .integer), Property("name", .text), Property("peerAddress", .text), Property("apiAddress", .text),
                Property("key", .text),
            ]),
        OpenAPIObject(
            "JoinAnswer", "The answer to a join. It contains the authority's private key, a secret.",
            [
                Property("pool", .text), Property("poolName", .text), Property("serverID", .integer), Property("certificate", .text),
                Property("authorityCertificate", .text), Property("authorityKey", .text), Property("roles", .list(.form(.role))),
                Property("members", .list(.named("Member"))), .optional("warnings", .list(.text)), .optional("generation", .integer),
            ]),
        OpenAPIObject(
            "JoinChecked", "The answer to a join with dryRun: the join would succeed.",
            [
                Property("pool", .text), Property("poolName", .text), Property("roles", .list(.form(.role))),
                Property("clockDifferenceMilliseconds", .integer),
                Property("members", .list(.named("Member"))), .optional("warnings", .list(.text)),
            ]),
    ]

    private static let historyObjects = [
        OpenAPIObject(
            "PoolState", "One page of the pool's state at an index of its log.",
            [
                Property("index", .integer), Property("time", .time), .optional("firstIndex", .integer), Property("pool", .named("Pool")),
                Property("servers", .list(.named("Server"))), Property("machines", .list(.named("Machine"))),
                Property("rules", .list(.named("Rule"))), Property("tags", .list(.named("MachineTag"))),
                Property("tagCount", .integer), Property("ruleCount", .integer), .optional("goneMachines", .list(.integer)), next,
            ]),
        OpenAPIObject(
            "MachineTag", "A tag and its virtual machine.",
            [Property("machine", .text), Property("key", .text), Property("value", .text)]),
        OpenAPIObject(
            "PoolDiff", "The changes between two indexes of the log.",
            [
                Property("from", .integer), Property("to", .integer), Property("fromTime", .time), Property("toTime", .time),
                Property("firstIndex", .integer), Property("objectCount", .integer), Property("objects", .list(.named("ObjectDiff"))),
            ]),
        OpenAPIObject(
            "ObjectDiff", "An object that was added, removed or changed.",
            [
                Property("kind", .form(.changedObject)), Property("name", .text), Property("change", .form(.objectChange)),
                Property("fields", .list(.named("FieldDiff"))),
                Property("entryCount", .integer), Property("entries", .list(.named("ChangeEntry"))),
            ]),
        OpenAPIObject(
            "FieldDiff", "A field before and after a change.",
            [Property("name", .text), .optional("before", .text), .optional("after", .text)]),
        OpenAPIObject(
            "ChangeEntry", "A log entry that changed an object, with its originator, time and reason.",
            [
                Property("index", .integer), Property("time", .time), Property("principal", .form(.principal)),
                .optional("reason", .text), .optional("kind", .form(.eventKind)), .optional("message", .text),
            ]),
    ]

    private static let otherObjects = [
        OpenAPIObject(
            "Task", "An operation that continues after its request is answered.",
            [
                Property("id", .integer), Property("kind", .form(.taskKind)), Property("target", .text),
                Property("principal", .form(.principal)), Property("status", .form(.taskStatus)),
                .optional("cause", .text), Property("startedAt", .time), .optional("endedAt", .time),
                .optional("progress", .named("TaskProgress")),
            ]),
        OpenAPIObject(
            "TaskProgress", "The progress of a task in its last report. `permille`: the completed part of the phase, 0 to 1,000.",
            [Property("phase", .text), .optional("permille", .integer), Property("asOf", .time)]),
        OpenAPIObject("TaskList", "The newest tasks, oldest first.", [Property("tasks", .list(.named("Task"))), next]),
        OpenAPIObject("TaskBegun", "A new task.", [Property("task", .named("Task"))]),
        OpenAPIObject(
            "Event", "An event. `ordinal` counts the events with the same index, from 0.",
            [
                Property("index", .integer), Property("ordinal", .integer), Property("time", .time), Property("kind", .form(.eventKind)),
                Property("target", .form(.eventTarget)), Property("principal", .form(.principal)), .optional("reason", .text),
                Property("message", .text),
            ]),
        OpenAPIObject(
            "EventList",
            """
            Events after an index. Send `through` as `since` to get the following events. \
            `tagsMissingThrough`: changes of tags up to this index are missing, because the pool no longer stores them.
            """,
            [Property("events", .list(.named("Event"))), Property("through", .integer), .optional("tagsMissingThrough", .integer)]),
    ]
}
