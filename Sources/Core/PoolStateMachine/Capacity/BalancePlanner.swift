import MachineLifecycle
import Placement
package import PoolModel

/// Chooses migrations from the servers with the highest load to those with a low one.
///
/// Each move lowers the higher load of its two servers. So a plan never undoes a former one while the loads stay the same.
struct BalancePlanner {
    private struct Option {
        let guest: Int
        let target: Int
        let gap: Int
        let gain: Int
    }

    /// The gain that is worth a migration, in thousandths.
    private static let leastGain = 10

    private let state: PoolState
    private var forecast: RestartForecast
    private var room: FailureRoom
    /// The CPU time that each guest uses, and that all guests of each server use, in thousandths of a CPU.
    private let use: [Int]
    private var serverUse: [Int]
    private var movable: [Int]
    /// The servers to which the pool would migrate each guest now. It is filled when a guest is needed.
    private var targets: [Int: Set<ServerID>] = [:]
    /// The number of moves whose effect on the room for one failure may still be computed. Each one plays all failures.
    private var roomChecks = 25

    /// - Parameter measured: the CPU time of the machines, in thousandths of a CPU. A machine without a value counts with its reservation.
    init(_ state: PoolState, measured: [VirtualMachineID: Int], at now: PoolTime) {
        self.state = state
        let forecast = RestartForecast(state)
        self.forecast = forecast
        room = forecast.room()
        use = forecast.guests.map { guest in
            let whole = guest.demand.virtualCPUs * 1_000
            return measured[guest.stored.machine.id].map { min(max(0, $0), whole) } ?? whole / state.settings.overcommitRatio
        }
        serverUse = Array(repeating: 0, count: forecast.trial.candidates.count)
        for (guest, used) in zip(forecast.guests, use) { serverUse[guest.place] += used }
        movable = forecast.guests.indices.filter { index in
            let machine = forecast.guests[index].stored.machine
            return machine.status == .running && !machine.isBusy && machine.leftovers.isEmpty && !machine.isLeftAlone(at: now)
                && MigrationPause(ofLarge: machine) == nil && forecast.trial.isOpen(forecast.guests[index].place)
        }
    }

    mutating func plan() -> BalancePlan {
        let open = serverUse.indices.filter(forecast.trial.isOpen)
        let before = open.map { load(of: $0) }
        var moves: [BalancePlan.Move] = []
        while moves.count < BalancePlan.mostMoves, let move = nextMove(among: open) { moves.append(move) }
        let servers = zip(open, before).map {
            BalancePlan.ServerLoad(name: forecast.trial.candidates[$0].name, before: $1, after: load(of: $0))
        }
        return BalancePlan(servers: servers.sorted { $0.name < $1.name }, moves: moves)
    }

    /// - Parameters:
    ///   - guest: a machine that comes (`sign` 1) or goes (-1).
    private func load(of place: Int, with guest: Int? = nil, _ sign: Int = 0) -> BalancePlan.Load {
        let (used, memory) = guest.map { (use[$0], forecast.trial.memory(for: forecast.guests[$0].demand, on: place)) } ?? (0, 0)
        return BalancePlan.Load(
            processors: (serverUse[place] + sign * used) / max(1, forecast.trial.candidates[place].facts?.processors ?? 0),
            memory: (forecast.trial.usedMemory(on: place) + sign * memory) * 1_000
                / max(1, forecast.trial.candidates[place].facts?.capacity.count ?? 0))
    }

    private mutating func nextMove(among open: [Int]) -> BalancePlan.Move? {
        let levels = serverUse.indices.map { load(of: $0).level }
        for source in open.sorted(by: { (-levels[$0], $0) < (-levels[$1], $1) }) {
            for option in options(from: source, to: open, levels) where roomChecks > 0 {
                if let move = take(option) { return move }
            }
        }
        return nil
    }

    /// The moves away from a server, the best first. Of equal ones, the smaller machine migrates faster.
    private func options(from source: Int, to open: [Int], _ levels: [Int]) -> [Option] {
        // A plan goes on to half of the threshold. Otherwise a small change of the load would call for the next plan.
        let cooler = open.filter { levels[source] - levels[$0] >= state.settings.capacity.balanceThreshold * 5 }
        var options: [Option] = []
        for guest in movable where forecast.guests[guest].place == source {
            let relieved = load(of: source, with: guest, -1).level
            for target in cooler {
                let (burdened, gap) = (load(of: target, with: guest, 1).level, levels[source] - levels[target])
                let gain = levels[source] - max(relieved, burdened)
                // A move that nearly reverses the gap would call for a move back.
                guard gain >= Self.leastGain, burdened - relieved <= gap / 2 else { continue }
                options.append(Option(guest: guest, target: target, gap: gap, gain: gain))
            }
        }
        let rank = { (option: Option) in
            (-option.gain, forecast.guests[option.guest].demand.memory, -option.gap, option.guest, option.target)
        }
        return options.sorted { rank($0) < rank($1) }
    }

    /// Makes a move in the forecast, if the pool allows it and nothing gets worse by it.
    private mutating func take(_ option: Option) -> BalancePlan.Move? {
        let (guest, target) = (forecast.guests[option.guest], forecast.trial.candidates[option.target])
        guard allowedTargets(of: option.guest).contains(target.server) else { return nil }
        var others = forecast.trial
        others.remove(guest.demand, from: guest.place)
        guard others.hasRoom(for: guest.demand, on: option.target),
            others.softConflicts(of: guest.demand, on: option.target) <= others.softConflicts(of: guest.demand, on: guest.place)
        else { return nil }
        forecast.move(option.guest, to: option.target)
        roomChecks -= 1
        let after = forecast.room()
        guard !after.isWorse(than: room) else {
            forecast.move(option.guest, to: guest.place)
            return nil
        }
        room = after
        serverUse[guest.place] -= use[option.guest]
        serverUse[option.target] += use[option.guest]
        movable.removeAll { $0 == option.guest }
        return BalancePlan.Move(
            machine: guest.stored.machine.id, name: guest.stored.machine.name, memory: Mebibytes(guest.demand.memory),
            source: forecast.trial.candidates[guest.place].server, sourceName: forecast.trial.candidates[guest.place].name,
            target: target.server, targetName: target.name, gap: option.gap,
            gain: option.gain)
    }

    /// A balance is no reason to pause a guest for a whole transfer, or to end its protection.
    private mutating func allowedTargets(of guest: Int) -> Set<ServerID> {
        if let known = targets[guest] { return known }
        let outlook = state.migrationOutlook(of: forecast.guests[guest].stored.machine, to: nil)
        var found: Set<ServerID> = []
        for verdict in outlook?.isLive == true ? outlook?.decision.verdicts ?? [] : [] {
            guard case .score = verdict.finding else { continue }
            if !forecast.guests[guest].isProtected || state.canProtect(on: verdict.server) { found.insert(verdict.server) }
        }
        targets[guest] = found
        return found
    }
}

extension PoolState {
    /// Plans the balance. This can take a second in a large pool, so it must not run on the agent's event loop.
    ///
    /// - Parameter measured: the CPU time that machines have used lately, in thousandths of a CPU.
    package func balancePlan(measured: [VirtualMachineID: Int], at now: PoolTime) -> BalancePlan {
        var planner = BalancePlanner(self, measured: measured, at: max(now, poolTime))
        return planner.plan()
    }

    /// The reason why the automatic balance rests now. Nil if the pool is at rest.
    package var reasonAgainstBalance: Message? {
        if let disturbance { return disturbance }
        let busy = tasks.values.filter { $0.kind == .migrate && !$0.state.hasEnded }.map(\.id).min()
        return (maintenanceJobs.first?.task ?? busy).map { .balanceWaitsForTask(task: $0) }
    }

    /// Whether a task still makes a move of its plan. The machine and the pool may have changed since the plan was made.
    func mayBalance(_ id: VirtualMachineID, in task: TaskID) -> Bool {
        guard machines[id]?.isLeftAlone(at: poolTime) == false else { return false }
        guard case .master? = tasks[task]?.principal else { return true }
        return settings.capacity.isBalanceAutomatic && disturbance == nil
    }

    private var disturbance: Message? {
        for server in activeServers where server.death == nil {
            if server.isInMaintenance || server.maintenance.isGoingDown { return .balanceWaitsForMaintenance(server: server.name) }
            if !directory[server.id].isHeard { return .balanceWaitsForServer(server: server.name) }
        }
        return awaitedStarts.keys.contains { $0 != AwaitedStart.orderOfNew } ? .balanceWaitsForStarts : nil
    }
}

extension VirtualMachine {
    /// Whether a balance must not move the machine: it is locked, or it has migrated lately.
    fileprivate func isLeftAlone(at now: PoolTime) -> Bool { isLocked || migratedAt.map { now < $0 + BalancePlan.machineRest } ?? false }
}

extension PoolView {
    /// See ``PoolState/balancePlan(measured:at:)``. Nil for a reader who does not see the whole pool.
    package func balancePlan(measured: [VirtualMachineID: Int], at now: PoolTime) -> BalancePlan? {
        isComplete ? state.balancePlan(measured: measured, at: now) : nil
    }

    package var reasonAgainstBalance: Message? { state.reasonAgainstBalance }

    /// The beginning of the newest migration among the machines that the reader sees.
    package var lastMigration: PoolTime? { storedMachines.compactMap(\.machine.migratedAt).max() }
}
