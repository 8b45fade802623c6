import APIDocuments

/// A JSON Schema of the OpenAPI document. It supports only the forms that the query port needs.
indirect enum OpenAPISchema: Sendable {
    /// Any JSON value.
    case any
    /// Any text.
    case text
    /// A text with constraints.
    case form(OpenAPITextForm)
    case time
    case integer
    /// An integer in a range.
    case whole(ClosedRange<Int>)
    /// One of these integers.
    case oneOf([Int])
    case number
    case boolean
    case nullable(OpenAPISchema)
    /// A list, with the possible numbers of elements if they are limited.
    case list(OpenAPISchema, count: ClosedRange<Int>?)
    /// An object whose keys are values too.
    case map(keys: OpenAPISchema, values: OpenAPISchema)
    /// The component schema of this type.
    case named(any APIObject.Type)

    var json: JSONValue { .object(keywords()) }

    /// The type of the named object that the schema refers to; nil if there is none.
    var reference: (any APIObject.Type)? {
        switch self {
        case .named(let type): type
        case .nullable(let inner), .list(let inner, _), .map(_, let inner): inner.reference
        case .any, .text, .form, .time, .integer, .whole, .oneOf, .number, .boolean: nil
        }
    }

    func keywords(isNullable: Bool = false) -> [String: JSONValue] {
        func type(_ name: JSONValue) -> JSONValue { isNullable ? [name, "null"] : name }
        func among(_ values: [JSONValue]) -> JSONValue { .list(values + (isNullable ? [.null] : [])) }
        var keywords: [String: JSONValue?]
        switch self {
        case .any: keywords = [:]
        case .text: keywords = ["type": type("string")]
        case .form(let form):
            keywords = ["type": type("string"), "pattern": form.pattern.map(JSONValue.text), "format": form.format.map(JSONValue.text)]
            keywords["minLength"] = form.length.map { JSONValue($0.lowerBound) }
            keywords["maxLength"] = form.length.map { JSONValue($0.upperBound) }
            if !form.words.isEmpty { keywords["enum"] = among(form.words.map(JSONValue.text)) }
        case .time: keywords = ["type": type("string"), "format": "date-time", "pattern": .text(Self.timePattern)]
        case .integer: keywords = ["type": type("integer"), "format": "int64"]
        case .whole(let range):
            keywords = ["type": type("integer"), "format": "int64"]
            keywords["minimum"] = JSONValue(range.lowerBound)
            keywords["maximum"] = JSONValue(range.upperBound)
        case .oneOf(let numbers): keywords = ["type": type("integer"), "format": "int64", "enum": among(numbers.map { JSONValue($0) })]
        case .number: keywords = ["type": type("number")]
        case .boolean: keywords = ["type": type("boolean")]
        case .nullable(let inner): return inner.keywords(isNullable: true)
        case .list(let element, let count):
            keywords = ["type": type("array"), "items": element.json]
            keywords["minItems"] = count.map { JSONValue($0.lowerBound) }
            keywords["maxItems"] = count.map { JSONValue($0.upperBound) }
        case .map(let keys, let values):
            keywords = ["type": type("object"), "propertyNames": keys.json, "additionalProperties": values.json]
        case .named where isNullable: return ["anyOf": [json, ["type": "null"]]]
        case .named(let type): return ["$ref": .text("#/components/schemas/\(type.schema.name)")]
        }
        return keywords.compactMapValues { $0 }
    }

    /// The format of `APITime`. The pattern also accepts days that do not exist, such as 30 February.
    private static let timePattern =
        "^[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9][.][0-9]{3}Z$"
}

/// The constraints on a text.
struct OpenAPITextForm: Sendable {
    /// An ECMA 262 regular expression for the whole text.
    let pattern: String?
    /// The allowed texts; empty if any text is allowed.
    let words: [String]
    /// The length in Unicode scalars, as in JSON Schema.
    let length: ClosedRange<Int>?
    let format: String?
    let example: String
}
