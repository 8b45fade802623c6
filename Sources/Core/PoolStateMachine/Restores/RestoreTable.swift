package import PoolModel

/// The restores that have not ended, and the last restore test of each machine.
package struct RestoreTable: Sendable {
    /// Sorted by task.
    package private(set) var jobs: [RestoreJob] = []
    package private(set) var tests: [VirtualMachineID: RestoreTestResult] = [:]

    init() {}

    init(restoring parts: PoolStateParts) {
        jobs = parts.restoreJobs
        for test in parts.restoreTests { tests[test.machine] = test }
    }

    package subscript(task: TaskID) -> RestoreJob? { jobs.first { $0.id == task } }

    /// Whether the machine exists only for a restore test.
    package func isTemporary(_ machine: VirtualMachineID) -> Bool { jobs.contains { $0.machine == machine && $0.tested != nil } }

    mutating func store(_ job: RestoreJob) {
        if let position = jobs.firstIndex(where: { $0.id == job.id }) { jobs[position] = job } else { jobs.append(job) }
    }

    mutating func remove(_ task: TaskID) { jobs.removeAll { $0.id == task } }

    mutating func record(_ result: RestoreTestResult) { tests[result.machine] = result }

    mutating func forget(_ machine: VirtualMachineID) { if tests[machine] != nil { tests[machine] = nil } }

    /// Refuses a request that would disturb a restore, or give the machine of a test a network or a longer life.
    func requireUndisturbed(by command: PoolCommand, _ machines: MachineTable) throws(Refused) {
        guard !jobs.isEmpty, case .machine(let reference, let request) = command else { return }
        let id = try machines.number(of: reference)
        guard let job = jobs.first(where: { $0.machine == id }), let name = machines[id]?.name else { return }
        switch (job.purpose, request) {
        case (_, .openConsole), (_, .stop), (_, .migrate), (_, .resetStatus), (_, .snapshot(.advance)): return
        case (.test, _): throw Refused(.machineStateForbids, .machineIsForTest(vm: name, task: job.id))
        case (.attach, .changeDevice), (.attach, .delete), (.attach, .assign): break
        case (.attach, .snapshot(.create)), (.attach, .snapshot(.rollBack)): break
        case (.attach, _), (.replace, .putTag), (.replace, .deleteTag): return
        case (.replace(_, keepsDisks: true), .lock): return
        case (.replace, _): break
        }
        throw Refused(.machineStateForbids, .machineBeingRestored(vm: name, task: job.id))
    }
}

extension PoolState {
    /// The first storage job that still has to read from a target.
    func restoringTask(from target: BackupName) -> TaskID? {
        storageJobs.values.filter { job in
            job.subjects.contains { if case .make(_, .backup(let source)) = $0 { source.target == target } else { false } }
        }.map(\.id).min()
    }
}

extension PoolView {
    /// The restores whose tasks the reader sees, by number.
    package var restoreJobs: [RestoreJob] { state.restores.jobs.filter { task($0.id) != nil } }

    /// The pool as it would be after these commands. This is for a dry run.
    package func after(_ commands: [PoolCommand], by principal: Principal) -> PoolView {
        var next: PoolState = state
        for command in commands {
            _ = next.apply(PoolEntry(command: command, principal: principal, proposedAt: poolTime), at: next.appliedIndex.next)
        }
        return PoolView(next, seenBy: visibility)
    }

    package func restoringTask(from target: BackupName) -> TaskID? { state.restoringTask(from: target) }

    /// The last restore test of each machine that the reader sees, by the machine's number.
    package var restoreTests: [RestoreTestResult] {
        state.restores.tests.values.filter { machine($0.machine) != nil }.sorted { $0.machine < $1.machine }
    }

    package func restoreTest(of id: VirtualMachineID) -> RestoreTestResult? { machine(id) == nil ? nil : state.restores.tests[id] }

    /// The conditions of the first plan that tests this machine. Nil if no plan does.
    package func plannedProbe(of machine: VirtualMachine) -> RestoreProbe? {
        state.backups.plans(of: machine).map(\.definition).filter(\.isOn).compactMap(\.restoreTest).first.map { test in
            RestoreProbe(
                consoleText: test.consoleText.isEmpty ? RestoreProbe().consoleText : test.consoleText, timeoutSeconds: test.timeoutSeconds)
        }
    }

    /// The planned test that has waited longest. Nil if none is due, or if enough of them run.
    ///
    /// Each machine is tested once a week. After a failure, its next good backup is tested.
    package func dueRestoreTest(at now: PoolTime) -> (machine: VirtualMachine, target: BackupName, probe: RestoreProbe)? {
        let (running, week) = (state.restores.jobs.compactMap(\.tested), Duration.seconds(7 * 24 * 3_600))
        guard isComplete, state.restores.jobs.count(where: { $0.requester.kind == .server }) < RestoreJob.plannedTests,
            state.backups.plans.values.contains(where: { $0.definition.restoreTest != nil })
        else { return nil }
        return machines.compactMap { machine -> (since: PoolTime, VirtualMachine, BackupName, RestoreProbe)? in
            guard !running.contains(machine.id), let probe = plannedProbe(of: machine),
                let result = state.backups.results(of: machine.id).filter({ $0.good != nil }).max(by: { $0.since < $1.since })
            else { return nil }
            let last = state.restores.tests[machine.id]
            // A clock that was far ahead must not stop the tests until that day.
            if let last, now < last.time + week, last.time < now + week, last.failure == nil || result.since <= last.time { return nil }
            return (last?.time ?? .zero, machine, result.target, probe)
        }.min { ($0.since, $0.1.id) < ($1.since, $1.1.id) }.map { ($0.1, $0.2, $0.3) }
    }
}
