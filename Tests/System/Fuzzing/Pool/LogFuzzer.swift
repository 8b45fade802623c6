import AgentCore
import FoundationEssentials
import PoolModel
import PoolStateMachine
import RaftCore

@testable import SimulationKit
@testable import WireFormat

/// Changes one entry in the log of a simulated pool, and applies it with the entries after it.
///
/// An input is the position in the log (two bytes), and then the `PoolEntry` of pool.proto.
package struct LogFuzzer: Sendable {
    private static let laterEntries = 12
    private static let seedsOfKind = 4

    /// Each entry with the state before it.
    private var steps: [(before: PoolState, entry: PoolEntry?)] = []
    private let wantsReports: Bool

    /// Runs the simulations, and writes a few entries of each kind to the folder `$FUZZ_SEEDS`.
    ///
    /// - Parameter wantsReports: true for the entries of servers and of the master, false for those of people.
    package init(wantsReports: Bool) {
        self.wantsReports = wantsReports
        var settings = SimulationSettings(seed: 7, servers: 3, seconds: 25)
        settings.workload.movesDisks = true
        for share in [
            \SimulationWorkload.snapshotMillionths, \.restoreMillionths, \.backupMillionths, \.exportMillionths, \.networkMillionths,
            \.passthroughMillionths,
        ] {
            settings.workload[keyPath: share] = 40_000
        }
        for protection in [SimulatedProtection.off, .mixed] {
            settings.protection = protection
            record(PoolSimulation(settings))
        }
        if let folder = ProcessInfo.processInfo.environment["FUZZ_SEEDS"] { writeSeeds(to: folder) }
    }

    package func run(_ input: [UInt8]) {
        guard input.count > 2, case let position = Int(input[0]) << 8 | Int(input[1]), position < steps.count else { return }
        let entry: PoolEntry
        do { entry = try WirePoolEntry(checking: Array(input.dropFirst(2))).model() } catch { return }
        guard isWanted(entry) else { return }
        var state = steps[position].before
        let since = state.appliedIndex
        guard case .done = state.apply(entry, at: since.next).outcome else { return }
        StateChecks.use(state, changedSince: since)
        for step in steps[(position + 1)...].prefix(Self.laterEntries) where step.before.appliedIndex == state.appliedIndex {
            let index = state.appliedIndex.next
            if let later = step.entry { _ = state.apply(later, at: index) } else { state.skip(to: index) }
        }
    }

    private mutating func record(_ simulation: PoolSimulation) {
        _ = simulation.run()
        var state = PoolState()
        for committed in simulation.checks.committed {
            guard case .command(let entry) = committed.content else {
                steps.append((state, nil))
                state.pass(committed)
                continue
            }
            steps.append((state, entry))
            _ = state.apply(entry, at: committed.index)
        }
    }

    private func isWanted(_ entry: PoolEntry) -> Bool {
        switch entry.principal {
        case .server, .master: wantsReports
        case .operator, .root, .joiner: !wantsReports
        }
    }

    private func writeSeeds(to folder: String) {
        var counts: [String: Int] = [:]
        for (position, step) in steps.enumerated().prefix(1 << 16).reversed() {
            guard let entry = step.entry, isWanted(entry), step.before.refusal(of: entry) == nil else { continue }
            let kind = Self.kind(of: entry.command)
            counts[kind, default: 0] += 1
            guard counts[kind, default: 0] <= Self.seedsOfKind else { continue }
            let bytes = [UInt8(position >> 8), UInt8(position & 0xFF)] + entry.wireBytes
            do { try Data(bytes).write(to: URL(filePath: "\(folder)/\(position)")) } catch { preconditionFailure("\(error)") }
        }
    }

    /// The names of the nested cases of a value, such as `machine.snapshot.create`.
    private static func kind(of value: Any) -> String {
        let mirror = Mirror(reflecting: value)
        switch mirror.displayStyle {
        case .enum: return mirror.children.first.map { "\($0.label ?? "").\(kind(of: $0.value))" } ?? "\(value)"
        case .tuple: return mirror.children.map { kind(of: $0.value) }.joined()
        default: return ""
        }
    }
}
