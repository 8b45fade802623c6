import AgentCore
import AgentPorts
import PoolModel

/// The load that a test plants in a guest, in addition to its usual one. The amounts are those of one second.
package struct SimulatedLoad: Hashable, Sendable, Codable {
    /// The seconds that its CPUs run and wait, together.
    package var running: Double?
    package var waiting: Double?
    /// The further seconds that only its first CPU runs.
    package var runningOnFirst: Double?
    /// The bytes that it writes to its first disk, their requests, and the sum of the requests' times.
    package var diskBytes: Double?
    package var diskRequests: Double?
    package var diskMilliseconds: Double?
    /// At its first interface.
    package var droppedPackets: Double?
    /// In hundredths of one CPU. The host only reports it.
    package var cap: Int?
    /// The used part of its memory.
    package var memoryPercent: Int?
    /// The memory that the guest keeps rewriting, and the MiB that it writes there with a whole CPU. A migration must copy them again.
    package var rewrittenMebibytes: Int?
    package var rewriteRate: Int?

    package init() {}

    private static var amounts: [WritableKeyPath<SimulatedLoad, Double?>] {
        [\.running, \.runningOnFirst, \.waiting, \.diskBytes, \.diskRequests, \.diskMilliseconds, \.droppedPackets]
    }

    /// A sum cannot overflow a counter.
    private static let greatestAmount: Double = 1e15

    var isPossible: Bool {
        Self.amounts.allSatisfy { (0...Self.greatestAmount).contains(self[keyPath: $0] ?? 0) } && (0...100).contains(memoryPercent ?? 0)
            && (1...65_535).contains(cap ?? 1)
            && [rewrittenMebibytes, rewriteRate].allSatisfy { (amount: Int?) -> Bool in (0...16_777_216).contains(amount ?? 0) }
    }

    /// The amounts after a time under this load.
    func sums(after time: Duration, addedTo former: SimulatedLoad?) -> SimulatedLoad {
        var sums: SimulatedLoad = self
        for amount in Self.amounts {
            let added: Double = (self[keyPath: amount] ?? 0) * (time / .seconds(1))
            sums[keyPath: amount] = min(Self.greatestAmount, (former?[keyPath: amount] ?? 0) + added)
        }
        return sums
    }
}

/// The planted load of a domain. Its counters keep the amounts of earlier loads.
struct PlantedLoad: Hashable, Sendable {
    let load: SimulatedLoad
    let limits: SimulatedLimits
    /// The running time of the domain when the load began.
    let since: Duration
    let former: SimulatedLoad?

    func sums(at runningTime: Duration) -> SimulatedLoad { limits.applied(to: load).sums(after: runningTime - since, addedTo: former) }
}

/// The Domain-0 of a simulated host. It is also the document of the protocol.
struct SimulatedDomain0: Codable, Sendable {
    private static let processors: Int = 4
    private static let kibibytes: Int = 4 << 20

    private var processorPercent: Int = 10
    private var memoryPercent: Int = 30
    private var idleMilliseconds: Int64 = 0
    /// The moment of `idleMilliseconds`, on the host's clock.
    private var milliseconds: Int64 = 0

    /// Nil if a value is outside the limits.
    var usage: Domain0Usage? {
        guard (0...100).contains(memoryPercent), (0...1 << 42).contains(idleMilliseconds) else { return nil }
        return Domain0Usage(
            processors: Self.processors, idleTime: .milliseconds(idleMilliseconds * Int64(Self.processors)),
            memory: MemoryUse(totalKibibytes: Self.kibibytes, availableKibibytes: Self.kibibytes * (100 - memoryPercent) / 100))
    }

    func advanced(to now: MonotonicInstant) -> SimulatedDomain0 {
        var next: SimulatedDomain0 = self
        next.milliseconds = max(milliseconds, (now - .zero).wholeNanoseconds / 1_000_000)
        next.idleMilliseconds += (next.milliseconds - milliseconds) * Int64(100 - processorPercent) / 100
        return next
    }

    mutating func load(processorPercent: Int, memoryPercent: Int, at now: MonotonicInstant) {
        self = advanced(to: now)
        self.processorPercent = processorPercent
        self.memoryPercent = memoryPercent
    }
}
