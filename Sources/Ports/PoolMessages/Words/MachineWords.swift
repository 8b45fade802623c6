import PoolModel

/// The words of the messages about virtual machines and their operations.
enum MachineWords {
    static let all: [Message: String] = [
        .addedToRules: "It was added to {rules:and}.",
        .addressInvalid: """
        No single interface can have the MAC address {address}. => Remove `mac=` from the interface. The pool then gives it a free \
        address.
        """,
        .addressNeedsAdministrator: """
        Only an administrator may choose a MAC address, such as {address}. => Remove `mac=` from the interface. The pool then gives it a \
        free address.
        """,
        .addressTaken: """
        Virtual machine {vm} already has the MAC address {address}. => Remove `mac=` from the interface. The pool then gives it a free \
        address.
        """,
        .addressUsedTwice:
            "Two interfaces have the MAC address {address}. => Remove `mac=` from the interface. The pool then gives it a free address.",
        .agentRestarted: "The agent of server {server} was restarted. The virtual machine kept running.",
        .alertOutsidePreferredServers: """
        {count>1?{count} machines run on servers that they do not prefer|A machine runs on a server that it does not prefer}: {vms}. => \
        Migrate {count>1?each|the} machine, or change its preferred servers.[ `ovm vm migrate {vm}` chooses a preferred server.]
        """,
        .assumedToRun: "Server {server} does not respond, so the pool assumes that the machine still runs there. {remedy}",
        .automaticStartHangs: """
        The automatic start on server {server} takes too long. The pool can choose another server only after this start has ended. => \
        Check Xen and the storage on {server}.
        """,
        .automaticStartWillRepeat: "{cause} The pool will automatically try to start the machine again.",
        .becauseDomainRemains: "its domain still exists on server {server} after an error",
        .becauseOfErrorWithDomain: "it {status:predicate}. Its domain still exists on server {server}",
        .becauseOfStatus: "it {status:predicate}",
        .becauseOfStatusOnServer: "it {status:predicate} on server {server}",
        .becauseOfUnknownStatus:
            "it {status:predicate}. Server {server} is {reachable?reachable, but has not reported the machine's status yet|unreachable}",
        .bridgeNameTooLong: "The name of a bridge is longer than {limit} bytes. => Use a shorter name.",
        .bridgeTooSlowForInterface:
            "Server {server} has {free} free on bridge {bridge}, but with the new interface the machine needs {needed}.",
        .busyWithDeviceChange: """
        Virtual machine {vm} is busy with a device change ({device}). => Wait until the current operation is done{task?[ (`ovm task watch \
        {task}`)]{@task-watch {task}}}, then {operation?{operation:afterwards}|change the machine's configuration}.
        """,
        .cancelledBeforeDelivery: "The task was cancelled before the server received it.",
        .carriedOutLater:
            "Server {server} is unreachable. The virtual machine will be {operation:participle} as soon as the server is back. {remedy}",
        .changeCannotBeSaved: """
        A change of the type of virtual machine {vm}, or one that does not fit its devices, cannot be saved. => Stop the machine[ (`ovm \
        vm stop {vm}`)], then repeat the change.{@vm-stop {vm}}
        """,
        .changeNeedsPowerOff: """
        Virtual machine {vm} is {status}, but this configuration change is possible only while the machine is powered off. => \
        {status=Suspended?Resume it[ (`ovm vm resume {vm}`)], then stop it{@vm-resume {vm}}|Stop it first}[: `ovm vm stop {vm}`].{@vm-stop \
        {vm}} Or save the change for the next start[: add --at-next-start].
        """,
        .changeSaved: "A change of virtual machine {vm} was saved for its next start.",
        .checkServerFirst: "=> Check the server first[: `ovm server show {server}`].{@server-show {server}}",
        .chooseAnotherBridge:
            "=> Choose another network. [`ovm server show {server}` lists those that the server has.]{@server-show {server}}",
        .chooseLowerRate: "=> Choose a lower rate for the interface.",
        .choosePathInStorage:
            "=> Choose a path inside a storage folder. [`ovm server show {server}` lists these folders.]{@server-show {server}}",
        .configurationChangedMeanwhile: """
        The configuration of virtual machine {vm} has changed since you read it. => Read the configuration again, then repeat your change.
        """,
        .configurationEdited: "Its vm.cfg was edited.",
        .configurationTooLong: "The configuration is longer than {limit} bytes. => Make it shorter.",
        .configurationsTooLarge: """
        The total size of all vm.cfg files in the pool would exceed the limit of {limit} MiB. => Shorten some files, or delete virtual \
        machines first.
        """,
        .configuredNameTooLong: "The name in the configuration is longer than {limit} bytes. => Make it shorter.",
        .consoleOfEndedDomain: """
        Virtual machine {vm} was stopped or restarted while its console was being opened. => Open the console again[: `ovm vm \
        {kind=display?vnc|console} {vm}`].{@vm-{kind=display?vnc|console} {vm}}
        """,
        .consoleOpened: """
        {kind=thumbnail?A thumbnail of the screen of virtual machine {vm} on server {server} was taken|The {kind:console} of virtual \
        machine {vm} on server {server} was opened}.
        """,
        .copyGaveWayToRestart: """
        The copy was given up, so that virtual machine {vm} can start again at once. => Delete what is left of the copy, and try again.
        """,
        .coreDumped: "The memory of virtual machine {vm} was dumped to {path} on server {server}.",
        .coreNotDumped: "The memory of virtual machine {vm} could not be dumped on server {server}. {cause}",
        .deletingSavedMemory: "The saved memory of the suspended virtual machine is being deleted.",
        .deletingSavedStateFile:
            "A suspend had saved the machine's memory to a file. Server {server} is deleting that file, because a stop was requested.",
        .destroyingSuspendedDomain: "The guest's memory was saved. The Xen domain is now being destroyed.",
        .deviceAttached: "{disk?Disk|Interface} {device} was attached.",
        .deviceChangeUnconfirmed:
            "The hypervisor did not confirm the device change, so the result is unknown. Check the devices in the guest.",
        .deviceDetached: "{disk?Disk|Interface} {device} was detached{forced? by force}.",
        .deviceHasNoRoom: """
        {change=insert-medium?The CD cannot be inserted into|The {change=attach-interface?interface|disk} cannot be attached to} virtual \
        machine {vm}. {cause} => {remedy}
        """,
        .deviceMakesConfigurationTooLong:
            "With this device, the vm.cfg would be longer than {limit} bytes. => Detach another device first.",
        .deviceTextTooLong: """
        The text that specifies the device is too long. => Shorten it to at most {limit} bytes. The device's name can have at most \
        {nameLimit} bytes.
        """,
        .devicesBusyWithResize: """
        The devices of virtual machine {vm} cannot be changed now, because its memory or CPUs are being changed. => Wait until the current \
        operation is done{task?[ (`ovm task watch {task}`)]{@task-watch {task}}}, then try again.
        """,
        .devicesChanged: "The devices of virtual machine {vm} were changed. {result}",
        .devicesChangedMeanwhile:
            "Another request changed the devices of virtual machine {vm} at the same time. => Check the devices, then try again.",
        .diskOfOtherMachine: "Virtual machine {vm} cannot use {path}, because {user}. => {remedy}",
        .diskPathTooLong: "The path of a disk is longer than {limit} bytes. => Use a shorter path.",
        .dumpTimedOut: "The dump exceeded the time limit of {seconds} s.",
        .dumpWithoutPath: "The hypervisor reported no error, but did not say where it saved the dump.",
        .dumpingGuest: "{reason} Server {server} is dumping the guest's memory.",
        .earlyStartNeedsManager: """
        You need the role `manager` for a start order below {order} or a start delay, because they hold back the machines of others. => \
        Use [`--start-order {order}`|the start order {order}] or higher without a delay, or ask someone with that role.
        """,
        .generationNeedsHvm: "Virtual machine {vm} has no generation ID, because its type is not hvm. => Omit this change.",
        .generationNeedsPowerOff: """
        Virtual machine {vm} must be off to get a new generation ID. => Stop the machine first[: `ovm vm stop {vm}`].{@vm-stop {vm}}
        """,
        .generationRenewed: "Virtual machine {vm} has a new generation ID.",
        .guestAskedForReboot: "The guest asked for a reboot.",
        .guestCrashed: "The guest crashed.",
        .guestHasStopped: "The guest has stopped.",
        .guestLeftFrozen: "A suspend or a migration did not finish, and left the guest frozen. {cause}",
        .guestMemoryDumped: "The guest's memory was dumped to {path} on its server.",
        .guestMemoryNotDumped: "The guest's memory could not be dumped. {cause}",
        .guestNotPaused: "The hypervisor reported no error, but it did not pause the guest.",
        .guestNotSuspended: "The hypervisor reported no error, but it did not suspend the guest.",
        .guestNotUnpaused: "The hypervisor reported no error, but it did not unpause the guest.",
        .guestPaused: "The guest is paused on server {server}.",
        .guestPoweredOff: "The guest powered itself off.",
        .guestPreserved: """
        {reason} Server {server} has frozen the guest and keeps it in memory, because `{key}` is "preserve" in the vm.cfg. => To free that \
        memory[, run `ovm vm stop {vm}`|, choose “Stop”].{@vm-stop {vm}}
        """,
        .guestRuns: "The guest runs on server {server}.",
        .guestStoppedOnServer: "Somebody has shut the guest down with a command on its server.",
        .guestVanished: "The guest no longer runs. Its domain is gone, and the hypervisor does not report why.",
        .guestWatchdogFired: "The guest hung, and its watchdog has stopped it.",
        .guestWokeUp: "The guest woke up unexpectedly after its memory was saved.",
        .hiddenRule: "a placement rule",
        .hypervisorSilent: "After {seconds} s, the hypervisor still has not answered {operation:request}.",
        .mediumEjectedForRestart: """
        Virtual machine {vm} starts without the ISO file {volume}, because no server reaches repository {repository}. Its drive is now \
        empty. => Insert the ISO file again when the repository is back.
        """,
        .preferredServersShrank: """
        Server {server} was removed, and {left>1?virtual machine {vm} may now run only on {left:and}|{left?virtual machine {vm} may now \
        run only on {left}. No other server will take it after a failure|virtual machine {vm} has no preferred server left on which it \
        could start}}. => Change the preferred servers if the machine needs more[: `ovm vm set {vm} --preferred SERVER,SERVER`].
        """,
        .restartsOnPreferredServer: """
        Virtual machine {vm} will restart on server {server}, because {source} is not one of its preferred servers.
        """,
        .runsOutsidePreferredServers: """
        Virtual machine {vm} still runs on server {server}, which is not one of its preferred servers. It moves with its next reboot, if \
        one of them can take it. => Migrate the machine to move it now[: `ovm vm migrate {vm}`].
        """,
        .spareServerUnready: """
        No other server could take the machine now, so it would wait after a failure. {reason} => Make room on another server, or bring \
        one back.[ `ovm pool capacity` shows what fits.]
        """,
        .unmanagedInstance: "another instance of it is running outside the pool's control (domain {domain} on server {server})",
        .localDisk: "the local disk of server {server}",
        .machineAlreadyInState: "Virtual machine {vm} is already {status:state}. => No action is needed.",
        .machineExists: """
        There is already a virtual machine named {vm}. => Choose another name, or look at that machine[: `ovm vm show {vm}`].{@vm-show \
        {vm}}
        """,
        .machineHasStatus: "Virtual machine {vm} {status:predicate}.{cause? {cause}}",
        .machineLimitReached: "The pool has reached its limit of {limit} virtual machines. => Delete some first.",
        .machineLocked: """
        Virtual machine {vm} is locked and cannot be {operation:participle}. => Unlock it first[: `ovm vm unlock {vm}`].{@vm-unlock {vm}}
        """,
        .machineNameIsKept: """
        Virtual machine {vm} was renamed while it ran, and Xen knows it as {name} until it stops. => Choose another name, or stop that \
        machine first[ (`ovm vm stop {vm}`)].{@vm-stop {vm}}
        """,
        .machineNameIsReserved: """
        Xen reserves the name {name} for migrations. => Choose a name with another ending.
        """,
        .machineNameIsTaken: "The name {vm} is taken in this pool. => Choose another name.",
        .machineNameIsUUID: "The name {name} has the form of a UUID, but is not the UUID of this machine. => Choose another name.",
        .machineOfImportStays: """
        The import of virtual machine {vm} did not complete, and the pool could not delete the machine. {cause}
        """,
        .machineOperationFailed: "Virtual machine {vm} {status:predicate} and could not be {operation:participle}. {cause}",
        .machinePaused: "The virtual machine is paused on server {server}.",
        .machineRenamed: "Virtual machine {former} was renamed to {vm}.",
        .machineResized: "The virtual machine now has {memory} of memory and {virtualCPUs} virtual CPUs.",
        .machineRestarted: "The virtual machine has restarted on server {server}.",
        .machineRuns: "The virtual machine runs on server {server}.",
        .machineRunsThereNow: "The virtual machine runs on server {server} now.",
        .machineServerLost: """
        Server {server} is unreachable. The virtual machine may still run there, so the pool will not start it on another server. {remedy}
        """,
        .machineStarting: "The virtual machine is being {resume?resumed|started} on server {server}.",
        .machineTaskCancelled: "Task {task} of virtual machine {vm} was cancelled.",
        .machineWasChanged: "Virtual machine {vm} was changed. {changes:sentences}",
        .machineWasCreated: "Virtual machine {vm} was created.",
        .machineWasDeleted: "Virtual machine {vm} was deleted. {volumes?The pool deletes {volumes:and}|This step deletes no disk}.",
        .machineWasLocked: "Virtual machine {vm} was locked. The machine cannot be stopped, changed or deleted until it is unlocked.",
        .machineWasNotRunning: "The virtual machine was not running.",
        .machineWasUnlocked: "Virtual machine {vm} was unlocked.",
        .machineWillStart: "Virtual machine {vm} will {resume?resume|start} on server {server}. {choice}.",
        .mediumEjected: "Drive {device} is now empty.",
        .mediumInserted: "Drive {device} now holds the new CD.",
        .mediumNeedsHVM: """
        Virtual machine {vm} is not HVM, so its CD cannot be changed while the machine runs. => Stop the machine first[: `ovm vm stop \
        {vm}`].{@vm-stop {vm}}
        """,
        .memoryOutOfRange:
            "A virtual machine can have 1 MiB to {limit} TiB of memory, but the request has {memory}. => Choose a size in this range.",
        .memorySaved: "The guest's memory was saved.",
        .memorySavedOn: "The guest's memory was saved on {place}.",
        .memorySet: "Its memory was set to {memory} (before: {former}).",
        .migrationCancelledByStop: "The migration was cancelled, because the virtual machine is being stopped.",
        .namedRule: "rule \"{rule}\"",
        .noPreferredServers: "It now has no preferred servers.",
        .noSuchTag: "Virtual machine {vm} has no tag \"{tag}\". => [`ovm vm tag ls {vm}` lists its tags.]{@vm-tag-ls {vm}}",
        .notCarriedOut: "The virtual machine on server {server} was not {operation:participle}. {remedy}",
        .notRestarted: "{cause} The pool did not restart the machine, because {instance}.",
        .notStartedBesideInstance: "The pool did not start the machine, because {instance}.",
        .offAfterReboot: "{cause} But `on_reboot` in the vm.cfg tells the pool to leave the machine off.",
        .onlyOnLocalDisk: "the local disk of server {server}. Only that server can resume the guest",
        .operationFailed: "The {operation:noun} failed. {cause}",
        .operationNotAllowed: "Virtual machine {vm} cannot be {operation:participle}, because {reason}. => {remedy}",
        .otherOperationFirst: "=> {operation:capital} the machine first[: `ovm vm {operation} {vm}`].{@vm-{operation} {vm}}",
        .otherOperationInstead: "=> [To {operation} the machine instead, run `ovm vm {operation} {vm}`.]{@vm-{operation} {vm}}",
        .outdatedMachineReport:
            "Server {server} sent an outdated report about virtual machine {vm}. => The pool ignored the report. No action is needed.",
        .outdatedSavedStateReport: """
        Server {server} sent an outdated report about the saved state of virtual machine {vm}. => The pool ignored the report. No action \
        is needed.
        """,
        .pausedCannotMigrate: "A paused virtual machine cannot migrate. => Unpause it, then try again.",
        .pausedCannotResize: "The memory and CPUs of a paused virtual machine cannot be changed. => Unpause it first.",
        .pausedCannotSuspend: "A paused virtual machine cannot be suspended. => Unpause it, then try again.",
        .pausedDevicesUnchangeable: "The devices of a paused virtual machine cannot be changed. => Unpause the machine first.",
        .preferredServerRemoved: """
        Server {server} is listed as a preferred server, but was removed from the pool. => Choose another preferred server[ from `ovm \
        server ls`].{@server-ls}
        """,
        .preferredServersSet: "Its preferred {servers>1?servers are|server is} now {rest?{servers} and {rest} more|{servers:and}}.",
        .processorsAboveLimitOfType: """
        Xen gives a virtual machine of type {type} at most {limit} virtual CPUs, but the request has {virtualCPUs}. => Choose at most \
        {limit}, also for the maximum (`maxvcpus`).
        """,
        .processorsOutOfRange:
            "A virtual machine can have 1 to {limit} virtual CPUs, but the request has {virtualCPUs}. => Choose a number in this range.",
        .processorsSet: "Its number of virtual CPUs was set to {virtualCPUs} (before: {former}).",
        .rateTooHigh: "The `rate` of a network interface is too high. => Lower it in the configuration, under `vif`.",
        .rebootInterruptedMigration: "A reboot of the guest interrupted the migration.",
        .rebootedWithoutMaster: "The guest rebooted itself while server {server} had no master.",
        .removedFromRules: "It was removed from {rules:and}.",
        .resizeNotApplied:
            "The hypervisor did not apply the change. The virtual machine currently has {memory} of memory and {virtualCPUs} virtual CPUs.",
        .resizingBeforeSuspend: """
        Virtual machine {vm} cannot be suspended while its memory or CPUs are being changed. => Wait until the current operation is \
        done{task?[ (`ovm task watch {task}`)]{@task-watch {task}}}, then try again.
        """,
        .restartLoopAvoided: """
        {cause} The guest had run for less than {seconds} s, so the pool leaves it off to avoid a restart loop. => Read the guest's last \
        output[: `ovm vm console {vm} --log`].{@vm-console {vm}}
        """,
        .restartRepeated: "{cause} Server {server} is trying again.",
        .restarting: "{cause} Server {server} is restarting the virtual machine{byPowerOff? because of `on_poweroff` in the vm.cfg}.",
        .restartsAfterPause: "The pool will start the virtual machine again after a pause. The pause grows with each crash.",
        .resumeThenStop: "=> Resume it[ (`ovm vm resume {vm}`)], stop it, then try again.{@vm-resume {vm}}",
        .resumeToRunAgain: "=> To run the machine again, use [`ovm vm resume {vm}`|“Resume”].{@vm-resume {vm}}",
        .runElsewhere: "=> Run the virtual machine on another server.",
        .savedChangeApplied: "The saved change of virtual machine {vm} has taken effect.",
        .savedChangeDiscarded: "The saved change of virtual machine {vm} was discarded.",
        .savedChangeExists: """
        Virtual machine {vm} has a saved change, which would replace this vm.cfg at the next start. => Save the vm.cfg for the next \
        start too[ (`ovm vm edit {vm} --at-next-start`)], or discard the saved change first.
        """,
        .savedChangeNotApplied: "Virtual machine {vm} keeps its former settings, and its change stays saved. {cause}",
        .savedDevicesExist: """
        Virtual machine {vm} has devices that are saved for its next start, and they would undo this change. => Save this change for the \
        next start too[ (--at-next-start)], or discard the saved change[ (`ovm vm set {vm} --discard-next-start`)].
        """,
        .savedDevicesOutdated: """
        The saved devices of virtual machine {vm} are out of date, because a disk, an interface or an owner has changed. \
        => Discard the saved change[ (`ovm vm set {vm} --discard-next-start`)], and save it again.
        """,
        .savedDevicesUnauthorised: """
        The account that saved the devices of virtual machine {vm} may no longer change the machine. \
        => Discard the saved change[ (`ovm vm set {vm} --discard-next-start`)], and save it again.
        """,
        .savedInterfaceHasSettings: """
        An interface cannot be saved for the next start with addresses or as trusted. => Save the interface without these settings, and \
        change them after the start[ (`ovm vm nic set`)].
        """,
        .savedSettingsUnauthorised: """
        The saved change of virtual machine {vm} needs an administrator, and the account that saved it no longer has these rights. \
        => Discard the saved change[ (`ovm vm set {vm} --discard-next-start`)].
        """,
        .savedStateDiscarded: "The suspended virtual machine {vm} was stopped, and can no longer be resumed. {fate}",
        .savedStateLostInResume: """
        At that moment, the machine was resuming from a suspend. Its saved memory can no longer be used, so the next start will boot the \
        guest from its disks.
        """,
        .savedStateMayRemain:
            "The file with its saved memory might still be on {storage}. Server {server} {event} before it could delete that file.",
        .savedStateNotDeleted: "The file with its saved memory could not be deleted from {storage}. Reason: {cause}",
        .savedStateOutOfReach: "Its saved memory could not be deleted from {storage}, because server {server} is unreachable.",
        .savedStateWasDeleted: "Its saved memory was deleted from {storage}.",
        .seeAllowedOperations: "=> [To see the allowed operations, run `ovm vm show {vm}`.]{@vm-show {vm}}",
        .serverBackWithGuest:
            "Server {server} is reachable again. {paused?It reports that the guest is paused.|The virtual machine kept running.}",
        .serverCarriesOut: "Server {server} is {operation:doing}.",
        .serverHoldsSavedStates: """
        Server {server} cannot be removed, because its local disk holds the memory {count>1?saved states of {count} suspended virtual \
        machines, including|saved state of suspended virtual machine} {vm}.{heard?| The server is unreachable.} => Either resume \
        {count>1?each machine|{vm}}{heard?| when the server is back}, or discard the saved memory with a forced stop[: `ovm vm stop {vm} \
        --force`].{@vm-force-stop {vm}}
        """,
        .serverLeftOut: """
        Server {server} has taken no commands from the pool since somebody recovered the pool on another server. => Switch {server} \
        off, so that none of its virtual machines can run on two servers at once. Then [run `ovm server declare-dead {server}`|choose \
        “Declare dead”] and [`ovm server delete {server}`|“Remove from the pool”]. Afterwards, {server} can join again with an empty data \
        directory.{@server-declare-dead {server}}
        """,
        .serverRefuses: "Server {server} {reason}.",
        .serverSilent: "Server {server} is unreachable. {remedy}",
        .serverWasOff: "Server {server} {event} while the virtual machine was on that server.",
        .sharedStorage: "the shared storage {path}",
        .startAgentOrDeclareDead: """
        => Make sure that the agent runs on server {server} (`systemctl start ovm-agent`). If {server} cannot be repaired soon, switch it \
        off and [run `ovm server declare-dead {server}`|choose “Declare dead”].{@server-declare-dead {server}}
        """,
        .startAgentWithoutMaster: "=> Make sure that the agent runs on server {server} (`systemctl start ovm-agent`).",
        .startCancelled: "The {operation:noun} was cancelled. The partly started machine is being stopped.",
        .startCancelledOnServer:
            "The task to {operation:noun} the machine was cancelled. Server {server} is stopping the partly started machine.",
        .startFailedWithoutCause: "The start failed.",
        .startHasFailed: "The {resume?resume|start} failed. {cause}",
        .startWasCancelled: "The {resume?resume|start} was cancelled.",
        .startWasInterrupted: "An attempt to start the guest failed, because the server's agent exited or lost contact with the pool.",
        .statusKnownAgain: "Server {server} is reachable again, so the status is no longer Unknown.",
        .stoppedAsRequested: "The virtual machine was stopped as requested.",
        .suspendedMachineStopped: "The suspended virtual machine was stopped, and can no longer be resumed. {fate}",
        .tagLimitReached: "Virtual machine {vm} has reached its limit of {limit} tags. => Delete some first.",
        .tagValueTooLong: "The tag's value is longer than {limit} bytes. => Make it shorter.",
        .tagWasDeleted: "Tag \"{tag}\" was deleted from virtual machine {vm}.",
        .tagWasSet: "Tag \"{tag}\" was set on virtual machine {vm}.",
        .tagsTooLarge: "The total size of all tags in the pool would exceed the limit of {limit} MiB. => Delete some tags first.",
        .taskContinues: "Server {server} is reachable again, so the task continues.",
        .taskContinuesLater: "The task continues when the server is back. {remedy}",
        .taskHasEnded: "Task {task} has already ended (status: {state}). => Nothing was changed.",
        .taskInterrupted: "Server {server} became unreachable before it had reported the result of the {operation:noun}. {remedy}",
        .taskSuperseded: "Another operation ({operation:noun}) was requested before this task had finished.",
        .taskWasCancelled: "The task was cancelled.",
        .tooLateToCancel: "It is too late to cancel this task ({operation:noun} of virtual machine {vm}). => Wait until the task is done.",
        .tooManyDisks: "The configuration has more than {limit} disks. => Remove some.",
        .tooManyInterfaces: "The configuration has more than {limit} network interfaces. => Remove some.",
        .tooManyPreferredServers: "A virtual machine can have at most {limit} preferred servers. => Choose fewer.",
        .uuidTaken: """
        {vm?Virtual machine {vm}|Another virtual machine} already uses the same UUID ({uuid}). => Remove or change `uuid` in the new \
        machine's configuration.
        """,
        .waitForOperation: "=> Wait until the current operation is done[: `ovm task watch {task}`].{@task-watch {task}}",
        .willShutDown: "Virtual machine {vm} will be {operation:participle} on server {server}.",
        .willShutDownByForce: "Virtual machine {vm} will be {operation:participle} by force on server {server}.",
        .willShutDownWithTimeout: """
        Virtual machine {vm} will be {operation:participle} on server {server}. If the guest has not shut down after {seconds} s, it will \
        be {operation:participle} by force.
        """,
        .willSuspend: "Virtual machine {vm} will be suspended. Its memory will be saved on {place}.",
        .willTryAgain: "{cause} The pool will try again.",
        .wouldDiscardSavedState: """
        Virtual machine {vm} cannot be {operation:participle}, because it {status:predicate}. => {operation=start?Starting|Stopping} it \
        now would discard its saved memory. {busy?Wait until the current operation is done{task?[ (`ovm task watch {task}`)]{@task-watch \
        {task}}}|Resume it[ (`ovm vm resume {vm}`)]}, or discard the saved memory with a forced stop[ (`ovm vm stop {vm} --force`)].
        """,
    ]
}
