import AgentCore
import PoolModel

/// A step that happens on a simulated host at a given time.
struct ScheduledStep: Sendable {
    let deadline: MonotonicInstant
    let action: Action

    enum Action: Sendable {
        /// The operation takes effect. Its answer follows after `answerDelay`. A fault may replace the result by `meta`.
        case effect(DomainOperationID, SimulatedEffect, answer: DomainOperationResult?, answerDelay: Duration)
        case answer(DomainOperationID, DomainOperationResult)
        /// A send suspends its guest for the last round.
        case lastRound(DomainOperationID)
        /// The guest carries out a shutdown or reboot request.
        case guestEnd(domain: UInt32)
    }
}

/// The effect of an operation at its end.
enum SimulatedEffect: Sendable {
    case finishBuilding(domain: UInt32)
    case unpause(domain: UInt32)
    case pause(domain: UInt32)
    case askEnd(domain: UInt32, DomainEnd)
    case resize(domain: UInt32, memory: Mebibytes, virtualCPUs: Int)
    case changeDevice(domain: UInt32, DeviceOperation)
    case remove(domain: UInt32)
    case dump(domain: UInt32)
    case writeSavedState(domain: UInt32)
    case unsuspend(domain: UInt32)
    case removeSavedState(path: String)
    case finishSending(domain: UInt32)
    case finishReceiving(domain: UInt32)
}

/// The steps in the order of their deadlines. Steps with the same deadline keep the order in which they were added.
struct StepQueue: Sendable {
    private var steps: [ScheduledStep] = []

    var first: ScheduledStep? { steps.last }

    mutating func add(_ action: ScheduledStep.Action, at deadline: MonotonicInstant) {
        // The order is reversed, so that removing the first step is cheap. There are only few steps at a time.
        let position = steps.lastIndex { $0.deadline > deadline }.map { $0 + 1 } ?? 0
        steps.insert(ScheduledStep(deadline: deadline, action: action), at: position)
    }

    /// Removes the final step of a migration.
    ///
    /// - Returns: its effect, or nil if the operation has no such step.
    mutating func removeMove(of id: DomainOperationID) -> SimulatedEffect? {
        for (position, step) in steps.enumerated() {
            guard case .effect(id, let effect, _, _) = step.action else { continue }
            switch effect {
            case .finishSending, .finishReceiving:
                steps.remove(at: position)
                return effect
            default: return nil
            }
        }
        return nil
    }

    mutating func popFirst(dueBy now: MonotonicInstant) -> ScheduledStep? {
        guard let last = steps.last, last.deadline <= now else { return nil }
        return steps.removeLast()
    }
}
