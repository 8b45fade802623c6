import MachineLifecycle
import PoolModel
import PoolStateMachine

// Unmanaged domains are domains of the pool's machines that the pool has not placed here. The agent reports them, and never touches them.
extension Agent {
    /// The unmanaged domains among `domains`, at most one for each machine, sorted by machine.
    func unmanagedDomains(among domains: [DomainReport]) -> [UnmanagedDomain] {
        var found: [VirtualMachineID: UnmanagedDomain] = [:]
        for domain in domains.sorted(by: { $0.domain < $1.domain }) {
            for unmanagedDomain in unmanagedDomains(in: domain) where found[unmanagedDomain.machine] == nil {
                found[unmanagedDomain.machine] = unmanagedDomain
            }
        }
        return found.keys.sorted().compactMap { found[$0] }
    }

    /// The machines to which an unmanaged domain may belong. It may have the UUID of one machine, and the name of another. Its name may
    /// also be the name in the configurations of machines that have other names in the pool. Nobody can tell which machine is right, so the
    /// domain counts for each of them.
    private func unmanagedDomains(in domain: DomainReport) -> [UnmanagedDomain] {
        if let ownership = domain.ownership, ownership.pool == identity.pool {
            guard state.machines[ownership.machine] != nil, !isManaged(ownership) else { return [] }
            return [UnmanagedDomain(machine: ownership.machine, domain: domain.domain, epoch: ownership.epoch)]
        }
        let named = VirtualMachineName(domain.name).flatMap { state.machine(named: $0) }
        let known = [state.machine(withUUID: domain.uuid)?.id, named?.id].compactMap { $0 }
        return Set(known + state.machines(configuredAs: domain.name)).sorted()
            .filter { !reconciler.isBuilding($0) }.map { UnmanagedDomain(machine: $0, domain: domain.domain) }
    }

    /// Whether the pool knows this domain: by a placement here, by a migration to this server, as a leftover, or by an operation under way.
    private func isManaged(_ ownership: DomainOwnership) -> Bool {
        let server = identity.server
        if let machine = state.machines[ownership.machine] {
            if let placement = machine.placement, placement.server == server, placement.epoch == ownership.epoch { return true }
            if let migration = machine.migration, migration.target == server, migration.epoch == ownership.epoch { return true }
            if machine.leftovers.contains(where: { $0.server == server && $0.epoch == ownership.epoch }) { return true }
        }
        return reconciler.isWorking(on: ownership)
    }

    /// The report of the unmanaged domains, if the log has another list.
    mutating func unmanagedDomainReport(_ unmanagedDomains: [UnmanagedDomain], session own: SessionNumber) -> MissingReport? {
        guard let server = state.servers[identity.server], server.unmanagedDomains != unmanagedDomains else { return nil }
        return MissingReport(
            subject: .unmanagedDomains, command: .unmanagedDomains(server: identity.server, session: own, unmanagedDomains),
            principal: .server(identity.server)
        )
    }

    /// The facts to report to the pool. The memory of the pool's own unmanaged domains counts as reserved, because the pool cannot give it
    /// to other machines.
    var factsToReport: ServerFacts? {
        guard var facts = session.facts else { return nil }
        let leftovers = (reconciler.list.domains ?? []).filter { domain in
            guard let ownership = domain.ownership, ownership.pool == identity.pool else { return false }
            return !isManaged(ownership)
        }
        for domain in leftovers {
            let overhead: Mebibytes = GuestOverhead.whole(maximumMemory: domain.memory, maximumVirtualCPUs: domain.virtualCPUs)
            facts = facts.reserving(domain.memory + facts.charged(overhead))
        }
        facts = state.accountingForOverhead(in: facts, of: identity.server)
        facts.slowWriteTime = disk.slowWriteTime
        if !state.recordsEncryption { facts.connections = facts.connections.inFormat1 }
        if !state.encryptsTunnels { facts.tunnelKey = [] }
        return facts
    }

    /// Logs each unmanaged domain once, for operators who read only this server's log.
    mutating func log(_ unmanagedDomains: [UnmanagedDomain], _ domains: [DomainReport], _ effects: inout [AgentEffect]) {
        for unmanagedDomain in unmanagedDomains where loggedDomains.insert(unmanagedDomain.domain).inserted {
            let name = domains.first { $0.domain == unmanagedDomain.domain }?.name ?? ""
            let machine = state.machines[unmanagedDomain.machine]
            let isPlaced = machine?.placement != nil

            let server = serverName(identity.server)
            let vm = machine?.name.text ?? unmanagedDomain.machine.description
            effects.append(
                isPlaced
                    ? .notice(.error, .mayRunTwice(vm: vm, domain: unmanagedDomain.domain, name: name, server: server))
                    : .notice(.warning, .foundUnmanagedDomain(vm: vm, domain: unmanagedDomain.domain, name: name, server: server)))
        }
        for domain in domains where domain.ownership?.pool == identity.pool && domain.state != .dying {
            guard let machine = domain.ownership?.machine, state.machines[machine] == nil else { continue }
            guard loggedDomains.insert(domain.domain).inserted else { continue }
            effects.append(
                .notice(
                    .warning, .domainOfDeletedMachine(domain: domain.domain, name: domain.name)))
        }
    }
}
