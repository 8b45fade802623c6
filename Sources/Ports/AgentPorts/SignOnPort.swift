package import PoolModel

/// Logs people in at the identity provider of their organisation. The pool never sees their passwords.
package protocol SignOnPort: Sendable {
    /// Returns the issuer, which is a part of each person's identity.
    func issuer() async throws(SignOnFailure) -> String

    /// Returns the address at the provider where a browser logs in.
    func address(of login: BrowserLogin) async throws(SignOnFailure) -> String

    /// Exchanges the code that the provider has sent back with the browser for the person's identity.
    func person(of login: BrowserLogin, code: String) async throws(SignOnFailure) -> DirectoryPerson

    /// Begins a login for a program without a browser (RFC 8628).
    func beginDeviceLogin() async throws(SignOnFailure) -> DeviceLogin

    /// Asks whether the person has confirmed the login with this device code.
    func person(ofDevice code: String) async throws(SignOnFailure) -> DeviceAnswer
}

/// The secrets of one login with a browser. Only that browser has them.
package struct BrowserLogin: Hashable, Sendable {
    /// Connects the answer of the provider with the browser that asked for it.
    package let state: String
    /// Connects the ID token with this login.
    package let nonce: String
    /// The secret of PKCE (RFC 7636): 43 to 128 unreserved characters. A stolen code is useless without it.
    package let verifier: String
    /// The address of this server to which the provider sends the browser back.
    package let answerAddress: String

    package init(state: String, nonce: String, verifier: String, answerAddress: String) {
        self.state = state
        self.nonce = nonce
        self.verifier = verifier
        self.answerAddress = answerAddress
    }
}

/// A login that a person confirms in a browser, on any computer.
package struct DeviceLogin: Hashable, Sendable {
    /// The secret with which the program asks for the result.
    package let deviceCode: String
    /// The short code that the person types or compares.
    package let userCode: String
    /// The page of the provider for the code.
    package let address: String
    /// The same page with the code in it, if the provider has one.
    package let completeAddress: String?
    /// The pause between two questions.
    package let interval: Duration
    package let lifetime: Duration

    package init(
        deviceCode: String, userCode: String, address: String, completeAddress: String?, interval: Duration, lifetime: Duration
    ) {
        self.deviceCode = deviceCode
        self.userCode = userCode
        self.address = address
        self.completeAddress = completeAddress
        self.interval = interval
        self.lifetime = lifetime
    }
}

/// The answer to the question whether a person has confirmed a login.
package enum DeviceAnswer: Hashable, Sendable {
    /// Not yet. With `slowDown`, the program must wait five seconds longer between two questions from now on (RFC 8628 §3.5).
    case waiting(slowDown: Bool)
    case confirmed(DirectoryPerson)
}

/// A person whom the provider has identified, with the rights that the directory gives in this pool.
package struct DirectoryPerson: Hashable, Sendable {
    package let identity: ExternalIdentity
    /// The name for a new account. Nil if the provider sent none that an account can have.
    package let name: String?
    package let role: DirectoryRole
    /// The pool's groups that the directory puts the person into, sorted.
    package let groups: [GroupName]
    /// The pool's groups that the directory decides about, sorted. All other groups of the account stay.
    package let managedGroups: [GroupName]
    /// Whether the person gets an account at the first login.
    package let getsAccount: Bool

    package init(
        identity: ExternalIdentity, name: String?, role: DirectoryRole = .unmanaged, groups: [GroupName] = [],
        managedGroups: [GroupName] = [], getsAccount: Bool = false
    ) {
        self.identity = identity
        self.name = name
        self.role = role
        self.groups = groups
        self.managedGroups = managedGroups
        self.getsAccount = getsAccount
    }
}

/// The role that the directory gives to a person.
package enum DirectoryRole: Hashable, Sendable {
    /// The directory does not decide about roles. The account keeps its own one.
    case unmanaged
    /// The person is in no group of the directory that has a role in this pool.
    case missing
    case role(OperatorRole)
}

/// The reason why a login with the provider failed. Each cause is a sentence without secrets.
package enum SignOnFailure: Error, Hashable, Sendable {
    /// This server has no provider.
    case absent
    /// The settings for the provider have an error.
    case notConfigured(cause: String)
    /// The provider does not answer, or its answer makes no sense.
    case unavailable(cause: String)
    /// The provider lacks something that the login needs, so another attempt would fail too.
    case unsuitable(cause: String)
    /// The provider refused the login, or its proof is not valid.
    case refused(cause: String)
    /// The provider's proof is not valid because of a setting or a clock, so another attempt would fail too.
    case mismatched(cause: String, remedy: String)
    /// Too many logins wait for the provider.
    case tooMany

    package var cause: String {
        switch self {
        case .absent: "Single sign-on is not set up on this server."
        case .notConfigured(let cause), .unavailable(let cause), .unsuitable(let cause), .refused(let cause): cause
        case .mismatched(let cause, _): cause
        case .tooMany: "Too many single sign-on logins are in progress."
        }
    }

    /// The advice.
    package var remedy: String {
        switch self {
        case .absent: "Log in with a password, or ask an administrator to set up sso.json on each server."
        case .notConfigured: "Ask an administrator to correct sso.json. Until this is fixed, log in with a password."
        case .unavailable: "Try again later, or log in with a password."
        case .unsuitable:
            "Ask an administrator to check sso.json and the identity provider. Until this is fixed, log in with a password."
        case .refused: "Log in again. If that fails, ask an administrator for help."
        case .mismatched(_, let remedy): remedy
        case .tooMany: "Try again in a few seconds."
        }
    }
}

/// The port of an agent without an identity provider.
package struct NoSignOn: SignOnPort {
    package init() {}

    package func issuer() async throws(SignOnFailure) -> String { throw .absent }
    package func address(of login: BrowserLogin) async throws(SignOnFailure) -> String { throw .absent }
    package func person(of login: BrowserLogin, code: String) async throws(SignOnFailure) -> DirectoryPerson { throw .absent }
    package func beginDeviceLogin() async throws(SignOnFailure) -> DeviceLogin { throw .absent }
    package func person(ofDevice code: String) async throws(SignOnFailure) -> DeviceAnswer { throw .absent }
}
