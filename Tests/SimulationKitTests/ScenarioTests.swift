import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@testable import SimulationKit

@Suite("Scenarios written in Swift") struct ScenarioTests {
    @Test("an isolated master acknowledges nothing, and the other servers elect a new one")
    func masterIsCutOff() throws {
        let scene = PoolSimulation.scene(servers: 3)
        try scene.create("vm0")
        let former = try scene.theMaster()
        let id = try scene.machine("vm0").id
        let key = try #require(TagKey("key"))

        let cut = scene.isolate(former)
        let lost = scene.submit(.putTag(id, key: key, value: "in the minority"), to: former)
        scene.expect { scene in scene.serversInOrder.contains { $0.id != former.id && $0.core?.mastershipStatus.isMaster == true } }
        let other = try #require(scene.serversInOrder.first { $0.id != former.id && $0.core?.mastershipStatus.isMaster == true })
        let kept = scene.submit(.putTag(id, key: key, value: "in the majority"), to: other)
        scene.advance(milliseconds: 2_000)

        #expect(scene.isDone(kept))
        #expect(scene.clients.writeAnswers[lost] == nil)
        #expect(former.core?.mastershipStatus.isMaster == false)
        scene.heal(cut)
        scene.expect(within: 20_000) { $0.unsettled == nil }
    }

    @Test("a server that is cut off from the master alone still reads and writes, through a third server", arguments: [3, 5])
    func relaysRequests(servers: Int) throws {
        let scene = PoolSimulation.scene(servers: servers)
        let master = try scene.theMaster()
        let other = try #require(scene.serversInOrder.first { $0.id != master.id })
        try scene.create("vm0")
        let id = try scene.machine("vm0").id
        let key = try #require(TagKey("key"))

        let cut = scene.network.cut([
            NetworkLink(sender: master.id, receiver: other.id), NetworkLink(sender: other.id, receiver: master.id),
        ])
        scene.advance(milliseconds: 4_000)
        let write = scene.submit(.putTag(id, key: key, value: "through a third server"), to: other)
        let read = scene.read(from: other)
        scene.expect { $0.isDone(write) && $0.clients.readAnswers[read] == .ready(age: nil) }

        #expect(scene.state.machines[id]?.tags[key] == "through a third server")
        #expect(try scene.theMaster().id == master.id && scene.state.servers[other.id]?.isReachable == true)
        scene.heal(cut)
        scene.expect(within: 20_000) { $0.unsettled == nil }
    }

    @Test("a power cut ends the placements on its server, and the cause says why")
    func powerCutEndsPlacements() throws {
        let scene = PoolSimulation.scene(servers: 3)
        try scene.run("vm0")
        let id = try scene.machine("vm0").id
        let server = try scene.serverPlaced("vm0")

        scene.cutPower(server)
        scene.expect { $0.state.machines[id]?.status == .unknown }
        #expect(scene.state.machines[id]?.placement?.server == server.id)
        scene.restart(server.id)

        scene.expect { $0.state.machines[id]?.placement == nil }
        #expect(try scene.machine("vm0").status == .poweredOff)
        #expect(try scene.machine("vm0").cause.includes(.wasPoweredOff))
        scene.expect { $0.unsettled == nil }
    }

    @Test("a rebooted server takes a start only after its new session is open, and the start is not lost")
    func startsAfterReboot() throws {
        let scene = PoolSimulation.scene(servers: 3)
        let rebooted = try #require(scene.serversInOrder.first { $0.id != scene.master?.id })
        try scene.create("vm0", on: [rebooted.id.number])
        let id = try scene.machine("vm0").id
        scene.cutPower(rebooted)
        scene.expect { $0.state.servers[rebooted.id]?.isReachable == false }

        // The agent sends messages at once, but its hypervisor needs two seconds more.
        rebooted.hostReadyAt = scene.now + 2_000_000_000
        scene.restart(rebooted.id)
        scene.expect { $0.state.servers[rebooted.id]?.isReachable == true }
        scene.submit(.startMachine(id), to: try scene.theMaster())
        scene.expect { $0.state.machines[id]?.status == .running }

        #expect(scene.state.tasks.values.filter { $0.machine == id }.map(\.state) == [.done])
    }

    @Test("an agent that is killed during a start neither loses the virtual machine nor runs it twice", arguments: 1...8)
    func agentDiesDuringStart(seed: Int) throws {
        let scene = PoolSimulation.scene(servers: 3, seed: UInt64(seed))
        try scene.create("vm0")
        let id = try scene.machine("vm0").id

        scene.submit(.startMachine(id), to: try scene.theMaster())
        scene.expect { $0.state.machines[id]?.placement != nil }
        let server = try scene.serverPlaced("vm0")
        scene.advance(milliseconds: 20 * seed)
        scene.crash(server)
        scene.advance(milliseconds: 100)
        scene.restart(server.id)
        scene.expect(within: 20_000) { $0.unsettled == nil }
        if scene.state.machines[id]?.placement == nil { scene.submit(.startMachine(id), to: try scene.theMaster()) }

        scene.expect(within: 20_000) { $0.state.machines[id]?.status == .running && $0.unsettled == nil }
        #expect(scene.checks.serversRunning(id).count == 1)
    }

    @Test("a guest crash sets the status Error and a cause")
    func guestCrashes() throws {
        let scene = PoolSimulation.scene(servers: 3)
        try scene.run("vm0")
        let id = try scene.machine("vm0").id
        let server = try scene.serverPlaced("vm0")

        scene.endGuest(of: try #require(server.runningDomains.first).domain, on: server, .crash)

        scene.expect { $0.state.machines[id]?.status == .error }
        #expect(try scene.machine("vm0").cause.includes(.guestCrashed))
        // The simulation chooses `on_crash` at random.
        let isKept = try scene.machine("vm0").requirements.endActions.onCrash == .preserve
        #expect(try (scene.machine("vm0").placement != nil) == isKept)
    }

    @Test("virtual machines of an isolated server go from Unknown back to Running, and nothing is started twice")
    func partitionHeals() throws {
        let scene = PoolSimulation.scene(servers: 3)
        let other = try #require(scene.serversInOrder.first { $0.id != scene.master?.id })
        try scene.run("vm0", on: [other.id.number])
        let id = try scene.machine("vm0").id
        let starts = scene.report.counts.starts

        let cut = scene.isolate(other)
        scene.expect { $0.state.machines[id]?.status == .unknown }
        scene.submit(.startMachine(id), to: try scene.theMaster())
        scene.advance(milliseconds: 2_000)
        scene.heal(cut)

        scene.expect { $0.state.machines[id]?.status == .running && $0.unsettled == nil }
        #expect(scene.report.counts.starts == starts)
    }

    @Test("a removed server halts, master or not, and the others keep working", arguments: [2, 3, 5], [true, false])
    func removedServerEnds(servers: Int, isMaster: Bool) throws {
        let scene = PoolSimulation.scene(servers: servers)
        let leaving = try #require(scene.serversInOrder.first { ($0.id == scene.master?.id) == isMaster })
        let staying = try #require(scene.serversInOrder.first { $0.id != leaving.id })

        scene.submit(.removeServer(leaving.id), to: staying)

        scene.expect { _ in leaving.hasHalted }
        scene.expect { $0.unsettled == nil }
        #expect(scene.checks.configuration.members.contains(leaving.id) == false)
        try scene.run("vm0")
    }

    @Test("new servers become voters up to an odd number; a fourth server is a learner")
    func joinersVote() throws {
        let scene = PoolSimulation.scene(servers: 1)

        var voters: [Int] = [scene.checks.configuration.voters.count]
        for _ in 2...6 {
            scene.beginJoin(through: try scene.theMaster())
            let count = scene.state.activeServers.count
            scene.expect { $0.state.activeServers.count == count + 1 }
            scene.expect { $0.unsettled == nil }
            scene.advance(milliseconds: 2_000)
            voters.append(scene.checks.configuration.voters.count)
        }

        #expect(voters == [1, 2, 3, 3, 5, 5])
        #expect(scene.checks.configuration.learners.count == 1)
    }

    @Test("a server that was down while the new master joined learns of it from the others, and catches up")
    func learnsOfNewcomers() throws {
        let scene = PoolSimulation.scene(servers: 3)
        let former = try scene.theMaster()
        let absent = try #require(scene.serversInOrder.last { $0.id != former.id })
        let newcomers = [ServerID(4), ServerID(5)]

        scene.crash(absent)
        for newcomer in newcomers {
            scene.beginJoin(through: former)
            scene.expect { $0.state.servers[newcomer]?.isSessionOpen == true }
        }
        scene.expect { Set($0.checks.configuration.voters).isSuperset(of: newcomers) }
        scene.step(former, .transferMastership(target: newcomers[1]))
        scene.expect { $0.master?.id == newcomers[1] }
        scene.restart(absent.id)

        scene.expect { $0.unsettled == nil }
    }

    @Test("a learner that was down while the new master joined asks for the member list, and catches up")
    func learnerAsksForNewcomers() throws {
        let scene = PoolSimulation.scene(servers: 4)
        let former = try scene.theMaster()
        let voters = scene.checks.configuration.voters
        let absent = try #require(scene.serversInOrder.first { !voters.contains($0.id) })
        let leaving = try #require(voters.first { $0 != former.id })
        let newcomer = ServerID(5)

        scene.crash(absent)
        scene.beginJoin(through: former)
        scene.expect { $0.state.servers[newcomer]?.isSessionOpen == true }
        scene.submit(.removeServer(leaving), to: former)
        scene.expect { $0.checks.configuration.voters.contains(newcomer) }
        scene.step(former, .transferMastership(target: newcomer))
        scene.expect { $0.master?.id == newcomer }
        scene.restart(absent.id)

        scene.expect { $0.unsettled == nil }
    }

    @Test("a pool and its machines recover after all servers lost power, even if agent.json lists no members", arguments: [2, 3, 5])
    func wholePoolLosesPower(servers: Int) throws {
        let scene = PoolSimulation.scene(servers: servers)
        try scene.run("vm0")
        let id = try scene.machine("vm0").id

        for server in scene.serversInOrder { scene.cutPower(server) }
        scene.advance(milliseconds: 1_000)
        for server in scene.serversInOrder { scene.restart(server.id) }

        scene.expect(within: 20_000) { $0.unsettled == nil }
        #expect(scene.state.machines[id]?.status == .running && scene.checks.serversRunning(id).count == 1)
        try scene.run("vm1")
    }

    @Test("the checks find a machine that the pool has forgotten after a power cut")
    func findsForgottenMachine() throws {
        let scene = PoolSimulation.scene(servers: 3)
        try scene.create("vm0")
        scene.expect { $0.unsettled == nil }

        scene.checks.interrupted.insert(try scene.machine("vm0").id)

        #expect(scene.unsettled?.contains("the pool does not start it again") == true)
    }

    @Test("an orderly stop transfers mastership and leaves the domains running")
    func masterStops() throws {
        let scene = PoolSimulation.scene(servers: 3)
        let former = try scene.theMaster()
        try scene.run("vm0", on: [former.id.number])
        let id = try scene.machine("vm0").id

        scene.stop(former)
        scene.expect { _ in former.core == nil }

        #expect(scene.checks.serversRunning(id) == [former.id])
        #expect(scene.state.servers[former.id]?.isSessionOpen == false)
        #expect(try scene.theMaster().id != former.id)
        scene.restart(former.id)
        scene.expect { $0.unsettled == nil && $0.state.machines[id]?.status == .running }
        #expect(scene.report.counts.starts == 1)
    }
}
