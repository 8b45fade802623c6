import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The pool's state says what a volume should be. These facts say what it is: files can disappear, and uploads can stop.
struct PresentVolumeStatus: Handlers {
    let api: PoolAPI

    func add(to volumes: inout [VolumeDocument], _ state: PoolView, _ context: AnswerContext) async {
        await markMissing(&volumes, state, context)
        await explainUploads(&volumes)
    }

    /// Marks complete volumes whose files do not exist. Only a server that sees their repository can tell.
    private func markMissing(_ volumes: inout [VolumeDocument], _ state: PoolView, _ context: AnswerContext) async {
        var files: [RepositoryID: [String: Int]] = [:]
        for (index, document) in volumes.enumerated() {
            guard let volume = state.volume(VolumeID(document.id)), volume.state.isComplete else { continue }
            files[volume.repository, default: [:]][volume.file] = index
        }
        for id in files.keys.sorted() {
            guard let known = files[id], let repository = state.repository(id), !state.isUnreachable(repository),
                state.servers(seeing: repository).contains(where: { $0.id == context.answeredBy })
            else { continue }
            for file in await api.volumes.missing(among: known.keys.sorted(), in: repository.place) {
                guard let index = known[file] else { continue }
                let noun = volumes[index].kind == VolumeKind.iso.rawValue ? "iso" : "disk"
                volumes[index].status = VolumeStatusWord.missing.rawValue
                volumes[index].cause = "The file \(volumes[index].path) does not exist."
                volumes[index].remedy = RemedyDocument(
                    "Restore it from a backup, or delete the \(noun == "iso" ? "ISO file" : "disk") from the pool",
                    command: "\(noun) delete \(volumes[index].name)", action: "\(noun)-rm", target: volumes[index].name)
            }
        }
    }

    /// Says which uploads wait for their clients. They look like running ones otherwise.
    private func explainUploads(_ volumes: inout [VolumeDocument]) async {
        guard volumes.contains(where: { $0.uploadTo != nil }) else { return }
        let paused = await api.pool.taskProgress().filter { $0.phase == .uploadPaused }
        for index in volumes.indices where volumes[index].uploadTo != nil {
            guard let progress = paused.first(where: { $0.task.number == volumes[index].task }) else { continue }
            volumes[index].cause = "The upload was interrupted at \((progress.permille ?? 0) / 10) %."
            volumes[index].remedy = RemedyDocument(
                "Upload the same file again, or cancel the upload", command: "task cancel \(progress.task)", action: "task-cancel",
                target: progress.task.description)
        }
    }
}
