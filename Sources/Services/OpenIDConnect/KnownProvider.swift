import AgentPorts
import APIClient
import APIDocuments
import FoundationEssentials
import NIOCore
import PoolModel

/// A provider with the addresses and keys that it has published.
struct KnownProvider: Sendable {
    let settings: SignOnSettings
    let addresses: ProviderAddresses
    private(set) var keys: [ProviderKey]
    /// When the addresses were read.
    let readAt: MonotonicInstant
    private let client: WebClient

    /// Reads the description and the keys of a provider.
    static func read(
        _ settings: SignOnSettings, at now: MonotonicInstant, limits: ClientLimits, group: any EventLoopGroup
    ) async throws(SignOnFailure) -> KnownProvider {
        let client = WebClient(authorities: settings.authorities, limits: limits, group: group)
        let base = settings.issuer.hasSuffix("/") ? String(settings.issuer.dropLast()) : settings.issuer
        guard let issuer = WebAddress(settings.issuer), let place = WebAddress(base + "/.well-known/openid-configuration") else {
            throw .notConfigured(cause: "`issuer` in sso.json is not an HTTPS address.")
        }
        let document = try await get(ProviderDocument.self, place, client)
        guard let addresses = ProviderAddresses(document, issuer: issuer) else {
            throw .unsuitable(
                cause: document.issuer == issuer.description
                    ? "The OpenID configuration of the identity provider contains a URL that is not a valid HTTPS URL."
                    : "The identity provider reports an issuer URL that does not match the setting `issuer` in the server's sso.json.")
        }
        let keys = try await get(KeySetDocument.self, addresses.keys, client).usable
        return KnownProvider(settings: settings, addresses: addresses, keys: keys, readAt: now, client: client)
    }

    private init(settings: SignOnSettings, addresses: ProviderAddresses, keys: [ProviderKey], readAt: MonotonicInstant, client: WebClient) {
        self.settings = settings
        self.addresses = addresses
        self.keys = keys
        self.readAt = readAt
        self.client = client
    }

    func withNewKeys() async throws(SignOnFailure) -> KnownProvider {
        var renewed = self
        renewed.keys = try await Self.get(KeySetDocument.self, addresses.keys, client).usable
        return renewed
    }

    /// Sends a request to the token endpoint. An error of the provider is a part of the answer.
    func askForToken(_ form: KeyValuePairs<String, String>) async throws(SignOnFailure) -> TokenDocument {
        try await post(TokenDocument.self, addresses.token, form, secret: settings.clientSecret)
    }

    func askForToken(ofDevice code: String) async throws(SignOnFailure) -> TokenDocument {
        try await postAsDevice(
            TokenDocument.self, addresses.token, ["grant_type": "urn:ietf:params:oauth:grant-type:device_code", "device_code": code])
    }

    /// Returns the claims that the provider has about the owner of an access token (OpenID Connect Core §5.3). Nil if it has no such service.
    func userInfo(of subject: String, accessToken: String?) async throws(SignOnFailure) -> [String: JSONValue]? {
        guard let address = addresses.userInfo, let token = accessToken, token.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            return nil
        }
        let claims = try await Self.send([String: JSONValue].self, address, client, form: nil, authorization: "Bearer \(token)")
        // The access token could belong to somebody else (§5.3.2).
        guard claims["sub"]?.text == subject else {
            throw .unavailable(cause: "The identity provider at \(address.server) has not answered with your user information.")
        }
        return claims
    }

    func beginDeviceLogin() async throws(SignOnFailure) -> DeviceLogin {
        guard let address = addresses.device else {
            throw .unsuitable(cause: "The identity provider does not support single sign-on from the command line.")
        }
        let begun = try await postAsDevice(DeviceDocument.self, address, ["scope": settings.scope])
        if let failure = IdentityProvider.failure(in: begun) { throw failure }
        // The command line shows these texts, and a browser opens the addresses.
        guard let userCode = begun.user_code, SignOnLimits.userCodeBytes.contains(userCode.utf8.count),
            userCode.utf8.allSatisfy({ (0x20...0x7E).contains($0) }), let deviceCode = begun.device_code,
            (1...SignOnLimits.codeBytes).contains(deviceCode.utf8.count), let page = begun.verification_uri ?? begun.verification_url,
            WebAddress(page) != nil, let lifetime = begun.expires_in?.wholeNumber
        else { throw Self.unreadable(address) }
        return DeviceLogin(
            deviceCode: deviceCode, userCode: userCode, address: page,
            completeAddress: begun.verification_uri_complete.flatMap(WebAddress.init)?.description,
            interval: .seconds(Self.clamp(begun.interval?.wholeNumber ?? 5, SignOnLimits.intervalSeconds)),
            lifetime: .seconds(Self.clamp(lifetime, SignOnLimits.lifetimeSeconds)))
    }

    /// Sends a form of the device flow. RFC 8628 §3.1 asks for the secret, but some providers treat each device as a public client.
    private func postAsDevice<Answer: ProviderAnswer>(
        _ type: Answer.Type, _ address: WebAddress, _ form: KeyValuePairs<String, String>
    ) async throws(SignOnFailure) -> Answer {
        let secret: ClientSecret? = addresses.isEntra ? nil : settings.clientSecret
        let answer: Answer = try await post(type, address, form, secret: secret)
        guard answer.refusesClient, secret != nil else { return answer }
        // A provider that needs the secret answers its absence in many ways. Its first answer has the cause.
        do throws(SignOnFailure) {
            let second: Answer = try await post(type, address, form, secret: nil)
            return second.refusesClient || second.error == "invalid_request" ? answer : second
        } catch {
            return answer
        }
    }

    private static func clamp(_ value: Int, _ range: ClosedRange<Int>) -> Int { min(max(value, range.lowerBound), range.upperBound) }

    /// Sends a form with this program's name.
    private func post<Document: Decodable>(
        _ type: Document.Type, _ address: WebAddress, _ form: KeyValuePairs<String, String>, secret: ClientSecret?
    ) async throws(SignOnFailure) -> Document {
        var body = WebAddress.form(form) + "&" + WebAddress.form(["client_id": settings.clientID])
        var authorization: String?
        if let secret {
            if addresses.takesSecretInForm {
                body += "&" + WebAddress.form(["client_secret": secret.text])
            } else {
                // Both are encoded before they are joined (RFC 6749 §2.3.1), because each may have a colon.
                let pair = "\(PercentText.encode(settings.clientID)):\(PercentText.encode(secret.text))"
                authorization = "Basic \(Data(pair.utf8).base64EncodedString())"
            }
        }
        return try await Self.send(type, address, client, form: body, authorization: authorization)
    }

    private static func get<Document: Decodable>(
        _ type: Document.Type, _ address: WebAddress, _ client: WebClient
    ) async throws(SignOnFailure) -> Document {
        try await send(type, address, client, form: nil, authorization: nil)
    }

    private static func send<Document: Decodable>(
        _ type: Document.Type, _ address: WebAddress, _ client: WebClient, form: String?, authorization: String?
    ) async throws(SignOnFailure) -> Document {
        let answer: (status: Int, body: Data)
        do throws(WebClient.Failure) {
            answer = try await client.send(to: address, form: form, authorization: authorization)
        } catch {
            let opening = "The identity provider at \(address.server) cannot be used"
            switch error.kind {
            case .temporary: throw .unavailable(cause: SentenceText.of(opening, cause: error.cause))
            case .untrusted:
                let hint = "If the provider uses a private CA, `authorities` in sso.json must contain the path of the CA's PEM file."
                throw .unsuitable(cause: "\(opening). \(SentenceText.of(error.cause)) \(hint)")
            case .authoritiesUnreadable: throw .notConfigured(cause: SentenceText.of(error.cause))
            }
        }
        // An error of OAuth has a document. RFC 6749 §5.2 names the statuses 400 and 401, but Glewlwyd answers with 403.
        guard [200, 400, 401, 403].contains(answer.status) else {
            throw .unavailable(cause: "The identity provider at \(address.server) answered with HTTP status \(answer.status).")
        }
        do {
            return try APIJSON.decode(type, from: answer.body)
        } catch {
            throw unreadable(address)
        }
    }

    private static func unreadable(_ address: WebAddress) -> SignOnFailure {
        .unavailable(cause: "The answer of the identity provider at \(address.server) cannot be read.")
    }
}
