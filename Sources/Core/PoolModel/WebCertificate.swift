/// The organisation's own certificate for the query port. Browsers trust it without the pool's authority.
///
/// It contains a private key. Its description and its mirror show only the names.
package struct WebCertificate: Hashable, Sendable, CustomStringConvertible, CustomReflectable {
    /// The sizes of the chain and of the key, as PEM text.
    package static let bytes = 1...32_768
    package static let mostNames = 128

    /// The certificate and then its issuers, as PEM text.
    package let chain: [UInt8]
    /// The private key as PEM text. Never log it.
    package let privateKey: [UInt8]
    /// The DNS names in the certificate, such as `*.xen.example.org`.
    package let names: [String]
    package let expiresAt: PoolTime

    package init(chain: [UInt8], privateKey: [UInt8], names: [String], expiresAt: PoolTime) {
        self.chain = chain
        self.privateKey = privateKey
        self.names = names
        self.expiresAt = expiresAt
    }

    /// Whether operators must be warned: the certificate ends within 14 days, or has ended.
    package func isNearEnd(at time: PoolTime) -> Bool { time + .seconds(14 * 86_400) >= expiresAt }

    package var description: String { "certificate for \(names.joined(separator: ", "))" }
    package var customMirror: Mirror { Mirror(self, children: ["names": names]) }
}
