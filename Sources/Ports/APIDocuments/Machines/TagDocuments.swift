package struct TagDocument: APIObject {
    package var key: String
    package var value: String

    package static let schema = SchemaNotes(
        "Tag", "A tag of a virtual machine.",
        [
            Field("key", "The key: 1 to 128 characters from `[A-Za-z0-9._/-]`."),
            Field("value", "The value: at most 1,024 bytes of UTF-8."),
        ])

    package init(key: String, value: String) {
        self.key = key
        self.value = value
    }
}

package struct TagListDocument: PagedDocument {
    package var vm: String
    package var tags: [TagDocument]
    package var next: String?

    package static let schema = SchemaNotes(
        "TagList", "The tags of a virtual machine, ordered by key.",
        [
            Field("vm", "The name of the virtual machine."),
            Field("tags", "The tags of this page."),
            Field("next", "The value of `after` for the following page."),
        ])

    package init(vm: String, tags: [TagDocument], next: String? = nil) {
        self.vm = vm
        self.tags = tags
        self.next = next
    }

    package mutating func append(_ page: TagListDocument) {
        tags += page.tags
        next = page.next
    }
}
