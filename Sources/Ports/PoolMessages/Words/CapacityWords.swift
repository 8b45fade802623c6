import PoolModel

/// The words of the messages about the room for one failure, the balance of the load, and witnesses.
enum CapacityWords {
    static let all: [Message: String] = [
        .admissionChanged: "A start that takes away the room for one failure {admission=refuse?is now refused|now gives a warning}.",
        .automaticBalanceChanged: """
        The automatic balance is {on?on|off}. Its threshold is {threshold} percentage points, and its quiet time is {seconds:span}.
        """,
        .balanceQuietTimeOutOfRange: "The quiet time of the balance is out of range. => Choose a time from 1 minute to 24 hours.",
        .balanceThresholdOutOfRange: "The threshold of the balance is out of range. => Choose 5 to 90 percentage points.",
        .serverIsWitness: """
        Server {server} is a witness. It only votes, and runs no virtual machines. => Choose another server.[ `ovm server ls` lists them.]
        """,
    ]
}
