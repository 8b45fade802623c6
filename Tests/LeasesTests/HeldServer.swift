import Leases
import PoolModel

/// A holder on a small model of a server. Calls and beats end at once, unless a test says otherwise.
struct HeldServer {
    static let owner = SlotOwner(pool: PoolID(high: 1, low: 2), generation: .first, server: ServerID(3))
    static let terms = LeaseTerms(since: LogIndex(5), leaseMilliseconds: 10_000, slots: .device(path: "/dev/slots", identity: "naa.1"))

    var holder = LeaseHolder(boot: UniqueIdentifier(high: 7, low: 7))
    var memory = HolderMemory()
    var configuration = HolderConfiguration(
        owner: owner, asOf: LogIndex(9), session: SessionNumber(1), terms: terms, slot: 0, needsLease: true,
        unprotected: [UniqueIdentifier(high: 0, low: 2)])
    /// Milliseconds since the boot.
    var time: Int64 = 0
    /// The pauses of each domain. The number of a domain is also its UUID.
    var pauses: [UInt32: Int] = [1: 0, 2: 0]
    var withPassthrough: Set<UInt32> = []
    var crashAnswer = HostAnswer.done
    var timers: [UInt32: Int64] = [:]
    var isBarred = false
    var writes = UnfinishedWrites.barrable
    var hasStorage = false
    var order: SlotOrder?
    var file: UInt64 = 1
    var appealsPassBar = true
    /// Whether beats wait for ever, as behind a connection that has not recovered.
    var beatsHang = false
    var appeals: [Beat] = []
    /// The next call that sets a timer stalls this long first.
    var timerStall: Int64 = 0
    /// The process is killed after this number of further effects, and a new one starts.
    var effectsUntilKill: Int?
    var calls: [HostCall] = []
    var beats: [Beat] = []
    var status = HolderStatus(stamp: LeaseTime(.zero))
    var hasExited = false

    var now: LeaseTime { LeaseTime(MonotonicInstant(nanoseconds: time * 1_000_000)) }
    var isReset: Bool { timers.values.contains { $0 <= time } }

    /// A server whose master has just answered.
    static func leased(hasStorage: Bool = false) -> HeldServer {
        var server = HeldServer(hasStorage: hasStorage)
        server.configure()
        server.answer()
        return server
    }

    mutating func configure() { tell(.configure(configuration)) }
    mutating func tell(_ kind: HolderCommand.Kind) { give(.command(HolderCommand(number: status.command + 1, kind))) }

    mutating func answer(stamp: LeaseTime? = nil) {
        tell(.answer(session: configuration.session, terms: configuration.terms?.digest ?? 0, stamp: stamp ?? now))
    }

    mutating func restart() {
        holder = LeaseHolder(boot: UniqueIdentifier(high: 7, low: 7), memory: HolderMemory(bytes: memory.bytes) ?? HolderMemory())
        give(.tick)
    }

    mutating func elapse(_ milliseconds: Int64) {
        let end = time + milliseconds
        while time < end, !isReset {
            time = min(end, time + max(1, holder.nextWake(at: now).wholeNanoseconds / 1_000_000))
            give(.tick)
        }
    }

    mutating func give(_ first: HolderInput) {
        var inputs = [first]
        while !inputs.isEmpty {
            for effect in holder.step(inputs.removeFirst(), at: now) {
                switch effect {
                case .save(let saved): memory = saved
                case .call(let call): inputs.append(.hostAnswered(perform(call)))
                case .beat(let beat, _, _):
                    guard !beatsHang else { break }
                    inputs.append(.beatEnded(hasStorage && !isBarred ? result(of: beat) : .failed))
                    if hasStorage, !isBarred { beats.append(beat) }
                case .appeal(let beat, _, _):
                    let arrives = hasStorage && (appealsPassBar || !isBarred)
                    inputs.append(.appealEnded(arrives ? result(of: beat) : .failed))
                    if arrives { appeals.append(beat) }
                case .tell(let told): status = told
                case .notice: break
                case .exit: hasExited = true
                }
                effectsUntilKill = effectsUntilKill.flatMap { $0 > 0 ? $0 - 1 : nil }
                if effectsUntilKill == 0 { return restart() }
            }
        }
    }

    private func result(of beat: Beat) -> BeatResult {
        let mark = order.map { SlotLayout.mark(of: $0.block[...]) } ?? 0
        return .written(SlotFindings(of: beat, file: file, former: beats.last.map { .beat($0) } ?? .empty, orderMark: mark, order: order))
    }

    private mutating func perform(_ call: HostCall) -> HostAnswer {
        calls.append(call)
        switch call {
        case .setTimer(let timer, let seconds):
            time += exchange(&timerStall, with: 0)
            timers[timer] = time + Int64(seconds) * 1_000
        case .stopTimer(let timer): timers[timer] = nil
        case .listDomains:
            return .domains(
                pauses.sorted { $0.key < $1.key }.map {
                    HeldDomain(
                        domain: $0.key, uuid: UniqueIdentifier(high: 0, low: UInt64($0.key)), canRun: $0.value == 0,
                        hasPassthrough: withPassthrough.contains($0.key))
                })
        case .pause(let domain): pauses[domain]? += 1
        case .unpause(let domain):
            guard pauses[domain, default: 0] > 0 else { return .failed }
            pauses[domain]? -= 1
        case .crash: return crashAnswer
        case .setBar(let isOn): isBarred = isOn
        case .findUnfinishedWrites: return .writes(writes)
        case .stopStorageJobs: break
        case .reboot: return .failed
        }
        return .done
    }
}
