package import MachineLifecycle
package import PoolModel

// Unmanaged domains are domains of the pool's machines that no placement asks for. The pool shows them, and does not start their machines.
extension PoolState {
    /// The unmanaged domains of a machine, as last reported, by server number.
    package func sightings(of machine: VirtualMachineID) -> [MachineSighting] {
        (unmanagedDomainServers[machine] ?? []).compactMap { id in
            guard let server = servers[id], let unmanagedDomain = server.unmanagedDomains.first(where: { $0.machine == machine }) else {
                return nil
            }
            return MachineSighting(server: id, name: server.name, domain: unmanagedDomain.domain)
        }
    }

    /// The operations that are possible now, by the machine's status, its lock and its unmanaged domains.
    ///
    /// The status can be reset at other times too, so that a command for many machines succeeds. But that changes only an Error.
    package func allowedOperations(of machine: VirtualMachine) -> [MachineOperation] {
        let allowed = machine.allowedOperations.filter { operation in
            (!machine.isLocked || operation.isAllowedUnderLock) && (operation != .resetStatus || machine.status == .error)
        }
        guard unmanagedDomainServers[machine.id] != nil else { return allowed }
        return allowed.filter { !$0.needsSoleDomain }
    }

    /// Refuses an operation that could run the machine twice, or hide that it runs.
    func requireUnseen(_ machine: VirtualMachine, for operation: MachineOperation) throws(Refused) {
        guard operation.needsSoleDomain, let sighting = sightings(of: machine.id).first else { return }
        let server = directory[sighting.server]
        let remedy =
            server.isHeard
            ? .shutDownInstanceOnServer(domain: sighting.domain, server: server.name)
            : server.silenceAndRemedyOfUnmanagedDomain
        throw Refused(
            .machineSeenOutside, .machineRunsOutside(vm: machine.name, operation: operation, sighting: sighting.message, remedy: remedy))
    }

    // MARK: Reports

    /// Takes a server's report of all its unmanaged domains.
    mutating func changeUnmanagedDomains(
        _ id: ServerID, _ session: SessionNumber, _ unmanagedDomains: [UnmanagedDomain], _ entry: PoolEntry
    ) throws(Refused) -> CommandResult {
        _ = try server(id, in: session)
        try checkUnmanagedDomains(unmanagedDomains)
        setUnmanagedDomains(of: id, to: unmanagedDomains, entry)
        return .none
    }

    func checkUnmanagedDomains(_ unmanagedDomains: [UnmanagedDomain]) throws(Refused) {
        guard unmanagedDomains.count <= PoolLimits.machines, Self.areInOrder(unmanagedDomains) else {
            throw Refused(
                .invalidValue, .unmanagedDomainsInvalid(tooMany: unmanagedDomains.count > PoolLimits.machines, limit: PoolLimits.machines))
        }
    }

    /// Whether each machine is listed once, and the machines are in the order of their numbers.
    static func areInOrder(_ unmanagedDomains: [UnmanagedDomain]) -> Bool {
        zip(unmanagedDomains, unmanagedDomains.dropFirst()).allSatisfy { $0.machine < $1.machine }
    }

    /// Merges two reports. If both list a machine, the newer report counts.
    static func merged(_ former: [UnmanagedDomain], _ newer: [UnmanagedDomain]) -> [UnmanagedDomain] {
        let named = Set(newer.map(\.machine))
        return (newer + former.filter { !named.contains($0.machine) }).sorted { $0.machine < $1.machine }
    }

    /// - Precondition: `said` is in order.
    mutating func setUnmanagedDomains(of id: ServerID, to said: [UnmanagedDomain], _ entry: PoolEntry) {
        guard let former = servers[id]?.unmanagedDomains else { return }
        // The server may not know the newest entries yet. So this drops deleted machines, and domains that a placement asks for.
        let unmanagedDomains = said.filter { unmanagedDomain in
            guard let machine = machines[unmanagedDomain.machine] else { return false }
            return machine.placement?.server != id || unmanagedDomain.epoch == nil || unmanagedDomain.epoch != machine.placement?.epoch
        }
        guard unmanagedDomains != former else { return }
        servers[id]?.unmanagedDomains = unmanagedDomains
        servers[id]?.changedAt = appliedIndex
        for unmanagedDomain in former { unindex(unmanagedDomain, on: id) }
        index(unmanagedDomains, on: id)
        let (seen, left) = (Set(unmanagedDomains.map(\.machine)), Set(former.map(\.machine)))
        for unmanagedDomain in former where !seen.contains(unmanagedDomain.machine) { noteGone(unmanagedDomain, on: id, entry) }
        for unmanagedDomain in unmanagedDomains where !former.contains(unmanagedDomain) {
            noteSeen(unmanagedDomain, on: id, isNew: !left.contains(unmanagedDomain.machine), entry)
        }
    }

    mutating func index(_ unmanagedDomains: [UnmanagedDomain], on server: ServerID) {
        for unmanagedDomain in unmanagedDomains {
            let known = unmanagedDomainServers[unmanagedDomain.machine] ?? []
            unmanagedDomainServers[unmanagedDomain.machine] = (known + [server]).sorted()
        }
    }

    private mutating func unindex(_ unmanagedDomain: UnmanagedDomain, on server: ServerID) {
        let left = (unmanagedDomainServers[unmanagedDomain.machine] ?? []).filter { $0 != server }
        unmanagedDomainServers[unmanagedDomain.machine] = left.isEmpty ? nil : left
    }

    // MARK: Events

    private mutating func noteSeen(_ unmanagedDomain: UnmanagedDomain, on id: ServerID, isNew: Bool, _ entry: PoolEntry) {
        guard let machine = machines[unmanagedDomain.machine], let server = servers[id] else { return }
        machines.touch(unmanagedDomain.machine, at: appliedIndex)
        guard isNew else { return }
        guard let placement = machine.placement else {
            note(
                entry, .machine, machine.name.text, .machineSeenOutside,
                .machineWasSeenOutside(vm: machine.name, domain: unmanagedDomain.domain, server: server.name))
            return
        }
        let place = servers[placement.server]?.name.text ?? placement.server.description
        note(
            entry, .machine, machine.name.text, .machineSeenTwice,
            .machineExistsTwice(vm: machine.name, poolServer: place, domain: unmanagedDomain.domain, server: server.name))
    }

    private mutating func noteGone(_ unmanagedDomain: UnmanagedDomain, on id: ServerID, _ entry: PoolEntry) {
        guard let machine = machines[unmanagedDomain.machine], let server = servers[id] else { return }
        machines.touch(unmanagedDomain.machine, at: appliedIndex)
        let end = Message.outsideCopyStopped(vm: machine.name, domain: unmanagedDomain.domain, server: server.name)
        let isStartable = unmanagedDomainServers[unmanagedDomain.machine] == nil && machine.placement == nil
        note(
            entry, .machine, machine.name.text, .machineGoneOutside,
            isStartable ? .sequence([end, .startNoLongerPrevented(vm: machine.name)]) : end)
    }
}
