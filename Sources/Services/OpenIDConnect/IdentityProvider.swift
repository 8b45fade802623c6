import AgentCore
package import APIClient
package import AgentPorts
import APIDocuments
package import Logging
package import NIOCore
import OpenSSLTransport
import PoolModel

/// The identity provider of this server's sso.json.
///
/// It keeps the provider's description and keys, and nothing about logins. So any server can finish a login that another one began.
package actor IdentityProvider: SignOnPort {
    private let file: String
    private let clock: any ClockPort
    private let group: any EventLoopGroup
    private let limits: ClientLimits
    private let log: Logger
    private var known: KnownProvider?
    private var running = 0

    /// - Parameters:
    ///   - file: the path of sso.json. It is read at each login, so a change needs no restart.
    ///   - limits: the limits of each request to the provider.
    package init(
        file: String, clock: any ClockPort, group: any EventLoopGroup, limits: ClientLimits = SignOnLimits.client, log: Logger
    ) {
        self.file = file
        self.clock = clock
        self.group = group
        self.limits = limits
        self.log = log
    }

    package func issuer() throws(SignOnFailure) -> String {
        do throws(SignOnFailure) {
            return try settings().issuer
        } catch {
            note(error)
            throw error
        }
    }

    package func address(of login: BrowserLogin) async throws(SignOnFailure) -> String {
        try await withProvider { _, provider throws(SignOnFailure) in
            provider.addresses.authorization.adding([
                "response_type": "code", "client_id": provider.settings.clientID, "scope": provider.settings.scope,
                "redirect_uri": login.answerAddress, "state": login.state, "nonce": login.nonce,
                "code_challenge": Self.challenge(for: login.verifier), "code_challenge_method": "S256",
            ])
        }
    }

    /// The public half of the secret of PKCE (RFC 7636 §4.2).
    static func challenge(for verifier: String) -> String { Base64URL.encode(SHA256Digest(of: Array(verifier.utf8)).bytes) }

    package func person(of login: BrowserLogin, code: String) async throws(SignOnFailure) -> DirectoryPerson {
        try await withProvider { port, provider throws(SignOnFailure) in
            let answer = try await provider.askForToken([
                "grant_type": "authorization_code", "code": code, "redirect_uri": login.answerAddress, "code_verifier": login.verifier,
            ])
            return try await port.person(provedBy: answer, nonce: login.nonce, provider)
        }
    }

    package func beginDeviceLogin() async throws(SignOnFailure) -> DeviceLogin {
        try await withProvider { _, provider throws(SignOnFailure) in try await provider.beginDeviceLogin() }
    }

    package func person(ofDevice code: String) async throws(SignOnFailure) -> DeviceAnswer {
        try await withProvider { port, provider throws(SignOnFailure) in
            let answer = try await provider.askForToken(ofDevice: code)
            switch answer.error {
            case "authorization_pending": return .waiting(slowDown: false)
            case "slow_down": return .waiting(slowDown: true)
            case "expired_token": throw .refused(cause: "The login was not confirmed in the browser in time.")
            default: return .confirmed(try await port.person(provedBy: answer, nonce: nil, provider))
            }
        }
    }

    private func person(
        provedBy answer: TokenDocument, nonce: String?, _ provider: KnownProvider
    ) async throws(SignOnFailure) -> DirectoryPerson {
        if let failure = Self.failure(in: answer) { throw failure }
        guard let token = answer.id_token else {
            throw .unsuitable(cause: "The identity provider's answer has no proof of your identity (ID token).")
        }
        let claims: [String: JSONValue] = try await checkedClaims(of: token, nonce: nonce, provider)
        let userInfo: [String: JSONValue] = try await missingGroups(of: claims, accessToken: answer.access_token, provider)
        guard let person = provider.settings.person(claims, userInfo: userInfo) else { throw refusal(.noSubject) }
        return person
    }

    private func checkedClaims(
        of token: String, nonce: String?, _ provider: KnownProvider
    ) async throws(SignOnFailure) -> [String: JSONValue] {
        do throws(TokenRefusal) {
            return try check(token, nonce, provider)
        } catch {
            guard error == .unknownKey else { throw refusal(error) }
        }
        // Providers replace their keys from time to time.
        let renewed = try await provider.withNewKeys()
        known = renewed
        do throws(TokenRefusal) { return try check(token, nonce, renewed) } catch { throw refusal(error) }
    }

    private func check(_ token: String, _ nonce: String?, _ provider: KnownProvider) throws(TokenRefusal) -> [String: JSONValue] {
        let settings = provider.settings
        let expected = TokenExpectation(issuer: settings.issuer, clientID: settings.clientID, nonce: nonce, now: clock.now().wall)
        return try IdentityToken.claims(of: token, signedWith: provider.keys, expected)
    }

    /// Returns the user information if the settings need groups, and the ID token has none. Otherwise the result is empty.
    private func missingGroups(
        of claims: [String: JSONValue], accessToken: String?, _ provider: KnownProvider
    ) async throws(SignOnFailure) -> [String: JSONValue] {
        let settings: SignOnSettings = provider.settings
        guard settings.usesGroups, settings.directoryGroups(in: claims) == nil else { return [:] }
        var trouble: String = ""
        do throws(SignOnFailure) {
            let userInfo: [String: JSONValue] = try await provider.userInfo(of: claims["sub"]?.text ?? "", accessToken: accessToken) ?? [:]
            if settings.directoryGroups(in: userInfo) != nil { return userInfo }
        } catch {
            log.warning("The request for the user information of a single sign-on login failed. \(error.cause)")
            trouble = " The request for your user information failed too. The agent's journal has the cause."
        }
        guard let failure = settings.refusal(withoutGroups: claims) else { return [:] }
        log.warning("A single sign-on login was refused. \(failure.cause)")
        throw .mismatched(cause: failure.cause + trouble, remedy: failure.remedy)
    }

    /// A wrong token is no mistake of the person, so an administrator should know about it.
    private func refusal(_ error: TokenRefusal) -> SignOnFailure {
        log.warning("A single sign-on login was refused. \(error.cause)")
        guard let remedy = error.remedy else { return .refused(cause: error.cause) }
        return .mismatched(cause: error.cause, remedy: remedy)
    }

    /// Reads an error of the provider (RFC 6749 §5.2, RFC 8628 §3.5, and the words of Entra ID). Nil if the answer is none.
    static func failure(in answer: some ProviderAnswer) -> SignOnFailure? {
        guard let error = answer.error else { return nil }
        guard !answer.refusesClient else {
            // AADSTS7000218 asks for a secret, which Entra ID would refuse in the device flow.
            let hint: String = answer.errorName.hasSuffix("AADSTS7000218") ? " The command line needs \"Allow public client flows\"." : ""
            return .unsuitable(
                cause:
                    "The identity provider does not accept the `clientID` or the `clientSecret` in sso.json (\(answer.errorName)).\(hint)")
        }
        switch error {
        case "access_denied", "authorization_declined": return .refused(cause: "The identity provider denied the login.")
        // Entra ID uses `invalid_grant` for many causes, which only its number tells apart.
        case "invalid_grant" where answer.errorName == error, "bad_verification_code":
            return .refused(cause: "This login attempt has expired or was already completed.")
        default: return .refused(cause: "The identity provider refused the login (\(answer.errorName)).")
        }
    }

    // MARK: The provider

    /// Calls `body` with the provider, and limits the number of simultaneous calls. A slow provider could otherwise collect them.
    private func withProvider<Value: Sendable>(
        _ body: @Sendable (isolated IdentityProvider, KnownProvider) async throws(SignOnFailure) -> Value
    ) async throws(SignOnFailure) -> Value {
        guard running < SignOnLimits.simultaneous else { throw .tooMany }
        running += 1
        defer { running -= 1 }
        do throws(SignOnFailure) {
            return try await body(self, try await provider())
        } catch {
            note(error)
            throw error
        }
    }

    private func note(_ failure: SignOnFailure) {
        switch failure {
        // Strangers could fill the log with these.
        case .absent, .refused, .tooMany: break
        // This one is already logged.
        case .mismatched: break
        case .notConfigured, .unavailable, .unsuitable: log.warning("Single sign-on failed. \(failure.cause)")
        }
    }

    private func provider() async throws(SignOnFailure) -> KnownProvider {
        let settings = try settings()
        let now = clock.now().monotonic
        if let known, known.settings == settings, now - known.readAt < SignOnLimits.memory { return known }
        let read = try await KnownProvider.read(settings, at: now, limits: limits, group: group)
        known = read
        return read
    }

    private func settings() throws(SignOnFailure) -> SignOnSettings { try SignOnSettings(file: file) }
}
