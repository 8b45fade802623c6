/// The content of a file with a password, a key of Ceph, or a keyring of Ceph.
package enum StorageSecret {
    /// Returns the only line, or the user's key in a keyring. Nil unless there is exactly one.
    package static func read(_ text: String, user: String?) -> String? {
        let lines = text.split(whereSeparator: \.isNewline).filter { !$0.allSatisfy(\.isWhitespace) }
        guard lines.count > 1 else { return lines.first.map { String($0) } }
        let headings = user.map { ["[\($0)]", "[client.\($0)]"] }
        var isWanted = false
        var keys: [String] = []
        for line in lines {
            let plain = String(line).filter { !$0.isWhitespace }
            if plain.hasPrefix("[") { isWanted = headings?.contains(plain) ?? true }
            if isWanted, plain.hasPrefix("key=") { keys.append(String(plain.dropFirst(4))) }
        }
        return keys.count == 1 ? keys.first : nil
    }
}
