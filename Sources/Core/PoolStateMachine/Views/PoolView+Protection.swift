import MachineLifecycle
package import PoolModel

// These obstacles name only servers, the slots, and the machine itself. All readers may see them.
extension PoolView {
    package var leaseTerms: LeaseTerms? { state.leaseTerms }

    /// The reason why the pool protects no machine. Nil if it meets the conditions.
    package var obstacleToProtection: Message? { state.protection.obstacleOfPool }

    /// The reason why the pool would fence no failed server, although machines are protected. Nil if there is none.
    package var obstacleToFencing: Message? { state.protection.obstacleToFencing }

    /// The reason why a server cannot begin to protect a machine. Nil if it can.
    package func obstacleToProtection(on server: Server) -> Message? { state.protection.obstacle(on: server) }

    /// The reason why a machine is not protected. For a machine that is off: why it would not be. Nil if there is none.
    package func obstacleToProtection(of machine: VirtualMachine) -> Message? { state.protection.obstacle(to: machine) }

    /// One warning for each disk that a rollback would put into another repository, or that would end the protection.
    package func warningsOfDisks(rollingBackTo snapshot: MachineSnapshot) -> [Message] {
        guard let owner = machine(snapshot.machine) else { return [] }
        let isProtected = state.protection.wouldProtect(owner)
        let attached = state.volumes(of: owner)
        return snapshot.disks.compactMap { disk -> Message? in
            guard let copy = state.volumes[disk.volume], let target = state.repositories[copy.repository] else { return nil }
            let moved = attached.first { $0.name == disk.name && $0.repository != target.id }
            let present: RepositoryName? = moved.flatMap { state.repositories[$0.repository]?.name }
            let endsProtection = isProtected && !state.protection.isShared(target)
            guard endsProtection || moved != nil else { return nil }
            return Message.rollbackMovesDisk(
                vm: owner.name, volume: disk.name, repository: target.name, present: present, unprotected: endsProtection)
        }
    }

    /// Whether a failure would leave a machine with a protected placement off, because no other server can take it.
    package func awaitsSpare(_ machine: VirtualMachine) -> Bool {
        machine.isProtected && !SpareSearch(nowFor: machine, state).succeeds(in: state)
    }

    /// The reason why machines of a silent server will not start elsewhere, although they should be protected. Nil if there is none.
    package func obstacleToRestart(from server: Server) -> Message? {
        directory[server.id].hasMaster ? state.protection.obstacleToRestart(from: server) : nil
    }

    /// The number of the protected machines on a server that the reader sees. It includes those that wait for their disks.
    package func countProtected(on server: ServerID) -> Int { state.protectedMachines(on: server).count { storedMachine($0) != nil } }

    /// The number of the protected machines on a server that the reader sees, and that have their disks and a spare server.
    package func countSafe(on server: ServerID) -> Int {
        let reachesAll = state.servers[server].map(state.reachesEverything) ?? true
        return state.protectedMachines(on: server).compactMap(storedMachine).count {
            (reachesAll || awaitedRepositories(of: $0.machine).isEmpty) && !awaitsSpare($0.machine)
        }
    }
}
