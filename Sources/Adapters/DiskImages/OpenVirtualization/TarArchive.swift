import AgentPorts

/// The files of a tar archive (POSIX ustar and pax, and GNU's long names). Nothing is unpacked: a file is read at its place.
struct TarArchive: Sendable {
    private static let blockBytes = 512
    private static let mostEntries = 1_000
    private static let longestHeader: Int64 = 64 * 1_024
    private static let longestName = 255

    /// By name, in the order of the archive.
    let files: [ForeignBytes]

    static func isArchive(_ file: ForeignBytes) throws(VolumeError) -> Bool { try file.has(Array("ustar".utf8), at: 257) }

    init(_ archive: ForeignBytes) throws(VolumeError) {
        var reader = Reader(archive: archive)
        while try reader.readEntry() {}
        files = reader.files
    }

    func file(_ name: String) -> ForeignBytes? { files.first { $0.name == name } }

    private struct Reader {
        let archive: ForeignBytes
        var files: [ForeignBytes] = []
        private var offset: Int64 = 0
        private var entries = 0
        /// The name and length of the next file, if extension headers have them.
        private var nextName: String?
        private var nextLength: Int64?

        init(archive: ForeignBytes) { self.archive = archive }

        /// Reads one header. Returns false at the end of the archive.
        mutating func readEntry() throws(VolumeError) -> Bool {
            guard offset < archive.length else { return false }
            let header = try archive.bytes(at: offset, count: blockBytes)
            guard header.contains(where: { $0 != 0 }) else { return false }
            entries += 1
            guard entries <= mostEntries else { throw refusal("has more than \(mostEntries) files") }
            guard Self.isSound(header) else { throw damaged }
            let type = header[156]
            let isExtension = "xgLK".utf8.contains(type)
            guard let ownLength = Self.number(header[124..<136]) else { throw damaged }
            let length = isExtension ? ownLength : nextLength ?? ownLength
            let content = offset + Int64(blockBytes)
            guard length <= archive.length - content else { throw damaged }
            offset = min(archive.length, content + (length + 511) / 512 * 512)
            if isExtension {
                try readExtension(type, at: content, length: length)
            } else {
                let name = nextName ?? Self.name(in: header)
                (nextName, nextLength) = (nil, nil)
                try add(name, type, at: content, length: length)
            }
            return true
        }

        private mutating func add(_ name: String, _ type: UInt8, at content: Int64, length: Int64) throws(VolumeError) {
            // Old archives mark an ordinary file with 0.
            switch type {
            case 0, UInt8(ascii: "0"), UInt8(ascii: "7"): break
            case UInt8(ascii: "5"): return
            case UInt8(ascii: "S"):
                throw archive.refusal(
                    "contains the sparse file \(PlainText.shown(name))", "Pack the files again with tar, without --sparse.")
            default: throw refusal("contains \(PlainText.shown(name)), which is not a regular file")
            }
            // A slash before a combining mark is no `Character` of its own.
            var parts = name.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map {
                String(decoding: $0, as: UTF8.self)
            }
            while parts.count > 1, parts.first == "." { parts.removeFirst() }
            let isWithin = parts.allSatisfy { !$0.isEmpty && $0 != "." && $0 != ".." }
            let plain = parts.joined(separator: "/")
            guard isWithin, plain.utf8.count <= longestName, !plain.utf8.contains(where: { $0 < 0x20 || $0 == 0x7F }) else {
                throw refusal("contains the path \(PlainText.shown(name)), which is not allowed")
            }
            guard !files.contains(where: { $0.name == plain }) else { throw refusal("contains the file \(PlainText.shown(plain)) twice") }
            files.append(try archive.part(at: content, length: length, name: plain))
        }

        private mutating func readExtension(_ type: UInt8, at content: Int64, length: Int64) throws(VolumeError) {
            guard length <= longestHeader else { throw damaged }
            let bytes = try archive.bytes(at: content, count: Int(length))
            switch type {
            case UInt8(ascii: "L"): nextName = String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
            case UInt8(ascii: "x"): try readRecords(bytes)
            // Links are refused anyway, and a global header has nothing that matters here.
            default: break
            }
        }

        /// Reads the records `LENGTH KEY=VALUE\n` of a pax header.
        private mutating func readRecords(_ bytes: [UInt8]) throws(VolumeError) {
            var rest = bytes[...]
            while let space = rest.firstIndex(of: UInt8(ascii: " ")) {
                guard let length = Int(String(decoding: rest[..<space], as: UTF8.self)), length > space - rest.startIndex + 1,
                    length <= rest.count
                else { throw damaged }
                let record = rest[(space + 1)..<(rest.startIndex + length - 1)]
                rest = rest.dropFirst(length)
                guard let equals = record.firstIndex(of: UInt8(ascii: "=")) else { throw damaged }
                let value = String(decoding: record[(equals + 1)...], as: UTF8.self)
                switch String(decoding: record[..<equals], as: UTF8.self) {
                case "path": nextName = value
                case "size":
                    guard let size = Int64(value), size >= 0 else { throw damaged }
                    nextLength = size
                case let key where key.hasPrefix("GNU.sparse."):
                    throw archive.refusal("contains a sparse file", "Pack the files again with tar, without --sparse.")
                default: break
                }
            }
        }

        private func refusal(_ cause: String) -> VolumeError {
            archive.refusal(cause, "Export the machine again as an OVA file, or upload only its disk images.")
        }

        private var damaged: VolumeError { archive.refusal("is a damaged tar archive", "Check the file, then upload it again.") }

        /// Checks the sum of the header's bytes. The field of the sum itself counts as blanks.
        private static func isSound(_ header: [UInt8]) -> Bool {
            let sum = header.enumerated().reduce(0) { $0 + ((148..<156).contains($1.offset) ? 32 : Int($1.element)) }
            return number(header[148..<156]) == Int64(sum)
        }

        /// Reads an octal number, or a binary one of GNU tar and VMware for files over 8 GiB.
        private static func number(_ field: ArraySlice<UInt8>) -> Int64? {
            if let first = field.first, first & 0x80 != 0 {
                guard first == 0x80, field.dropFirst().dropLast(8).allSatisfy({ $0 == 0 }) else { return nil }
                return Int64(exactly: field.suffix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) })
            }
            let digits = field.drop { $0 == 32 }.prefix { $0 != 0 && $0 != 32 }
            return digits.isEmpty ? 0 : Int64(String(decoding: digits, as: UTF8.self), radix: 8).flatMap { $0 >= 0 ? $0 : nil }
        }

        private static func name(in header: [UInt8]) -> String {
            func text(_ range: Range<Int>) -> String { String(decoding: header[range].prefix { $0 != 0 }, as: UTF8.self) }
            // GNU's own format has other data in the place of the prefix.
            let hasPrefix = header[257..<263].elementsEqual("ustar".utf8 + [0]) && header[345] != 0
            return hasPrefix ? text(345..<500) + "/" + text(0..<100) : text(0..<100)
        }
    }
}
