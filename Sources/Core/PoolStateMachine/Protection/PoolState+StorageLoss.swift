import MachineLifecycle
import Placement
package import PoolModel

// One server alone has lost a repository. The master decides when to act, and the state says which machines may be ended for that.
extension PoolState {
    /// The shared repositories that are gone or hang on this server, that most other servers can use, and that a protected machine of the
    /// server writes to.
    package func repositoriesLost(by server: Server) -> [RepositoryPlace] {
        guard server.isSessionOpen, server.isReachable else { return [] }
        return repositories.values.sorted { $0.id < $1.id }.map(\.place).filter { place in
            guard place.kind.isShareable, !server.sees(place.identity) || server.waits(for: place) else { return false }
            let others = activeServers.filter { $0.id != server.id && $0.isSessionOpen && $0.isReachable && !$0.isWitness }
            let users = others.count { $0.sees(place.identity) && $0.facts?.failedChecks.repositories.contains(place.identity) == false }
            return users * 2 > others.count && protectedMachines(on: server.id).contains { machines[$0]?.writes(to: place) == true }
        }
    }

    /// The protected machines of the server that write to these repositories, and that other servers can take together. Sorted.
    package func machinesToRescue(on server: Server, from lost: [RepositoryPlace]) -> [VirtualMachineID] {
        var planned: [ServerID: Int] = [:]
        var rescued: [VirtualMachineID] = []
        for var machine in protectedMachines(on: server.id).compactMap({ machines[$0] }) where lost.contains(where: machine.writes) {
            let order = machine.placement?.order
            guard machine.shouldRunAgain && order == nil || order?.thenAwaited != nil else { continue }
            machine.awaitedStart = restart(of: machine, from: lost)
            let needs: MachineRequirements = machine.requirements
            let target = placer.decidePlacement(for: machine, without: [server.id]).verdicts.first { verdict in
                guard case .score = verdict.finding, let other = servers[verdict.server], let facts = other.facts,
                    !lost.contains(where: { other.facts?.failedChecks.repositories.contains($0.identity) == true })
                else { return false }
                return usedMemory(on: other.id).count + planned[other.id, default: 0] + facts.memory(for: needs).count
                    <= facts.capacity.count
            }
            guard let target else { continue }
            planned[target.server, default: 0] += servers[target.server]?.facts?.memory(for: needs).count ?? 0
            rescued.append(machine.id)
        }
        return rescued
    }

    /// Whether the pool may end a machine that cannot leave its server, to free the stranded ones from these repositories.
    ///
    /// A machine that writes there hangs too. And a user must not keep the machines of other groups down, by a pause, a pin or a rule.
    package func givesWay(_ machine: VirtualMachine, to stranded: [VirtualMachineID], on lost: [RepositoryPlace]) -> Bool {
        if lost.contains(where: machine.writes) { return true }
        // Each member of its group can pause a machine, pin it, or put it into a rule, whoever owns it.
        let isInUsersRule: Bool = rules(of: machine).contains { rule in
            let mayBeOfUser: Bool = rule.author == nil && rule.definition.scope == .group && rule.definition.tags.isEmpty
            return rule.definition.strength == .hard && (mayBeOfUser || rule.author(ofMember: machine) == .user)
        }
        if machine.status == .paused || machine.isPinnedByUser || isInUsersRule, let group = machine.group,
            stranded.contains(where: { machines[$0]?.group != group })
        {
            return true
        }
        guard let owner: Account = machine.owner.flatMap({ accounts[$0] }), owner.role < .manager else { return false }
        let own: Visibility = .some(account: owner.id, groups: machine.group.map { [$0] } ?? [])
        return stranded.compactMap { machines[$0] }.contains { !own.sees($0) }
    }

    /// The facts of the machine's own server no longer show which of its disks are shared. Those of another server do.
    private func restart(of machine: VirtualMachine, from lost: [RepositoryPlace]) -> AwaitedStart {
        let other = activeServers.first { server in lost.allSatisfy { server.sees($0.identity) } }
        var awaited = AwaitedStart(sharedRoots: MachineTable.sharedRoots(of: machine, other?.facts))
        awaited.isFailover = true
        return awaited
    }

    /// Carries out the master's forced stop. The machine then starts on another server. The stop is void if it would no longer help.
    mutating func rescue(_ id: VirtualMachineID) -> CommandResult {
        guard let machine = machines[id], let placement = machine.placement, let server = servers[placement.server],
            machinesToRescue(on: server, from: repositoriesLost(by: server)).contains(id)
        else { return .none }
        let awaited = restart(of: machine, from: repositoriesLost(by: server))
        context.note(machine, .machineStopping, .machineLostRepository(vm: machine.name, server: server.name))
        machines.commit(machine.stopUntilRestart(awaited, .destroy, task: context.newTask, directory), &context)
        return .none
    }
}

extension Server {
    /// Whether the repository hangs on this server. Other failed checks do not count: they are repeated only once a minute.
    package func waits(for place: RepositoryPlace) -> Bool { facts?.failedChecks.silent.contains(place.identity) == true }
}

extension VirtualMachine {
    /// A CD does not count: the guest works without it.
    package func writes(to place: RepositoryPlace) -> Bool {
        requirements.disks.contains { $0.access.isWritten && place.encloses($0.path) }
    }
}
