import AgentCore
package import AgentPorts
package import PoolModel

/// The running time of a domain.
struct SimulatedRun: Hashable, Sendable {
    private let onEarlierHosts: Duration
    private var former: Duration
    private var since: MonotonicInstant?

    /// - Parameter former: the running time on earlier hosts.
    init(former: Duration = .zero) {
        onEarlierHosts = former
        self.former = former
    }

    /// Updates the running time after an event.
    mutating func note(_ kind: SimulatedHostEventKind, at instant: MonotonicInstant) {
        switch kind {
        case .started: since = since ?? instant
        case .paused, .ended, .stopped:
            former = length(at: instant)
            since = nil
        case .booted, .created, .dumped, .savedStateWritten, .savedStateConsumed, .savedStateRemoved, .sent, .received: break
        case .reset, .barred, .unbarred: break
        }
    }

    func length(at now: MonotonicInstant) -> Duration { former + (since.map { max(.zero, now - $0) } ?? .zero) }

    /// Xen's counters begin at zero after a migration, so the usage follows from this time.
    func lengthHere(at now: MonotonicInstant) -> Duration { length(at: now) - onEarlierHosts }
}

/// Work whose pace rises and falls, so that the charts of a simulated machine look like those of a real one.
struct SimulatedActivity {
    let seed: UInt64

    /// Returns the work done after a running time. It begins at 0 and only grows, by 1 to 8 for each millisecond on average.
    func work(after milliseconds: UInt64) -> UInt64 { (position(at: milliseconds) - position(at: 0)) / 1_000 * (1 + random(0, 0) % 8) }

    /// Each millisecond adds 1,000, and two waves change that by less than 550 and 400. So the sum never falls.
    private func position(at time: UInt64) -> UInt64 {
        1_000 * time + wave(at: time, period: 20_000, height: 550) + wave(at: time, period: 170_000, height: 400)
    }

    /// Straight lines between random points, one point for each period.
    private func wave(at time: UInt64, period: UInt64, height: UInt64) -> UInt64 {
        let (point, rest) = time.quotientAndRemainder(dividingBy: period)
        let (left, right) = (random(period, point) % height, random(period, point + 1) % height)
        return left * (period - rest) + right * rest
    }

    /// Mixes the bits as SplitMix64 does.
    private func random(_ series: UInt64, _ point: UInt64) -> UInt64 {
        var bits: UInt64 = seed &* 0x9E37_79B9_7F4A_7C15
        bits &+= series << 40 &+ point
        bits = (bits ^ (bits >> 30)) &* 0xBF58_476D_1CE4_E5B9
        bits = (bits ^ (bits >> 27)) &* 0x94D0_49BB_1331_11EB
        return bits ^ (bits >> 31)
    }
}

/// The resource usage of a domain in the protocol. It is short so that all domains fit into one line. The client computes the details from
/// the running time.
struct UsageDocument: Codable, Sendable {
    let domain: UInt32
    let ownership: OwnershipDocument
    /// The running time of the domain on this host.
    let nanoseconds: Int64
    /// In MiB.
    let memory: Int
    let virtualCPUs: Int
    let disks: Int
    let interfaces: Int
    /// See ``SimulatedCapacity/variesLoad``.
    var varies = false
    /// The devices of the disks, if they are few and are not xvda, xvdb and so on.
    var names: [String]?
    /// The sums of the planted loads.
    var planted: SimulatedLoad?
    /// The cap with which a migration slows the guest down.
    var slowedCap: Int?
    var cap: Int?
    /// True if the domain has a cap or a limit of its disks.
    var isLimited: Bool?

    /// Returns the resource usage.
    ///
    /// - Throws: an error if a value is outside the limits.
    func usage() throws(DocumentFault) -> DomainUsage {
        let counts = 0...DomainUsage.mostDevices
        guard nanoseconds >= 0, (0...SimulatedHostLimits.memory.count).contains(memory), (0...65_536).contains(virtualCPUs),
            counts.contains(disks), counts.contains(interfaces), (names?.count ?? disks) == disks, planted?.isPossible != false
        else { throw DocumentFault("the usage values of domain \(domain) are impossible") }
        let milliseconds = UInt64(nanoseconds / 1_000_000)
        let owner = try ownership.ownership()
        /// Returns a count for an average rate per second. Devices further back in the list have lower counts.
        func count(_ perSecond: UInt64, _ place: Int) -> UInt64 {
            let activity = SimulatedActivity(seed: owner.machine.number &* 1_000 &+ perSecond)
            return activity.work(after: milliseconds) * perSecond / (1_000 * UInt64(place + 1))
        }
        // The time of each CPU. Work grows by less than 16 in a millisecond. The calculation uses milliseconds, so it cannot overflow.
        let busy = varies ? SimulatedActivity(seed: owner.machine.number).work(after: milliseconds) / 16 : milliseconds / 8
        /// Only the first disk and the first interface have the planted load.
        func added(_ amount: Double?, _ place: Int) -> UInt64 { place == 0 ? UInt64(amount ?? 0) : 0 }
        let usual: Duration = .milliseconds(Int64(busy) * Int64(virtualCPUs))
        let shared: Duration = usual + .seconds(min(planted?.running ?? 0, 1e9))
        let ofFirst: Duration = .seconds(min(planted?.runningOnFirst ?? 0, 1e9))
        var usage: DomainUsage = DomainUsage(
            domain: domain, ownership: owner,
            processorTime: shared + ofFirst, memory: UInt64(memory) * 1_048_576,
            disks: (0..<disks).map { place in
                let (reads, writes) = (count(20, place), count(12, place))
                let requests: UInt64 = added(planted?.diskRequests, place)
                var disk: DiskUsage = DiskUsage(
                    name: names?[place] ?? Self.diskName(place), readBytes: reads * 16_384,
                    writtenBytes: writes * 8_192 + added(planted?.diskBytes, place),
                    reads: reads, writes: writes + requests)
                let time: UInt64 = reads + 3 * writes + added(planted?.diskMilliseconds, place)
                disk.timing = DiskTiming(requests: reads + writes + requests, milliseconds: UInt32(truncatingIfNeeded: time))
                return disk
            },
            interfaces: (0..<interfaces).map { place in
                let (received, sent) = (count(50, place), count(30, place))
                var interface: InterfaceUsage = InterfaceUsage(
                    name: "\(place)", receivedBytes: received * 900, sentBytes: sent * 300, receivedPackets: received, sentPackets: sent)
                interface.droppedPackets = added(planted?.droppedPackets, place)
                return interface
            })
        if virtualCPUs > 1 {
            // All further CPUs would have the same time.
            usage.timesOfProcessors = Array(repeating: shared / virtualCPUs, count: min(virtualCPUs, 512))
            usage.timesOfProcessors[0] += ofFirst
        }
        usage.waitTime = usual / 50 + .seconds(min(planted?.waiting ?? 0, 1e9))
        usage.cap = slowedCap ?? planted?.cap ?? cap
        let usedPercent: Int = planted?.memoryPercent ?? 30 + Int(owner.machine.number % 5) * 10
        usage.guestMemory = MemoryUse(totalKibibytes: memory * 1_024, availableKibibytes: memory * 1_024 * (100 - usedPercent) / 100)
        return usage
    }

    /// Returns xvda to xvdz, then xvdaa and so on.
    fileprivate static func diskName(_ place: Int) -> String {
        func letter(_ number: Int) -> String { String(UnicodeScalar(UInt8(ascii: "a") + UInt8(number % 26))) }
        return "xvd" + (place < 26 ? "" : letter(place / 26 - 1)) + letter(place)
    }
}

extension DomainUsage {
    /// The usage of a guest with a varied load, one disk and one interface, after a running time. Nil if a value is outside the limits.
    package static func simulated(for ownership: DomainOwnership, memory: Mebibytes, virtualCPUs: Int, after time: Duration) -> DomainUsage?
    {
        let document = UsageDocument(
            domain: 1, ownership: OwnershipDocument(ownership), nanoseconds: time.wholeNanoseconds, memory: memory.count,
            virtualCPUs: virtualCPUs, disks: 1, interfaces: 1, varies: true)
        do { return try document.usage() } catch { return nil }
    }
}

extension SimulatedHostModel {
    /// Returns the resource usage of the pool's domains up to `now`, sorted by number.
    package func usage(at now: MonotonicInstant) -> [DomainUsage] {
        usageDocuments(at: now).map { document -> DomainUsage in
            do throws(DocumentFault) { return try document.usage() } catch {
                preconditionFailure("a host of our own is outside the limits: \(error.reason)")
            }
        }
    }

    func usageDocuments(at now: MonotonicInstant) -> [UsageDocument] {
        domains.keys.sorted().compactMap { number -> UsageDocument? in
            guard let domain = domains[number], let specification = domain.specification else { return nil }
            let requirements = specification.requirements
            let time: Duration = runs[number]?.lengthHere(at: now) ?? .zero
            let names: [String]? = Self.unusualDisks(of: domain)
            return UsageDocument(
                domain: number, ownership: OwnershipDocument(specification.ownership),
                nanoseconds: time.wholeNanoseconds, memory: domain.memory.count,
                // Use the number of CPUs from the start, because the total CPU time must never decrease.
                virtualCPUs: max(0, min(requirements.virtualCPUs, 65_536)),
                disks: names?.count ?? min(requirements.diskPaths.count, DomainUsage.mostDevices),
                interfaces: min(requirements.interfaces.count, DomainUsage.mostDevices), varies: capacity.variesLoad,
                names: names, planted: domain.planted?.sums(at: time), slowedCap: slowedCap(of: number, at: now), cap: domain.limits.cap,
                isLimited: domain.limits == SimulatedLimits() ? nil : true)
        }
    }

    /// The usage of all domains must fit into one line, so it names only a few short devices. No MAC address is so short.
    private static func unusualDisks(of domain: SimulatedDomain) -> [String]? {
        let names: [String] = domain.devices.keys.filter { (1...8).contains($0.utf8.count) }.sorted()
        return names.count > 8 || names == names.indices.map(UsageDocument.diskName) ? nil : names
    }
}
