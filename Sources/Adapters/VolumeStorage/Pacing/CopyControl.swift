import AgentPorts
import PoolModel
import Synchronization

/// Gives each copy its lane, and each repository the pool's present rule.
final class CopyControl: Sendable {
    private struct State {
        var stations: [RepositoryPlace: CopyStation] = [:]
        var rules: (@Sendable () async -> [CopyRule])?
        var nextQuestion: MonotonicInstant = .zero
    }

    let ledger: CopyLedger = CopyLedger()
    /// The limit of agent.json.
    let limit: CopyPace?
    private let system: String
    private let state: Mutex<State> = Mutex(State())

    init(_ settings: VolumeStorageSettings) {
        limit = settings.copyBytesPerSecond.map { CopyPace(bytesPerSecond: $0) }
        system = settings.system
    }

    func connect(to rules: @escaping @Sendable () async -> [CopyRule]) { state.withLock { $0.rules = rules } }

    /// Lists the job, and keeps the rules fresh during its work. An idle agent asks for none.
    func accompany<Value: Sendable>(_ job: TaskID, _ work: () async -> Value) async -> Value {
        ledger.open(job)
        defer { ledger.close(job) }
        await askIfDue()
        return await withTaskGroup(of: Void.self) { group -> Value in
            group.addTask { while await Cadence.wait(.seconds(1)) { await self.askIfDue() } }
            let value: Value = await work()
            group.cancelAll()
            return value
        }
    }

    func follow(_ rules: [CopyRule]) { for rule in rules { station(of: rule.repository).follow(rule) } }

    func station(of place: RepositoryPlace) -> CopyStation {
        state.withLock { state -> CopyStation in
            let station: CopyStation = state.stations[place] ?? CopyStation(place, system: system)
            state.stations[place] = station
            return station
        }
    }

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
