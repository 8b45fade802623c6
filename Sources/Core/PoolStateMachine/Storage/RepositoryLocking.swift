import MachineLifecycle
package import PoolModel

// Two servers that change LVM's metadata at once lose volumes.
// A program can outlive its agent, so neither time nor a new session ends a lock.
extension PoolStorage {
    /// A lock is no change of the repository's version.
    mutating func setLock(_ lock: RepositoryLock?, of id: RepositoryID) { change { $0.repositories[id]?.lock = lock } }

    /// By number.
    func locked(by server: ServerID) -> [Repository] { repositories.values.filter { $0.lock?.server == server }.sorted { $0.id < $1.id } }

    /// Only for a server on which no program of the former boot runs.
    mutating func endLocks(of server: ServerID) {
        for repository in locked(by: server) { setLock(nil, of: repository.id) }
    }

    /// For a server whose holder renews the lease by itself.
    mutating func unguardLocks(of server: ServerID) {
        for repository in locked(by: server) { change { $0.repositories[repository.id]?.lock?.isGuarded = false } }
    }
}

extension Repository {
    func requireUnlocked(_ servers: ServerTable) throws(Refused) {
        guard let lock else { return }
        throw Refused(.repositoryInUse, .repositoryLockHeld(server: servers.directory[lock.server].name, repository: name))
    }
}

extension PoolState {
    /// The index of the newest lock that the server's holder must guard. Nil if there is none.
    package func guardedLock(of server: ServerID) -> LogIndex? {
        guard leaseTerms != nil else { return nil }
        return storage.locked(by: server).compactMap(\.lock).filter(\.isGuarded).map(\.takenAt).max()
    }

    /// Whether the owner may begin to write: its holder has confirmed the lock, or no FENCED will end the lock.
    ///
    /// A freeze stops the agent's work only once. So nothing may begin during a freeze.
    package func isUsable(_ lock: RepositoryLock) -> Bool {
        if lock.isGuarded, leaseTerms != nil, servers[lock.server]?.lease.holder.isFrozen == true { return false }
        return isConfirmed(lock)
    }

    private func isConfirmed(_ lock: RepositoryLock) -> Bool {
        guard lock.isGuarded, let terms = leaseTerms else { return true }
        guard let holder = servers[lock.server]?.lease.holder else { return false }
        return holder.state == .ready && holder.asOf >= max(lock.takenAt, terms.since)
    }

    /// The repositories whose locks FENCED would end. A lease of former terms proves nothing.
    package func locksEndedByFence(of server: ServerID) -> [RepositoryID] {
        guard let terms = leaseTerms else { return [] }
        return storage.locked(by: server).compactMap { repository in
            guard let lock = repository.lock, lock.isGuarded, lock.takenAt > terms.since || isConfirmed(lock) else { return nil }
            return repository.id
        }
    }

    /// A repeated request makes no lock a guarded one, because the owner may already write.
    func wouldGuardLock(of reference: RepositoryReference, on id: ServerID) -> Bool {
        guard let server = servers[id], let found = repository(reference), protection.isAvailable, protection.obstacle(on: server) == nil
        else { return false }
        return found.lock == nil || locksEndedByFence(of: id).contains(found.id)
    }
}
