package import PoolModel
import PoolStateMachine

/// Decides how the guests of a server end when the server goes down: in reverse start order, and unmanaged domains last.
///
/// The agent has stopped by then, and the pool may have no master. So nothing here is written to the log. The pool still has the machines
/// as running, and starts them again when the server reports its new boot.
package struct ServerShutdown: Sendable {
    /// One thing to do with a domain.
    package struct Step: Hashable, Sendable {
        package enum Kind: Hashable, Sendable {
            /// Lets a paused guest run, so that it can shut down.
            case unpause
            /// Asks the guest to shut down.
            case ask
            /// Destroys a domain whose guest does not run.
            case release
            /// Destroys a domain whose guest has not shut down in time.
            case cutPower
        }

        package let kind: Kind
        package let domain: DomainReport

        package var operation: DomainOperation {
            switch kind {
            case .unpause: .unpause(domain: domain.domain)
            case .ask: .shutdown(domain: domain.domain)
            case .release, .cutPower: .destroy(domain: domain.domain)
            }
        }
    }

    /// The data of the log about one placement on this server.
    package struct Guest: Hashable, Sendable {
        package let startOrder: Int
        /// Whether an operator paused the guest. Other paused domains have never run here, and another server may own their disks.
        let isPaused: Bool

        package init(startOrder: Int, isPaused: Bool = false) {
            self.startOrder = startOrder
            self.isPaused = isPaused
        }
    }

    /// The time for the guests of one start order, if agent.json names none.
    package static let standardTimeout = Duration.seconds(180)
    /// The time for all orders together. The time limit of ovm-guests.service is longer.
    package static let totalTimeout = Duration.seconds(1_200)
    /// The time after which a guest is asked again. A guest that is still booting misses the request.
    package static let repetition = Duration.seconds(30)

    private let guests: [DomainOwnership: Guest]
    private let timeout: Duration
    private let end: MonotonicInstant
    /// The order whose guests are shutting down, and the end of their time.
    private var turn: (order: Int, deadline: MonotonicInstant)?
    private var asked: [UInt32: MonotonicInstant] = [:]
    private var unpaused: Set<UInt32> = []
    private var destroyed: Set<UInt32> = []

    /// - Parameters:
    ///   - guests: the placements on this server. A domain of a pool that is not among them has the default order.
    ///   - timeout: the time for the guests of one start order. It shrinks if all orders would need more than ``totalTimeout``.
    package init(guests: [DomainOwnership: Guest], timeout: Duration, at now: MonotonicInstant) {
        self.guests = guests
        self.timeout = timeout
        end = now + Self.totalTimeout
    }

    /// Returns the next steps for a new listing of the domains.
    package mutating func steps(for domains: [DomainReport], at now: MonotonicInstant) -> [Step] {
        let left = domains.filter(isLeft).sorted { $0.domain < $1.domain }
        var steps = left.filter { !canShutDown($0) }.map { Step(kind: .release, domain: $0) }
        let running = left.filter(canShutDown)
        let orders = Set(running.map(order))
        if let highest = orders.max() {
            let share = min(timeout, max(.zero, end - now) / orders.count)
            let deadline = turn.flatMap { $0.order == highest ? $0.deadline : nil } ?? now + share
            turn = (highest, deadline)
            for domain in running where order(of: domain) == highest {
                if let kind = now < deadline ? request(to: domain, at: now) : .cutPower { steps.append(Step(kind: kind, domain: domain)) }
            }
        }
        for step in steps where step.kind == .release || step.kind == .cutPower { destroyed.insert(step.domain.domain) }
        return steps
    }

    /// Whether a domain still needs a step, now or later.
    package func isLeft(_ domain: DomainReport) -> Bool { domain.state != .dying && !destroyed.contains(domain.domain) }

    private func canShutDown(_ domain: DomainReport) -> Bool {
        domain.state == .running || domain.state == .paused && domain.ownership.flatMap { guests[$0] }?.isPaused == true
    }

    /// Unmanaged domains come last, because they may provide storage or a network to the others.
    private func order(of domain: DomainReport) -> Int {
        domain.ownership.map { guests[$0]?.startOrder ?? AutostartSettings().order } ?? -1
    }

    private mutating func request(to domain: DomainReport, at now: MonotonicInstant) -> Step.Kind? {
        if domain.state == .paused { return unpaused.insert(domain.domain).inserted ? .unpause : nil }
        if let last = asked[domain.domain], now - last < Self.repetition { return nil }
        asked[domain.domain] = now
        return .ask
    }
}

extension StoredPool {
    /// The placements on a server, by the whole stored log.
    package func guests(on server: ServerID) -> [DomainOwnership: ServerShutdown.Guest] {
        guard let pool = preview.pool?.pool else { return [:] }
        var guests: [DomainOwnership: ServerShutdown.Guest] = [:]
        for machine in preview.machines(on: server).compactMap({ preview.machines[$0] }) {
            guard let placement = machine.placement, placement.server == server else { continue }
            guests[DomainOwnership(pool: pool, machine: machine.id, epoch: placement.epoch)] = ServerShutdown.Guest(
                startOrder: machine.autostart.order, isPaused: placement.domain == .paused)
        }
        return guests
    }
}
