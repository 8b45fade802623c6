import PoolModel

/// The machines that should run, and whose automatic start fails or finds no server.
struct StuckStarts {
    private(set) var all: [StoredMachine] = []
    private let state: PoolState

    init(_ state: PoolState, _ search: StartSearch) {
        self.state = state
        for stored in state.awaitedStarts.values.joined().sorted().compactMap(state.machines.stored) {
            let machine = stored.machine
            guard let awaited = machine.awaitedStart else { continue }
            // The next attempt must not interrupt the hold time.
            if awaited.isOverdue || !awaited.failures.isEmpty {
                all.append(stored)
            } else if search.impossible.contains(machine.id), !waitsOnPurpose(machine) {
                all.append(stored)
            }
        }
    }

    /// The rolling reboot has a timeout, and an alert of its own.
    private func waitsOnPurpose(_ machine: VirtualMachine) -> Bool {
        !machine.requirements.devices.isEmpty && state.blockedReason(toStarting: machine)?.code == Message.waitsForRebootedServer.code
    }

    /// The reason for the first machine of the group.
    func reason(for group: MachineGroup) -> Message? {
        guard let machine = group.first else { return nil }
        if let reason = state.blockedReason(toStarting: machine) { return reason }
        guard let awaited = machine.awaitedStart, !awaited.isOverdue, let failure = awaited.failures.last else { return machine.cause }
        return Message.startWillBeRetried(server: state.servers[failure.server]?.name.text ?? "\(failure.server)", cause: failure.cause)
    }
}
