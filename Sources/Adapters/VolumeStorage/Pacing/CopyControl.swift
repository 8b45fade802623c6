import AgentPorts
import PoolModel
import Synchronization

/// Gives each copy its lane, and each repository the pool's present rule.
final class CopyControl: Sendable {
    /// Lists a job, and keeps the rules fresh, until `end` or the last reference. An idle agent asks for none.
    final class Escort: Sendable {
        private let job: TaskID
        private let control: CopyControl
        private let hasEnded: Atomic<Bool> = Atomic(false)

        fileprivate init(of job: TaskID, _ control: CopyControl) {
            self.job = job
            self.control = control
            control.enter(job)
        }

        deinit { end() }

        func end() { if !hasEnded.exchange(true, ordering: .relaxed) { control.leave(job) } }
    }

    private struct State {
        var stations: [RepositoryPlace: CopyStation] = [:]
        var rules: (@Sendable () async -> [CopyRule])?
        var nextQuestion: MonotonicInstant = .zero
        var escorts: Int = 0
        var questions: Task<Void, Never>?
    }

    let ledger: CopyLedger = CopyLedger()
    /// The limit of agent.json.
    let limit: CopyPace?
    let mirrors: MirrorThrottle
    private let system: String
    private let state: Mutex<State> = Mutex(State())

    init(_ settings: VolumeStorageSettings) {
        limit = settings.copyBytesPerSecond.map { CopyPace(bytesPerSecond: $0) }
        mirrors = MirrorThrottle(settings)
        system = settings.system
    }

    func connect(to rules: @escaping @Sendable () async -> [CopyRule]) { state.withLock { $0.rules = rules } }

    /// Returns when the rules are known.
    func escort(_ job: TaskID) async -> Escort {
        let escort: Escort = Escort(of: job, self)
        await askIfDue()
        return escort
    }

    func accompany<Value: Sendable>(_ job: TaskID, _ work: () async -> Value) async -> Value {
        let held: Escort = await escort(job)
        defer { held.end() }
        return await work()
    }

    func follow(_ rules: [CopyRule]) { for rule in rules { station(of: rule.repository).follow(rule) } }

    func station(of place: RepositoryPlace) -> CopyStation {
        state.withLock { state -> CopyStation in
            let station: CopyStation = state.stations[place] ?? CopyStation(place, system: system)
            state.stations[place] = station
            return station
        }
    }

    private func enter(_ job: TaskID) {
        ledger.open(job)
        state.withLock { state in
            state.escorts += 1
            if state.questions == nil { state.questions = keepAsking() }
        }
    }

    private func leave(_ job: TaskID) {
        ledger.close(job)
        let ended: Task<Void, Never>? = state.withLock { state in
            state.escorts -= 1
            return state.escorts == 0 ? state.questions.take() : nil
        }
        ended?.cancel()
    }

    private func keepAsking() -> Task<Void, Never> { Task { while await Cadence.wait(.seconds(1)) { await self.askIfDue() } } }

    private func askIfDue() async {
        let now: MonotonicInstant = WorkWatch.now()
        let rules: (@Sendable () async -> [CopyRule])? = state.withLock { state in
            guard now >= state.nextQuestion else { return nil }
            state.nextQuestion = now + .milliseconds(700)
            return state.rules
        }
        if let rules { follow(await rules()) }
    }
}
