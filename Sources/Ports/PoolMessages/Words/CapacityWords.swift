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
        .balanceNeedsWholePool: """
        The balance is about all virtual machines, and your account sees only some of them. => Ask a manager of the pool.
        """,
        .balanceWaitsForMaintenance: "Server {server} is in maintenance.",
        .balanceWaitsForServer: "Server {server} does not report to the pool.",
        .balanceWaitsForStarts: "Virtual machines wait for their restart.",
        .balanceWaitsForTask: "Task {task} is moving virtual machines.",
        .hiddenMachineDoesNotFit: "If {server} fails, a virtual machine of another account does not fit on the other servers.",
        .machineDoesNotFit: """
        If {server} fails, {vm} ({memory}){others? and {others} more do| does} not fit on the other servers. {reason}
        """,
        .majorityHasTooFewVoters: """
        If {servers:or} fails, the pool has no majority, because it has fewer than three voters. => Add a third server, and let three \
        servers vote. A small computer without Xen will do[: `ovm pool join --witness`].
        """,
        .majorityNeedsServer: """
        Without server {server}, too few voters are left that are on and not in maintenance. A pool without a majority can change \
        nothing, and restarts no machine. => {voters>2?Bring another voter back before you switch {server} off|Switch {server} on again \
        soon, or let three servers vote}.[ `ovm server ls` shows the servers.]
        """,
        .majorityNeedsServers: """
        If {servers:or} fails, the pool has no majority, because another voter is already missing. => Bring the missing voter back.[ \
        `ovm server ls` shows the voters.]
        """,
        .noOtherServerIsAllowed: "No other server is active, or its preferred servers exclude the active ones.",
        .capacityIsLacking: """
        {cause} => {device?\
        Keep such a device free in another server: stop a machine that uses one, or plug one in and name it[ with `ovm device set`]|\
        Stop or shrink virtual machines, allow them more servers, or add a server}.[ `ovm pool \
        capacity` shows each server.]
        """,
        .capacityWasTaken: """
        The pool now lacks room for the failure of one server. {cause} => {device?\
        Keep such a device free in another server: stop a machine that uses one, or plug one in and name it[ with `ovm device set`]|\
        Stop or shrink virtual machines, or add \
        a server}.[ `ovm pool capacity` shows each server.]
        """,
        .capacityWouldBeTaken: """
        This request would take away the room for the failure of one server. {cause} => {device?\
        Keep such a device free in another server: stop a machine that uses one, or plug one in and name it[ with `ovm device set`]|\
        Stop or shrink other \
        virtual machines, or add a server}. An administrator can allow such requests[: `ovm pool set --admission warn`].
        """,
        .serverIsWitness: """
        Server {server} is a witness. It only votes, and runs no virtual machines. => Choose another server.[ `ovm server ls` lists them.]
        """,
    ]
}
