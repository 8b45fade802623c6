import APIDocuments
import PoolModel
import PoolStateMachine
import PoolViews

/// The documents of all lists, as one kind of reader sees them.
///
/// An update creates the documents of those objects only that have changed. Some documents also change with other objects, or with time:
/// the rules that are broken, or the obstacle of a machine that waits for a server. A review finds these changes. It costs more, so there
/// are fewer reviews than updates.
struct LiveDocuments: Sendable {
    private(set) var machines = LiveTable<MachineDocument>()
    private(set) var servers = LiveTable<ServerDocument>()
    private(set) var tasks = LiveTable<TaskDocument>()
    private(set) var rules = LiveTable<RuleDocument>()
    private(set) var repositories = LiveTable<RepositoryDocument>()
    private(set) var volumes = LiveTable<VolumeDocument>()
    private(set) var templates = LiveTable<TemplateDocument>()
    private(set) var pool: LivePoolDocument?
    /// The version at which the document of the pool last changed.
    private(set) var poolVersion: UInt64 = 0

    /// Counts the changes, from 1. It is 0 until the first state has arrived.
    private(set) var version: UInt64 = 0
    /// The log index that the documents reflect.
    private(set) var index = LogIndex.zero
    private var master: ServerID?
    private var surroundings: LiveSurroundings?
    /// Whether a review has seen the newest state.
    private var isReviewed = false
    /// All paths of disks that a changed machine has had. The documents of these volumes name the machine.
    private var diskPaths: [UInt64: Set<String>] = [:]
    private var progress: [UInt64: TaskProgressDocument] = [:]
    private(set) var hasRunningTasks = false

    /// Compares the documents with a state. An older state is ignored.
    ///
    /// - Parameters:
    ///   - master: the Server Pool Master, as far as this server knows.
    ///   - isReview: whether to look for changes that no object records.
    mutating func update(to state: PoolView, master: ServerID?, voters: [ServerID], isReview: Bool) {
        let isFirst = version == 0
        guard isFirst || state.appliedIndex >= index else { return }
        let isNew = isFirst || state.appliedIndex > index || master != self.master
        if isNew { isReviewed = false }
        guard isNew || isReview else { return }
        // The web UI begins its history with these documents, so a lost server must not wait for the next review.
        let hasMoved = surroundings?.withoutOwners != LiveSurroundings(withoutOwners: state)
        // Without a master, servers fall silent in this server's own view, and no log entry says so.
        let isThorough = isFirst || hasMoved || isReview && (!isReviewed || master == nil)
        let surroundings = isThorough ? LiveSurroundings(state) : self.surroundings
        let isElsewhere = surroundings != self.surroundings
        // Without a master, this server shows its own machines as it sees them, also without a log entry.
        let isOwnView = master == nil ? isReview : self.master == nil
        version += 1
        let turn = LiveTurn(version: version, index: state.appliedIndex, former: isFirst ? nil : index)
        index = state.appliedIndex
        self.master = master
        self.surroundings = surroundings

        let touched = updateMachines(state, turn, isReview: isReview, isElsewhere: isElsewhere || isOwnView)
        updateStorage(state, turn, touched: touched, isThorough: isThorough, isElsewhere: isElsewhere)
        servers.renew(state.activeServers, turn, suspecting: { _ in true }) { ServerDocument($0, state, master: master, voters: voters) }
        rules.renew(state.rules, turn, suspecting: { _ in isThorough }) { RuleDocument($0, state, isComplete: false) }
        updateTasks(state, turn, isReview: isReview)
        if isThorough {
            updatePool(state)
            isReviewed = true
        }
    }

    /// Takes over the progress of running tasks. The next review adds it to their documents.
    mutating func take(_ progress: [UInt64: TaskProgressDocument]) {
        // The time of a report is computed from its age, so it varies by a few milliseconds.
        self.progress = progress.merging(self.progress) { new, old in
            let isSame = (new.phase, new.permille) == (old.phase, old.permille)
            return isSame && abs(new.asOf.milliseconds - old.asOf.milliseconds) < 1_000 ? old : new
        }.filter { progress[$0.key] != nil }
    }

    /// Returns the volumes whose documents name a changed machine.
    private mutating func updateMachines(_ state: PoolView, _ turn: LiveTurn, isReview: Bool, isElsewhere: Bool) -> Set<VolumeID> {
        let former = machines.renew(
            state.storedMachines, turn,
            suspecting: { isElsewhere || isReview && ($0.machine.waitsForStart || !$0.machine.requirements.devices.isEmpty) },
            { MachineDocument($0.machine, state, isComplete: false) })
        guard turn.former != nil, let present = machines.changes(after: turn.version - 1) else { return [] }
        var paths: Set<String> = []
        for document in former + present.documents {
            diskPaths[document.id, default: []].formUnion(document.requirements.diskPaths)
            paths.formUnion(diskPaths[document.id] ?? [])
        }
        for machine in present.gone { diskPaths[machine] = nil }
        return Set(paths.compactMap { state.volume(atPathOnServers: $0)?.id })
    }

    private mutating func updateStorage(
        _ state: PoolView, _ turn: LiveTurn, touched: Set<VolumeID>, isThorough: Bool, isElsewhere: Bool
    ) {
        repositories.renew(state.repositories, turn, suspecting: { _ in isThorough }) { RepositoryDocument($0, state) }
        // The server that receives an upload can change while the volume stays the same.
        volumes.renew(
            state.volumes, turn, suspecting: { isElsewhere || $0.state.job != nil || touched.contains($0.id) },
            { VolumeDocument($0, state) })
        templates.renew(state.templates, turn, suspecting: { _ in isThorough }) { TemplateDocument($0, state, isComplete: false) }
    }

    private mutating func updateTasks(_ state: PoolView, _ turn: LiveTurn, isReview: Bool) {
        let (found, progress) = (state.tasks, progress)
        hasRunningTasks = found.contains { !$0.state.hasEnded }
        tasks.renew(found, turn, suspecting: { isReview && !$0.state.hasEnded }) { task in
            var document = TaskDocument(task, state)
            if !document.hasEnded { document.progress = document.progress ?? progress[document.id] }
            return document
        }
    }

    private mutating func updatePool(_ state: PoolView) {
        guard let summary = state.pool else { return }
        let document = LivePoolDocument(PoolDocument(present: state, summary))
        guard document != pool else { return }
        (pool, poolVersion) = (document, version)
    }
}

/// The facts about other objects that the documents of machines and volumes repeat. If one changes, all documents are compared.
struct LiveSurroundings: Equatable, Sendable {
    /// The further facts that decide whether a server could take a protected machine.
    private struct Equipment: Equatable, Sendable {
        let roles: ServerRoles
        let isGone: Bool
        let canProtect: Bool
        let domainTypes: [DomainType]?
        let bridges: [NetworkBridge]?
        let roots: [StorageRoot]

        init(_ server: Server, _ state: PoolView) {
            roles = server.roles
            isGone = server.death != nil || server.mustJoinAgain
            canProtect = state.obstacleToProtection(on: server) == nil
            domainTypes = server.facts?.domainTypes
            bridges = server.facts?.bridges
            let reported: [StorageRoot] = server.facts?.storageRoots ?? []
            roots = reported.map { StorageRoot(path: $0.path, isShared: $0.isShared, capacity: .zero, identity: $0.identity) }
        }
    }

    private let equipment: [Equipment]
    private let reachable: [ServerID: Bool]
    /// The repositories that each server sees, and those that fail there.
    private let storage: [[UniqueIdentifier]]
    private let failedChecks: [FailedChecks?]
    private let membersChangedAt: LogIndex
    private let groups: [GroupID: GroupName]
    private let repositories: [RepositoryID: RepositoryName]
    private let templates: [TemplateID: LogIndex]
    /// A revoked account has an empty name.
    private var owners: [AccountID: String] = [:]
    /// The protected machines that no other server could take. That changes with the starts of other machines, and with rules.
    private var withoutSpare: Set<VirtualMachineID> = []

    init(_ state: PoolView) {
        self.init(withoutOwners: state)
        for stored in state.storedMachines where state.awaitsSpare(stored.machine) { withoutSpare.insert(stored.machine.id) }
        for owner in state.storedMachines.compactMap(\.machine.owner) { add(owner, state) }
        for volume in state.volumes {
            if let owner = volume.owner { add(owner, state) }
            if let owner = volume.formerUse?.owners.owner { add(owner, state) }
        }
    }

    /// Takes little time, because it looks at no machine.
    init(withoutOwners state: PoolView) {
        equipment = state.activeServers.map { Equipment($0, state) }
        reachable = Dictionary(uniqueKeysWithValues: state.activeServers.map { ($0.id, $0.isReachable && $0.isSessionOpen) })
        storage = state.activeServers.map { ($0.facts?.repositories.map(\.identity) ?? []) + $0.oldCopies.map(\.repository) }
        failedChecks = state.activeServers.map { $0.facts?.failedChecks }
        membersChangedAt = state.membersChangedAt
        groups = state.groups.mapValues(\.name)
        repositories = Dictionary(uniqueKeysWithValues: state.repositories.map { ($0.id, $0.name) })
        templates = Dictionary(uniqueKeysWithValues: state.templates.map { ($0.id, $0.changedAt) })
    }

    var withoutOwners: LiveSurroundings {
        var rest = self
        rest.owners = [:]
        rest.withoutSpare = []
        return rest
    }

    private mutating func add(_ owner: AccountID, _ state: PoolView) {
        if owners[owner] == nil { owners[owner] = state.ownerName(owner) ?? "" }
    }
}
