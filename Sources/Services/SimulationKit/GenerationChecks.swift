import PoolModel
import PoolStateMachine

/// Checks the generation IDs that guests get from their hosts. No guest may find a known ID together with an older copy of a disk.
struct GenerationChecks {
    /// The first domain that ran with each ID.
    private(set) var firstDomains: [UniqueIdentifier: DomainSpecification] = [:]
    /// The paths of the disks that rollbacks and restores have made.
    private var copies: Set<String> = []

    mutating func noteCopies(_ volumes: [VolumeID], _ state: PoolState) {
        for id in volumes {
            if let volume = state.volumes[id] { copies.insert(state.path(of: volume)) }
        }
    }

    /// Returns a sentence about a violation.
    mutating func began(_ domain: DomainSpecification?) -> String? {
        guard let domain, let id = domain.generationID else { return nil }
        let first = firstDomains[id] ?? domain
        firstDomains[id] = first
        guard first.uuid == domain.uuid else { return "\(domain.name) has the generation ID of \(first.name)." }
        let gained = domain.requirements.disks.added(to: first.requirements.disks)
        guard let copy = gained.first(where: { $0.access.isWritten && copies.contains($0.path) }) else { return nil }
        return "\(domain.name) runs on the older disk \(copy.path) with its former generation ID."
    }
}
