package import APIDocuments

/// The result of `top` for programs: the keys of a list, and the figures of the last minute under the key `usage`.
package struct ListWithUsage<List: NamedDocument>: NamedDocument {
    private enum Key: String, CodingKey {
        case usage
    }

    private let list: List
    private let usage: RecentUsageDocument?

    package init(_ list: List, usage: RecentUsageDocument?) {
        self.list = list
        self.usage = usage
    }

    package var names: [String] { list.names }

    package func encode(to encoder: any Encoder) throws {
        try list.encode(to: encoder)
        var container = encoder.container(keyedBy: Key.self)
        try container.encodeIfPresent(usage, forKey: .usage)
    }
}
