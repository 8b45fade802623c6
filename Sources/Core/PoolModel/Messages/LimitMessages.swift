// The messages about the limits of machines.
extension Message {
    /// Alert after 60 s: a server cannot apply a limit of a virtual machine.
    package static let alertLimitsNotApplied = Message(code: "alert-limits-not-applied")
    package static let diskBypassesLimit = Message(code: "disk-bypasses-limit")
    package static let emulatedDiskBypassesLimit = Message(code: "emulated-disk-bypasses-limit")
    package static let interfaceBypassesLimit = Message(code: "interface-bypasses-limit")
    package static let limitFailed = Message(code: "limit-failed")
    package static let limitSet = Message(code: "limit-set")
    package static let limitsAwaitUpgrade = Message(code: "limits-await-upgrade")
    package static let movingDiskBypassesLimit = Message(code: "moving-disk-bypasses-limit")
    package static let schedulerIgnoresLimit = Message(code: "scheduler-ignores-limit")
}
