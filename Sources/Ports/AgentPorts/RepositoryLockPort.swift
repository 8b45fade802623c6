/// The locks of repositories in the pool's log, by the locations of the repositories. One caller at a time for each location.
package protocol RepositoryLockPort: Sendable {
    /// Returns when the log has given the lock to this server, and its lease holder guards it.
    ///
    /// - Throws: an error after a minute, or if the task is cancelled. The log may still give the lock to this server later.
    func acquire(_ location: String) async throws(VolumeError)

    /// Gives the lock back. No program that was started under it may still run. After a failure, `held` names the lock.
    func release(_ location: String) async

    /// The locks that this server has, also from a former run of its agent.
    func held() async -> [String]
}
