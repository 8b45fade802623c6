import PoolModel

enum TemplateCommands {
    static func carryOut(
        _ request: TemplateRequest, on template: TemplateReference, _ state: inout PoolState
    ) throws(Refused) -> CommandResult {
        if case .change(let change) = request { try VolumePlanner(state).approve(change, of: template) }
        return try state.storage.carryOut(request, on: template, state.surroundings, &state.context)
    }
}

extension PoolStorage {
    /// The template that a request names. Nil if it does not exist.
    func template(_ reference: TemplateReference) -> Template? {
        switch reference {
        case .numbered(let id): templates[id]
        case .named(let name): templates.values.first { $0.name == name }
        }
    }

    mutating func createTemplate(
        _ definition: TemplateDefinition, _ plan: [PlannedVolume], _ owners: ObjectOwners, _ pool: StorageSurroundings,
        _ context: inout ApplyContext
    ) -> CommandResult {
        // The volumes have been checked one by one. Only together are they approved.
        let isApproved = plan.allSatisfy { $0.volume.isApproved || $0.volume.kind == .iso }
        let steps = create(
            plan.map { planned in
                var volume = planned.volume
                if volume.kind != .iso { volume.isApproved = isApproved }
                return PlannedVolume(volume: volume, origin: planned.origin)
            }, &context)
        let template = Template(
            id: TemplateID(context.index.number), name: definition.name, description: definition.description,
            configuration: definition.configuration, requirements: definition.requirements,
            volumes: plan.filter { $0.volume.kind == .templateDisk }.map(\.volume.id), owner: owners.owner, group: owners.group,
            isApproved: isApproved, spec: definition.spec)
        store(template, at: context.index)
        context.note(.template, template.name.text, .templateCreated, .templateWasCreated(template: template.name), owners)
        return beginJob(.createTemplate, about: .template(template.id), named: template.name.text, owners, steps, pool, &context)
    }

    mutating func carryOut(
        _ request: TemplateRequest, on reference: TemplateReference, _ pool: StorageSurroundings, _ context: inout ApplyContext
    ) throws(Refused) -> CommandResult {
        guard let template = template(reference) else { throw Refused.notFound(reference) }
        let disks = template.volumes.compactMap { volumes[$0] }
        switch request {
        case .approve(let isApproved):
            if isApproved { for disk in disks { try requireReady(disk) } }
            guard template.isApproved != isApproved else { return .none }
            var changed = template
            changed.isApproved = isApproved
            store(changed, at: context.index)
            for var disk in disks {
                disk.isApproved = isApproved
                store(disk, at: context.index)
            }
            let name = template.name
            let news: Message =
                isApproved
                ? .templateApproved(template: name)
                : .templateApprovalWithdrawn(template: name)
            context.note(.template, template.name.text, .templateChanged, news, template.owners)
            return .none
        case .change(let change):
            var changed = template
            (changed.name, changed.description) = (change.name, change.description)
            (changed.configuration, changed.requirements) = (change.configuration.configuration, change.configuration.requirements)
            guard changed != template else { return .none }
            store(changed, at: context.index)
            context.note(.template, changed.name.text, .templateChanged, .templateWasChanged(template: changed.name), template.owners)
            return .none
        case .delete:
            for disk in disks { try requireIdle(disk) }
            try requireRoomForJob()
            change { $0.templates[template.id] = nil }
            context.note(.template, template.name.text, .templateDeleted, .templateWasDeleted(template: template.name), template.owners)
            return beginDeletion(
                of: disks, .deleteTemplate, about: .template(template.id), named: template.name.text, template.owners, pool, &context)
        }
    }
}

extension Template {
    var owners: ObjectOwners { ObjectOwners(owner: owner, group: group) }
}
