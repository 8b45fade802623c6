import OpenSSLTransport
import PoolModel
import Testing

@Suite("The certificate of the pool's address")
struct AddressCredentialTests {
    @Test("only a first contact gets the key and the host of the holder")
    func namesHolder() throws {
        let pool = try LaboratoryPool()
        let key = try PrivateKey.generate()
        let own = try pool.authority.issueServerCertificate(id: 1, for: SigningRequest(key: key), names: ["10.0.0.1", "localhost"])
        let query = CurrentTLSContext(try pool.queryServer(TLSCredential(certificate: own, key: key)))
        let shared = try AddressCredential(nil, names: ["10.0.0.10"], authority: pool.authority, beside: query, at: .now).context
        let first = try EmbeddedPair(accepting: shared, connecting: TLSContext(.firstContact))
        let other = try EmbeddedPair(accepting: shared, connecting: pool.queryClient(nil))

        try first.exchange()
        try other.exchange()

        let peer = try #require(first.connectingSeen.seen.handshake?.peer)
        #expect(peer.publicKeyFingerprint == key.publicKeyFingerprint && peer.host == "10.0.0.1")
        #expect(other.connectingSeen.seen.tlsErrors == [.certificateRefused(.noIdentity)])
    }

    @Test("it has no identity, and stays the same until its names, its issuer or its age demand a new key")
    func renews() throws {
        let pool = try LaboratoryPool()
        let query = CurrentTLSContext(try pool.queryServer(pool.server(1)))
        let names = ["10.0.0.10", "pool.example"]
        let first = try AddressCredential(nil, names: names, authority: pool.authority, beside: query, at: .now).stored
        func next(_ names: [String], _ authority: CertificateAuthority, days: Int = 0) throws -> WebCertificate {
            let time = CertificateTime.now.advanced(by: .seconds(days * 86_400))
            return try AddressCredential(first, names: names, authority: authority, beside: query, at: time).stored
        }

        let certificate = try Certificate(pem: first.chain)

        #expect(certificate.identity == nil && certificate.names == names)
        #expect(try next(names, pool.authority) == first)
        #expect(try next(["10.0.0.10"], pool.authority).privateKey != first.privateKey)
        #expect(try next(names, LaboratoryPool().authority).privateKey != first.privateKey)
        #expect(try next(names, pool.authority, days: 300).privateKey != first.privateKey)
    }
}
