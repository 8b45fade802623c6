extension API {
    private static var atNextStart: APIParameter {
        APIParameter("atNextStart", .flag, "true saves the change for the next stop or reboot")
    }

    package static var attachDisk: Endpoint<AttachDiskRequest, MachineDocument> {
        Endpoint(
            .post, "/v1/vms/{name}/disks", for: .user, "Attaches a disk. If the machine runs, this starts a task (202).",
            """
            If the machine is powered off, only its vm.cfg changes. If it runs, its server attaches the disk, and then the vm.cfg changes. \
            A disk that the server cannot access is refused. The pool writes the vm.cfg again, in its own format. Users may attach only \
            raw disks in the pool's `allowedDiskPaths`.
            """,
            query: [atNextStart], mayBeginTask: true, problems: [.notFound, .conflict, .noPlacement, .badConfiguration], hasDryRun: true)
    }

    package static var detachDisk: Endpoint<NoBody, MachineDocument> {
        Endpoint(
            .delete, "/v1/vms/{name}/disks/{device}", for: .user,
            "Detaches a disk. Its file stays. If the machine runs, this starts a task (202).",
            """
            The guest is asked to release the disk. If it does not release the disk within 10 seconds, the task fails. With `force`, the \
            disk is then removed, and the guest loses data that it has not written yet.
            """,
            query: [APIParameter("force", .flag, "true removes it even if the guest does not release it"), atNextStart], mayBeginTask: true,
            problems: [.notFound, .conflict, .badConfiguration])
    }

    package static var insertMedium: Endpoint<InsertMediumRequest, MachineDocument> {
        Endpoint(
            .put, "/v1/vms/{name}/cds/{device}", for: .user,
            "Inserts a medium into a CD drive, or replaces it. If the machine runs, this starts a task (202).",
            "On a running machine, this needs hardware virtualization (HVM).",
            query: [atNextStart], mayBeginTask: true, problems: [.notFound, .conflict, .noPlacement, .badConfiguration])
    }

    package static var ejectMedium: Endpoint<NoBody, MachineDocument> {
        Endpoint(
            .delete, "/v1/vms/{name}/cds/{device}", for: .user,
            "Ejects the medium of a CD drive. If the machine runs, this starts a task (202).",
            "The empty drive stays. On a running machine, this needs hardware virtualization (HVM).",
            query: [atNextStart], mayBeginTask: true, problems: [.notFound, .conflict, .badConfiguration])
    }

    package static var attachInterface: Endpoint<AttachInterfaceRequest, MachineDocument> {
        Endpoint(
            .post, "/v1/vms/{name}/interfaces", for: .user, "Attaches a network interface. If the machine runs, this starts a task (202).",
            """
            Works like attaching a disk. The server must have the bridge, with enough free bandwidth for `rate`. Without a MAC address, \
            the machine gets a permanent one. `bridge` must name a network that the machine's group may use.
            """,
            query: [atNextStart], mayBeginTask: true, problems: [.notFound, .conflict, .noPlacement, .badConfiguration], hasDryRun: true)
    }

    package static var detachInterface: Endpoint<NoBody, MachineDocument> {
        Endpoint(
            .delete, "/v1/vms/{name}/interfaces/{interface}", for: .user,
            "Detaches a network interface. If the machine runs, this starts a task (202).",
            """
            Give the MAC address of the interface, or its position in the list of interfaces, counted from 0. If the guest does not \
            release the interface within 10 seconds, it is removed. With `force`, the guest is not asked.
            """,
            query: [APIParameter("force", .flag, "true removes it even if the guest does not release it"), atNextStart], mayBeginTask: true,
            problems: [.notFound, .conflict, .badConfiguration])
    }
}
