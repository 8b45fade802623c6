import Placement
import PoolModel

/// Gives a machine a new VM generation ID when its disks may have gone back in time, or may be copies.
///
/// A missing change damages Active Directory. A needless one makes a domain controller fetch SYSVOL from another one.
struct GenerationIDs: Sendable {
    /// The writable disks that machines have gained in the present entry.
    private var gains: [(machine: VirtualMachineID, path: String)] = []

    mutating func note(_ machine: VirtualMachine, after former: VirtualMachine) {
        guard machine.requirements.disks != former.requirements.disks else { return }
        let known = Set(Self.writtenPaths(of: former))
        for path in Self.writtenPaths(of: machine) where !known.contains(path) { gains.append((machine: machine.id, path: path)) }
    }

    /// A disk that has moved has a new path and the same content.
    mutating func noteMove(to path: String) { gains.removeAll { $0.path == StoragePath.normalized(path) } }

    private static func writtenPaths(of machine: VirtualMachine) -> [String] {
        machine.requirements.disks.filter(\.access.isWritten).map { StoragePath.normalized($0.path) }
    }

    /// Runs at the end of each entry, so no server sees the new disks with the old ID.
    static func followGains(_ state: inout PoolState) {
        let gains = state.machines.generationIDs.gains
        guard !gains.isEmpty else { return }
        state.machines.generationIDs = GenerationIDs()
        for gain in gains where !isBlank(gain.path, for: gain.machine, state) { renewWithEvent(gain.machine, &state) }
    }

    /// Only a blank disk cannot be outdated. The guest may have run from a copy while its own disk was detached.
    private static func isBlank(_ path: String, for machine: VirtualMachineID, _ state: PoolState) -> Bool {
        guard let volume = state.volumes.at(path), volume.wasMadeEmpty, volume.formerUse == nil else { return false }
        return state.machines.conflicting(with: MachineDisk(path)).allSatisfy { $0 == machine }
    }

    /// Runs after each command that has succeeded.
    static func follow(_ command: PoolCommand, _ state: inout PoolState) {
        guard case .volume(let reference, .adoptFile) = command, let volume = state.volume(reference) else { return }
        for writer in state.machines.conflicting(with: MachineDisk(state.path(of: volume), .read)) { renewWithEvent(writer, &state) }
    }

    /// An operator has named another server for the disks. Those that are not shared are copies of an unknown age there.
    static func follow(_ former: VirtualMachine, toDisksOf server: ServerID, _ state: inout PoolState) {
        let written = former.requirements.disks.filter(\.access.isWritten)
        let situation = state.placer.diskSituation(of: former, written)
        let facts = state.servers[server]?.facts
        if written.contains(where: { !situation.isSame($0.path, on: situation.home?.facts, and: facts) }) {
            renewWithEvent(former.id, &state)
        }
    }

    /// Refuses an operator's request that the guest would not notice.
    static func requireRenewable(_ machine: VirtualMachine) throws(Refused) {
        guard machine.requirements.domainType == .hvm else { throw Refused(.invalidValue, .generationNeedsHvm(vm: machine.name)) }
        guard machine.placement == nil else { throw Refused(.machineStateForbids, .generationNeedsPowerOff(vm: machine.name)) }
    }

    /// A creation, a rollback and a restore need no event besides their own.
    static func renewWithEvent(_ id: VirtualMachineID, _ state: inout PoolState) {
        let former = state.machines.stored(id)?.machine.generationID
        renew(id, &state)
        guard let machine = state.machines[id], machine.generationID != former, machine.requirements.domainType == .hvm else { return }
        state.context.note(machine, .machineChanged, .generationRenewed(vm: machine.name))
    }

    /// A restored pool has the same UUIDs, and a recovered pool uses indexes again. So the pool and the time count too.
    static func renew(_ id: VirtualMachineID, _ state: inout PoolState) {
        guard let uuid = state.machines.stored(id)?.machine.uuid else { return }
        let index = state.appliedIndex
        var digest = StateDigest()
        if let pool = state.pool { digest.add(pool.pool) }
        digest.add(index.number)
        digest.add(UInt64(truncatingIfNeeded: state.context.proposedAt.milliseconds))
        let entry = digest.result
        digest.add(uuid)
        state.machines.setGenerationID(UniqueIdentifier(randomHigh: digest.result, randomLow: entry), of: id, at: index)
    }
}
