import AgentCore
import AgentPorts
import APIDocuments
import MachineLifecycle
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The migration of a virtual machine, and its check.
struct MigrationHandlers: Handlers {
    static let routes = [
        Route(API.migrateMachine, migrateMachine),
        Route(API.checkMigration, checkMigration),
    ]

    let api: PoolAPI

    func migrateMachine(_ request: APIRequest, _ wanted: MigrateMachineRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        if let bandwidth = wanted.bandwidthMiB {
            try RequestValues.check(bandwidth, "bandwidth", 1...MigrationRequest.mostBandwidth, unit: "MiB/s")
        }
        if let pause: Int = wanted.maxPauseMilliseconds {
            try RequestValues.check(pause, "limit for the pause", PauseLimit.range, unit: "ms")
        }
        let target = try wanted.server.map { (name) throws(APIRefusal) in try References.server(named: name) }
        let repository = try wanted.repository.map { (name) throws(APIRefusal) in try References.repository(named: name) }
        var wish: MigrationRequest = MigrationRequest(to: target, bandwidth: wanted.bandwidthMiB, repository: repository)
        wish.pauseLimit = wanted.maxPauseMilliseconds.map { PauseLimit.requested(milliseconds: $0) }
        return try await MachineActionHandlers(api: api).beginTask(.migrate(wish), request)
    }

    /// Shows the expected result of a migration, and changes nothing.
    func checkMigration(_ request: APIRequest) async throws(APIRefusal) -> Reply<MigrationCheckDocument> {
        try await reads.answer(request) { state, _ throws(APIRefusal) in
            let machine = try state.machine(atPath: request.parameter("name"))
            let target = try request.query["server"].map { (name) throws(APIRefusal) in try state.server(atPath: name).id }
            let repository = try request.query["repository"].map { (name) throws(APIRefusal) in try state.repository(atPath: name).id }
            guard let outlook = state.migrationOutlook(of: machine, to: target, into: repository), let placement = machine.placement else {
                let operation = machine.status == .suspended ? "resume" : "start"
                throw APIRefusal(
                    PoolRefusal(
                        .machineStateForbids, .cannotMigrateInStatus(vm: machine.name, status: machine.status, operation: operation)))
            }
            let explanation = ExplanationDocument(machine, outlook.decision)
            var check = MigrationCheckDocument(
                vm: machine.name.text, from: state.name(of: placement.server), chosen: explanation.chosen, isLive: outlook.isLive,
                blockedReason: state.allowedOperations(of: machine).contains(.migrate)
                    ? nil : "The virtual machine is \(machine.status.rawValue). Only running virtual machines can migrate.",
                servers: explanation.servers)
            if let device = machine.requirements.devices.first {
                let shown = Message.deviceBindsGuest(vm: machine.name, device: device).shown
                check.blockedReason = shown.sentence
                check.remedy = shown.remedy
            }
            if check.blockedReason == nil, check.chosen == nil,
                let obstacle = state.obstacleToDisks(of: machine, to: target, into: repository)
            {
                let (cause, remedy) = obstacle.shown
                (check.blockedReason, check.remedy) = (cause, remedy)
            }
            if outlook.isLive, let warning = MachineWarnings(machine: machine, state: state).ofLongPause(bandwidth: nil) {
                check.warnings = [FindingDocument(warning)]
            }
            check.repository = outlook.disks?.repository.name.text
            check.disks = outlook.disks.map { $0.volumes.compactMap { state.volume($0.id)?.name.text } }
            if check.blockedReason == nil { check.remedy = state.remedy(of: outlook.decision, for: machine, target: target)?.advice }
            return check
        }
    }
}
