// The room for one failure, the balance of the load, and witnesses.
extension Message {
    package static let admissionChanged = Message(code: "admission-changed")
    package static let automaticBalanceChanged = Message(code: "automatic-balance-changed")
    package static let balanceQuietTimeOutOfRange = Message(code: "balance-quiet-time-out-of-range")
    package static let balanceThresholdOutOfRange = Message(code: "balance-threshold-out-of-range")
    package static let serverIsWitness = Message(code: "server-is-witness")
}
