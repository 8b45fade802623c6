import PoolModel

extension PoolView {
    /// The number of the machines that somebody should look at. `needsAttention` of the web UI finds the same ones by their documents.
    package func countNeedingAttention() -> Int {
        let lacking: Set<ServerID> = Set(state.activeServers.filter { !state.reachesEverything($0) }.map(\.id))
        return storedMachines.count { stored in
            if stored.status == .error || stored.status == .unknown || stored.status == .frozen { return true }
            if !state.sightings(of: stored.machine.id).isEmpty { return true }
            guard let server = stored.summary.server else { return stored.machine.awaitedStart != nil }
            return lacking.contains(server) && !awaitedRepositories(of: stored.machine).isEmpty
        }
    }
}
