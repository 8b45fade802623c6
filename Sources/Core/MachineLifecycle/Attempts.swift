package import PoolModel

/// One operation on a domain, by this run of the agent.
package struct Attempt: Sendable {
    package let id: DomainOperationID
    package let operation: DomainOperation
    package let task: TaskID?
    package let began: MonotonicInstant
    /// Nil while it is under way.
    package fileprivate(set) var result: DomainOperationResult?
    package fileprivate(set) var ended: MonotonicInstant?

    /// The cause of a failure, as a sentence.
    package var failure: Message? { if case .failed(let cause) = result { .foreign(cause) } else { nil } }
}

/// The newest attempt of each kind of operation, for one placement of a machine.
///
/// The attempts are lost with the process. The next run of the agent finds the correct state without them.
package struct Attempts: Sendable {
    private var newest: [DomainOperationKind: Attempt] = [:]
    /// The kind of the present operation. There is only one at a time.
    private var present: DomainOperationKind?
    /// The number of the first list of domains that shows the effect of the last operation.
    package private(set) var leastListing: UInt64 = 0
    /// The time at which this run of the agent first saw the domain run.
    private var runningSince: MonotonicInstant?
    /// The last report of the placement. This server never starts it again, even if the report did not arrive.
    package private(set) var finalReport: MachineReport?
    package private(set) var isCleanup = false
    private(set) var localReboot: LocalReboot?
    /// The pause of a received guest, up to a moment of this server's clock.
    private(set) var arrival: (pause: GuestPause, at: MonotonicInstant)?

    package init() {}

    package subscript(kind: DomainOperationKind) -> Attempt? { newest[kind] }

    /// The newest request that the guest ends, by a shutdown or a reboot.
    var requestToEnd: Attempt? { newest[.shutdown] ?? newest[.reboot] }

    package var underWay: Attempt? { present.flatMap { newest[$0] } }

    /// Whether this run of the agent built the domain.
    var hasBuilt: Bool { newest[.create] != nil || newest[.receive]?.result == .done }

    /// The time of the guest's boot. Nil if this run of the agent has not booted it: the guest has resumed, has migrated or was adopted.
    var bootTime: MonotonicInstant? {
        guard let create = newest[.create], case .createPaused(let specification) = create.operation, specification.savedState == nil else {
            return nil
        }
        // The guest may have ended before a list of domains showed it as running.
        return runningSince ?? create.ended
    }

    /// Whether a failed operation waits for its next attempt.
    func isPausing(at now: MonotonicInstant, _ limits: OperationLimits) -> Bool {
        newest.values.contains { attempt in
            guard attempt.failure != nil, let ended = attempt.ended else { return false }
            return now - ended < limits.operationRetry
        }
    }

    // MARK: Events

    package mutating func begin(_ operation: DomainOperation, _ id: DomainOperationID, for task: TaskID?, at now: MonotonicInstant) {
        if operation.kind == .shutdown || operation.kind == .reboot { forgetRequestToEnd() }
        newest[operation.kind] = Attempt(id: id, operation: operation, task: task, began: now)
        present = operation.kind
    }

    /// - Parameter nextListing: the number of the first list of domains that is requested after this.
    package mutating func end(_ id: DomainOperationID, _ result: DomainOperationResult, at now: MonotonicInstant, nextListing: UInt64) {
        guard let kind = present, newest[kind]?.id == id else { return }
        newest[kind]?.result = result
        newest[kind]?.ended = now
        abandon(nextListing: nextListing)
        // A guest that was suspended has not received the request to end.
        if kind == .unsuspend, result == .done { forgetRequestToEnd() }
    }

    package mutating func received(after pause: GuestPause, at now: MonotonicInstant) { arrival = (pause, now) }

    private mutating func forgetRequestToEnd() {
        newest[.shutdown] = nil
        newest[.reboot] = nil
    }

    /// Stops waiting for the present operation.
    package mutating func abandon(nextListing: UInt64) {
        present = nil
        leastListing = nextListing
    }

    package mutating func saw(_ domain: DomainReport?, at now: MonotonicInstant) {
        if let domain, case .replacing(let former)? = localReboot, domain.domain != former, domain.state != .paused, domain.state != .dying
        {
            localReboot = .done
        }
        guard domain?.state == .running else { return }
        if runningSince == nil { runningSince = now }
        // The guest has resumed, even if the operation reported a failure.
        newest[.unsuspend] = nil
    }

    /// Begins to replace this domain without a master. The attempts so far say nothing about the next domain.
    package mutating func beginLocalReboot(of domain: UInt32) {
        localReboot = .replacing(domain)
        newest = [:]
        runningSince = nil
    }

    package mutating func reported(_ report: MachineReport) {
        if report.isFinal { finalReport = report }
    }

    /// Begins the deletion of the placement's leftovers.
    package mutating func beginCleanup(nextListing: UInt64) {
        isCleanup = true
        leastListing = nextListing
    }
}

/// Times and rates for the operations of the hypervisor.
package struct OperationLimits: Hashable, Sendable {
    /// The minimum run time for a restart after a reboot or a crash. A guest that ends sooner would probably do so for ever.
    package var restartFloor: Duration = .seconds(10)
    /// The time after which a task shows that the hypervisor does not answer.
    package var operationTimeout: Duration = .seconds(30)
    /// The time for a dump of an ended guest's memory, plus one second for each `dumpRate` of memory. After that the domain is destroyed.
    package var dumpTimeout: Duration = .seconds(60)
    /// The lowest expected write rate of a disk, per second.
    package var dumpRate = Mebibytes(64)
    /// The pause between a failed operation and its next attempt.
    package var operationRetry: Duration = .seconds(2)

    package init() {}

    /// The time limit for a dump of this much memory.
    func dumpTimeout(of memory: Mebibytes) -> Duration { dumpTimeout + .seconds(memory.count / max(1, dumpRate.count)) }

    /// The time limit for an operation. It is longer if the operation writes or reads the guest's memory.
    package func timeout(with operation: DomainOperation, _ memory: Mebibytes) -> Duration {
        switch operation {
        case .suspend: dumpTimeout(of: memory)
        case .sendDomain(_, let transfer), .receiveDomain(_, let transfer):
            // A guest that writes a lot is sent up to six times, and the other server may begin late.
            // A disk gets a second for each MiB. A broken connection ends the transfer much earlier.
            operationTimeout + dumpTimeout(of: memory) * 4 + .seconds(transfer.diskSize.count)
                + .seconds(transfer.bandwidth.map { transfer.memory.count * 6 / $0 } ?? 0)
        case .createPaused(let specification): specification.savedState == nil ? operationTimeout : dumpTimeout(of: memory)
        default: operationTimeout
        }
    }
}
