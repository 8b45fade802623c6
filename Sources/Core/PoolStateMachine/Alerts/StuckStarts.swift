import PoolModel

/// The machines that should run, and whose automatic start fails or finds no server.
struct StuckStarts {
    /// The search for a server is expensive, and all machines of a pool can wait at once.
    private static let mostSearches = 1_000

    private(set) var all: [StoredMachine] = []
    private let state: PoolState

    init(_ state: PoolState) {
        self.state = state
        var searchesLeft = Self.mostSearches
        for stored in state.awaitedStarts.values.joined().sorted().compactMap(state.machines.stored) {
            let machine = stored.machine
            guard let awaited = machine.awaitedStart else { continue }
            // The next attempt must not interrupt the hold time.
            if awaited.isOverdue || !awaited.failures.isEmpty {
                all.append(stored)
            } else if machine.placement == nil, searchesLeft > 0, state.volumes(of: machine).allSatisfy({ $0.state.job == nil }) {
                searchesLeft -= 1
                if state.outlook(ofStarting: machine) == .impossible, !waitsOnPurpose(machine) { all.append(stored) }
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
