/// An element of an XML document. Names have no prefix.
struct XMLElement: Hashable {
    let name: String
    let attributes: [String: String]
    private(set) var children: [XMLElement] = []
    private(set) var text = ""

    init(name: String, attributes: [String: String]) {
        self.name = name
        self.attributes = attributes
    }

    mutating func add(_ child: XMLElement) { children.append(child) }
    mutating func add(_ text: String) { self.text += text }

    func children(_ name: String) -> [XMLElement] { children.filter { $0.name == name } }
    func child(_ name: String) -> XMLElement? { children.first { $0.name == name } }

    /// The text of a child, without blanks around it. Nil if there is none.
    func value(_ name: String) -> String? { child(name)?.trimmedText }

    var trimmedText: String? {
        let start = text.drop(while: \.isWhitespace)
        guard let last = start.lastIndex(where: { !$0.isWhitespace }) else { return nil }
        return String(start[...last])
    }
}
