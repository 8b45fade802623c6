package import PoolModel

/// The average use of one virtual machine during a step.
package struct UsageLevel: Hashable, Sendable {
    /// In thousandths of a CPU.
    package let processors: Int
    /// In MiB.
    package let memory: Int
    package let traffic: Traffic
    package let strain: Strain

    package init(processors: Int, memory: Int, traffic: Traffic = .unknown, strain: Strain = .unknown) {
        self.processors = processors
        self.memory = memory
        self.traffic = traffic
        self.strain = strain
    }

    static func + (left: UsageLevel, right: UsageLevel) -> UsageLevel {
        UsageLevel(
            processors: left.processors + right.processors, memory: left.memory + right.memory, traffic: left.traffic + right.traffic,
            strain: left.strain + right.strain)
    }
}

/// The average of levels.
struct UsageMean: Sendable {
    private var processors = 0
    private var memory = 0
    private var traffic = TrafficMean()
    private var strain: FigureMean<StrainKind> = FigureMean()
    private var count = 0

    init(of levels: [UsageLevel] = []) {
        for level in levels { add(level) }
    }

    mutating func add(_ level: UsageLevel) {
        processors += level.processors
        memory += level.memory
        traffic.add(level.traffic)
        strain.add(level.strain)
        count += 1
    }

    /// - Precondition: a level was added.
    var level: UsageLevel {
        UsageLevel(processors: processors / count, memory: memory / count, traffic: traffic.value, strain: strain.value)
    }

    /// The average over more steps than those that were added. In the other steps, nothing was used.
    func level(over steps: Int) -> UsageLevel {
        let part: Double = Double(count) / Double(steps)
        return UsageLevel(
            processors: processors / steps, memory: memory / steps,
            traffic: traffic.value.scaled(by: part), strain: strain.value.scaled(by: part))
    }
}

/// The use of all virtual machines of a server during one step.
package struct UsageSlot: Hashable, Sendable {
    /// The beginning of the step, in seconds since 1970.
    package let start: Int64
    package let levels: [VirtualMachineID: UsageLevel]
    var repositories: [RepositoryID: UsageLevel] = [:]
    /// Only the figures of Domain-0 are known.
    var domain0: Strain = .unknown

    /// The greatest number of machines with a level of their own. The others are added up under the number 0, which no machine has.
    package static let mostMachines = 512
    private static let others = VirtualMachineID(0)

    package init(start: Int64, levels: [VirtualMachineID: UsageLevel]) {
        self.start = start
        guard levels.count > Self.mostMachines else {
            self.levels = levels
            return
        }
        let sorted = levels.sorted { ($0.value.processors, $1.key) > ($1.value.processors, $0.key) }
        var kept = Dictionary(uniqueKeysWithValues: sorted.prefix(Self.mostMachines - 1).map { ($0.key, $0.value) })
        for (_, level) in sorted.dropFirst(Self.mostMachines - 1) { kept[Self.others] = (kept[Self.others] ?? .zero) + level }
        self.levels = kept
    }

    /// The level of one machine, or of all together. Nil if the machine was not here.
    func level(of machine: VirtualMachineID?) -> UsageLevel? {
        if let machine { return levels[machine] }
        // A server without machines has no traffic. That is known, although no device was counted.
        if levels.isEmpty { return UsageLevel(processors: 0, memory: 0, traffic: Traffic { _ in 0 }, strain: domain0) }
        return levels.values.reduce(UsageLevel(processors: 0, memory: 0, strain: domain0), +)
    }
}

extension UsageLevel {
    static let zero = UsageLevel(processors: 0, memory: 0)
}

// The bytes of a slot in a file: its start, the number of machines with `withStrain`, the number of repositories, and the two figures of
// Domain-0. Each machine and then each repository follows: its number, processors, memory, four rates and six figures of strain. Rates and
// figures are floating-point numbers of 32 bits, with -1 for an unknown one.
// A slot of release 0.1.0 has only its start, the number of machines, and the machines up to their rates.
extension UsageSlot {
    private static let withStrain: UInt32 = 1 << 31
    private static let strainOfLevel: [StrainKind] = StrainKind.allCases.filter { $0.rawValue < StrainKind.domain0Processors.rawValue }

    var bytes: [UInt8] {
        var bytes: [UInt8] = []
        func add(_ value: some FixedWidthInteger) { withUnsafeBytes(of: value.littleEndian) { bytes += $0 } }
        func add(figure: Double?) { add(Float(figure ?? -1).bitPattern) }
        func add(_ level: UsageLevel, of number: UInt64) {
            add(number)
            add(UInt32(clamping: level.processors))
            add(UInt32(clamping: level.memory))
            for flow in Traffic.Flow.allCases { add(figure: level.traffic[flow]) }
            for kind in Self.strainOfLevel { add(figure: level.strain[kind]) }
        }
        add(start)
        add(UInt32(levels.count) | Self.withStrain)
        add(UInt32(repositories.count))
        add(figure: domain0[.domain0Processors])
        add(figure: domain0[.domain0Memory])
        for (machine, level) in levels.sorted(by: { $0.key < $1.key }) { add(level, of: machine.number) }
        for (repository, level) in repositories.sorted(by: { $0.key < $1.key }) { add(level, of: repository.number) }
        return bytes
    }

    /// Reads the next slot. Nil at the end, and for bytes that are no complete slot.
    ///
    /// - Parameter wanted: the only machine whose level is read; nil for all machines and repositories.
    init?(_ bytes: inout ArraySlice<UInt8>, only wanted: VirtualMachineID? = nil) {
        let rest = bytes
        func number<Value: FixedWidthInteger & BitwiseCopyable>(_ type: Value.Type, at offset: Int) -> Value {
            rest.withUnsafeBytes { Value(littleEndian: $0.loadUnaligned(fromByteOffset: offset, as: Value.self)) }
        }
        func figure(at offset: Int) -> Double { Double(Float(bitPattern: number(UInt32.self, at: offset))) }
        guard rest.count >= 12 else { return nil }
        let hasStrain: Bool = number(UInt32.self, at: 8) & Self.withStrain != 0
        let headBytes: Int = hasStrain ? 24 : 12
        let levelBytes: Int = hasStrain ? 56 : 32
        guard rest.count >= headBytes else { return nil }
        let start = number(Int64.self, at: 0)
        let count = Int(number(UInt32.self, at: 8) & ~Self.withStrain)
        let endOfMachines: Int = headBytes + count * levelBytes
        let end = endOfMachines + (hasStrain ? Int(number(UInt32.self, at: 12)) : 0) * levelBytes
        guard start > 0, count <= Self.mostMachines, rest.count >= end else { return nil }
        let kinds: Int = hasStrain ? Self.strainOfLevel.count : 0
        func level(at offset: Int) -> UsageLevel {
            UsageLevel(
                processors: Int(number(UInt32.self, at: offset + 8)), memory: Int(number(UInt32.self, at: offset + 12)),
                traffic: Traffic { figure(at: offset + 16 + 4 * $0.rawValue) },
                strain: Strain { $0.rawValue < kinds ? figure(at: offset + 32 + 4 * $0.rawValue) : nil })
        }
        var levels: [VirtualMachineID: UsageLevel] = [:]
        for offset in stride(from: headBytes, to: endOfMachines, by: levelBytes) {
            let machine = VirtualMachineID(number(UInt64.self, at: offset))
            if wanted == nil || wanted == machine { levels[machine] = level(at: offset) }
        }
        self.start = start
        self.levels = levels
        for offset in stride(from: endOfMachines, to: end, by: levelBytes) where wanted == nil {
            repositories[RepositoryID(number(UInt64.self, at: offset))] = level(at: offset)
        }
        domain0[.domain0Processors] = hasStrain ? figure(at: 16) : nil
        domain0[.domain0Memory] = hasStrain ? figure(at: 20) : nil
        bytes = rest.dropFirst(end)
    }
}
