import PoolModel

/// The pool's time at which an expiry first saw each of some objects. Their own times come from other clocks, and decide nothing.
///
/// Servers overwrite the records of each other. A record that is lost or damaged only delays a deletion.
struct FirstSights {
    static let limit: Int = 4 << 20

    private let now: PoolTime
    private let stamp: PoolTime
    /// Seconds since 1970.
    private let former: [String: Int64]
    private var present: [String: Int64] = [:]

    /// - Parameters:
    ///   - now: the proven time.
    ///   - stamp: the present time, if the proven one is behind it.
    init(_ record: [UInt8], at now: PoolTime, stamp: PoolTime? = nil) {
        self.now = now
        self.stamp = stamp ?? now
        former = SmallDocument.decode([String: Int64].self, record) ?? [:]
    }

    /// - Parameter state: names the object as it is now. So its life begins again after each change.
    mutating func isOver(_ state: String, after life: Duration) -> Bool {
        let seconds: Int64 = former[state] ?? stamp.seconds
        guard PoolTime(ofFile: seconds) + life > now else { return true }
        present[state] = seconds
        return false
    }

    /// The record of the objects that `isOver` has kept: empty if there are none, and nil if it has not changed.
    func changedRecord() throws(StorageStop) -> [UInt8]? {
        guard present != former else { return nil }
        return present.isEmpty ? [] : try SmallDocument.encode(present)
    }
}

extension PoolTime {
    /// Since 1970, for a stamp.
    var seconds: Int64 { milliseconds / 1_000 }
}
