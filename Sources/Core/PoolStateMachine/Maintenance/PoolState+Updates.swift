import MachineLifecycle
package import PoolModel

// The check for updates, and the part of an update before its rolling reboot.
extension PoolState {
    /// The check whose lists an update can install. Nil while a check or an update runs.
    package var updateCheck: TaskID? {
        guard !jobs.all.contains(where: { $0.kind == .checkUpdates || $0.kind == .updatePool }) else { return nil }
        return activeServers.compactMap { $0.maintenance.updates?.check }.first
    }

    /// The work that a server's package manager has to do. It outlasts the server's session, because an update may restart the agent.
    package func updateOrder(for server: ServerID) -> UpdateOrder? {
        guard let job = jobs.all.first(where: { $0.update?.remaining.contains(server) == true }) else { return nil }
        if job.stage == .checking { return .check(job.task) }
        guard job.server == server, let packages = servers[server]?.maintenance.updates?.packages, !packages.isEmpty else { return nil }
        return .install(job.task, packages)
    }

    mutating func checkUpdates(of references: [MemberReference]) throws(Refused) -> CommandResult {
        let chosen = try EvacuationReview(self).servers(of: PoolReboot(servers: references))
        let ids = chosen.map(\.id)
        if let job = jobs.all.first(where: { $0.stage == .checking }), let check = job.update {
            if Set(check.done + check.remaining) == Set(ids) { return .task(job.task) }
        }
        try requireTurnOfUpdates(on: chosen)
        discardUpdateLists()
        var job = newJob(.checkUpdates, .checking, for: nil)
        job.update = RollingUpdate(remaining: ids, mayReboot: false)
        return begin(job)
    }

    mutating func updatePool(_ wish: PoolUpdate) throws(Refused) -> CommandResult {
        let all = try EvacuationReview(self).servers(of: PoolReboot(timeoutSeconds: wish.timeoutSeconds))
        let chosen = all.filter { $0.maintenance.updates?.check == wish.check }
        try requireTurnOfUpdates(on: chosen)
        guard !chosen.isEmpty else { throw Refused(.maintenanceRefused, .updateListIsGone(task: wish.check)) }
        if let obstacle = EvacuationReview(self).obstacle(toRebooting: chosen, mayReboot: wish.mayReboot) {
            throw Refused(.maintenanceRefused, obstacle)
        }
        var job = newJob(.updatePool, .installing, for: nil)
        job.update = RollingUpdate(remaining: chosen.filter(\.hasUpdates).map(\.id), mayReboot: wish.mayReboot)
        job.reboot = RollingReboot(remaining: chosen.map(\.id), mayShutDown: wish.mayShutDown, timeoutSeconds: wish.timeoutSeconds)
        let names = chosen.filter(\.hasUpdates).map(\.name)
        context.note(.task, job.task.description, .maintenanceTaskBegan, .updatesWereListed(servers: names))
        return begin(job)
    }

    private func requireTurnOfUpdates(on chosen: [Server]) throws(Refused) {
        if let other = jobs.all.first(where: { $0.update != nil || $0.reboot != nil }) {
            throw Refused(.maintenanceRefused, .poolHasTask(task: other.task, kind: other.kind))
        }
        if let silent = chosen.first(where: { !directory[$0.id].isHeard || $0.maintenance.isGoingDown }) {
            throw Refused(.maintenanceRefused, .cannotUpdateSilent(server: silent.name))
        }
    }

    /// Takes a server's report. It is void unless the server still has the order of that task.
    mutating func endUpdateOrder(of server: Server, task: TaskID, _ outcome: UpdateOutcome) {
        guard let order = updateOrder(for: server.id), order.task == task, var job = jobs[task] else { return }
        switch (order, outcome) {
        case (_, .failed(let cause)):
            // The package manager has ended, so the task must not report that it may still run.
            job.server = nil
            end(job, .failed, cause: .packageManagerFailed(server: server.name, installing: job.stage == .installing, cause: cause.bounded))
        case (.check, .listed(let packages)):
            serverTable.changeMaintenance(of: server.id, at: appliedIndex) { $0.updates = UpdateList(check: task, packages: packages) }
            job.update?.finish(server.id)
            guard job.update?.remaining.isEmpty == true else { return jobs.store(job, cause: JobReport(job, self).progress, &context) }
            end(job, .done, cause: .updatesWereListed(servers: activeServers.filter(\.hasUpdates).map(\.name).sorted()))
        case (.install(_, let packages), .installed):
            serverTable.changeMaintenance(of: server.id, at: appliedIndex) { $0.updates?.packages = [] }
            let names: [String] = packages.prefix(PoolLimits.shortListLength).map(\.name)
            context.note(
                .server, server.name.text, .serverFacts, .serverWasUpdated(server: server.name, count: packages.count, names: names))
        case (.check, .installed), (.install, .listed): break
        }
    }

    /// Ends the turn of the present server, or begins that of the next one. After the last turn, the job becomes a rolling reboot.
    mutating func passTurnOfUpdate(_ job: inout MaintenanceJob, next: ServerID?) {
        if let server = job.server {
            job.update?.finish(server)
            job.server = nil
            job.reboot?.formerFacts = nil
            job.reboot?.formerBoot = nil
        } else if let next, job.update?.remaining.contains(next) == true {
            job.server = next
            job.reboot?.formerFacts = servers[next]?.facts
            job.reboot?.formerBoot = servers[next]?.boot
        }
        guard let update = job.update, update.remaining.isEmpty else { return }
        let due = (job.reboot?.remaining ?? []).compactMap { servers[$0] }.filter { !$0.maintenance.rebootReasons.isEmpty }
        guard update.mayReboot, !due.isEmpty else { return end(job, .done, cause: .updatesWereInstalled(servers: due.map(\.name))) }
        job.update = nil
        job.stage = .choosing
        job.reboot?.remaining = due.map(\.id)
        context.note(.pool, pool?.name ?? "", .poolRebooting, .poolWillReboot(servers: due.map(\.name)))
    }

    mutating func discardUpdateLists() {
        for id in servers.keys.sorted() { serverTable.changeMaintenance(of: id, at: appliedIndex) { $0.updates = nil } }
    }
}

extension PoolView {
    /// The check whose lists an update can install, and its servers by name.
    package var updateLists: (check: TaskID, servers: [Server])? {
        guard isComplete, let check = state.updateCheck else { return nil }
        return (check, state.activeServers.filter { $0.maintenance.updates != nil }.sorted { $0.name < $1.name })
    }
}

extension Server {
    fileprivate var hasUpdates: Bool { maintenance.updates?.packages.isEmpty == false }
}

extension RollingUpdate {
    fileprivate mutating func finish(_ server: ServerID) {
        remaining.removeAll { $0 == server }
        done.append(server)
    }
}
