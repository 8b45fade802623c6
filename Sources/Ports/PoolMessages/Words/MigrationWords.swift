import PoolModel

/// The words of the messages about migrations.
enum MigrationWords {
    static let all: [Message: String] = [
        .bandwidthOutOfRange:
            "The bandwidth must be 1 to {limit} MiB/s, but the request has {bandwidth} MiB/s. => Choose a value in this range.",
        .busyBeforeMigration: """
        Virtual machine {vm} is busy with another operation ({operation:noun}). => Wait until the current operation is done{task?[ (`ovm \
        task watch {task}`)]{@task-watch {task}}}, then migrate the machine.
        """,
        .cannotMigrateInStatus: """
        Virtual machine {vm} cannot migrate, because its status is {status}. => [To {operation} the machine, run `ovm vm {operation} \
        {vm}`.]{@vm-{operation} {vm}}
        """,
        .guestArrived: """
        The guest runs on server {server} now. The migration paused it for {pauseMilliseconds:wait}.{slowedMilliseconds? Before that, its \
        CPUs were slowed down for {slowedMilliseconds:wait}, to as little as {slowedToPercent} %.}
        """,
        .guestStillOnSource: "The hypervisor reported success, but the guest still runs on the source server.",
        .hasMigrated: "Virtual machine {vm} has migrated from server {source} to server {target}.",
        .machineHasLeftover:
            "Virtual machine {vm} cannot be deleted, because server {server} has not yet cleaned up after a migration. => {remedy}",
        .migrating: """
        The virtual machine is migrating from server {source} to server {target}. {live?The guest keeps running during the migration|The \
        guest is paused during the migration, because server {source} cannot live-migrate {domainType} guests}.
        """,
        .migrationBesideInstance: "The machine cannot migrate, because {instance}.",
        .migrationEnded: "The migration of virtual machine {vm} to server {target} {state=cancelled?did not finish|failed}. {cause}",
        .migrationEndedInPlace:
            "The migration to server {target} {state=cancelled?did not finish|failed}, so the machine stays on server {server}. {cause}",
        .migrationInterrupted: "The migration was interrupted before the target server took over.",
        .outdatedLeftoverReport: """
        Server {server} sent an outdated report about an earlier migration of virtual machine {vm}. => The pool ignored the report. No \
        action is needed.
        """,
        .outdatedMigrationReport: """
        Server {server} sent an outdated report about a migration of virtual machine {vm}. => The pool ignored the report. No action is \
        needed.
        """,
        .pauseLimitNeedsLiveMigration: """
        The migration of virtual machine {vm} cannot limit the pause, because server {server} pauses this type of guest for the whole \
        transfer. => Migrate the machine without a limit for the pause.
        """,
        .pauseLimitOutOfRange:
            "The limit for the pause must be {least} to {limit} ms, but the request has {pause} ms. => Choose a value in this range.",
        .resizingBeforeMigration: """
        The memory or CPUs of virtual machine {vm} are being changed. => Wait until the current operation is done{task?[ (`ovm task watch \
        {task}`)]{@task-watch {task}}}, then migrate the machine.
        """,
        .resumingOnTarget: "The guest's memory was copied to server {target}, and the guest is resuming there.",
        .serverBusyWithMigration: """
        Server {server} cannot be removed, because it is still busy with a migration of virtual machine {vm}. => Try again when the \
        migration and its cleanup have ended.
        """,
        .sourceAgentStopping: "The agent of the source server was shutting down.",
        .sourceServerEvent: "The source server {server} {event}.",
        .sourceUnreachable: """
        Server {server}, which runs virtual machine {vm}, is unreachable. => Try again when the server is back. [`ovm server show \
        {server}` shows its status.]{@server-show {server}}
        """,
        .targetAgentStopping: "The agent of the target server was shutting down.",
        .targetDomainMissing: "After the transfer, the domain was missing on the target server.",
        .targetDomainUnexpected: "After the transfer, the domain on the target server was in an unexpected state.",
        .targetHypervisorSilent: "The hypervisor of the target server has not answered for {seconds} s.",
        .targetRefuses: "Virtual machine {vm} cannot migrate to {target}. That server {reason}. => {remedy}",
        .targetServerEvent: "The target server {server} {event}.",
        .tooManyLeftovers: """
        Virtual machine {vm} cannot migrate, because {count} earlier migrations have not been cleaned up yet. => [`ovm vm show {vm}` lists \
        the servers that still hold leftovers of those migrations.] Check that their agents run, then try again.{@vm-show {vm}}
        """,
        .waitForCleanup: "=> Wait for the cleanup, then try again.",
        .willMigrate: """
        Virtual machine {vm} will migrate from server {source} to server {target}. {live?The guest keeps running during the migration|The \
        guest is paused during the migration, because server {source} cannot live-migrate {domainType} guests}.
        """,
    ]
}
