import APIDocuments

extension RecentDiskDocument {
    /// The limit under which its requests wait, in words. Nil if there is none.
    func reachedLimit(of limits: LimitsDocument?) -> String? {
        // A disk can come near the sum of both directions without any wait.
        guard waitingRequests ?? 0 >= 0.5 else { return nil }
        if let count: Int = limits?.diskIOPS, operations ?? 0 >= 0.9 * Double(count) { return "\(count) reads and \(count) writes" }
        guard let rate: Int = limits?.diskMiBPerSecond, max(read ?? 0, written ?? 0) >= 0.9 * Double(rate) * 1_048_576 else { return nil }
        return "\(rate) MiB"
    }
}

extension RecentMachineDocument {
    /// The findings for a disk and for an interface that are at their limits.
    var reachedLimits: [BottleneckDocument?] { [diskAtLimit, interfaceAtLimit] }

    /// A limit lets requests wait in each burst, also if their average stays below it.
    var limitsDisks: Bool { limits?.diskIOPS != nil || limits?.diskMiBPerSecond != nil }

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
