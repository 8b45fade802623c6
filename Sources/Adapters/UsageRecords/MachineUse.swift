import AgentPorts
package import PoolModel

/// The average use of one virtual machine during a short time, with the details that the files do not have.
package struct MachineUse: Hashable, Sendable {
    package struct Disk: Hashable, Sendable {
        package let name: String
        package var repository: RepositoryID?
        package var traffic: Traffic
        package var strain: Strain
        /// Whether it had requests throughout the last step, and finished none.
        package let isStalled: Bool
        /// The requests per second in the busier direction. Nil if the directions or the times of its requests are unknown.
        package var busierOperations: Double?
    }

    package internal(set) var level: UsageLevel
    package internal(set) var disks: [Disk]
    /// Received and sent, per second.
    package internal(set) var packets: Double?
    /// In hundredths of one CPU, at the end of the time.
    package let cap: Int?
    /// The used part by the guest's own report, at the end of the time.
    package let guestMemory: Double?
    /// The part of the time in which the busiest virtual CPU of each step ran. Nil if the domain has only one.
    package internal(set) var busiestProcessor: Double?
    /// The bytes per second of the busiest interface, in its busier direction.
    package internal(set) var busiestInterface: Double?
}

extension MachineUse {
    /// The use between two measurements of a domain.
    ///
    /// - Parameters:
    ///   - former: nil if the domain was built since: by a start, a reboot or a migration. Its counters began at zero then.
    ///   - milliseconds: the time between the measurements; more than 0.
    init(of domain: DomainUsage, since former: DomainUsage?, milliseconds: Int64) {
        let counters: CounterChange = CounterChange(domain: domain, former: former, seconds: Double(milliseconds) / 1_000)
        // A guest without Xen's disk driver uses emulated disks. The kernel has counters for them too, but they stay at zero.
        let usesCountedDisks: Bool = domain.disks.contains { ($0.readBytes ?? 0) > 0 || ($0.writtenBytes ?? 0) > 0 }
        let disks: [Disk] = usesCountedDisks ? domain.disks.map { counters.disk(named: $0.name) } : []
        var traffic: Traffic = disks.reduce(.unknown) { $0 + $1.traffic }
        traffic[.networkReceived] = counters.ofInterfaces(\.receivedBytes)
        traffic[.networkSent] = counters.ofInterfaces(\.sentBytes)
        var strain: Strain = disks.reduce(.unknown) { $0 + $1.strain }
        strain[.waitingProcessors] = counters.rate { $0.waitTime.map { UInt64(clamping: $0.wholeNanoseconds) } }.map { $0 / 1e9 }
        strain[.droppedPackets] = counters.ofInterfaces(\.droppedPackets)
        strain[.guestMemory] = domain.guestMemory.map { Double($0.used / 1_048_576) }
        let used: Int64 = max(0, (domain.processorTime - (former?.processorTime ?? .zero)).wholeNanoseconds / 1_000)
        self.init(
            level: UsageLevel(
                processors: Int(clamping: used / milliseconds), memory: Int(clamping: domain.memory / 1_048_576), traffic: traffic,
                strain: strain),
            disks: disks, packets: counters.ofInterfaces(\.receivedPackets).map { $0 + (counters.ofInterfaces(\.sentPackets) ?? 0) },
            cap: domain.cap, guestMemory: domain.guestMemory?.share, busiestProcessor: counters.busiestProcessor)
        busiestInterface = (counters.ofEachInterface(\.receivedBytes) + counters.ofEachInterface(\.sentBytes)).max()
    }

    /// The average of this step and earlier ones.
    func averaged(with earlier: [MachineUse]) -> MachineUse {
        let all: [MachineUse] = earlier + [self]
        var mean: MachineUse = self
        mean.level = UsageMean(of: all.map(\.level)).level
        mean.packets = Self.average(of: all.compactMap(\.packets))
        mean.busiestProcessor = Self.average(of: all.compactMap(\.busiestProcessor))
        mean.busiestInterface = Self.average(of: all.compactMap(\.busiestInterface))
        for place in disks.indices {
            let same: [Disk] = all.flatMap(\.disks).filter { $0.name == disks[place].name }
            let level: UsageLevel = UsageMean(of: same.map(\.level)).level
            mean.disks[place].traffic = level.traffic
            mean.disks[place].strain = level.strain
            mean.disks[place].busierOperations = Self.average(of: same.compactMap(\.busierOperations))
        }
        return mean
    }

    private static func average(of figures: [Double]) -> Double? { figures.isEmpty ? nil : figures.reduce(0, +) / Double(figures.count) }
}

extension MachineUse.Disk {
    var level: UsageLevel { UsageLevel(processors: 0, memory: 0, traffic: traffic, strain: strain) }
}

/// Two measurements of one domain.
private struct CounterChange {
    let domain: DomainUsage
    let former: DomainUsage?
    let seconds: Double

    func rate(_ counter: (DomainUsage) -> UInt64?) -> Double? {
        // A counter that is new in an old domain may only have been unreadable. Its whole count would be a false peak.
        let start: UInt64? = if let former { counter(former) } else { 0 }
        guard let before: UInt64 = start, let count: UInt64 = counter(domain) else { return nil }
        // A counter begins again when the guest reconnects the device.
        return Double(count >= before ? count - before : count) / seconds
    }

    var busiestProcessor: Double? {
        let rates: [Double] = domain.timesOfProcessors.indices.compactMap { number -> Double? in
            rate { usage in usage.timesOfProcessors.dropFirst(number).first.map { UInt64(clamping: $0.wholeNanoseconds) } }
        }
        return rates.max().map { min(1, $0 / 1e9) }
    }

    /// The sum of the known rates.
    func ofInterfaces(_ counter: (InterfaceUsage) -> UInt64?) -> Double? {
        let rates: [Double] = ofEachInterface(counter)
        return rates.isEmpty ? nil : rates.reduce(0, +)
    }

    func ofEachInterface(_ counter: (InterfaceUsage) -> UInt64?) -> [Double] {
        domain.interfaces.compactMap { interface in
            rate { usage in usage.interfaces.first { $0.name == interface.name }.flatMap(counter) }
        }
    }

    func disk(named name: String) -> MachineUse.Disk {
        func disk(of usage: DomainUsage) -> DiskUsage? { usage.disks.first { $0.name == name } }
        var traffic: Traffic = .unknown
        traffic[.diskRead] = rate { disk(of: $0)?.readBytes }
        traffic[.diskWritten] = rate { disk(of: $0)?.writtenBytes }
        var strain: Strain = .unknown
        guard let now: DiskTiming = disk(of: domain)?.timing, let operations: Double = rate({ disk(of: $0)?.timing?.requests }) else {
            strain[.diskOperations] = rate { disk(of: $0)?.reads }.map { reads in reads + (rate { disk(of: $0)?.writes } ?? 0) }
            return MachineUse.Disk(name: name, traffic: traffic, strain: strain, isStalled: false)
        }
        let before: DiskTiming? = former.flatMap { disk(of: $0)?.timing }.flatMap { $0.requests <= now.requests ? $0 : nil }
        strain[.diskOperations] = operations
        strain[.waitingRequests] = Double(now.milliseconds &- (before?.milliseconds ?? 0)) / 1_000 / seconds
        let isStalled: Bool = before?.requests == now.requests && now.inFlight > 0 && (before?.inFlight ?? 0) > 0
        var use: MachineUse.Disk = MachineUse.Disk(name: name, traffic: traffic, strain: strain, isStalled: isStalled)
        // The timed requests have no direction, so the guest's own requests give the ratio.
        let reads: Double = rate { disk(of: $0)?.reads } ?? 0
        let writes: Double = rate { disk(of: $0)?.writes } ?? 0
        if reads + writes > 0 { use.busierOperations = operations * max(reads, writes) / (reads + writes) }
        if operations == 0 { use.busierOperations = 0 }
        return use
    }
}
