package import MachineLifecycle
package import PoolModel

// Unmanaged domains are domains of the pool's machines that no placement asks for. The pool shows them, and does not start their machines.
extension PoolState {
    /// The unmanaged domains of a machine, as last reported, by server number.
    package func sightings(of machine: VirtualMachineID) -> [MachineSighting] {
        (strayServers[machine] ?? []).compactMap { id in
            guard let server = servers[id], let stray = server.strays.first(where: { $0.machine == machine }) else { return nil }
            return MachineSighting(server: id, name: server.name, domain: stray.domain)
        }
    }

    /// The first unmanaged domain of a machine, described within a sentence. Nil if there is none.
    package func sightingWords(of machine: VirtualMachineID) -> String? { sightings(of: machine).first?.words }

    /// The operations that are possible now, by the machine's status, its lock and its unmanaged domains.
    ///
    /// The status can be reset at other times too, so that a command for many machines succeeds. But that changes only an Error.
    package func allowedOperations(of machine: VirtualMachine) -> [MachineOperation] {
        let allowed = machine.allowedOperations.filter { operation in
            (!machine.isLocked || operation.isAllowedUnderLock) && (operation != .resetStatus || machine.status == .error)
        }
        guard strayServers[machine.id] != nil else { return allowed }
        return allowed.filter { !$0.needsSoleDomain }
    }

    /// Refuses an operation that could run the machine twice, or hide that it runs.
    func requireUnseen(_ machine: VirtualMachine, for operation: MachineOperation) throws(Refused) {
        guard operation.needsSoleDomain, let sighting = sightings(of: machine.id).first else { return }
        let server = directory[sighting.server]
        let cure =
            server.isHeard
            ? "Run `xl shutdown \(sighting.domain)` on server \(server.name), then try again."
            : server.silenceAndCureOfStray
        throw Refused(
            .machineSeenOutside,
            "Virtual machine \(machine.name) cannot be \(operation.participle), because \(sighting.words). \(cure)")
    }

    // MARK: Reports

    /// Takes a server's report of all its unmanaged domains.
    mutating func changeStrays(
        _ id: ServerID, _ session: SessionNumber, _ strays: [StrayDomain], _ entry: PoolEntry
    ) throws(Refused) -> CommandResult {
        _ = try server(id, in: session)
        try checkStrays(strays)
        setStrays(of: id, to: strays, entry)
        return .none
    }

    func checkStrays(_ strays: [StrayDomain]) throws(Refused) {
        guard strays.count <= PoolLimits.machines, Self.areInOrder(strays) else {
            let fault = strays.count > PoolLimits.machines ? "has more than \(PoolLimits.machines) entries" : "is not in order"
            throw Refused(.invalidValue, "A server's list of unmanaged domains \(fault). Report this as a bug in ovm.")
        }
    }

    /// Whether each machine is listed once, and the machines are in the order of their numbers.
    static func areInOrder(_ strays: [StrayDomain]) -> Bool {
        zip(strays, strays.dropFirst()).allSatisfy { $0.machine < $1.machine }
    }

    /// Merges two reports. If both list a machine, the newer report counts.
    static func merged(_ former: [StrayDomain], _ newer: [StrayDomain]) -> [StrayDomain] {
        let named = Set(newer.map(\.machine))
        return (newer + former.filter { !named.contains($0.machine) }).sorted { $0.machine < $1.machine }
    }

    /// - Precondition: `said` is in order.
    mutating func setStrays(of id: ServerID, to said: [StrayDomain], _ entry: PoolEntry) {
        guard let former = servers[id]?.strays else { return }
        // The server may not know the newest entries yet. So this drops deleted machines, and domains that a placement asks for.
        let strays = said.filter { stray in
            guard let machine = machines[stray.machine] else { return false }
            return machine.placement?.server != id || stray.epoch == nil || stray.epoch != machine.placement?.epoch
        }
        guard strays != former else { return }
        servers[id]?.strays = strays
        servers[id]?.changedAt = appliedIndex
        for stray in former { unindex(stray, on: id) }
        index(strays, on: id)
        let (seen, left) = (Set(strays.map(\.machine)), Set(former.map(\.machine)))
        for stray in former where !seen.contains(stray.machine) { noteGone(stray, on: id, entry) }
        for stray in strays where !former.contains(stray) { noteSeen(stray, on: id, isNew: !left.contains(stray.machine), entry) }
    }

    mutating func index(_ strays: [StrayDomain], on server: ServerID) {
        for stray in strays {
            let known = strayServers[stray.machine] ?? []
            strayServers[stray.machine] = (known + [server]).sorted()
        }
    }

    private mutating func unindex(_ stray: StrayDomain, on server: ServerID) {
        let left = (strayServers[stray.machine] ?? []).filter { $0 != server }
        strayServers[stray.machine] = left.isEmpty ? nil : left
    }

    // MARK: Events

    private mutating func noteSeen(_ stray: StrayDomain, on id: ServerID, isNew: Bool, _ entry: PoolEntry) {
        guard let machine = machines[stray.machine], let server = servers[id] else { return }
        machines.touch(stray.machine, at: appliedIndex)
        guard isNew else { return }
        guard let placement = machine.placement else {
            note(
                entry, .machine, machine.name.text, .machineSeenOutside,
                """
                Virtual machine \(machine.name) runs outside the pool's control, as domain \(stray.domain) on server \(server.name). \
                Somebody may have started it with `xl create`. The pool will not start the machine while that domain exists. Run \
                `xl shutdown \(stray.domain)` on server \(server.name).
                """)
            return
        }
        let place = servers[placement.server]?.name.text ?? placement.server.description
        note(
            entry, .machine, machine.name.text, .machineSeenTwice,
            """
            Virtual machine \(machine.name) exists twice, and both copies use the same disks. The pool's copy is on server \(place). The \
            other copy runs outside the pool's control, as domain \(stray.domain) on server \(server.name). Stop one copy immediately. \
            `ovm vm stop \(machine.name)` stops the pool's copy, and `xl shutdown \(stray.domain)` on server \(server.name) stops the other.
            """)
    }

    private mutating func noteGone(_ stray: StrayDomain, on id: ServerID, _ entry: PoolEntry) {
        guard let machine = machines[stray.machine], let server = servers[id] else { return }
        machines.touch(stray.machine, at: appliedIndex)
        let end = """
            A copy of virtual machine \(machine.name) was running outside the pool's control, as domain \(stray.domain) on server \
            \(server.name). That copy has stopped.
            """
        let isStartable = strayServers[stray.machine] == nil && machine.placement == nil
        note(
            entry, .machine, machine.name.text, .machineGoneOutside,
            isStartable ? "\(end) It no longer prevents a start of \(machine.name)." : end)
    }
}
