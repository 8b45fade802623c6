import Glibc

/// Removes secrets from texts, line by line. It removes too much rather than too little.
///
/// The patterns are those of regex(7). Swift's own need minutes for some mebibytes of logs.
final class SecretFilter {
    static let mark = "[removed]"
    /// A longer line is cut, so that no pattern takes long.
    private static let longestLine = 8 * 1_024

    /// Each pattern has the secret in its second group. The first pattern removes the rest of the line, because a value can have any form.
    private static let patterns = [
        #"((passw(or)?d|passphrase|secret|token|authorization|cookie|credential|user-?data)[a-z_-]*[\\"' ]*[=:]|[ ,]pass=|bearer "#
            + #"|[ ,:]key=|secret,|ssh-(rsa|dss|ed25519)|ecdsa-sha2-|private key-----|\$(1|2[aby]|5|6|7|y|scrypt|argon2[a-z]*)\$)"#,
        // The account and the query of a URL.
        #"(://)([^ "]*)@"#, #"(://[^ "?]*\?)([^ "\\]+)"#,
        // A join token, and a token of an account or a session, which has 43 characters.
        #"(ovm1\.)([a-z0-9_-]{20,})"#, #"(^|[^a-z0-9_-])([a-z0-9_-]{43})([^a-z0-9_-]|$)"#,
    ]

    private let expressions = UnsafeMutableBufferPointer<regex_t>.allocate(capacity: patterns.count)

    init() {
        for (position, pattern) in Self.patterns.enumerated() {
            let code = regcomp(&expressions[position], pattern, REG_EXTENDED | REG_ICASE)
            precondition(code == 0, "the pattern \(pattern) was refused with \(code)")
        }
    }

    deinit {
        for position in expressions.indices { regfree(&expressions[position]) }
        expressions.deallocate()
    }

    /// - Parameter isJSON: whether the text is JSON with one value in each line. A line then stays valid.
    func clean(_ bytes: [UInt8], isJSON: Bool = false) -> String {
        var result = ""
        var isInKey = false
        for part in bytes.split(separator: UInt8(ascii: "\n")) {
            var line = String(decoding: part.prefix(Self.longestLine), as: UTF8.self)
            // The cut may have split a secret that only its end would reveal.
            if part.count > Self.longestLine { line = String(line[..<(line.lastIndex(of: " ") ?? line.startIndex)]) }
            // The C library would stop at a null byte.
            if Int(strlen(line)) != line.utf8.count { line.replace("\0", with: " ") }
            let isEnd = strstr(line, "-----END") != nil
            if isInKey {
                isInKey = !isEnd
                continue
            }
            isInKey = strstr(line, "PRIVATE KEY-----") != nil && !isEnd && !isJSON
            result += clean(line: line, isJSON: isJSON) + "\n"
        }
        return result
    }

    private func clean(line: String, isJSON: Bool) -> String {
        var line = line
        if let found = match(0, in: line, group: 1) {
            let start = String(decoding: line.utf8.prefix(found.upperBound), as: UTF8.self)
            let isInString = start.replacing(#"\\"#, with: "").replacing(#"\""#, with: "").count { $0 == "\"" } % 2 == 1
            let ending = (isInString ? "\(Self.mark)\"" : " \"\(Self.mark)\"") + (line.hasSuffix(",") ? "," : "")
            line = start + (isJSON ? ending : Self.mark)
        }
        for position in expressions.indices.dropFirst() {
            var done = ""
            while let found = match(position, in: line, group: 2) {
                done += String(decoding: line.utf8.prefix(found.lowerBound), as: UTF8.self) + Self.mark
                line = String(decoding: line.utf8.dropFirst(found.upperBound), as: UTF8.self)
            }
            line = done + line
        }
        return line
    }

    private func match(_ position: Int, in line: String, group: Int) -> Range<Int>? {
        // Most lines have no match, and a search without groups is much faster.
        guard regexec(&expressions[position], line, 0, nil, 0) == 0 else { return nil }
        var groups = [regmatch_t](repeating: regmatch_t(), count: group + 1)
        guard regexec(&expressions[position], line, groups.count, &groups, 0) == 0 else { return nil }
        return Int(groups[group].rm_so)..<Int(groups[group].rm_eo)
    }
}
