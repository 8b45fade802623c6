/// A document in pages. To get the following page, a client sends `next` as the query parameter `after`.
package protocol PagedDocument: APIObject {
    /// Absent on the last page.
    var next: String? { get set }

    /// Appends the elements of the following page and takes its `next`.
    mutating func append(_ page: Self)
}

/// A document that the API also has in lists.
package protocol PageElement: APIObject {
    /// The JSON key of the elements in a page, such as `machines`.
    static var listKey: String { get }
}

/// One page of a list.
package struct Page<Element: PageElement>: PagedDocument {
    package var elements: [Element]
    package var next: String?

    package static var schema: SchemaNotes {
        SchemaNotes(
            Element.schema.name + "List", "One page of a list of \(Element.listKey).",
            [
                Field(Element.listKey, "The \(Element.listKey) of this page."),
                Field("next", "The value of `after` for the following page; absent on the last page."),
            ])
    }

    package init(_ elements: [Element], next: String? = nil) {
        self.elements = elements
        self.next = next
    }

    package init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: Key.self)
        elements = try container.decode([Element].self, forKey: Key(stringValue: Element.listKey))
        next = try container.decodeIfPresent(String.self, forKey: Key(stringValue: "next"))
    }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: Key.self)
        try container.encode(elements, forKey: Key(stringValue: Element.listKey))
        try container.encodeIfPresent(next, forKey: Key(stringValue: "next"))
    }

    package mutating func append(_ page: Page) {
        elements += page.elements
        next = page.next
    }

    private struct Key: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }
}
