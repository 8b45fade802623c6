package import APIDocuments

/// Disks, ISO files and other volumes as text for people.
package enum VolumeText {
    /// - Parameter isMixed: whether the volumes have several kinds. Then a column names them.
    package static func table(of volumes: [VolumeDocument], isMixed: Bool = false) -> TextTable {
        let hasApprovals = volumes.contains { $0.kind != "disk" }
        let hasCauses = volumes.contains { $0.cause != nil }
        var columns: [TextTable.Column] = [.init("NAME")]
        if isMixed { columns.append(.init("KIND")) }
        columns += [.init("SIZE", .right), .init("STATUS", isStatus: true), .init("REPOSITORY"), .init("USED BY")]
        if hasApprovals { columns.append(.init("APPROVED")) }
        columns += [.init("OWNER", isWide: true), .init("GROUP", isWide: true), .init("TASK", .right, isWide: true)]
        columns.append(.init("PATH", isWide: true))
        if hasCauses { columns.append(.init("CAUSE")) }
        var table = TextTable(columns)
        for volume in volumes {
            var cells = [volume.name]
            if isMixed { cells.append(volume.kind) }
            cells += [size(of: volume), volume.status, volume.repository, users(of: volume).joined(separator: ", ")]
            if hasApprovals { cells.append(volume.kind == "disk" ? "" : volume.approved ? "yes" : "no") }
            cells += [volume.owner ?? "", volume.group ?? "", volume.task.map(String.init) ?? "", volume.path]
            if hasCauses { cells.append(volume.cause?.followed(by: volume.remedy) ?? "") }
            table.add(cells)
        }
        return table
    }

    package static func properties(of volume: VolumeDocument) -> PropertyList {
        var list = PropertyList()
        list.add("name", "\(volume.name) (\(volume.id))")
        list.add("kind", volume.kind)
        list.add("status", status: volume.status)
        list.add("cause", volume.cause?.followed(by: volume.remedy))
        list.add("size", exactSize(of: volume))
        list.add("repository", volume.repository)
        list.add("path", volume.path)
        let users = users(of: volume)
        list.add("used by", users.isEmpty ? ["nobody"] : users)
        if volume.kind != "disk" { list.add("approved", volume.approved ? "yes, all accounts may use it" : "no") }
        list.add("owner", volume.owner)
        list.add("group", volume.group)
        list.add("made with", volume.madeWith)
        list.add("SHA-256", volume.sha256)
        list.add("contents", (volume.contents?.members ?? []).map(words))
        list.add("virtual machine", volume.contents?.machine.map(words))
        list.add("task", volume.task.map(String.init))
        return list
    }

    /// The message after a disk was created or changed.
    package static func sentence(of disk: VolumeDocument) -> String {
        let task = disk.task.map { " Task \($0) is in progress." } ?? ""
        let name = "\(disk.kind == "iso" ? "ISO file" : "Disk") \"\(disk.name)\""
        return TextTable.printable(
            "\(name) is \(phrase(ofStatus: disk.status)) (\(exactSize(of: disk)) in repository \"\(disk.repository)\").\(task)")
    }

    /// The confirmation of a resize. The document has the old size until the task ends.
    package static func sentence(of disk: VolumeDocument, enlargedTo mebibytes: Int) -> String {
        if disk.status == "ready", disk.sizeMiB >= mebibytes {
            return TextTable.printable("The size of disk \"\(disk.name)\" is now \(exactSize(of: disk)).")
        }
        guard disk.status == "resizing", let task = disk.task else { return sentence(of: disk) }
        return TextTable.printable("Disk \"\(disk.name)\" is being enlarged to \(exactSize(mebibytes)) by task \(task).")
    }

    /// The status of a volume or a template, as words after "is".
    static func phrase(ofStatus status: String) -> String {
        ["creating": "being created", "resizing": "being resized", "moving": "being moved", "deleting": "being deleted"][status] ?? status
    }

    /// The command that deletes a volume.
    package static func deletion(of volume: VolumeDocument) -> String {
        "ovm \(volume.kind == "iso" ? "iso" : "disk") delete \(volume.name)"
    }

    /// The size without rounding, which could hide a change that the operator has just made.
    private static func exactSize(of volume: VolumeDocument) -> String {
        volume.sizeMiB > 0 ? exactSize(volume.sizeMiB) : size(of: volume)
    }

    private static func exactSize(_ mebibytes: Int) -> String {
        mebibytes.isMultiple(of: 1_024) ? "\(mebibytes / 1_024) GiB" : "\(mebibytes) MiB"
    }

    private static func size(of volume: VolumeDocument) -> String {
        volume.sizeMiB == 0 ? "unknown" : QuantityText.memory(mebibytes: volume.sizeMiB)
    }

    private static func users(of volume: VolumeDocument) -> [String] {
        let present = volume.machines + (volume.template.map { ["template \($0)"] } ?? [])
        guard present.isEmpty, let use = volume.formerUse else { return present }
        let owners = [use.owner.map { "owner \($0)" }, use.group.map { "group \($0)" }].compactMap(\.self).joined(separator: ", ")
        return ["formerly \(use.vm ?? "another machine")" + (owners.isEmpty ? "" : " (\(owners))")]
    }

    private static func words(_ member: PackageMemberDocument) -> String {
        "\(member.name), \(member.format), \(QuantityText.memory(mebibytes: member.sizeMiB))"
    }

    private static func words(_ machine: PackagedMachineDocument) -> String {
        let memory = QuantityText.memory(mebibytes: machine.memoryMiB)
        let (processors, interfaces) = (
            QuantityText.count(machine.virtualCPUs, "virtual CPU"), QuantityText.count(machine.interfaces, "interface")
        )
        return "\(machine.name), \(memory), \(processors), \(interfaces)"
    }
}
