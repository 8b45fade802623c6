import PoolModel
import PoolStateMachine

/// Each disk of a machine is a living volume, a released path, or an administrator's choice.
///
/// A user may name a path while a volume has it. So a path that came to a machine as a volume must stay one for as long as a machine has
/// it. All other paths were reviewed as paths.
struct DiskPathChecks {
    /// The paths of the volumes that a machine had after the last entry, sorted.
    private var usedVolumes: [String] = []

    /// - Returns: a sentence if a machine has kept the path of a volume that is gone.
    mutating func follow(_ command: PoolCommand, _ state: PoolState) -> String? {
        guard !command.isAboutTag else { return nil }
        func isUsed(_ path: String) -> Bool { !state.machines.conflicting(with: MachineDisk(path, .write)).isEmpty }
        let lost = usedVolumes.first { state.volumes.at($0) == nil && isUsed($0) }
        usedVolumes = state.volumes.values.map(state.path(of:)).filter(isUsed).sorted()
        return lost.map { "A virtual machine keeps the path \($0), but its volume is gone." }
    }
}

extension PoolCommand {
    fileprivate var isAboutTag: Bool {
        switch self {
        case .machine(_, .putTag), .machine(_, .deleteTag): true
        default: false
        }
    }
}
