import DequeModule
import PoolModel

/// The entry that is being applied, with the tasks and the events. Each subject gets it beside its own tables.
struct ApplyContext: Sendable {
    /// The index of the entry. Between two entries it is that of the last one.
    private(set) var index = LogIndex.zero
    /// The newest time that any proposer's clock has shown, unless an administrator has corrected it since.
    private(set) var time = PoolTime.zero
    /// The data format by which entries are applied.
    var formatVersion: Int = 1
    private(set) var tasks: [TaskID: PoolTask] = [:]
    /// In the order in which they ended.
    private(set) var endedTasks: Deque<TaskID> = []
    private(set) var events = EventHistory()
    /// Nil between two entries.
    private var entry: PoolEntry?
    /// The number of the entry's events so far.
    private var ordinal = 0

    init() {}

    init(restoring parts: PoolStateParts) {
        (index, time) = (parts.appliedIndex, parts.poolTime)
        formatVersion = parts.formatVersion
        for task in parts.tasks { tasks[task.id] = task }
        endedTasks = Deque(parts.endedTasks)
        events = EventHistory(
            restoring: parts.events, droppedUpTo: parts.eventsDroppedUpTo, tagsDroppedUpTo: parts.tagEventsDroppedUpTo,
            digest: parts.eventDigest)
    }

    // MARK: The entry

    /// - Parameter entry: nil for an entry that belongs to Raft itself.
    /// - Precondition: `next` follows the present index.
    mutating func begin(_ entry: PoolEntry?, at next: LogIndex) {
        precondition(next == index.next, "entry \(next) was applied after \(index)")
        self.entry = entry
        index = next
        ordinal = 0
        if let entry { time = max(time, entry.proposedAt) }
    }

    mutating func end() { entry = nil }

    private var present: PoolEntry {
        guard let entry else { preconditionFailure("no entry is being applied") }
        return entry
    }

    var principal: Principal { present.principal }
    /// The account that gave the command. Nil for root and for the pool's own agents.
    var account: AccountID? { if case .operator(_, let account, _) = principal { account } else { nil } }
    var proposedAt: PoolTime { present.proposedAt }
    /// The beginning of a lifetime that the entry sets. A clock that is behind must not shorten it.
    var startOfLife: PoolTime { decides(by: .lifetimeCountsFromPoolTime) ? time : proposedAt }
    /// The server that has received the command from a client.
    var receiver: ServerID? { present.request?.member }

    mutating func setPrincipal(_ principal: Principal) {
        entry = PoolEntry(
            command: present.command, principal: principal, proposedAt: present.proposedAt, reason: present.reason, request: present.request
        )
    }

    /// Sets the pool's time back to that of the entry.
    mutating func correctTime() { time = proposedAt }

    // MARK: Tasks

    /// The number of the task that the present entry begins.
    var newTask: TaskID { TaskID(index.number) }

    mutating func add(_ task: PoolTask) { tasks[task.id] = task }

    mutating func endTask(_ id: TaskID, _ state: PoolTaskState, cause: Message) {
        setTask(id, state, cause: cause)
        tasks[id]?.endedAt = time
        tasks[id]?.changedAt = index
        endedTasks.append(id)
        // Only the newest ended tasks are kept.
        while endedTasks.count > PoolLimits.tasks, let oldest = endedTasks.popFirst() { tasks[oldest] = nil }
    }

    /// Takes back the end of a task whose storage job was only its first part. Only the entry that has ended the task may do that.
    mutating func reopenTask(_ id: TaskID) {
        guard tasks[id]?.endedAt != nil, let position = endedTasks.lastIndex(of: id) else { return }
        endedTasks.remove(at: position)
        tasks[id]?.endedAt = nil
        tasks[id]?.state = .running
    }

    mutating func setTask(_ id: TaskID, _ state: PoolTaskState, cause: Message) {
        guard tasks[id]?.state != state || tasks[id]?.cause != cause else { return }
        tasks[id]?.state = state
        tasks[id]?.cause = cause
        tasks[id]?.changedAt = index
    }

    // MARK: Events

    /// Adds an event, which people can read with `ovm event ls`.
    ///
    /// - Parameters:
    ///   - subject: decides who sees the event. Without one, only readers of the whole pool see it.
    ///   - requester: the principal that asked for this earlier. Nil if the entry's own principal did.
    mutating func note(
        _ objectKind: PoolObjectKind, _ object: String, _ kind: PoolEventKind, _ message: Message, _ subject: EventSubject? = nil,
        for requester: Principal? = nil
    ) {
        let entry = present
        events.append(
            PoolEvent(
                index: index, ordinal: ordinal, time: time, principal: requester ?? entry.principal, reason: entry.reason,
                objectKind: objectKind.rawValue, object: object, kind: kind.rawValue, message: message.bounded, subject: subject),
            reportedBy: entry.principal)
        ordinal += 1
    }

    /// Adds an event about a volume, a template, or a task about one of them.
    mutating func note(_ objectKind: PoolObjectKind, _ object: String, _ kind: PoolEventKind, _ message: Message, _ owners: ObjectOwners?) {
        note(objectKind, object, kind, message, owners.map { EventSubject(machine: nil, owner: $0.owner, group: $0.group) })
    }

    mutating func note(_ volume: Volume, _ kind: PoolEventKind, _ message: Message) {
        note(.volume, volume.name.text, kind, message, volume.owners)
    }

    mutating func note(_ machine: VirtualMachine, _ kind: PoolEventKind, _ message: Message, for requester: Principal? = nil) {
        note(.machine, machine.name.text, kind, message, EventSubject(machine), for: requester)
    }

    /// Adds an event for an entry that belongs to Raft itself. Such an entry has no principal, so the event names the server.
    mutating func noteWithoutCommand(_ server: Server, _ kind: PoolEventKind, _ message: Message) {
        let event: PoolEvent = PoolEvent(
            index: index, ordinal: ordinal, time: time, principal: .server(server.id), reason: "",
            objectKind: PoolObjectKind.server.rawValue,
            object: server.name.text, kind: kind.rawValue, message: message.bounded)
        events.append(event, reportedBy: .server(server.id))
        ordinal += 1
    }

    /// Keeps only the digest of the events. For a copy of the state.
    mutating func dropEvents() { events = events.emptied }
}
