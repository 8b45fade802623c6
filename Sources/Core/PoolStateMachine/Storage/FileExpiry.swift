package import PoolModel

/// Finds the exports and the uploaded packages that their clients have left behind. The master deletes them.
package struct FileExpiry {
    private static let lifetime = Duration.seconds(7 * 24 * 3_600)

    private let state: PoolState
    private let time: PoolTime

    /// - Parameter time: the master's clock.
    package init(_ state: PoolState, at time: PoolTime) {
        self.state = state
        self.time = time
    }

    /// The next few deletions. It looks at all volumes, so it never runs on the event loop.
    package var commands: [PoolCommand] {
        state.volumes.values.filter(hasExpired).map(\.id).sorted().prefix(8).map { .volume(.numbered($0), .delete) }
    }

    func hasExpired(_ volume: Volume) -> Bool {
        // The export of a deleted machine may be its last copy.
        let isExport = volume.export.map { state.machines[$0.machine] != nil && state.storageJobs[$0.task] == nil } ?? false
        guard isExport || volume.kind == .package && !volume.isApproved, volume.state == .ready else { return false }
        return volume.createdAt + Self.lifetime <= time && state.storage.content.jobs.reading(volume.id) == nil
    }
}
