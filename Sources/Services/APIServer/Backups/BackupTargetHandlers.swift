import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The requests about backup targets. All of them are for administrators.
struct BackupTargetHandlers: Handlers {
    static let routes = [
        Route(BackupAPI.listBackupTargets, listBackupTargets),
        Route(BackupAPI.addBackupTarget, addBackupTarget),
        Route(BackupAPI.changeBackupTarget, changeBackupTarget),
        Route(BackupAPI.checkBackupTarget, checkBackupTarget),
        Route(BackupAPI.removeBackupTarget, removeBackupTarget),
    ]

    /// The store gives up a silent target sooner. This limit is for storage that hangs.
    private static let timeout = Duration.seconds(120)

    let api: PoolAPI

    func listBackupTargets(_ request: APIRequest) async throws(APIRefusal) -> Reply<Page<BackupTargetDocument>> {
        let page = try ListPage<BackupName>(request, read: BackupName.init)
        return try await reads.answer(request) { state, _ throws(APIRefusal) in
            let (targets, next) = page.cut(state.backupTargets, by: \.name)
            return Page(targets.map { BackupTargetDocument($0, state) }, next: next?.text)
        }
    }

    func addBackupTarget(_ request: APIRequest, _ wanted: AddBackupTargetRequest) async throws(APIRefusal) -> Reply<BackupTargetDocument> {
        let targets = try await targets(for: request)
        let name = try BackupHandlers.name(wanted.name)
        var change = ChangeBackupTargetRequest()
        change.accessKeyID = wanted.accessKeyID
        change.secretAccessKey = wanted.secretAccessKey
        change.region = wanted.region
        change.caCertificate = wanted.caCertificate
        change.privateKey = wanted.privateKey
        change.hostKeys = wanted.hostKeys
        change.compress = wanted.compress
        change.bandwidthMbps = wanted.bandwidthMbps
        change.user = wanted.user
        change.password = wanted.password
        let access = try BackupAccess(address: wanted.address, key: wanted.key).changed(by: change, name)
        // A refused request must not leave a new repository behind. A repeated one finds its own target, and gets its first answer.
        if targets.contains(where: { $0.name == name }) {
            let known = await api.backups?.access(to: name)
            guard known?.key == access.key, known?.givenAddress == access.givenAddress else {
                throw APIRefusal(PoolRefusal(.backupConflict, .backupTargetExists(name: name)))
            }
        } else if let twin = targets.first(where: { $0.access.givenAddress == access.givenAddress }) {
            throw APIRefusal(PoolRefusal(.backupConflict, .backupTargetHasOtherName(name: twin.name)))
        } else if targets.count >= BackupLimits.targets {
            throw APIRefusal(PoolRefusal(.backupConflict, .backupTargetLimitReached(limit: BackupLimits.targets)))
        }
        try Self.requireOneUse(wanted.readOnly, wanted.takeOver)
        let mounted = try await mount(access, isReadOnly: wanted.readOnly == true, request)
        var target = try await open(name, mounted, mayCreate: wanted.create == true && wanted.readOnly != true)
        target.isReadOnly = wanted.readOnly == true
        if let twin = targets.first(where: { $0.name != name && $0.definition.identity == target.identity }) {
            throw APIRefusal(PoolRefusal(.backupConflict, .backupTargetHasOtherName(name: twin.name)))
        }
        let differences = try await claim(target, after: nil, takesOver: wanted.takeOver == true, mayBeNew: wanted.create == true, request)
        let written = try await writes.write(
            .backup(.putTarget(target, isNew: true)), for: request, body: Self.body(name, access.givenAddress))
        await record(differences, about: name)
        return try await answer(after: written, name, isNew: true, request)
    }

    func changeBackupTarget(
        _ request: APIRequest, _ given: ChangeBackupTargetRequest
    ) async throws(APIRefusal) -> Reply<BackupTargetDocument> {
        let name = try BackupHandlers.name(request.parameter("name"))
        guard given.newKey != nil else { return try await change(name, as: given, request) }
        let wanted: ChangeBackupTargetRequest = try await changingKey(of: name, as: given, request)
        // A repetition is safe without the idempotency key, and the answer of an earlier request would hide the new key from the pool.
        do throws(APIRefusal) { return try await change(name, as: wanted, request.with(idempotencyKey: nil)) } catch {
            throw .outcomeUnknown("The target has the new key, but the pool may not know it. Keep that key. \(error.problem.whole)")
        }
    }

    private func change(_ name: BackupName, as wanted: ChangeBackupTargetRequest, _ request: APIRequest) async throws(APIRefusal)
        -> Reply<BackupTargetDocument>
    {
        try Self.requireOneUse(wanted.readOnly, wanted.takeOver)
        // The end of each job changes the version too. A retry that opened the target again could be too late each time.
        var opened: BackupTargetDefinition?
        var tried: BackupAccess?
        var differences = TargetReport()
        let written = try await writes.change(for: request, body: Self.body(name, wanted.address ?? "")) { () async throws(APIRefusal) in
            guard let former = try await targets(for: request).first(where: { $0.name == name }),
                let present = await api.backups?.access(to: name)
            else { throw Self.absence(of: name) }
            let access = try present.changed(by: wanted, name)
            let isReadOnly = wanted.readOnly ?? (former.definition.isReadOnly && wanted.takeOver != true)
            if let opened, tried == access, opened.isReadOnly == isReadOnly {
                return (.backup(.putTarget(opened, isNew: false)), former.changedAt)
            }
            var mounted = access
            if access.source != nil, access.source != present.source {
                // The present mount stays until the new source has proved to have the same backups.
                mounted.address = "\(BackupAccess.mountFolder)/.\(name)"
                mounted = try await mount(mounted, isReadOnly: isReadOnly, request)
            }
            var target = try await open(name, mounted, mayCreate: false)
            target.isReadOnly = isReadOnly
            guard target.identity == former.definition.identity else {
                throw APIRefusal(PoolRefusal(.backupConflict, .backupTargetIsOther(name: name)))
            }
            differences = try await claim(target, after: former, takesOver: wanted.takeOver == true, request)
            target.access.address = access.address
            if access.source != nil { target.folder = BackupFolder(path: access.address, isShared: true) }
            tried = access
            opened = target
            return (.backup(.putTarget(target, isNew: false)), former.changedAt)
        }
        await record(differences, about: name)
        return try await answer(after: written, name, isNew: false, request)
    }

    /// Gives the target its new key. Returns the change that tells the pool. If that one fails, all jobs fail too,
    /// and the same request repairs it. The other order could leave the former key valid without a word.
    private func changingKey(of name: BackupName, as given: ChangeBackupTargetRequest, _ request: APIRequest) async throws(APIRefusal)
        -> ChangeBackupTargetRequest
    {
        guard let key = given.newKey else { return given }
        var change: ChangeBackupTargetRequest = ChangeBackupTargetRequest()
        change.newKey = key
        guard change == given, request.headers["if-match"] == nil else {
            throw APIRefusal(.badRequest, cause: "A new key needs a request of its own.", remedy: "Give only `newKey`, and omit If-Match.")
        }
        _ = try request.reason()
        _ = try request.clientKey()
        change.newKey = nil
        change.key = key
        let state: PoolView = try await reads.look(request, .linearizable) { state, context throws(APIRefusal) in
            try TargetReach.require(for: request, state, context)
            return state
        }.document
        guard let target = state.backupTargets.first(where: { $0.name == name }), let backups = api.backups,
            let present = await backups.access(to: name)
        else { throw Self.absence(of: name) }
        _ = try present.changed(by: change, name)
        if let obstacle = target.writeObstacle { throw APIRefusal(PoolRefusal(.backupConflict, obstacle)) }
        if let task = state.backupTasks(at: name).first ?? state.restoringTask(from: name), key != present.key {
            throw APIRefusal(PoolRefusal(.backupConflict, .backupTargetBusy(name: name, task: task)))
        }
        do throws(BackupError) {
            try await backups.store.unlocking(present) { () async throws(BackupError) in
                try await backups.store.changeKey(of: present, to: key)
            }
        } catch {
            throw APIRefusal(PoolRefusal(.backupTargetFailed, error.message))
        }
        return change
    }

    func checkBackupTarget(_ request: APIRequest, _ wanted: CheckBackupTargetRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        let name = try BackupHandlers.name(request.parameter("name"))
        let readsAll = wanted.readAll ?? false
        let command: BackupCommand =
            wanted.acceptLoss == true ? .acceptLoss(name, readsAll: readsAll) : .begin(.check(readsAll: readsAll), target: name)
        return try await MachineActionHandlers(api: api).beginTask(.backup(command), request)
    }

    func removeBackupTarget(_ request: APIRequest) async throws(APIRefusal) -> Reply<DoneDocument> {
        try await writes.writeEnding(.backup(.removeTarget(try BackupHandlers.name(request.parameter("name")))), for: request)
    }

    /// Refuses all other callers before their secrets reach the log, and before this server connects to an address of their choice.
    private func targets(for request: APIRequest) async throws(APIRefusal) -> [BackupTarget] {
        return try await reads.look(request, .linearizable) { state, context throws(APIRefusal) in
            try TargetReach.require(for: request, state, context)
            return state.backupTargets
        }.document
    }

    /// Tries the source of a target on all servers, and mounts it on this one. Returns the access with the chosen version of NFS.
    private func mount(_ access: BackupAccess, isReadOnly: Bool, _ request: APIRequest) async throws(APIRefusal) -> BackupAccess {
        guard var source = access.source else { return access }
        // The trial writes a file, and a filer may offer rescued backups only for reading.
        if !isReadOnly { source = try await StorageSearch(api: api).require(source, at: access.address, for: request).source }
        do throws(ConnectionFailure) { try await api.volumes.connect(StorageConnection(location: access.address, source: source)) } catch {
            throw APIRefusal(PoolRefusal(.backupTargetFailed, error.message(address: source.description)))
        }
        var mounted = access
        mounted.source = source
        return mounted
    }

    private func open(_ name: BackupName, _ given: BackupAccess, mayCreate: Bool) async throws(APIRefusal) -> BackupTargetDefinition {
        guard let store = api.backups?.store else { throw APIRefusal(PoolRefusal(.backupTargetFailed, .serverCannotManageStorage)) }
        let result = await withTaskGroup(of: Result<BackupTargetDefinition, BackupError>.self) { group in
            group.addTask {
                do throws(BackupError) {
                    var access = given
                    if case .sftp? = BackupAddress(access.address), access.hostKeys.isEmpty {
                        access.hostKeys = try await store.hostKeys(of: access.address)
                    }
                    let opened = try await store.open(access, mayCreate: mayCreate)
                    var target = BackupTargetDefinition(
                        name: name, access: access, identity: opened.identity, lockDays: opened.objectLock?.days ?? 0)
                    target.folder = opened.folder
                    return .success(target)
                } catch {
                    return .failure(error)
                }
            }
            group.addTask {
                do { try await Task.sleep(for: Self.timeout) } catch { return .failure(BackupError(.cancelled)) }
                return .failure(BackupError(mayCreate ? .cancelled : .unreachable))
            }
            defer { group.cancelAll() }
            return await group.next() ?? .failure(BackupError(.cancelled))
        }
        do { return try result.get() } catch {
            // The repository may exist now. After a refusal, the client would throw its key away.
            if mayCreate, error.kind == .cancelled { throw .outcomeUnknown("The backup target has not answered in time.") }
            throw APIRefusal(PoolRefusal(.backupTargetFailed, error.message))
        }
    }

    private static func requireOneUse(_ readOnly: Bool?, _ takeOver: Bool?) throws(APIRefusal) {
        guard readOnly == true, takeOver == true else { return }
        throw APIRefusal(.badRequest, cause: "A pool that only reads a target cannot take it over.", remedy: "Choose one of the two.")
    }

    /// Claims a target, unless it is read-only. Returns the differences between its list and the ledger.
    private func claim(
        _ target: BackupTargetDefinition, after former: BackupTarget?, takesOver: Bool, mayBeNew: Bool = false, _ request: APIRequest
    )
        async throws(APIRefusal) -> TargetReport
    {
        let known = try await reads.look(request, .stale) { state, _ throws(APIRefusal) in state.pool?.pool }.document
        guard let backups = api.backups, let pool = known else { throw Self.absence(of: target.name) }
        var owner = pool
        var listed: [StoredBackup] = []
        do throws(BackupError) {
            if !target.isReadOnly { owner = try await backups.store.claim(target.access, for: pool, takesOver: takesOver) }
            if owner == pool { listed = try await backups.store.list(target.access, subject: nil) }
        } catch {
            // After a refusal, the client would discard the key of the new repository.
            if mayBeNew { throw .outcomeUnknown("The backup target is prepared, but the pool could not claim it (\(error.detail)).") }
            throw APIRefusal(PoolRefusal(.backupTargetFailed, error.message))
        }
        guard owner == pool else { throw APIRefusal(PoolRefusal(.backupConflict, .backupTargetOwned(pool: owner))) }
        let ledger = former?.ledger ?? BackupLedger()
        let hadNoJobs = former == nil || former?.writeObstacle != nil
        let differences = ledger.differences(fromList: listed, adopts: hadNoJobs)
        // The deletions of the former owner are no loss, unless this pool had those backups as the owner.
        if former?.writeObstacle != nil { await record(differences, about: target.name) }
        return differences
    }

    private func record(_ differences: TargetReport, about name: BackupName) async {
        if differences != TargetReport() { _ = await api.backups?.commit(differences, about: name) }
    }

    /// The pool stores a digest of the request beside its idempotency key. No secret goes into that digest.
    private static func body(_ name: BackupName, _ address: String) -> [UInt8] { Array("\(name) \(address)".utf8) }

    private func answer(after written: Written, _ name: BackupName, isNew: Bool, _ request: APIRequest) async throws(APIRefusal)
        -> Reply<BackupTargetDocument>
    {
        let location = APIReply.Header.location(BackupAPI.removeBackupTarget.path(name.text))
        return try await writes.answer(after: written, for: request, status: isNew ? 201 : 200, headers: isNew ? [location] : []) {
            state, _ throws(APIRefusal) in
            guard let stored = state.backupTargets.first(where: { $0.name == name }) else { throw Self.absence(of: name) }
            return BackupTargetDocument(stored, state)
        }
    }

    private static func absence(of name: BackupName) -> APIRefusal {
        APIRefusal(PoolRefusal(.backupNotFound, .noSuchBackupTarget(name: name)))
    }
}

extension BackupAccess {
    fileprivate static let mountFolder = "/srv/ovm-backups"

    /// The address as an operator writes it.
    fileprivate var givenAddress: String { source?.description ?? address }

    fileprivate func changed(by change: ChangeBackupTargetRequest, _ name: BackupName) throws(APIRefusal) -> BackupAccess {
        // A rescued copy of a bucket is a folder, and the former credentials would not fit it.
        let isSameKind = (change.address ?? givenAddress).prefix { $0.isLetter } == givenAddress.prefix { $0.isLetter }
        var next = isSameKind ? self : BackupAccess(address: address, key: key)
        next.address = change.address ?? givenAddress
        if next.address.hasPrefix("nfs://") || next.address.hasPrefix("smb://") {
            let user = change.user ?? next.source?.user ?? ""
            let secret = change.password ?? next.source?.secret ?? ""
            guard var filer = StorageSource(address: next.address, user: user, secret: secret), !filer.path.isEmpty else {
                throw APIRefusal(PoolRefusal(.invalidValue, .backupAddressInvalid))
            }
            // The stored password must not go to a new host without somebody who knows it.
            guard secret.isEmpty || change.password != nil || filer.hosts == source?.hosts else {
                throw APIRefusal(.badRequest, cause: "The share has a user.", remedy: "Give the password of that user too.")
            }
            if let source, source.description == filer.description, filer.version.isEmpty { filer.version = source.version }
            next.source = filer
            next.address = "\(Self.mountFolder)/\(name)"
        } else if change.user?.isEmpty == false || change.password?.isEmpty == false {
            throw APIRefusal(PoolRefusal(.invalidValue, .backupCredentialsInvalid))
        }
        next.key = change.key ?? key
        next.compresses = change.compress ?? compresses
        next.bandwidth = change.bandwidthMbps ?? bandwidth
        next.accessKeyID = change.accessKeyID ?? next.accessKeyID
        next.secretAccessKey = change.secretAccessKey ?? next.secretAccessKey
        next.region = change.region ?? next.region
        next.authority = change.caCertificate ?? next.authority
        next.privateKey = change.privateKey ?? next.privateKey
        next.hostKeys = change.hostKeys ?? next.hostKeys
        if let fault = next.fault { throw APIRefusal(PoolRefusal(.invalidValue, fault)) }
        next.address = BackupAddress(next.address)?.text ?? next.address
        return next
    }
}

extension BackupTargetDocument {
    fileprivate init(_ target: BackupTarget, _ state: PoolView) {
        let (definition, name) = (target.definition, target.name)
        self.init(
            name: name.text, address: target.access.givenAddress, identity: definition.identity, compress: target.access.compresses,
            hostKeys: target.access.hostKeys, plans: state.backupPlans.filter { $0.definition.targets.contains(name) }.map(\.name.text),
            tasks: state.backupTasks(at: name).map(\.number))
        readOnly = target.writeObstacle != nil
        bandwidthMbps = target.access.bandwidth > 0 ? target.access.bandwidth : nil
        let risks = definition.warnings(beside: state.repositories)
        warnings = risks.isEmpty ? nil : risks.map { FindingDocument($0) }
        connections = target.access.source.map { StorageConnectionDocument.all(to: $0, at: target.access.address, state) }
        objectLockDays = definition.lockDays > 0 ? definition.lockDays : nil
        checkedAt = target.checks > 0 || !target.checkFailure.isEmpty ? APITime(target.checkedAt) : nil
        fault = state.fault(of: target).map { BackupFaultDocument($0, true) }
    }
}
