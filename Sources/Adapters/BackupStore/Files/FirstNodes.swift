/// Collects the entries of a folder whose names come first. It never holds more than twice its limit.
struct FirstNodes {
    private let limit: Int
    private(set) var held: [FileNode] = []
    /// The number of all entries, with the dropped ones.
    private(set) var total = 0

    init(limit: Int) { self.limit = limit }

    var sorted: [FileNode] { Array(held.sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }.prefix(limit)) }

    mutating func add(_ node: FileNode) {
        guard !["", ".", ".."].contains(node.name) else { return }
        total += 1
        held.append(node)
        if held.count >= 2 * limit { held = sorted }
    }
}
