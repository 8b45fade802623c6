import AgentCore
import Leases
import PoolModel
import WireFormat

extension WireSamples {
    static var leaseFrames: [PeerFrame] {
        let boot = UniqueIdentifier(high: 3, low: 4)
        let owner = SlotOwner(pool: UniqueIdentifier(high: 1, low: 2), generation: PoolGeneration.first.following(5), server: ServerID(2))
        let beat = Beat(owner: owner, session: SessionNumber(3), boot: boot, counter: 9, terms: .max, logIndex: LogIndex(8), isEnded: true)
        let order = PlacedOrder(slot: 63, order: SlotOrder(owner: owner, session: SessionNumber(3), isDeclaredDead: true))
        let messages: [LeaseMessage] = [
            .request(LeaseRequest(number: .max, session: SessionNumber(3), boot: boot, terms: 7, isEnded: true, lastBeat: 9)),
            .answer(number: 0),
            .slotsWanted(number: 1, terms: LogIndex(5), orders: [order]), .slotsRead(number: 2, [.empty, .beat(beat), .damaged(0)]),
        ]
        return messages.flatMap { [.message(.lease($0)), .message(.relay(.lease($0), to: ServerID(3)))] }
    }
}
