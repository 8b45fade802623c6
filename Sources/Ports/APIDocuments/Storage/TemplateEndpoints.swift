extension API {
    package static var listTemplates: Endpoint<NoBody, Page<TemplateDocument>> {
        Endpoint(
            .get, "/v1/templates", for: .viewer, "The templates.",
            "Ordered by name, without their vm.cfg. You see your own templates, those of your groups, and approved ones.",
            kind: .list(by: .templateName, hasHistory: true))
    }

    package static var createTemplate: Endpoint<CreateTemplateRequest, TemplateDocument> {
        Endpoint(
            .post, "/v1/templates", for: .user, "Creates a template from a virtual machine or an uploaded package.",
            """
            From a virtual machine: its disks are cloned, also while the machine runs. Its name, UUID, MAC addresses and VNC password are \
            left out. From a package: each disk image in it becomes a disk. `task` is the task that creates the disks.
            """,
            status: 201, problems: [.notFound, .conflict, .badConfiguration])
    }

    package static var showTemplate: Endpoint<NoBody, TemplateDocument> {
        Endpoint(
            .get, "/v1/templates/{name}", for: .viewer, "One template, with its vm.cfg.",
            "Includes the disks of the template.",
            problems: [.notFound])
    }

    package static var changeTemplate: Endpoint<ChangeTemplateRequest, TemplateDocument> {
        Endpoint(
            .patch, "/v1/templates/{name}", for: .user, "Changes the settings of a template, or its approval for all accounts.",
            """
            Virtual machines that were made from the template stay as they are. Only managers approve a template, or change an approved \
            one. The disks of the template are approved with it.
            """,
            problems: [.notFound, .conflict])
    }

    package static var deleteTemplate: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/templates/{name}", for: .user, "Deletes a template with its disks.",
            "Virtual machines that were created from the template stay, because they have their own disks.",
            mayBeginTask: true, problems: [.notFound, .conflict])
    }
}
