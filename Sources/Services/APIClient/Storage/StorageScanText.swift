package import APIDocuments

/// The result of `ovm storage scan`.
package enum StorageScanText {
    /// One row for each offer. Servers that find different content get rows of their own.
    package static func table(of found: StorageSearchDocument) -> TextTable {
        var table = TextTable([.init("ADDRESS"), .init("SIZE", .right), .init("CONTENT"), .init("DETAIL"), .init("SERVERS (PATHS)")])
        var rows: [[String]: [String]] = [:]
        for answer in found.servers {
            for offer in answer.offers {
                let size = offer.capacityMiB.map { QuantityText.memory(mebibytes: $0) } ?? ""
                let paths = offer.paths.map { " (\($0))" } ?? ""
                let cells = [offer.address, size, offer.content, offer.detail ?? ""]
                rows[cells, default: []].append(answer.server + paths)
            }
        }
        for row in rows.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
            table.add(row.key + [row.value.joined(separator: ", ")])
        }
        return table
    }

    /// A line for each server that has found nothing.
    package static func warnings(of found: StorageSearchDocument, namesInitiators: Bool) -> [String] {
        found.servers.filter { $0.offers.isEmpty }.map { answer -> String in
            let line = "On \(answer.server): \(answer.cause ?? "The storage offers nothing to this server.")"
            guard namesInitiators, let initiator = answer.initiator else { return line }
            return "\(line) The server's initiator is \(initiator)."
        }
    }
}

extension StorageSearchDocument: NamedDocument {
    package var names: [String] { Set(servers.flatMap(\.offers).map(\.address)).sorted() }
}
