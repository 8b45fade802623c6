import AgentCore
import Leases
import PoolModel
import PoolStateMachine
import Testing

@testable import SimulationKit

/// One test for each row of the table in docs/explanation/fencing-tests.md, in its order.
@Suite("The effect of each failure on protected machines") struct FailureTableTests {
    @Test("the machines of a server without power start elsewhere in time", arguments: [LeaseProfile.normal, .fast], [false, true])
    func powerCut(profile: LeaseProfile, isMaster: Bool) throws {
        var times: [Int64] = []
        for seed in UInt64(1)...4 {
            let scene = try ProtectedScene(profile, seed: seed)
            let server = try scene.server(isMaster: isMaster)
            let machine = try scene.machine(on: server)

            scene.leases.powerOff(server.id)
            scene.pool.advance(milliseconds: profile.milliseconds + 7_000)

            times.append(try scene.time(of: .started(machine)))
            #expect(scene.events.allSatisfy { $0.server == server.id || $0.kind == .started(machine) }, "\(scene.events)")
            #expect(scene.pool.report.violations == [])
        }
        #expect(times.allSatisfy { $0 <= (profile == .fast ? 8_000 : 15_000) }, "\(times)")
    }

    @Test(
        "nothing happens if the management network or the storage fails for everybody",
        arguments: [SimulatedNetworks.management.union(.guests), .storage], [1, 10])
    func oneWayFailsForEverybody(networks: SimulatedNetworks, minutes: Int) throws {
        let scene = try ProtectedScene()

        scene.leases.cut(networks, of: scene.everybody, milliseconds: minutes * 60_000)
        scene.pool.advance(milliseconds: minutes * 60_000 + 30_000)

        scene.expectAllRunning()
        #expect(scene.events == [])
    }

    @Test(
        "if all networks fail for everybody, the machines are frozen and go on afterwards",
        arguments: [(1, LeaseProfile.normal), (1, .fast), (10, .normal)])
    func everythingFailsForEverybody(minutes: Int, profile: LeaseProfile) throws {
        let scene = try ProtectedScene(profile)

        scene.leases.cut(.all, of: scene.everybody, milliseconds: minutes * 60_000)
        scene.pool.advance(milliseconds: minutes * 60_000)
        let running = scene.pool.checks.runningMachines
        scene.pool.advance(milliseconds: 3_000)
        let thawed = scene.pool.checks.runningMachines
        scene.pool.advance(milliseconds: 30_000)

        scene.expectAllRunning()
        #expect(running == [] && thawed.count == 3)
        #expect(try scene.time(of: .frozen) <= profile.milliseconds + 10)
        #expect(!scene.hasLosses, "\(scene.events)")
    }

    @Test("no domain is lost if the ports of a switch return one after the other")
    func portsReturnOneByOne() throws {
        let scene = try ProtectedScene(servers: 5)

        for (position, server) in scene.everybody.enumerated() {
            scene.leases.cut(.all, of: [server], milliseconds: 60_000 + position * 3_000)
        }
        scene.pool.advance(milliseconds: 90_000)

        scene.expectAllRunning()
        #expect(!scene.hasLosses, "\(scene.events)")
    }

    @Test("nothing happens if one server or half of them lose the management network", arguments: [1, 2], [false, true])
    func managementFailsForSome(count: Int, withMaster: Bool) throws {
        let scene = try ProtectedScene(servers: 4)
        let first = try scene.server(isMaster: withMaster).id
        let master = try scene.pool.theMaster().id
        let cut = [first] + scene.everybody.filter { $0 != first && $0 != master }.prefix(count - 1)

        scene.leases.cut(.management, of: cut, milliseconds: 60_000)
        scene.pool.advance(milliseconds: 59_000)
        let renewal = scene.pool.state.servers[first]?.lease.renewal
        scene.pool.advance(milliseconds: 5_000)

        scene.expectAllRunning()
        #expect(scene.events == [])
        // The alert follows from this fact. Half of the servers may leave no majority to record it.
        if count == 1 { #expect(renewal == .storage) }
    }

    @Test("a server without the management network and the guests' network gives its machines up after 30 s", arguments: [false, true])
    func networksFailForOne(isMaster: Bool) throws {
        let scene = try ProtectedScene()
        let server = try scene.server(isMaster: isMaster)
        let machine = try scene.machine(on: server)

        scene.leases.cut([.management, .guests], of: [server.id], milliseconds: 45_000)
        scene.pool.advance(milliseconds: 45_000)

        #expect(try scene.time(of: .paused(machine)) >= 30_000)
        #expect(try scene.time(of: .fenced(.networkLost)) <= scene.time(of: .started(machine)))
        #expect(try scene.time(of: .started(machine)) <= 37_000)
        scene.expectAllRunning()
    }

    @Test("a server without network and storage freezes its machines after 10 s, and they start elsewhere", arguments: [false, true])
    func everythingFailsForOne(isMaster: Bool) throws {
        let scene = try ProtectedScene()
        let server = try scene.server(isMaster: isMaster)
        let machine = try scene.machine(on: server)

        scene.leases.cut(.all, of: [server.id], milliseconds: 25_000)
        scene.pool.advance(milliseconds: 25_000)

        #expect(try (8_900...10_010).contains(scene.time(of: .frozen)))
        #expect(try scene.time(of: .started(machine)) <= 15_000)
        scene.expectAllRunning()
        // The server had a write that the storage did not take, so only a reset lets it return.
        #expect(try scene.time(of: .reset) >= 25_000)
    }

    @Test("a server that returns before FENCED thaws its machines")
    func returnsInTime() throws {
        let scene = try ProtectedScene()
        let server = try scene.server(isMaster: false)
        let machine = try scene.machine(on: server)

        scene.leases.cut(.all, of: [server.id], milliseconds: 12_000)
        scene.pool.advance(milliseconds: 30_000)

        #expect(scene.events.map(\.kind) == [.paused(machine), .frozen, .started(machine), .thawed])
        scene.expectAllRunning()
    }

    enum AgentFault: CaseIterable { case crash, stop, fullDisk }

    @Test("nothing happens if an agent ends, is upgraded, or has a full disk", arguments: AgentFault.allCases, [false, true])
    func agentIsAway(fault: AgentFault, hasSlots: Bool) throws {
        // Without slots only the agent renews the lease, so a crashed one must be back in time.
        let seconds = fault == .crash && !hasSlots ? 5 : 40
        let scene = try ProtectedScene()
        if !hasSlots {
            scene.pool.submit(
                .changeSettings(PoolSettingsChange(availability: AvailabilityChange(slots: .withoutSlots))), to: try scene.pool.theMaster())
            scene.pool.advance(milliseconds: 3_000)
            scene.expectAllRunning()
        }
        let server = try scene.server(isMaster: true)

        switch fault {
        case .crash: scene.pool.crash(server)
        case .stop: scene.pool.stop(server)
        case .fullDisk: scene.leases.haltAgent(of: server)
        }
        scene.pool.expect { _ in !server.isRunning }
        server.hasHalted = true
        scene.leases.holder(of: server.id)?.give(.stop)
        scene.pool.advance(milliseconds: seconds * 1_000)
        server.hasHalted = false
        scene.pool.restart(server.id)

        scene.expectAllRunning()
        #expect(scene.events == [])
    }

    @Test("a stall of Domain-0 does nothing for 10 s, and then the watchdog resets the server", arguments: [8_500, 9_900, 60_000])
    func domainZeroStalls(milliseconds: Int64) throws {
        let scene = try ProtectedScene()
        let server = try scene.server(isMaster: false)
        let machine = try scene.machine(on: server)

        scene.leases.stallDomainZero(of: server, nanoseconds: milliseconds * 1_000_000)
        scene.pool.advance(milliseconds: 20_000)

        scene.expectAllRunning()
        switch milliseconds {
        case ..<9_000: #expect(scene.events == [])
        case ..<10_000: #expect(!scene.hasLosses, "\(scene.events)")
        default:
            #expect(try (10_000...12_500).contains(scene.time(of: .reset)))
            #expect(try scene.time(of: .started(machine)) <= 20_000)
        }
    }

    @Test("after a power cut of the whole site, all machines start again in their order")
    func sitePowerCut() throws {
        let scene = try ProtectedScene()
        let machines = Array(scene.pool.state.machinesInOrder.map(\.id).reversed())
        for (order, machine) in machines.enumerated() {
            scene.pool.submit(
                .changeMachine(machine, MachineChange(autostart: AutostartChange(order: order))), to: try scene.pool.theMaster())
        }
        scene.pool.advance(milliseconds: 500)

        for server in scene.everybody { scene.leases.powerOff(server) }
        scene.pool.advance(milliseconds: 60_000)
        scene.mark()
        for server in scene.everybody { scene.pool.restart(server) }
        scene.pool.advance(milliseconds: 15_000)

        scene.expectAllRunning()
        #expect(scene.events.map(\.kind) == machines.map { .started($0) })
    }

    // MARK: Further rules

    @Test(
        "a master that cannot read the slots fences through another server, and nobody fences if no server can", arguments: [false, true])
    func unreadableSlots(forEverybody: Bool) throws {
        let scene = try ProtectedScene()
        let server = try scene.server(isMaster: false)
        let machine = try scene.machine(on: server)

        scene.leases.cut(.slotReads, of: forEverybody ? scene.everybody : [try scene.pool.theMaster().id], milliseconds: 40_000)
        scene.leases.powerOff(server.id)
        scene.pool.advance(milliseconds: forEverybody ? 120_000 : 20_000)

        // After a fault of all servers, each one gets a minute more.
        #expect(try (forEverybody ? 113_000...116_000 : 13_000...16_000).contains(scene.time(of: .started(machine))))
        #expect(scene.pool.report.violations == [])
    }

    @Test("with 64 servers, an election, its first commit and the answers to all take less than half of the shortest lease")
    func electionAtScale() throws {
        let scene = try ProtectedScene(.fast)
        let pool = scene.pool
        for _ in 3..<PoolLimits.servers { pool.beginJoin(through: try pool.theMaster()) }
        pool.expect(within: 60_000) { $0.state.activeServers.count { $0.lease.holder.state == .ready } == PoolLimits.servers }
        pool.advance(milliseconds: 1_000)
        let master = try pool.theMaster()
        let (others, began) = (scene.everybody.filter { $0 != master.id }, pool.now)

        scene.leases.powerOff(master.id)
        // The answers of the old master that are on their way do not count.
        let unanswered = { others.filter { scene.leases.holder(of: $0)?.answeredAt ?? 0 <= began + 20_000_000 } }
        pool.expect(within: 1_500) { _ in unanswered().isEmpty }

        #expect(unanswered() == [])
        #expect(pool.now - began < Int64(LeaseProfile.fast.milliseconds) * 1_000_000 / 2)
    }
}
