package import PoolModel

/// Nobody mutes or acknowledges an alert whose cause his role cannot remove.
///
/// The subject decides, because a mute stays with its subject when the message changes. A subject that is not listed here needs an
/// administrator.
package enum AlertRights {
    /// The first parts of the subjects about servers, storage and machines.
    private static let managed: Set<Substring> = [
        "agent-crash", "check", "connection", "crashes", "failover-capacity", "lease", "load", "machines", "maintenance",
        "newer-descriptions", "old-copy", "protection", "reboot", "repository", "rules", "server", "server-certificate", "slow-disks",
        "threshold", "upgrade",
    ]
    /// A backup or a restore test of the machine ends these. Plans and targets belong to administrators.
    private static let managedBackups: Set<String> = ["backups", "backup-boot-files", "backup-freeze", "backup-tracking", "restore-tests"]

    /// The lowest role that may mute, acknowledge and reset the alerts of this subject.
    package static func role(for subject: String) -> OperatorRole {
        managed.contains(subject.prefix { $0 != "/" }) || managedBackups.contains(subject) ? .manager : .administrator
    }

    /// - Parameter present: the role of the entry's principal.
    static func check(_ entry: PoolEntry, _ present: OperatorRole?, in state: PoolState) throws(Refused) {
        guard case .alerts(.handle(let id, _)) = entry.command, let present, state.context.decides(by: .alertNeedsRoleOfRemedy),
            let alert: Alert = state.alerts.open.first(where: { $0.id == id })
        else { return }
        let needed: OperatorRole = role(for: alert.cause.subject)
        if present < needed { throw Refused.notAllowed(entry.principal, without: needed) }
    }

    /// Ends the mutes of format 1 whose author could not set them now.
    static func endForeignMutes(_ state: inout PoolState) {
        for alert in state.alerts.all {
            guard let author: String = alert.muted?.author, role(for: alert.cause.subject) == .administrator else { continue }
            let isAdministrator: Bool = state.account(named: author).map { $0.role == .administrator } ?? (author == "root")
            if !isAdministrator { state.alerts.removeMarks(of: alert, at: state.appliedIndex) }
        }
    }
}
