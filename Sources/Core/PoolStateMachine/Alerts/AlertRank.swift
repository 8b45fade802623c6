package import PoolModel

/// The place of an open alert in each list for people. The least rank comes first.
package struct AlertRank: Comparable, Sendable {
    private enum Harm: Int64 {
        /// Without a majority, all other alerts may be out of date.
        case noMajority
        case machinesStayDown
        case machinesMayBeDown
        case machinesWillRestart
        case serverOrRepository
        case other
    }

    private let numbers: [Int64]

    package init(_ alert: Alert) {
        let cause: AlertCause = alert.cause
        let severity: Int = AlertSeverity.allCases.count { $0 > cause.severity }
        numbers = [Int64(severity), Self.harm(of: alert).rawValue, cause.since.milliseconds, Int64(clamping: alert.id)]
    }

    package static func < (left: AlertRank, right: AlertRank) -> Bool { left.numbers.lexicographicallyPrecedes(right.numbers) }

    private static func harm(of alert: Alert) -> Harm {
        let message: Message = alert.cause.message
        if alert.id == 0 { return .noMajority }
        if message.code == Message.alertMachinesDown.code { return .machinesStayDown }
        if message.code == Message.alertRepositoryLost.code, !alert.cause.machines.isEmpty { return .machinesStayDown }
        if case .message(let fates)? = message["effects"] {
            if fates["stuck"] != nil { return .machinesStayDown }
            if ["off", "stranded", "bound"].contains(where: { fates[$0] != nil }) { return .machinesMayBeDown }
            if ["restarting", "starting"].contains(where: { fates[$0] != nil }) { return .machinesWillRestart }
        }
        let kind: AlertObject.Kind? = alert.cause.object?.kind
        return kind == .server || kind == .repository ? .serverOrRepository : .other
    }
}
