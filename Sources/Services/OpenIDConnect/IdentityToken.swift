import APIDocuments
import OpenSSLTransport
import PoolModel

/// The conditions that an ID token must meet.
struct TokenExpectation: Hashable, Sendable {
    let issuer: String
    let clientID: String
    /// The nonce of the login. Nil for a device login, which has none.
    let nonce: String?
    let now: PoolTime
}

/// The checks of an ID token (OpenID Connect Core §3.1.3.7). They need neither a network nor a clock.
enum IdentityToken {
    /// The difference that is allowed between the clocks of the provider and of this server.
    static let leeway = Duration.seconds(60)
    /// The longest token, in bytes. Its header field would otherwise not fit anywhere either.
    static let longest = 32_768
    static let subjectBytes = 1...255

    /// Checks a token, and returns its claims.
    static func claims(
        of token: String, signedWith keys: [ProviderKey], _ expected: TokenExpectation
    ) throws(TokenRefusal) -> [String: JSONValue] {
        let parts = token.utf8.count <= longest ? token.split(separator: ".", omittingEmptySubsequences: false) : []
        guard parts.count == 3, let head = Base64URL.decode(parts[0]).flatMap(JSONValue.object(in:)),
            let payload = Base64URL.decode(parts[1]), let signature = Base64URL.decode(parts[2])
        else { throw .malformed }
        let algorithm = try algorithm(in: head)
        let fitting = keys.filter { $0.key.algorithm == algorithm && $0.hasIdentifier(head["kid"]?.text) }
        guard !fitting.isEmpty else { throw .unknownKey }
        let signed = Array("\(parts[0]).\(parts[1])".utf8)
        guard fitting.contains(where: { $0.key.hasSigned(signed, signature) }) else { throw .wrongSignature }
        // Nothing of the payload is read before the signature is checked.
        guard let claims = JSONValue.object(in: payload) else { throw .malformed }
        try checkParties(claims, expected)
        try checkTimes(claims, now: Double(expected.now.milliseconds) / 1_000)
        if let nonce = expected.nonce { try check(nonce: nonce, claims) }
        return claims
    }

    private static func algorithm(in head: [String: JSONValue]) throws(TokenRefusal) -> SignatureAlgorithm {
        // An extension that a token declares critical must be understood (RFC 7515 §4.1.11), and none is.
        guard head["crit"] == nil else { throw .malformed }
        let name = head["alg"]?.text ?? ""
        guard let algorithm = SignatureAlgorithm(rawValue: name) else { throw .algorithmRefused }
        return algorithm
    }

    private static func checkParties(_ claims: [String: JSONValue], _ expected: TokenExpectation) throws(TokenRefusal) {
        guard claims["iss"]?.text == expected.issuer else { throw .otherIssuer }
        let audiences = claims["aud"]?.texts ?? []
        guard audiences.contains(expected.clientID) else { throw .otherAudience }
        // With several audiences, the token must name the one that it was issued to. Otherwise another program could use its tokens here.
        let party = claims["azp"]
        guard party?.text == expected.clientID || (party == nil && audiences.count == 1) else { throw .otherAudience }
        guard let subject = claims["sub"]?.text, subjectBytes.contains(subject.utf8.count) else { throw .noSubject }
    }

    private static func checkTimes(_ claims: [String: JSONValue], now: Double) throws(TokenRefusal) {
        let leeway = Double(leeway.components.seconds)
        guard let end = claims["exp"]?.number, let issue = claims["iat"]?.number else { throw .malformed }
        guard now < end + leeway else { throw .expired }
        let start = claims["nbf"]?.number ?? issue
        guard max(issue, start) <= now + leeway else { throw .notYetValid }
    }

    private static func check(nonce: String, _ claims: [String: JSONValue]) throws(TokenRefusal) {
        guard let found = claims["nonce"]?.text, Cryptography.areEqual(Array(found.utf8), Array(nonce.utf8)) else { throw .otherNonce }
    }
}

/// The reason why an ID token is not valid.
enum TokenRefusal: Error, Hashable, Sendable, CaseIterable {
    case malformed
    /// The token is not signed, or with an algorithm other than RS256 and ES256.
    case algorithmRefused
    /// The provider has published no such key.
    case unknownKey
    case wrongSignature
    case otherIssuer
    /// The token was issued to another program.
    case otherAudience
    case noSubject
    case expired
    case notYetValid
    /// The token belongs to another login.
    case otherNonce

    /// One sentence.
    var cause: String {
        switch self {
        case .malformed: "The identity provider's answer cannot be read."
        case .algorithmRefused: "The identity provider did not sign its answer with the algorithm RS256 or ES256."
        case .unknownKey: "The identity provider's answer is signed with a key that the provider has not published."
        case .wrongSignature: "The identity provider's answer has a wrong signature."
        case .otherIssuer: "The issuer in the identity provider's answer does not match `issuer` in the server's sso.json."
        case .otherAudience:
            """
            The identity provider's answer is meant for another application. Its client ID does not match `clientID` in the server's \
            sso.json.
            """
        case .noSubject: "The user ID (claim `sub`) in the identity provider's answer is empty, or longer than 255 bytes."
        case .expired: "The identity provider's answer has expired, or the clocks of this server and the provider differ."
        case .notYetValid:
            "The identity provider's answer is not valid yet. The clocks of this server and the provider probably differ."
        case .otherNonce: "The identity provider's answer belongs to a different login attempt."
        }
    }

    /// The advice if another login would fail too. Nil if it may succeed.
    var remedy: String? {
        switch self {
        case .algorithmRefused: "Ask an administrator to choose one of these algorithms at the identity provider."
        case .otherIssuer, .otherAudience: "Ask an administrator to compare sso.json with the identity provider's settings."
        case .noSubject: "Ask an administrator to check the identity provider's settings."
        case .notYetValid: "Ask an administrator to check both clocks."
        case .malformed, .unknownKey, .wrongSignature, .expired, .otherNonce: nil
        }
    }
}
