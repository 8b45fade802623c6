import PoolModel

/// The words of restores and of restore tests.
enum RestoreWords {
    static let all: [Message: String] = [
        .alertDescriptionsNewer: """
        The recovered pool has lost changes of {count>1?these machines, so they do|this machine, so it does} not start: {vms}. {cause}
        """,
        .descriptionIsNewer: """
        Repository "{repository}" has a newer vm.cfg of virtual machine {vm} than the recovered pool. The machine could start with old \
        disks. => Adopt the repository to take the newer vm.cfg[ (`ovm storage adopt {repository}`)]. To keep that of the pool, reset the \
        machine's status[ (`ovm vm reset-status {vm}`)].
        """,
        .newerDescriptionDismissed: "Virtual machine {vm} keeps the vm.cfg of the recovered pool, although a repository had a newer one.",
        .waitingForDescriptions: """
        No server has read the descriptions in repository "{repository}" since the recovery. They may have a newer vm.cfg. => Check \
        that a server sees the repository[ (`ovm storage show {repository}`)].
        """,
        .alertRestoreTestFailed: """
        {count>1?The restore tests of {count} machines have|The restore test of a machine has} failed: {vms}. \
        {count>1?The reason for the first one: }{cause} => When you have fixed the cause, back the machine up and repeat the test[: `ovm \
        backup run {vm}`, then `ovm backup test {vm}`].
        """,
        .backupAttached: """
        The backup is attached to "{vm}" as the read-only disk {device}. => When you have your files, unmount the disk in the guest. Then \
        detach and delete it[: `ovm vm disk detach {vm} {device}` and `ovm disk delete {volume}`].
        """,
        .machineBeingRestored: """
        Task {task} restores a backup for the virtual machine "{vm}". => Wait for the task[ (`ovm task watch {task}`)], or cancel it[ \
        (`ovm task cancel {task}`)].{@task-watch {task}}
        """,
        .machineIsForTest: """
        The virtual machine "{vm}" exists only for a restore test. The pool deletes it after the test. => To end the test now, cancel its \
        task[: `ovm task cancel {task}`].{@task-cancel {task}}
        """,
        .machineWasRestored: """
        The virtual machine "{vm}" has the disks and the configuration of the backup.{binned? The bin keeps its former disks for a day: \
        {binned}.}{kept? These former disks stay in the pool: {kept}.}
        """,
        .outdatedTestReport: """
        The report of server {server} is ignored, because the restore test of task {task} has ended or runs on another server.
        """,
        .restoreCleansUp: "The pool removes all that the task has made.",
        .restoredDiskIsGone: "Somebody has deleted a restored disk before the others were complete. => Restore the backup again.",
        .restoredDisksUnused: "The machine did not get the restored disks. They stay in the pool: {volumes}. {cause}",
        .restoredMachineLacksDetail: """
        The restored machine "{vm}" lacks a tag, its owner or its lock. {cause}
        """,
        .restoreNeedsPowerOff: """
        A restore in place needs the virtual machine "{vm}" to be powered off. => Stop the machine first[ (`ovm vm stop {vm}`)], or \
        restore the backup under a new name[ (`--as NAME`)].{@vm-stop {vm}}
        """,
        .restoreProbeInvalid: """
        The console text or the timeout of the restore test is not valid. => Use one line of 1 to {bytes} bytes, and a timeout of 1 to \
        {seconds} seconds.
        """,
        .restoreRequestInvalid: """
        The restore does not fit its backup, or the backup target was removed meanwhile. => Look for the backup again[: `ovm backup ls`].
        """,
        .restoreTestBoots: """
        The copy "{vm}" starts without a network.
        """,
        .restoreTestGuestEnded: "The restored guest did not start, or it ended before it showed a sign of life. {cause}",
        .restoreTestPassed: "The restored guest has started. The test has passed.",
        .restoreTestRuns: """
        Task {task} tests a backup of "{vm}" already. => Wait for that task[: `ovm task watch {task}`].{@task-watch {task}}
        """,
        .restoreTestTimedOut: """
        The restored guest showed no sign of life in {seconds} s: `qemu-ga` did not answer, and the console did not show "{text}". \
        {cause}
        """,
        .restoreWasTested: """
        The restore test of "{vm}" has {failure?failed. {failure}|passed.}
        """,
        .settingsUnconfirmed: """
        "{name}" comes back with settings that only an administrator may choose: {settings}. Their author could become root on a server. \
        => Confirm them only if you know where they come from[: add `--confirm {confirmation}`].
        """,
        .tooManyRestores: "Too many restores are running. => Wait until some of them have ended[: `ovm task ls`].",
    ]
}
