import AgentCore
import PoolModel
import PoolStateMachine
import Testing

@Suite("Machines that cannot leave a server on which a repository hangs")
struct HangingStorageTests {
    enum Obstacle: CaseIterable {
        case pinnedByUser
        /// It hangs itself.
        case pinnedOnRepository
        case pinnedByAdministrator
    }

    private func startPinnedMachineOfUser(on server: LeaseServer, in scene: LeaseScene) throws {
        try scene.submit(.createAccount(AccountDefinition(name: "sara", role: .user, token: try AgentScene.digest(77))))
        let account = try #require(try scene.state().accounts.values.first { $0.name == "sara" })
        let sara = Principal.operator(name: account.name, account: account.id, token: nil)
        let name = try #require(VirtualMachineName("till"))
        let definition = MachineDefinition(
            name: name, uuid: UniqueIdentifier(high: 5, low: 500), configuration: "",
            requirements: MachineRequirements(domainType: .pv, memory: Mebibytes(512), virtualCPUs: 1, disks: []),
            preferredServers: [.numbered(server.id)], hostSettings: [])
        try scene.submit(.createMachine(definition), by: sara)
        try scene.submit(.machine(.named(name), .start), by: sara)
        try scene.elapse { try $0.state().machine(named: name)?.status == .running }
    }

    @Test("only an operator's machine that works prevents the rescue for good", arguments: Obstacle.allCases)
    func rescues(despite obstacle: Obstacle) throws {
        let scene = try LeaseScene()
        let server = scene.followers()[0]
        try scene.start(on: server)
        if obstacle == .pinnedByUser {
            try startPinnedMachineOfUser(on: server, in: scene)
        } else {
            let pinned = try scene.start(on: server, hasDisk: obstacle == .pinnedOnRepository)
            try scene.submit(.changeMachine(pinned, MachineChange(preferredServers: [.numbered(server.id)])))
        }
        var facts = LeaseScene.facts
        facts.failedChecks = FailedChecks.none.adding(silent: facts.repositories.map(\.identity))

        scene.step(.factsRead(facts), on: server)
        scene.elapse(.seconds(179))
        #expect(scene.fences.isEmpty)
        scene.elapse(.seconds(7))

        #expect(scene.fences.mapValues(\.cause) == (obstacle == .pinnedByAdministrator ? [:] : [server.id: .storageLost]))
    }
}
