// The messages of the alerts about load and growth, and of thresholds.
extension Message {
    /// Alert after 10 min: machines wait for CPUs.
    package static let alertProcessorsWait: Message = Message(code: "alert-cpus-wait")
    /// Alert after 10 min: a repository will be full within 14 days at the growth of its last week; the alert ends above 21 days.
    package static let alertRepositoryFillsUp: Message = Message(code: "alert-repository-fills-up")
    /// Alert after 10 min: machines wait for slow storage.
    package static let alertStorageSlow: Message = Message(code: "alert-storage-slow")
    /// Alert at once: machines have been above an operator's threshold for its time.
    package static let alertThresholdExceeded: Message = Message(code: "alert-threshold-exceeded")
    package static let noSuchThreshold: Message = Message(code: "no-such-threshold")
    package static let thresholdDeleted: Message = Message(code: "threshold-deleted")
    package static let thresholdHasNoTime: Message = Message(code: "threshold-has-no-time")
    package static let thresholdLimitInvalid: Message = Message(code: "threshold-limit-invalid")
    package static let thresholdListsTooLong: Message = Message(code: "threshold-lists-too-long")
    package static let thresholdSelectionInvalid: Message = Message(code: "threshold-selection-invalid")
    package static let thresholdSet: Message = Message(code: "threshold-set")
    package static let thresholdTimeInvalid: Message = Message(code: "threshold-time-invalid")
    package static let tooManyThresholds: Message = Message(code: "too-many-thresholds")
}
