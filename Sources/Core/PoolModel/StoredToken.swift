/// A join token as the pool stores it.
package struct StoredToken: Hashable, Sendable {
    package let id: TokenID
    package let token: JoinToken
    package var expiresAt: PoolTime
    package let createdBy: Principal
    package var isRevoked = false
    /// The key of the joiner that used the token, and the server that the joiner became.
    package var usedBy: SHA256Digest?
    package var server: ServerID?

    package init(id: TokenID, token: JoinToken, expiresAt: PoolTime, createdBy: Principal) {
        self.id = id
        self.token = token
        self.expiresAt = expiresAt
        self.createdBy = createdBy
    }
}
