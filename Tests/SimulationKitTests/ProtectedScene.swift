import AgentCore
import PoolModel
import PoolStateMachine
import Testing

@testable import SimulationKit

/// A settled pool with the real waits, and one protected machine on each server. All times count from the last call of `mark`.
final class ProtectedScene {
    let pool: PoolSimulation
    private var markedAt: Int64 = 0

    var leases: SimulatedLeases { pool.leases }
    var everybody: [ServerID] { pool.serversInOrder.map(\.id) }

    init(servers: Int = 3, _ profile: LeaseProfile = .normal, seed: UInt64 = 1, variesStorage: Bool = false) throws {
        var settings = SimulationSettings(seed: seed, servers: servers, seconds: 1, faults: .none)
        settings.workload.requestMilliseconds = 0
        if variesStorage { settings.workload.variesStorage = true }
        settings.starts = StartLimits()
        settings.protection = .on
        settings.leaseMilliseconds = profile.milliseconds
        pool = PoolSimulation(settings)
        for number in 0..<servers { try pool.run("vm\(number)") }
        pool.expect { $0.unsettled == nil && $0.state.machinesInOrder.allSatisfy(\.isProtected) }
        #expect(everybody.allSatisfy { pool.state.protectedMachines(on: $0).count == 1 })
        // The seed decides where in the rhythm of beats and reads the fault comes.
        pool.advance(milliseconds: 4_000 + pool.random.below(1_000))
        mark()
    }

    func mark() { markedAt = pool.now }

    /// The master, or another server.
    func server(isMaster: Bool) throws -> SimulatedServer {
        let master = try pool.theMaster().id
        return try #require(pool.serversInOrder.first { ($0.id == master) == isMaster })
    }

    func machine(on server: SimulatedServer) throws -> VirtualMachineID { try #require(pool.state.protectedMachines(on: server.id).first) }

    var events: [TimelineEntry] { leases.timeline.filter { $0.nanoseconds >= markedAt } }

    /// The milliseconds until the first event of this kind.
    func time(of kind: TimelineEntry.Kind, sourceLocation: SourceLocation = #_sourceLocation) throws -> Int64 {
        let event = try #require(events.first { $0.kind == kind }, "\(events)", sourceLocation: sourceLocation)
        return (event.nanoseconds - markedAt) / 1_000_000
    }

    /// Whether a domain was destroyed, or a server was fenced or reset.
    var hasLosses: Bool {
        events.contains {
            switch $0.kind {
            case .stopped, .reset, .fenced, .poweredOff: true
            case .frozen, .thawed, .started, .paused: false
            }
        }
    }

    /// Waits until the pool has settled, and each machine runs under protection.
    func expectAllRunning(within seconds: Int = 30, sourceLocation: SourceLocation = #_sourceLocation) {
        pool.expect(within: seconds * 1_000, sourceLocation: sourceLocation) {
            $0.state.machinesInOrder.allSatisfy { $0.status == .running && $0.isProtected } && $0.unsettled == nil
        }
    }
}
