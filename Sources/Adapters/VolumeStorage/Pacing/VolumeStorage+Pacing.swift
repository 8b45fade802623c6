package import PoolModel
package import ServerEnvironment

extension VolumeStorage {
    /// - Parameter rules: returns the rules of all repositories for this server. It is asked once a second while a job runs.
    package func paceCopies(by rules: @escaping @Sendable () async -> [CopyRule]) { copies.connect(to: rules) }

    /// The bytes of each running job that has a lane, by job and repository. The call waits for no storage.
    package func copyTraffic() -> [CopyTraffic] { copies.ledger.traffic }

    /// A side is nil if it is no repository, such as the client of an upload.
    func lane(of job: TaskID?, from source: RepositoryPlace?, to target: RepositoryPlace?, keepsCache: Bool = false) -> CopyLane {
        let places: [RepositoryPlace] = (source == target ? [source] : [source, target]).compactMap { $0 }
        let ends: [CopyLane.End] = places.map { place in
            CopyLane.End(
                station: copies.station(of: place), engine: engine(for: place), isRead: place == source, isWritten: place == target)
        }
        return CopyLane(job, ends, copies, keepsCache: keepsCache)
    }
}
