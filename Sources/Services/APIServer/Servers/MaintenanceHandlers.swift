import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// Evacuations, updates and rolling reboots, and their forecasts.
struct MaintenanceHandlers: Handlers {
    static let routes = [
        Route(MaintenanceAPI.planEvacuation, planEvacuation),
        Route(MaintenanceAPI.evacuateServer, evacuateServer),
        Route(MaintenanceAPI.returnMachines, returnMachines),
        Route(MaintenanceAPI.planPoolReboot, planPoolReboot),
        Route(MaintenanceAPI.rebootPool, rebootPool),
        Route(UpdateAPI.checkUpdates, checkUpdates),
        Route(UpdateAPI.showUpdates, showUpdates),
        Route(UpdateAPI.updatePool, updatePool),
    ]

    let api: PoolAPI

    func planEvacuation(_ request: APIRequest) async throws(APIRefusal) -> Reply<EvacuationPlanDocument> {
        let refusal = try await lostRole(request)
        return try await reads.answerAside(request) { state, context throws(APIRefusal) in
            let server = try state.server(atPath: request.parameter("name"))
            guard let plan = state.evacuationPlan(of: server) else { throw refusal }
            var document = EvacuationPlanDocument(plan)
            document.majorityWarning = state.majorityWarning(without: server.id, voters: context.voters).map { FindingDocument($0) }
            return document
        }
    }

    func evacuateServer(_ request: APIRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        try await begin(.evacuate(try References.server(request)), request)
    }

    func returnMachines(_ request: APIRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        try await begin(.bringBack(try References.server(request)), request)
    }

    func planPoolReboot(_ request: APIRequest) async throws(APIRefusal) -> Reply<RebootPlanDocument> {
        let refusal = try await lostRole(request)
        let wish = try Self.wish(
            RebootPoolRequest(
                servers: request.query["servers"]?.split(separator: ",", omittingEmptySubsequences: false).map(String.init),
                ifNeeded: try RequestValues.isSet("ifNeeded", request), shutDown: try RequestValues.isSet("shutDown", request)))
        return try await reads.answerAside(request) { state, context throws(APIRefusal) in
            guard let plan = try Self.plan(of: wish, state, context) else { throw refusal }
            return RebootPlanDocument(servers: plan.servers.map(EvacuationPlanDocument.init), blockedReasons: plan.obstacles.map(\.advice))
        }
    }

    func rebootPool(_ request: APIRequest, _ wanted: RebootPoolRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        let wish = try Self.wish(wanted)
        // The pool refuses all other callers. It also answers a repeated request, whose first attempt has begun the reboot.
        if try await callers.caller(of: request).role >= .manager {
            let (state, context) = try await reads.look(request, .linearizable) { state, context throws(APIRefusal) in (state, context) }
                .document
            let isUnderWay = state.tasks.contains { $0.kind == .rebootPool && !$0.state.hasEnded }
            if !isUnderWay, let obstacle = try Self.plan(of: wish, state, context)?.obstacles.first {
                throw APIRefusal(PoolRefusal(.maintenanceRefused, obstacle))
            }
        }
        return try await begin(.rebootPool(wish), request)
    }

    func checkUpdates(_ request: APIRequest, _ wanted: CheckUpdatesRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        try await begin(.checkUpdates(try Self.wish(RebootPoolRequest(servers: wanted.servers)).servers), request)
    }

    func showUpdates(_ request: APIRequest) async throws(APIRefusal) -> Reply<PoolUpdatesDocument> {
        try await reads.answerAside(request) { state, _ throws(APIRefusal) in
            let lists = state.updateLists
            return PoolUpdatesDocument(check: lists?.check.number, servers: (lists?.servers ?? []).map { ServerUpdatesDocument($0) })
        }
    }

    func updatePool(_ request: APIRequest, _ wanted: UpdatePoolRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        let options = try Self.wish(RebootPoolRequest(shutDown: wanted.shutDown, timeoutSeconds: wanted.timeoutSeconds))
        let wish = PoolUpdate(
            check: TaskID(wanted.check), mayReboot: wanted.reboot ?? true, mayShutDown: options.mayShutDown,
            timeoutSeconds: options.timeoutSeconds)
        guard wish.mayReboot || !wish.mayShutDown else {
            throw APIRefusal(PoolRefusal(.invalidValue, .shutDownNeedsReboot))
        }
        if wish.mayReboot, try await callers.caller(of: request).role >= .manager {
            let (state, context) = try await reads.look(request, .linearizable) { state, context throws(APIRefusal) in (state, context) }
                .document
            // The pool refuses another check. It also answers a repeated request, whose first attempt has used the lists.
            if let lists = state.updateLists, lists.check == wish.check {
                let reboot = PoolReboot(servers: lists.servers.map { .numbered($0.id) }, mayShutDown: wish.mayShutDown)
                if let obstacle = try Self.plan(of: reboot, state, context)?.obstacles.first {
                    throw APIRefusal(PoolRefusal(.maintenanceRefused, .rebootAfterUpdateRefused(cause: obstacle)))
                }
            }
        }
        return try await begin(.updatePool(wish), request)
    }

    private func begin(_ command: MaintenanceCommand, _ request: APIRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        try await MachineActionHandlers(api: api).beginTask(.maintain(command), request)
    }

    /// The refusal for a caller whose role is lowered between the check of the router and the read.
    private func lostRole(_ request: APIRequest) async throws(APIRefusal) -> APIRefusal {
        let caller = try await callers.caller(of: request)
        return APIRefusal(PoolRefusal(.notAllowed, .roleNeeded(requester: caller.principal.subject, role: OperatorRole.manager)))
    }

    private static func wish(_ wanted: RebootPoolRequest) throws(APIRefusal) -> PoolReboot {
        let timeout = wanted.timeoutSeconds ?? PoolReboot.standardTimeout
        try RequestValues.check(timeout, "timeout", PoolReboot.timeouts, unit: "seconds")
        // An empty list must not mean all servers. A script could have found none.
        if let count = wanted.servers?.count { try RequestValues.check(count, "number of servers", 1...PoolLimits.servers) }
        return PoolReboot(
            servers: try (wanted.servers ?? []).map { (name) throws(APIRefusal) in try References.server(named: name) },
            isOnlyIfNeeded: wanted.ifNeeded ?? false, mayShutDown: wanted.shutDown ?? false, timeoutSeconds: timeout)
    }

    private static func plan(
        of wish: PoolReboot, _ state: PoolView, _ context: AnswerContext
    ) throws(APIRefusal) -> (servers: [EvacuationPlan], obstacles: [Message])? {
        for name in wish.servers.compactMap(\.name) { _ = try state.server(atPath: name.text) }
        do throws(Refused) {
            return try state.rebootPlan(of: wish, voters: context.voters, master: context.mastership.master)
        } catch {
            throw APIRefusal(error.refusal)
        }
    }
}

extension EvacuationPlanDocument {
    fileprivate init(_ plan: EvacuationPlan) {
        self.init(
            server: plan.server.text,
            leaving: plan.leaving.map {
                LeavingMachineDocument(name: $0.machine.text, to: $0.target.text, isLive: $0.isLive, repository: $0.repository?.text)
            },
            staying: plan.staying.map { stay in
                let (cause, remedy) = stay.cause.shown
                return StayingMachineDocument(
                    name: stay.machine.text, cause: cause ?? "", remedy: remedy, canRestart: stay.canRestart, staysOff: stay.staysOff,
                    endsAnyway: stay.endsAnyway)
            })
    }
}

extension ServerUpdatesDocument {
    fileprivate init(_ server: Server) {
        let packages = (server.maintenance.updates?.packages ?? []).map {
            PackageUpdateDocument(name: $0.name, version: $0.version, installedVersion: $0.installedVersion)
        }
        self.init(server: server.name.text, packages: packages, needsReboot: !server.maintenance.rebootReasons.isEmpty)
    }
}

extension TaskProgressDocument {
    /// The progress of a job is in the log. Updates and rolling reboots count servers, and the other jobs count machines.
    init(_ job: MaintenanceJob, _ state: PoolView) {
        let phase =
            switch job.stage {
            case .choosing, .emptied: "checking the majority"
            case .leaving, .moving: "migrating virtual machines"
            case .stopping: "shutting down virtual machines"
            case .rebooting: "rebooting a server"
            case .checking: "checking for updates"
            case .installing: "installing updates"
            }
        let waiting = job.stage == .moving ? job.planned.count + job.running.count : job.server.map { state.machines(on: $0).count } ?? 0
        let done: Int = job.update?.done.count ?? job.reboot?.done.count ?? job.moved
        let left: Int = job.update?.remaining.count ?? job.reboot?.remaining.count ?? waiting
        self.init(phase: phase, permille: done * 1_000 / max(1, done + left), asOf: APITime(state.poolTime))
    }
}
