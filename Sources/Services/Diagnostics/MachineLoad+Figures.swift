import APIDocuments
import PoolModel

extension MachineLoad {
    /// Alerts need a longer wait than a diagnosis, so that a nightly backup on rotating disks opens none.
    private static let alarmingMilliseconds: Double = 50

    /// The waits are those of the diagnosis, so `ovm vm diagnose` explains each alert.
    ///
    /// - Parameter repositories: their numbers, by name.
    init(_ machine: RecentMachineDocument, repositories: [String: RepositoryID]) {
        self.init()
        // The other machines and the server only tell similar causes apart.
        let found: [BottleneckDocument] = Bottlenecks(machine: machine, server: nil, repositories: []).all
        func has(_ cause: BottleneckDocument.Cause) -> Bool { found.contains { $0.cause == cause.rawValue } }
        let processors: Double = Double(max(1, machine.virtualCPUs))
        figures[.processorUse] = Self.whole(100 * machine.runningProcessors / processors)
        figures[.guestMemory] = machine.guestMemory.flatMap { Self.whole(100 * $0) }
        if let waiting: Double = machine.waitingProcessors {
            figures[.processorWait] = Self.whole(100 * waiting / processors)
            // A cap lets the CPUs wait in each burst, also if their average stays well below it.
            let used: Double = 100 * machine.runningProcessors
            let isCapped: Bool = machine.cap.map { $0 / 100 < machine.virtualCPUs } ?? false
            let isNearCap: Bool = isCapped && used >= 0.25 * Double(machine.cap ?? 0)
            waitsForProcessors = has(.processorsWait) && !isNearCap
        }
        guard machine.disks.isEmpty || machine.disks.contains(where: { $0.waitingRequests != nil }) else { return }
        let stalled: RecentDiskDocument? = machine.disks.first(where: \.isStalled)
        let isLimited: Bool = machine.slowestDisk?.isNearLimit(of: machine.limits) ?? false
        let slow: RecentDiskDocument? = has(.storageSlow) && !isLimited ? machine.slowestDisk : nil
        let waiting: RecentDiskDocument? = stalled ?? slow.flatMap { ($0.latencyMs ?? 0) >= Self.alarmingMilliseconds ? $0 : nil }
        waitsForStorage = waiting != nil
        slowRepository = waiting?.repository.flatMap { repositories[$0] }
        // A disk that finishes no request has no latency, and is above each limit.
        figures[.diskLatency] = stalled == nil ? Self.whole(machine.disks.compactMap(\.latencyMs).max() ?? 0) : Int.max
    }

    private static func whole(_ number: Double) -> Int? { Int(exactly: number.rounded()) }
}
