import Foundation
import Testing

@testable import OpenIDConnect

@Suite("sso.json as people save it")
struct SignOnFileTests {
    @Test("a mark, UTF-16, CRLF and spaces change nothing", arguments: [String.Encoding.utf8, .utf16LittleEndian, .utf16BigEndian])
    func reads(encoding: String.Encoding) throws {
        let text = "\u{FEFF}{\"issuer\": \"https://login.example.org/staff\", \r\n\"clientID\": \"ovm\"} \r\n"
        let path = "/tmp/ovm-\(UUID().uuidString).json"
        defer { unlink(path) }
        try #require(
            FileManager.default.createFile(atPath: path, contents: text.data(using: encoding), attributes: [.posixPermissions: 0o600]))

        #expect(try SignOnSettings(file: path).clientID == "ovm")
    }
}
