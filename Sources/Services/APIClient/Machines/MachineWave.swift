package import APIDocuments
import PoolModel

/// The virtual machines of one start order, within an operation for many.
package struct MachineWave: Hashable, Sendable {
    package enum Direction: Sendable {
        /// The lowest start order comes first.
        case up
        case down
    }

    package let names: [String]
    /// The pause before the next wave.
    package var delay: Duration = .zero
    /// A guest that hangs holds up the next wave only this long.
    package var patience: Duration = .seconds(120)

    package init(_ names: [String]) { self.names = names }

    /// Groups the names by their start order. A name that the pool does not know gets its refusal in the usual order.
    ///
    /// - Parameter waits: whether the start delays count. A machine that runs already has none.
    package static func waves(of names: [String], among machines: [MachineDocument], _ direction: Direction, waits: Bool) -> [MachineWave] {
        let known: [String: MachineDocument] = Dictionary(machines.map { ($0.name, $0) }) { first, _ in first }
        let orders: [Int: [String]] = Dictionary(grouping: names) { known[$0]?.startOrder ?? AutostartSettings().order }
        let rising: [MachineWave] = orders.sorted { $0.key < $1.key }.map { _, names in
            var wave: MachineWave = MachineWave(names)
            let starting: [MachineDocument] = names.compactMap { known[$0] }.filter { $0.status != MachineStatus.running.rawValue }
            if waits, direction == .up { wave.delay = .seconds(starting.map(\.startDelaySeconds).max() ?? 0) }
            return wave
        }
        return direction == .up ? rising : rising.reversed()
    }
}

extension PoolClient {
    package func waves(of names: [String], _ direction: MachineWave.Direction, waits: Bool) async throws(ClientError) -> [MachineWave] {
        MachineWave.waves(of: names, among: try await machines().elements, direction, waits: waits)
    }
}
