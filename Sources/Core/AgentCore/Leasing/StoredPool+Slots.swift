package import Leases
package import PoolModel
import PoolStateMachine

// A data directory must never go back in time (hazard B15). Each beat has an index that the server's log on the disk has reached.
extension StoredPool {
    /// The place of the slots, as the stored log has it.
    package var slotPlace: SlotPlace? { preview.leaseTerms?.slots }

    /// The reason why no agent may start with this log. Nil if no beat of this server names a later entry.
    package func refusal(bySlots contents: [SlotContent], of identity: AgentIdentity) -> Message? {
        for case .beat(let beat) in contents where beat.owner == identity.slotOwner(identity.server) && beat.logIndex > preview.appliedIndex
        {
            let name = preview.servers[identity.server]?.name.text ?? "\(identity.server)"
            return .logBehindSlot(server: name, index: preview.appliedIndex, reached: beat.logIndex)
        }
        return nil
    }
}
