extension API {
    package static var startMachine: Endpoint<NoBody, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/vms/{name}/start", for: .user, "Starts a virtual machine on the best of its preferred servers.",
            """
            Chooses the server by free resources, rules and preferred servers; `explain` shows the choice in advance. Two running machines \
            can use the same disk only if both only read it, or if both share it (`r!` or `w!`). A machine with a local disk starts only \
            on the server that has the disk. If no server can start the machine, the problem lists the reason of each server. The task is \
            done when the domain runs.
            """,
            status: 202, problems: [.notFound, .conflict, .noPlacement])
    }

    package static var stopMachine: Endpoint<StopMachineRequest, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/vms/{name}/stop", for: .user, "Stops a virtual machine.",
            """
            Asks the guest to shut down, and waits without a time limit. With `timeoutSeconds`, the domain is destroyed after that time. \
            With only `force`, the domain is destroyed immediately.
            """,
            isBodyOptional: true, status: 202, problems: [.notFound, .conflict])
    }

    package static var rebootMachine: Endpoint<StopMachineRequest, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/vms/{name}/reboot", for: .user, "Reboots a virtual machine on its server.",
            "Stops the machine with the same options as `stop`, then starts it again on the same server.",
            isBodyOptional: true, status: 202, problems: [.notFound, .conflict])
    }

    package static var pauseMachine: Endpoint<NoBody, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/vms/{name}/pause", for: .user, "Pauses a virtual machine.",
            "The virtual CPUs stop, and the memory stays allocated. Only a running machine can be paused.",
            status: 202, problems: [.notFound, .conflict])
    }

    package static var unpauseMachine: Endpoint<NoBody, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/vms/{name}/unpause", for: .user, "Unpauses a virtual machine.",
            "Only a paused machine can be unpaused.",
            status: 202, problems: [.notFound, .conflict])
    }

    package static var suspendMachine: Endpoint<NoBody, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/vms/{name}/suspend", for: .user, "Suspends a virtual machine: writes its memory to a saved state.",
            """
            Only a running machine can be suspended. The saved state is written to a shared storage root of its server, if one has enough \
            space. Otherwise it is written to the server's own disk, and only that server can resume the machine. `suspendsTo` of the \
            machine shows the location in advance.
            """,
            status: 202, problems: [.notFound, .conflict])
    }

    package static var resumeMachine: Endpoint<NoBody, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/vms/{name}/resume", for: .user, "Resumes a suspended virtual machine from its saved state.",
            """
            Chooses the best of the servers that can read the saved state, as a start does. A saved state is used only once: if the server \
            fails during the resume, the next start is a cold start. A forced stop deletes the saved state.
            """,
            status: 202, problems: [.notFound, .conflict, .noPlacement])
    }

    package static var migrateMachine: Endpoint<MigrateMachineRequest, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/vms/{name}/migrate", for: .user, "Migrates a running virtual machine to another server.",
            """
            Migrates to the given server, or to the best one; `migration` shows the choice in advance. The memory is sent over the agents' \
            own connection. The machine never runs twice: the pool decides when the target takes over. Until then the task can be \
            cancelled. The task is done when the machine runs on the target. Disks in a repository that the target does not see are \
            copied first, while the guest runs.
            """,
            isBodyOptional: true, status: 202, problems: [.notFound, .conflict, .noPlacement])
    }

    package static var checkMigration: Endpoint<NoBody, MigrationCheckDocument> {
        Endpoint(
            .get, "/v1/vms/{name}/migration", for: .viewer, "Whether a virtual machine can migrate, to which server, and what prevents it.",
            """
            Each server has a score, or the reason why it cannot take the machine: CPUs, Xen version, storage that is not shared, bridges, \
            memory or rules. Nothing is changed. If `isLive` is false, the guest is suspended during the whole migration.
            """,
            query: [
                APIParameter("server", .serverName, "the name of the only server to check"),
                APIParameter("repository", .repositoryName, "the repository for the disks that the target does not see"),
            ], problems: [.notFound, .conflict])
    }

    package static var resetMachineStatus: Endpoint<NoBody, MachineDocument> {
        Endpoint(
            .post, "/v1/vms/{name}/reset-status", for: .user, "Clears the Error status of a virtual machine.",
            "Changes `Error` to `PoweredOff` if nothing of the machine is left on any server. Without an error, nothing changes.",
            problems: [.notFound, .conflict])
    }

    package static var lockMachine: Endpoint<NoBody, MachineDocument> {
        Endpoint(
            .put, "/v1/vms/{name}/lock", for: .user, "Locks a virtual machine, so that nobody stops, changes or deletes it.",
            """
            `operations` of the machine lists what the lock still allows, and its tags can change. Every other operation and every other \
            change gets 409 until the machine is unlocked. If the machine is locked already, nothing changes.
            """,
            problems: [.notFound])
    }

    package static var unlockMachine: Endpoint<NoBody, MachineDocument> {
        Endpoint(
            .delete, "/v1/vms/{name}/lock", for: .user, "Unlocks a virtual machine.",
            "If the machine is not locked, nothing changes.",
            problems: [.notFound])
    }
}
