/// The endpoints about backups, their targets and their plans.
package enum BackupAPI {
    // MARK: Backups

    package static var listBackups: Endpoint<NoBody, BackupListDocument> {
        Endpoint(
            .get, "/v1/backups", for: .viewer, "The backups at all targets, the oldest first.",
            """
            The answering server asks the targets, and waits up to 8 seconds. A target that does not answer is in `faults`. A user sees \
            the backups of the user's machines, also of deleted ones.
            """,
            kind: .list(by: .printable),
            query: [APIParameter("vm", .machineName, "only the backups of the machines that have or had this name")],
            problems: [.conflict, .elsewhere])
    }

    package static var backUpMachine: Endpoint<BackUpMachineRequest, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/vms/{name}/backups", for: .user, "Backs up a virtual machine now, also while it runs.",
            """
            The backup belongs to no plan, and stays until somebody deletes it. Only administrators may keep more than 10 such backups of \
            a machine.
            """,
            isBodyOptional: true, status: 202, problems: [.notFound, .conflict])
    }

    package static var backUpDisk: Endpoint<BackUpDiskRequest, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/volumes/{name}/backups", for: .administrator, "Backs up a disk that no virtual machine has.",
            "For administrators. The backup belongs to no plan, and stays until somebody deletes it.",
            isBodyOptional: true, status: 202, problems: [.notFound, .conflict])
    }

    package static var deleteBackup: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/backups/{id}", for: .user, "Deletes a backup.",
            """
            Users delete the manual backups of their machines. All others need an administrator. The task waits until no backup goes to \
            the target. The next check of the target frees the space.
            """,
            query: [APIParameter("force", .flag, "true also deletes the last backup of a machine")], mayBeginTask: true,
            problems: [.notFound, .conflict, .elsewhere])
    }

    package static var listBackupStatus: Endpoint<NoBody, Page<BackupStatusDocument>> {
        Endpoint(
            .get, "/v1/backup-status", for: .viewer, "The last good backup and the last failure of each virtual machine.",
            "Ordered by name. The pool answers from its own state, and asks no target.", kind: .list(by: .machineName),
            query: [APIParameter("vm", .machineName, "only this machine")], problems: [.notFound])
    }

    // MARK: Files

    package static var listBackupFiles: Endpoint<NoBody, BackupFilesDocument> {
        Endpoint(
            .get, "/v1/backups/{id}/files", for: .user, "A folder on the disks of a backup.",
            """
            For those who may restore the backup. The folder `/` has the disks, partitions and logical volumes. The answering server reads \
            ext4, XFS and NTFS within 2 minutes. It follows no links. It replays the journal of ext4 and NTFS, and refuses a path \
            on XFS whose last changes are only in the journal. Its audit log records each answer.
            """,
            query: [APIParameter("path", .printable, "the folder, such as /xvda1/etc; default: /")],
            problems: [.forbidden, .notFound, .conflict, .elsewhere])
    }

    package static var downloadBackupFile: Endpoint<NoBody, NoDocument> {
        Endpoint(
            .get, "/v1/backups/{id}/content", for: .user, "One file on the disks of a backup.",
            """
            The rights and the paths are those of `listBackupFiles`. The answer has `Content-Length`. It ends before that length if the \
            reading fails or the caller loses the permission. The audit log of the answering server records each download.
            """,
            kind: .other, query: [APIParameter("path", .printable, "the file, such as /xvda1/etc/hosts", isRequired: true)],
            media: "application/octet-stream", problems: [.forbidden, .notFound, .conflict, .elsewhere])
    }

    // MARK: Targets

    package static var listBackupTargets: Endpoint<NoBody, Page<BackupTargetDocument>> {
        Endpoint(
            .get, "/v1/backup-targets", for: .administrator, "All backup targets.",
            "For administrators. No answer has a key or a credential.",
            kind: .list(by: .backupName), problems: [.forbidden])
    }

    package static var addBackupTarget: Endpoint<AddBackupTargetRequest, BackupTargetDocument> {
        Endpoint(
            .post, "/v1/backup-targets", for: .administrator, "Adds a new or an existing backup target.",
            """
            For administrators. The answering server opens the target with the key first. The pool never shows the key, and nobody can \
            restore without it. So store it outside the pool before you send the request.
            """,
            status: 201, problems: [.conflict, .elsewhere])
    }

    package static var changeBackupTarget: Endpoint<ChangeBackupTargetRequest, BackupTargetDocument> {
        Endpoint(
            .patch, "/v1/backup-targets/{name}", for: .administrator, "Changes the address or the credentials of a backup target.",
            "For administrators. The answering server checks that the new values open the same backups.",
            problems: [.notFound, .conflict, .elsewhere])
    }

    package static var checkBackupTarget: Endpoint<CheckBackupTargetRequest, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/backup-targets/{name}/check", for: .administrator, "Checks a backup target now, and frees its unused space.",
            "For administrators. The task also extends object locks. No backup goes to the target meanwhile. The pool does this each week.",
            isBodyOptional: true, status: 202, problems: [.notFound])
    }

    package static var removeBackupTarget: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/backup-targets/{name}", for: .administrator, "Removes a backup target from the pool.",
            "For administrators. The backups stay, and the pool deletes its copy of the key. Refused while a plan or a task uses the target.",
            problems: [.notFound, .conflict])
    }

    // MARK: Plans

    package static var listBackupPlans: Endpoint<NoBody, Page<BackupPlanDocument>> {
        Endpoint(
            .get, "/v1/backup-plans", for: .viewer, "All backup plans.",
            "A user sees the plans for all machines, for tags, and for his own groups and machines.",
            kind: .list(by: .backupName))
    }

    package static var addBackupPlan: Endpoint<AddBackupPlanRequest, BackupPlanDocument> {
        Endpoint(
            .post, "/v1/backup-plans", for: .administrator, "Adds a backup plan.",
            "For administrators. The plan first runs at its next time. Each run also saves the description of the pool.", status: 201,
            problems: [.notFound, .conflict], hasDryRun: true)
    }

    package static var showBackupPlan: Endpoint<NoBody, BackupPlanDocument> {
        Endpoint(
            .get, "/v1/backup-plans/{name}", for: .viewer, "One backup plan.", "It names only the machines and the groups that you see.",
            problems: [.notFound])
    }

    package static var changeBackupPlan: Endpoint<ChangeBackupPlanRequest, BackupPlanDocument> {
        Endpoint(
            .patch, "/v1/backup-plans/{name}", for: .administrator, "Changes a backup plan.",
            "For administrators. A shorter retention deletes backups after the next run.", problems: [.notFound], hasDryRun: true)
    }

    package static var runBackupPlan: Endpoint<NoBody, BackupPlanDocument> {
        Endpoint(
            .post, "/v1/backup-plans/{name}/run", for: .administrator, "Runs a backup plan now, also if it is off.",
            "For administrators. Each backup becomes a task when it can begin. The run is over when `due` is 0.",
            problems: [.notFound, .conflict])
    }

    package static var removeBackupPlan: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/backup-plans/{name}", for: .administrator, "Removes a backup plan.",
            "For administrators. Its backups stay until somebody deletes them.",
            problems: [.notFound])
    }
}
