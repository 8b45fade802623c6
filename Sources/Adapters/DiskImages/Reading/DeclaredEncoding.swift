/// The encoding that a descriptor names: `.encoding = "GBK"` in a .vmx file, `encoding="GBK"` in a VMDK file, or the declaration of XML.
enum DeclaredEncoding {
    /// The names that VMware gives to code pages of Windows. The Shift_JIS of iconv would turn each backslash of a path into a yen sign.
    private static let codePages: [String: String] = ["shift_jis": "CP932", "windows-949-2000": "CP949"]
    /// Each program writes the declaration into one of the first lines.
    private static let searchedBytes: Int = 64 << 10

    /// Returns the name for iconv. Nil for Unicode, and without a declaration.
    static func name(in bytes: some Collection<UInt8>) -> String? {
        let start: String = String(decoding: bytes.prefix(searchedBytes), as: UTF8.self)
        // An editor that writes a byte order mark leaves the declaration as it was.
        guard start.unicodeScalars.first != "\u{FEFF}" else { return nil }
        let declarations: [Substring] =
            start.first == "<"
            ? start.prefix(256).prefix { $0 != ">" }.ranges(of: "encoding").map { start[$0.lowerBound...] }
            : start.split(whereSeparator: \.isNewline)
        guard let name = declarations.lazy.compactMap(value).first, !name.hasPrefix("utf") else { return nil }
        return codePages[name] ?? name
    }

    /// The name has no slash, because iconv takes options after that.
    private static func value(of line: Substring) -> String? {
        let plain: String = line.prefix(100).lowercased().filter { !$0.isWhitespace }
        guard let key = ["encoding=", ".encoding="].first(where: { plain.hasPrefix($0) }) else { return nil }
        let rest: Substring = plain.dropFirst(key.count).drop { $0 == "\"" || $0 == "'" }
        let name: Substring = rest.prefix { $0.isASCII && ($0.isLetter || $0.isNumber || "._:-".contains($0)) }
        return name.isEmpty ? nil : String(name)
    }
}
