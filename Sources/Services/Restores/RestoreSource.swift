package import AgentPorts
import APIDocuments
import Backups
import FoundationEssentials
package import PoolModel
package import PoolRequests
package import PoolStateMachine

/// A backup from which something is restored. Its labels and files come from outside.
package struct RestoreSource: Sendable {
    private let listed: ListedBackup
    /// Whether pieces that cannot be read become zeros.
    package var allowsHoles = false

    /// Whether an older backup has a later time. One of the two clocks was wrong, so nobody knows how new this backup is.
    private var hasWrongTime: Bool = false

    package init(_ listed: ListedBackup) { self.listed = listed }

    /// All backups of a target.
    package static func all(_ listed: [ListedBackup]) -> [RestoreSource] {
        var sources: [RestoreSource] = listed.map(RestoreSource.init)
        var latest: [[String]: PoolTime] = [:]
        for position in sources.indices.sorted(by: { listed[$0].stored.sequence < listed[$1].stored.sequence }) {
            let backup: ListedBackup = listed[position]
            let former: PoolTime = latest[backup.lineage] ?? .zero
            sources[position].hasWrongTime = backup.stored.time + .seconds(300) < former
            latest[backup.lineage] = max(former, backup.stored.time)
        }
        return sources
    }

    package var backup: StoredBackup { listed.stored }
    package var target: BackupName { listed.target }
    /// The pool that has made it.
    package var pool: PoolID? { listed.pool }
    package var shortName: String { String(backup.id.prefix(8)) }

    /// Whether the backup shows this time or an earlier one. Nil allows any time.
    package func isMade(by time: PoolTime?) -> Bool { time.map { !hasWrongTime && backup.time <= $0 } ?? true }

    package func has(_ disk: String) -> Bool { backup.disks.contains { $0.name == disk } }

    /// The names of the guest's disks, without the boot files.
    var devices: [String] { backup.disks.map(\.name).filter { name in !BootFile.allCases.contains { $0.image == name } } }

    package func isDamaged(in state: PoolView) -> Bool { state.record(of: backup.id, at: target)?.isDamaged == true }
    package func isDoubtful(in state: PoolView) -> Bool { state.isDoubtful(listed) }

    /// Whether this is an older backup of the same machine or pool.
    package func precedes(_ other: RestoreSource) -> Bool {
        backup.subject.identifier == other.backup.subject.identifier && backup.subject.kind == other.backup.subject.kind
            && backup.sequence < other.backup.sequence && listed.lineage == other.listed.lineage
    }

    /// This backup of a pool, unless it lacks one of the files and an older one has them all.
    func holder(of images: [String], among backups: [RestoreSource]) -> RestoreSource {
        if images.allSatisfy(has) { return self }
        return backups.filter { $0.precedes(self) && images.allSatisfy($0.has) }.max { $0.backup.sequence < $1.backup.sequence } ?? self
    }

    // MARK: Machines and owners

    /// The machine with the backup's UUID. A user can choose a UUID, so it may be somebody else's.
    package func namesake(in state: PoolView) -> VirtualMachine? { state.machine(withUUID: backup.subject.identifier) }

    /// Whether the backup was made of this machine, or of one that has come back as this machine and for the same owners.
    package func belongs(to machine: VirtualMachine, _ state: PoolView) -> Bool {
        state.machine(of: listed)?.id == machine.id
    }

    /// The group that the machine had.
    package func group(in state: PoolView) -> AccountGroup? { state.formerOwners(of: listed).group.flatMap { state.groups[$0] } }

    /// The account that had the machine, unless it is outside the machine's new group.
    package func owner(in state: PoolView, for group: GroupReference?) -> Account? {
        guard let owner = state.formerOwners(of: listed).owner.flatMap({ state.accounts[$0] }) else { return nil }
        let isMember = owner.groups.contains { id in group == .numbered(id) || state.groups[id].map { group == .named($0.name) } == true }
        return group == nil || isMember ? owner : nil
    }

    // MARK: Finding

    /// Finds a backup of a machine.
    ///
    /// - Parameter identifier: the beginning of its identifier. Nil takes the newest backup.
    package static func find(_ identifier: String?, of machine: VirtualMachine, among listings: [BackupListing], _ state: PoolView)
        throws(APIRefusal) -> RestoreSource
    {
        let own = listings.flatMap(\.backups).filter({ state.sees($0) }).map(RestoreSource.init).filter {
            $0.belongs(to: machine, state) && $0.backup.id.hasPrefix(identifier ?? "")
        }
        let newest = Dictionary(grouping: own, by: \.target).values.compactMap { $0.max { $0.backup.sequence < $1.backup.sequence } }
        if let found = newest.max(by: { ($0.backup.time, $0.target) < ($1.backup.time, $1.target) }) { return found }
        if let failure = listings.compactMap(\.failure).first {
            throw APIRefusal(PoolRefusal(.backupTargetFailed, failure.withoutTargetDetail))
        }
        throw APIRefusal(
            .notFound,
            cause: "The virtual machine \"\(machine.name)\" has no backup\(identifier.map { " \(APIRefusal.shown($0))" } ?? "").",
            remedy: RemedyDocument(
                text: "Choose one of its backups, or make one.",
                commandLine: "List its backups with `ovm backup ls \(machine.name)`, or make one with `ovm backup run \(machine.name)`."))
    }

    // MARK: Reading

    package func read<Saved: Decodable>(_ type: Saved.Type, from file: String, through backups: (any BackupPort)?) async throws(APIRefusal)
        -> Saved
    {
        guard let backups, let access = await backups.access(to: target) else {
            throw APIRefusal(PoolRefusal(.backupNotFound, .restoreRequestInvalid))
        }
        let bytes: [UInt8]
        do { bytes = try await backups.store.file(file, of: backup.id, in: access) } catch {
            if error.kind == .damaged {
                var report = TargetReport()
                report.damaged = [BackupKey(of: backup.id)]
                await backups.commit(report, about: target)
            }
            throw APIRefusal(PoolRefusal(.backupTargetFailed, error.message.withoutTargetDetail))
        }
        do { return try APIJSON.decode(type, from: Data(bytes)) } catch { throw damaged("Its file \(file) is not valid.") }
    }

    package func damaged(_ cause: String) -> APIRefusal {
        APIRefusal(
            .conflict, cause: "The backup \(shortName) cannot be restored. \(cause)",
            remedy: RemedyDocument(text: "Choose another one.", commandLine: "Choose another one from `ovm backup ls`."))
    }
}
