import AgentCore
import AgentPorts
import APIDocuments
import Backups
import MachineDrafts
import PoolMessages
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews
import Restores

/// Restores machines, attaches backups, and tests them.
struct RestoreHandlers: Handlers {
    static let routes = [
        Route(RestoreAPI.restoreBackup, restoreBackup),
        Route(RestoreAPI.attachBackup, attachBackup),
        Route(RestoreAPI.testBackup, testBackup),
        Route(RestoreAPI.listRestoreTests, listRestoreTests),
    ]

    let api: PoolAPI

    func restoreBackup(_ request: APIRequest, _ wanted: RestoreBackupRequest) async throws(APIRefusal) -> Reply<RestoreDocument> {
        let isInPlace = wanted.inPlace == true
        if isInPlace, wanted.name != nil || wanted.group != nil {
            throw APIRefusal(.badRequest, cause: "A restore in place keeps the name and the group.", remedy: "Omit `name` and `group`.")
        }
        if isInPlace, wanted.allowHoles == true {
            throw APIRefusal(.badRequest, cause: "A disk with holes must not replace another one.", remedy: "Restore it as a new machine.")
        }
        if !isInPlace, wanted.keepDisks == true { throw .surplusField("keepDisks", with: "`inPlace`", remedy: "Add `inPlace`.") }
        let name = try wanted.name.map { (text) throws(APIRefusal) in try MachineReading.name(text) }
        let group = try wanted.group.map { (name) throws(APIRefusal) in try References.group(named: name) }
        let caller = try await callers.caller(of: request)
        var source = try await RestoreSource.find(request.parameter("id"), for: request, api)
        source.allowsHoles = wanted.allowHoles == true
        if source.backup.subject.kind == .disk { return try await restoreDisk(source, wanted, group: group, request) }
        return try await begin(source, in: wanted.repository, confirmed: wanted.confirm, request) { (restore, state) throws(APIRefusal) in
            guard isInPlace else { return try restore.newMachine(named: name, group: group, by: caller) }
            guard let machine = source.namesake(in: state), source.belongs(to: machine, state) else {
                throw APIRefusal(
                    .conflict, cause: "The pool no longer has the virtual machine of the backup \(source.shortName).",
                    remedy: RemedyDocument(
                        text: "Restore the backup as a new machine.",
                        commandLine: "Restore the backup as a new machine: `ovm backup restore \(source.shortName) --as NAME`."))
            }
            return try restore.replace(machine, keepsDisks: wanted.keepDisks == true)
        }
    }

    func attachBackup(_ request: APIRequest, _ wanted: AttachBackupRequest) async throws(APIRefusal) -> Reply<RestoreDocument> {
        _ = try await machine(wanted.vm, request)
        let source = try await RestoreSource.find(request.parameter("id"), for: request, api)
        return try await begin(source, in: wanted.repository, request) { (restore, state) throws(APIRefusal) in
            try restore.attach(wanted.disk, to: try state.machine(atPath: wanted.vm))
        }
    }

    func testBackup(_ request: APIRequest, _ wanted: TestBackupRequest) async throws(APIRefusal) -> Reply<RestoreDocument> {
        let caller = try await callers.caller(of: request)
        let machine = try await machine(request.parameter("name"), request)
        if let identifier = wanted.backup { _ = try await RestoreSource.find(identifier, for: request, api) }
        let listings = try await BackupHandlers(api: api).listings(for: request)
        let source = try await reads.look(request, .stale) { state, _ throws(APIRefusal) in
            try RestoreSource.find(wanted.backup, of: machine, among: listings, state)
        }.document
        return try await begin(source, in: wanted.repository, confirmed: wanted.confirm, request) { (restore, state) throws(APIRefusal) in
            let usual = state.plannedProbe(of: machine) ?? RestoreProbe()
            let probe = RestoreProbe(
                consoleText: wanted.consoleText ?? usual.consoleText, timeoutSeconds: wanted.timeoutSeconds ?? usual.timeoutSeconds)
            // The test of a manager must not fail because of the group's quota.
            return try restore.test(of: machine, probe, group: caller.role < .manager ? machine.group.map { .numbered($0) } : nil)
        }
    }

    func listRestoreTests(_ request: APIRequest) async throws(APIRefusal) -> Reply<Page<RestoreTestDocument>> {
        let page = try ListPage(request) { VirtualMachineName($0) }
        return try await reads.answerAside(request) { state, _ throws(APIRefusal) in
            let all = state.restoreTests.compactMap { test in state.machine(test.machine).map { (name: $0.name, test: test) } }
            let (tests, next) = page.cut(all.sorted { $0.name < $1.name }) { $0.name }
            let documents = tests.map { name, test in
                RestoreTestDocument(
                    vm: name.text, backup: test.backup.isEmpty ? nil : test.backup, testedAt: APITime(milliseconds: test.time.milliseconds),
                    cause: test.failure?.advice.text)
            }
            return Page(documents, next: next?.text)
        }
    }

    private func restoreDisk(_ source: RestoreSource, _ wanted: RestoreBackupRequest, group: GroupReference?, _ request: APIRequest)
        async throws(APIRefusal) -> Reply<RestoreDocument>
    {
        guard wanted.inPlace != true else { throw Self.withoutMachine(source) }
        let name = try wanted.name.map { (text) throws(APIRefusal) in try VolumeReading.name(text) }
        let state = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in state }.document
        let survivors = try await SurvivingFiles.find(in: state, for: request, api)
        let (disk, notes) = try source.disk(named: name, repository: wanted.repository, group: group, beside: survivors, state)
        let written = try await writes.write(.createVolume(disk), for: request.with(backup: source.backup))
        let read = try await writes.lookAfter(written) { state, _ throws(APIRefusal) in
            guard case .task(let id) = written.result, let task = state.task(id) else { throw PoolWrites.deletedSince(written.index) }
            var document = RestoreDocument(vm: nil, backup: source.backup.id, task: id.number, notes: notes)
            document.disk = task.subjectName
            return document
        }
        return Reply(read.document, read, status: 202, headers: read.document.task.map { [.location(API.showTask.path("\($0)"))] } ?? [])
    }

    private static func withoutMachine(_ source: RestoreSource) -> APIRefusal {
        APIRefusal(
            .conflict, cause: "The backup \(source.shortName) has a disk without a virtual machine.",
            remedy: RemedyDocument(
                text: "Restore it as a new disk.", commandLine: "Restore it as a new disk: `ovm backup restore \(source.shortName)`."))
    }

    private func machine(_ name: String, _ request: APIRequest) async throws(APIRefusal) -> VirtualMachine {
        try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in try state.machine(atPath: name) }.document
    }

    private func begin(
        _ source: RestoreSource, in repository: String?, confirmed: [String]? = nil, _ request: APIRequest,
        _ command: (inout MachineRestore, PoolView) throws(APIRefusal) -> PoolCommand
    ) async throws(APIRefusal) -> Reply<RestoreDocument> {
        guard source.backup.subject.kind == .machine else { throw Self.withoutMachine(source) }
        let saved = try await source.read(SavedMachine.self, from: SavedMachine.file, for: request, api)
        let state = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in state }.document
        let survivors = try await SurvivingFiles.find(in: state, for: request, api)
        var restore = try MachineRestore(source, saved, repository: repository, beside: survivors, state, api.review)
        if try await callers.caller(of: request).role == .administrator { try await restore.findLostBootFiles(for: request, api) }
        let command = try command(&restore, state)
        // The pool refuses such settings from all other roles.
        if try await callers.caller(of: request).role == .administrator,
            let refusal = try ReturnReview(command, state, api.review).refusal(unlessAmong: confirmed)
        {
            throw refusal
        }
        try await api.restoreBootFiles(restore.preparations, for: request)
        let written = try await writes.write(command, for: request.with(backup: source.backup))
        let read = try await writes.lookAfter(written) { [notes = restore.notes] state, _ throws(APIRefusal) in
            // After a repeated request, the result is that of the first one.
            var (machine, task) = (VirtualMachine?.none, PoolTask?.none)
            if case .machine(let id) = written.result { machine = state.machine(id) }
            if case .task(let id) = written.result {
                task = state.task(id)
            } else {
                task = machine.flatMap { state.task(TaskID($0.createdAt.number)) }
            }
            guard let name = machine?.name.text ?? task?.subjectName else { throw PoolWrites.deletedSince(written.index) }
            return RestoreDocument(vm: name, backup: source.backup.id, task: task?.id.number, notes: notes)
        }
        return Reply(read.document, read, status: 202, headers: read.document.task.map { [.location(API.showTask.path("\($0)"))] } ?? [])
    }
}
