/// An amount of memory in mebibytes (1 MiB = 1,048,576 bytes), the unit that `xl info` reports.
package struct Mebibytes: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let count: Int

    /// - Precondition: `count` is zero or more.
    package init(_ count: Int) {
        precondition(count >= 0, "a memory amount was \(count) MiB")
        self.count = count
    }

    /// Rounds down. A negative number gives zero.
    package init(wholeIn bytes: some BinaryInteger) { count = max(0, Int(clamping: bytes >> 20)) }

    package static let zero = Mebibytes(0)
    package static func < (left: Mebibytes, right: Mebibytes) -> Bool { left.count < right.count }
    package static func + (left: Mebibytes, right: Mebibytes) -> Mebibytes { Mebibytes(left.count + right.count) }
    /// The difference, but never below zero.
    package static func - (left: Mebibytes, right: Mebibytes) -> Mebibytes { Mebibytes(max(0, left.count - right.count)) }

    /// For people: `512 MiB`, `4.88 GiB`, `900 GiB`. An amount that would look like whole gibibytes, and is not, stays in mebibytes
    /// while it is small. A large one gets a third decimal.
    package var description: String {
        let (whole, hundredths) = (count / 1_024, (count % 1_024 * 100 + 512) / 1_024)
        if count >= 1_024, count.isMultiple(of: 1_024) { return "\(whole) GiB" }
        if count >= 10_000, !(1...99).contains(hundredths) {
            let thousandths = (count % 1_024 * 1_000 + 512) / 1_024
            return "\(whole).\(String(1_000 + thousandths).dropFirst()) GiB"
        }
        guard whole > 0, (1...99).contains(hundredths) else { return "\(count) MiB" }
        return "\(whole).\(hundredths / 10)\(hundredths.isMultiple(of: 10) ? "" : String(hundredths % 10)) GiB"
    }
}

/// A network rate in kilobits (1,000 bits) per second.
package struct KilobitsPerSecond: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let count: Int

    /// - Precondition: `count` is zero or more.
    package init(_ count: Int) {
        precondition(count >= 0, "a network rate was \(count) kb/s")
        self.count = count
    }

    package static let zero = KilobitsPerSecond(0)
    package static func < (left: KilobitsPerSecond, right: KilobitsPerSecond) -> Bool { left.count < right.count }
    package static func + (left: KilobitsPerSecond, right: KilobitsPerSecond) -> KilobitsPerSecond {
        KilobitsPerSecond(left.count + right.count)
    }
    package var description: String { "\(count) kb/s" }
}

/// A point on this server's monotonic clock, in nanoseconds from an origin that only this process knows.
///
/// It is never stored or sent, because another server cannot interpret it.
@usableFromInline
package struct MonotonicInstant: Hashable, Comparable, Sendable, CustomStringConvertible {
    @usableFromInline package let nanoseconds: Int64

    package init(nanoseconds: Int64) { self.nanoseconds = nanoseconds }

    package static let zero = MonotonicInstant(nanoseconds: 0)
    @inlinable package static func < (left: MonotonicInstant, right: MonotonicInstant) -> Bool { left.nanoseconds < right.nanoseconds }
    package static func + (left: MonotonicInstant, right: Duration) -> MonotonicInstant {
        MonotonicInstant(nanoseconds: left.nanoseconds + right.wholeNanoseconds)
    }
    package static func - (left: MonotonicInstant, right: MonotonicInstant) -> Duration {
        .nanoseconds(left.nanoseconds - right.nanoseconds)
    }
    @usableFromInline package var description: String { "\(nanoseconds) ns" }
}

/// Pool time: milliseconds since 1970-01-01 UTC, taken from the proposers' clocks. It goes backwards only if an administrator corrects it.
///
/// It decides only when tokens, accounts and idempotency keys expire. The safety of virtual machines does not depend on it.
package struct PoolTime: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let milliseconds: Int64

    package init(milliseconds: Int64) { self.milliseconds = milliseconds }

    package static let zero = PoolTime(milliseconds: 0)
    package static func < (left: PoolTime, right: PoolTime) -> Bool { left.milliseconds < right.milliseconds }
    package static func + (left: PoolTime, right: Duration) -> PoolTime {
        PoolTime(milliseconds: left.milliseconds + right.wholeNanoseconds / 1_000_000)
    }
    package var description: String { "\(milliseconds) ms" }
}

extension Duration {
    /// The duration in whole nanoseconds, rounded towards zero.
    package var wholeNanoseconds: Int64 {
        let (seconds, attoseconds) = components
        return seconds * 1_000_000_000 + attoseconds / 1_000_000_000
    }
}
