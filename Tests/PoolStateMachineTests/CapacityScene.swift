import PoolModel
import PoolStateMachine
import Testing

// A pool that protects its machines, for the tests of the room for one failure and of the balance.
extension PoolScene {
    /// Facts with this memory for virtual machines. The bridges `xenbr0` and `vlan` share a card.
    static func capacity(_ memory: Int = 8_000, processors: Int = 16, hasVLAN: Bool = true, isShared: Bool = true) -> ServerFacts {
        ServerFacts(
            totalMemory: Mebibytes(memory), reservedMemory: .zero, processors: processors,
            cards: [NetworkInterfaceCard(name: "eth0", speed: KilobitsPerSecond(1_000_000))],
            bridges: (hasVLAN ? ["xenbr0", "vlan"] : ["xenbr0"]).map { NetworkBridge(name: $0, cards: ["eth0"]) },
            storageRoots: [StorageRoot(path: "/OVS", isShared: isShared, capacity: Mebibytes(100_000))], domainTypes: [.pv],
            hypervisor: "simulated",
            processor: ProcessorFacts(
                vendor: "GenuineIntel", model: "Xeon", sockets: 1, coresPerSocket: processors, threadsPerCore: 1, nodes: 1,
                features: .unknown, liveDomainTypes: [.pv]))
    }

    /// - Parameter facts: those of each server. Nil for a witness.
    init(protecting facts: [ServerFacts?]) throws {
        try self.init(servers: 1)
        open(Self.one, facts: try #require(facts[0]))
        for (place, own) in facts.enumerated().dropFirst() {
            let (number, token) = (UInt64(place + 1), try createToken(secret: UInt64(60 + place)))
            let new = try Self.newServer(number)
            let server = NewServer(
                name: new.name, peerAddress: new.peerAddress, apiAddress: new.apiAddress, roles: own == nil ? [] : .all, key: new.key,
                storage: new.storage)
            apply(.join(JoinRequest(token: token, secret: Self.digest(UInt64(60 + place)), server: server)), by: .joiner(token))
            try #require(open(ServerID(number), facts: own ?? Self.capacity(0, processors: 0)) == .done(.none))
        }
        try #require(apply(.changeSettings(PoolSettingsChange(availability: AvailabilityChange(slots: .withoutSlots)))) == .done(.none))
        for server in state.activeServers where !server.isWitness {
            let report = HolderReport(state: .ready, asOf: state.appliedIndex)
            try #require(apply(.lease(server: server.id, session: server.session, .holder(report)), by: .server(server.id)) == .done(.none))
        }
    }

    /// Runs a machine on this server that may run on all servers.
    @discardableResult
    mutating func runFreely(_ name: String, memory: Int, virtualCPUs: Int = 1, on server: ServerID) throws -> VirtualMachineID {
        let machine = try createMachine(name, memory: memory, virtualCPUs: virtualCPUs, preferred: [server])
        try start(machine)
        observe(machine, .running)
        try #require(apply(.changeMachine(machine, MachineChange(preferredServers: []))) == .done(.none))
        return machine
    }

    mutating func keep(_ kind: RuleKind, _ strength: RuleStrength, _ machines: [VirtualMachineID]) throws {
        let name = try #require(RuleName("rule\(state.appliedIndex)"))
        apply(
            .createRule(
                RuleDefinition(name: name, kind: kind, strength: strength, machines: machines.compactMap { state.machines[$0]?.name })))
    }
}
