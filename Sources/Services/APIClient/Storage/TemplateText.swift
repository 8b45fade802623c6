package import APIDocuments

/// Templates as text for people.
package enum TemplateText {
    package static func table(of templates: [TemplateDocument]) -> TextTable {
        let hasCauses = templates.contains { $0.cause != nil }
        var columns: [TextTable.Column] = [
            .init("NAME"), .init("STATUS", isStatus: true), .init("TYPE"), .init("MEMORY", .right), .init("VCPUS", .right),
            .init("DISKS", .right), .init("APPROVED"), .init("OWNER", isWide: true), .init("GROUP", isWide: true),
            .init("TASK", .right, isWide: true), .init("DESCRIPTION"),
        ]
        if hasCauses { columns.append(.init("CAUSE")) }
        var table = TextTable(columns)
        for template in templates {
            let cells = [
                template.name, template.status, template.domainType, QuantityText.memory(mebibytes: template.memoryMiB),
                String(template.virtualCPUs), QuantityText.memory(mebibytes: template.disks.reduce(0) { $0 + $1.sizeMiB }),
                template.approved ? "yes" : "no", template.owner ?? "", template.group ?? "", template.task.map(String.init) ?? "",
                template.description,
            ]
            table.add(hasCauses ? cells + [template.cause?.followed(by: template.remedy) ?? ""] : cells)
        }
        return table
    }

    package static func properties(of template: TemplateDocument) -> PropertyList {
        var list = PropertyList()
        list.add("name", "\(template.name) (\(template.id))")
        if !template.description.isEmpty { list.add("description", template.description) }
        list.add("status", status: template.status)
        list.add("cause", template.cause?.followed(by: template.remedy))
        list.add("type", template.domainType)
        list.add("firmware", template.firmware)
        list.add("operating system", template.os)
        list.add("memory", QuantityText.memory(mebibytes: template.memoryMiB))
        list.add("virtual CPUs", String(template.virtualCPUs))
        list.add("boots from", template.bootOrder.map(MachineText.bootDevices))
        list.add("networks", template.networks ?? [])
        list.add("disks", template.disks.map { "\($0.volume), \(QuantityText.memory(mebibytes: $0.sizeMiB))" })
        list.add("approved", template.approved ? "yes, all accounts may use it" : "no")
        list.add("owner", template.owner)
        list.add("group", template.group)
        list.add("task", template.task.map(String.init))
        return list
    }

    /// The message after a template was created.
    package static func sentence(of template: TemplateDocument) -> String {
        let task = template.task.map { " Task \($0) is creating its disks." } ?? ""
        let approval =
            template.approved
            ? "" : " An account with the role `manager` can share it with everybody: `ovm template approve \(template.name)`."
        return TextTable.printable("Template \"\(template.name)\" is \(VolumeText.phrase(ofStatus: template.status)).\(task)\(approval)")
    }
}
