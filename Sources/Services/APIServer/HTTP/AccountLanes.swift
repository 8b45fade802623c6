import APIDocuments
import Dispatch
import PoolRequests
import Synchronization

/// Gives the requests of each account one thread. They wait for the pool or a disk side by side, but compute one after the other.
///
/// So an account uses at most one processor, however costly its requests are. The kernel shares the processors among the accounts. The
/// threads of Swift's own pool stay free for the agent's calls to the hypervisor.
final class AccountLanes: Sendable {
    private final class Lane: TaskExecutor {
        private let queue = DispatchQueue(label: "ovm.account")

        func enqueue(_ job: consuming ExecutorJob) {
            let job = UnownedJob(job)
            queue.async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
        }
    }

    private let lanes = Mutex<[Caller.Payer: Lane]>([:])

    func run<Value>(for payer: Caller.Payer, _ work: () async throws(APIRefusal) -> Value) async throws(APIRefusal) -> Value {
        let lane = executor(for: payer)
        let isThere = withUnsafeCurrentTask { $0?.unownedTaskExecutor } == lane.asUnownedTaskExecutor()
        return try await withTaskExecutorPreference(lane) { () async throws(APIRefusal) in
            // A task changes its thread only when it is suspended.
            if !isThere { await Task.yield() }
            return try await work()
        }
    }

    func executor(for payer: Caller.Payer) -> any TaskExecutor {
        lanes.withLock { lanes -> Lane in
            if let known = lanes[payer] { return known }
            // The lanes of deleted accounts must not pile up. A running request keeps its own lane.
            if lanes.count >= APILimits.payers { lanes = [:] }
            let new = Lane()
            lanes[payer] = new
            return new
        }
    }
}
