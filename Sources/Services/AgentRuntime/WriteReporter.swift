import AgentCore
import AgentPorts
import PoolModel
import PoolStateMachine

/// Has the writes of each new domain recorded if a backup needs them, and reports them when the domain is gone (hazard B22).
struct WriteReporter: Sendable {
    let server: ServerID
    let pool: any PoolGateway
    let hypervisor: any HypervisorPort
    let port: any WriteRecordPort

    // MARK: Domains

    /// The step that follows an operation if it succeeds.
    struct Rest: Sendable {
        let event: TurnEvent
        let disks: [VolumePlace]
        let turn: DiskTurn
    }

    /// Runs before each call.
    func prepare(_ call: OutsideCall) async -> Rest? {
        switch call {
        case .perform(_, .createPaused(let specification)), .move(_, .receiveDomain(let specification, _), _):
            let turn = self.turn(of: specification.ownership)
            return Rest(event: .built, disks: await begin(turn), turn: turn)
        case .perform(_, .destroy(let domain)):
            let journals = port.journals()
            guard !journals.isEmpty, let found = await report(of: domain), let owner = found.ownership, let state = await self.state(),
                !Self.isPreserved(found, for: state.machines[owner.machine])
            else { return nil }
            let turn = self.turn(of: owner)
            let disks = journals.filter { $0.turn == turn }.compactMap { Self.place(of: $0.volume, state) }
            for disk in disks { await port.note(.willDestroy, of: disk, in: turn) }
            return Rest(event: .destroyed, disks: disks, turn: turn)
        default: return nil
        }
    }

    /// Runs before the core learns the result. So a new guest does not run before its recorders exist.
    func finish(_ rest: Rest) async {
        await withDiscardingTaskGroup { group in
            for disk in rest.disks { group.addTask { await port.note(rest.event, of: disk, in: rest.turn) } }
        }
    }

    /// Gives the journals of these domains a gap.
    func distrust(_ domains: [DomainReport]) {
        let turns = domains.compactMap(\.ownership).map { turn(of: $0) }
        guard !turns.isEmpty else { return }
        for journal in port.journals() where turns.contains(journal.turn) { port.void(journal) }
    }

    /// Returns the disks that need a recorder.
    private func begin(_ turn: DiskTurn) async -> [VolumePlace] {
        // The first domain of this turn may have written, and its journal looks complete.
        let former = port.journals().filter { $0.turn == turn }
        for journal in former { port.void(journal) }
        guard former.isEmpty, let state = await self.state(), let machine = state.machines[turn.machine] else { return [] }
        let isArriving = machine.migration?.epoch == turn.epoch
        guard isArriving || machine.placement?.isStarted == false else { return [] }
        let volumes = state.volumes(of: machine).filter { volume in
            volume.writeRecords.contains { $0.turns.last?.machine == machine.id }
        }
        let disks = volumes.compactMap { Self.place(of: $0.id, state) }
        for disk in disks { await port.note(isArriving ? .willArrive : .willStart, of: disk, in: turn) }
        return disks
    }

    private func turn(of owner: DomainOwnership) -> DiskTurn { DiskTurn(machine: owner.machine, epoch: owner.epoch, server: server) }

    private func report(of domain: UInt32) async -> DomainReport? {
        do { return try await hypervisor.listDomains().first { $0.domain == domain } } catch { return nil }
    }

    /// A vm.cfg preserves an ended domain so that an operator can work on it.
    private static func isPreserved(_ domain: DomainReport, for machine: VirtualMachine?) -> Bool {
        guard case .ended = domain.state, let machine, let end = machine.placement?.end else { return false }
        return machine.endAction(for: end.reason) == .preserve
    }

    // MARK: Reports

    /// Works until the task is cancelled.
    func follow() async {
        while true {
            do { try await Task.sleep(for: .seconds(1)) } catch { return }
            guard let seen = await reportAll() else { continue }
            await pool.appliedIndexes().change(from: seen, within: .seconds(600))
        }
    }

    /// Returns the index of the state that it has used. Nil if a report must be repeated.
    private func reportAll() async -> LogIndex? {
        // A journal is never newer than the state that is read after it.
        let journals = port.journals()
        guard let state = await self.state() else { return nil }
        var isDone = true
        for journal in journals where Self.hasEnded(journal.turn, state) {
            let records = state.volumes[journal.volume]?.writeRecords.filter { $0.turns.contains(journal.turn) } ?? []
            if records.isEmpty { port.discard(journal) }
            for record in records where record.turns.first == journal.turn {
                isDone = false
                guard let span = await port.finalWrites(in: journal, since: record.span.end) else { continue }
                let report = BackupCommand.wrote(journal.volume, since: record.backup, journal.turn, span)
                _ = await pool.write(.backup(report), principal: .server(server), reason: "", idempotency: nil, expected: nil)
            }
        }
        return isDone ? state.appliedIndex : nil
    }

    /// After a restart of the agent, the state can be older than the turn.
    private static func hasEnded(_ turn: DiskTurn, _ state: PoolState) -> Bool {
        guard let machine = state.machines[turn.machine] else { return turn.machine.number < state.nextMachine }
        let open: [PlacementEpoch?] = [machine.placement?.epoch, machine.migration?.epoch]
        return turn.epoch <= machine.epoch && !open.contains(turn.epoch) && !machine.leftovers.contains { $0.epoch == turn.epoch }
    }

    private static func place(of id: VolumeID, _ state: PoolState) -> VolumePlace? {
        guard let volume = state.volumes[id], let repository = state.repositories[volume.repository] else { return nil }
        return VolumePlace(volume, in: repository.place)
    }

    private func state() async -> PoolState? {
        guard case .value(let state, _) = await pool.read(.stale, { state, _ in state }) else { return nil }
        return state
    }
}
