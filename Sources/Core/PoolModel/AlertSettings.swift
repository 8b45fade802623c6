/// Where the pool sends its alerts. An empty text means that the value is not set.
///
/// The password and the webhook are secrets. The description and the mirror show neither.
package struct AlertSettings: Hashable, Sendable, CustomStringConvertible, CustomReflectable {
    package static let mostRecipients = 16
    /// The limit for an address, a user, a password, a mail server and a proxy.
    package static let textBytes = 254

    /// Without recipients the pool sends no mail.
    package var mailTo: [String] = []
    package var mailFrom = ""
    /// `smtp://HOST[:PORT]` or `smtps://HOST[:PORT]`. Without it, the `sendmail` of the sending server takes the mail.
    package var mailServer = ""
    package var mailUser = ""
    /// The password of the user, or the secret of `mailClient`.
    package var mailPassword = ""
    /// Nil for a login with a password. It needs format 2.
    package var mailClient: MailClient?
    /// An `http://` or `https://` URL.
    package var webhook = ""
    /// `http://HOST[:PORT]`, for the webhook and for the tokens of `mailClient`.
    package var proxy = ""

    package init() {}

    /// The channels that are switched on, in the order of `AlertChannel.allCases`.
    package var channels: [AlertChannel] { (mailTo.isEmpty ? [] : [.mail]) + (webhook.isEmpty ? [] : [.webhook]) }

    /// The sender of a mail. Most mail servers accept the address of the login, or one of their own domain.
    package var sender: String { !mailFrom.isEmpty ? mailFrom : Self.isAddress(mailUser) ? mailUser : mailTo.first ?? "" }

    /// The values that decide where this channel leads.
    package func values(of channel: AlertChannel) -> [String] {
        guard channel == .mail else { return [webhook, proxy] }
        let client: [String] = mailClient.map { [$0.tokenURL, $0.id, $0.scope, proxy] } ?? []
        return [mailFrom, mailServer, mailUser, mailPassword] + client + mailTo
    }

    package var description: String { "alerts by \(channels.map(\.rawValue))" }
    package var customMirror: Mirror { Mirror(self, children: ["channels": channels]) }

    /// Returns the settings after a change. No refusal repeats a value, because a secret may have been typed in the wrong place.
    ///
    /// The values reach the headers of a mail and the configuration of curl. So none may have a control character.
    package func applying(_ change: AlertSettingsChange) throws(Refused) -> AlertSettings {
        var next = self
        next.mailTo = change.mailTo ?? mailTo
        next.mailFrom = change.mailFrom ?? mailFrom
        next.mailServer = change.mailServer ?? mailServer
        next.mailUser = change.mailUser ?? (next.mailServer.isEmpty ? "" : mailUser)
        // A new secret without a client is a password. So no password reaches the issuer of the tokens.
        next.mailClient = change.mailClient ?? (change.mailPassword == nil && !next.mailUser.isEmpty ? mailClient : nil)
        // The stored password must not reach another server or account.
        let isSameLogin = next.mailServer == mailServer && next.mailUser == mailUser && next.mailClient == mailClient
        next.mailPassword = change.mailPassword ?? (isSameLogin ? mailPassword : "")
        next.webhook = change.webhook ?? webhook
        next.proxy = change.proxy ?? proxy
        if let fault = next.fault { throw Refused(.invalidValue, fault) }
        return next
    }

    private var fault: Message? {
        guard mailTo.count <= Self.mostRecipients else { return .alertTooManyRecipients(limit: Self.mostRecipients) }
        guard mailTo.allSatisfy(Self.isAddress), mailFrom.isEmpty || Self.isAddress(mailFrom) else { return .alertAddressInvalid }
        guard mailServer.isEmpty || Self.isServer(mailServer, ["smtp://", "smtps://"]) else { return .alertMailServerInvalid }
        guard Self.isPlain(mailUser), Self.isPlain(mailPassword), !mailUser.utf8.contains(UInt8(ascii: ":")) else {
            return .alertLoginInvalid(limit: Self.textBytes)
        }
        if let mailClient, let message = flaw(of: mailClient) { return message }
        guard mailUser.isEmpty == mailPassword.isEmpty, mailUser.isEmpty || !mailServer.isEmpty else { return .alertLoginIncomplete }
        guard webhook.isEmpty || Self.isWebhook(webhook) else { return .alertWebhookInvalid(limit: PoolLimits.urlBytes) }
        return proxy.isEmpty || Self.isServer(proxy, ["http://"]) ? nil : .alertProxyInvalid
    }

    private func flaw(of client: MailClient) -> Message? {
        let texts: [String] = [client.tokenURL, client.id, client.scope]
        guard !(texts + [mailServer, mailUser, mailPassword]).contains("") else { return .alertClientIncomplete }
        // The API shows the URL, so it must have no login.
        let hasLogin: Bool = client.tokenURL.utf8.contains(UInt8(ascii: "@"))
        let isURL: Bool = client.tokenURL.hasPrefix("https://") && Self.isWebhook(client.tokenURL) && !hasLogin
        let areShort: Bool = texts.allSatisfy { $0.utf8.count <= Self.textBytes && Self.isPlain($0) }
        return isURL && areShort && Self.consists(client.id.utf8, ofWordsAnd: ".-_:/@") ? nil : .alertClientInvalid(limit: Self.textBytes)
    }

    private static func isPlain(_ text: String) -> Bool {
        SealedSecret.plainCount(of: text.utf8) <= textBytes && text.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7F }
    }

    private static func consists(_ bytes: some Collection<UInt8>, ofWordsAnd others: String) -> Bool {
        !bytes.isEmpty && bytes.allSatisfy { (0x61...0x7A).contains($0 | 0x20) || (0x30...0x39).contains($0) || others.utf8.contains($0) }
    }

    private static func isAddress(_ text: String) -> Bool {
        let parts = text.utf8.split(separator: UInt8(ascii: "@"), omittingEmptySubsequences: false)
        return text.utf8.count <= textBytes && parts.count == 2 && !text.hasPrefix("-") && consists(parts[0], ofWordsAnd: ".-_+='")
            && consists(parts[1], ofWordsAnd: ".-")
    }

    private static func isServer(_ text: String, _ schemes: [String]) -> Bool {
        guard text.utf8.count <= textBytes, let scheme = schemes.first(where: { text.utf8.starts(with: $0.utf8) }) else { return false }
        return isHost(Array(text.utf8.dropFirst(scheme.utf8.count))[...])
    }

    /// Whether the text is a name, an IPv4 address or an IPv6 address in brackets, with or without a port.
    private static func isHost(_ text: ArraySlice<UInt8>) -> Bool {
        var host = text
        if text.last != UInt8(ascii: "]"), let colon = text.lastIndex(of: UInt8(ascii: ":")) {
            let digits = text[(colon + 1)...]
            guard consists(digits, ofWordsAnd: ""), let port = UInt16(String(decoding: digits, as: UTF8.self)), port > 0 else {
                return false
            }
            host = text[..<colon]
        }
        guard host.first == UInt8(ascii: "["), host.last == UInt8(ascii: "]") else { return consists(host, ofWordsAnd: ".-_") }
        return consists(host.dropFirst().dropLast(), ofWordsAnd: ":.")
    }

    private static func isWebhook(_ text: String) -> Bool {
        guard SealedSecret.plainCount(of: text.utf8) <= PoolLimits.urlBytes, text.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            return false
        }
        return (text.hasPrefix("http://") || text.hasPrefix("https://")) && isHost(host(of: text))
    }

    /// The host and the port of a URL, without a login.
    package static func host(of url: String) -> ArraySlice<UInt8> {
        let authority = Array(url.utf8).drop { $0 != UInt8(ascii: "/") }.dropFirst(2).prefix { !"/?#".utf8.contains($0) }
        return authority.lastIndex(of: UInt8(ascii: "@")).map { authority[($0 + 1)...] } ?? authority
    }
}

/// A change of `AlertSettings`. Nil keeps a value, and an empty one removes it.
package struct AlertSettingsChange: Hashable, Sendable, CustomStringConvertible, CustomReflectable {
    package var mailTo: [String]?
    package var mailFrom: String?
    package var mailServer: String?
    package var mailUser: String?
    package var mailPassword: String?
    /// Makes `mailPassword` the secret of this client. A `mailPassword` without it removes the client.
    package var mailClient: MailClient?
    package var webhook: String?
    package var proxy: String?

    package init(
        mailTo: [String]? = nil, mailFrom: String? = nil, mailServer: String? = nil, mailUser: String? = nil, mailPassword: String? = nil,
        mailClient: MailClient? = nil, webhook: String? = nil, proxy: String? = nil
    ) {
        self.mailTo = mailTo
        self.mailFrom = mailFrom
        self.mailServer = mailServer
        self.mailUser = mailUser
        self.mailPassword = mailPassword
        self.mailClient = mailClient
        self.webhook = webhook
        self.proxy = proxy
    }

    /// The change that makes these settings out of any others.
    package init(to settings: AlertSettings) {
        self.init(
            mailTo: settings.mailTo, mailFrom: settings.mailFrom, mailServer: settings.mailServer, mailUser: settings.mailUser,
            mailPassword: settings.mailPassword, mailClient: settings.mailClient, webhook: settings.webhook, proxy: settings.proxy)
    }

    package var description: String { "a change of the alert settings" }
    package var customMirror: Mirror { Mirror(self, children: [:]) }
}
