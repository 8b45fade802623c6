import AgentPorts

/// Reads the part of XML that machines write: elements, attributes, text, comments and the five entities.
///
/// A document type is refused. So a document can neither name a file of the server, nor grow while it is read.
struct XMLReader {
    struct Mistake: Error, Hashable {
        let line: Int
        /// The rest of a sentence, as in "The document …".
        let reason: String
    }

    private static let mostDepth = 32
    private static let mostElements = 100_000
    private static let mostAttributes = 64

    private let bytes: [UInt8]
    private var index = 0
    private var elements = 0

    private init(_ bytes: [UInt8]) { self.bytes = bytes }

    /// Returns the outermost element.
    static func read(_ bytes: [UInt8]) throws(Mistake) -> XMLElement {
        guard String(validating: bytes, as: UTF8.self) != nil else { throw Mistake(line: 1, reason: "is not UTF-8") }
        var reader = XMLReader(bytes)
        return try reader.readDocument()
    }

    static func read(_ file: ForeignBytes) throws(VolumeError) -> XMLElement {
        let text = try file.text()
        do throws(Mistake) { return try read(Array(text.utf8)) } catch {
            throw file.refusal("\(error.reason) (line \(error.line))", "Export the machine again, or import only its disk images.")
        }
    }

    private mutating func readDocument() throws(Mistake) -> XMLElement {
        var open: [XMLElement] = []
        if bytes.starts(with: [0xEF, 0xBB, 0xBF]) { index = 3 }
        while index < bytes.count {
            guard bytes[index] == UInt8(ascii: "<") else {
                try readText(into: &open)
                continue
            }
            if skip("<!--") {
                _ = try text(before: "-->")
            } else if skip("<?") {
                _ = try text(before: "?>")
            } else if skip("<![CDATA[") {
                let text = try text(before: "]]>")
                guard !open.isEmpty else { throw mistake("has text outside of its XML elements") }
                open[open.count - 1].add(String(decoding: text, as: UTF8.self))
            } else if skip("<!DOCTYPE") {
                throw mistake("has a DOCTYPE declaration, which is not supported")
            } else if skip("</") {
                let name = try readName()
                skipBlanks()
                guard skip(">"), let element = open.popLast(), element.name == name else {
                    throw mistake("has an XML element that is closed wrongly")
                }
                guard !open.isEmpty else { return element }
                open[open.count - 1].add(element)
            } else {
                index += 1
                let (element, isEmpty) = try readStart()
                guard open.count < Self.mostDepth else { throw mistake("has XML elements that are nested too deeply") }
                if !isEmpty {
                    open.append(element)
                } else if open.isEmpty {
                    return element
                } else {
                    open[open.count - 1].add(element)
                }
            }
        }
        throw mistake("has incomplete XML")
    }

    private mutating func readText(into open: inout [XMLElement]) throws(Mistake) {
        let start = index
        while index < bytes.count, bytes[index] != UInt8(ascii: "<") { index += 1 }
        let text = try decoded(bytes[start..<index])
        if open.isEmpty {
            guard text.allSatisfy(\.isWhitespace) else { throw mistake("has text outside of its XML elements") }
        } else {
            open[open.count - 1].add(text)
        }
    }

    private mutating func readStart() throws(Mistake) -> (XMLElement, isEmpty: Bool) {
        elements += 1
        guard elements <= Self.mostElements else { throw mistake("has more than \(Self.mostElements) XML elements") }
        let name = try readName()
        var attributes: [String: String] = [:]
        while true {
            skipBlanks()
            if skip("/>") { return (XMLElement(name: name, attributes: attributes), true) }
            if skip(">") { return (XMLElement(name: name, attributes: attributes), false) }
            guard attributes.count < Self.mostAttributes else { throw mistake("has an XML element with too many attributes") }
            let key = try readName()
            skipBlanks()
            guard skip("=") else { throw mistake("has an XML attribute without a value") }
            skipBlanks()
            let quote = skip("\"") ? "\"" : "'"
            guard quote == "\"" || skip("'") else { throw mistake("has an XML attribute without quotation marks") }
            attributes[key] = try decoded(try text(before: quote))
        }
    }

    /// Returns a name without its prefix.
    private mutating func readName() throws(Mistake) -> String {
        let start = index
        while index < bytes.count, !" \t\r\n/>=<\"'!?&".utf8.contains(bytes[index]) { index += 1 }
        guard index > start, index - start <= 256 else { throw mistake("has an XML element or attribute with an invalid name") }
        let name = bytes[start..<index]
        let local = name.lastIndex(of: UInt8(ascii: ":")).map { name[($0 + 1)...] } ?? name
        return String(decoding: local, as: UTF8.self)
    }

    private func decoded(_ raw: ArraySlice<UInt8>) throws(Mistake) -> String {
        guard raw.contains(UInt8(ascii: "&")) else { return String(decoding: raw, as: UTF8.self) }
        var text: [UInt8] = []
        var rest = raw
        while let first = rest.first {
            guard first == UInt8(ascii: "&") else {
                text.append(first)
                rest = rest.dropFirst()
                continue
            }
            // The longest reference is `&#x10FFFF;`.
            guard let end = rest.prefix(12).firstIndex(of: UInt8(ascii: ";")) else { throw mistake("has an unescaped \"&\"") }
            text += try entity(String(decoding: rest[(rest.startIndex + 1)..<end], as: UTF8.self)).utf8
            rest = rest[(end + 1)...]
        }
        return String(decoding: text, as: UTF8.self)
    }

    private func entity(_ name: String) throws(Mistake) -> String {
        switch name {
        case "lt": return "<"
        case "gt": return ">"
        case "amp": return "&"
        case "quot": return "\""
        case "apos": return "'"
        default:
            let code = name.hasPrefix("#x") ? UInt32(name.dropFirst(2), radix: 16) : name.hasPrefix("#") ? UInt32(name.dropFirst()) : nil
            guard let scalar = code.flatMap(Unicode.Scalar.init), scalar.value != 0 else {
                throw mistake("has the unknown XML entity &\(PlainText.shown(name));")
            }
            return String(scalar)
        }
    }

    // MARK: Bytes

    private mutating func skip(_ word: String) -> Bool {
        guard bytes[index...].starts(with: word.utf8) else { return false }
        index += word.utf8.count
        return true
    }

    private mutating func skipBlanks() { while index < bytes.count, " \t\r\n".utf8.contains(bytes[index]) { index += 1 } }

    /// Returns the bytes before `end`, and continues after it.
    private mutating func text(before end: String) throws(Mistake) -> ArraySlice<UInt8> {
        let start = index
        while index < bytes.count {
            let here = index
            if skip(end) { return bytes[start..<here] }
            index += 1
        }
        throw mistake("ends too early")
    }

    private func mistake(_ reason: String) -> Mistake {
        Mistake(line: 1 + bytes[..<min(index, bytes.count)].count { $0 == UInt8(ascii: "\n") }, reason: reason)
    }
}
