extension String {
    /// The text as one word of a shell's command line.
    package var shellWord: String {
        let isPlain = utf8.allSatisfy { byte in
            UInt8(ascii: "a")...UInt8(ascii: "z") ~= byte || UInt8(ascii: "A")...UInt8(ascii: "Z") ~= byte
                || UInt8(ascii: "0")...UInt8(ascii: "9") ~= byte || "/._-:@%+,=".utf8.contains(byte)
        }
        // A quote before a combining mark is another Character, but the same byte for a shell.
        return isPlain ? self : "'\(unicodeScalars.map { $0 == "'" ? #"'\''"# : String($0) }.joined())'"
    }
}
