import PoolModel

/// The words of the messages about evacuations, shutdowns and rolling reboots.
enum MaintenanceWords {
    static let all: [Message: String] = [
        .agentRestartedWithoutReboot: """
        The agent of server {server} has started again, but the server has not rebooted. => Look for the cause in the server's journal.
        """,
        .cannotRebootSilent: """
        Server {server} cannot be rebooted, because its agent does not answer or is stopping. => Wait until the server is back, or reboot \
        only the other servers[: `ovm pool reboot SERVER...`].{@server-show {server}}
        """,
        .choosingNextServer: "The master checks whether the pool can do without the next server.",
        .isShuttingDown: "is shutting down",
        .jobWaits: "{progress} The task waits. {cause}",
        .logNotCaughtUp: """
        Server {server} has rebooted, but has not caught up with the pool's log. => Check its disk and its network[: `ovm doctor`].
        """,
        .machinesAreBusy: """
        {count>1?Virtual machines {vms:and}{count>10? and others} are|Virtual machine {vms} is} busy with another operation. => End or \
        cancel that operation[ (`ovm task ls`)].
        """,
        .machinesAreLeaving: "The virtual machines are leaving server {server}{moved?, {moved} so far}.{vms? Migrating now: {vms:and}.}",
        .machinesAreMoving: """
        The virtual machines are {server?returning to server {server}|migrating}{moved?, {moved} so far}.{vms? Migrating now: {vms:and}.}
        """,
        .machinesAreStopping: """
        The virtual machines that cannot leave server {server} are shutting down.{vms? Shutting down now: {vms:and}.}
        """,
        .machinesCannotLeave: """
        Server {server} is in maintenance, but still has {count>1?{count} virtual machines|1 virtual machine} ({vms}{count>10?, \
        ...}).{cause? {cause}} => To see each cause, check the evacuation again[: `ovm server maintenance on {server} --evacuate \
        --dry-run`].{@server-show {server}}
        """,
        .machinesWereMoved: """
        {moved>1?{moved} virtual machines have|{moved?1 virtual machine has|No virtual machine has}} {server?returned to server \
        {server}|migrated}.
        """,
        .machinesWereNotMoved: """
        {count>1?{count} virtual machines|1 virtual machine} could not {server?return to server {server}|migrate} ({vms}{count>10?, \
        ...}). {cause}
        """,
        .maintenanceChangedMeanwhile: "The task was cancelled, because an operator has changed the maintenance of the server.",
        .migrationOfJobFailed: "The migration of virtual machine {vm} did not succeed. {cause}",
        .missingAfterReboot: """
        Server {server} has rebooted, but lacks storage or bridges that it had before: {names}. => Check its mounts and its network[: \
        `ovm doctor`].{@server-show {server}}
        """,
        .noOtherServer: "The pool has no other server. => Stop the virtual machine, or add a server to the pool.",
        .noServerNeedsReboot: """
        None of the servers needs a reboot. => To reboot them all the same, do not limit the request to servers that need it[: `ovm pool \
        reboot`].
        """,
        .notBackFromReboot: "Server {server} has not come back from its reboot. => Look at the server's console.{@server-show {server}}",
        .notStartedAgain: """
        Virtual machine {vm} was shut down for the reboot, and does not run again yet. => Look at its status[: `ovm vm \
        show {vm}`].{@vm-show {vm}}
        """,
        .poolHasTask: """
        The pool is busy with task {task} ({kind}). => Wait for that task[ (`ovm task watch {task}`)], or cancel it.{@task-watch {task}}
        """,
        .poolIsRebooting: """
        A rolling reboot is already under way. => Wait for task {task}[ (`ovm task watch {task}`)], or cancel it.{@task-watch {task}}
        """,
        .poolWasRebooted: "{servers>1?Servers {servers:and} have|Server {servers} has} rebooted.",
        .poolWillReboot: "The pool reboots {servers>1?one server after the other:|server} {servers}.",
        .rebootLosesMajority: """
        The pool would have no majority while server {server} reboots: {left} of {voters} voters would be left. => {voters>2?Bring the \
        other voters back first[ (`ovm pool status`)]|Add servers until the pool has three voters, or reboot each server by hand}.
        """,
        .rebootMeetsCopy: """
        Virtual machine {vm} cannot leave server {server} while task {task} copies its data. => Wait for the task[ (`ovm task watch \
        {task}`)], then try again.{@task-watch {task}}
        """,
        .rebootMeetsDegradedMirror: """
        A mirror of server {server} lacks a disk, so that server may not come back from a reboot. => Replace the disk, and wait until the \
        mirror is whole. Or reboot only the other servers[: `ovm pool reboot SERVER...`].{@server-show {server}}
        """,
        .rebootNeedsEmptyServer: """
        {count>1?{count} virtual machines|1 virtual machine} cannot leave server {server} ({vms}{count>10?, ...}). => {restartable?Allow \
        the pool to shut such machines down, and to start those again that ran[: `ovm pool reboot --shut-down`]|Stop such machines first. \
        The pool itself shuts down no running machine that could not start again, or whose server is in maintenance}.[ `ovm pool reboot --dry-run` shows \
        each cause.]
        """,
        .rebootProgress: "Server {number} of {count}: {stage}",
        .rebootStopped: """
        The rolling reboot has stopped{done? after {done} {done>1?servers|server}}. Not finished: {servers}.{server? Server {server} \
        stays in maintenance{rebooting?, and may still reboot}.} {cause} => {server?When server {server} works, end its maintenance[: \
        `ovm server maintenance off {server} --return`]. }To go on, begin another rolling reboot with the remaining servers.
        """,
        .rebootTimeoutOutOfRange: """
        The time for the reboot of a server must be {least} to {limit} seconds. => Choose a value in this range.
        """,
        .serverDidNotReboot: "Server {server} could not reboot. {cause}",
        .serverHasTask: """
        Server {server} is busy with task {task}. => Wait for that task[ (`ovm task watch {task}`)], or cancel it.{@task-watch {task}}
        """,
        .serverIsGoingDown: "Server {server} is shutting down, and accepts no virtual machines.",
        .serverIsRebooting: "Server {server} is rebooting.",
        .serverWasEvacuated: """
        Server {server} is in maintenance, and has no virtual machines. {moved>1?{moved} have|{moved?1 has|None has}} migrated.
        """,
        .serverWillReboot: "Server {server} reboots now, as part of a rolling reboot.",
        .shutdownPrepared: """
        Server {server} can shut down. Virtual machines that have migrated: {moved}. Stopped to start elsewhere: {stopped}. Left to shut \
        down with the server: {left}.
        """,
        .waitedInVain: "The task has waited for {seconds:span}. {cause}",
        .wentDownEarly: "Server {server} went down before its evacuation had ended.",
    ]
}
