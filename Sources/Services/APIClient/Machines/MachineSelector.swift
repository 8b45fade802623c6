package import APIDocuments

/// The virtual machines that a command lists or changes. The pool evaluates it, so it means the same for all commands and for the API.
///
/// A machine must have all the tags, and one value of each other list that is not empty.
package struct MachineSelector: Hashable, Sendable {
    /// Names and patterns.
    package var names: [String]
    /// As `KEY` or `KEY=VALUE`.
    package var tags: [String]
    package var statuses: [String] = []
    package var servers: [String] = []
    /// IP addresses and MAC addresses.
    package var addresses: [String] = []

    package init(names: [String] = [], tags: [String] = []) {
        self.names = names
        self.tags = tags
    }

    /// Whether it asks for more than a name.
    package var hasConditions: Bool { self != MachineSelector(names: names) }

    /// The single name, if the selection cannot include other virtual machines; otherwise nil.
    package var only: String? { names.count == 1 && isPlain ? names[0] : nil }

    private var isPlain: Bool { !names.isEmpty && !hasConditions && !names.contains { NamePattern($0).isWild } }

    /// Returns the names of the selected virtual machines, sorted and without duplicates. Plain names without a condition are not looked
    /// up.
    package func resolve(_ client: PoolClient) async throws(ClientError) -> [String] {
        guard !isPlain else { return Set(names).sorted() }
        return try await machines(client).elements.map(\.name)
    }

    /// Returns the selected virtual machines, sorted by name.
    ///
    /// A request has at most one name and one tag. During an upgrade, a server of release 0.1.0 may answer, and it refuses a second one.
    package func machines(_ client: PoolClient) async throws(ClientError) -> Page<MachineDocument> {
        // The pool sorts each list, and the documents are large. So only several lists are sorted again.
        var found: [MachineDocument] = try await list(name: names.first, tag: tags.first, client)
        for pattern in names.dropFirst() {
            let known: Set<String> = Set(found.map(\.name))
            found += try await list(name: pattern, tag: tags.first, client).filter { !known.contains($0.name) }
        }
        for tag in tags.dropFirst() {
            let tagged: Set<String> = Set(try await list(name: nil, tag: tag, client).map(\.name))
            found.removeAll { !tagged.contains($0.name) }
        }
        if names.count > 1 { found.sort { $0.name < $1.name } }
        return Page(found)
    }

    private func list(name: String?, tag: String?, _ client: PoolClient) async throws(ClientError) -> [MachineDocument] {
        let lists: [(key: String, values: [String?])] = [
            ("name", [name]), ("tag", [tag]), ("status", statuses), ("server", servers), ("address", addresses),
        ]
        var pairs: [(key: String, value: String?)] = []
        for (key, values) in lists {
            for value in values { pairs.append((key: key, value: value)) }
        }
        let path: String = API.listMachines.operation.target([], pairs: pairs)
        var page: Page<MachineDocument> = try await client.send(API.listMachines.operation, to: path).document
        try await client.follow(&page, API.listMachines, path)
        return page.elements
    }
}
