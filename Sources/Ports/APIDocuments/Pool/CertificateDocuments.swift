/// The organisation's certificate for the query port (`GET /v1/pool/certificate`), without its private key.
package struct WebCertificateDocument: Codable, Hashable, Sendable {
    /// The DNS names for which servers show the certificate. Empty if the pool has none.
    package var names: [String]
    /// Absent if the pool has none.
    package var expiresAt: APITime?

    package init(names: [String], expiresAt: APITime?) {
        self.names = names
        self.expiresAt = expiresAt
    }
}

/// The request to set that certificate (`PUT /v1/pool/certificate`).
package struct SetCertificateRequest: Codable, Hashable, Sendable {
    /// The certificate and then its issuers, in PEM.
    package var chain: String
    /// The private key in PEM, without a passphrase.
    package var privateKey: String

    package init(chain: String, privateKey: String) {
        self.chain = chain
        self.privateKey = privateKey
    }
}
