import PoolModel
import PoolStateMachine
import Testing

extension PoolScene {
    static let slotDevice = StorageRoot(path: "/dev/mapper/leases", isShared: true, capacity: Mebibytes(16), identity: "wwn-1")

    /// All servers see the repository `main` and one disk of a SAN, and have reported their holders.
    static func protected(servers: Int = 3, hasHolders: Bool = true) throws -> PoolScene {
        var scene = try StorageScene(servers: servers).scene
        let members = scene.state.activeServers.map(\.id)
        for server in members { scene.open(server, facts: sharedFacts()) }
        // The first report makes the pool choose the slots. The second one confirms them.
        if hasHolders { for server in members + members { scene.confirm(server) } }
        return scene
    }

    static func sharedFacts(seesStorage: Bool = true) -> ServerFacts {
        let usual = facts()
        let sighting = RepositorySighting(
            identity: StorageScene.identity, capacity: Mebibytes(100_000), free: Mebibytes(100_000), canClone: true)
        return ServerFacts(
            totalMemory: usual.totalMemory, reservedMemory: usual.reservedMemory, processors: usual.processors, cards: usual.cards,
            bridges: usual.bridges,
            storageRoots: [StorageRoot(path: "/local", isShared: false, capacity: Mebibytes(9_000))]
                + (seesStorage ? usual.storageRoots + [slotDevice] : []), domainTypes: usual.domainTypes, hypervisor: usual.hypervisor,
            repositories: seesStorage ? [sighting] : [])
    }

    func session(of server: ServerID) -> SessionNumber { state.servers[server]?.session ?? .none }
    func protection(of machine: VirtualMachineID) -> PlacementProtection? { state.machines[machine]?.placement?.protection }

    /// The report of a server whose holder follows the state at `index`. The default is the present state.
    @discardableResult
    mutating func confirm(_ server: ServerID, _ holder: HolderState = .ready, asOf index: LogIndex? = nil) -> CommandOutcome {
        let report = HolderReport(state: holder, seesSlots: holder == .ready, asOf: index ?? state.appliedIndex)
        return apply(.lease(server: server, session: session(of: server), .holder(report)), by: .server(server))
    }

    mutating func reportFreeze(of server: ServerID, isOver: Bool) {
        let report = HolderReport(state: .ready, seesSlots: true, asOf: state.appliedIndex, isFrozen: !isOver, freezeCount: 1)
        if let command = state.holderReport(of: server, report) { apply(command, by: .server(server)) }
    }

    @discardableResult
    mutating func fence(_ server: ServerID, session named: SessionNumber? = nil) -> CommandOutcome {
        apply(.lease(server: server, session: named ?? session(of: server), .fenced(.leaseEnded)), by: .master(Self.one))
    }

    @discardableResult
    mutating func protect(_ machine: VirtualMachineID, _ wish: ProtectionWish) -> CommandOutcome {
        apply(.changeMachine(machine, MachineChange(protection: wish)))
    }

    @discardableResult
    mutating func change(_ availability: AvailabilityChange) -> CommandOutcome {
        apply(.changeSettings(PoolSettingsChange(availability: availability)))
    }

    /// A running machine that may also run on all other servers.
    mutating func runFreely(_ name: String = "web", on server: ServerID) throws -> VirtualMachineID {
        let machine = try runMachine(name, on: server)
        apply(.changeMachine(machine, MachineChange(preferredServers: [])))
        return machine
    }
}
