/// A small list of texts by name, for the header fields of a request or the parameters in its path.
///
/// For so few elements, a list is faster than a hash table. Names are not case-sensitive.
package struct NamedTexts: Sendable, ExpressibleByDictionaryLiteral {
    private var items: [(name: String, value: String)]

    package init(dictionaryLiteral items: (String, String)...) { self.items = items }
    package init(_ items: some Sequence<(key: String, value: String)>) { self.items = items.map { ($0.key, $0.value) } }
    init(capacity: Int) {
        items = []
        items.reserveCapacity(capacity)
    }

    mutating func append(_ name: String, _ value: String) { items.append((name, value)) }

    /// - Parameter name: the name in lower case.
    mutating func remove(_ name: String) { items.removeAll { Self.isSame($0.name, name) } }

    func allValues(satisfy test: (String) -> Bool) -> Bool { items.allSatisfy { test($0.value) } }

    /// Returns the text with this name; nil if there is none. Repeated fields become one list (RFC 9110 §5.3).
    ///
    /// - Parameter name: the name in lower case.
    package subscript(name: String) -> String? {
        var found: String?
        for item in items where Self.isSame(item.name, name) { found = found.map { "\($0), \(item.value)" } ?? item.value }
        return found
    }

    private static func isSame(_ name: String, _ lowerCase: String) -> Bool {
        let (name, lowerCase) = (name.utf8, lowerCase.utf8)
        // The first letter decides nearly always.
        guard name.count == lowerCase.count, name.first.map({ $0 | 0x20 }) == lowerCase.first.map({ $0 | 0x20 }) else { return false }
        return zip(name, lowerCase).allSatisfy { byte, lower in
            byte == lower || (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(byte) && byte | 0x20 == lower
        }
    }
}
