import AgentPorts

/// The output of a program in the sandbox. A guest may have taken over that program.
struct ToolOutput {
    /// Limits the time for one output.
    static let mostLines = 1 << 20

    let bytes: [UInt8]
    /// Nil if the program has reported no error.
    let fault: BackupError?

    /// The lines that are not empty, one at a time, because a list takes much memory. After `mostLines`, the rest is one line.
    var lines: some Sequence<ArraySlice<UInt8>> {
        sequence(state: (rest: bytes[...], count: 0)) { state -> ArraySlice<UInt8>? in
            let rest: ArraySlice<UInt8> = state.rest.drop { $0 == 0x0A }
            let line: ArraySlice<UInt8> = state.count < Self.mostLines ? rest.prefix { $0 != 0x0A } : rest
            state.rest = rest[line.endIndex...]
            state.count += 1
            return line.isEmpty ? nil : line
        }
    }

    /// The rest of the first line with this beginning.
    func value(after prefix: String) -> String? {
        lines.first { $0.starts(with: prefix.utf8) }.map { Self.name($0.dropFirst(prefix.utf8.count)) }
    }

    func requireSuccess() throws(BackupError) -> ToolOutput {
        if let fault { throw fault }
        return self
    }

    /// Takes so many words and one more space from the beginning of a line. The words that the line lacks are empty.
    static func takeWords(_ count: Int, from line: inout ArraySlice<UInt8>) -> [String] {
        var words: [String] = []
        for _ in 0..<count {
            let word = line.drop { $0 == 0x20 }.prefix { $0 > 0x20 }
            words.append(String(decoding: word.prefix(64), as: UTF8.self))
            line = line[word.endIndex...]
        }
        if line.first == 0x20 { line = line.dropFirst() }
        return words
    }

    /// Nil unless the product is from 0 to the size of the largest disk. So sums of a few such numbers cannot overflow.
    static func number(_ text: String?, times factor: Int64 = 1) -> Int64? {
        guard let number = text.flatMap({ Int64($0) }), factor > 0, (0...Manifest.mostDiskBytes / factor).contains(number) else {
            return nil
        }
        return number * factor
    }

    /// A name that can be a part of a path in a request.
    static func name(_ bytes: ArraySlice<UInt8>) -> String {
        String(
            decoding: bytes.prefix(1_024).map { (byte: UInt8) -> UInt8 in byte < 0x20 || byte == 0x7F || byte == 0x2F ? 0xFF : byte },
            as: UTF8.self)
    }
}
