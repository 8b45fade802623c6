import APIDocuments
import FoundationEssentials
import PoolRequests

/// The fields of a document as text. The name of a nested field has dots. With these fields, objects can be compared by exactly the values
/// that the query port shows.
struct DocumentFields: Hashable, Sendable {
    private(set) var texts: [String: String] = [:]

    init() {}

    /// - Parameter without: the fields to ignore, with all their nested fields.
    init(_ document: some Encodable, without: Set<String> = []) throws(APIRefusal) {
        do {
            let value = try APIJSON.decode(JSONValue.self, from: APIJSON.encode(document))
            guard case .object(let members) = value else { return }
            for (name, member) in members where !without.contains(name) { add(member, as: name) }
        } catch {
            // Our own documents can always be encoded.
            throw APIRefusal(
                .internalError, cause: "The server cannot handle the request because of an internal error.",
                remedy: "Report this as a bug in ovm, and attach the agent's log.")
        }
    }

    mutating func add(_ text: String, as name: String) { texts[name] = Self.cut(text) }

    private mutating func add(_ value: JSONValue, as name: String) {
        if case .object(let members) = value {
            for (inner, member) in members { add(member, as: "\(name).\(inner)") }
        } else {
            texts[name] = Self.cut(value.text)
        }
    }

    /// Lists the differences from `former`, sorted by name.
    func differences(from former: DocumentFields) -> [FieldDiffDocument] {
        Set(texts.keys).union(former.texts.keys).sorted().compactMap { name in
            guard texts[name] != former.texts[name] else { return nil }
            return FieldDiffDocument(name: name, before: former.texts[name], after: texts[name])
        }
    }

    private static func cut(_ text: String) -> String {
        text.count <= APILimits.fieldCharacters ? text : "\(text.prefix(APILimits.fieldCharacters))... (\(text.utf8.count) bytes)"
    }
}

extension JSONValue {
    fileprivate var text: String {
        switch self {
        case .null: "none"
        case .boolean(let value): String(value)
        case .integer(let value): String(value)
        case .natural(let value): String(value)
        case .number(let value): String(value)
        case .text(let text): text
        case .list(let values): values.map(\.text).joined(separator: ", ")
        case .object(let members): members.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value.text)" }.joined(separator: " ")
        }
    }
}
