import APIDocuments
import PoolRequests

/// Reads the JSON of a request. An unknown key is an error, because otherwise a typing error would be ignored.
enum RequestDocumentReading {
    static func read<Document: Codable>(_ type: Document.Type, from bytes: [UInt8]) throws(APIRefusal) -> Document {
        do {
            let (document, unknownKeys) = try APIJSON.decodeListingUnknownKeys(type, from: bytes)
            if let unknown = unknownKeys.first {
                throw APIRefusal(
                    .badRequest, cause: "The request's body has the unknown key \(APIRefusal.shown(unknown)).",
                    remedy: "See /openapi.json for the valid keys.")
            }
            return document
        } catch let refusal as APIRefusal {
            throw refusal
        } catch _ where String(validating: bytes, as: UTF8.self) == nil {
            throw APIRefusal(.badRequest, cause: "The request's body is not UTF-8.", remedy: "Send JSON in UTF-8.")
        } catch {
            throw APIRefusal(.badRequest, cause: cause(of: error), remedy: "See /openapi.json for the format of the request.")
        }
    }

    /// Refuses the body of a request that takes none. Some clients always send an empty document.
    static func requireNothing(in bytes: [UInt8]) throws(APIRefusal) {
        guard !bytes.isEmpty else { return }
        let value: JSONValue = try read(JSONValue.self, from: bytes)
        guard value != .null, value != .object([:]) else { return }
        throw APIRefusal(
            .badRequest, cause: "This request takes no body, so its content would have no effect.",
            remedy: "Send it without a body. /openapi.json lists its query parameters.")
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
        case DecodingError.dataCorrupted(let context):
            switch context.underlyingError as? APIJSON.Fault {
            case .repeatedKey(let key): "The request's body has the key \(APIRefusal.shown(key)) twice."
            case .tooManyMarks: "The request's body has a letter with more than \(APIJSON.markLimit) combining marks."
            case nil: "The request's body is not JSON."
            }
        default: "The request's body is not JSON."
        }
    }

    private static func path(_ keys: [any CodingKey]) -> String {
        keys.map { $0.intValue.map(String.init) ?? $0.stringValue }.joined(separator: ".")
    }
}
