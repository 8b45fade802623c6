package import AgentPorts
package import PoolModel
import Synchronization

/// The limit of each disk of a simulated domain.
package struct SimulatedDiskLimit: Hashable, Sendable, Codable {
    let domain: UInt32
    let operations: Int?
    let bytes: Int?

    package init(_ limit: DiskLimit) {
        domain = limit.domain
        operations = limit.operationsPerSecond
        bytes = limit.bytesPerSecond
    }

    var isPossible: Bool { (operations ?? 1) > 0 && (bytes ?? 1) > 0 }
}

/// The limits of a simulated domain. They hold its planted load back. Its usual load is too small to reach one.
struct SimulatedLimits: Hashable, Sendable {
    var cap: Int?
    var disks: SimulatedDiskLimit?

    func applied(to wanted: SimulatedLoad) -> SimulatedLoad {
        var load: SimulatedLoad = wanted
        if let cap, let running: Double = wanted.running, running > Double(cap) / 100 {
            load.running = Double(cap) / 100
            load.waiting = (wanted.waiting ?? 0) + running - Double(cap) / 100
        }
        let share: Double = min(Self.share(of: wanted.diskRequests, disks?.operations), Self.share(of: wanted.diskBytes, disks?.bytes))
        guard share < 1 else { return load }
        load.diskRequests = wanted.diskRequests.map { $0 * share }
        load.diskBytes = wanted.diskBytes.map { $0 * share }
        // At least one request waits all the time.
        load.diskMilliseconds = max(wanted.diskMilliseconds ?? 0, 1_000)
        return load
    }

    /// The part of an amount that a limit lets pass.
    private static func share(of amount: Double?, _ limit: Int?) -> Double {
        guard let amount, let limit, amount > Double(limit) else { return 1 }
        return Double(limit) / amount
    }
}

extension SimulatedHypervisor: LimitPort {
    /// Simulated guests do not compete, so a weight has no effect.
    package func limitProcessors(of domain: UInt32, to limits: MachineLimits) async -> Message? {
        await send(.cap(domain: domain, limits[.cap]), isRemoval: limits[.cap] == nil, "CPUs")
    }

    package func limitDisks(_ wanted: [DiskLimit]) async -> [UInt32: [Message]] {
        let request: SimulatedHostControl = .limitDisks(wanted.map { SimulatedDiskLimit($0) })
        guard let fault: Message = await send(request, isRemoval: wanted.isEmpty, "disks") else { return [:] }
        // A removal has its fault at Domain-0, so that the caller repeats it.
        guard !wanted.isEmpty else { return [0: [fault]] }
        return Dictionary(wanted.map { ($0.domain, [fault]) }) { first, _ in first }
    }

    /// A new agent removes the limits of all domains that should have none. One question saves these requests on most hosts.
    private func send(_ request: SimulatedHostControl, isRemoval: Bool, _ part: String) async -> Message? {
        let refusal: String?
        do throws(HypervisorError) {
            if !isRemoval {
                mayHaveLimits.withLock { $0 = true }
            } else if mayHaveLimits.withLock({ $0 == nil }), case .usage(let domains, _) = try await look(.usage) {
                let isLimited: Bool = domains.contains { $0.isLimited == true }
                mayHaveLimits.withLock { $0 = isLimited }
            }
            guard mayHaveLimits.withLock({ $0 != false }) else { return nil }
            refusal = try await control(request)
        } catch {
            refusal = error.message
        }
        return refusal.map { Message.limitFailed(part: part, cause: Message.foreign($0)) }
    }
}
