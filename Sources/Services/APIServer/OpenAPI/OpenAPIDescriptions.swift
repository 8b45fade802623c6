import AgentPorts
import PoolModel
import PoolStateMachine

extension OpenAPIDocument {
    /// The description of each operation by its identifier: effects, rights and limits.
    static let descriptions: [String: String] = openDescriptions.merging(machineDescriptions) { $1 }.merging(otherDescriptions) { $1 }
        .merging(accountDescriptions) { $1 }
        .merging(signOnDescriptions) { $1 }
        .merging(storageDescriptions) { $1 }
        .merging(liveDescriptions) { $1 }

    private static let openDescriptions = [
        "health": "Returns 200 as long as the process responds. If it does not respond, restart the agent.",
        "readiness": """
        For load balancers. Returns 200 if this server knows a Server Pool Master and is up to date. Otherwise it returns 503 with the \
        cause. It also returns 503 as soon as the agent begins to stop. No credential is needed.
        """,
        "description": "This OpenAPI document. No credential is needed. Frequent requests get 429.",
        "metrics": """
        Consensus, storage, requests, servers and virtual machines, as this server knows them. The master is not asked. An account that \
        does not see the whole pool gets only the metrics of its virtual machines.
        """,
        "showMaster": "The name and query address of the Server Pool Master, its term, and the server that answers.",
        "showPool": """
        The name, the settings, the numbers of servers and virtual machines, and the free resources of all servers that accept starts.
        """,
        "showSettings": """
        `voterLimit` is the maximum number of servers that vote in the election of the master. An unreachable voter is replaced after \
        `voterReplacementSeconds`. Users may use the files in `allowedDiskPaths` as disks. To change the settings only if nobody else has \
        changed them, send the `ETag`, or `changedAt` in quotes, as `If-Match`.
        """,
        "changeSettings": """
        For administrators. Applies all given values or none. Running machines are not affected: a new overcommit ratio applies from the \
        next start. With a lower `voterLimit`, servers that are down lose their vote first. `allowDiskPaths` allows users to use these devices, \
        and the files in these folders, as disks. `disallowDiskPaths` ends this for new disks, and accepts only paths from `allowedDiskPaths`. Both \
        are lists of absolute paths. Send `correctTime` if a wrong clock has moved the pool's time into the future. The pool then takes \
        the time from the clocks of a majority of the voting servers. Tokens and accounts from the wrong time expire as if they were \
        created now.
        """,
        "showAuthority": """
        Use this certificate for `curl --cacert` and browsers. Servers and `ovm` identify each other by their keys and do not need it.
        """,
        "showCertificate": """
        A server shows this certificate to clients that ask for one of its names (SNI). All other clients get the server's own certificate.
        """,
        "setCertificate": """
        For administrators. New connections get the certificate at once. The status of the pool warns 14 days before it expires.
        """,
        "removeCertificate": """
        For administrators. All clients then get the server's own certificate, which the pool's authority has issued.
        """,
        "rotateAuthority": """
        For administrators. The pool replaces the authority within seconds; until then `isBeingReplaced` is true. The pool also replaces \
        the authority after a server was removed. Connections stay open. Unused join tokens become invalid.
        """,
        "showPoolState": """
        The current state, or the state at the index `at`. The answering server keeps former states back to `firstIndex`. An older index \
        gets 410 with the first available index, and an index beyond the end of the log gets 404. All pages show the same index: send \
        `next` as `after`. With `base`, the pages have only the virtual machines that differ from that state, and their tags. \
        `goneMachines` then has the ids of the machines that only that state has. Send `base` with each page.
        """,
        "showPoolDiff": """
        For each object: its fields before and after, and the log entries that changed it, with their time, originator and reason. Lists \
        at most \(APILimits.objectsOfDiff) objects and \(APILimits.entriesOfDiff) entries of each. `objectCount` and `entryCount` count \
        all of them.
        """,
        "listServers": "Ordered by name, with the capacity and the free resources of each server.",
        "showServer": """
        Includes the virtual machines on this server. `blockedReason` of a machine says why no other server could run it now. Check this before \
        you shut the server down.
        """,
        "removeServer": """
        For administrators. Refused while virtual machines are placed on the server, or while its last report lists unmanaged domains of \
        the pool's virtual machines. The server's certificate becomes invalid immediately.
        """,
        "beginMaintenance": """
        For administrators. No virtual machine is started on the server. Machines that run there continue to run, and are listed in \
        `machines`. If the server is already in maintenance, nothing changes.
        """,
        "endMaintenance": "For administrators. The server accepts starts again. If it is not in maintenance, nothing changes.",
        "declareServerDead": """
        For administrators. Send this only if somebody has seen that the server is off. If the server still runs, its virtual machines can \
        run twice, which destroys their disks. Refused while the server reports to the pool, or if `session` is no longer its last \
        session. All its virtual machines become `PoweredOff`, or `Suspended` if their memory is in a saved state. The pool starts the ones \
        that were running, unless their `autostart` is off. The server can return after a reboot, or be removed. If the server was \
        declared dead already, nothing changes.
        """,
    ]

    private static let machineDescriptions = [
        "listMachines": """
        Ordered by name, without their vm.cfg. A machine must match all given values of `name`, `tag`, `status` and `server`. The command \
        line selects machines by the same patterns and tags.
        """,
        "createMachine": """
        Accepts the vm.cfg in the syntax of xm and of xl. An error in it gets 422 with its line and column. `warnings` lists settings that \
        are not fully supported, and disks and MAC addresses that another virtual machine also has. The new machine is `PoweredOff`, \
        unless `start` is true. Only administrators can use settings that give access to a server. The disks of all others must be volumes \
        that they may use, or files in the pool's `allowedDiskPaths`. Otherwise the request is refused with `administrator-needed`, and the \
        problem names the settings. Without `configuration`, the server writes the vm.cfg. The new machine can then have copies of a \
        template's disks, new empty disks, and an ISO file to install from. `task` creates these disks. With `start`, the machine starts \
        as soon as they are ready.
        """,
        "showMachine": """
        Includes the vm.cfg, the server, and the `operations` that the current status allows. `unmanagedDomains` lists unmanaged domains of the \
        machine. If the machine should run but does not, `blockedReason` says why.
        """,
        "changeMachine": """
        Memory and virtual CPUs of a running machine can grow up to `maximumMemoryMiB` and `maximumVirtualCPUs`, if its server has enough \
        free resources. This starts a task. Without `force`, the machine cannot lose more than half of its memory. Preferred servers apply \
        from the next start; an empty list means all servers. With `autostart` off, the pool does not restart the machine after its server \
        was off.
        """,
        "attachDisk": """
        If the machine is powered off, only its vm.cfg changes. If it runs, its server attaches the disk, and then the vm.cfg changes. A \
        disk that the server cannot access is refused. The pool writes the vm.cfg again, in its own format. Users may attach only raw \
        disks in the pool's `allowedDiskPaths`.
        """,
        "detachDisk": """
        The guest is asked to release the disk. If it does not release the disk within 10 seconds, the task fails. With `force`, the disk \
        is then removed, and the guest loses data that it has not written yet.
        """,
        "insertMedium": "On a running machine, this needs hardware virtualization (HVM).",
        "ejectMedium": "The empty drive stays. On a running machine, this needs hardware virtualization (HVM).",
        "attachInterface": """
        Works like attaching a disk. The server must have the bridge, with enough free bandwidth for `rate`. Without a MAC address, the \
        machine gets a permanent one from Xen's range.
        """,
        "detachInterface": """
        Give the MAC address of the interface, or its position in the list of interfaces, counted from 0. If the guest does not release \
        the interface within 10 seconds, it is removed. With `force`, the guest is not asked.
        """,
        "deleteMachine": """
        The machine must be `PoweredOff`, or in `Error` and on no server. With `disks`, its disks are deleted too, except those that \
        another virtual machine or a template uses. This starts a task: the answer is 202, and `Location` is the path of the task.
        """,
        "startMachine": """
        Chooses the server by free resources, rules and preferred servers; `explain` shows the choice in advance. Two running machines can \
        use the same disk only if both only read it, or if both share it (`r!` or `w!`). A machine with a local disk starts only on the \
        server that has the disk. If no server can start the machine, the problem lists the reason of each server. The task is done when \
        the domain runs.
        """,
        "stopMachine": """
        Asks the guest to shut down, and waits without a time limit. With `timeoutSeconds`, the domain is destroyed after that time. With \
        only `force`, the domain is destroyed immediately.
        """,
        "rebootMachine": "Stops the machine with the same options as `stop`, then starts it again on the same server.",
        "pauseMachine": "The virtual CPUs stop, and the memory stays allocated. Only a running machine can be paused.",
        "unpauseMachine": "Only a paused machine can be unpaused.",
        "suspendMachine": """
        Only a running machine can be suspended. The saved state is written to a shared storage root of its server, if one has enough space. \
        Otherwise it is written to the server's own disk, and only that server can resume the machine. `suspendsTo` of the machine shows \
        the location in advance.
        """,
        "resumeMachine": """
        Chooses the best of the servers that can read the saved state, as a start does. A saved state is used only once: if the server fails during \
        the resume, the next start is a cold start. A forced stop deletes the saved state.
        """,
        "migrateMachine": """
        Migrates to the given server, or to the best one; `migration` shows the choice in advance. The memory is sent over the agents' own \
        connection. The machine never runs twice: the pool decides when the target takes over. Until then the task can be cancelled. The \
        task is done when the machine runs on the target.
        """,
        "checkMigration": """
        Each server has a score, or the reason why it cannot take the machine: CPUs, Xen version, storage that is not shared, bridges, \
        memory or rules. Nothing is changed. If `isLive` is false, the guest is suspended during the whole migration.
        """,
        "openConsole": """
        For users and administrators. An event records who opens the console. Send `Upgrade: websocket`; other requests get 426. The \
        answering server gets the console from the machine's server. Several clients can open the same console at the same time, and all \
        of them can type. The close frame says why the connection ended.
        """,
        "openDisplay": """
        Works like the text console, with the data of the machine's VNC server. If the vm.cfg sets a VNC password, the viewer asks for \
        it.
        """,
        "showConsoleLog": """
        For users and administrators. An event records who reads the log. Without a Server Pool Master, only the audit log of the \
        answering server records this. The log stays on the server after the machine has ended or crashed, until the machine is deleted. \
        Returns the last \(ConsoleLimits.logBytes) bytes as text; invalid UTF-8 is replaced. The text comes from the guest and can contain \
        control characters.
        """,
        "resetMachineStatus": """
        Changes `Error` to `PoweredOff` if nothing of the machine is left on any server. Without an error, nothing changes.
        """,
        "lockMachine": """
        A locked machine can be started, unpaused, resumed and migrated, and its tags can change. Every other operation and every other \
        change gets 409 until the machine is unlocked. If the machine is locked already, nothing changes.
        """,
        "unlockMachine": "If the machine is not locked, nothing changes.",
        "explainMachine": """
        Each server has a score, or the reason why it is refused. The first server is `chosen`. Nothing is changed. Send `memoryMiB`, \
        `virtualCPUs` or `without` to test other conditions.
        """,
        "explainConfiguration": """
        Works like `explain` of an existing machine, for a vm.cfg text. Send the tags of the new machine too, since rules can select \
        machines by tag.
        """,
        "listTags": "Ordered by key. `prefix` selects keys that begin with it, such as `owner/`.",
        "showTag": "The value is text of at most \(APILimits.tagValueBytes) bytes.",
        "putTag": """
        The body is the value, a JSON string of at most \(APILimits.tagValueBytes) bytes. The members of rules that select by this tag \
        change immediately.
        """,
        "deleteTag": "The members of rules that select by this tag change immediately. Running machines are not moved.",
    ]

    private static let otherDescriptions = [
        "listRules": """
        Ordered by name. `broken` lists the servers on which running machines break a rule. Rules apply to starts and move no running \
        machine.
        """,
        "createRule": """
        Affinity keeps virtual machines on the same server, anti-affinity on different servers. A hard rule prevents a start that would \
        break it. A soft rule only influences the choice of the server. A hard rule that contradicts another hard rule is refused.
        """,
        "showRule": "With its members: the virtual machines that it names and those that have its tags.",
        "changeRule": """
        Adds and removes single members, so that two clients do not undo each other's changes. A hard rule that would contradict another \
        hard rule is refused. A change that only loosens a rule is always accepted.
        """,
        "deleteRule": "Running machines are not moved.",
        "listTokens": "Ordered by number. The pool does not store the secrets.",
        "createToken": """
        For administrators. The answer has the text for `ovm pool join`. One server can join with it, and gets these roles. The token \
        expires after `ttlSeconds` (default: 10,800, which is 3 hours). The text is a secret and is shown only once.
        """,
        "showToken": "Shows whether the token was used, and by which server.",
        "revokeToken": "For administrators. A server that has joined with the token stays in the pool.",
        "join": """
        No account is needed, only the token's secret. The answer has the authority's private key, because every member can admit new \
        servers. `ovm pool join` stores the key. The join is refused if the clocks differ by more than 30 seconds, if the token was \
        used, or if it is for another pool.
        """,
        "listEvents": """
        The pool keeps the newest \(PoolLimits.events) events, and \(PoolLimits.tagEvents) more of tags. If `since` is too old, the answer \
        is 410 with the first available index. If only events of tags are missing, the answer has `tagsMissingThrough`, and a stream has a \
        comment. `since` returns only events after that index: send `through` of the last answer. An event must match all given filters. A \
        stream without events sends a comment every \(APILimits.eventStreamPulse.components.seconds) seconds.
        """,
        "listTasks": "Ordered by number.",
        "showTask": """
        While the task is `waiting` or `running`, `cause` says why it waits, and `progress` has the last report of its server. Repeat the \
        request, or watch the events of its target.
        """,
        "cancelTask": """
        A task that is still `waiting` ends immediately. If a start is cancelled, its new domain is destroyed. A migration can be \
        cancelled until the target takes over. Any other running task cannot be cancelled.
        """,
    ]
}
