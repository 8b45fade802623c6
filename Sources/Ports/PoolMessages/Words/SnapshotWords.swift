import PoolModel

/// The words of the messages about snapshots.
enum SnapshotWords {
    static let all: [Message: String] = [
        .deleteSnapshotInstead: "=> Delete the whole snapshot instead[: `ovm snapshot delete {vm} {snapshot}`].{@snapshot-ls {vm}}",
        .machineHasSnapshots: """
        Virtual machine {vm} has {count} {count>1?snapshots|snapshot}, and a snapshot cannot exist without its machine. => Delete the \
        snapshots first[ with `ovm snapshot delete {vm} --all`], or delete the machine with its disks and snapshots.{@snapshot-ls {vm}}
        """,
        .machineWasRolledBack: "The virtual machine was rolled back to snapshot \"{snapshot}\".",
        .noSuchSnapshot: """
        Virtual machine {vm} has no {snapshot?snapshot "{snapshot}"|such snapshot, or the snapshot is not complete}. => [`ovm snapshot ls \
        {vm}` lists its snapshots.]{@snapshot-ls {vm}}
        """,
        .repositoryUsedBySnapshot: """
        Repository "{repository}" cannot be removed, because snapshot "{snapshot}" of {vm} has a disk in it. => Delete the snapshot[: `ovm \
        snapshot delete {vm} {snapshot}`].{@snapshot-ls {vm}}
        """,
        .rollbackDone: """
        Virtual machine {vm} was rolled back to snapshot "{target}"{memory?, and is suspended with the memory of that snapshot}. Snapshot \
        "{snapshot}" has the state before the rollback. The firewall, the start order, the tags and the rules stay as they are today.
        """,
        .rollbackMemoryOutOfReach: """
        Only server {server} can restore the memory of snapshot "{snapshot}", and that server does not answer. => Start that server, or \
        roll back only the disks[: `ovm snapshot rollback {vm} {snapshot} --no-memory`].
        """,
        .rollbackNeedsStop: """
        Virtual machine {vm} {status:predicate}, and a rollback needs a machine that is off. => {status=Suspended?Resume the machine, then \
        stop it[: `ovm vm resume {vm}`].{@vm-resume {vm}}|Stop the machine first[: `ovm vm stop {vm}`].{@vm-stop {vm}}}
        """,
        .savedMemoryGivenUp: """
        Virtual machine {vm} was suspended for a snapshot, and no server can resume it. It boots from its disks instead, as after a power \
        cut.
        """,
        .snapshotBegan: """
        {target?Virtual machine {vm} is being rolled back to snapshot "{target}". Snapshot "{snapshot}" will keep its present state|Snapshot \
        "{snapshot}" of {vm} is being taken}.
        """,
        .snapshotExists: """
        Virtual machine {vm} already has a snapshot "{snapshot}". => Choose another name[. `ovm snapshot ls {vm}` lists the \
        snapshots].{@snapshot-ls {vm}}
        """,
        .snapshotExpirySet: "Snapshot \"{snapshot}\" of {vm} {seconds?expires in {seconds:span}|does not expire}.",
        .snapshotFailed: """
        {target?Virtual machine {vm} was not rolled back to snapshot "{target}", and is unchanged|Snapshot "{snapshot}" of {vm} was not \
        taken}. {cause}
        """,
        .snapshotFreezeNeedsGuest: """
        Virtual machine {vm} {status:predicate}, so its guest cannot freeze its file systems. => Take the snapshot without a freeze[: \
        `ovm snapshot create {vm}`].
        """,
        .snapshotFreezeWithMemory: """
        A snapshot with memory cannot freeze the file systems: the guest would still be frozen after a rollback. => Choose one of the two. \
        The memory has all data that the guest has not written yet.
        """,
        .snapshotInUse: """
        Snapshot "{snapshot}" of {vm} cannot be deleted while task {task} uses it. => Wait until the task has ended[: `ovm task watch \
        {task}`].{@task-watch {task}}
        """,
        .snapshotInterrupted: "Virtual machine {vm} was restarted, or lost its server, before the copy was complete. => Try again.",
        .snapshotIsReady: """
        Snapshot "{snapshot}" of {vm} is ready ({consistency}).{unfrozen? The guest did not confirm the freeze. A freeze needs \
        `guest_agent = 1` in the vm.cfg, and a running `qemu-ga` in the guest.}
        """,
        .snapshotLacksServer: """
        No server could copy the memory and the disks of {vm}. => Check the servers[ with `ovm server ls`], then try again.
        """,
        .snapshotLifetimeOutOfRange: "The lifetime of a snapshot is out of range. => Choose a time from 1 minute to 3,650 days.",
        .snapshotLimitReached: """
        Virtual machine {vm} has {limit} snapshots, which is the limit. => Delete one first[. `ovm snapshot ls {vm}` lists \
        them].{@snapshot-ls {vm}}
        """,
        .snapshotLostServer: """
        The snapshot was given up, because server {server} or its storage no longer answers. => Check the server[ with `ovm server show \
        {server}`], then try again.
        """,
        .snapshotMemoryNeedsGuest: """
        Virtual machine {vm} {status:predicate}. A snapshot with memory needs a machine that is running or suspended. => Take the snapshot \
        without memory[: `ovm snapshot create {vm}`].
        """,
        .snapshotNeedsRest: """
        Virtual machine {vm} {status:predicate}, and its state is about to change or is unknown. => {task?Wait until task {task} has \
        ended[: `ovm task watch {task}`].{@task-watch {task}}|Wait until the machine runs, or stop it[: `ovm vm stop {vm}`].{@vm-stop {vm}}}
        """,
        .snapshotNeedsResume: """
        A snapshot with memory suspends virtual machine {vm}, and no server could resume it now. {reasons?{reasons} }=> Take the snapshot \
        without memory[: `ovm snapshot create {vm}`].
        """,
        .snapshotNotResumed: "Virtual machine {vm} was suspended for the snapshot, and could not be resumed. {cause}",
        .snapshotOfSharedDisk: """
        Virtual machine {vm} can share disk "{volume}" with other machines, so a snapshot cannot show one moment. => Detach that disk \
        first[ with `ovm vm disk detach`].{@vm-disk-detach {vm}}
        """,
        .snapshotOfUnmanagedDisk: """
        The pool does not manage the disk {path} of {vm}, so a snapshot cannot include that disk. => Import an image of the disk[ with \
        `ovm disk import`], and attach the imported disk instead.{@disk-import}
        """,
        .snapshotOfUnmanagedDomain: """
        Virtual machine {vm} also exists outside the pool's control ({instance}), and may write to its disks there. => Shut that domain \
        down first.
        """,
        .snapshotResumeWillRepeat: "Virtual machine {vm} is still suspended. The pool will resume it as soon as a server can take it.",
        .snapshotResumesMachine: "The pool is resuming the virtual machine.",
        .snapshotSavesMemory: "The pool is suspending the virtual machine to save its memory.",
        .snapshotTooLateToCancel: """
        Task {task} has finished its copies, and cannot be cancelled. => Wait until the task has ended[: `ovm task watch \
        {task}`].{@task-watch {task}}
        """,
        .snapshotUnderWay: """
        Task {task} is {rollback?rolling back|taking a snapshot of} virtual machine {vm}. => Wait until the task has ended[: `ovm task \
        watch {task}`].{@task-watch {task}}
        """,
        .snapshotWasDeleted: "Snapshot \"{snapshot}\" of {vm} {expired?has expired and }was deleted.",
        .snapshotWithoutDisks: """
        Virtual machine {vm} has no disk that it can write to, so a snapshot would be empty. => Attach a disk first[ with `ovm vm disk \
        attach`].
        """,
        .snapshotsTooLarge: """
        The pool has no room for the settings of more snapshots, or your group has used its share of that room. => Delete snapshots that \
        nobody needs[. `ovm snapshot ls` lists them].
        """,
        .usedBySnapshot: "snapshot \"{snapshot}\" of {vm} uses it",
        .volumeOfSnapshot: """
        "{volume}" is a part of a snapshot, so nobody can create, attach or change it by itself. => Clone the snapshot to get disks with \
        its content[: `ovm snapshot clone --help`].
        """,
    ]
}
