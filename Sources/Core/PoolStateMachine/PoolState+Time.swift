import PoolModel

extension PoolState {
    /// Sets the pool's time back to that of the entry, if a wrong clock had put it ahead. The master takes the time of this entry from the
    /// clocks of a majority.
    ///
    /// Tokens, accounts and idempotency keys that were created in the wrong time would live too long. Their lifetimes begin again now. The
    /// times of events and tasks stay as they were noted.
    mutating func correctTime(_ entry: PoolEntry) {
        let ahead = (poolTime.milliseconds - entry.proposedAt.milliseconds) / 1_000
        guard ahead > 0 else { return }
        poolTime = entry.proposedAt
        for id in tokens.keys {
            guard let token = tokens[id] else { continue }
            tokens[id]?.expiresAt = min(token.expiresAt, poolTime + .milliseconds(token.token.lifetimeMilliseconds))
        }
        for account in accounts.values {
            var changed = account
            changed.expiry = account.expiry?.begun(by: poolTime)
            for token in changed.tokens.indices { changed.tokens[token].expiry = changed.tokens[token].expiry?.begun(by: poolTime) }
            guard changed != account else { continue }
            changed.changedAt = appliedIndex
            accounts[account.id] = changed
        }
        idempotency.limitExpiry(to: poolTime + .milliseconds(PoolLimits.idempotencyLifetimeMilliseconds))
        note(entry, .pool, pool?.name ?? "", .timeCorrected, .poolClockCorrected(seconds: ahead))
    }
}
