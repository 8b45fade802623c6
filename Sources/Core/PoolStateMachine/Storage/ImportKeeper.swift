import PoolModel

/// Deletes the machine of an import that fails or is cancelled, so that the import can be repeated. The package stays for that.
/// It is made before the command is applied.
struct ImportKeeper {
    private let job: TaskID

    /// Nil if the command cannot end an import.
    init?(before command: PoolCommand, _ state: PoolState) {
        switch command {
        case .storageReported(let id, _, _, _, _), .cancelTask(let id): job = id
        default: return nil
        }
        guard state.storageJobs[job]?.isImport == true else { return nil }
    }

    func follow(_ state: inout PoolState) {
        guard let task = state.tasks[job], task.state == .failed || task.state == .cancelled, let id = task.machine,
            let machine = state.machines[id], state.tasks[state.context.newTask] == nil
        else { return }
        // Somebody may have started the machine without its missing disk. Its other disks then have new data.
        guard machine.epoch == PlacementEpoch.none else { return }
        // Another machine may have written to a disk that was ready early.
        guard !state.storage.volumes(of: machine).contains(where: { $0.madeWith == id && $0.formerUse != nil }) else { return }
        do throws(Refused) {
            _ = try state.perform(.machine(.numbered(id), .delete(withDisks: true)), as: task.principal.withoutToken)
        } catch {
            state.context.note(machine, .machineChanged, .machineOfImportStays(vm: machine.name, cause: error.refusal.message))
        }
    }
}
