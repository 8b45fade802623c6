import AgentPorts

/// The disk and network traffic as guests see it, in bytes per second. A value is nil if no device was counted.
package struct Traffic: Hashable, Sendable {
    package enum Flow: Hashable, Sendable, CaseIterable {
        case diskRead, diskWritten, networkReceived, networkSent
    }

    /// A petabyte per second. Sums of such rates cannot overflow.
    package static let greatestRate = 1e15

    package static let unknown = Traffic { _ in nil }

    private let diskRead: Double?
    private let diskWritten: Double?
    private let networkReceived: Double?
    private let networkSent: Double?

    /// A rate that is impossible counts as unknown.
    package init(_ rate: (Flow) -> Double?) {
        func checked(_ flow: Flow) -> Double? { rate(flow).flatMap { $0 >= 0 && $0 <= Self.greatestRate ? $0 : nil } }
        diskRead = checked(.diskRead)
        diskWritten = checked(.diskWritten)
        networkReceived = checked(.networkReceived)
        networkSent = checked(.networkSent)
    }

    package subscript(flow: Flow) -> Double? {
        switch flow {
        case .diskRead: diskRead
        case .diskWritten: diskWritten
        case .networkReceived: networkReceived
        case .networkSent: networkSent
        }
    }

    /// Adds the rates that are known.
    package static func + (left: Traffic, right: Traffic) -> Traffic {
        Traffic { flow in
            guard let rate = left[flow] else { return right[flow] }
            return rate + (right[flow] ?? 0)
        }
    }
}

/// The average of each rate, over the measurements that have it.
package struct TrafficMean: Sendable {
    private var sums = SIMD4<Double>.zero
    private var counts = SIMD4<Double>.zero

    package init() {}

    package mutating func add(_ traffic: Traffic) {
        for flow in Traffic.Flow.allCases {
            guard let rate = traffic[flow] else { continue }
            sums[Self.place(of: flow)] += rate
            counts[Self.place(of: flow)] += 1
        }
    }

    package var value: Traffic {
        Traffic { flow in
            let place = Self.place(of: flow)
            return counts[place] > 0 ? sums[place] / counts[place] : nil
        }
    }

    private static func place(of flow: Traffic.Flow) -> Int {
        switch flow {
        case .diskRead: 0
        case .diskWritten: 1
        case .networkReceived: 2
        case .networkSent: 3
        }
    }
}

/// The byte counters of one domain's devices at one moment.
struct TrafficCounters: Sendable {
    private var bytes: [Traffic.Flow: [String: UInt64]] = [:]

    init(_ domain: DomainUsage) {
        for disk in domain.disks {
            bytes[.diskRead, default: [:]][disk.name] = disk.readBytes
            bytes[.diskWritten, default: [:]][disk.name] = disk.writtenBytes
        }
        for interface in domain.interfaces {
            bytes[.networkReceived, default: [:]][interface.name] = interface.receivedBytes
            bytes[.networkSent, default: [:]][interface.name] = interface.sentBytes
        }
    }

    /// A guest without Xen's disk driver uses emulated disks. The kernel has counters for them too, but they stay at zero.
    private var usesCountedDisks: Bool {
        [Traffic.Flow.diskRead, .diskWritten].contains { flow in bytes[flow]?.values.contains { $0 > 0 } ?? false }
    }

    /// The average rates since an earlier moment.
    ///
    /// - Parameters:
    ///   - former: nil if the domain was built since. Its counters began at zero then.
    ///   - milliseconds: the time since that moment; more than 0.
    func traffic(since former: TrafficCounters?, milliseconds: Double) -> Traffic {
        Traffic { flow in
            if flow == .diskRead || flow == .diskWritten, !usesCountedDisks { return nil }
            var sum: Double?
            for (device, count) in bytes[flow] ?? [:] {
                // A counter that is new in an old domain may only have been unreadable. Its whole count would be a false peak.
                let before: UInt64? = if let former { former.bytes[flow]?[device] } else { 0 }
                guard let before else { continue }
                // A counter begins again when the guest reconnects the device.
                sum = (sum ?? 0) + Double(count >= before ? count - before : count)
            }
            return sum.map { $0 * 1_000 / milliseconds }
        }
    }
}
