// The messages about the updates of packages.
extension Message {
    /// Alert at once: an update has failed; the alert ends with the next update or rolling restart, or after a day.
    package static let alertUpdateFailed = Message(code: "alert-update-failed")
    package static let cannotUpdateSilent = Message(code: "cannot-update-silent")
    package static let checkingUpdates = Message(code: "checking-updates")
    package static let installingUpdates = Message(code: "installing-updates")
    package static let logBehindAfterUpdate = Message(code: "log-behind-after-update")
    package static let missingAfterUpdate = Message(code: "missing-after-update")
    package static let packageManagerFailed = Message(code: "package-manager-failed")
    package static let packageManagerIsLate = Message(code: "package-manager-is-late")
    package static let rebootAfterUpdateRefused = Message(code: "reboot-after-update-refused")
    package static let serverWasUpdated = Message(code: "server-was-updated")
    package static let shutDownNeedsReboot = Message(code: "shut-down-needs-reboot")
    package static let updateListIsGone = Message(code: "update-list-is-gone")
    package static let updateLosesMajority = Message(code: "update-loses-majority")
    package static let updateStopped = Message(code: "update-stopped")
    package static let updatesWereInstalled = Message(code: "updates-were-installed")
    package static let updatesWereListed = Message(code: "updates-were-listed")
}
