import OpenSSLTransport
import SystemBasics

/// The page that an operator stores outside the pool. It is enough to get all backups of a target back.
package enum RecoverySheet {
    private static let keyLabel = "Key:      "

    /// 160 random bits, without characters that look alike on paper.
    package static func newKey() -> String {
        let signs = Array("0123456789abcdefghjkmnpqrstvwxyz")
        return (0..<8).map { _ in String(Cryptography.randomBytes(4).map { signs[Int($0 % 32)] }) }.joined(separator: "-")
    }

    package static func text(name: String, address: String, key: String) -> String {
        """
        RECOVERY SHEET of the backup target \(name)

        Address:  \(address)
        \(keyLabel)\(key)

        Print this sheet, or store it outside the pool. Nobody can restore the backups without the key, and
        the pool never shows it again. Store the credentials of an S3 or SFTP target with it.

        To get the machines back into a new pool:
          ovm backup target create \(name) \(address) --existing --read-only
          ovm pool restore --from \(name)
        If the former pool is lost for good:
          ovm backup target set \(name) --take-over

        The target is a repository of restic, and the key is its password.

        """
    }

    /// The key in a file that is a sheet with any white space, or that has only the key. Nil for all other files.
    package static func key(in text: String) -> String? {
        guard let key = writtenKey(in: text) else { return nil }
        // A key is ASCII, so curly quotes around it are from a word processor. One inside stays, and the pool refuses that key.
        let isQuoted: Bool = key.count > 2 && (key.prefix(1) + key.suffix(1)).allSatisfy { "“”„‘’".contains($0) }
        return isQuoted ? String(key.dropFirst().dropLast()) : key
    }

    private static func writtenKey(in text: String) -> String? {
        let lines: [String] = Self.lines(of: text)
        let isSheet: Bool = text.contains(#/RECOVERY\s+SHEET/#)
        // A page may have been wrapped inside the key.
        if isSheet, let match = text.firstMatch(of: #/Key:((?:[\s>]*[0-9a-z]{4}[\s>]*-){7}[\s>]*[0-9a-z]{4})[\s>]+Print\s/#) {
            return String(match.1.filter { !$0.isWhitespace && $0 != ">" })
        }
        if isSheet, text.contains(#/Key:[\s>]*Print\s+this\s+sheet/#) { return nil }
        for line in lines where isSheet || line.hasPrefix("Key:") {
            if let match = line.firstMatch(of: #/(?:^|\s)Key:\s+(.+?)(?:\s+Print\s+this\s+sheet|$)/#) { return String(match.1) }
        }
        // A page may have been wrapped behind the label.
        if isSheet { return text.firstMatch(of: #/\sKey:\s+(\S+)\s+Print\s/#).map { String($0.1) } }
        return lines.count == 1 && !lines[0].hasPrefix("# ") ? lines[0] : nil
    }

    /// The keys that a file may have given to an existing target, the most likely first. Release 0.1.0 took the first line of each file
    /// but an exact sheet.
    package static func possibleKeys(in text: String) -> [String] {
        let key: String? = key(in: text)
        if let key, text.split(whereSeparator: \.isNewline).contains(Substring(keyLabel + key)) { return [key] }
        let others: [String] = Array(lines(of: text).prefix(key == nil ? 3 : 1))
        return [key].compactMap(\.self) + others.filter { $0 != key }
    }

    private static func lines(of text: String) -> [String] { SavedText.trimmedLines(of: text).filter { !$0.isEmpty } }
}
