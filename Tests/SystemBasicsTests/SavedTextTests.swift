import Glibc
import SystemBasics
import Testing

@Suite("Text as people save it")
struct SavedTextTests {
    private static let text = " pä𝄞 \r\nnext\r\n"
    private static let forms: [[UInt8]] = [
        Array(text.utf8), Array("\u{FEFF}\(text)".utf8), wide("\u{FEFF}\(text)", shifts: [0, 8]), wide("\u{FEFF}\(text)", shifts: [8, 0]),
    ]

    private static func wide(_ text: String, shifts: [UInt16]) -> [UInt8] {
        text.utf16.flatMap { (unit: UInt16) -> [UInt8] in shifts.map { UInt8(truncatingIfNeeded: unit >> $0) } }
    }

    /// Each byte is a message of its own, so a read gets one byte.
    private func withConnection(sending bytes: [UInt8], _ work: (SavedTextReader, () -> Void) throws -> Void) throws {
        var ends: [Int32] = [0, 0]
        try #require(socketpair(AF_UNIX, Int32(SOCK_SEQPACKET.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0)
        defer { for end in ends { close(end) } }
        // A reader that wants more than it needs then fails, and does not wait.
        try #require(fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0)
        for byte in bytes { try FileStream(ends[1]).write([byte]) }
        try work(SavedTextReader(FileStream(ends[0]))) { shutdown(ends[1], Int32(SHUT_WR)) }
    }

    @Test("a mark, UTF-16 and CRLF give the same text", arguments: forms)
    func decodes(bytes: [UInt8]) throws { #expect(Array(try SavedText.decode(bytes).utf8) == Array(" pä𝄞 \nnext\n".utf8)) }

    @Test("a line keeps its spaces, and arrives before the writer has ended", arguments: forms)
    func readsLines(bytes: [UInt8]) throws {
        try withConnection(sending: bytes) { reader, end in
            let first = try reader.line()
            end()
            let rest = try reader.rest()
            let last = try reader.line()

            #expect(first == " pä𝄞 " && rest == "next\n" && last == nil)
        }
    }

    @Test(
        "Latin-1, a cut letter, and UTF-16 without a mark are refused",
        arguments: [[0x61, 0xE4, 0x0A], [0xFF, 0xFE, 0x61, 0, 0x62], [0xFF, 0xFE, 0, 0xD8, 0x0A, 0], [0x61, 0, 0x0A, 0]] as [[UInt8]])
    func refuses(bytes: [UInt8]) throws {
        try withConnection(sending: bytes) { reader, end in
            end()
            #expect(throws: SavedText.Failure.notUnicode) { try reader.line() }
        }
    }

    @Test("an endless file is refused at the limit")
    func limits() {
        #expect(throws: SavedText.Failure.tooLarge(mebibytes: 1)) { try SavedTextReader.text(at: "/dev/zero") }
    }

    @Test("iconv reads a declared encoding, and repairs nothing")
    func converts() throws {
        #expect(try SavedText.decode([0xB4, 0xC5, 0x0D, 0x0A], from: "GBK") == "磁\n")
        #expect(throws: SavedText.Failure.notInEncoding("GBK")) { try SavedText.decode([0xB4], from: "GBK") }
        #expect(throws: SavedText.Failure.unknownEncoding("runes")) { try SavedText.decode([], from: "runes") }
    }
}
