import APIClient
import APIDocuments
import OpenSSLTransport

/// The description of a provider (OpenID Connect Discovery §4). Only the needed keys are read.
struct ProviderDocument: Decodable {
    let issuer: String
    let authorization_endpoint: String
    let token_endpoint: String
    let jwks_uri: String
    let device_authorization_endpoint: String?
    let userinfo_endpoint: String?
    /// Only Entra ID has this key.
    let cloud_instance_name: String?
    let token_endpoint_auth_methods_supported: [String]?
}

/// The addresses of a provider, after their check.
struct ProviderAddresses: Hashable, Sendable {
    let authorization: WebAddress
    let token: WebAddress
    let keys: WebAddress
    let device: WebAddress?
    let userInfo: WebAddress?
    /// Entra ID has the device flow only for public clients, and refuses a secret there (AADSTS700025).
    let isEntra: Bool
    /// Whether the client's secret is a part of the form, and not of the header.
    let takesSecretInForm: Bool

    /// Returns nil if the document describes another issuer, or if an address is not allowed.
    ///
    /// - Parameter issuer: from the settings. Its comparison prevents that one provider sends people to another one.
    init?(_ document: ProviderDocument, issuer: WebAddress) {
        guard document.issuer == issuer.description, let authorization = WebAddress(document.authorization_endpoint),
            let token = WebAddress(document.token_endpoint), let keys = WebAddress(document.jwks_uri)
        else { return nil }
        device = document.device_authorization_endpoint.flatMap(WebAddress.init)
        // A provider with HTTPS must use it everywhere.
        let all = [authorization, token, keys] + (device.map { [$0] } ?? [])
        guard all.allSatisfy({ $0.isEncrypted || !issuer.isEncrypted }) else { return nil }
        self.authorization = authorization
        self.token = token
        self.keys = keys
        // Most logins do not need this address, so a bad one does not prevent them.
        userInfo = document.userinfo_endpoint.flatMap(WebAddress.init).flatMap { $0.isEncrypted || !issuer.isEncrypted ? $0 : nil }
        isEntra = document.cloud_instance_name != nil
        let methods = document.token_endpoint_auth_methods_supported ?? ["client_secret_basic"]
        takesSecretInForm = !methods.contains("client_secret_basic")
    }
}

/// The published keys of a provider (RFC 7517).
struct KeySetDocument: Decodable {
    let keys: [KeyDocument]

    struct KeyDocument: Decodable {
        let kty: String
        let use: String?
        let alg: String?
        let kid: String?
        let n: String?
        let e: String?
        let crv: String?
        let x: String?
        let y: String?
    }

    /// The greatest number of keys that are read.
    static let most = 64

    /// The keys that can check a signature here. All others are left out, because providers publish keys for other purposes too.
    var usable: [ProviderKey] { keys.prefix(Self.most).compactMap(ProviderKey.init) }
}

/// A key of a provider with its identifier.
struct ProviderKey: Sendable {
    let identifier: String?
    let key: SignatureKey

    init(identifier: String?, key: SignatureKey) {
        self.identifier = identifier
        self.key = key
    }

    init?(_ document: KeySetDocument.KeyDocument) {
        guard document.use ?? "sig" == "sig", let key = Self.key(in: document) else { return nil }
        guard document.alg ?? key.algorithm.rawValue == key.algorithm.rawValue else { return nil }
        self.init(identifier: document.kid, key: key)
    }

    /// Whether a token with this `kid` can be signed with the key. A token without one can be signed with any key.
    func hasIdentifier(_ identifier: String?) -> Bool { identifier == nil || identifier == self.identifier }

    private static func key(in document: KeySetDocument.KeyDocument) -> SignatureKey? {
        func bytes(_ text: String?) -> [UInt8] { text.flatMap { Base64URL.decode($0) } ?? [] }
        switch (document.kty, document.crv) {
        case ("RSA", _): return SignatureKey(modulus: bytes(document.n), exponent: bytes(document.e))
        case ("EC", "P-256"): return SignatureKey(x: bytes(document.x), y: bytes(document.y))
        default: return nil
        }
    }
}

/// The answer of a provider that has ended a login, or refuses to (RFC 6749 §5).
struct TokenDocument: ProviderAnswer {
    let id_token: String?
    let access_token: String?
    let error: String?
    let error_description: String?
}

/// An answer that can be an error of OAuth (RFC 6749 §5.2).
protocol ProviderAnswer: Decodable {
    var error: String? { get }
    var error_description: String? { get }
}

extension ProviderAnswer {
    var refusesClient: Bool { error == "invalid_client" || error == "unauthorized_client" }

    /// The word of the error, and the number that Entra ID gives it. The description is left out, because it can be anything.
    var errorName: String {
        let word: String = String((error ?? "").filter { $0.isASCII && ($0.isLetter || $0 == "_") }.prefix(40))
        return error_description?.prefixMatch(of: #/AADSTS[0-9]{1,10}/#).map { "\(word), \($0.output)" } ?? word
    }
}

/// The answer of a provider that has begun a device login (RFC 8628 §3.2).
struct DeviceDocument: ProviderAnswer {
    let device_code: String?
    let user_code: String?
    let verification_uri: String?
    /// The name in the drafts of the RFC. Google and the first version of Entra ID use it.
    let verification_url: String?
    let verification_uri_complete: String?
    /// That version of Entra ID sends these numbers as texts.
    let expires_in: JSONValue?
    let interval: JSONValue?
    let error: String?
    let error_description: String?
}
