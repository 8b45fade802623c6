package import APIDocuments

/// Repositories and their files as text for people.
package enum RepositoryText {
    package static func table(of repositories: [RepositoryDocument]) -> TextTable {
        var table = TextTable([
            .init("NAME"), .init("KIND"), .init("LOCATION"), .init("STATUS", isStatus: true), .init("FREE", .right), .init("SIZE", .right),
            .init("ALLOCATED", .right), .init("CLONES"), .init("VOLUMES", .right), .init("SERVERS"), .init("ID", .right, isWide: true),
            .init("IDENTITY", isWide: true),
        ])
        for repository in repositories {
            let location = repository.source ?? repository.location
            table.add([
                repository.name, repository.kind, location, repository.status, amount(repository.freeMiB),
                amount(repository.capacityMiB), allocation(of: repository) ?? "",
                repository.canClone.map { $0 ? "at once" : "copies" } ?? "", String(repository.volumeCount),
                repository.servers.joined(separator: ","), String(repository.id), repository.identity,
            ])
        }
        return table
    }

    package static func properties(of repository: RepositoryDocument) -> PropertyList {
        var list = PropertyList()
        list.add("name", "\(repository.name) (\(repository.id))")
        list.add("kind", repository.kind)
        list.add("location", repository.location)
        if let source = repository.source { list.add("source", source) }
        if let version = repository.nfsVersion { list.add("NFS version", version) }
        if let portals = repository.portals { list.add("portals", portals.joined(separator: ", ")) }
        list.add("identity", repository.identity)
        list.add("status", status: repository.status)
        if let free = repository.freeMiB, let capacity = repository.capacityMiB {
            list.add("free", "\(amount(free)) of \(amount(capacity))")
        }
        let limit = repository.overcommitPercent.map { "; the limit is \($0) %" } ?? ""
        list.add("allocated", allocation(of: repository).map { "\(amount(repository.allocatedMiB)) (\($0) of the size\(limit))" })
        list.add("bin", repository.binMiB.flatMap { $0 > 0 ? amount($0) : nil })
        list.add("clones", repository.canClone.map { $0 ? "ready at once, without a copy" : "full copies" })
        list.add("copy limit", repository.copyLimitMiBPerSecond.map { "\($0) MiB/s on each server" })
        list.add("servers", repository.servers.isEmpty ? "no server sees it" : repository.servers.joined(separator: ", "))
        for copy in repository.oldCopies ?? [] { list.add("old copy on \(copy.server)", lastWrite(to: copy)) }
        list.add("ran on a copy", repository.strayMachines?.joined(separator: ", "))
        for connection in repository.connections ?? [] {
            let paths = connection.expectedPaths.map { " (paths: \(connection.paths ?? 0) of \($0))" } ?? ""
            let encryption: String = connection.encryption.map { ", \($0.split(separator: "-").joined(separator: " "))" } ?? ""
            list.add("on \(connection.server)", "\(connection.cause ?? "connected")\(encryption)\(paths)")
        }
        if let owner = repository.lockedBy { list.add("locked by", owner) }
        list.add("volumes", String(repository.volumeCount))
        list.add("task", repository.task.map(String.init))
        return list
    }

    /// The sizes of all volumes in percent of the capacity.
    private static func allocation(of repository: RepositoryDocument) -> String? {
        guard let allocated = repository.allocatedMiB, let capacity = repository.capacityMiB, capacity > 0 else { return nil }
        return "\(Int(Double(allocated) * 100 / Double(capacity))) %"
    }

    package static func table(of bin: BinDocument) -> TextTable {
        var table = TextTable([
            .init("NAME"), .init("KIND"), .init("SIZE", .right), .init("ON DISK", .right), .init("REPOSITORY"), .init("DELETED"),
            .init("ENTRY"),
        ])
        for volume in bin.volumes {
            table.add([
                volume.name, volume.kind, QuantityText.bytes(volume.bytes), QuantityText.bytes(volume.allocatedBytes), volume.repository,
                QuantityText.time(volume.deletedAt), volume.entry,
            ])
        }
        return table
    }

    private static func amount(_ mebibytes: Int?) -> String { mebibytes.map { QuantityText.memory(mebibytes: $0) } ?? "" }
}

extension RepositoryText {
    /// The message after a repository was added.
    package static func sentence(of repository: RepositoryDocument) -> String {
        let space = repository.freeMiB.map { " with \(QuantityText.memory(mebibytes: $0)) free" } ?? ""
        let begin = TextTable.printable("Repository \"\(repository.name)\" is \(repository.status)\(space).")
        if repository.source != nil, !repository.servers.isEmpty { return "\(begin) All servers connect it, also those that join later." }
        switch repository.servers.count {
        case 0:
            return TextTable.printable(
                """
                Repository "\(repository.name)" was added, but no server has reported access to it yet. Wait a moment, then check with \
                `ovm storage ls`.
                """
            )
        case 1:
            return TextTable.printable(
                """
                \(begin) Only server \(repository.servers[0]) sees it, so a migration must copy the disks in this repository. \
                If the storage is shared, mount it under the same path on the other servers.
                """)
        default: return TextTable.printable("\(begin) These servers see it: \(repository.servers.joined(separator: ", ")).")
        }
    }
}

extension BinDocument: NamedDocument {
    package var names: [String] { volumes.map(\.name) }
}
