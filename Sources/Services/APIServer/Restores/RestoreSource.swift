import AgentPorts
import APIDocuments
import FoundationEssentials
import PoolModel
import PoolStateMachine

/// A backup from which something is restored. Its labels and files come from outside.
struct RestoreSource: Sendable {
    private let listed: ListedBackup

    init(_ listed: ListedBackup) { self.listed = listed }

    var backup: StoredBackup { listed.stored }
    var target: BackupName { listed.target }
    /// The pool that has made it.
    var pool: PoolID? { listed.pool }
    var shortName: String { String(backup.id.prefix(8)) }

    func has(_ disk: String) -> Bool { backup.disks.contains { $0.name == disk } }

    // MARK: Machines and owners

    /// The machine with the backup's UUID. A user can choose a UUID, so it may be somebody else's.
    func namesake(in state: PoolView) -> VirtualMachine? { state.machine(withUUID: backup.subject.identifier) }

    /// Whether the backup was made of this machine, or of one that has come back as this machine and for the same owners.
    func belongs(to machine: VirtualMachine, _ state: PoolView) -> Bool {
        state.machine(of: listed)?.id == machine.id
    }

    /// The group that the machine had.
    func group(in state: PoolView) -> AccountGroup? { state.formerOwners(of: listed).group.flatMap { state.groups[$0] } }

    /// The account that had the machine, unless it is outside the machine's new group.
    func owner(in state: PoolView, for group: GroupReference?) -> Account? {
        guard let owner = state.formerOwners(of: listed).owner.flatMap({ state.accounts[$0] }) else { return nil }
        let isMember = owner.groups.contains { id in group == .numbered(id) || state.groups[id].map { group == .named($0.name) } == true }
        return group == nil || isMember ? owner : nil
    }

    // MARK: Finding

    static func find(_ identifier: String, for request: APIRequest, _ api: PoolAPI) async throws(APIRefusal) -> RestoreSource {
        let source = RestoreSource(try await BackupHandlers(api: api).find(identifier, request))
        guard source.backup.subject.kind == .machine else {
            throw APIRefusal(
                .conflict, cause: "The backup \(source.shortName) describes a pool, and not a virtual machine.",
                remedy: "Choose the backup of a machine. `ovm pool restore` restores a pool.")
        }
        return source
    }

    /// Finds a backup of a machine.
    ///
    /// - Parameter identifier: the beginning of its identifier. Nil takes the newest backup.
    static func find(_ identifier: String?, of machine: VirtualMachine, among listings: [BackupListing], _ state: PoolView)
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
            remedy: "List its backups with `ovm backup ls \(machine.name)`, or make one with `ovm backup run \(machine.name)`.")
    }

    // MARK: Reading

    /// Reads a file for a request. Each call runs restic, so it needs a seat.
    func read<Saved: Decodable>(_ type: Saved.Type, from file: String, for request: APIRequest, _ api: PoolAPI) async throws(APIRefusal)
        -> Saved
    {
        let ticket = try await api.callers.keepPermit(
            among: api.restoreLimit, for: try await api.callers.caller(of: request), "requests that read a backup",
            remedy: "Wait until one of them has an answer, then try again.")
        _ = await api.restoreLimit.take(ticket)
        let result: Result<Saved, APIRefusal>
        do { result = .success(try await read(type, from: file, through: api.backups)) } catch { result = .failure(error) }
        await api.restoreLimit.leave(ticket)
        return try result.get()
    }

    func read<Saved: Decodable>(_ type: Saved.Type, from file: String, through backups: (any BackupPort)?) async throws(APIRefusal) -> Saved
    {
        guard let backups, let access = await backups.access(to: target) else {
            throw APIRefusal(PoolRefusal(.backupNotFound, .restoreRequestInvalid))
        }
        let bytes: [UInt8]
        do { bytes = try await backups.store.file(file, of: backup.id, in: access) } catch {
            throw APIRefusal(PoolRefusal(.backupTargetFailed, error.message.withoutTargetDetail))
        }
        do { return try APIJSON.decode(type, from: Data(bytes)) } catch { throw damaged("Its file \(file) is not valid.") }
    }

    func damaged(_ cause: String) -> APIRefusal {
        APIRefusal(
            .conflict, cause: "The backup \(shortName) cannot be restored. \(cause)", remedy: "Choose another one from `ovm backup ls`.")
    }
}
