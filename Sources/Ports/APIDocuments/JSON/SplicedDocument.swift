/// A document with one list whose elements are JSON already. Only `APIJSON` can encode it.
package struct SplicedDocument<Document: Encodable & Sendable>: Encodable, Sendable {
    private let document: Document
    private let key: String
    private let elements: [[UInt8]]

    /// - Parameter elements: results of `APIJSON.bytes(of:)`. They replace the document's own value of `key`.
    package init(_ document: Document, key: String, elements: [[UInt8]]) {
        self.document = document
        self.key = key
        self.elements = elements
    }

    package func encode(to encoder: any Encoder) throws {
        guard let own = encoder as? JSONEncoding else {
            throw EncodingError.invalidValue(key, EncodingError.Context(codingPath: [], debugDescription: "the encoder is not APIJSON"))
        }
        try document.encode(to: encoder)
        own.writer.beginMember(key, of: own.writer.open(at: own.depth, isObject: true))
        own.writer.write(encoded: elements)
    }
}
