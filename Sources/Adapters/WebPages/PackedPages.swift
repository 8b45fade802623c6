import CPages

/// The web UI that is in this program.
package struct PackedPages: PageSource {
    package let digest: String?
    private let files: [String: PageFile]

    /// - Returns: nil if the program was built without the web UI.
    package init?() {
        var count = 0
        guard let start = ovm_pages(&count) else { return nil }
        self.init(archive: Array(UnsafeBufferPointer(start: start, count: count)))
    }

    /// Reads an archive of `Sources/WebUI/pack.py`, which describes the format.
    ///
    /// - Returns: nil if the archive is damaged.
    init?(archive: [UInt8]) {
        var rest = archive[...]
        func line() -> [String] {
            let text = rest.prefix { $0 != UInt8(ascii: "\n") }
            rest = rest.dropFirst(text.count + 1)
            return String(decoding: text, as: UTF8.self).split(separator: " ").map(String.init)
        }
        guard let whole = line().first else { return nil }
        var entries: [[String]] = []
        while case let entry = line(), !entry.isEmpty { entries.append(entry) }
        var files: [String: PageFile] = [:]
        for entry in entries {
            guard entry.count == 4, let type = PageFile.type(of: entry[0]), let plain = Int(entry[2]), let packed = Int(entry[3]),
                plain >= 0, packed >= 0, rest.count - plain >= packed
            else { return nil }
            let (content, compressed) = (rest.prefix(plain), rest.dropFirst(plain).prefix(packed))
            files[entry[0]] = PageFile(type: type, digest: entry[1], content: Array(content), compressed: Array(compressed))
            rest = rest.dropFirst(plain + packed)
        }
        digest = whole
        self.files = files
    }

    package func file(at path: String) -> PageFile? { files[path] }
}
