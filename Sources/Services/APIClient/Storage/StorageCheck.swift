import PoolModel
package import APIDocuments

/// The files of repositories compared with the pool's volumes. This document is made here.
package struct StorageCheckDocument: Codable, Hashable, Sendable {
    package struct Repository: Codable, Hashable, Sendable {
        package var name: String
        /// The files that belong to no volume or do not match theirs, or all files.
        package var files: [StoredFileDocument]
        /// The names of complete volumes whose files are missing.
        package var missing: [String]
    }

    package var repositories: [Repository]

    package init(repositories: [Repository]) { self.repositories = repositories }
}

extension StoredFileDocument {
    /// Whether the file is not the one that the pool has recorded for its volume.
    package var isAtOdds: Bool { volume != nil && (expectedMiB != nil || note ?? "own" != "own") }
}

extension StorageCheckDocument: NamedDocument {
    package var names: [String] { repositories.flatMap { $0.files.map(\.file) } }
}

extension StorageCheckDocument.Repository {
    /// - Parameters:
    ///   - volumes: the volumes of the repository that the caller sees.
    ///   - keepsAll: whether the document has all files, and not only those without a volume.
    package init(_ name: String, files: [StoredFileDocument], volumes: [VolumeDocument], keepsAll: Bool) {
        let present = Set(files.compactMap(\.volume))
        self.init(
            name: name, files: keepsAll ? files : files.filter { $0.volume == nil || $0.isAtOdds },
            missing: volumes.filter {
                ["ready", "resizing", "moving", "missing", "unreachable"].contains($0.status) && !present.contains($0.name)
            }.map(
                \.name))
    }
}

extension PoolClient {
    package func checkStorage(_ names: [String], keepsAll: Bool) async throws(ClientError) -> StorageCheckDocument {
        var document = StorageCheckDocument(repositories: [])
        for name in names {
            let volumes = try await volumes(repository: name).elements
            var found = StorageCheckDocument.Repository(
                name, files: try await files(of: name).elements, volumes: volumes, keepsAll: keepsAll)
            if !found.missing.isEmpty {
                // A volume that was deleted between the two reads is not missing.
                let present = Set(try await self.volumes(repository: name).elements.map(\.name))
                found.missing.removeAll { !present.contains($0) }
            }
            document.repositories.append(found)
        }
        return document
    }
}

extension RepositoryText {
    package static func text(of check: StorageCheckDocument) -> TextBlocks {
        var blocks: [any StyledText] = []
        let files = check.repositories.flatMap { repository in repository.files.map { (repository.name, $0) } }
        if !files.isEmpty {
            var table = TextTable([
                .init("REPOSITORY"), .init("FILE"), .init("SIZE", .right), .init("ON DISK", .right), .init("CHANGED"), .init("VOLUME"),
                .init("USED BY"),
            ])
            for (repository, file) in files {
                let changed: String = file.changedAt.map { QuantityText.time($0) } ?? "-"
                table.add([
                    repository, file.file, QuantityText.bytes(file.bytes), QuantityText.bytes(file.allocatedBytes),
                    changed, file.volume ?? "-", (file.machines ?? ["-"]).joined(separator: ", "),
                ])
            }
            blocks.append(table)
        }
        blocks.append(sentence(strangers: files.count { $0.1.volume == nil }))
        for repository in check.repositories { blocks += advice(about: repository).map { TextTable.printable($0) + "\n" } }
        for repository in check.repositories where !repository.missing.isEmpty {
            let names = TextTable.printable(repository.missing.joined(separator: ", "))
            blocks.append(
                "These disks or ISO files are missing from repository \"\(repository.name)\": \(names). Restore them from a backup.\n")
        }
        return TextBlocks(blocks)
    }

    private static func advice(about repository: StorageCheckDocument.Repository) -> [String] {
        var lines: [String] = []
        let (unknown, adopt) = (repository.files.filter { $0.volume == nil }, "ovm storage adopt \(repository.name)")
        if unknown.contains(where: { $0.note == "other" }) {
            lines.append("A pool has made some of the unknown files. `\(adopt)` brings them back.")
        }
        for file in unknown {
            guard let machines = file.machines else { continue }
            let remedy = file.format == nil ? " To make it a disk of the pool, run `\(adopt) --file \(file.file.shellWord)`." : ""
            lines.append("Do not delete \(file.file): \(machines.joined(separator: ", ")) uses it.\(remedy)")
        }
        for file in repository.files where file.isAtOdds {
            let volume = file.volume ?? ""
            let fault =
                file.expectedMiB.map { "\(file.file) has \(file.bytes) bytes, but \"\(volume)\" should have \($0) MiB." }
                ?? "The pool did not make \(file.file) for \"\(volume)\"."
            lines.append("\(fault) If the file has the right content, run `\(adopt) --file \(file.file.shellWord)`.")
        }
        return lines
    }

    private static func sentence(strangers: Int) -> String {
        guard strangers > 0 else { return "No unknown files were found.\n" }
        let count = strangers == 1 ? "1 file is" : "\(strangers) files are"
        return "\(count) unknown to the pool. The pool never deletes unknown files.\n"
    }
}
