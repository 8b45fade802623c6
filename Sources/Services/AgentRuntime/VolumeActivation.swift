import AgentCore
import AgentPorts
import PoolModel
import PoolStateMachine

/// Gives the volumes of shared block storage their devices on this server, for as long as its machines need them.
struct VolumeActivation: Sendable {
    let server: ServerID
    let pool: any PoolGateway
    let volumes: any VolumePort

    /// Only the single writer of a disk may bar the others.
    static func use(of access: DiskAccess, isNewWriter: Bool, isArriving: Bool = false) -> VolumeUse {
        guard access.isWritten else { return .read }
        guard access == .write, !isArriving else { return .migrationTarget }
        return isNewWriter ? .start : .reboot
    }

    /// - Parameter writer: the machine, if the log has just given it these disks. Nil for a migration, and for a reboot without a master.
    func activate(_ disks: [MachineDisk], forNew writer: VirtualMachine?, isArriving: Bool = false, in state: PoolState)
        async throws(VolumeError)
    {
        for disk in disks {
            guard let volume = state.volumes.at(disk.path), let place = state.place(of: volume), place.repository.kind.needsActivation
            else { continue }
            let use = Self.use(of: disk.access, isNewWriter: writer != nil, isArriving: isArriving)
            if use == .start, let writer { try await requirePlacement(of: writer) }
            try await volumes.activate(place, for: use)
        }
    }

    /// A server with an old state would bar the server that has the machine now.
    private func requirePlacement(of machine: VirtualMachine) async throws(VolumeError) {
        let id = machine.id
        let answer = await pool.read(.linearizable) { state, _ in state.machines[id]?.placement }
        let text = "The pool has not confirmed that this server may write to the disk. Check `ovm pool status`, then try again."
        guard case .value(let placement, _) = answer else { throw VolumeError(.interrupted, text) }
        guard placement?.server == server, placement?.epoch == machine.placement?.epoch else { throw VolumeError(.other, text) }
    }

    /// Tells the storage which devices must stay, until the task is cancelled.
    func follow() async {
        while true {
            do { try await Task.sleep(for: .seconds(2)) } catch { return }
            guard let seen = await tell() else { continue }
            await pool.appliedIndexes().change(from: seen, within: .seconds(600))
        }
    }

    private func tell() async -> LogIndex? {
        guard case .value(let state, _) = await pool.read(.stale, { state, _ in state }) else { return nil }
        let repositories = state.repositories.values.filter(\.place.kind.needsActivation)
        volumes.keepActive(repositories.isEmpty ? [] : paths(in: repositories, state), in: repositories.map(\.place))
        return state.appliedIndex
    }

    private func paths(in repositories: [Repository], _ state: PoolState) -> Set<String> {
        let coming = state.machines(comingTo: server)
        let machines = (state.machines(on: server) + coming).compactMap { state.machines[$0] }
        var paths = Set(machines.flatMap(\.openDisks).map { StoragePath.normalized($0.path) })
        guard !coming.isEmpty else { return paths }
        // A disk that travels with its machine can arrive long before the domain opens it.
        for repository in repositories {
            for volume in state.volumes.of(repository.id).compactMap({ state.volumes[$0] }) where !volume.state.isComplete {
                paths.insert(repository.place.path(of: volume.file))
            }
        }
        return paths
    }
}
