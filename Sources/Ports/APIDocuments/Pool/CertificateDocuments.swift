package struct WebCertificateDocument: APIObject {
    package var names: [String]
    package var expiresAt: APITime?

    package static let schema = SchemaNotes(
        "WebCertificate", "The organisation's certificate for the query port, without its private key.",
        [
            Field("names", "The DNS names for which servers show the certificate. Empty if the pool has none."),
            Field("expiresAt", .time, "The end of the certificate; absent if the pool has none."),
        ])

    package init(names: [String], expiresAt: APITime?) {
        self.names = names
        self.expiresAt = expiresAt
    }
}

package struct SetCertificateRequest: APIObject {
    package var chain: String
    package var privateKey: String

    package static let schema = SchemaNotes(
        "SetCertificate", "The organisation's certificate for the query port, with its private key.",
        [
            Field("chain", "The certificate and then its issuers, in PEM."),
            Field("privateKey", "The private key in PEM, without a passphrase."),
        ])

    package init(chain: String, privateKey: String) {
        self.chain = chain
        self.privateKey = privateKey
    }
}
