/// The endpoints that bring back the content of backups.
package enum RestoreAPI {
    package static var restoreBackup: Endpoint<RestoreBackupRequest, RestoreDocument> {
        Endpoint(
            .post, "/v1/backups/{id}/restore", for: .user, "Restores a virtual machine from a backup.",
            """
            Nothing is overwritten without `inPlace`. If the machine no longer exists, it comes back with its name, its UUID and its tags. \
            It also gets its MAC addresses, if an administrator restores it. Otherwise, and with `name`, the result is a copy with a new \
            UUID, new MAC addresses and no tags. The machine stays off. Its vm.cfg passes the same checks as a new one, and its disks count \
            in the quota of its group. A backup of the kind `disk` becomes a new disk.
            """,
            isBodyOptional: true, status: 202, problems: [.notFound, .conflict, .badConfiguration, .elsewhere])
    }

    package static var attachBackup: Endpoint<AttachBackupRequest, RestoreDocument> {
        Endpoint(
            .post, "/v1/backups/{id}/attach", for: .user, "Attaches one disk of a backup read-only to a virtual machine.",
            """
            The pool first restores the disk as a new one, which counts in the quota. The guest can then mount it and copy files. Detach \
            and delete the disk afterwards.
            """,
            status: 202, problems: [.notFound, .conflict, .badConfiguration, .elsewhere])
    }

    package static var testBackup: Endpoint<TestBackupRequest, RestoreDocument> {
        Endpoint(
            .post, "/v1/vms/{name}/backup-test", for: .user, "Tests a backup of a virtual machine.",
            """
            The pool restores a copy, and starts it without a network. The test passes when `qemu-ga` answers, or when the console shows a \
            text. The pool then deletes the copy. The task fails if the test does.
            """,
            isBodyOptional: true, status: 202, problems: [.notFound, .conflict, .badConfiguration, .elsewhere])
    }

    package static var listRestoreTests: Endpoint<NoBody, Page<RestoreTestDocument>> {
        Endpoint(
            .get, "/v1/restore-tests", for: .viewer, "The last restore test of each virtual machine.",
            "Ordered by the name of the machine. Machines that were never tested are left out.", kind: .list(by: .machineName))
    }

    package static var restorePool: Endpoint<RestorePoolRequest, PoolRestoreDocument> {
        Endpoint(
            .post, "/v1/pool/restore", for: .administrator, "Fills this pool from the backups of a lost one.",
            """
            For administrators. Restores groups, accounts, ISO files, templates, the newest backup of each virtual machine, rules and \
            plans. Machines and plans stay off. Objects that this pool has already stay as they are, so you can repeat the restore. One \
            request takes a few seconds and may not reach all objects: repeat it with `backup` and `next` of the answer. With `asOf`, \
            the pool comes back as it was at that time.
            """,
            problems: [.notFound, .conflict, .elsewhere])
    }
}
