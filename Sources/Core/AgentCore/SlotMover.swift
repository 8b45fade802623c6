import PoolModel
import PoolStateMachine

/// Tells the master when the automatic slots should follow the disks. It counts one server each second, so a step stays short.
struct SlotMover: Sendable {
    /// The time for which a place must stay the better one, if the present one has disks.
    private static let hold = Duration.seconds(30)

    private var census = SlotCensus()
    private var uncounted: [ServerID] = []
    private var nextStep = MonotonicInstant.zero
    private var wanted: (place: RepositoryPlace, since: MonotonicInstant)?

    mutating func isMoveDue(_ state: PoolState, at now: MonotonicInstant) -> Bool {
        guard now >= nextStep else { return false }
        defer { nextStep = now + .seconds(1) }
        guard SlotCensus.mayMove(in: state) else {
            self = SlotMover()
            return false
        }
        if let server = uncounted.popLast() {
            census.count(on: server, state)
            return false
        }
        let place = census.destination(in: state)
        census = SlotCensus()
        uncounted = state.activeServers.map(\.id)
        if place != wanted?.place { wanted = place.map { ($0, now) } }
        return wanted.map { now - $0.since >= Self.hold || SlotCensus.areSlotsWithoutDisks(in: state) } ?? false
    }
}
