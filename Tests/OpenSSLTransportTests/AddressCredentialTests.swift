import OpenSSLTransport
import PoolModel
import Testing

@Suite("The certificate of the pool's address")
struct AddressCredentialTests {
    @Test("it has no identity, and stays the same until its names, its issuer or its age demand a new key")
    func renews() throws {
        let pool = try LaboratoryPool()
        let query = try pool.queryServer(pool.server(1))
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
