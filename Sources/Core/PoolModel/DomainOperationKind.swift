/// The kinds of `DomainOperation`. Metrics, scenario files and simulated hosts use the raw values.
package enum DomainOperationKind: String, Hashable, Sendable, Codable, CaseIterable {
    case create
    case unpause
    case pause
    case shutdown
    case reboot
    case resize
    case changeDevice = "change-device"
    case destroy
    case dump
    case suspend
    case unsuspend
    case removeSavedState = "remove-image"
    case send
    case receive
}

extension DomainOperation {
    package var kind: DomainOperationKind {
        switch self {
        case .createPaused: .create
        case .unpause: .unpause
        case .pause: .pause
        case .shutdown: .shutdown
        case .reboot: .reboot
        case .resize: .resize
        case .changeDevice: .changeDevice
        case .destroy: .destroy
        case .dumpCore: .dump
        case .suspend: .suspend
        case .unsuspend: .unsuspend
        case .removeSavedState: .removeSavedState
        case .sendDomain: .send
        case .receiveDomain: .receive
        }
    }
}
