import PoolModel

/// The words of the messages about servers.
enum ServerWords {
    static let all: [Message: String] = [
        .abortedMigration: "aborted the migration, because its agent was stopped",
        .agentConnected: "{wasBooted?Server {server} has rebooted. Its agent|The agent of server {server}} has connected to the pool.",
        .agentReconnected: """
        Server {server} was not declared dead, because its agent has reconnected in the meantime. => Check the server's current status[: \
        `ovm server show {server}`].{@server-show {server}}
        """,
        .agentStillAnswers: """
        Server {server} cannot be declared dead, because its agent still answers. => Its virtual machines may still run. Switch the server \
        off, then try again in 10 seconds. [To see why the pool cannot use it, run `ovm server show {server}`.]{@server-show {server}}
        """,
        .agentWasStopped: "The agent of server {server} was stopped. The server's virtual machines keep running.",
        .alertMachinesOffWithServer: """
        {count>1?{count} machines are|A machine is} down, because server {server} was shut down: {vms}. => Switch the server on again. If \
        it stays off, [run `ovm server declare-dead {server}`|choose “Declare dead”], so that other servers may start \
        {count>1?them|it}.{@server-show {server}}
        """,
        .baselineLowered: """
        Server {server} lowers the CPU baseline of the pool. From their next start on, virtual machines with the baseline lack \
        {features}{rest? and {rest} more features}.
        """,
        .becameUnreachable: "became unreachable",
        .blockedReasonHidden: "Server {server} cannot connect to the pool. The reason is shown only to administrators.",
        .chosenVoterGone: "A chosen voter was {dead?declared dead|removed}, so the pool chooses its voters again.",
        .dataDirectoryChanged: """
        Server {server} no longer has the data directory with which it joined the pool. => Remove the server from the pool, then join it \
        again.
        """,
        .dataDirectoryTaken:
            "The joining server's data directory already belongs to server {server}. => Join with an empty data directory.",
        .declaredDeadWhileRunning: """
        Server {server} was declared dead while it was still running. Each of its virtual machines may now be running twice: on {server} \
        and on another server. => Reboot {server} to stop all virtual machines on it.
        """,
        .excludedByRecovery: """
        Server {server} cannot connect, because a recovery has excluded it from the pool. => [Run `ovm server delete \
        {server}`|Choose “Remove from the pool”]. Then the server can join again with an empty data directory.{@server-remove {server}}
        """,
        .factsTooLarge: """
        The names of the server's network cards, bridges and storage roots are {bytes} bytes long in total, but the limit is {limit}. => \
        Use fewer or shorter names on the server.
        """,
        .failedChecksInvalid: "The server reports too many failed checks, or one with an invalid code. => Report this as a bug in ovm.",
        .guestEndsWithServer: """
        Server {server} is shutting down, and the guest with it. The pool will not start the virtual machine on another server. => Switch \
        the server on again. If it stays off, [run `ovm server declare-dead {server}`|choose “Declare dead”].{@server-declare-dead \
        {server}}
        """,
        .hardwareChanged: """
        This computer is not the one that joined the pool as {server}. => Its mainboard has {found?the UUID {found}|no UUID}, but the pool \
        expects {hardware?the UUID {hardware}|no UUID}. If this computer runs from a copy of the system disk of {server}, stop the agent \
        on this computer. If the system disk was moved, put it back in the original computer. If the mainboard was replaced, remove the \
        server with [`ovm server delete {server}`|“Remove from the pool”], then join it again with an empty data directory.{@server-remove \
        {server}}
        """,
        .hardwareRecorded: """
        The pool has recorded the hardware UUID of server {server} ({hardware}). It will refuse any other computer that claims to be \
        {server}.
        """,
        .helloOutdated:
            "The agent of server {server} tried to connect with outdated pool data. => The agent will try again. No action is needed.",
        .joinTokenCreated:
            "A join token with the ID {token} was created. The server that joins with it gets the {roles>1?roles|role} {roles:code:and}.",
        .joinTokenExpired:
            "The join token has expired. => Create a new token on a server of the pool[: `ovm pool token create`].{@pool-token-create}",
        .joinTokenLifetimeOutOfRange: "The join token's lifetime is out of range. => Choose 1 minute to 30 days.",
        .joinTokenLimitReached: "The pool has reached its limit of {limit} join tokens. => Revoke some, or wait until they expire.",
        .joinTokenNeedsRole: "A join token needs a role. => Choose `vm`, `utility` or both.",
        .joinTokenOfRemovedServer: """
        This server was removed from the pool, and cannot join again with its old token. => Create a new token on a server of the pool[: \
        `ovm pool token create`].{@pool-token-create}
        """,
        .joinTokenRevoked: "The join token with the ID {token} was revoked. No server can join with it now.",
        .joinTokenSecretWrong: """
        The join token's secret is wrong. => Copy the whole token, or create a new one[ with `ovm pool token create`].{@pool-token-create}
        """,
        .joinTokenUnknown: """
        The pool does not know this join token. => Create a new token on a server of the pool[: `ovm pool token \
        create`].{@pool-token-create}
        """,
        .joinTokenUsed: """
        The join token was used by another server. => Create a new token on a server of the pool[: `ovm pool token \
        create`].{@pool-token-create}
        """,
        .lastServer: """
        The last server of a pool cannot be removed. => First add another server[ with `ovm pool join`].{@pool-join}
        """,
        .machineExistsTwice: """
        Virtual machine {vm} exists twice, and both copies use the same disks. The pool's copy is on server {poolServer}. The other copy \
        runs outside the pool's control, as domain {domain} on server {server}. => Stop one copy immediately. [`ovm vm stop {vm}`|“Stop”] \
        stops the pool's copy, and `xl shutdown {domain}` on server {server} stops the other.{@vm-stop {vm}}
        """,
        .machineHasUnmanagedDomain: "Virtual machine {vm} cannot be {operation:participle}, because {instance}. => {remedy}",
        .unmanagedDomainWasFound: """
        Virtual machine {vm} runs outside the pool's control, as domain {domain} on server {server}. Somebody may have started it with `xl \
        create`. The pool will not start the machine while that domain exists. => Run `xl shutdown {domain}` on server {server}.
        """,
        .machinesAboveBaseline: """
        Some virtual machines have CPU features that server {server} lacks. They cannot migrate to {server}, or resume there, until \
        they have booted with the new baseline: {vms}{rest? and {rest} more}.
        """,
        .machinesLeft: "These virtual machines are still on the server: {vms}{rest? and {rest} more}.",
        .maintenanceBegan: "Server {server} is in maintenance and accepts no new virtual machines. {machines}",
        .maintenanceEnded: "Server {server} is out of maintenance and can start virtual machines again.",
        .memoryOvercommitted: """
        Its virtual machines need {memory}, which is {missing} more than is available. They keep running, but no others can start on the \
        server until memory is free.
        """,
        .memorySufficient: "The server is no longer short of memory.",
        .migrateOrStopFirst: "=> Migrate or stop each machine first[: `ovm vm migrate {vm}` or `ovm vm stop {vm}`].{@vm-migrate {vm}}",
        .noMachineLeft: "No virtual machine is left on the server.",
        .noSuchJoinToken: "There is no join token with the ID {token}. => [`ovm pool token ls` lists the join tokens.]{@pool-token-ls}",
        .unmanagedCopyStopped: """
        A copy of virtual machine {vm} was running outside the pool's control, as domain {domain} on server {server}. That copy has \
        stopped.
        """,
        .rebootOrRemove: """
        => Reboot server {server} to bring it back into the pool. If the server is gone for good, [run `ovm server delete \
        {server}`|choose “Remove from the pool”].{@server-remove {server}}
        """,
        .rebootedDuringMigration: "rebooted during the migration",
        .reportOfEarlierSession:
            "Server {server} sent a report from an earlier connection to the pool. => The report was ignored. No action is needed.",
        .restartedAgentDuringMigration: "restarted its agent during the migration",
        .serverAddressInvalid: "The address {address} is invalid. => Enter HOST:PORT in plain ASCII, without spaces.",
        .serverAddressTaken: "Server {server} already uses {address}. => Use another address[: `--{option} HOST:PORT`].",
        .serverBlocked: "The pool cannot use server {server} for now. {cause}",
        .serverExists: """
        The pool already has a server named {server}. => Choose another name[ with `--server-name`], or remove the old server[: `ovm \
        server delete {server}`].{@server-remove {server}}
        """,
        .serverHasJoined: "Server {server} joined the pool as server number {number}.",
        .serverHasMachines: """
        Server {server} cannot be removed, because it still has {count} virtual machine{count>1?s}: {vms}{rest? and {rest} more}. => \
        {remedy}
        """,
        .serverHasUnmanagedDomain: """
        Server {server} cannot be removed, because virtual machine {vm} runs there outside the pool's control, as domain {domain}. => \
        {remedy}
        """,
        .serverIsGone: "The requested server is not in the pool. => [`ovm server ls` lists the servers.]{@server-ls}",
        .serverIsReachable: "Server {server} is reachable again.",
        .serverIsUnreachable: "Server {server} is unreachable.",
        .serverLimitReached: "The pool has reached its limit of {limit} servers. => Remove one first.",
        .serverMoved: "Server {server} has moved to {peerAddress} and {apiAddress}.",
        .serverReportsFacts: "Server {server} reports {processors} CPUs and {memory} of memory for virtual machines.",
        .serverWasDeclaredDead: """
        Server {server} was declared dead. {count=0?The server had no virtual machines.|The server had {count} virtual \
        machine{count=1?|s}, which the pool now treats as not running.}
        """,
        .serverWasJustReachable: """
        Server {server} cannot be declared dead, because it was reachable a few seconds ago. => If you have just switched the server off, \
        try again in 10 seconds. To take a running server out of service[, run `ovm server maintenance on {server}`|, choose \
        “Maintenance”]. Then migrate or stop its virtual machines, and shut the server down.{@server-maintenance-on {server}}
        """,
        .serverNameInUse: """
        The pool already has a server named {server}. => Choose another name, or look at that server[: `ovm server show \
        {server}`].{@server-show {server}}
        """,
        .serverRenamed: "Server {former} was renamed to {server}.",
        .serverWasRemoved: "Server {server} was removed from the pool.",
        .shutDownInstanceOnServer: "=> Run `xl shutdown {domain}` on server {server}, then try again.",
        .shutDownUnmanagedDomain: "=> Run `xl shutdown {domain}` on that server, then try again.",
        .slowWrites: "Warning: a write to the agent's data directory takes {milliseconds:wait}, which is slow.",
        .startNoLongerPrevented: "It no longer prevents a start of {vm}.",
        .tooManyServerDevices: """
        The server has too many devices, or a device with a very long name. => The limits are {cards} network cards, {bridges} bridges, \
        {storageRoots} storage roots, and {nameBytes} bytes for a name. Remove or rename some devices on the server.
        """,
        .unmanagedDomainsInvalid:
            "A server's list of unmanaged domains {tooMany?has more than {limit} entries|is not in order}. => Report this as a bug in ovm.",
        .vendorsDiffer: """
        Server {server} has {vendor} CPUs, and the pool also has {other} CPUs. A virtual machine can start on both, but it cannot \
        migrate between them.
        """,
        .voteChanged: "Server {server} {votes?has got a vote|no longer votes}. The {voters>1?voters are|only voter is} now {voters:and}.",
        .wasPoweredOff: "was powered off or rebooted",
        .wasRemovedFromPool: "was removed from the pool",
    ]
}
