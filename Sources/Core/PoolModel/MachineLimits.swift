/// A limit of a virtual machine. The raw values are its keys in the vm.cfg, and are stored in the log.
package enum LimitKind: String, Hashable, Sendable, CaseIterable, MessageArgument {
    /// The time of all its CPUs together, in hundredths of one CPU.
    case cap
    /// Its share of busy CPUs.
    case weight = "cpu_weight"
    /// The reads of each disk in a second, and also the writes.
    case diskOperations = "disk_iops"
    /// The MiB that each disk reads in a second, and also those that it writes.
    case diskRate = "disk_mib_per_second"
    /// The megabits that each interface sends in a second, and also those that it receives.
    case interfaceRate = "vif_mbit_per_second"

    package var range: ClosedRange<Int> {
        switch self {
        case .cap, .weight: 1...65_535
        // With fewer, a full queue of the guest would take longer than the timeouts of guests.
        case .diskOperations: 10...10_000_000
        case .diskRate: 1...1_000_000
        // nftables multiplies the bytes by 10^9, in 64 bits.
        case .interfaceRate: 1...100_000
        }
    }

    /// Whether only the pool knows the key. libxl applies the others when it builds a domain.
    package var isOfPool: Bool { self != .cap && self != .weight }
}

/// The limits of a virtual machine. Only its vm.cfg has them.
package struct MachineLimits: Hashable, Sendable {
    /// Xen's weight of a domain that has none. Domain-0 has it too.
    package static let usualWeight: Int = 256

    private var values: [LimitKind: Int] = [:]

    package init() {}

    /// Nil without this limit. A value outside its range, such as 0, removes the limit.
    package subscript(kind: LimitKind) -> Int? {
        get { values[kind] }
        set { values[kind] = newValue.flatMap { kind.range.contains($0) ? $0 : nil } }
    }

    /// Those that have a value, in a fixed order.
    package var kinds: [LimitKind] { LimitKind.allCases.filter { values[$0] != nil } }

    package var isEmpty: Bool { values.isEmpty }

    package func kinds(differingFrom other: MachineLimits) -> [LimitKind] { LimitKind.allCases.filter { self[$0] != other[$0] } }

    /// The cap for Xen, which refuses one above the time of all CPUs that the domain can have.
    package static func cap(_ cap: Int, forAtMost virtualCPUs: Int) -> Int { min(cap, 100 * virtualCPUs) }
}
