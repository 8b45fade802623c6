import PoolModel

/// Deletes the machine or the template of an import that fails or is cancelled, so that the import can be repeated.
/// The package stays for that. The keeper is made before the command is applied.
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
        guard let task = state.tasks[job], task.state == .failed || task.state == .cancelled, state.tasks[state.context.newTask] == nil
        else { return }
        if let id = task.machine { deleteMachine(id, of: task, &state) }
        if case .template(let id) = task.subject { deleteTemplate(id, of: task, &state) }
    }

    private func deleteTemplate(_ id: TemplateID, of task: PoolTask, _ state: inout PoolState) {
        guard let template = state.storage.template(.numbered(id)) else { return }
        // A machine may read a disk that was ready early.
        let disks = template.volumes.compactMap { state.volumes[$0] }
        guard disks.allSatisfy({ state.machines(having: $0).isEmpty }) else { return }
        do throws(Refused) {
            _ = try state.perform(.template(.numbered(id), .delete), as: task.principal.withoutToken)
        } catch {
            let message = Message.templateOfImportStays(template: template.name, cause: error.refusal.message)
            state.context.note(.template, template.name.text, .templateChanged, message, template.owners)
        }
    }

    private func deleteMachine(_ id: VirtualMachineID, of task: PoolTask, _ state: inout PoolState) {
        guard let machine = state.machines[id] else { return }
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
