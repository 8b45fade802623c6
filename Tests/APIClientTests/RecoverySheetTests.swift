import Testing

@testable import APIClient

@Suite("The key in a file") struct RecoverySheetTests {
    private static let key = "abcd-2345"
    private static let sheet = RecoverySheet.text(name: "nas", address: "/mnt/nas", key: key)

    @Test("a sheet gives its key with any white space")
    func readsSheet() {
        let words = Self.sheet.split(whereSeparator: \.isWhitespace)
        let texts = [
            Self.sheet, Self.sheet.replacing("\n", with: "\r\n"), Self.sheet.replacing(#/ +/#, with: " "),
            Self.sheet.replacing(#/ +/#, with: "\u{A0}"), Self.sheet.replacing("\n", with: " \n\t"), words.joined(separator: " "),
            words.joined(separator: "\n"), "Key:\t\(Self.key)", "\u{FEFF}\(Self.key)\n", "\n \(Self.key) \r\n\n",
        ]
        for text in texts { #expect(RecoverySheet.key(in: text) == Self.key, "\(text.debugDescription)") }
    }

    @Test("a key that was wrapped is read whole, and a sheet without its key has none")
    func readsWrappedKey() {
        let key = RecoverySheet.newKey()
        let sheet = RecoverySheet.text(name: "nas", address: "/mnt/nas", key: key)
        #expect(RecoverySheet.key(in: sheet.replacing(key, with: "\(key.prefix(10))\n\(key.dropFirst(10))")) == key)
        #expect(RecoverySheet.key(in: sheet.replacing(key, with: "").split(whereSeparator: \.isWhitespace).joined(separator: " ")) == nil)
        #expect(RecoverySheet.key(in: "# the key of the nas\n") == nil)
    }

    @Test("only the curly quotes around a key are dropped")
    func keepsInnerQuotes() {
        #expect(RecoverySheet.key(in: "“\(Self.key)”\n") == Self.key)
        #expect(RecoverySheet.key(in: Self.sheet.replacing(Self.key, with: "„\(Self.key)“")) == Self.key)
        for key in ["Mother’s house", "the house of the boys’"] { #expect(RecoverySheet.possibleKeys(in: key + "\n") == [key]) }
    }

    @Test("no other file of several lines has a key, but an existing target gets its first lines to try")
    func refusesOthers() {
        let title = "RECOVERY SHEET of the backup target nas"
        for text in ["", "# my key\n\(Self.key)\n", title, "\(title)\n\nAddress: /mnt/nas\n"] {
            #expect(RecoverySheet.key(in: text) == nil)
        }
        #expect(RecoverySheet.possibleKeys(in: "# my key\n\(Self.key)\n") == ["# my key", Self.key])
        #expect(RecoverySheet.possibleKeys(in: Self.sheet.replacing(#/ +/#, with: " ")) == [Self.key, title])
        #expect(RecoverySheet.possibleKeys(in: Self.sheet) == [Self.key])
    }
}
