/// A JSON object of the API. The OpenAPI document has its keys and their types from `init(from:)`, and everything else from `schema`.
package protocol APIObject: Codable, Hashable, Sendable {
    static var schema: SchemaNotes { get }
}

/// The facts about an object that its Swift type does not show. A test checks that each key has exactly one field.
package struct SchemaNotes: Sendable {
    /// The name in the components of the OpenAPI document.
    package let name: String
    package let summary: String
    package let fields: [Field]
    /// Lists of which at least one must have this number of different elements; empty if there is no such constraint.
    package let leastElements: [(key: String, count: Int)]

    init(_ name: String, _ summary: String, _ fields: [Field], leastElements: [(key: String, count: Int)] = []) {
        self.name = name
        self.summary = summary
        self.fields = fields
        self.leastElements = leastElements
    }
}

/// The description of one key of an object, and the constraints on its value.
package struct Field: Sendable {
    package let key: String
    package let form: ValueForm?
    /// The possible numbers of elements of a list.
    package let count: ClosedRange<Int>?
    package let description: String

    init(_ key: String, _ form: ValueForm?, count: ClosedRange<Int>? = nil, _ description: String) {
        self.key = key
        self.form = form
        self.count = count
        self.description = description
    }

    init(_ key: String, count: ClosedRange<Int>? = nil, _ description: String) { self.init(key, nil, count: count, description) }
}
