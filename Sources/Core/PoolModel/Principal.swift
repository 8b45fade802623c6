/// The requester of a command. The leader writes the authenticated sender into each log entry.
package enum Principal: Hashable, Sendable, CustomStringConvertible {
    /// An operator, with the account and the number of the token that was used. The token is nil for a certificate, and at a login.
    case `operator`(name: String, account: AccountID, token: LogIndex?)
    /// A server of the pool, for its own reports.
    case server(ServerID)
    /// An operator who is root on a server of the pool, and shows the server's certificate.
    case root(ServerID)
    /// A joiner, which has a join token and is not a member yet.
    case joiner(TokenID)
    /// The Server Pool Master, for its own decisions (reachability, membership).
    case master(ServerID)

    /// The principal at the start of a sentence.
    package var subject: Message {
        switch self {
        case .operator(let name, _, _): .requesterAccount(account: name)
        case .root: .requesterRoot
        case .server, .master: .requesterServer
        case .joiner: .requesterJoiner
        }
    }

    /// The same requester, whichever token was used.
    package var withoutToken: Principal {
        if case .operator(let name, let account, _) = self { .operator(name: name, account: account, token: nil) } else { self }
    }

    /// `operator NAME`, `server 3`, `root 3`, `token 7`, `master 1`.
    package var description: String { "\(kind.rawValue) \(name)" }

    package var kind: PrincipalKind {
        switch self {
        case .operator: .operator
        case .server: .server
        case .root: .root
        case .joiner: .token
        case .master: .master
        }
    }

    /// The name of the account, or the number of the server or the join token.
    package var name: String {
        switch self {
        case .operator(let name, _, _): name
        case .server(let server), .root(let server), .master(let server): server.description
        case .joiner(let token): token.description
        }
    }
}

/// The word before a principal's name or number. It is stable, because events are filtered by it.
package enum PrincipalKind: String, Hashable, Sendable, CaseIterable {
    case `operator`
    case server
    /// Root on a server.
    case root
    /// A joiner, identified by its token.
    case token
    case master
}

/// Identifies one forwarded write of one member. If the member sends the write again after a failover, the write is still applied once
/// (Raft dissertation §6.3).
package struct RequestIdentity: Hashable, Sendable {
    package let member: ServerID
    package let session: SessionNumber
    /// Counted from 1 within the session.
    package let sequence: UInt64
    /// The lowest sequence that the member still waits for. Results below it can be discarded.
    package let firstOutstanding: UInt64

    package init(member: ServerID, session: SessionNumber, sequence: UInt64, firstOutstanding: UInt64) {
        self.member = member
        self.session = session
        self.sequence = sequence
        self.firstOutstanding = firstOutstanding
    }
}

/// A client's `Idempotency-Key` and the digest of its request.
package struct IdempotencyKey: Hashable, Sendable {
    package let key: UniqueIdentifier
    /// The digest of method, path and body. The same key with another request is refused.
    package let request: SHA256Digest

    package init(key: UniqueIdentifier, request: SHA256Digest) {
        self.key = key
        self.request = request
    }
}
