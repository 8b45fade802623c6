package import PoolModel

/// The average use of one virtual machine during a step.
package struct UsageLevel: Hashable, Sendable {
    /// In thousandths of a CPU.
    package let processors: Int
    /// In MiB.
    package let memory: Int
    package let traffic: Traffic

    package init(processors: Int, memory: Int, traffic: Traffic = .unknown) {
        self.processors = processors
        self.memory = memory
        self.traffic = traffic
    }

    static func + (left: UsageLevel, right: UsageLevel) -> UsageLevel {
        UsageLevel(
            processors: left.processors + right.processors, memory: left.memory + right.memory, traffic: left.traffic + right.traffic)
    }
}

/// The average of levels.
struct UsageMean: Sendable {
    private var processors = 0
    private var memory = 0
    private var traffic = TrafficMean()
    private var count = 0

    mutating func add(_ level: UsageLevel) {
        processors += level.processors
        memory += level.memory
        traffic.add(level.traffic)
        count += 1
    }

    /// - Precondition: a level was added.
    var level: UsageLevel { UsageLevel(processors: processors / count, memory: memory / count, traffic: traffic.value) }

    /// The average over more steps than those that were added. In the other steps, nothing was used.
    func level(over steps: Int) -> UsageLevel {
        let known = traffic.value
        return UsageLevel(
            processors: processors / steps, memory: memory / steps,
            traffic: Traffic { flow in known[flow].map { $0 * Double(count) / Double(steps) } })
    }
}

/// The use of all virtual machines of a server during one step.
package struct UsageSlot: Hashable, Sendable {
    /// The beginning of the step, in seconds since 1970.
    package let start: Int64
    package let levels: [VirtualMachineID: UsageLevel]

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
        if levels.isEmpty { return UsageLevel(processors: 0, memory: 0, traffic: Traffic { _ in 0 }) }
        return levels.values.reduce(UsageLevel.zero, +)
    }
}

extension UsageLevel {
    static let zero = UsageLevel(processors: 0, memory: 0)
}

// The bytes of a slot in a file: its start, the number of machines, and for each machine its number, processors, memory and four rates.
// The rates are floating-point numbers of 32 bits, with -1 for an unknown rate.
extension UsageSlot {
    private static let headBytes = 12
    private static let levelBytes = 32

    /// The position of a rate among the bytes of a level.
    private static func offset(of flow: Traffic.Flow) -> Int {
        switch flow {
        case .diskRead: 16
        case .diskWritten: 20
        case .networkReceived: 24
        case .networkSent: 28
        }
    }

    var bytes: [UInt8] {
        var bytes: [UInt8] = []
        func add(_ value: some FixedWidthInteger) { withUnsafeBytes(of: value.littleEndian) { bytes += $0 } }
        add(start)
        add(UInt32(levels.count))
        for (machine, level) in levels.sorted(by: { $0.key < $1.key }) {
            add(machine.number)
            add(UInt32(clamping: level.processors))
            add(UInt32(clamping: level.memory))
            for flow in Traffic.Flow.allCases { add(Float(level.traffic[flow] ?? -1).bitPattern) }
        }
        return bytes
    }

    /// Reads the next slot. Nil at the end, and for bytes that are no complete slot.
    ///
    /// - Parameter wanted: the only machine whose level is read; nil for all.
    init?(_ bytes: inout ArraySlice<UInt8>, only wanted: VirtualMachineID? = nil) {
        let rest = bytes
        func number<Value: FixedWidthInteger & BitwiseCopyable>(_ type: Value.Type, at offset: Int) -> Value {
            rest.withUnsafeBytes { Value(littleEndian: $0.loadUnaligned(fromByteOffset: offset, as: Value.self)) }
        }
        guard rest.count >= Self.headBytes else { return nil }
        let start = number(Int64.self, at: 0)
        let count = Int(number(UInt32.self, at: 8))
        let end = Self.headBytes + count * Self.levelBytes
        guard start > 0, count <= Self.mostMachines, rest.count >= end else { return nil }
        var levels: [VirtualMachineID: UsageLevel] = [:]
        for offset in stride(from: Self.headBytes, to: end, by: Self.levelBytes) {
            let machine = VirtualMachineID(number(UInt64.self, at: offset))
            guard wanted == nil || wanted == machine else { continue }
            let traffic = Traffic { flow in Double(Float(bitPattern: number(UInt32.self, at: offset + Self.offset(of: flow)))) }
            levels[machine] = UsageLevel(
                processors: Int(number(UInt32.self, at: offset + 8)), memory: Int(number(UInt32.self, at: offset + 12)), traffic: traffic)
        }
        self.start = start
        self.levels = levels
        bytes = rest.dropFirst(end)
    }
}
