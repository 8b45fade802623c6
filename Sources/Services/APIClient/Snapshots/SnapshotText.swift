package import APIDocuments

/// Snapshots as text for people.
package enum SnapshotText {
    package static func table(of snapshots: [SnapshotDocument]) -> TextTable {
        var table = TextTable([
            .init("VM"), .init("NAME"), .init("STATUS", isStatus: true), .init("TAKEN"), .init("CONSISTENCY"), .init("MEMORY"),
            .init("SIZE", .right), .init("EXPIRES"), .init("TASK", .right, isWide: true), .init("DESCRIPTION"),
        ])
        for snapshot in snapshots {
            table.add([
                snapshot.vm, snapshot.name, snapshot.status, QuantityText.time(snapshot.createdAt), snapshot.consistency,
                snapshot.memoryMiB == nil ? "no" : "yes", QuantityText.memory(mebibytes: snapshot.sizeMiB), expiry(of: snapshot),
                snapshot.task.map(String.init) ?? "", snapshot.description,
            ])
        }
        return table
    }

    package static func properties(of snapshot: SnapshotDocument) -> PropertyList {
        var list = PropertyList()
        list.add("name", "\(snapshot.name) (\(snapshot.id))")
        list.add("virtual machine", snapshot.vm)
        if !snapshot.description.isEmpty { list.add("description", snapshot.description) }
        list.add("status", status: snapshot.status)
        list.add("task", snapshot.task.map(String.init))
        list.add("taken", QuantityText.time(snapshot.createdAt))
        list.add("expires", expiry(of: snapshot))
        list.add("consistency", snapshot.consistency)
        list.add("memory", snapshot.memoryMiB.map { QuantityText.memory(mebibytes: $0) })
        list.add("disks", snapshot.disks.map { "\($0.name), \(QuantityText.memory(mebibytes: $0.sizeMiB)) in \($0.repository)" })
        if !snapshot.missingPaths.isEmpty { list.add("left out", snapshot.missingPaths) }
        return list
    }

    package static func expiry(of snapshot: SnapshotDocument) -> String { snapshot.expiresAt.map(QuantityText.time) ?? "never" }
}

extension SnapshotDocument: NamedDocument {
    package var names: [String] { [name] }
}
