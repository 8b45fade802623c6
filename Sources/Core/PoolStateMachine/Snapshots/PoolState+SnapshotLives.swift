package import PoolModel

extension PoolState {
    /// A jump of the clocks can make all snapshots seem expired, and the event loop must not look at all of them.
    private static let mostLivesChecked: Int = 256

    /// The commands that the master proposes for snapshots now. A snapshot expires only if the master has seen its life pass.
    ///
    /// - Parameters:
    ///   - time: the master's clock.
    ///   - timeEnding: returns the time by which a life of this length may end, if there is one.
    package func dueSnapshotSteps(at time: PoolTime, timeEnding: (Duration) -> PoolTime?) -> [(snapshot: SnapshotID, command: PoolCommand)]
    {
        var expired: [MachineSnapshot] = []
        for id in snapshots.expired(at: time).prefix(Self.mostLivesChecked) where expired.count < 4 {
            guard let snapshot: MachineSnapshot = snapshots[id], let end: PoolTime = snapshot.expiresAt, snapshot.work == nil,
                storage.reader(of: snapshot) == nil,
                let proven: PoolTime = timeEnding(.milliseconds(end.milliseconds - snapshot.createdAt.milliseconds)), end <= proven
            else { continue }
            expired.append(snapshot)
        }
        return dueSnapshotSteps(at: .zero) + expired.map { ($0.id, .machine(.numbered($0.machine), .snapshot(.advance($0.id)))) }
    }
}
