package import PoolModel

/// Tries whether this server can do its work, as `ovm doctor` does.
package protocol ServerCheckPort: Sendable {
    /// Returns the newest results at once. The checks themselves run elsewhere, because they may hang.
    ///
    /// - Parameter repositories: the repositories of the pool. A change of the list causes new checks.
    func failedChecks(with repositories: [RepositoryPlace]) -> FailedChecks
}
