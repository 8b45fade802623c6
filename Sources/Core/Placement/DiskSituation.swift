package import PoolModel

/// The pool's knowledge of a machine's disks: the shared storage, the server with the other disks, and the other machines that use them.
package struct DiskSituation: Hashable, Sendable {
    /// The repositories around the disks, the innermost first. Each one has an identity, also for files that are no volumes.
    package let folders: [RepositoryPlace]
    /// The server that has those disks of the machine that are not shared. Nil while it is unknown.
    package let home: DiskHome?
    /// Other machines that have one of the disks open in a way that excludes this machine.
    package let holders: [DiskHolder]
    /// The storage roots that a server must report as shared. Their network storage may not be mounted yet.
    package let neededRoots: [String]
    /// The disks that are volumes of the pool. No other rule about the place of a disk applies to them.
    package let volumes: [VolumeDisk]
    /// The servers that see an old copy of one of the repositories.
    package var oldCopies: [ServerID: RepositoryName] = [:]
    /// The repository on an old copy of which the machine has run.
    package var strayedFrom: RepositoryName?

    package init(
        folders: [RepositoryPlace] = [], home: DiskHome? = nil, holders: [DiskHolder] = [], neededRoots: [String] = [],
        volumes: [VolumeDisk] = []
    ) {
        self.folders = folders
        self.home = home
        self.holders = holders
        self.neededRoots = neededRoots
        self.volumes = volumes
    }

    func isVolume(_ path: String) -> Bool { volumes.contains { $0.path == path } }

    /// The storage that a server sees at a path. Nil if no storage root of the server contains the path, or if the facts are unknown.
    package func storage(of path: String, on facts: ServerFacts?) -> DiskStorage? {
        guard StoragePath.isAbsolute(path), !isVolume(path) else { return .network }
        let isNeeded = isOnNeededRoot(path)
        guard let facts else { return isNeeded ? .network : nil }
        if let folder = folder(around: path, on: facts) { return .identified(folder.identity.description) }
        if isNeeded { return .network }
        guard let root = PlacementPlanner.root(of: path, facts) else { return nil }
        if let identity = root.identity { return .identified(identity) }
        return root.isShared ? .network : .local
    }

    /// The innermost repository around a path that the server sees.
    func folder(around path: String, on facts: ServerFacts) -> RepositoryPlace? {
        folders.first { folder in
            folder.encloses(path) && facts.repositories.contains { $0.identity == folder.identity }
        }
    }

    private func isOnNeededRoot(_ path: String) -> Bool { neededRoots.contains { StoragePath.isAt(path, orBelow: $0) } }

    /// Whether two servers have the same disk at a path, as far as they report it.
    package func isSame(_ path: String, on one: ServerFacts?, and other: ServerFacts?) -> Bool {
        switch (storage(of: path, on: one), storage(of: path, on: other)) {
        // One of them may not have mounted the storage yet.
        case (.network?, .identified?), (.identified?, .network?): isOnNeededRoot(path)
        case (let one?, let other?): one == other && one != .local
        case (let known?, nil), (nil, let known?): known == .network
        case (nil, nil): true
        }
    }

    /// Returns the first machine that keeps this server from opening a disk.
    ///
    /// Only another identity proves that the other server has another disk. Without one, that server may have lost the storage while its
    /// machine still writes there. And a server reports the identities of a limited number of devices, so this device may be missing in its
    /// list. A holder with another path counts only if the identities are equal, or if the list is full.
    package func holder(on server: ServerID, _ facts: ServerFacts) -> DiskHolder? {
        holders.first { holder in
            let own = storage(of: holder.path, on: facts)
            if case (.identified(let identity)?, .identified(let other)?) = (own, holder.storage) { return identity == other }
            let isListFull = facts.storageRoots.count >= PoolLimits.storageRoots
            if holder.hasOtherPath { return isListFull }
            guard holder.server != server, let own else { return true }
            guard own == .local, StoragePath.isBelow(holder.path, "/dev") else { return own != .local }
            if case .identified? = holder.storage { return true }
            return isListFull
        }
    }
}

/// The storage of a disk, as one server sees it.
package enum DiskStorage: Hashable, Sendable {
    /// The storage reports an identity: that of a repository, or that of a device.
    case identified(String)
    /// A folder on a network file system without an identity, or a disk that every server opens over the network.
    case network
    /// A disk of this server alone.
    case local
}

/// The server that has those disks of a machine that are not shared.
package struct DiskHome: Hashable, Sendable {
    package let server: ServerID
    package let name: ServerName
    /// Nil for a server that was removed.
    package let facts: ServerFacts?

    package init(server: ServerID, name: ServerName, facts: ServerFacts?) {
        self.server = server
        self.name = name
        self.facts = facts
    }
}

/// A virtual machine that has a disk open.
package struct DiskHolder: Hashable, Sendable {
    /// The path as the refused machine spells it.
    package let path: String
    /// Nil if the reader may not see the machine.
    package let machine: VirtualMachineName?
    package let server: ServerID
    package let name: ServerName
    /// Whether the machine is suspended. The image of its memory then contains parts of the file systems on its disks.
    package let isSuspended: Bool
    /// The storage that its server sees at the path.
    package let storage: DiskStorage?
    /// Whether the machine has opened the disk under another path. Then only the identity shows that it is the same disk.
    package let hasOtherPath: Bool

    package init(
        path: String, machine: VirtualMachineName?, server: ServerID, name: ServerName, isSuspended: Bool, storage: DiskStorage? = nil,
        hasOtherPath: Bool = false
    ) {
        self.path = path
        self.machine = machine
        self.server = server
        self.name = name
        self.isSuspended = isSuspended
        self.storage = storage
        self.hasOtherPath = hasOtherPath
    }

    /// The use of the disk, as a text that follows the path and "because".
    package var message: Message {
        .diskHolder(suspended: isSuspended, vm: machine)
    }
}

extension PlacementRefusal {
    /// Returns the remedy for an operator, with a working command in the last sentence. Nil if the reason says enough.
    ///
    /// - Parameter machine: the refused machine.
    package func remedy(for machine: VirtualMachineName) -> Message? {
        switch self {
        case .diskInUse(let holder):
            guard let holder = holder.machine.map({ (name: $0, isSuspended: holder.isSuspended) }) else {
                return .chooseAnotherDisk(vm: machine)
            }
            guard !holder.isSuspended else {
                return .resumeAndStopHolder(holder: holder.name)
            }
            return .detachOrStopHolder(holder: holder.name)
        case .diskElsewhere(let path, _):
            return .preferServerWithCopy(sharing: Self.adviceAboutSharing(path), vm: machine)
        case .diskServerUnknown(let path):
            return .tieToServer(sharing: Self.adviceAboutSharing(path), vm: machine)
        case .runsUnmanaged(let copy):
            return .shutDownInstance(server: copy.name, vm: machine, domain: copy.domain)
        case .volumeIncomplete(let volume, let defect): return defect.remedy(for: volume)
        case .repositoryNotSeen(let repository, _):
            return .mountRepository(repository: repository)
        case .oldCopy(let repository): return .acceptOrMountRepository(repository: repository)
        case .ranOnOldCopy(let repository): return .settleStrayMachine(vm: machine, repository: repository)
        case .storageNotMounted(let root):
            return .mountRoot(path: root, vm: machine)
        default: return nil
        }
    }

    /// The advice for storage that several servers see without knowing that it is the same.
    private static func adviceAboutSharing(_ path: String) -> Message {
        guard !StoragePath.isBelow(path, "/dev") else {
            return .useStableSANPath
        }
        let folder = path.lastIndex(of: "/").map { String(path[..<$0]) } ?? path
        return .addSharedFolder(folder: folder)
    }
}

extension PlacementPlanner {
    /// Returns the storage root of a server that contains this path, or that is this device. Of several, returns the deepest, because it
    /// was mounted last. Nil if there is none.
    package static func root(of path: String, _ facts: ServerFacts) -> StorageRoot? {
        var deepest: StorageRoot?
        for root in facts.storageRoots where root.path.utf8.count > deepest?.path.utf8.count ?? -1 {
            let isHere = StoragePath.isBelow(path, root.path) || root.identity != nil && StoragePath.normalized(path) == root.path
            if isHere { deepest = root }
        }
        return deepest
    }

    /// Returns the reason why a machine cannot open its disks on this server.
    ///
    /// - Parameter place: the place of the server among the candidates.
    static func refusalOfDisks(
        on server: ServerID, at place: Int, _ facts: ServerFacts, _ question: PlacementQuestion
    ) -> PlacementRefusal? {
        let isMounted = { (root: String) in facts.storageRoots.contains { $0.path == root && $0.isShared } }
        if let repository = question.disks.strayedFrom { return .ranOnOldCopy(repository) }
        if let repository = question.disks.oldCopies[server] { return .oldCopy(repository) }
        if let refusal = refusalOfVolumes(on: server, question.disks) { return refusal }
        if let missing = question.disks.neededRoots.first(where: { !isMounted($0) }) { return .storageNotMounted(root: missing) }
        // A migration is refused earlier if a disk is not shared.
        if question.move == nil, let refusal = refusalOfOwnDisks(on: server, at: place, facts, question) { return refusal }
        return question.disks.holder(on: server, facts).map { .diskInUse($0) }
    }

    /// A disk that is not shared exists once. The same path on another server is a different disk, which may belong to another machine.
    private static func refusalOfOwnDisks(
        on server: ServerID, at place: Int, _ facts: ServerFacts, _ question: PlacementQuestion
    ) -> PlacementRefusal? {
        let disks = question.disks
        guard let home = disks.home else {
            let contest = question.contests.first { $0.hasRival(at: place) }
            return contest.map { .diskServerUnknown(path: $0.path) }
        }
        guard home.server != server else { return nil }
        let other = question.requirements.diskPaths.first { !disks.isSame($0, on: facts, and: home.facts) }
        return other.map { .diskElsewhere(path: $0, on: home.name) }
    }
}

/// The storage that the servers see at the path of a disk, if nobody knows which server has the disk.
struct DiskContest: Hashable, Sendable {
    let path: String
    /// The storage that each candidate sees there. Nil if it sees none.
    private let storages: [DiskStorage?]
    /// Whether several servers see any storage there.
    private let isSeenTwice: Bool
    /// Whether they see storage with different identities.
    private let hasSeveralIdentities: Bool

    init(_ path: String, _ disks: DiskSituation, _ candidates: [PlacementCandidate]) {
        self.path = path
        storages = candidates.map { candidate in candidate.facts.flatMap { disks.storage(of: path, on: $0) } }
        var count = 0
        var identity = String?.none
        var isMixed = false
        for case let storage? in storages {
            count += 1
            guard case .identified(let found) = storage else { continue }
            isMixed = isMixed || identity.map { $0 != found } ?? false
            identity = found
        }
        isSeenTwice = count > 1
        hasSeveralIdentities = isMixed
    }

    /// Whether another server could have the right disk just as well as the candidate at this place.
    func hasRival(at place: Int) -> Bool {
        switch storages[place] {
        case .local?: isSeenTwice
        case .identified?: hasSeveralIdentities
        case .network?, nil: false
        }
    }
}
