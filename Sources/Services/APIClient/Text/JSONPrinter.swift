import FoundationEssentials

/// Prints documents as JSON, indented and with sorted keys.
package enum JSONPrinter {
    package static func text(of document: some Encodable) throws -> String { try print(document, .prettyPrinted) }

    /// Prints a document on one line, for a stream of documents.
    package static func line(of document: some Encodable) throws -> String { try print(document, []) }

    private static func print(_ document: some Encodable, _ format: JSONEncoder.OutputFormatting) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes, format]
        var text = String.UnicodeScalarView()
        for scalar in String(decoding: try encoder.encode(document), as: UTF8.self).unicodeScalars {
            // JSON allows these control characters, but a terminal would interpret them.
            let isControl = (0x7F...0x9F).contains(scalar.value)
            if isControl { text += ("\\u00" + String(scalar.value, radix: 16)).unicodeScalars } else { text.append(scalar) }
        }
        return String(text) + "\n"
    }
}
