import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine

/// The requests about backup plans.
struct BackupPlanHandlers: Handlers {
    static let routes = [
        Route(BackupAPI.listBackupPlans, listBackupPlans),
        Route(BackupAPI.addBackupPlan, addBackupPlan),
        Route(BackupAPI.showBackupPlan, showBackupPlan),
        Route(BackupAPI.changeBackupPlan, changeBackupPlan),
        Route(BackupAPI.runBackupPlan, runBackupPlan),
        Route(BackupAPI.removeBackupPlan, removeBackupPlan),
    ]

    let api: PoolAPI

    func listBackupPlans(_ request: APIRequest) async throws(APIRefusal) -> Reply<Page<BackupPlanDocument>> {
        let page = try ListPage<BackupName>(request, read: BackupName.init)
        let consistency = try RequestValues.consistency(of: request)
        let read = try await reads.look(request, consistency) { state, _ throws(APIRefusal) in state }
        let (plans, next) = page.cut(read.document.backupPlans, by: \.name)
        let isAdministrator = try await BackupHandlers(api: api).isAdministrator(request)
        var documents: [BackupPlanDocument] = []
        for plan in plans { documents.append(await document(of: plan.definition, read.document, showsTargets: isAdministrator)) }
        return Reply(Page(documents, next: next?.text), read, consistency)
    }

    func showBackupPlan(_ request: APIRequest) async throws(APIRefusal) -> Reply<BackupPlanDocument> {
        let name = try BackupHandlers.name(request.parameter("name"))
        let consistency = try RequestValues.consistency(of: request)
        let read = try await reads.look(request, consistency) { state, _ throws(APIRefusal) in state }
        let plan = try Self.plan(name, in: read.document)
        let isAdministrator = try await BackupHandlers(api: api).isAdministrator(request)
        return Reply(await document(of: plan.definition, read.document, showsTargets: isAdministrator), read, consistency)
    }

    func addBackupPlan(_ request: APIRequest, _ wanted: AddBackupPlanRequest) async throws(APIRefusal) -> Reply<BackupPlanDocument> {
        let state = try await state(for: request)
        let targets = state.backupTargets.map(\.name)
        guard !targets.isEmpty else { throw APIRefusal(PoolRefusal(.backupConflict, .noBackupTarget)) }
        let usual = BackupPlanDefinition(
            name: try BackupHandlers.name(wanted.name), tags: [],
            schedule: BackupSchedule(minuteOfDay: 2 * 60, timeZone: api.backups?.localZone ?? "UTC"),
            targets: targets.count == 1 ? targets : [], retention: BackupRetention(daily: 7, weekly: 4))
        var change = ChangeBackupPlanRequest()
        change.tags = wanted.tags
        change.addMachines = wanted.machines
        change.addGroups = wanted.groups
        change.all = wanted.all ?? [wanted.tags, wanted.machines ?? [], wanted.groups ?? []].allSatisfy(\.isEmpty)
        change.targets = wanted.targets
        change.keep = wanted.keep
        change.isEnabled = wanted.isEnabled
        change.notify = wanted.notify
        change.at = wanted.at
        change.everyHours = wanted.everyHours
        change.days = wanted.days
        change.timeZone = wanted.timeZone
        change.test = wanted.test
        change.testText = wanted.testText
        change.testTimeoutSeconds = wanted.testTimeoutSeconds
        (change.freeze, change.alertAfterHours) = (wanted.freeze, wanted.alertAfterHours)
        let plan = try await changed(usual, by: change, state)
        return try await answer(after: try await writes.write(.backup(.putPlan(plan, isNew: true)), for: request), plan.name, isNew: true)
    }

    func changeBackupPlan(_ request: APIRequest, _ wanted: ChangeBackupPlanRequest) async throws(APIRefusal) -> Reply<BackupPlanDocument> {
        let name = try BackupHandlers.name(request.parameter("name"))
        let written = try await writes.change(for: request) { () async throws(APIRefusal) in
            let state = try await self.state(for: request)
            let former = try Self.plan(name, in: state)
            return (.backup(.putPlan(try await changed(former.definition, by: wanted, state), isNew: false)), former.changedAt)
        }
        return try await answer(after: written, name)
    }

    func runBackupPlan(_ request: APIRequest) async throws(APIRefusal) -> Reply<BackupPlanDocument> {
        let state = try await state(for: request)
        let plan = try Self.plan(try BackupHandlers.name(request.parameter("name")), in: state).definition
        guard state.machinesToBackUp.contains(where: plan.selects) else {
            throw APIRefusal(PoolRefusal(.backupConflict, .backupPlanIsEmpty(plan: plan.name)))
        }
        let minute = clock.now().wall.milliseconds / 60_000 + (await offset(of: plan.schedule) ?? 0)
        let command = BackupCommand.runPlan(plan.name, minute: min(max(0, minute), BackupRun.slots.upperBound))
        return try await answer(after: try await writes.write(.backup(command), for: request), plan.name)
    }

    func removeBackupPlan(_ request: APIRequest) async throws(APIRefusal) -> Reply<DoneDocument> {
        try await writes.writeEnding(.backup(.removePlan(try BackupHandlers.name(request.parameter("name")))), for: request)
    }

    private func state(for request: APIRequest) async throws(APIRefusal) -> PoolView {
        return try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in state }.document
    }

    private static func plan(_ name: BackupName, in state: PoolView) throws(APIRefusal) -> BackupPlan {
        guard let plan = state.backupPlans.first(where: { $0.name == name }) else {
            throw APIRefusal(PoolRefusal(.backupNotFound, .noSuchBackupPlan(plan: name)))
        }
        return plan
    }

    private func answer(after written: Written, _ name: BackupName, isNew: Bool = false) async throws(APIRefusal)
        -> Reply<BackupPlanDocument>
    {
        let read = try await writes.lookAfter(written) { state, _ throws(APIRefusal) in (try Self.plan(name, in: state), state) }
        let (plan, state) = read.document
        let shown = await document(of: plan.definition, state, showsTargets: true)
        guard isNew else { return Reply(shown, read) }
        return Reply(shown, read, status: 201, headers: [.location(BackupAPI.showBackupPlan.path(name.text))])
    }

    // MARK: Values

    private func offset(of schedule: BackupSchedule) async -> Int64? {
        schedule.timeZone == "UTC" ? 0 : await api.backups?.minutesAheadOfUTC(in: schedule.timeZone).map(Int64.init)
    }

    private func changed(_ former: BackupPlanDefinition, by change: ChangeBackupPlanRequest, _ state: PoolView) async throws(APIRefusal)
        -> BackupPlanDefinition
    {
        var plan = former
        try plan.select(by: change, in: state)
        if let targets = change.targets { plan.targets = try targets.map { (text) throws(APIRefusal) in try BackupHandlers.name(text) } }
        if let text = change.at {
            guard let match = text.wholeMatch(of: #/([01]?[0-9]|2[0-3]):([0-5][0-9])/#), let hour = Int(match.1), let minute = Int(match.2)
            else { throw .badField("at", text, expected: "a time from 00:00 to 23:59") }
            plan.schedule.minuteOfDay = hour * 60 + minute
        }
        if let days = change.days {
            plan.schedule.days = 0
            for day in days {
                guard let bit = BackupSchedule.dayWords.firstIndex(of: day) else {
                    throw .badField("days", day, expected: BackupSchedule.dayWords.joined(separator: ", "))
                }
                plan.schedule.days |= 1 << bit
            }
        }
        plan.schedule.everyHours = change.everyHours ?? plan.schedule.everyHours
        plan.schedule.timeZone = change.timeZone ?? plan.schedule.timeZone
        if let keep = change.keep {
            plan.retention = BackupRetention(
                last: keep.last ?? 0, daily: keep.daily ?? 0, weekly: keep.weekly ?? 0, monthly: keep.monthly ?? 0)
        }
        (plan.isOn, plan.freezes) = (change.isEnabled ?? plan.isOn, change.freeze ?? plan.freezes)
        plan.notifies = change.notify ?? plan.notifies
        if let hours = change.alertAfterHours { plan.alertAfterHours = hours == 0 ? nil : hours }
        // A setting of the test switches it on.
        let tests = change.test ?? (plan.restoreTest != nil || change.testText != nil || change.testTimeoutSeconds != nil)
        let test = plan.restoreTest ?? BackupTestSettings(consoleText: "login:")
        plan.restoreTest =
            tests
            ? BackupTestSettings(
                consoleText: change.testText ?? test.consoleText, timeoutSeconds: change.testTimeoutSeconds ?? test.timeoutSeconds)
            : nil
        if let fault = plan.fault { throw APIRefusal(PoolRefusal(.invalidValue, fault)) }
        guard await offset(of: plan.schedule) != nil else {
            throw APIRefusal(PoolRefusal(.invalidValue, .backupZoneUnknown(zone: plan.schedule.timeZone)))
        }
        return plan
    }

    private func document(of plan: BackupPlanDefinition, _ state: PoolView, showsTargets: Bool) async -> BackupPlanDocument {
        let schedule = plan.schedule
        let kept = plan.retention
        let counts = state.counts(of: plan)
        var keep = BackupRetentionDocument()
        keep.last = kept.last
        keep.daily = kept.daily
        keep.weekly = kept.weekly
        keep.monthly = kept.monthly
        var document = BackupPlanDocument(
            name: plan.name.text, tags: plan.tags.map(\.description),
            at: [schedule.minuteOfDay / 60, schedule.minuteOfDay % 60].map { String($0 + 100).dropFirst() }.joined(separator: ":"),
            everyHours: schedule.everyHours, days: (0..<7).filter { schedule.days >> $0 & 1 == 1 }.map { BackupSchedule.dayWords[$0] },
            timeZone: schedule.timeZone, keep: keep, isEnabled: plan.isOn, freeze: plan.freezes, test: plan.restoreTest != nil,
            alertAfterHours: plan.mostAgeHours, machineCount: counts.machines, due: counts.due)
        document.all = plan.isForAll
        document.notify = plan.notifies
        document.machines = plan.machines.compactMap { state.machine(withUUID: $0)?.name.text }.sorted()
        document.groups = state.groups.values.filter { plan.groups.contains($0.id) }.map(\.name.text).sorted()
        document.targets = showsTargets ? plan.targets.map(\.text) : nil
        (document.testText, document.testTimeoutSeconds) = (plan.restoreTest?.consoleText, plan.restoreTest?.timeoutSeconds)
        if plan.isOn, let offset = await offset(of: schedule) {
            let next = schedule.slot(after: clock.now().wall.milliseconds / 60_000 + offset)
            document.nextRunAt = APITime(milliseconds: (next - offset) * 60_000)
        }
        return document
    }
}
