import PoolMessages
import AgentCore
import AgentPorts
import PoolModel
import PoolStateMachine

/// Tells the pool where the paths of disks lead on this server, before the server opens or deletes a disk.
///
/// The pool decides. So of two machines that reach one disk under different paths, only the first one in the log gets it.
struct DiskGuard: Sendable {
    private static let pause = Duration.seconds(2)
    /// The time after which `watch` looks at unchanged machines again, because links can change.
    private static let review = Duration.seconds(600)
    /// The time for which a start waits for storage that the pool has attached. Afterwards another server may have more luck.
    private static let patience = Duration.seconds(300)
    /// A check that fails after so long has met a time limit.
    private static let slowness = Duration.seconds(20)

    let server: ServerID
    let pool: any PoolGateway
    let volumes: any VolumePort
    /// The time between two looks at storage for which a start waits.
    var retryPause = Duration.seconds(2)

    var copies: CopyGuard?

    func guarding(_ copies: CopyGuard?) -> DiskGuard {
        var whole: DiskGuard = self
        whole.copies = copies
        return whole
    }

    var activation: VolumeActivation { VolumeActivation(server: server, pool: pool, volumes: volumes) }

    /// Returns the result of a call that must not be carried out. Nil if it may be. `DomainMover` asks for a migration itself.
    func refusal(of call: OutsideCall) async -> AgentInput? {
        if case .store(let attempt, let operation, _) = call {
            do throws(VolumeError) { try await copies?.admit(operation, of: attempt.job, in: state()) } catch {
                return .storageEnded(attempt, .failed(cause: .foreign(error.message)))
            }
        }
        switch call {
        case .perform(let id, let operation):
            do throws(VolumeError) { try await claimDisks(of: operation) } catch {
                return .operationEnded(id, .failed(cause: error.message))
            }
        case .store(let attempt, .delete(let place), _):
            do throws(VolumeError) { try await requireUnused(place) } catch {
                return .storageEnded(attempt, .failed(cause: .foreign(error.message)))
            }
        case .store(let attempt, .prepare(let place), _), .store(let attempt, .takeOver(let place, _), _):
            if let cause = await connect(place) { return .storageEnded(attempt, .failed(cause: cause)) }
        default: break
        }
        return nil
    }

    /// Connects the storage of a new repository, if it has a source. Returns the cause of a failure.
    private func connect(_ place: RepositoryPlace) async -> Message? {
        let answer = await pool.read(.stale) { state, _ in state.repositories.values.first { $0.place == place }?.connection }
        guard case .value(let sealed?, _) = answer else { return nil }
        guard let connection = pool.secrets.opened(sealed) else { return .secretsCannotBeOpened }
        do throws(ConnectionFailure) { try await volumes.connect(connection) } catch {
            return error.message(address: connection.source.description)
        }
        return nil
    }

    // MARK: Starts and attachments

    func claimDisks(of operation: DomainOperation) async throws(VolumeError) {
        switch operation {
        case .createPaused(let specification) where !specification.requirements.disks.isEmpty:
            try await prepareStart(of: specification)
        case .receiveDomain(let specification, let transfer) where !specification.requirements.disks.isEmpty:
            try requirePlainFiles(try await targets(of: specification.requirements.diskPaths), try await state())
            // A disk that travels gets its device when it arrives.
            let travelling = Set(transfer.disks.flatMap { [$0.original.path, $0.copy.path] })
            let staying = specification.requirements.disks.filter { !travelling.contains(StoragePath.normalized($0.path)) }
            try await copies?.receive(staying, transfer, in: state())
            try await activation.activate(staying, forNew: nil, isArriving: true, in: try await state())
        case .sendDomain(_, let transfer): try await copies?.release(transfer.machine, in: state())
        case .changeDevice(_, let change, _) where change.kind == .attachDisk || change.kind == .insertMedium:
            let state = try await state()
            for machine in state.machines(on: server).compactMap({ state.machines[$0] }) where machine.deviceChange?.operation == change {
                let added = machine.openDisks.added(to: machine.requirements.disks)
                try await claim(added, of: machine.id, in: state)
                try await copies?.admit(added, in: state)
                try await activation.activate(added, forNew: machine, in: state)
            }
        default: break
        }
    }

    /// A filer that has restarted opens no file for 90 s. That is no failure of the start.
    private func prepareStart(of specification: DomainSpecification) async throws(VolumeError) {
        let disks = specification.requirements.disks
        let end = ContinuousClock.now + Self.patience
        while true {
            let state = try await self.state()
            let began = ContinuousClock.now
            do throws(VolumeError) {
                try await probeRepositories(of: specification, in: state)
                try await claim(disks, of: specification.ownership.machine, in: state)
                let new: VirtualMachine? = starting(specification, in: state)
                if new == nil {
                    try await copies?.readmit(disks, of: specification.ownership.machine, in: state)
                } else {
                    try await copies?.admit(disks, in: state)
                }
                return try await activation.activate(disks, forNew: new, in: state)
            } catch {
                let homes = disks.compactMap { state.volumes.at($0.path) }.compactMap { state.repositories[$0.repository] }
                let places = homes.filter { $0.source != nil }.map(\.place)
                let isSlow = error.kind == .interrupted || ContinuousClock.now - began >= Self.slowness
                guard !places.isEmpty, isSlow || !volumes.silent(among: places).isEmpty,
                    try await awaitAnswer(of: places, for: specification, until: end)
                else { throw error }
            }
        }
    }

    /// Returns false if the time is over, or if nobody wants the start any more.
    private func awaitAnswer(of places: [RepositoryPlace], for specification: DomainSpecification, until end: ContinuousClock.Instant)
        async throws(VolumeError) -> Bool
    {
        repeat {
            do { try await Task.sleep(for: retryPause) } catch { return false }
            let state = try await self.state()
            // The new domain of a guest that reboots waits too.
            guard ContinuousClock.now < end, let placement = state.machines[specification.ownership.machine]?.placement,
                placement.epoch == specification.ownership.epoch
            else { return false }
            if case .stop? = placement.order?.action { return false }
        } while !volumes.silent(among: places).isEmpty
        return true
    }

    /// The machine, if this is the first domain of its present placement.
    private func starting(_ specification: DomainSpecification, in state: PoolState) -> VirtualMachine? {
        guard let machine = state.machines[specification.ownership.machine], let placement = machine.placement,
            placement.epoch == specification.ownership.epoch, !placement.isStarted
        else { return nil }
        return machine
    }

    /// Storage first: in a pool with leases, a machine whose server was lost starts only on storage that has taken a newer write.
    private func probeRepositories(of specification: DomainSpecification, in state: PoolState) async throws(VolumeError) {
        guard state.leaseTerms != nil, let machine = state.machines[specification.ownership.machine], machine.awaitedStart != nil,
            machine.lastServer != nil
        else { return }
        let written = specification.requirements.disks.filter(\.access.isWritten).map(\.path)
        for place in state.repositories.values.map(\.place)
        where place.kind.isShareable && state.servers[server]?.sees(place.identity) == true {
            if written.contains(where: { StoragePath.isBelow($0, StoragePath.normalized(place.path(of: ""))) }) {
                try await volumes.probe(place)
            }
        }
    }

    private func claim(_ disks: [MachineDisk], of machine: VirtualMachineID, in state: PoolState) async throws(VolumeError) {
        let targets = try await targets(of: disks.map(\.path))
        try requirePlainFiles(targets, state)
        try await requireOwnRepositories(disks, targets, state)
        let claims = try await claims(of: targets, in: state)
        // A guest that reboots has its claims already, so it needs no master.
        guard !claims.allSatisfy(state.diskClaims[machine].contains) else { return }
        try await report(claims, of: machine)
    }

    /// Refuses a link or a device that leads out of a repository, or that stands in the place of a volume. Anybody who can write to the
    /// storage can make one, and Xen would open its target as root.
    private func requirePlainFiles(_ targets: [String: DiskTarget], _ state: PoolState) throws(VolumeError) {
        let folders = state.repositories.values.map(\.place).filter { $0.kind.hasFiles }
        for (path, target) in targets.sorted(by: { $0.key < $1.key }) {
            let isPlain: Bool
            if let volume = state.volumes.at(path), let place = state.repositories[volume.repository]?.place {
                isPlain = !place.kind.hasFiles || target.repository == place.identity && target.file == volume.file
            } else {
                let homes = folders.filter {
                    StoragePath.isBelow(path, $0.location) && state.servers[server]?.sighting(of: $0.identity) != nil
                }
                isPlain = homes.isEmpty || folders.contains { $0.identity == target.repository }
            }
            guard !isPlain else { continue }
            throw VolumeError(
                .other, "\(path) is a link or a device, or its repository is not mounted. Look at it with `ovm storage check`.")
        }
    }

    /// The pool learns only after some seconds that another pool has taken a repository over, and never that a backup was restored.
    private func requireOwnRepositories(_ disks: [MachineDisk], _ targets: [String: DiskTarget], _ state: PoolState)
        async throws(VolumeError)
    {
        for path in disks.map(\.path) {
            guard let volume = state.volumes.at(path), let target = targets[path],
                target.volume ?? volume.label.identity != volume.label.identity
            else { continue }
            throw VolumeError(.other, "\(path) is the file of an earlier disk with the same name. Look at it with `ovm storage check`.")
        }
        let written = disks.filter(\.access.isWritten).map(\.path)
        var lost = written.first { targets[$0]?.isOfOtherPool == true }
        let places = written.map { state.volumes.at($0).flatMap { state.repositories[$0.repository]?.place } }
        let blocks = Set(places.compactMap { $0 }.filter { !$0.kind.hasFiles })
        if lost == nil, !blocks.isEmpty {
            let seen = await volumes.sightings(of: Array(blocks)).map(\.identity)
            lost = zip(written, places).first { $1.map { blocks.contains($0) && !seen.contains($0.identity) } == true }?.0
        }
        guard let lost else { return }
        throw VolumeError(.other, "The repository of \(lost) belongs to another pool, or does not answer. Check it with `ovm storage ls`.")
    }

    // MARK: Deletions

    private func requireUnused(_ place: VolumePlace) async throws(VolumeError) {
        let before = try await state()
        guard before.volumes.at(place.path)?.wasReady == true else { return }
        try await findLinks(of: before.machines.values, in: before)
        let state = try await state()
        guard let volume = state.volumes.at(place.path), !state.machines(having: volume).isEmpty else { return }
        throw VolumeError(
            .other, "A virtual machine uses the file under another path, such as a link. `ovm disk show \(volume.name)` names the machine.")
    }

    // MARK: Machines that are off

    /// Reports the links of new and changed machines until the task is cancelled. So the lists of disks name all their users.
    func watch() async {
        var (seen, reviewed) = (LogIndex.zero, ContinuousClock.now)
        while true {
            do { try await Task.sleep(for: Self.pause) } catch { return }
            await pool.appliedIndexes().change(from: seen, within: Self.review)
            if reviewed + Self.review <= .now { (seen, reviewed) = (.zero, .now) }
            let (since, began) = (seen, ContinuousClock.now)
            do throws(VolumeError) {
                let state = try await state()
                seen = state.appliedIndex
                guard !state.repositories.isEmpty else { continue }
                try await findLinks(of: state.machines.stored.filter { $0.machine.changedAt > since }.map(\.machine), in: state)
            } catch {
                // Each start and each deletion looks again.
                continue
            }
            // A large pool must not keep a processor busy with this.
            do { try await Task.sleep(for: (.now - began) * 20) } catch { return }
        }
    }

    /// Reports the paths of these machines that lead to a file of a repository, and that the pool knows only by their text.
    private func findLinks(of machines: [VirtualMachine], in state: PoolState) async throws(VolumeError) {
        let paths = machines.flatMap(\.openDisks).map(\.path).filter { state.volumes.at($0) == nil }
        let found = Dictionary(try await claims(of: try await targets(of: paths), in: state).map { ($0.path, $0.files) }) { first, _ in
            first
        }
        for machine in machines where !found.isEmpty {
            let known = state.diskClaims[machine.id]
            let news = Set(machine.openDisks.map(\.path)).sorted().compactMap { path -> DiskClaim? in
                let files = Set(found[path] ?? []).subtracting(known.first { $0.path == path }?.files ?? [])
                return files.isEmpty ? nil : DiskClaim(path: path, files: files.sorted())
            }
            if !news.isEmpty { try await report(news, of: machine.id) }
        }
    }

    // MARK: Resolving

    private func targets(of paths: [String]) async throws(VolumeError) -> [String: DiskTarget] {
        try await volumes.targets(of: Set(paths.filter(StoragePath.isAbsolute)).sorted(), on: server)
    }

    private func claims(of targets: [String: DiskTarget], in state: PoolState) async throws(VolumeError) -> [DiskClaim] {
        try await DiskClaimFinder(on: server, volumes).claims(of: targets, in: state)
    }

    // MARK: The pool

    private func state() async throws(VolumeError) -> PoolState {
        guard case .value(let state, _) = await pool.read(.stale, { state, _ in state }) else { throw Self.unconfirmed }
        return state
    }

    private func report(_ claims: [DiskClaim], of machine: VirtualMachineID) async throws(VolumeError) {
        let command = PoolCommand.disksResolved(machine, server: server, claims)
        switch await pool.write(command, principal: .server(server), reason: "", idempotency: nil, expected: nil).answer {
        case .outcome(.done, _): return
        case .outcome(.refused(let refusal), _):
            // A machine that is off may have lost the disk meanwhile, or may be gone.
            guard claims.contains(where: { !$0.parts.isEmpty }) else { return }
            throw VolumeError(.other, refusal.message.words)
        case .notTaken, .unknown: throw Self.unconfirmed
        }
    }

    private static let unconfirmed = VolumeError(
        .other, "The pool could not confirm that no other machine uses the disk. Check the pool with `ovm pool status`, then try again.")
}
