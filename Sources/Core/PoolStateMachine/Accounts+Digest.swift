import PoolModel

extension StoredToken {
    func add(to digest: inout StateDigest) {
        digest.add(id.number)
        digest.add(token.secret.bytes)
        digest.add(UInt64(token.roles.rawValue))
        digest.add(UInt64(bitPattern: token.lifetimeMilliseconds))
        digest.add(UInt64(bitPattern: expiresAt.milliseconds))
        digest.add(createdBy)
        digest.add(isRevoked)
        digest.add(usedBy != nil)
        if let usedBy { digest.add(usedBy.bytes) }
        digest.add(server?.number ?? 0)
    }
}

extension Account {
    func add(to digest: inout StateDigest) {
        digest.add(id.number)
        digest.add(name)
        digest.add(role.rawValue)
        digest.add(seesWholePool)
        digest.add(isLocked)
        expiry.add(to: &digest)
        digest.add(password != nil)
        password?.add(to: &digest)
        digest.add(certificateKey?.bytes ?? [])
        digest.add(tokens.count)
        for token in tokens { token.add(to: &digest) }
        digest.add(groups.count)
        for group in groups { digest.add(group.number) }
        digest.add(externalIdentity?.issuer ?? "")
        digest.add(externalIdentity?.subject ?? "")
        digest.add(changedAt.number)
    }
}

extension AccountToken {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add(number.number)
        digest.add(self.digest.bytes)
        digest.add(label)
        digest.add(scope.rawValue)
        expiry.add(to: &digest)
        digest.add(isSession)
    }
}

extension PasswordRecord {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add(salt)
        digest.add(hash)
        for parameter in [costLog2, blockSize, parallelism] { digest.add(parameter) }
    }
}

extension Expiry? {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add(self != nil)
        digest.add(UInt64(bitPattern: self?.time.milliseconds ?? 0))
        digest.add(UInt64(bitPattern: self?.lifetimeMilliseconds ?? 0))
    }
}

extension AccountGroup {
    func add(to digest: inout StateDigest) {
        digest.add(id.number)
        digest.add(name.text)
        digest.add(quota.memory?.count ?? -1)
        digest.add(quota.virtualCPUs ?? -1)
        // Added only if there is one, so agents that do not know this quota compute the same digest.
        if let disk = quota.disk { digest.add(disk.count) }
        for space in bin {
            digest.add(UInt64(bitPattern: space.until.milliseconds))
            digest.add(space.size.count)
        }
        digest.add(changedAt.number)
    }
}
