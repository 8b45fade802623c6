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

extension PoolState {
    mutating func rotateAuthority(_ entry: PoolEntry) -> CommandResult {
        authority.wantedSince = appliedIndex
        note(entry, .pool, pool?.name ?? "", .authorityWanted, .authorityBeingReplaced)
        return .none
    }

    mutating func setCertificate(_ certificate: WebCertificate?, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        guard certificate != authority.web else { return .none }
        if let certificate, ![certificate.chain, certificate.privateKey].allSatisfy({ WebCertificate.bytes.contains($0.count) }) {
            throw Refused(.invalidValue, .certificateSizeInvalid)
        }
        authority.web = certificate
        let message: Message = certificate.map { Message.webCertificateSet(names: $0.names) } ?? .webCertificateRemoved
        note(entry, .pool, pool?.name ?? "", .settingChanged, message)
        return .none
    }

    /// Replaces the authority, and deletes unused join tokens. They name the former authority, whose key a removed server may have.
    mutating func replaceAuthority(_ next: PoolAuthority, asOf index: LogIndex, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        guard [next.certificate, next.privateKey].allSatisfy({ PoolLimits.authorityBytes.contains($0.count) }) else {
            throw Refused(.invalidValue, .authoritySizeInvalid(certificateBytes: next.certificate.count, keyBytes: next.privateKey.count))
        }
        // The master may have proposed a second authority before the first one was applied.
        guard let pool, let wanted = authority.wantedSince else { return .none }
        self.pool = PoolSummary(pool: pool.pool, name: pool.name, authority: next.key)
        authority.current = next
        if wanted <= index { authority.wantedSince = nil }
        for token in tokens.values.filter({ $0.usedBy == nil }).map(\.id).sorted() { tokens[token] = nil }
        note(entry, .pool, pool.name, .authorityReplaced, .authorityWasReplaced)
        return .none
    }
}
