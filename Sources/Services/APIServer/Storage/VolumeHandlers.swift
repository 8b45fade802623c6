import AgentCore
import AgentPorts
import APIDocuments
import MachineDrafts
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The volumes: disks, ISO files and packages.
struct VolumeHandlers: Handlers {
    static let routes = [
        Route(API.listVolumes, listVolumes),
        Route(API.createVolume, createVolume),
        Route(API.showVolume, showVolume),
        Route(API.changeVolume, changeVolume),
        Route(API.deleteVolume, deleteVolume),
        Route(DiskMoveAPI.moveVolume, moveVolume),
    ]

    let api: PoolAPI

    func listVolumes(_ request: APIRequest) async throws(APIRefusal) -> Reply<Page<VolumeDocument>> {
        let page = try ListPage(request) { VolumeName($0) }
        let kind = try request.query["kind"].map { (word) throws(APIRefusal) in
            try VolumeReading.volumeKind(word, among: VolumeKind.allCases)
        }
        return try await reads.answerAside(request) { (state, _) throws(APIRefusal) in
            let repository = try request.query["repository"].map { (name) throws(APIRefusal) in try state.repository(atPath: name).id }
            let machine = try request.query["vm"].map { (name) throws(APIRefusal) in try state.machine(atPath: name) }
            let candidates = machine.map { state.volumes(of: $0) } ?? repository.map { state.volumes(of: $0) } ?? Array(state.volumes)
            let wanted = candidates.filter { volume in
                (kind ?? volume.kind) == volume.kind && (repository ?? volume.repository) == volume.repository
            }
            let (volumes, next) = page.cut(wanted) { $0.name }
            return Page(volumes.map { VolumeDocument($0, state) }, next: next?.text)
        } complete: { list, state, context in
            await PresentVolumeStatus(api: api).add(to: &list.elements, state, context)
        }
    }

    func showVolume(_ request: APIRequest) async throws(APIRefusal) -> Reply<VolumeDocument> {
        try await reads.answerAside(request, Self.volume(request.parameter("name"))) { volume, state, context in
            var volumes = [volume]
            await PresentVolumeStatus(api: api).add(to: &volumes, state, context)
            volume = volumes[0]
        }
    }

    private static func volume(_ name: String, after written: Written? = nil) -> View<VolumeDocument> {
        { state, _ throws(APIRefusal) in
            var volume = VolumeDocument(try state.volume(atPath: name), state)
            volume.task = volume.task ?? written.flatMap(state.unsuccessfulTask)
            return volume
        }
    }

    func createVolume(_ request: APIRequest, _ wanted: CreateVolumeRequest) async throws(APIRefusal) -> Reply<VolumeDocument> {
        let read = try VolumeReading(wanted, restoring: try await RepositoryFileHandlers(api: api).restoredSize(of: wanted, request))
        let definition = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in try read.definition(in: state) }
            .document
        let written = try await writes.write(.createVolume(definition), for: request)
        let made = try await writes.lookAfter(written, Self.volume(definition.name.text, after: written))
        var location = API.showVolume.path(definition.name.text)
        if wanted.upload != nil, let task = made.document.task { location = made.document.uploadTo ?? API.showUpload.path(String(task)) }
        return Reply(made.document, made, status: 201, headers: [.location(location)])
    }

    /// Makes each change with a command of its own.
    func changeVolume(_ request: APIRequest, _ wanted: ChangeVolumeRequest) async throws(APIRefusal) -> Reply<VolumeDocument> {
        var name = request.parameter("name")
        let changes = try wanted.changes()
        try request.checkDryRun(ofCommands: changes.count)
        var newest: (read: Reading<VolumeDocument>, result: CommandResult)?
        for (number, change) in changes.enumerated() {
            let written = try await writes.write(.volume(try References.volume(named: name), change), for: request.part(number))
            if case .rename(let new) = change { name = new.text }
            newest = (try await writes.lookAfter(written, about: .volume(name), Self.volume(name, after: written)), written.result)
        }
        guard let newest else { return try await reads.answer(request, Self.volume(name)) }
        guard case .task(let task) = newest.result else { return Reply(newest.read.document, newest.read) }
        return Reply(newest.read.document, newest.read, status: 202, headers: [.location(API.showTask.path(task.description))])
    }

    func moveVolume(_ request: APIRequest, _ wanted: MoveVolumeRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        let disk = try References.volume(named: request.parameter("name"))
        return try await MachineActionHandlers(api: api).beginTask(
            .volume(disk, .move(to: try References.repository(named: wanted.repository))), request)
    }

    func deleteVolume(_ request: APIRequest) async throws(APIRefusal) -> Reply<DoneDocument> {
        try await writes.writeEnding(.volume(try References.volume(named: request.parameter("name")), .delete), for: request)
    }

    // MARK: Reading

}

extension ChangeVolumeRequest {
    /// The new size comes last, because it begins a task.
    fileprivate func changes() throws(APIRefusal) -> [VolumeRequest] {
        var changes: [VolumeRequest] = []
        if let approved { changes.append(.approve(approved)) }
        if let group { changes.append(.assign(try References.group(named: group))) }
        // A new group ends the approval.
        if approved == true, group != nil { changes.append(.approve(true)) }
        if let name { changes.append(.rename(try VolumeReading.name(name))) }
        if let sizeMiB { changes.append(.resize(try RequestValues.volumeSize(sizeMiB))) }
        return changes
    }
}

extension PoolView {
    /// The task of a write, if it has failed or was cancelled before the answer. A client that waits must still learn of that.
    func unsuccessfulTask(of written: Written) -> UInt64? {
        task(TaskID(written.index.number)).flatMap { $0.state.hasEnded && $0.state != .done ? $0.id.number : nil }
    }
}
