package import PoolModel

extension PoolState {
    /// The template that a request names. Nil if it does not exist.
    package func template(_ reference: TemplateReference) -> Template? {
        switch reference {
        case .numbered(let id): templates[id]
        case .named(let name): templates.values.first { $0.name == name }
        }
    }

    static func notFound(_ reference: TemplateReference) -> Refused {
        let name = if case .named(let name) = reference { "template \"\(name)\"" } else { "such template" }
        return Refused(.templateNotFound, "There is no \(name). `ovm template ls` lists the templates.")
    }

    mutating func createTemplate(_ definition: TemplateDefinition, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        try requireFree(definition.name, entry)
        guard templates.count < PoolLimits.templates else {
            throw Refused(.tooManyTemplates, "The pool has reached its limit of \(PoolLimits.templates) templates. Delete some first.")
        }
        guard definition.configuration.utf8.count <= PoolLimits.configurationBytes,
            definition.description.utf8.count <= PoolLimits.descriptionBytes
        else {
            throw Refused(
                .invalidValue,
                definition.configuration.utf8.count > PoolLimits.configurationBytes
                    ? "The configuration is longer than \(PoolLimits.configurationBytes) bytes. Make it shorter."
                    : "The description is longer than \(PoolLimits.descriptionBytes) bytes. Make it shorter.")
        }
        guard !definition.volumes.isEmpty, definition.volumes.allSatisfy({ $0.kind == .templateDisk }) else {
            throw Refused(
                .invalidValue,
                definition.volumes.isEmpty
                    ? "A template needs at least one disk. Choose a machine that has a disk."
                    : "A template can contain only template disks. Set the `kind` of each volume to `template-disk`.")
        }
        try check(definition.requirements)
        try requireHostAccess(to: definition.hostSettings, [], entry)
        let owners = ObjectOwners(owner: entry.account, group: try group(of: definition.group, entry))
        let plan = try plan(definition.volumes, owners, entry)
        // The volumes have been checked one by one. Only together are they approved.
        let isApproved = plan.allSatisfy(\.volume.isApproved)
        let steps = create(
            plan.map { planned in
                var volume = planned.volume
                volume.isApproved = isApproved
                return PlannedVolume(volume: volume, origin: planned.origin)
            }, entry)
        let template = Template(
            id: TemplateID(appliedIndex.number), name: definition.name, description: definition.description,
            configuration: definition.configuration, requirements: definition.requirements, volumes: plan.map(\.volume.id),
            owner: owners.owner, group: owners.group, isApproved: isApproved)
        store(template)
        note(entry, .template, template.name.text, .templateCreated, "Template \"\(template.name)\" was created.", owners)
        return beginJob(.createTemplate, about: .template(template.id), named: template.name.text, owners, steps, entry)
    }

    private func requireFree(_ name: TemplateName, _ entry: PoolEntry) throws(Refused) {
        guard let other = template(.named(name)) else { return }
        guard visibility(of: entry.principal).sees(other) else {
            throw Refused(.templateNameTaken, "The name \"\(name)\" is taken in this pool. Choose another name.")
        }
        throw Refused(
            .templateNameTaken,
            "There is already a template named \"\(name)\". Choose another name, or look at that template: `ovm template show \(name)`.")
    }

    mutating func carryOut(
        _ request: TemplateRequest, on reference: TemplateReference, _ entry: PoolEntry
    ) throws(Refused) -> CommandResult {
        guard let template = template(reference) else { throw Self.notFound(reference) }
        let disks = template.volumes.compactMap { volumes[$0] }
        switch request {
        case .approve(let isApproved):
            if isApproved { for disk in disks { try requireReady(disk) } }
            guard template.isApproved != isApproved else { return .none }
            var changed = template
            changed.isApproved = isApproved
            store(changed)
            for var disk in disks {
                disk.isApproved = isApproved
                store(disk)
            }
            let name = template.name
            let news =
                isApproved
                ? "Template \"\(name)\" is now approved, so every account may use it."
                : """
                Template "\(name)" is no longer approved for shared use. Now only the template's owner, members of the template's group, \
                and accounts with the role `manager` can use it.
                """
            note(entry, .template, template.name.text, .templateChanged, news, template.owners)
            return .none
        case .delete:
            for disk in disks { try requireIdle(disk) }
            try requireRoomForJob()
            storage.change { $0.templates[template.id] = nil }
            note(
                entry, .template, template.name.text, .templateDeleted,
                "Template \"\(template.name)\" was deleted. The deletion of its disks continues in the background.", template.owners)
            return beginDeletion(
                of: disks, .deleteTemplate, about: .template(template.id), named: template.name.text, template.owners, entry)
        }
    }
}

extension Template {
    var owners: ObjectOwners { ObjectOwners(owner: owner, group: group) }
}
