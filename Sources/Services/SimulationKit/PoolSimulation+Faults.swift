import AgentCore
import PoolModel
import PoolStateMachine

extension PoolSimulation {
    func scheduleWork() {
        queue.add(.clientRequest, at: now)
        for kind in FaultKind.allCases { scheduleFault(kind) }
        var outages = LeaseOutages(pool: self)
        outages.begin()
        if settings.storageProtocol?.repositoryKind.needsLock == true { locks.play() }
        if settings.workload.movesDisks {
            mirrors.begin()
            MovingClients(self).request()
        }
    }

    private func scheduleFault(_ kind: FaultKind) {
        let mean = Int64(kind.meanMilliseconds(settings.faults)) * 1_000_000
        guard mean > 0, !isHealing else { return }
        queue.add(.fault(kind), at: now + random.nanoseconds(mean / 10...mean * 19 / 10))
    }

    func fault(_ kind: FaultKind) {
        guard !isHealing else { return }
        scheduleFault(kind)
        let alive = serversInOrder.filter { $0.isRunning }
        guard let victim = random.choice(alive) else { return }
        // The only fault that can hit a suspended server is a power cut.
        guard victim.suspendedUntil <= now || kind == .powerCut else { return }
        switch kind {
        case .crash:
            crash(victim)
            scheduleRestartOfAgent(victim)
        case .powerCut:
            // Every second power cut hits a server with several pending writes, if there is one.
            let isAimed = report.counts.powerCuts % 2 == 1
            let victim = isAimed ? alive.first { $0.disk.pending.count > 1 } ?? victim : victim
            cutPower(victim)
            scheduleRestart(of: victim, within: 500_000_000...6_000_000_000)
            guard random.happens(settings.faults.declarationMillionths) else { return }
            // The pool notices the loss after 3 s, and refuses the declaration before that.
            queue.add(.declareDead(victim.id), at: now + random.nanoseconds(3_200_000_000...4_500_000_000))
        case .pause:
            report.counts.pauses += 1
            victim.pausedUntil = now + random.nanoseconds(50_000_000...2_500_000_000)
        case .suspension: suspend(victim, nanoseconds: random.nanoseconds(50_000_000...5_000_000_000))
        case .clockStep:
            report.counts.clockSteps += 1
            victim.clock.wallOffset = random.nanoseconds(-30_000_000_000...30_000_000_000)
        case .partition: partition()
        case .stop: if !victim.isStopping { report.counts.gracefulStops % 3 == 2 ? shutDown(victim) : stop(victim) }
        case .transfer: step(victim, .transferMastership(target: nil))
        case .membership: changeMembership(through: victim)
        case .guestEnd: endSomeGuest()
        case .slowDisk:
            report.counts.slowDisks += 1
            victim.diskSlowUntil = now + random.nanoseconds(200_000_000...3_000_000_000)
        case .stalledDisk:
            report.counts.stalledDisks += 1
            victim.diskStalledUntil = now + random.nanoseconds(100_000_000...5_000_000_000)
        case .restoredDisk: copyOrRestoreDisks()
        case .serverLoss: loseServer(victim)
        case .blackout: cutAllPower(of: alive)
        case .foreignDomain: startForeignDomain(on: victim)
        }
    }

    /// Cuts the power of all servers at once. They boot again one by one.
    private func cutAllPower(of running: [SimulatedServer]) {
        report.counts.blackouts += 1
        for server in serversInOrder where !server.isLost { cutPower(server) }
        for server in running { scheduleRestart(of: server, within: 500_000_000...6_000_000_000) }
    }

    /// Suspends the whole server for a while, like a suspended virtual machine or a host under a debugger.
    func suspend(_ server: SimulatedServer, nanoseconds: Int64) {
        report.counts.suspensions += 1
        // A server whose watchdog stops with it is outside the promise of leases.
        guard !settings.hasHolders else { return leases.stallDomainZero(of: server, nanoseconds: nanoseconds) }
        server.suspendedUntil = now + nanoseconds
        server.pausedUntil = max(server.pausedUntil, server.suspendedUntil)
        server.clock.stop(at: now, until: server.suspendedUntil)
    }

    private func scheduleRestart(of server: SimulatedServer, within range: ClosedRange<Int64>) {
        queue.add(.restart(server.id), at: now + random.nanoseconds(range))
    }

    /// Restarts the agent, as a supervisor does. Half of the restarts happen almost immediately.
    private func scheduleRestartOfAgent(_ server: SimulatedServer) {
        let isSoon = random.happens(500_000)
        scheduleRestart(of: server, within: isSoon ? 5_000_000...50_000_000 : 50_000_000...2_000_000_000)
    }

    func crash(_ id: ServerID, run: Int) {
        guard !isHealing, let server = servers[id], server.run == run, server.isRunning, server.suspendedUntil <= now else { return }
        crash(server)
        scheduleRestartOfAgent(server)
    }

    func stop(_ server: SimulatedServer) {
        server.isStopping = true
        step(server, .stop)
    }

    /// Shuts a server down in order. It boots again soon after its agent has stopped.
    func shutDown(_ server: SimulatedServer) {
        (server.isStopping, server.isGoingDown) = (true, true)
        queueInput(.power(.serverGoesDown), for: server, after: 1_000_000)
    }

    func reboot(_ server: SimulatedServer) {
        if let sentence = checks.reboots.carriedOut(by: server.id) { violated(sentence) }
        shutDown(server)
    }

    // MARK: Partitions

    /// Splits the servers into two random groups. Every third partition blocks only one direction.
    private func partition() {
        report.counts.partitions += 1
        let ids = serversInOrder.map(\.id)
        let side = Set(ids.filter { _ in random.happens(400_000) })
        let isOneWay = random.happens(333_333)
        var links: Set<NetworkLink> = []
        for one in side {
            for other in ids where !side.contains(other) {
                links.insert(NetworkLink(sender: one, receiver: other))
                if !isOneWay { links.insert(NetworkLink(sender: other, receiver: one)) }
            }
        }
        let cut = network.cut(links)
        queue.add(.healed(cut), at: now + random.nanoseconds(100_000_000...5_000_000_000))
    }

    func heal(_ cut: Int) {
        network.heal(cut)
        connectEveryone()
    }

    func connectEveryone() {
        let ids = serversInOrder.map(\.id)
        for (position, one) in ids.enumerated() {
            for other in ids[(position + 1)...] { connect(one, other, after: random.nanoseconds(1_000_000...100_000_000)) }
        }
    }

    // MARK: Members and guests

    private func changeMembership(through member: SimulatedServer) {
        let active = checks.reference.activeServers.map(\.id)
        if active.count < settings.servers + 2, random.happens(active.count > settings.servers ? 300_000 : 700_000) {
            beginJoin(through: member)
        } else if active.count > max(1, settings.servers - 1), let leaving = random.choice(active) {
            report.counts.membershipChanges += 1
            submit(.removeServer(leaving), to: member)
        }
    }

    private func endSomeGuest() {
        let running = serversInOrder.filter { $0.suspendedUntil <= now }.flatMap { server in
            server.runningDomains.map { (server, $0.domain) }
        }
        guard let (server, domain) = random.choice(running) else { return }
        let failure: DomainEnd = domain.isMultiple(of: 2) ? .watchdog : .crash
        endGuest(of: domain, on: server, random.choice([DomainEnd.powerOff, failure, .reboot]) ?? .powerOff)
    }
}
