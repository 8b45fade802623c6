/// The figures that show why a guest is slow.
package typealias Strain = Figures<StrainKind>

/// The numbers are places in the files.
package enum StrainKind: Int, FigureKind {
    /// The average number of virtual CPUs that had work and did not run.
    case waitingProcessors
    /// In MiB, by the guest's own report.
    case guestMemory
    /// The finished requests per second.
    case diskOperations
    /// The sum of their times in each second, which is the average number of requests in work.
    case waitingRequests
    /// Per second.
    case droppedPackets
    /// The bytes per second of backups and copies. Only a repository has it.
    case jobTraffic
    /// The used parts, from 0 to 1. Only a server has them.
    case domain0Processors, domain0Memory
}

extension Figures where Kind == StrainKind {
    /// The average time of a request to a disk. Nil without requests.
    package var latencyMilliseconds: Double? {
        guard let waiting: Double = self[.waitingRequests], let operations: Double = self[.diskOperations], operations > 0 else {
            return nil
        }
        return 1_000 * waiting / operations
    }
}

extension Figures where Kind == StrainKind {
    /// The strain of disks, in a form that can be added up.
    package init(operations: Double?, latencyMilliseconds: Double?) {
        self = .unknown
        self[.diskOperations] = operations
        self[.waitingRequests] = latencyMilliseconds.map { $0 * (operations ?? 0) / 1_000 }
    }
}

extension Double {
    /// Rounded to three places, so that a document stays short.
    package var brief: Double { (self * 1_000).rounded() / 1_000 }
}
