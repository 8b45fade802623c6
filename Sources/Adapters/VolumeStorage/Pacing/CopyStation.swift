import Glibc
import PoolModel
import Synchronization
import SystemBasics

/// The pace of all copies of this server in one repository. While they run beside guests, a thread feeds a `CopyGovernor`.
final class CopyStation: Sendable {
    struct Advice {
        let gear: CopyGear
        let rest: Duration
        let limit: CopyPace?
    }

    private struct State {
        var rule: CopyRule
        var limit: CopyPace?
        /// Nil while no thread measures.
        var governor: CopyGovernor?
        var lanes: Int = 0
        var asked: MonotonicInstant = .zero

        var hasGuests: Bool { rule.hasGuestsElsewhere || !rule.guestDisks.isEmpty }
    }

    /// An upload can wait for its client for a day. The thread ends after this time without a piece.
    private static let idleTime: Duration = .seconds(10)
    private static let searchPause: Duration = .seconds(2)

    let repository: UniqueIdentifier
    private let system: String
    private let state: Mutex<State>

    /// - Parameter system: the folder of sysfs(5).
    init(_ place: RepositoryPlace, system: String) {
        repository = place.identity
        self.system = system
        state = Mutex(State(rule: CopyRule(repository: place)))
    }

    func follow(_ rule: CopyRule) {
        state.withLock { state in
            if rule.limit != state.rule.limit { state.limit = rule.limit.map { CopyPace(bytesPerSecond: Int64($0) << 20) } }
            state.rule = rule
        }
    }

    func enter() { state.withLock { $0.lanes += 1 } }

    func leave() { state.withLock { $0.lanes -= 1 } }

    /// - Parameter engine: that of the repository. Its probe stands in for the guests of other servers.
    func advice(at now: MonotonicInstant, probing engine: any StorageEngine) -> Advice {
        state.withLock { state in
            state.asked = now
            if state.hasGuests, state.governor == nil, SystemThread.start(name: "ovm.pace", { self.measure(probing: engine) }) {
                state.governor = CopyGovernor()
            }
            return Advice(gear: state.governor?.gear ?? .fastest, rest: state.governor?.restLeft(at: now) ?? .zero, limit: state.limit)
        }
    }

    /// Storage that hangs blocks this thread. The gear then stays, and a rest still ends.
    private func measure(probing engine: any StorageEngine) {
        var gauges: GuestGauges = GuestGauges(system: system)
        var nextSearch: MonotonicInstant = .zero
        while let rule: CopyRule = ruleWhileNeeded() {
            let begin: MonotonicInstant = WorkWatch.now()
            if begin >= nextSearch {
                gauges.find(rule.guestDisks)
                nextSearch = begin + Self.searchPause
            }
            // Each device costs some microseconds of each window.
            poll(nil, 0, Int32(min(max(25, gauges.count / 2), 100)))
            let readings: [CopyGovernor.Reading] = (rule.hasGuestsElsewhere ? Self.probe(engine) : []) + gauges.read()
            let wall: PoolTime = PoolTime.ofSystem()
            state.withLock { $0.governor?.note(readings, from: begin, to: WorkWatch.now(), wall: wall) }
        }
    }

    private func ruleWhileNeeded() -> CopyRule? {
        state.withLock { state in
            if state.lanes > 0, state.hasGuests, WorkWatch.now() - state.asked < Self.idleTime { return state.rule }
            state.governor = nil
            return nil
        }
    }

    /// The copy itself reports storage that fails.
    private static func probe(_ engine: any StorageEngine) -> [CopyGovernor.Reading] {
        let begin: MonotonicInstant = WorkWatch.now()
        do throws(StorageStop) { try engine.probe() } catch { return [] }
        return [CopyGovernor.Reading(gauge: "probe", operations: 1, time: WorkWatch.now() - begin)]
    }
}
