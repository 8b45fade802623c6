/// The current step of a task on a server. People and programs read the raw values. New values may be added, but existing ones never
/// change.
package enum TaskPhase: String, Hashable, Sendable, CaseIterable {
    case creating = "creating domain"
    case starting = "starting"
    case askingGuest = "asking the guest to shut down"
    case waitingForGuest = "waiting for the guest to shut down"
    case dumping = "dumping the guest's memory"
    case destroying = "destroying domain"
    case pausing = "pausing"
    case unpausing = "resuming the guest"
    case resizing = "changing its size"
    case changingDevice = "changing its devices"
    case suspending = "writing its memory to disk"
    case restoring = "reading its memory from disk"
    case sending = "sending its memory"
    case sendingDisks = "sending its disks"
    case preparingStorage = "preparing the storage"
    case creatingVolume = "creating the volume"
    case copying = "copying"
    case receiving = "receiving the upload"
    /// The client has sent nothing for a while. It may have been interrupted.
    case uploadPaused = "waiting for the rest of the upload"
    case downloading = "downloading"
    case fetching = "reading the backup"
    case converting = "converting the disk image"
    case checkingVolume = "checking the file"
    case backingUp = "backing up"
    case tendingBackups = "working on the backup target"
    case deletingVolume = "deleting the volume"
    /// A step failed and will be retried. The task's cause says why.
    case retrying = "waiting to try again"
    /// The server has begun the task, and sends no reports any more. The task's cause says what to do.
    case serverSilent = "waiting for its server"
    /// The server of a start does not reach the repository of a disk.
    case storageSilent = "waiting for its storage"
    /// A phase of a newer agent that this version does not know.
    case other = "working"
}

/// The progress of a task, as the working server reports it.
///
/// It is soft state: it is in no log and decides nothing. It is lost when the master fails, and reported again within a second.
package struct TaskProgress: Hashable, Sendable {
    package let task: TaskID
    package let phase: TaskPhase
    /// The finished part of the phase, 0 to 1,000. Nil if it is unknown.
    package let permille: Int?
    /// The time since the master received the report.
    package let age: Duration

    /// - Precondition: `permille` is nil or 0 to 1,000.
    package init(task: TaskID, phase: TaskPhase, permille: Int? = nil, age: Duration = .zero) {
        precondition(permille.map { (0...1_000).contains($0) } ?? true, "a task was at \(permille ?? 0) per mille")
        self.task = task
        self.phase = phase
        self.permille = permille
        self.age = age
    }

    package func aged(by age: Duration) -> TaskProgress { TaskProgress(task: task, phase: phase, permille: permille, age: age) }

    /// The maximum numbers of tasks in one server's report, and in one answer of the master.
    package static let mostOfServer = 256
    package static let mostOfPool = 1_000
    /// The time for which a report is valid if no newer one follows.
    package static let lifetime = Duration.seconds(5)
}
