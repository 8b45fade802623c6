import AgentCore
package import AgentPorts
import APIDocuments
import FoundationEssentials
package import PoolModel
package import PoolRequests
package import PoolStateMachine
import PoolViews
package import UsageRecords

/// Limits a kind of work to a tenth of the time, after a first half second.
package struct WorkBudget: Sendable {
    private var freeAt: ContinuousClock.Instant?

    package init() {}

    /// The time until more work is allowed. Zero or less if it is allowed now.
    package func wait(at now: ContinuousClock.Instant = .now) -> Duration { freeAt.map { $0 - now } ?? .zero }

    package mutating func note(_ work: Duration, at now: ContinuousClock.Instant = .now) {
        let earliest = now - .seconds(5)
        freeAt = max(freeAt ?? earliest, earliest) + work * 10
    }
}

/// Computes the room for one failure and the plan of the balance, one at a time, and shares the results among all readers.
///
/// A result stays in use while the state is the same, and while its budget is used up. So no number of requests makes it expensive.
package actor CapacityDesk {
    /// A plan, with the servers whose measurements are missing in it.
    package struct Balance: Sendable {
        package let plan: BalancePlan
        package let missing: [String]
    }

    package typealias Loads = [VirtualMachineID: Int]

    /// The period whose average CPU time counts.
    private static let windowSeconds: Int64 = 600
    /// The time for which measurements are used again. Servers measure no more often.
    private static let freshness = Duration.seconds(UsageHistory.shortStep)

    private let history: UsageHistory?
    private let members: (any MemberReading)?
    private let clock: any ClockPort
    private var room: (index: LogIndex, result: FailureRoom)?
    private var roomBudget = WorkBudget()
    private var balance: (index: LogIndex, measuredAt: ContinuousClock.Instant, result: Balance)?
    private var balanceBudget = WorkBudget()
    private var own: (at: ContinuousClock.Instant, loads: Loads)?
    private var measured: (at: ContinuousClock.Instant, loads: Loads, missing: [String])?
    private var isMeasuring = false

    package init(history: UsageHistory?, members: (any MemberReading)?, clock: any ClockPort) {
        self.history = history
        self.members = members
        self.clock = clock
    }

    /// The room for one failure, with the machines of all accounts.
    package func room(in state: PoolView) -> (index: LogIndex, result: FailureRoom) {
        if let room, room.index >= state.appliedIndex || roomBudget.wait() > .zero { return room }
        let began = ContinuousClock.now
        let found = (index: state.appliedIndex, result: state.roomForOneFailure())
        roomBudget.note(.now - began)
        room = found
        return found
    }

    /// - Parameter mayBeOlder: false for a plan that will be carried out. The call then waits for the budget.
    /// - Returns: nil if the reader does not see the whole pool.
    package func balance(in state: PoolView, on server: ServerID, mayBeOlder: Bool) async -> Balance? {
        guard state.isComplete, let measured = await measure(state, on: server) else { return nil }
        while true {
            if let balance, balance.index >= state.appliedIndex, balance.measuredAt >= measured.at { return balance.result }
            guard balanceBudget.wait() > .zero else { break }
            if mayBeOlder, let balance { return balance.result }
            do { try await Task.sleep(for: balanceBudget.wait()) } catch { return nil }
        }
        let began = ContinuousClock.now
        guard let plan = state.balancePlan(measured: measured.loads, at: clock.now().wall) else { return nil }
        balanceBudget.note(.now - began)
        let result = Balance(plan: plan, missing: measured.missing)
        balance = (state.appliedIndex, measured.at, result)
        return result
    }

    /// The recent CPU time of the machines that ran on this server, in thousandths of a CPU.
    package func ownLoads() async -> [VirtualMachineID: Int] {
        if let own, .now - own.at < Self.freshness { return own.loads }
        // Requests that arrive during the reading get the former values.
        if let former = own { own = (.now, former.loads) }
        let since = clock.now().wall.milliseconds / 1_000 - Self.windowSeconds
        let loads = await history?.averages(since: since).mapValues(\.processors) ?? [:]
        own = (.now, loads)
        return loads
    }

    /// Asks all servers at once. Further callers wait for that round. Nil if the task is cancelled.
    package func measure(_ state: PoolView, on here: ServerID) async -> (at: ContinuousClock.Instant, loads: Loads, missing: [String])? {
        while isMeasuring {
            do { try await Task.sleep(for: .milliseconds(50)) } catch { return nil }
        }
        if let measured, .now - measured.at < Self.freshness { return measured }
        isMeasuring = true
        defer { isMeasuring = false }
        var (loads, missing) = (Loads(), [String]())
        await withTaskGroup(of: (Server, Loads?).self) { group in
            for server in state.activeServers where !server.isWitness && server.death == nil {
                group.addTask { (server, server.id == here ? await self.ownLoads() : await self.loads(on: server)) }
            }
            for await (server, found) in group {
                if found == nil { missing.append(server.name.text) }
                // A machine that has just migrated has measurements on two servers.
                for (machine, load) in found ?? [:] where state.storedMachine(machine)?.machine.placement?.server == server.id {
                    loads[machine] = load
                }
            }
        }
        guard !Task.isCancelled else { return nil }
        measured = (.now, loads, missing.sorted())
        return measured
    }

    private func loads(on server: Server) async -> Loads? {
        guard server.isSessionOpen, server.isReachable,
            let body = await members?.read(CapacityAPI.showMachineLoads.path(), from: MemberDocument(server))
        else { return nil }
        do {
            let machines = try APIJSON.decode(MachineLoadsDocument.self, from: Data(body)).machines
            return Dictionary(machines.map { (VirtualMachineID($0.id), $0.processorsPermille) }) { first, _ in first }
        } catch {
            return nil
        }
    }
}
