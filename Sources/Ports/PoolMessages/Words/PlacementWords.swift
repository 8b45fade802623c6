import PoolModel

/// The words of the messages about the choice of a server.
enum PlacementWords {
    static let all: [Message: String] = [
        .aboveMaximumMemory: """
        Virtual machine {vm} cannot grow to {wanted} while it runs, because it was started with a maximum of {limit} (`maxmem`). => Save \
        the change for the next start[ (add --at-next-start)], or stop the machine[ (`ovm vm stop {vm}`)] and repeat it.{@vm-stop {vm}}
        """,
        .aboveMaximumProcessors: """
        Virtual machine {vm} cannot grow to {wanted} virtual CPUs while it runs, because it was started with a maximum of {limit} \
        (`maxvcpus`). => Save the change for the next start[ (add --at-next-start)], or stop the machine[ (`ovm vm stop {vm}`)] and \
        repeat it.{@vm-stop {vm}}
        """,
        .addCompatibleServer: """
        => Add a server that has compatible CPUs. Or discard the machine's saved memory with a forced stop[ (`ovm vm stop {vm} --force`)], \
        then start the machine.{@vm-force-stop {vm}}
        """,
        .addLocalStorage: "=> Add local storage to server {server}, or use smaller disks.",
        .addServer: """
        => Add another server to the pool. [To create a join token for the new server, run `ovm pool token create`.]{@pool-token-create}
        """,
        .addServerForType: """
        => Add a server that can run {type} domains{editable?, or change the `type` in the vm.cfg[: `ovm vm edit {vm}`]{@vm-edit {vm}}}.
        """,
        .addServerWithRole: """
        => The pool needs a server with the role `vm`. [To add a new server with that role, first create a join token: `ovm pool token \
        create`.]{@pool-token-create}
        """,
        .addSharedFolder: """
        => If several servers share the folder {folder}, make it a repository[: `ovm storage create {folder:shell}`].{@storage-add {folder}}
        """,
        .alsoClearPreferredServers: """
        => {remedy} You can also clear the list of preferred servers, so that the pool may use any server[: `ovm vm set {vm} --preferred \
        ""`].{@vm-set {vm}}
        """,
        .askManagerAboutRule: "=> Ask someone with the role `manager` to find the rule[ (`ovm rule ls`)] and change it.{@rule-ls}",
        .autostartOff: "Automatic start is now turned off.",
        .autostartOn: "It now starts automatically (start order {order}{seconds?, start delay {seconds} s}).",
        .betterServerSkipped:
            "The pool skipped server {server}. Either {server} is busy starting other machines, or an earlier attempt there failed",
        .cannotReadSavedState: "cannot read the machine's saved memory, which is on the local disk of server {server}",
        .choiceBreaksRule: "Choosing {server} breaks {breach}",
        .choiceExplained: "{reason}{flaws?. {flaws:clauses}}",
        .chooseAnotherDisk: "=> Choose another disk for {vm}, or ask an administrator to find the other machine and free the disk.",
        .chooseAnotherServer: "=> Choose another server, for example {server}.",
        .clearPreferredServers: """
        => Clear the list of preferred servers, so that the pool may use any server[: `ovm vm set {vm} --preferred ""`].{@vm-set {vm}}
        """,
        .createBridge:
            """
        => Provide the network {bridge} on server {server}[ (see `ovm network show {bridge:shell}`)]{editable?, or choose another network[: \
        `ovm vm edit {vm}`]{@vm-edit {vm}}}.
        """,
        .detachOrStopHolder: """
        => Either detach the disk from {holder}[ (`ovm vm disk detach`)], or stop {holder}[ (`ovm vm stop {holder}`)]. If the guests share \
        a cluster file system on this disk, set the disk's access mode to `w!` in both vm.cfg files.{@vm-disk-detach}
        """,
        .diskHolder: """
        {suspended?{vm?the suspended virtual machine {vm}|a suspended virtual machine} still|{vm?virtual machine {vm}|another virtual \
        machine}} uses that disk
        """,
        .diskIsAmbiguous: "cannot safely use {path}, because the pool does not know whether this path is the same disk on every server",
        .diskIsElsewhere: "cannot use {path}, because the pool treats it as a local disk of server {server}",
        .diskIsInUse: "cannot open {path}, because {holder}",
        .diskNotShared: "cannot use the disk {path}, which is not on storage shared with the machine's current server ({server})",
        .diskOutsideStorage: "cannot use {path}, because that path is outside the server's mounted storage folders",
        .endMaintenance: """
        => An account with the role `manager` can take {server} out of maintenance[: `ovm server maintenance off \
        {server}`].{@server-maintenance-off {server}}
        """,
        .equallyFree: "No other suitable server has more free resources ({figures})",
        .fitsRulesBest: "That server fits the placement rules best",
        .freeMemory: """
        => Stop other virtual machines on server {server}{suspended?|, or give {vm} less memory[: `ovm vm set {vm} --memory SIZE`]{@vm-set \
        {vm}}}.
        """,
        .freeNetwork: """
        => Stop other virtual machines on server {server}{editable?, or lower the `rate` of the network interfaces[: `ovm vm edit \
        {vm}`]{@vm-edit {vm}}}.
        """,
        .freeProcessors: """
        => Stop other virtual machines on server {server}{suspended?|, or give {vm} fewer CPUs[: `ovm vm set {vm} --vcpus COUNT`]{@vm-set \
        {vm}}}.
        """,
        .freeShare: "{server} {percent} % free",
        .furtherServersRefuse: "Server {server}{others? and the remaining servers} cannot take the machine either.",
        .hasOlderXen: "has Xen {version}, which is older than Xen {sourceVersion} on server {server}",
        .hasOtherVendor: "has {vendor} CPUs, but the guest has been running on another vendor's CPUs (server {server})",
        .hasStoppedAgent: "is unavailable, because its agent is stopped",
        .hostsMachine: "already hosts the machine",
        .hostsOpponent: """
        hosts {vm}{others? and {others} other machine{others>1?s}}, which must stay apart from this virtual machine {rule?(rule \
        "{rule}")|(placement rule)}
        """,
        .isBeingCopied: "is being copied",
        .isBeingDeleted: "is being deleted",
        .isForbiddenByRule: "is not allowed for this virtual machine, because of an {kind} rule{rule? (\"{rule}\")}",
        .isInErrorState: "is in an error state",
        .isInMaintenance: "is in maintenance",
        .isJoining: "is still joining the pool",
        .isLeftOut: "is ignored, as you requested",
        .isNotPreferred: "is not a preferred server of this virtual machine",
        .isUnfinished: "is still being created",
        .isUnreachable: "is unreachable",
        .lacksBridge: "lacks the network {bridge}",
        .lacksDomainType: "cannot run {type} domains",
        .lacksLocalStorage: "has {free} of local storage free, but the machine needs {needed}",
        .lacksMemory: "has {free} of memory free, but the machine needs {needed}",
        .lacksMemoryWithOverhead: "has {free} of memory free, but the machine needs {memory}, and Xen needs {overhead} more for it",
        .lacksMount: "has not mounted the shared storage {path}",
        .lacksNetwork: "has {free} free on bridge {bridge}, but the machine needs {needed}",
        .lacksPartner: """
        is not allowed, because the virtual machine must stay together with {vm}{others? and {others} other machine{others>1?s}|{server? \
        on server {server}}} {rule?(rule "{rule}")|(placement rule)}
        """,
        .lacksProcessorFeatures: "lacks CPU features that the machine may need ({features}{rest? and {rest} more})",
        .lacksProcessors: "has room for {free} virtual CPUs, but the machine needs {needed}",
        .lacksRepository: "does not see the repository \"{repository}\", which contains {path}",
        .lacksRole: "does not have the role `vm`",
        .lacksSavedStateStorage: "does not have the shared storage {path}, which holds the saved memory",
        .machineAlreadyRuns: "Virtual machine {vm} already runs on server {server}.",
        .machineIsPinned: """
        The machine is pinned to its preferred {servers>1?servers|server} {rest?{servers} and {rest} more|{servers:and}}.{refusals:facts}\
        {others? Removing the pin would not be enough.{others:facts}} => {advice:advice}{others?{further?{further:advice} Then \
        clear the preferred servers of {vm}[: `ovm vm set {vm} --preferred ""`].}| Another server can take {vm} if you clear its preferred \
        servers[: `ovm vm set {vm} --preferred ""`].{@vm-set {vm}}}
        """,
        .makeRuleSoft: "=> [To allow an exception, make the rule soft: `ovm rule set {rule} --soft`.]{@rule-set {rule}}",
        .makeSmaller: """
        => Make the virtual machine smaller[: `ovm vm set {vm}{mebibytes? --memory {mebibytes}M}{virtualCPUs? --vcpus \
        {virtualCPUs}}`].{@vm-set {vm}}
        """,
        .memoryLossNeedsForce: """
        Virtual machine {vm} was not changed, because losing more than half of its memory (from {present} to {memory}) could crash it. => \
        If you accept this risk, [add `--force`: `ovm vm set {vm} --memory {mebibytes}M --force`|force the change].{@vm-set {vm}}
        """,
        .memoryTooSmallForGuest:
            "Virtual machine {vm} is running, and its guest would crash with only {memory} of memory. => Choose at least {limit} MiB.",
        .mostFree: "That server has the most free resources ({figures})",
        .mountOrImportDisk: """
        => Check that the disk's storage is mounted. If the file is not on the pool's storage, import it with [`ovm disk \
        import`|“Upload”], and attach the new disk in place of the old one.{@disk-import}
        """,
        .mountRepository: """
        => Mount or connect the repository's storage. [`ovm storage show {repository}` lists the servers that see the \
        repository.]{@storage-show {repository}}
        """,
        .mountRoot: """
        => Mount {path}, or wait until that storage responds. The pool will then start the machine automatically. To cancel that automatic \
        start[, run `ovm vm stop {vm}`|, choose “Stop”].{@vm-stop {vm}}
        """,
        .noMemoryForResize: """
        Server {server} has no room for this change. => Its virtual machines would need {needed} of memory, but the limit is {limit}. \
        Choose less memory, or stop another virtual machine on that server.
        """,
        .noProcessorsForResize: """
        Server {server} has no room for this change. => Its virtual machines would need {needed} virtual CPUs, but the limit is {limit}. \
        Choose fewer CPUs, or stop another virtual machine on that server.
        """,
        .noServerFits: "No server can {operation:placement} virtual machine {vm}. {reasons?{reasons} }=> {remedy}",
        .noServerInService: "No server that runs virtual machines is in service.",
        .noServerNow: """
        {reasons?{reasons:facts}|No server can take the virtual machine now.} => {reasons:advice}[ `ovm vm explain {vm}` shows all \
        servers.]{@vm-explain {vm}}
        """,
        .onlySuitableServer: "No other server is suitable",
        .othersStartFirst: "The pool is starting other virtual machines first, and will start this one afterwards.",
        .preferServerWithCopy: """
        => {sharing} If another server has a copy of the disk, make that server the machine's only preferred server[: `ovm vm set {vm} \
        --preferred SERVER`].{@vm-set {vm}}
        """,
        .reachSavedState: """
        => {root?Mount {root} on a running server|Bring server {server} back into service}. Or discard the machine's saved memory with a \
        forced stop[ (`ovm vm stop {vm} --force`)], then start the machine.{@vm-force-stop {vm}}
        """,
        .replaceDeletedDisk: """
        => Use another disk for the virtual machine.[ For details, run `ovm disk show {volume}`.]{@disk-show {volume}}
        """,
        .replaceFailedDisk: "=> Use another disk for the virtual machine. [`ovm disk show {volume}` shows the error.]{@disk-show {volume}}",
        .restartInsteadOfMigration: """
        => Instead of migrating the machine, stop it[ (`ovm vm stop {vm}`)] and start it again[ (`ovm vm start {vm}`)]. The pool then \
        chooses a server again.{@vm-stop {vm}}
        """,
        .resumeAndStopHolder: "=> To free the disk, resume {holder}[ (`ovm vm resume {holder}`)], and then stop it.{@vm-resume {holder}}",
        .alreadyRunsUnmanaged: "The virtual machine already runs outside the pool's control, as domain {domain} on server {server}.",
        .seesUnmanagedInstance: """
        cannot start the virtual machine, because another instance of it is running outside the pool's control (domain {domain} on server \
        {server})
        """,
        .serversBusyStarting: """
        Virtual machine {vm} must wait, because all suitable servers are busy starting other machines. => The pool will try again in a \
        moment.
        """,
        .serversInServiceRefuse: """
        No server in service can take the machine.{refusals:facts}{rest? {rest} more {rest>1?servers refuse|server refuses} it too.} \
        => {advice:advice}
        """,
        .shareDisksFirst: """
        => To migrate {vm}, first replace its local disks with copies in a shared repository. [`ovm storage ls` lists the \
        repositories.]{@storage-ls}
        """,
        .shutDownInstance:
            "=> On server {server}, {vm} is running outside the pool's control. Run `xl shutdown {domain}` there, then try again.",
        .shutdownTimeoutOutOfRange: "The shutdown timeout is out of range. => Choose 1 second to 1 day, or [use `--force`|force the stop].",
        .softRule: "{rule?the soft rule \"{rule}\"|a soft placement rule}",
        .softRuleKeepsApart: """
        {rule?the soft rule "{rule}"|a soft placement rule}. That rule says that this machine should not share a server with {vm}{others? \
        and {others} other machine{others>1?s}}
        """,
        .softRuleKeepsTogether: """
        {rule?the soft rule "{rule}"|a soft placement rule}. That rule says that this machine should run on the same server as \
        {vm}{others? and {others} other machine{others>1?s}|{server?, which is on {server}}}
        """,
        .startAgent: "=> Start the agent on server {server}: `systemctl start ovm-agent`.",
        .startDelayOutOfRange: "The start delay is out of range. => Choose 0 to {limit} whole seconds.",
        .startOrderOutOfRange:
            "The start order must be from 0 (first) to 9, but the request has {order}. => Choose an order in this range.",
        .startWillBeRetried: "The pool will retry the start. The last attempt, on {server}, ended with this error: \"{cause}\"",
        .startsInAMoment: "The pool will start the virtual machine in a moment.",
        .startsWhenVolumeReady: """
        The virtual machine will start when its {kind:noun} "{volume}" is ready. => [`ovm task watch {task}` shows the \
        progress.]{@task-watch {task}}
        """,
        .tieToServer: """
        => {sharing} If only one server has the disk, tie the machine to that server: [run `ovm vm set {vm} --preferred SERVER`|make that \
        server the only preferred server].{@vm-set {vm}}
        """,
        .tooLargeForServers: """
        The virtual machine needs {memory} of memory and {virtualCPUs} virtual CPUs. {full?No server has more than|The best available \
        server has room for only} {free} and {freeCPUs} virtual CPUs.
        """,
        .tooLargeToStart: """
        {cause} => [Use `{mebibytes?--memory {mebibytes}M{virtualCPUs? }}{virtualCPUs?--vcpus {virtualCPUs}}`, or omit `--start` to create \
        {vm} without starting it|Choose {mebibytes?less memory{virtualCPUs? and }}{virtualCPUs?fewer virtual CPUs}].
        """,
        .tooManyProcessorsForServers:
            "The virtual machine needs {virtualCPUs} virtual CPUs, but no suitable server has room for more than {free}.",
        .tooMuchMemoryForCapacity: "The virtual machine needs {memory} of memory, but no suitable server has room for more than {free}.",
        .tooMuchMemoryForServers:
            "The virtual machine needs {memory} of memory, but the largest server has only {capacity} for virtual machines.",
        .upgradeXen: """
        => Upgrade Xen on a server that can reach the image. Or discard the machine's saved memory with a forced stop[ (`ovm vm stop {vm} \
        --force`)], then start the machine.{@vm-force-stop {vm}}
        """,
        .useStableSANPath: """
        => If the disk is on a SAN, connect each server to it. Then find the disk's stable path [with `ovm server show SERVER`|on \
        the page of a server], and use that path in the vm.cfg.{@server-show}
        """,
        .volumeIsDefective: "cannot use the disk or ISO file \"{volume}\", which {defect}",
        .volumeOfMachineDeleted: "The virtual machine cannot start, because its {kind:noun} \"{volume}\" is being deleted.",
        .volumeOfMachineFailed: "{kind:noun:capital} \"{volume}\" of the virtual machine could not be created. {cause}",
        .waitForCopy: "=> Wait until the copy is complete[: `ovm task watch {task}`].{@task-watch {task}}",
        .waitForDisk: "=> Wait until the disk is ready[: `ovm task watch {task}`].{@task-watch {task}}",
        .waitForJoin: "=> Try again when server {server} has joined. [`ovm server ls` shows its status.]{@server-ls}",
        .waitForServer: "=> Try again when server {server} is back. [`ovm server ls` shows its status.]{@server-ls}",
        .waitingAfterRecovery: """
        The pool was recovered without server {server}, so it does not know which virtual machines run there. It starts none by itself \
        until all such servers are declared dead. => Switch {server} off. Then [run `ovm server declare-dead {server}`|choose \
        “Declare dead”].{@server-declare-dead {server}}
        """,
        .waitingForServers: """
        {count>1?{count} servers, including {server}, are|Server {server} is} not connected to the pool yet. The pool waits a short time \
        for missing servers before it starts this machine.
        """,
        .waitingForTurn: "This machine is waiting for its turn. The pool is still trying to start the machines with start order {order}.",
        .wasDeclaredDead: "was declared dead",
    ]
}
