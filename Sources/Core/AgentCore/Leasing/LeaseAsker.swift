import Leases
import PoolModel

/// Makes the requests for this server's lease, and dates each answer by its request (fencing: answers).
///
/// The date is the stamp of a status that the holder sent before the request. So the agent needs no clock for it.
struct LeaseAsker: Sendable {
    /// An older request is worth nothing: there is one each second, and a lease lasts at most a minute.
    private static let mostOpen = 64

    private let boot: UniqueIdentifier
    private var lastNumber: UInt64
    private var status: HolderStatus?
    private var open: [(request: LeaseRequest, stamp: LeaseTime, receivers: [ServerID])] = []
    private var isDue = false

    /// - Parameter firstNumber: random, so that an answer to an earlier run of this agent is not accepted.
    init(boot: UniqueIdentifier, firstNumber: UInt64) {
        self.boot = boot
        lastNumber = firstNumber
    }

    /// Whether the newest request has no answer yet.
    var isWaiting: Bool { !open.isEmpty }

    mutating func heard(_ new: HolderStatus) {
        if new.isRequestDue || new.session != status?.session || new.terms != status?.terms || new.isEnded != status?.isEnded {
            isDue = true
        }
        status = new
    }

    /// A new master or a new connection need not wait for the next second.
    mutating func askSoon() { isDue = true }

    /// Returns the request that is due. Only these servers can answer it.
    mutating func takeRequest(for receivers: @autoclosure () -> [ServerID]) -> LeaseRequest? {
        guard isDue else { return nil }
        isDue = false
        guard let status, let terms = status.terms else { return nil }
        lastNumber &+= 1
        let request = LeaseRequest(
            number: lastNumber, session: status.session, boot: boot, terms: terms.digest, isEnded: status.isEnded, lastBeat: status.lastBeat
        )
        open = open.suffix(Self.mostOpen - 1) + [(request, status.stamp, receivers())]
        return request
    }

    /// Returns the command for the holder. Nil if the request is unknown, went to another server, or a later one has its answer.
    mutating func answered(_ number: UInt64, by sender: ServerID) -> HolderCommand.Kind? {
        guard let position = open.firstIndex(where: { $0.request.number == number && $0.receivers.contains(sender) }) else { return nil }
        let (request, stamp, _) = open[position]
        open.removeFirst(position + 1)
        return .answer(session: request.session, terms: request.terms, stamp: stamp)
    }
}
