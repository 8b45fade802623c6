package import PoolModel

/// The pool's certificate authority, as the log has it.
package struct AuthorityRecord: Hashable, Sendable {
    /// The present authority. Nil for the founding authority, which is only in the servers' files.
    package var current: PoolAuthority?
    /// The last entry that asked for a new authority. Nil after the replacement.
    ///
    /// An operator asks for one, and so does the removal of a server, since that server still has the key.
    package var wantedSince: LogIndex?
    /// The organisation's own certificate for the query port. Nil if there is none.
    package var web: WebCertificate?

    package init() {}
}
