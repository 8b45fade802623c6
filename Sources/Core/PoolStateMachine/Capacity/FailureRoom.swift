import MachineLifecycle
package import Placement
package import PoolModel

/// Says for each server whether its protected machines would start on the other servers after its failure.
package struct FailureRoom: Hashable, Sendable {
    /// All servers except witnesses, by name.
    package var servers: [ServerFailure]

    package var hasRoom: Bool { servers.allSatisfy(\.hasRoom) }

    /// The first machine that would not fit, with advice. Nil if all fit.
    package var message: Message? { cause.map { .capacityIsLacking(cause: $0, device: $0.includes(.cannotGiveDevice)) } }

    /// The first machine that would not fit. Nil if all fit.
    package var cause: Message? { (servers.first { !$0.misfits.isEmpty } ?? servers.first { !$0.hasRoom })?.cause }

    /// Whether more machines, or more of their memory, would find no server than before.
    package func isWorse(than former: FailureRoom) -> Bool {
        let (now, before) = (shortage, former.shortage)
        return now.machines > before.machines || now.memory > before.memory
    }

    /// Leaves out the machines that did not fit before, so that `cause` names a new one. A machine that has grown counts as new.
    fileprivate func without(misfitsOf former: FailureRoom) -> FailureRoom {
        var room = self
        for place in servers.indices {
            let known = former.servers.first { $0.server == servers[place].server }?.misfits ?? []
            let sizes = Dictionary(known.map { ($0.machine, $0.memory) }) { first, _ in first }
            room.servers[place].misfits.removeAll { sizes[$0.machine] == $0.memory }
            room.servers[place].hasRoom = room.servers[place].misfits.isEmpty
        }
        return room
    }

    private var shortage: (machines: Int, memory: Int) {
        servers.flatMap(\.misfits).reduce((0, 0)) { ($0.0 + 1, $0.1 + $1.memory.count) }
    }
}

/// The result of one server's failure.
package struct ServerFailure: Hashable, Sendable {
    package let server: ServerID
    package let name: ServerName
    /// Its machines. The unprotected ones would stay bound to the server.
    package var protected: [VirtualMachineID] = []
    package var unprotected: [VirtualMachineID] = []
    /// Whether all protected machines would fit, also those that the reader does not see.
    package var hasRoom = true
    /// In the order of the restart.
    package var misfits: [Misfit] = []

    var cause: Message {
        guard let first = misfits.first else { return .hiddenMachineDoesNotFit(server: name) }
        return .machineDoesNotFit(server: name, vm: first.name, memory: first.memory, others: misfits.count - 1, reason: first.reason)
    }
}

/// A protected machine that no other server could take.
package struct Misfit: Hashable, Sendable {
    package let machine: VirtualMachineID
    package let name: VirtualMachineName
    package let memory: Mebibytes
    /// The most suitable server, and its reason after the earlier restarts. Both are nil if no allowed server takes machines.
    package let server: ServerName?
    package var refusal: PlacementRefusal?

    /// The reason as a sentence.
    package var reason: Message {
        guard let server, let refusal else { return .noOtherServerIsAllowed }
        return .serverRefuses(server: server, reason: refusal.message)
    }
}

extension PoolState {
    /// Plays the failure of each server. This takes up to 50 ms in a large pool, so it must not run on the agent's event loop.
    package func roomForOneFailure() -> FailureRoom { RestartForecast(self).room() }

    /// Returns the room after an entry, if the entry would make it worse. Nil otherwise, and if the entry would be refused.
    package func roomLost(by entry: PoolEntry) -> FailureRoom? {
        var changed = self
        guard case .done = changed.apply(entry, at: appliedIndex.next).outcome else { return nil }
        let after = changed.roomForOneFailure()
        guard !after.hasRoom, case let before = roomForOneFailure(), after.isWorse(than: before) else { return nil }
        return after.without(misfitsOf: before)
    }
}

extension PoolView {
    /// See ``PoolState/roomForOneFailure()``. The result is the same for all readers, so it needs `shown` before anybody reads it.
    package func roomForOneFailure() -> FailureRoom { state.roomForOneFailure() }

    /// See ``PoolState/roomLost(by:)``. The result has only what the reader sees.
    package func roomLost(by entry: PoolEntry) -> FailureRoom? {
        state.roomLost(by: entry).map { shown($0, isNew: { $0.number >= state.nextMachine }) }
    }

    /// The message of a room. More room does not help a machine whose repository is lost, so its cause goes without that advice.
    package func shortage(in room: FailureRoom) -> Message? {
        let named = room.servers.compactMap(\.misfits.first).first.flatMap { machine($0.machine) }
        let awaited = named.map { awaitedRepositories(of: $0) } ?? []
        return awaited.isEmpty ? room.message : room.cause
    }

    /// Whether a command only edits a vm.cfg in a way that placement does not see, such as its description.
    package func keepsNeeds(_ command: PoolCommand) -> Bool {
        guard case .machine(let reference, .change(let change)) = command, let edit = change.configuration, edit.keepsDomain,
            change == MachineChange(configuration: edit)
        else { return false }
        // An interface can move to another network without a new domain.
        return machine(reference)?.requirements.interfaces.map(\.bridge) == edit.requirements.interfaces.map(\.bridge)
    }

    /// Whether the pool starts any machine on another server after a failure.
    package var restartsAfterFailures: Bool { state.leaseTerms != nil }

    /// Returns the room with only those machines and names that the reader sees.
    package func shown(_ room: FailureRoom) -> FailureRoom { shown(room, isNew: { _ in false }) }

    private func shown(_ room: FailureRoom, isNew: (VirtualMachineID) -> Bool) -> FailureRoom {
        guard !isComplete else { return room }
        var room = room
        for place in room.servers.indices {
            room.servers[place].protected.removeAll { storedMachine($0) == nil }
            room.servers[place].unprotected.removeAll { storedMachine($0) == nil }
            room.servers[place].misfits = room.servers[place].misfits.compactMap { misfit in
                guard storedMachine(misfit.machine) != nil || isNew(misfit.machine) else { return nil }
                var shown = misfit
                shown.refusal = misfit.refusal.map { state.placer.shown($0, to: visibility) }
                return shown
            }
        }
        return room
    }

    /// The warning before a server is switched off. Nil if the majority would remain.
    package func majorityWarning(without server: ServerID, voters: [ServerID]) -> Message? {
        state.majorityWarning(without: server, voters: voters)
    }

    /// The servers whose failure would leave no majority of the voters, by name.
    package func serversThatTheMajorityNeeds(voters: [ServerID]) -> [ServerName] {
        let heard = voters.filter { state.servers[$0] != nil && directory[$0].isHeard }
        return (heard.count - 1) * 2 > voters.count ? [] : heard.compactMap(nameOfServer).sorted()
    }
}

extension PoolCommand {
    /// Whether the command asks for memory or CPUs that the pool may need after a failure.
    package var needsAdmission: Bool {
        switch self {
        case .machine(_, .start), .machine(_, .resume): true
        case .machine(_, .change(let change)):
            change.memory != nil || change.virtualCPUs != nil || change.configuration != nil || change.protection != nil
                || change.preferredServers != nil || !change.addedRules.isEmpty
        case .createMachine(let definition): definition.startsWhenReady
        default: false
        }
    }
}
