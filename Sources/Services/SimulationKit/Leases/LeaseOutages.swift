import AgentCore
import Leases
import PoolModel
import PoolStateMachine

/// Prepares a pool for protection, and injects the random faults that leases are made for.
struct LeaseOutages {
    private unowned let pool: PoolSimulation
    /// The outages have random numbers of their own. So a seed keeps its outages when the agent changes.
    private var random: SplitMix64

    init(pool: PoolSimulation) {
        self.pool = pool
        random = SplitMix64(seed: ~pool.settings.seed)
    }

    private var leases: SimulatedLeases { pool.leases }
    private var state: PoolState { pool.checks.reference }

    /// Does what an administrator does for protection: adds the shared repository, and sets the length of the lease.
    func prepare() {
        guard pool.settings.hasHolders, let master = pool.master else { return }
        let addition = RandomCommands.addition(over: pool.settings.storageProtocol, identity: pool.random.identifier())
        pool.submit(addition, to: master)
        pool.submit(change(AvailabilityChange(leaseMilliseconds: pool.settings.leaseMilliseconds)), to: master)
        // A pool of fewer servers never meets the conditions, but others may join it.
        var isReady = waitForProtection(milliseconds: pool.settings.servers < 3 ? 1_000 : 30_000) || pool.settings.servers < 3
        // A random fault can hit the new repository. The administrator then tries again.
        for _ in 0..<5 where !isReady {
            guard let master = pool.master else { break }
            pool.submit(addition, to: master)
            isReady = waitForProtection(milliseconds: 30_000)
        }
        if !isReady, pool.report.violations.isEmpty { pool.violated("The pool does not offer protection.") }
        leases.mutation = pool.settings.leaseMutation
    }

    private func waitForProtection(milliseconds: Int) -> Bool {
        pool.advance(
            until: { _ in state.protection.isAvailable && state.activeServers.allSatisfy { state.protection.obstacle(on: $0) == nil } },
            milliseconds: milliseconds)
    }

    private func change(_ availability: AvailabilityChange) -> PoolCommand {
        .changeSettings(PoolSettingsChange(availability: availability))
    }

    /// Chooses the kind of storage, and begins the outages.
    mutating func begin() {
        guard pool.settings.hasHolders else { return }
        leases.paths.canBar = random.happens(850_000)
        leases.paths.failsAtOnce = random.happens(300_000)
        leases.paths.appealsPassBar = random.happens(800_000)
        // The outages need machines to hit. Clients do not know these names, but rules and migrations still reach the machines.
        for number in 0..<pool.settings.servers {
            let definition = pool.definition("protected\(number)")
            guard let master = pool.master else { break }
            pool.submit(.createMachine(definition), to: master)
            pool.submit(.machine(.named(definition.name), .start), to: master)
        }
        if pool.settings.faults.leases.outageMilliseconds > 0 { scheduleNext() }
    }

    private mutating func scheduleNext() {
        let mean = Int64(pool.settings.faults.leases.outageMilliseconds) * 1_000_000
        leases.later(after: random.nanoseconds(mean / 10...mean * 19 / 10)) { [self] in
            guard !pool.isHealing else { return }
            var next = self
            var this = self
            this.random = SplitMix64(seed: next.random.next())
            next.scheduleNext()
            this.strike()
        }
    }

    /// Most outages are about as long as a lease, or as the wait before FENCED. Mistakes show at these two instants.
    private mutating func drawLength() -> Int64 {
        let timing = LeaseTiming(leaseMilliseconds: state.settings.availability.leaseMilliseconds)
        let lease = timing.lease.wholeNanoseconds
        let wait = timing.wait.wholeNanoseconds
        let second = Int64(1_000_000_000)
        let ranges = [second / 10...lease, lease - second...lease + 2 * second, wait - second...wait + second, wait...2 * wait]
        return random.nanoseconds(ranges[random.below(ranges.count)])
    }

    private mutating func strike() {
        let running = pool.serversInOrder.filter(\.isRunning)
        let busy = running.filter { !state.protectedMachines(on: $0.id).isEmpty }
        let kind = random.below(16)
        let length = drawLength()
        guard let victim = random.choice(random.happens(200_000) || busy.isEmpty ? running : busy) else { return }
        switch kind {
        case 0..<7: cutNetworks(around: victim, milliseconds: Int(length / 1_000_000))
        case 7:
            leases.powerOff(victim.id)
            pool.queue.add(.restart(victim.id), at: pool.now + length)
        case 8: leases.stallDomainZero(of: victim, nanoseconds: length)
        case 9 where random.happens(300_000): leases.holder(of: victim.id)?.give(.stop)
        case 9: leases.holder(of: victim.id)?.kill(for: random.happens(700_000) ? 100_000_000 : length)
        case 10:
            if random.happens(500_000) { leases.haltAgent(of: victim) } else { pool.crash(victim) }
            pool.queue.add(.restart(victim.id), at: pool.now + length)
        case 11: for server in random.happens(500_000) ? [victim] : running { leases.paths.slowUntil[server.id] = pool.now + length }
        case 12: leases.holder(of: victim.id)?.stall(until: pool.now + length)
        default:
            guard let member = random.choice(running.filter { $0.pausedUntil <= pool.now }), let command = command(about: victim.id)
            else { return }
            pool.submit(command, to: member)
        }
    }

    private mutating func cutNetworks(around victim: SimulatedServer, milliseconds: Int) {
        let choices: [SimulatedNetworks] = [.all, .all, .all, .management, .management, .storage, [.management, .guests], .slotReads]
        let everybody = pool.serversInOrder.map(\.id)
        let half = everybody.filter { $0 == victim.id || random.happens(400_000) }
        let groups = [[victim.id], [victim.id], [victim.id], [victim.id], half, everybody]
        pool.report.counts.partitions += 1
        let networks = choices[random.below(choices.count)]
        for server in groups[random.below(groups.count)] {
            // A fault may end later for one server, and for its management network.
            let delay = random.happens(300_000) ? random.below(milliseconds + 1) : 0
            leases.cut(networks, of: [server], milliseconds: milliseconds)
            guard delay > 0 else { continue }
            leases.cut(random.happens(500_000) ? networks : .management, of: [server], milliseconds: milliseconds + delay)
        }
    }

    /// An operator fences a server, or changes the protection of a machine or the use of slots.
    private mutating func command(about server: ServerID) -> PoolCommand? {
        switch random.below(8) {
        case 0..<3: return state.servers[server].map { .server(.numbered(server), .fence($0.session)) }
        case 3..<6:
            let wish = random.choice(ProtectionWish.allCases)
            return random.choice(state.machinesInOrder).map { .changeMachine($0.id, MachineChange(protection: wish)) }
        default: return change(AvailabilityChange(slots: state.settings.availability.slots == nil ? .automatic : .withoutSlots))
        }
    }
}

extension SimulationSettings {
    /// The settings for one run. A run with holders has the greatest drift that leases allow.
    ///
    /// Two of three such runs have fewer faults and requests. A pool that loses its master every few seconds never fences a server.
    var adapted: SimulationSettings {
        if protection == .pairs {
            var own = self
            own.faults = .none
            own.workload.requestMilliseconds = 0
            own.leaseMilliseconds = LeaseProfile.normal.milliseconds
            return own
        }
        guard hasHolders, faults.leases.outageMilliseconds > 0 else { return self }
        var own = self
        own.faults.clockDriftMillionths = LeaseTiming.driftMillionths
        let factor = [1, 4, 12][Int(seed / 2 % 3)]
        let times: [WritableKeyPath<SimulationFaults, Int>] = [
            \.crashMilliseconds, \.powerCutMilliseconds, \.pauseMilliseconds, \.suspensionMilliseconds, \.partitionMilliseconds,
            \.stopMilliseconds, \.transferMilliseconds, \.membershipMilliseconds, \.stalledDiskMilliseconds, \.restoredDiskMilliseconds,
            \.serverLossMilliseconds, \.blackoutMilliseconds,
        ]
        for time in times { own.faults[keyPath: time] *= factor }
        own.faults.crashDuringStorageMillionths /= factor
        own.faults.leases.outageMilliseconds += own.faults.leases.outageMilliseconds * factor / 8
        own.workload.requestMilliseconds *= factor == 1 ? 2 : 2 * factor
        return own
    }
}
