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
        Refused(.templateNotFound, .noSuchTemplate(template: reference.name))
    }

    mutating func createTemplate(_ definition: TemplateDefinition, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        try requireFree(definition.name, entry)
        guard templates.count < PoolLimits.templates else {
            throw Refused(.tooManyTemplates, .templateLimitReached(limit: PoolLimits.templates))
        }
        guard definition.configuration.utf8.count <= PoolLimits.configurationBytes,
            definition.description.utf8.count <= PoolLimits.descriptionBytes
        else {
            throw Refused(
                .invalidValue,
                definition.configuration.utf8.count > PoolLimits.configurationBytes
                    ? .configurationTooLong(limit: PoolLimits.configurationBytes)
                    : .descriptionTooLong(limit: PoolLimits.descriptionBytes))
        }
        guard !definition.volumes.isEmpty, definition.volumes.allSatisfy({ $0.kind == .templateDisk }) else {
            throw Refused(
                .invalidValue,
                definition.volumes.isEmpty
                    ? .templateNeedsDisk
                    : .templateNeedsTemplateDisks)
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
        note(entry, .template, template.name.text, .templateCreated, .templateWasCreated(template: template.name), owners)
        return beginJob(.createTemplate, about: .template(template.id), named: template.name.text, owners, steps, entry)
    }

    private func requireFree(_ name: TemplateName, _ entry: PoolEntry) throws(Refused) {
        guard let other = template(.named(name)) else { return }
        guard visibility(of: entry.principal).sees(other) else {
            throw Refused(.templateNameTaken, .nameIsTaken(name: name))
        }
        throw Refused(.templateNameTaken, .templateExists(template: name))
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
            let news: Message =
                isApproved
                ? .templateApproved(template: name)
                : .templateApprovalWithdrawn(template: name)
            note(entry, .template, template.name.text, .templateChanged, news, template.owners)
            return .none
        case .delete:
            for disk in disks { try requireIdle(disk) }
            try requireRoomForJob()
            storage.change { $0.templates[template.id] = nil }
            note(entry, .template, template.name.text, .templateDeleted, .templateWasDeleted(template: template.name), template.owners)
            return beginDeletion(
                of: disks, .deleteTemplate, about: .template(template.id), named: template.name.text, template.owners, entry)
        }
    }
}

extension Template {
    var owners: ObjectOwners { ObjectOwners(owner: owner, group: group) }
}
