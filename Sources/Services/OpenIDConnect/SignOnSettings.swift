import APIClient
import APIDocuments
package import AgentPorts
import FoundationEssentials
import Glibc
import OpenSSLTransport
import PoolModel

/// The content of sso.json: the identity provider of a pool, and the rights that its claims give.
package struct SignOnSettings: Codable, Hashable, Sendable {
    /// The issuer, such as `https://login.example.org/staff`.
    package var issuer: String
    package var clientID: String
    /// Nil for a public client, which only PKCE protects.
    package var clientSecret: ClientSecret?
    /// A PEM file with the authorities that the provider's certificate may be from. If absent, those of the system are trusted.
    package var authorities: String?
    /// Scopes besides `openid`. If absent: `profile`.
    package var scopes: [String]?
    /// The claim with the name for a new account. If absent: `preferred_username`.
    package var nameClaim: String?
    /// The claim with the person's groups in the directory. If absent: `groups`.
    package var groupsClaim: String?
    /// Roles by groups of the directory. If absent, the directory does not decide about roles.
    package var roles: [String: String]?
    /// Groups of the pool by groups of the directory.
    package var groups: [String: String]?
    /// Whether a person without an account gets one at the first login. If absent, an administrator has to link each account.
    package var createsAccounts: Bool?

    private enum CodingKeys: String, CodingKey, CaseIterable {
        case issuer, clientID, clientSecret, authorities, scopes, nameClaim, groupsClaim, roles, groups, createsAccounts
    }

    package static let longestFile = 65_536
    private static let longestText = 255
    private static let mostMappings = 1_000

    /// Reads and checks the file.
    ///
    /// - Throws: `.absent` without a file, and `.notConfigured` also if other users can read it.
    package init(file path: String) throws(SignOnFailure) {
        let bytes: [UInt8]
        do throws(CertificateError) {
            bytes = try SecretFile.readText(path, limit: Self.longestFile)
        } catch {
            if case .fileFailed(_, _, ENOENT) = error { throw .absent }
            throw .notConfigured(cause: error.message)
        }
        try self.init(bytes)
    }

    init(_ bytes: [UInt8]) throws(SignOnFailure) {
        guard let keys = JSONValue.object(in: bytes)?.keys else { throw Self.failure("it does not contain a JSON object") }
        let known = CodingKeys.allCases.map(\.rawValue)
        if let unknown = keys.filter({ !known.contains($0) }).min() {
            throw Self.failure("it has the unknown setting `\(unknown.prefix(40))`. Check the spelling, including upper and lower case")
        }
        do {
            self = try APIJSON.decode(SignOnSettings.self, from: Data(bytes))
        } catch DecodingError.keyNotFound(let key, _) {
            throw Self.failure("the setting `\(key.stringValue)` is missing")
        } catch DecodingError.typeMismatch(_, let context) {
            throw Self.failure("\(context.codingPath.first.map { "`\($0.stringValue)`" } ?? "a value") has the wrong type")
        } catch DecodingError.valueNotFound(_, let context) {
            let setting = context.codingPath.first.map { "the setting `\($0.stringValue)`" } ?? "a setting"
            throw Self.failure("\(setting) contains the JSON value `null`")
        } catch {
            throw Self.failure("it is not valid JSON")
        }
        if let fault { throw Self.failure(fault) }
    }

    private static func failure(_ fault: String) -> SignOnFailure {
        .notConfigured(cause: "The server's sso.json cannot be used, because \(fault).")
    }

    /// The first error, as part of a sentence. Nil if there is none.
    private var fault: String? {
        guard issuer.utf8.count <= Self.longestText else { return "`issuer` is longer than \(Self.longestText) bytes" }
        guard let address = WebAddress(issuer) else { return "`issuer` is not an HTTPS address" }
        guard !issuer.contains("?") else { return "`issuer` must not contain a question mark" }
        guard Self.isPlain(clientID) else { return "`clientID` must be one word of 1 to \(Self.longestText) ASCII characters" }
        if address.isEncrypted, let authorities, !authorities.hasPrefix("/") { return "the setting `authorities` is not an absolute path" }
        guard (scopes ?? []).allSatisfy(Self.isPlain) else {
            return "each entry of `scopes` must be one word of 1 to \(Self.longestText) ASCII characters"
        }
        guard (roles ?? [:]).count + (groups ?? [:]).count <= Self.mostMappings else {
            return "`roles` and `groups` together have more than \(Self.mostMappings) entries"
        }
        if let word = (roles ?? [:]).values.filter({ OperatorRole(word: $0) == nil }).min() {
            return "\"\(word.prefix(40))\" is not a role"
        }
        if let name = (groups ?? [:]).values.filter({ GroupName($0) == nil }).min() {
            return "\"\(name.prefix(80))\" is not a valid name for a group of the pool"
        }
        return nil
    }

    private static func isPlain(_ text: String) -> Bool {
        (1...longestText).contains(text.utf8.count) && text.utf8.allSatisfy { (0x21...0x7E).contains($0) }
    }

    /// The scopes of a login, as the provider expects them.
    var scope: String { (["openid"] + (scopes ?? ["profile"])).joined(separator: " ") }
}

/// The secret of this program at the provider. Its description and its mirror show nothing, so that it cannot get into a log.
package struct ClientSecret: Codable, Hashable, Sendable, CustomStringConvertible, CustomReflectable {
    let text: String

    init(text: String) { self.text = text }

    package init(from decoder: any Decoder) throws { text = try decoder.singleValueContainer().decode(String.self) }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(text)
    }

    package var description: String { "secret" }
    package var customMirror: Mirror { Mirror(self, children: []) }
}
