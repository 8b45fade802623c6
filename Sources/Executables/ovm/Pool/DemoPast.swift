import APIDocuments
import AgentCore
import AgentPorts
import FoundationEssentials
import Glibc
import PoolModel
import PoolSetup
import ServerEnvironment
import SimulatedHost
import UsageRecords

/// A made-up day of load for one server of the demonstration, so that its charts are not empty.
struct DemoPast {
    /// The files do not store the pool.
    private static let pool = UniqueIdentifier(high: 0, low: 0)
    /// The seconds that the agent gets to store a step. If it stored one of ours again, the rest of that file would not be read.
    private static let margin: Int64 = 5

    let machines: [MachineDocument]

    /// The agent is running. So the files are made in another folder, and each replaces that of the agent at once.
    func write(to directory: DataDirectory) async throws {
        let draft = "\(directory.usageFolder).draft"
        try await record(UsageHistory(folder: draft, pool: Self.pool))
        mkdir(directory.usageFolder, 0o700)
        for name in try FileManager.default.contentsOfDirectory(atPath: draft) {
            guard rename("\(draft)/\(name)", "\(directory.usageFolder)/\(name)") == 0 else {
                throw DemoError("The demo cannot create files in \(directory.usageFolder). Choose another --dir.")
            }
        }
        rmdir(draft)
    }

    private func record(_ history: UsageHistory) async throws {
        let clock = SystemClock()
        let end = clock.now().wall.milliseconds / 1_000
        // The chart of a day has steps of five minutes, and only that of the last hour needs more.
        let coarse: Int64 = 300
        var time = (end - UsageHistory.day) / coarse * coarse
        var worked = Duration.zero
        while time <= clock.now().wall.milliseconds / 1_000 - Self.margin {
            let moment = AgentTime(
                monotonic: MonotonicInstant(nanoseconds: time * 1_000_000_000), wall: PoolTime(milliseconds: time * 1_000))
            try await history.record(usage(after: worked), at: moment)
            let step = end - time > UsageHistory.longStep + coarse ? coarse : UsageHistory.shortStep
            // The guests work at their full pace now, and worked least 12 hours ago.
            let angle = 2 * Double.pi * Double(end - time) / Double(UsageHistory.day)
            worked += .seconds(Double(step) * (0.65 + 0.35 * cos(angle)))
            time += step
        }
    }

    private func usage(after time: Duration) -> [DomainUsage] {
        machines.compactMap { machine in
            DomainUsage.simulated(
                for: DomainOwnership(pool: Self.pool, machine: VirtualMachineID(machine.id), epoch: PlacementEpoch(machine.epoch)),
                memory: Mebibytes(machine.requirements.memoryMiB), virtualCPUs: machine.requirements.virtualCPUs, after: time)
        }
    }
}
