import APIDocuments
import FoundationEssentials

/// Reads the JSON of a request. An unknown key is an error, because otherwise a typing error would be ignored.
enum RequestDocumentReading {
    static func read<Document: Codable>(_ type: Document.Type, from bytes: [UInt8]) throws(APIRefusal) -> Document {
        guard String(validating: bytes, as: UTF8.self) != nil else {
            throw APIRefusal(.badRequest, cause: "The request's body is not UTF-8.", remedy: "Send JSON in UTF-8.")
        }
        // Most values of tags are plain texts and need no decoder.
        if let text = plainText(bytes) as? Document { return text }
        let data = Data(bytes)
        do {
            let document = try APIJSON.decode(type, from: data)
            // Only objects have keys.
            if document is String { return document }
            if let unknown = try unknownKeys(in: data, besidesThoseOf: document).first {
                throw APIRefusal(
                    .badRequest, cause: "The request's body has the unknown key \(APIRefusal.shown(unknown)).",
                    remedy: "See /openapi.json for the valid keys.")
            }
            return document
        } catch let refusal as APIRefusal {
            throw refusal
        } catch {
            throw APIRefusal(.badRequest, cause: cause(of: error), remedy: "See /openapi.json for the format of the request.")
        }
    }

    /// Returns the text of a JSON string without escapes. Nil for any other JSON, and for a text that is not UTF-8.
    static func plainText(_ bytes: some BidirectionalCollection<UInt8>) -> String? {
        let quote = UInt8(ascii: "\"")
        guard bytes.count >= 2, bytes.first == quote, bytes.last == quote else { return nil }
        let text = bytes.dropFirst().dropLast()
        guard text.allSatisfy({ $0 >= 0x20 && $0 != quote && $0 != UInt8(ascii: "\\") }) else { return nil }
        return String(validating: text, as: UTF8.self)
    }

    /// Finds the keys of the body that are missing after the document was encoded again. Keys with the value null are ignored.
    private static func unknownKeys(in data: Data, besidesThoseOf document: some Codable) throws -> [String] {
        let given = try JSONDecoder().decode(ObjectKeys.self, from: data)
        let known = try JSONDecoder().decode(ObjectKeys.self, from: APIJSON.encode(document))
        return given.keys.subtracting(known.keys).sorted()
    }

    private static func cause(of error: any Error) -> String {
        switch error {
        case DecodingError.keyNotFound(let key, let context):
            "The request's body is missing the key \(APIRefusal.shown(path(context.codingPath + [key])))."
        case DecodingError.typeMismatch(_, let context) where context.codingPath.isEmpty,
            DecodingError.valueNotFound(_, let context) where context.codingPath.isEmpty:
            "The request's body has the wrong JSON type, such as a list instead of an object."
        case DecodingError.typeMismatch(_, let context), DecodingError.valueNotFound(_, let context):
            "The request's body has a value of the wrong type at \(APIRefusal.shown(path(context.codingPath)))."
        case DecodingError.dataCorrupted(let context) where !context.codingPath.isEmpty:
            "The request's body has an invalid value in the field \(APIRefusal.shown(path(context.codingPath)))."
        default: "The request's body is not JSON."
        }
    }

    private static func path(_ keys: [any CodingKey]) -> String {
        keys.map { $0.intValue.map(String.init) ?? $0.stringValue }.joined(separator: ".")
    }
}

/// The keys of a JSON object, without those whose value is null. Any other JSON has no keys.
private struct ObjectKeys: Decodable {
    let keys: Set<String>

    private struct Key: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }
        init?(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    init(from decoder: any Decoder) throws {
        let container: KeyedDecodingContainer<Key>
        do {
            container = try decoder.container(keyedBy: Key.self)
        } catch DecodingError.typeMismatch {
            keys = []
            return
        }
        keys = Set(try container.allKeys.filter { try !container.decodeNil(forKey: $0) }.map(\.stringValue))
    }
}
