import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@testable import SimulationKit

/// The new program of these tests has the next format. The tests pretend that only this format can rename a server.
@Suite("A pool whose agents support different data formats")
struct FormatTests {
    private static let old = PoolCommand.newestFormat
    private static let new = old + 1

    private static func isNew(_ command: PoolCommand) -> Bool { if case .server(_, .rename) = command { true } else { false } }

    /// Ends an agent, and starts a program with another newest format.
    private static func install(_ format: Int, on server: SimulatedServer, in scene: PoolSimulation) {
        scene.crash(server)
        server.coder = SimulatedCoding(newestFormat: format, isNew: { Self.isNew($0) })
        server.hasHalted = false
        scene.restart(server.id)
    }

    private static func upgraded(servers: Int) -> PoolSimulation {
        let scene = PoolSimulation.scene(servers: servers, format: old)
        for server in scene.serversInOrder { install(new, on: server, in: scene) }
        scene.expect { $0.state.formatVersion == new && $0.unsettled == nil }
        return scene
    }

    /// Advances time until an agent has halted. The simulation counts that as a violation, and the violation is removed.
    private static func halt(of server: SimulatedServer, in scene: PoolSimulation) -> Bool {
        _ = scene.advance(until: { _ in server.hasHalted }, milliseconds: 10_000)
        defer { scene.report.violations = [] }
        return server.hasHalted && scene.report.violations.count == 1
    }

    @Test("under load, a new command is refused until the last agent supports it, and no write is lost", arguments: [UInt64(1), 2])
    func upgradesUnderLoad(seed: UInt64) throws {
        let scene = PoolSimulation.scene(servers: 3, seed: seed, format: Self.old)
        try scene.run("web")
        let machine = try scene.machine("web").id
        var writes: [(client: ClientRequestID, key: TagKey)] = []
        // Each server receives a write every 50 ms, also during restarts and elections.
        func load(until isReached: () -> Bool) throws {
            for round in 0..<400 where round < 10 || !isReached() {
                for server in scene.serversInOrder {
                    let key = try #require(TagKey("k\(writes.count)"))
                    writes.append((scene.submit(.putTag(machine, key: key, value: key.text), to: server), key))
                }
                scene.advance(milliseconds: 50)
            }
            try #require(isReached())
        }
        func rename(through server: SimulatedServer) throws -> CommandOutcome? {
            let name = try #require(ServerName("new\(server.id.number)"))
            let client = scene.submit(.server(.numbered(server.id), .rename(name)), to: server)
            try load { scene.clients.writeAnswers[client] != nil }
            return if case .outcome(let outcome, _) = scene.clients.writeAnswers[client] { outcome } else { nil }
        }
        // In one run the master is the first server with the new program, and in the other run it is the last one.
        let master = try scene.theMaster()
        let others = scene.serversInOrder.filter { $0.id != master.id }
        let order = seed == 1 ? [master] + others : others + [master]

        for server in order.dropLast() {
            Self.install(Self.new, on: server, in: scene)
            try load { scene.state.servers[server.id]?.formatVersion == Self.new }

            #expect(try rename(through: server) == scene.state.refusal(ofFormat: Self.new).map { .refused($0) })
            #expect(scene.state.formatVersion == Self.old)
        }
        let early = scene.checks.committed.count {
            if case .command(let entry) = $0.content { Self.isNew(entry.command) } else { false }
        }
        Self.install(Self.new, on: order[2], in: scene)
        try load { order.allSatisfy { $0.core?.state.formatVersion == Self.new } }
        let outcomes = try order.map(rename)
        scene.expect { $0.unsettled == nil }
        scene.inspector.checkEverything()

        #expect(early == 0)
        #expect(outcomes == order.map { .done(.server($0.id)) })
        let acknowledged = writes.filter { scene.isDone($0.client) }
        #expect(acknowledged.count > 200 && scene.report.counts.comparedDigests > 0 && scene.report.violations == [])
        for server in order {
            let seen = try #require(server.core?.state.machines[machine])
            #expect(server.core?.state.activeServers.map(\.name.text) == ["new1", "new2", "new3"])
            #expect(seen.status == .running && acknowledged.allSatisfy { seen.tags[$0.key] == $0.key.text })
        }
    }

    @Test("an agent that is downgraded after the format rose ends, and returns with the new program")
    func endsDowngradedAgent() throws {
        let scene = Self.upgraded(servers: 3)
        let server = try #require(scene.serversInOrder.first { $0.id != scene.master?.id })
        let session = scene.state.servers[server.id]?.session

        Self.install(Self.old, on: server, in: scene)

        #expect(Self.halt(of: server, in: scene))
        try scene.create("web")
        #expect(scene.state.servers[server.id]?.session == session && scene.state.formatVersion == Self.new)
        Self.install(Self.new, on: server, in: scene)
        scene.expect { $0.unsettled == nil }
    }

    @Test("an older agent that joins after the format rose ends, and gets no vote before it has the new program")
    func endsOldJoiner() throws {
        let scene = Self.upgraded(servers: 1)

        scene.beginJoin(through: try scene.theMaster())
        scene.expect { $0.servers.count == 2 }
        let joiner = try #require(scene.servers[ServerID(2)])

        #expect(Self.halt(of: joiner, in: scene))
        try scene.create("web")
        #expect(try scene.theMaster().core?.raft.configuration.allVoters == [ServerID(1)])
        Self.install(Self.new, on: joiner, in: scene)
        scene.expect { $0.unsettled == nil && $0.master?.core?.raft.committedConfiguration.voters.count == 2 }
    }
}
