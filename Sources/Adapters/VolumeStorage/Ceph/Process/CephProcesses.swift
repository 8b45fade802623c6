import Dispatch
import Glibc
import PoolModel
import Synchronization

/// The client processes of one login. Each call has a process to itself, so the kill of one harms no other call.
final class CephProcesses: Sendable {
    private struct Idle: Sendable {
        let process: CephProcess
        let end: MonotonicInstant
    }

    /// A new process finds another monitor sooner than one whose monitor has fallen silent.
    private static let mapTime: Duration = .seconds(3)

    private let login: CephLogin
    private let settings: VolumeStorageSettings
    private let idle: Mutex<[Idle]> = Mutex([])

    init(_ login: CephLogin, _ settings: VolumeStorageSettings) {
        self.login = login
        self.settings = settings
    }

    func ask(_ request: CephRequest, within time: Duration, _ stop: StopSign) -> CephAnswer {
        let deadline: MonotonicInstant = WorkWatch.now() + time
        let process: CephProcess
        do throws(CephFault) { process = try ready(until: deadline, stop) } catch {
            return CephAnswer(code: error.code, reason: error.reason)
        }
        let answer: CephAnswer = process.ask(request, until: deadline, stop)
        // After another failure, the library may still have requests under way, or be on the blocklist.
        if answer.code == 0 || answer.code == ENOENT { keep(process) } else { _ = process.end() }
        return answer
    }

    /// Returns a process that has the newest map. Each OSD fetches that map before it serves the call, and then refuses barred writers.
    private func ready(until deadline: MonotonicInstant, _ stop: StopSign) throws(CephFault) -> CephProcess {
        if let former: CephProcess = idle.withLock({ $0.popLast()?.process }) {
            if former.ask(.fetchMap, until: min(deadline, WorkWatch.now() + Self.mapTime), stop).code == 0 { return former }
        }
        let process: CephProcess = try CephProcess.start(settings)
        let answer: CephAnswer = process.ask(.logIn(user: login.user, pool: login.pool, options: login.options), until: deadline, stop)
        guard answer.code == 0 else { throw CephFault(answer.code, answer.reason) }
        return process
    }

    private func keep(_ process: CephProcess) {
        let entry: Idle = Idle(process: process, end: WorkWatch.now() + Duration.seconds(settings.cephIdleSeconds))
        idle.withLock { $0.append(entry) }
        DispatchQueue.global().asyncAfter(deadline: .now() + .seconds(settings.cephIdleSeconds)) { [weak self] in self?.endUnused() }
    }

    private func endUnused() {
        let now: MonotonicInstant = WorkWatch.now()
        let unused: [Idle] = idle.withLock { (entries: inout [Idle]) -> [Idle] in
            let over: [Idle] = entries.filter { $0.end <= now }
            entries.removeAll { $0.end <= now }
            return over
        }
        for entry in unused { _ = entry.process.end() }
    }
}
