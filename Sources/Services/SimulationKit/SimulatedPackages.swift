import AgentCore
import PoolModel

/// The package manager of a simulated server. It always has a new ovm, whose installation restarts the agent.
struct SimulatedPackages {
    /// Whether installations fail.
    var isBroken = false
    /// The reasons for a reboot after an installation.
    var rebootReasons: [RebootReason] = [.kernel]
    /// The tasks whose installation has begun.
    fileprivate(set) var installations: [TaskID] = []

    fileprivate var waiting: [PackageUpdate] {
        [PackageUpdate(name: "ovm", version: "\(installations.count + 1)", installedVersion: "\(installations.count)")].compactMap { $0 }
    }
}

extension PoolSimulation {
    func update(_ server: SimulatedServer, _ order: UpdateOrder) {
        var outcome: UpdateOutcome?
        switch order {
        case .check: outcome = .listed(server.packages.waiting)
        case .install where server.packages.isBroken: outcome = .failed(.foreign("The disk is full."))
        case .install(let task, _) where server.packages.installations.contains(task):
            queueInput(.power(.rebootReasonsRead(server.packages.rebootReasons)), for: server, after: 1_000_000)
            outcome = .installed
        case .install(let task, let packages):
            if packages != server.packages.waiting { violated("Server \(server.id) installs updates that it has not listed.") }
            server.packages.installations.append(task)
            server.isStopping = true
            queueInput(.stop, for: server, after: 1_000_000)
        }
        queueInput(.power(.updateAnswered(order.task, outcome)), for: server, after: 2_000_000)
    }
}
