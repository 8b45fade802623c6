import Placement
import PoolModel

/// Explains why no server can take a machine that the pool should start by itself.
enum StartObstacles {
    /// - Parameter decision: the decision for this machine, which has chosen no server.
    static func message(
        for machine: VirtualMachine, _ decision: PlacementDecision, _ placer: MachinePlacer, seenBy visibility: Visibility = .everything
    ) -> Message {
        var unpinned: PlacementDecision?
        if !machine.preferredServers.isEmpty {
            var free: VirtualMachine = machine
            free.preferredServers = []
            unpinned = placer.shown(placer.decidePlacement(for: free), to: visibility)
        }
        let obstacles: Message = placer.shown(decision, to: visibility).obstacles(to: machine.name, unpinned: unpinned)
        return .noServerNow(reasons: obstacles, vm: machine.name)
    }
}
