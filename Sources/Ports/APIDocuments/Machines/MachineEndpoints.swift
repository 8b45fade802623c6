extension API {
    package static var listMachines: Endpoint<NoBody, Page<MachineDocument>> {
        Endpoint(
            .get, "/v1/vms", for: .viewer, "All virtual machines, or a selection.",
            """
            Ordered by name, without their vm.cfg. A machine must match each given parameter. `name`, `tag`, `status`, `server` and \
            `address` can be repeated, up to \(APIParameter.mostValues) times. A machine must then have all the tags, and one value of \
            each other parameter. The command line selects machines in the same way.
            """,
            kind: .list(by: .machineName),
            query: [
                APIParameter(
                    "name", .printable, "only names that match this pattern: * matches any characters, ? matches one", isRepeatable: true),
                APIParameter("tag", .selectingTag, "only those with this tag: KEY, or KEY=VALUE", isRepeatable: true),
                APIParameter("status", .machineStatus, "only those in this status", isRepeatable: true),
                APIParameter("server", .serverName, "only those on the server with this name", isRepeatable: true),
                APIParameter("address", .anyAddress, "only those with this IP address or MAC address", isRepeatable: true),
            ], problems: [.notFound])
    }

    package static var createMachine: Endpoint<CreateMachineRequest, MachineCreatedDocument> {
        Endpoint(
            .post, "/v1/vms", for: .user, "Creates a virtual machine, from a vm.cfg or from a template or an ISO file.",
            """
            Accepts the vm.cfg in the syntax of xm and of xl. An error in it gets 422 with its line and column. `warnings` lists settings \
            that are not fully supported, and disks and MAC addresses that another virtual machine also has. The new machine is \
            `PoweredOff`, unless `start` is true. Only administrators can use settings that give access to a server. The disks of all \
            others must be volumes that they may use, or files in the pool's `allowedDiskPaths`. Otherwise the request is refused with \
            `administrator-needed`, and the problem names the settings. Without `configuration`, the server writes the vm.cfg. The new \
            machine can then have copies of a template's disks, new empty disks, and an ISO file to install from. `task` creates these \
            disks. With `start`, the machine starts as soon as they are ready.
            """,
            status: 201, problems: [.notFound, .conflict, .badConfiguration], hasDryRun: true)
    }

    package static var showMachine: Endpoint<NoBody, MachineDocument> {
        Endpoint(
            .get, "/v1/vms/{name}", for: .viewer, "One virtual machine.",
            """
            Includes the vm.cfg, the server, and the `operations` that the status and the lock allow. `unmanagedDomains` lists unmanaged \
            domains of the machine. If the machine should run but does not, `blockedReason` says why.
            """,
            problems: [.notFound])
    }

    package static var changeMachine: Endpoint<ChangeMachineRequest, MachineDocument> {
        Endpoint(
            .patch, "/v1/vms/{name}", for: .user,
            "Changes name, size, servers, rules or vm.cfg. If the machine runs, a new size starts a task (202).",
            """
            Memory and virtual CPUs of a running machine can grow up to `maximumMemoryMiB` and `maximumVirtualCPUs`, if its server has \
            enough free resources. This starts a task. Without `force`, the machine cannot lose more than half of its memory. Preferred \
            servers apply from the next start; an empty list means all servers. With `autostart` off, the pool does not restart the \
            machine after its server was off.
            """,
            mayBeginTask: true, problems: [.notFound, .conflict, .noPlacement, .badConfiguration], hasDryRun: true)
    }

    package static var deleteMachine: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/vms/{name}", for: .user, "Deletes a virtual machine. Its disks stay, unless the request says otherwise.",
            """
            The machine must be `PoweredOff`, or in `Error` and on no server. With `disks`, its disks are deleted too, except those that \
            another virtual machine or a template uses. This starts a task: the answer is 202, and `Location` is the path of the task.
            """,
            query: [APIParameter("disks", .flag, "true deletes its disks too")], mayBeginTask: true, problems: [.notFound, .conflict])
    }

    package static var cloneMachine: Endpoint<CloneMachineRequest, MachineCreatedDocument> {
        Endpoint(
            .post, "/v1/vms/{name}/clone", for: .user, "Clones a virtual machine with its disks.",
            """
            The clone gets copies of all disks, and a new UUID and new MAC addresses. Disks that virtual machines share (`w!`) stay \
            shared. If the original runs, the guest of the clone boots as if its power had failed. The clone gets its own IP addresses, and a copy \
            of the firewall and of the cloud-init settings, with its own host name.
            """,
            status: 201, problems: [.notFound, .conflict, .badConfiguration])
    }

    package static var explainMachine: Endpoint<NoBody, ExplanationDocument> {
        Endpoint(
            .get, "/v1/vms/{name}/explain", for: .viewer, "The server on which a virtual machine would start, and why.",
            """
            Each server has a score, or the reason why it is refused. The first server is `chosen`. Nothing is changed. Send `memoryMiB`, \
            `virtualCPUs` or `without` to test other conditions.
            """,
            query: [
                APIParameter("memoryMiB", .memory, "assume this much memory"),
                APIParameter("virtualCPUs", .virtualCPUs, "assume this many virtual CPUs"),
                APIParameter("without", .serverNames, "assume that these servers are gone; names separated by commas"),
            ], problems: [.notFound])
    }

    package static var explainConfiguration: Endpoint<ExplainRequest, ExplanationDocument> {
        Endpoint(
            .post, "/v1/explain", for: .viewer, "The server on which a new virtual machine would start. Nothing is created.",
            """
            Works like `explain` of an existing machine, for a vm.cfg text. Send the tags of the new machine too, since rules can select \
            machines by tag.
            """,
            kind: .read, problems: [.notFound, .badConfiguration])
    }
}
