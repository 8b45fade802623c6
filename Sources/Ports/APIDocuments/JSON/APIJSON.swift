package import FoundationEssentials

/// The JSON encoding of all documents of the query port.
package enum APIJSON {
    /// The greatest number of lists and objects within each other.
    package static let depthLimit = 64
    /// The greatest length of a text to decode, in bytes.
    package static let byteLimit = 64 * 1_048_576
    /// The greatest number of combining marks in a row, in a request. Unicode's stream-safe format has the same limit (UAX #15).
    package static let markLimit = 30

    /// Valid JSON that a request must not have.
    package enum Fault: Error, Hashable {
        /// Programs disagree about which of the values counts.
        case repeatedKey(String)
        case tooManyMarks
    }

    /// Encodes a document. The keys are sorted by their bytes, so equal documents have equal bytes.
    ///
    /// - Throws: `EncodingError` for a number that is not finite, and for a document that is too deep.
    package static func bytes(of document: some Encodable) throws -> [UInt8] {
        let writer = JSONWriter()
        try writer.write(document)
        return writer.bytes
    }

    package static func encode(_ document: some Encodable) throws -> Data { Data(try bytes(of: document)) }

    /// Decodes a document. Unknown keys are ignored.
    ///
    /// - Throws: `DecodingError`. Its path is empty if the text is not JSON.
    package static func decode<Document: Decodable>(_ type: Document.Type, from data: Data) throws -> Document {
        try JSONTreeDecoder(try data.withUnsafeBytes { try JSONParser.parse($0) }).decode(type)
    }

    /// Decodes a request, and lists the keys that its document does not have.
    ///
    /// - Returns: the document, and the paths of the keys in sorted order, such as `disks.0.size`.
    /// - Throws: `DecodingError`. Its `underlyingError` may be a `Fault`.
    package static func decodeListingUnknownKeys<Document: Decodable>(
        _ type: Document.Type, from bytes: [UInt8]
    ) throws -> (document: Document, unknownKeys: [String]) {
        let (value, read) = (try bytes.withUnsafeBytes { try JSONParser.parse($0, isStrict: true) }, JSONTreeDecoder.ReadKeys())
        let document = try JSONTreeDecoder(value, recording: read).decode(type)
        return (document, read.unread(in: value).sorted())
    }
}

extension APIJSON {
    /// Whether no letter has more than `markLimit` combining marks. Swift sorts the marks of a letter whenever it hashes or compares a
    /// text. That takes quadratic time.
    package static func hasFewMarks(_ text: String) -> Bool {
        // A mark has at least two bytes.
        guard text.utf8.count > 2 * markLimit else { return true }
        var count = 0
        for scalar in text.unicodeScalars {
            let isMark =
                scalar.value >= 0x300
                && (scalar.properties.generalCategory == .nonspacingMark || scalar.properties.canonicalCombiningClass != .notReordered)
            count = isMark ? count + 1 : 0
            if count > markLimit { return false }
        }
        return true
    }
}
