import PoolModel
import PoolStateMachine
import Testing

@testable import AgentCore

@Suite("After FENCED the master starts the freed machines at once, in their order")
struct FailoverScheduleTests {
    /// A pool of two servers whose machines wait for their start. The numbers of the machines begin with 1.
    private static func state(_ machines: [(order: Int, memory: Int)], _ wait: AwaitedStart) throws -> PoolState {
        var parts = try ReconciliationTests.serving().core.state.parts
        let first = try #require(parts.servers.first)
        var second = Server(
            id: ServerID(2),
            NewServer(
                name: try #require(ServerName("second")), peerAddress: "b:1", apiAddress: "b:2", roles: .all, key: try AgentScene.digest(9),
                storage: UniqueIdentifier(high: 9, low: 9)))
        second.session = first.session
        second.isSessionOpen = true
        second.facts = first.facts
        parts.servers = [first, second]
        parts.nextServer = 3
        parts.nextMachine = UInt64(machines.count + 1)
        for (number, machine) in zip(UInt64(1)..., machines) {
            let definition = MachineDefinition(
                name: try #require(VirtualMachineName("vm\(number)")), uuid: UniqueIdentifier(high: 6, low: number), configuration: "",
                requirements: MachineRequirements(domainType: .pv, memory: Mebibytes(machine.memory), virtualCPUs: 1), preferredServers: [],
                autostart: AutostartSettings().changed(by: AutostartChange(order: machine.order)))
            var waiting = VirtualMachine(id: VirtualMachineID(number), definition, preferredServers: [])
            (waiting.awaitedStart, waiting.lastServer) = (wait, first.id)
            parts.machines.append(waiting)
        }
        return try PoolState(restoring: parts)
    }

    private static func failover(failedOn servers: [UInt64] = []) -> AwaitedStart {
        var wait = AwaitedStart(failures: servers.map { FailedStart(server: ServerID($0), cause: .foreign("no")) })
        wait.isFailover = true
        return wait
    }

    /// The first starts of a master that misses a server.
    private static func proposals(_ state: PoolState) -> [UInt64] {
        var schedule = StartSchedule()
        let now = MonotonicInstant.zero + .seconds(1_000)
        schedule.follow(state, at: now, StartLimits())
        schedule.plan(state, isMaster: true, isComplete: false, at: now, StartLimits())
        return schedule.proposals.map(\.machine.number)
    }

    @Test("neither a missing server nor a machine without room holds them up; a server starts two, the largest first")
    func startsAtOnce() throws {
        let machines = [(1, 900_000), (2, 100), (2, 200), (2, 300), (2, 400), (2, 500), (3, 100)]

        // The first server is the fenced one. It is back, but gets none of its machines.
        #expect(Self.proposals(try Self.state(machines, Self.failover())) == [6, 5])
        #expect(Self.proposals(try Self.state(machines, AwaitedStart())).isEmpty)
    }

    @Test("each look continues after the last one, so it finds the one machine among 300 that can start")
    func takesTurns() throws {
        let state = try Self.state((1...300).map { (order: 0, memory: $0 == 290 ? 100 : 900_000) }, AwaitedStart())
        var schedule = StartSchedule()
        schedule.follow(state, at: .zero, StartLimits())

        let looks = (1...4).map { _ in
            schedule.reconsider()
            schedule.plan(state, isMaster: true, isComplete: true, at: .zero, StartLimits())
            return schedule.proposals.map(\.machine.number)
        }

        #expect(looks == [[], [], [290], []])
    }

    @Test("the pause doubles up to its limit", arguments: [(0, 1), (3, 8), (16, 120)])
    func pauses(doublings: Int, seconds: Int) throws {
        var wait = Self.failover(failedOn: [1, 2])
        wait.doublings = doublings
        let state = try Self.state([(5, 100)], wait)
        var schedule = StartSchedule()
        schedule.follow(state, at: .zero, StartLimits())

        for passed in [0, seconds - 1, seconds] {
            schedule.plan(state, isMaster: true, isComplete: true, at: MonotonicInstant.zero + .seconds(passed), StartLimits())
            #expect(schedule.proposals.isEmpty == (passed < seconds))
        }
    }

    @Test("a failed start goes to the next server at once, and pauses before a server is tried again")
    func triesNextServer() throws {
        #expect(Self.proposals(try Self.state([(5, 100)], Self.failover(failedOn: [1]))) == [1])
        #expect(Self.proposals(try Self.state([(5, 100)], Self.failover(failedOn: [1, 2]))).isEmpty)
    }
}
