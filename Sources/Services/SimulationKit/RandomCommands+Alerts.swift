import PoolModel
import PoolStateMachine

extension RandomCommands {
    /// A command about alerts for every twelfth number, or nil. It takes no random numbers.
    ///
    /// The reports have the true causes of the simulated pool, without hold times. Any server may send them, as a former master would.
    mutating func aboutAlerts() -> PoolCommand? {
        guard numbers.value % 12 == 0 else { return nil }
        let turn = numbers.value / 12
        numbers.value += 1
        switch turn % 5 {
        case 0:
            return .alerts(
                .configure(AlertSettingsChange(mailTo: ["ops\(turn % 2)@example.org"], webhook: turn % 3 == 0 ? "" : "http://chat")))
        case 1 where !state.alerts.open.isEmpty:
            let open = state.alerts.open
            let handlings: [AlertHandling] = [.acknowledge(reason: "seen"), .mute(seconds: 1 + Int(turn % 7), reason: "repair"), .reset]
            return .alerts(.handle(open[Int(turn / 15) % open.count].id, handlings[Int(turn % 3)]))
        case 2 where !state.exposedSecrets.isEmpty: return .alerts(.dismissSecrets)
        case 3:
            let failure: Message? = turn % 3 == 0 ? .foreign("The mail server is down.") : nil
            return .alerts(
                .delivered(turn % 2 == 0 ? .mail : .webhook, through: failure == nil ? state.alerts.revision : 0, failure: failure))
        default:
            let causes = AlertCauses(state, at: state.poolTime).ofPool(
                lackOfRoom: nil, authorityEnd: state.poolTime + .seconds(86_400 * (turn % 99)))
            let gone = state.alerts.open.map(\.cause.subject).filter { subject in !causes.contains { $0.cause.subject == subject } }
            let present = causes.filter { $0.hold != nil }.map(\.cause)
            return .alerts(.report(present: Array(present.prefix(Alert.mostInReport)), gone: Array(gone.prefix(Alert.mostInReport))))
        }
    }
}

extension PoolCommand {
    /// Whether this is a server's report about alerts, which no operator may send.
    var isAlertReport: Bool {
        switch self {
        case .alerts(.report), .alerts(.delivered): true
        default: false
        }
    }
}
