/// An element of an XML document. Names have no prefix.
struct XMLElement: Hashable {
    /// Longer texts and values are cut. A descriptor can name one of them a thousand times, and each use would be a copy.
    static let longestText = 4_096

    let name: String
    let attributes: [String: String]
    private(set) var children: [XMLElement] = []
    private(set) var text = ""

    init(name: String, attributes: [String: String]) {
        self.name = name
        self.attributes = attributes.mapValues { Self.cut($0, to: Self.longestText) }
    }

    mutating func add(_ child: XMLElement) { children.append(child) }
    mutating func add(_ text: String) { self.text += Self.cut(text, to: max(0, Self.longestText - self.text.utf8.count)) }

    private static func cut(_ text: String, to count: Int) -> String {
        text.utf8.count <= count ? text : String(decoding: text.utf8.prefix(count), as: UTF8.self)
    }

    func children(_ name: String) -> [XMLElement] { children.filter { $0.name == name } }
    func child(_ name: String) -> XMLElement? { children.first { $0.name == name } }
    func descendants(_ name: String) -> [XMLElement] { children.flatMap { $0.name == name ? [$0] : $0.descendants(name) } }
    func isOn(_ attribute: String) -> Bool { ["true", "1"].contains(attributes[attribute]?.lowercased() ?? "") }

    /// The text of a child, without blanks around it. Nil if there is none.
    func value(_ name: String) -> String? { child(name)?.trimmedText }

    var trimmedText: String? {
        let start = text.drop(while: \.isWhitespace)
        guard let last = start.lastIndex(where: { !$0.isWhitespace }) else { return nil }
        return String(start[...last])
    }
}
