extension API {
    package static var listGroups: Endpoint<NoBody, Page<GroupDocument>> {
        Endpoint(
            .get, "/v1/groups", for: .viewer, "All groups.",
            "Ordered by number. If you do not see the whole pool, the list has only your own groups.",
            kind: .list(by: .natural, hasHistory: true))
    }

    package static var createGroup: Endpoint<CreateGroupRequest, GroupDocument> {
        Endpoint(
            .post, "/v1/groups", for: .administrator, "Creates a group.",
            """
            For administrators. The members of a group share its virtual machines. The limits apply to running virtual machines, and are \
            checked when one starts or grows.
            """,
            status: 201, problems: [.conflict], hasDryRun: true)
    }

    package static var showGroup: Endpoint<NoBody, GroupDocument> {
        Endpoint(
            .get, "/v1/groups/{name}", for: .viewer, "One group.",
            "Includes the members, the limits, and the resources in use.",
            problems: [.notFound])
    }

    package static var changeGroup: Endpoint<ChangeGroupRequest, GroupDocument> {
        Endpoint(
            .patch, "/v1/groups/{name}", for: .administrator, "Changes the name or the limits of a group.",
            "For administrators. Running virtual machines continue to run, even above the new limits.",
            problems: [.notFound, .conflict], hasDryRun: true)
    }

    package static var deleteGroup: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/groups/{name}", for: .administrator, "Deletes a group.",
            "For administrators. Refused while the group has members or virtual machines.",
            problems: [.notFound, .conflict])
    }

    package static var assignMachine: Endpoint<AssignMachineRequest, MachineDocument> {
        Endpoint(
            .post, "/v1/vms/{name}/assign", for: .user, "Gives a virtual machine another owner or another group.",
            "Users can give their virtual machines to another one of their groups. Only managers can change the owner.",
            problems: [.notFound, .conflict], hasDryRun: true)
    }
}
