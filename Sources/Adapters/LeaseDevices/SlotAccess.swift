import AgentPorts
package import Leases
package import PoolModel
import ServerEnvironment

/// The agent's way to the slots. Storage that hangs blocks a few threads of its own, and no task.
package struct SlotAccess: SlotPort {
    private let device: SlotDevice
    private let pool: PoolID
    private let threads = CallThreads(name: "ovm.slots", most: 4, mostWaiting: 0)

    package init(device: SlotDevice, pool: PoolID) {
        self.device = device
        self.pool = pool
    }

    package func read(_ place: SlotPlace, count: Int) async -> [SlotContent]? {
        await run { () throws(SlotFault) in try device.read(place, count: count, of: pool) }
    }

    package func write(_ order: SlotOrder, at place: SlotPlace, slot: Int) async -> Bool {
        await run { () throws(SlotFault) in try device.write(order, place: place, slot: slot) } != nil
    }

    /// Nil after a failure. The holder logs the reason, because it meets the same one.
    private func run<Value: Sendable>(_ work: @escaping @Sendable () throws(SlotFault) -> Value) async -> Value? {
        let outcome = CallOutcome<Result<Value, SlotFault>>()
        guard threads.submit({ outcome.finish(.success(Result(catching: work))) }) else { return nil }
        let result = await withTaskCancellationHandler {
            await outcome.wait()
        } onCancel: {
            outcome.finish(.failure(.cancelled))
        }
        guard case .success(.success(let value)) = result else { return nil }
        return value
    }
}
