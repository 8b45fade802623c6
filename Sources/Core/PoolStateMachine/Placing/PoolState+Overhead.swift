import Placement
package import PoolModel

extension PoolState {
    /// The part of a server's capacity that its machines take, with Xen's own memory for them.
    func usedMemory(on id: ServerID) -> Mebibytes {
        let reserved: ServerReservations = reservations(on: id)
        return servers[id]?.facts.map { reserved.memory(on: $0) } ?? reserved.memory
    }

    /// Returns a server's facts with the overhead of its guests in the place where the pool's format expects it.
    ///
    /// Format 1 has it in the server's reserve. It changes in steps there, because each change is an entry of the log.
    package func accountingForOverhead(in facts: ServerFacts, of id: ServerID) -> ServerFacts {
        guard facts.chargesOverhead, !context.decides(by: .placementCountsOverhead) else { return facts }
        let step: Int = 64
        let overhead: Mebibytes = Mebibytes((reservations(on: id).overhead.count + step / 2) / step * step)
        var former: ServerFacts = facts.reserving(min(overhead, facts.capacity))
        former.chargesOverhead = false
        return former
    }
}
