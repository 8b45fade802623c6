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

    /// The time by which data may be deleted. Nil unless the clocks of a majority show it.
    package func provenTime() -> PoolTime? {
        let now: AgentTime = own.now()
        return agreed.withLock { $0?.isProven == true ? $0?.wall(at: now) : nil }
    }

    package var doubt: Duration { agreed.withLock { $0?.doubt ?? .zero } }

    var isOwnClockWrong: Bool { agreed.withLock { $0?.isOwnClockWrong == true } }

    func follow(_ time: AgreedTime?) { agreed.withLock { $0 = time } }
}
