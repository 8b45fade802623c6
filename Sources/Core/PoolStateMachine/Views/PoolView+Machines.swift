package import MachineLifecycle
package import Placement
package import PoolModel

extension PoolView {
    /// The virtual machines in no order. They are not copied.
    package var storedMachines: [StoredMachine] {
        isComplete ? Array(state.machines.stored) : state.machines.stored.filter { visibility.sees($0) }
    }

    /// The virtual machines in no order. Each one is copied when it is read.
    package var machines: LazyMapSequence<[StoredMachine], VirtualMachine> { storedMachines.lazy.map(\.machine) }

    package var machineCount: Int { isComplete ? state.machines.count : storedMachines.count }

    package var tagCount: Int { isComplete ? state.machines.tagCount : storedMachines.reduce(0) { $0 + $1.machine.tags.count } }

    /// The virtual machines by name.
    package var machinesInOrder: [VirtualMachine] { storedMachines.sorted { $0.machine.name < $1.machine.name }.map(\.machine) }

    package func storedMachine(_ id: VirtualMachineID) -> StoredMachine? {
        state.machines.stored(id).flatMap { visibility.sees($0) ? $0 : nil }
    }

    package func machine(_ id: VirtualMachineID) -> VirtualMachine? { seen(state.machines[id]) }
    package func machine(named name: VirtualMachineName) -> VirtualMachine? { seen(state.machine(named: name)) }
    package func machine(withUUID uuid: UniqueIdentifier) -> VirtualMachine? { seen(state.machine(withUUID: uuid)) }
    package func machine(_ reference: MachineReference) -> VirtualMachine? { seen(state.machine(reference)) }

    private func seen(_ machine: VirtualMachine?) -> VirtualMachine? { machine.flatMap { visibility.sees($0) ? $0 : nil } }

    /// The machines placed on a server, by number.
    package func machines(on server: ServerID) -> [VirtualMachine] { state.machines(on: server).compactMap { machine($0) } }

    /// The names of the servers, and whether they are heard. All readers see that.
    package var directory: ServerDirectory { state.directory }

    // MARK: One machine

    /// The name of the account that owns a machine. Everybody who sees the machine sees it, as in the machine's events.
    package func ownerName(of machine: VirtualMachine) -> String? { machine.owner.flatMap { state.accounts[$0]?.name } }

    /// Nil if the machine has no group, or if the reader does not see that group.
    package func groupName(of machine: VirtualMachine) -> GroupName? {
        guard let id = machine.group else { return nil }
        switch visibility {
        case .everything: return state.groups[id]?.name
        case .some(_, let own): return own.contains(id) ? state.groups[id]?.name : nil
        case .nothing: return nil
        }
    }

    /// The unmanaged domains of a machine, as last reported, by server number.
    package func sightings(of machine: VirtualMachine) -> [MachineSighting] { state.sightings(of: machine.id) }

    /// The operations that are allowed now, by the machine's status and its unmanaged domains.
    package func allowedOperations(of machine: VirtualMachine) -> [MachineOperation] { state.allowedOperations(of: machine) }

    /// The place for the memory of a machine, as a suspend would choose it now. Nil for a machine without a placement.
    package func suspensionTarget(of machine: VirtualMachine) -> SavedState? { state.suspensionTarget(of: machine) }

    /// The reason why a machine is off although it should run. Nil for every other machine.
    package func blockedReason(toStarting machine: VirtualMachine) -> Message? {
        state.blockedReason(toStarting: machine, seenBy: visibility)
    }

    /// Decides where a machine would start now, with the reason for every server. See
    /// ``PoolState/decidePlacement(for:without:memory:virtualCPUs:)``.
    package func decidePlacement(
        for machine: VirtualMachine, without: [ServerID] = [], memory: Mebibytes? = nil, virtualCPUs: Int? = nil
    ) -> PlacementDecision {
        state.placer.shown(state.decidePlacement(for: machine, without: without, memory: memory, virtualCPUs: virtualCPUs), to: visibility)
    }

    /// Returns the advice that a refused start or migration would have. Nil if the decision has chosen a server.
    package func remedy(of decision: PlacementDecision, for machine: VirtualMachine, target: ServerID? = nil) -> Message? {
        decision.chosen == nil ? state.placer.remedy(of: decision, for: machine, target: target) : nil
    }

    /// The refusal of a start now, whatever the servers are. Nil if there is none. The parameters are those of `decidePlacement`.
    package func refusalOfStart(
        of machine: VirtualMachine, without: [ServerID], memory: Mebibytes?, virtualCPUs: Int?
    ) -> PoolRefusal? {
        var requirements = machine.requirements
        requirements.memory = memory ?? requirements.memory
        requirements.virtualCPUs = virtualCPUs ?? requirements.virtualCPUs
        return OperationReview(state).refusalOfStart(of: machine, without: without, needing: requirements)
    }

    /// Decides where a placed machine would migrate to now. Nil if the machine is not placed, or if its server has reported no facts.
    package func migrationOutlook(of machine: VirtualMachine, to target: ServerID?, into repository: RepositoryID? = nil)
        -> MigrationOutlook?
    {
        state.migrationOutlook(of: machine, to: target, repository.map { .into($0) } ?? .ifNeeded).map {
            MigrationOutlook(decision: state.placer.shown($0.decision, to: visibility), isLive: $0.isLive, disks: $0.disks)
        }
    }

    /// The reason why a migration cannot take the machine's disks along. Nil if there is none, or if no disk would go along.
    package func obstacleToDisks(of machine: VirtualMachine, to target: ServerID?, into repository: RepositoryID?) -> Message? {
        do throws(Refused) {
            try DiskMoveReview(state).explainRefusal(of: machine, to: target, repository.map { .into($0) } ?? .ifNeeded)
            return nil
        } catch { return error.refusal.message }
    }

    /// The server that shows a console of a machine, and the placement to name in the request. Nil if there is no such console.
    package func consolePlace(of machine: VirtualMachine, _ kind: ConsoleKind) -> (server: ServerID, epoch: PlacementEpoch)? {
        state.consolePlace(of: machine, kind)
    }

    // MARK: Shared devices

    /// Another machine that has the same device. The name is nil if the reader may not see that machine.
    package struct DeviceSharer: Hashable, Sendable {
        package let name: VirtualMachineName?
    }

    /// Another machine whose access to a disk excludes that of `machine`. Nil if there is none.
    package func sharer(of disk: MachineDisk, with machine: VirtualMachine) -> DeviceSharer? {
        sharer(among: state.machines.conflicting(with: disk), with: machine) { mayBeSame(disk, of: machine, and: $0) }
    }

    /// Prefers a machine that the reader sees.
    private func sharer(
        among ids: [VirtualMachineID], with machine: VirtualMachine, where isWanted: (VirtualMachine) -> Bool
    ) -> DeviceSharer? {
        let others = ids.filter { $0 != machine.id }.compactMap { state.machines[$0] }.filter(isWanted)
        guard !others.isEmpty else { return nil }
        return DeviceSharer(name: others.first(where: visibility.sees)?.name)
    }

    /// Whether two disks with the same path may be the same disk. Disks that are not shared are different if the machines cannot run on the
    /// same server.
    private func mayBeSame(_ disk: MachineDisk, of machine: VirtualMachine, and other: VirtualMachine) -> Bool {
        if state.volumes.at(disk.path) != nil { return true }
        let situation = DiskSituation(folders: state.storage.folders(around: [disk.path]))
        var identities: Set<DiskStorage> = []
        for facts in state.activeServers.compactMap(\.facts) {
            switch situation.storage(of: disk.path, on: facts) {
            case .network?, nil: return true
            // Two servers with the same identity have the same disk.
            case .identified(let identity)?: if !identities.insert(.identified(identity)).inserted { return true }
            case .local?: continue
            }
        }
        let places = (other.placement?.server ?? other.lastServer).map { [$0] } ?? other.preferredServers
        return machine.preferredServers.isEmpty || places.isEmpty || !Set(places).isDisjoint(with: machine.preferredServers)
    }
}
