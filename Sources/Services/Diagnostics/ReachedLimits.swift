import APIDocuments

extension RecentDiskDocument {
    /// Whether its requests wait under a limit. A limit counts each direction separately.
    ///
    /// - Parameter busierOperations: the requests per second in the busier direction. Without them, all requests count.
    func reachesLimit(of limits: LimitsDocument?, busierOperations: Double?) -> Bool {
        guard waitingRequests ?? 0 >= 0.5 else { return false }
        return uses(0.9, ofRate: limits?.diskMiBPerSecond) || uses(0.9, ofCount: limits?.diskIOPS, busierOperations ?? operations)
    }

    /// A limit lets requests wait in each burst, also if their average stays well below it.
    func isNearLimit(of limits: LimitsDocument?) -> Bool {
        uses(0.25, ofRate: limits?.diskMiBPerSecond) || uses(0.25, ofCount: limits?.diskIOPS, operations)
    }

    /// The limit under which its requests wait, in words. Nil if there is none.
    fileprivate func reachedLimit(of limits: LimitsDocument?) -> String? {
        guard isAtLimit == true else { return nil }
        if let rate: Int = limits?.diskMiBPerSecond, uses(0.9, ofRate: rate) { return "\(rate) MiB" }
        guard let count: Int = limits?.diskIOPS else { return nil }
        return "\(count) reads and \(count) writes"
    }

    private func uses(_ share: Double, ofRate mebibytes: Int?) -> Bool {
        guard let mebibytes else { return false }
        let bytes: Double = max(read ?? 0, written ?? 0)
        return bytes >= share * Double(mebibytes) * 1_048_576
    }

    private func uses(_ share: Double, ofCount count: Int?, _ requests: Double?) -> Bool {
        guard let count, let requests else { return false }
        return requests >= share * Double(count)
    }
}

extension RecentMachineDocument {
    /// The findings for a disk and for an interface that are at their limits.
    var reachedLimits: [BottleneckDocument?] { [diskAtLimit, interfaceAtLimit] }

    private var diskAtLimit: BottleneckDocument? {
        for disk in disks {
            guard let limit: String = disk.reachedLimit(of: limits) else { continue }
            return BottleneckDocument(
                cause: BottleneckDocument.Cause.diskLimit.rawValue, finding: "Its disk \(disk.name) is at its limit.",
                evidence: "The limit is \(limit) in a second.", remedy: "Raise or remove the limit of its disks.")
        }
        return nil
    }

    private var interfaceAtLimit: BottleneckDocument? {
        // TCP slows down after each dropped packet, so it stays a little below the limit.
        guard let rate: Int = limits?.interfaceMbps, busiestInterface ?? 0 >= 0.8 * Double(rate) * 125_000 else { return nil }
        return BottleneckDocument(
            cause: BottleneckDocument.Cause.interfaceLimit.rawValue, finding: "An interface is at its limit.",
            evidence: "The limit is \(rate) Mb/s in each direction.", remedy: "Raise or remove the limit of its interfaces.")
    }
}
