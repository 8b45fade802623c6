package import FoundationEssentials

/// The JSON encoding of all documents of the query port.
package enum APIJSON {
    /// Encodes a document as bytes.
    package static func bytes(of document: some Encodable) throws -> [UInt8] {
        // Clients ask for tags so often that the encoder would take too long.
        if let tag = document as? TagDocument { return tag.json }
        guard let handwritten = document as? any HandwrittenJSON else { return [UInt8](try encode(document)) }
        var json: [UInt8] = []
        try JSONObjectText.append(to: &json, handwritten.writeMembers)
        return json
    }

    /// Encodes a document. The keys are sorted, so equal documents have equal bytes.
    package static func encode(_ document: some Encodable) throws -> Data {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return try encoder.encode(document)
    }

    /// Adds a text as a JSON string.
    static func appendQuoted(_ text: String, to json: inout [UInt8]) {
        let quote = UInt8(ascii: "\"")
        var text = text
        let isPlain = text.withUTF8 { $0.allSatisfy { $0 >= 0x20 && $0 < 0x7F && $0 != quote && $0 != UInt8(ascii: "\\") } }
        guard !isPlain else {
            json.append(quote)
            json.append(contentsOf: text.utf8)
            json.append(quote)
            return
        }
        do {
            json.append(contentsOf: try encode(text))
        } catch {
            preconditionFailure("a text has no JSON: \(error)")
        }
    }

    /// Decodes a document. Unknown keys are ignored.
    package static func decode<Document: Decodable>(_ type: Document.Type, from data: Data) throws -> Document {
        try JSONDecoder().decode(type, from: data)
    }
}
