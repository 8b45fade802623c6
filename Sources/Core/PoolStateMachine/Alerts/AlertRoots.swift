import PoolModel

/// The lost servers and repositories. Other causes ask here whether they are only a symptom.
struct AlertRoots {
    private static let fenceMemory = Duration.seconds(10)

    let state: PoolState
    let starts: StuckStarts
    let servers: LostServers
    let storage: LostRepositories

    init(_ state: PoolState, at time: PoolTime, search: StartSearch? = nil) {
        self.state = state
        starts = StuckStarts(state, StartSearch(state, after: search))
        let fences = state.events(of: .serverFenced, within: Self.fenceMemory, before: time)
        storage = LostRepositories(state, fences: fences)
        servers = LostServers(state, starts, storage, fences: fences, at: time)
    }

    /// Whether machines can use all servers and their storage. Otherwise an alert, or a maintenance, explains each lack of room.
    var isPoolWhole: Bool { !storage.isNeeded && state.activeServers.allSatisfy { $0.isUp && !$0.isInMaintenance } }

    /// The machines whose trouble no root explains. A machine that the subject's alert has already had its trouble before the root.
    func unexplained(_ machines: [StoredMachine], in subject: String) -> MachineGroup {
        guard !machines.isEmpty else { return MachineGroup([]) }
        let listed = Set(state.alerts.listed(subject)?.machines ?? [])
        return MachineGroup(
            machines.filter { stored in
                let id = stored.machine.id
                guard !state.restores.isTemporary(id) else { return false }
                return listed.contains(id) || !explains(stored)
            })
    }

    /// Whether the machine is on a lost server, or needs a lost repository.
    func explains(_ stored: StoredMachine) -> Bool { servers.machines.contains(stored.machine.id) || storage.explains(stored.machine) }
}

extension AlertCause {
    /// Whether this list of the message has the server. The rest of a cut list does not count: a guess would blame a sound server.
    func mentions(_ server: Server, in argument: String = "servers") -> Bool {
        var list = message[argument]
        if case .message(let names)? = list { list = names["names"] }
        guard case .list(let values)? = list else { return false }
        return values.contains(.text(server.name.text))
    }
}

extension PoolState {
    /// The recent events of one kind, the newest first.
    func events(of kind: PoolEventKind, within age: Duration, before time: PoolTime) -> [PoolEvent] {
        events.newest(of: kind) { $0 + age > time }
    }
}
