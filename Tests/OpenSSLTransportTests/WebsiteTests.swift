import Foundation
import OpenSSLTransport
import Testing

@Suite("web servers outside the pool")
struct WebsiteTests {
    /// Connects to a web server with a certificate for `login.example.org` and 127.0.0.1.
    ///
    /// - Parameters:
    ///   - isTrusted: whether the client trusts the authority of the certificate.
    ///   - saved: turns the PEM text of the authority into the content of its file.
    private func connect(to host: String, isTrusted: Bool = true, saved: (String) -> Data = { Data($0.utf8) }) throws -> EmbeddedPair {
        let pool = try LaboratoryPool()
        let folder = try TemporaryFolder()
        let trusted = isTrusted ? pool : try LaboratoryPool()
        try saved(String(decoding: trusted.authority.certificate.pem, as: UTF8.self)).write(to: URL(filePath: folder.file("authority.pem")))
        let key = try PrivateKey.generate()
        let certificate = try pool.authority.issueServerCertificate(
            id: 1, for: SigningRequest(key: key), names: ["login.example.org", "127.0.0.1"])
        let server = try pool.queryServer(TLSCredential(certificate: certificate, key: key))
        let client = try TLSContext(.website(host: host, authorities: folder.file("authority.pem")))
        let pair = try EmbeddedPair(accepting: server, connecting: client)
        try pair.exchange()
        return pair
    }

    @Test("the certificate must be for the name or the address of the connection", arguments: ["login.example.org", "127.0.0.1"])
    func accepts(host: String) throws {
        let handshake = try #require(try connect(to: host).connectingSeen.seen.handshake)

        #expect(handshake.peer == nil)
    }

    @Test(
        "a certificate for another host is refused", arguments: ["example.org", "mail.example.org", "127.0.0.2", "login.example.org.evil"])
    func refusesOtherHosts(host: String) throws {
        let seen = try connect(to: host).connectingSeen.seen

        #expect(seen.handshake == nil)
        guard case .certificateRefused(.untrustedWebsite) = seen.tlsErrors.first else {
            Issue.record("\(seen.tlsErrors)")
            return
        }
    }

    @Test("the file of authorities works as people save it", arguments: [String.Encoding.utf8, .utf16LittleEndian, .utf16BigEndian])
    func readsSavedFile(encoding: String.Encoding) throws {
        let other = String(decoding: try LaboratoryPool().authority.certificate.pem, as: UTF8.self)

        let pair = try connect(to: "login.example.org") {
            "\u{FEFF}\(other)# The root of the clinic\n\($0)".replacing("\n", with: " \r\n").data(using: encoding) ?? Data()
        }

        #expect(pair.connectingSeen.seen.handshake != nil)
    }

    @Test("an authority may have the form of `openssl x509 -trustout`")
    func readsTrustedForm() throws {
        let pair = try connect(to: "login.example.org") { Data($0.replacing(" CERTIFICATE-", with: " TRUSTED CERTIFICATE-").utf8) }

        #expect(pair.connectingSeen.seen.handshake != nil)
    }

    @Test("a file of authorities that is no text, empty or cut is refused with its cause")
    func namesCause() throws {
        let files: [(saved: (String) -> Data, cause: String)] = [
            ({ _ in Data([0x30, 0x82, 0xFF]) }, "is no text in UTF-8"), ({ _ in Data() }, "no certificate, or a damaged one"),
            ({ Data(($0 + $0.prefix(100)).utf8) }, "no certificate, or a damaged one"),
        ]
        for file in files {
            let error = #expect(throws: TLSError.self) { try connect(to: "login.example.org", saved: file.saved) }
            #expect(error?.message.contains(file.cause) == true, "\(String(describing: error?.message))")
        }
    }

    @Test("a certificate of an unknown authority is refused")
    func refusesOtherAuthorities() throws {
        let seen = try connect(to: "login.example.org", isTrusted: false).connectingSeen.seen

        #expect(seen.handshake == nil)
        #expect(seen.tlsErrors.count == 1)
    }
}
