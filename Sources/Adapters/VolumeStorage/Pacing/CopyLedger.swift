import PoolModel
import ServerEnvironment
import Synchronization

/// Counts the bytes of the running jobs, so that a diagnosis can name the job that loads a repository.
final class CopyLedger: Sendable {
    private struct Account {
        var users: Int = 0
        var traffic: [UniqueIdentifier: CopyTraffic] = [:]
    }

    private let accounts: Mutex<[TaskID: Account]> = Mutex([:])

    var traffic: [CopyTraffic] {
        let all: [CopyTraffic] = accounts.withLock { $0.values.flatMap(\.traffic.values) }
        return all.sorted { ($0.job.number, $0.repository) < ($1.job.number, $1.repository) }
    }

    /// The job is listed until each `open` has had its `close`.
    func open(_ job: TaskID) { accounts.withLock { $0[job, default: Account()].users += 1 } }

    func close(_ job: TaskID) {
        accounts.withLock { accounts in
            accounts[job]?.users -= 1
            if accounts[job]?.users == 0 { accounts[job] = nil }
        }
    }

    func add(read: Int64 = 0, written: Int64 = 0, in repository: UniqueIdentifier, for job: TaskID) {
        accounts.withLock { accounts in
            var traffic: CopyTraffic = accounts[job]?.traffic[repository] ?? CopyTraffic(job: job, repository: repository)
            traffic.readBytes += read
            traffic.writtenBytes += written
            accounts[job]?.traffic[repository] = traffic
        }
    }
}
