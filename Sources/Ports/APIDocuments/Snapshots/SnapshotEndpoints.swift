/// The endpoints about the snapshots of virtual machines.
package enum SnapshotAPI {
    package static var listSnapshots: Endpoint<NoBody, Page<SnapshotDocument>> {
        Endpoint(
            .get, "/v1/snapshots", for: .viewer, "The snapshots of the virtual machines that you see.",
            "The oldest comes first. They have no vm.cfg.",
            kind: .list(by: .natural, hasHistory: true), query: [APIParameter("vm", .machineName, "only those of this virtual machine")],
            problems: [.notFound])
    }

    package static var createSnapshot: Endpoint<CreateSnapshotRequest, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/vms/{name}/snapshots", for: .user, "Takes a snapshot of a virtual machine.",
            """
            The snapshot has the vm.cfg, and all disks that the machine can write to, at one moment. The machine may run. Each disk counts \
            with its full size in the quota of the group. A repository that cannot clone gets a full copy. The snapshot has the `id` of \
            the task. If the task fails, the pool deletes the snapshot.
            """,
            isBodyOptional: true, status: 202, problems: [.notFound, .conflict])
    }

    package static var showSnapshot: Endpoint<NoBody, SnapshotDocument> {
        Endpoint(
            .get, "/v1/vms/{name}/snapshots/{snapshot}", for: .viewer, "One snapshot, with its vm.cfg.",
            "To make a new machine from the snapshot, send its name in POST /v1/vms/{name}/clone.", problems: [.notFound])
    }

    package static var changeSnapshot: Endpoint<ChangeSnapshotRequest, SnapshotDocument> {
        Endpoint(
            .patch, "/v1/vms/{name}/snapshots/{snapshot}", for: .user, "Changes when a snapshot expires.",
            "The pool deletes a snapshot that has expired.", problems: [.notFound, .conflict])
    }

    package static var rollBackToSnapshot: Endpoint<RollbackRequest, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/vms/{name}/snapshots/{snapshot}/rollback", for: .user, "Rolls a virtual machine back to a snapshot.",
            """
            The machine must be off. A new snapshot keeps its present state, and has the `id` of the task. The machine gets the old vm.cfg \
            and clones of the old disks in one step, so a task that fails leaves it unchanged. The disks keep their names, and get new \
            paths. A disk that was attached after the snapshot is detached, and stays in the pool.
            """,
            isBodyOptional: true, status: 202, problems: [.notFound, .conflict, .badConfiguration])
    }

    package static var deleteSnapshot: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/vms/{name}/snapshots/{snapshot}", for: .user, "Deletes a snapshot.",
            "The machine, its other snapshots and their clones do not change. The disks of the snapshot go to the bin.",
            mayBeginTask: true, problems: [.notFound, .conflict])
    }
}
