package import AgentCore
package import AgentPorts
package import PoolModel

/// Carries out a `ServerShutdown` on the hypervisor. No agent runs meanwhile.
package struct GuestStopper: Sendable {
    private enum Event: Sendable {
        case pauseEnded
        case ended(ServerShutdown.Step, DomainOperationResult)
    }

    private let hypervisor: any HypervisorPort
    private let clock: any ClockPort
    private let pause: Duration
    private let report: @Sendable (String) -> Void

    /// The time for a hypervisor that does not answer, and for the last domains to release their disks.
    private static let grace = Duration.seconds(60)

    /// - Parameters:
    ///   - pause: the time between two listings of the domains.
    ///   - report: receives a sentence about each step.
    package init(
        hypervisor: any HypervisorPort, clock: any ClockPort, pause: Duration = .milliseconds(500),
        report: @escaping @Sendable (String) -> Void
    ) {
        self.hypervisor = hypervisor
        self.clock = clock
        self.pause = pause
        self.report = report
    }

    /// Ends all domains. A call that hangs in the hypervisor holds up no other domain.
    ///
    /// - Returns: whether all domains are gone, and no guest has lost its power.
    package func run(guests: [DomainOwnership: ServerShutdown.Guest], timeout: Duration) async -> Bool {
        var shutdown = ServerShutdown(guests: guests, timeout: timeout, at: now)
        var lastWork = now
        var destroying = 0
        var isOrderly = true
        return await withTaskGroup(of: Event.self) { group in
            defer { group.cancelAll() }
            while now - lastWork < Self.grace {
                if let domains = await list() {
                    if domains.isEmpty, destroying == 0 { return isOrderly }
                    if domains.contains(where: shutdown.isLeft) { lastWork = now }
                    for step in shutdown.steps(for: domains, at: now) {
                        report(step.sentence)
                        if step.kind == .cutPower || step.kind == .release && step.domain.state == .paused { isOrderly = false }
                        if step.isDestruction { destroying += 1 }
                        group.addTask { .ended(step, await hypervisor.perform(step.operation)) }
                    }
                }
                group.addTask { await sleep() }
                while case .ended(let step, let result)? = await group.next() {
                    if step.isDestruction { destroying -= 1 }
                    if case .failed(let cause) = result { report("\(step.domain.name): \(cause)") }
                }
            }
            report("Some domains may be left, because Xen or the storage did not answer for \(Self.grace.components.seconds) s.")
            return false
        }
    }

    private var now: MonotonicInstant { clock.now().monotonic }

    private func list() async -> [DomainReport]? {
        do throws(HypervisorError) { return try await hypervisor.listDomains() } catch {
            report(error.cause)
            return nil
        }
    }

    private func sleep() async -> Event {
        // Only the end of the group cancels the pause, and nobody reads the event then.
        do { try await Task.sleep(for: pause) } catch {}
        return .pauseEnded
    }
}

extension ServerShutdown.Step {
    fileprivate var isDestruction: Bool { kind == .release || kind == .cutPower }

    fileprivate var sentence: String {
        switch kind {
        case .unpause: "\(domain.name) is paused. It runs again, so that it can shut down."
        case .ask: "Asking \(domain.name) to shut down."
        case .release where domain.state == .paused: "\(domain.name) is paused, and may not be safe to run here. Its power is cut."
        case .release where domain.state == .suspended: "\(domain.name) is suspended. Its domain is destroyed."
        case .release: "\(domain.name) is off."
        case .cutPower: "\(domain.name) has not shut down in time. Its power is cut."
        }
    }
}
