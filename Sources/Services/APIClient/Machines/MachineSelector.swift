import APIDocuments

/// The virtual machines that a command applies to: by name, by pattern, by tag, or all.
package struct MachineSelector: Hashable, Sendable {
    /// Names and patterns. If there are none, only the tags select.
    package let names: [String]
    /// Tags as `KEY` or `KEY=VALUE`. A virtual machine must have all of them.
    package let tags: [String]
    /// Whether all virtual machines of the pool are selected.
    package let isAll: Bool

    package init(names: [String], tags: [String] = [], isAll: Bool = false) {
        self.names = names
        self.tags = tags
        self.isAll = isAll
    }

    /// The single name, if the selection cannot include other virtual machines; otherwise nil.
    package var only: String? { names.count == 1 && tags.isEmpty && !NamePattern(names[0]).isWild ? names[0] : nil }

    /// Returns the names of the selected virtual machines, sorted and without duplicates. A plain name is not looked up, unless there is a
    /// tag.
    package func resolve(_ client: PoolClient) async throws(ClientError) -> [String] {
        if tags.isEmpty, !isAll, !names.contains(where: { NamePattern($0).isWild }) { return Array(Set(names)).sorted() }
        var found: Set<String> = []
        for pattern in names.isEmpty ? ["*"] : names {
            found.formUnion(try await client.machines(name: pattern, tag: tags.first).elements.map(\.name))
        }
        for tag in tags.dropFirst() {
            found.formIntersection(try await client.machines(name: nil, tag: tag).elements.map(\.name))
        }
        return found.sorted()
    }
}
