package import AgentCore
package import AgentPorts
package import PoolModel
import Synchronization

/// The clock for all work beside the event loop. It shows the time on which the voters agree, also if this server's clock is wrong.
package final class PoolClock: ClockPort {
    private let own: any ClockPort
    private let agreed: Mutex<AgreedTime?> = Mutex(nil)

    /// - Parameter own: the clocks of this server.
    package init(correcting own: any ClockPort) { self.own = own }

    package func now() -> AgentTime {
        let now: AgentTime = own.now()
        return AgentTime(monotonic: now.monotonic, wall: agreed.withLock { $0?.wall(at: now) } ?? now.wall)
    }

    /// Nil unless the clocks of a majority agree. It leaves out the time that this server has not seen pass.
    package func provenTime() -> PoolTime? {
        let now: AgentTime = own.now()
        guard let known: AgreedTime = agreed.withLock({ $0 }), known.isProven else { return nil }
        let time: AgentTime = AgentTime(monotonic: now.monotonic, wall: known.wall(at: now))
        return known.observed.time(ending: ObservedTime.longestLifeOfFiles, at: time)
    }

    /// For the next run of the agent. Nil before the first step of this one.
    package var observed: ObservedTime? { agreed.withLock { $0?.observed } }

    package var doubt: Duration { agreed.withLock { $0?.doubt ?? .zero } }

    var isOwnClockWrong: Bool { agreed.withLock { $0?.isOwnClockWrong == true } }

    func follow(_ time: AgreedTime?) { agreed.withLock { $0 = time } }
}
