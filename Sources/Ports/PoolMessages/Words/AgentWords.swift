import PoolModel

/// The words of the messages about one agent. Most of them go only to its journal.
enum AgentWords {
    static let all: [Message: String] = [
        .agentIsStopping: "this server's agent is stopping",
        .agentTooOld: """
        This agent is too old to read entry {index} of the pool's log. {cause} Install the newest agent version on this server, then start \
        the agent again.
        """,
        .changeNotConfirmed: "the Server Pool Master did not confirm the change in time, but may still apply it",
        .clientDisconnected: "the client has disconnected",
        .dataDiffersFromMajority: """
        This server ({server}) has pool data that differs from the data of the majority ({majority}). The difference was found at log \
        entry {index}. Copy this server's data directory for analysis. Then run `ovm server delete {server}` on another server. Then, on \
        {server}, rename the data directory and run `ovm pool join`.
        """,
        .dataDiffersFromMaster: """
        The pool data on this server ({server}) differs from the data on the master (server {master}), at log entry {index}. The pool \
        cannot tell which data is correct. Save a copy of each server's data directory for analysis. To continue with the master's data, \
        run `ovm server delete {server}` on another server. Then, on {server}, rename the data directory and run `ovm pool join`.
        """,
        .dataOfPeerDiffers: """
        Server {server} and this server have different pool data at log entry {index}. Check `journalctl -u ovm-agent` on both servers. \
        The pool keeps the data of the majority. In a tie, it keeps the master's data. The agent of a server with other data stops. That \
        agent's journal then tells you how to repair the server.
        """,
        .destroyingDomainOfDeadServer: """
        The agent is destroying domain {domain} ({name}), because this server was declared dead. The virtual machine may now be running on \
        another server.
        """,
        .destroyingDomainOfFencedServer: """
        The agent is destroying the frozen domain {domain} ({name}), because the pool has fenced this server. The pool starts the virtual \
        machine again.
        """,
        .diskIsSlow: """
        The disk of this server takes more than {milliseconds} ms for a write. On slow disks, the election of a Server Pool Master takes \
        many seconds. Move the agent's data directory to a faster disk, or reduce the load on this disk.
        """,
        .domainOfDeletedMachine: """
        Domain {domain} ({name}) belongs to a virtual machine that was deleted from the pool. The agent does not stop this domain. If \
        nobody needs it, run `xl destroy {domain}`.
        """,
        .domainOperationFailed: "An operation on virtual machine {vm} failed. {cause}",
        .domainOperationStuck:
            "An operation on virtual machine {vm} is stuck. After {seconds} s, the hypervisor still has not answered {operation:request}.",
        .domainStartedAtBoot: """
        After server {server} was rebooted, a program other than ovm started domain {domain} ({name}). Only ovm may start the pool's \
        virtual machines. => Run `xl destroy {domain}` on that server. Then find and disable the program that started the domain.
        """,
        .domainsNotListed: """
        The agent cannot get the list of domains from the hypervisor. This server cannot start, stop or change virtual machines without \
        that list. Check that `xl list` works on this server.
        """,
        .entryUnreadable: """
        Server {server} sent a log entry that this agent cannot read (entry {index}). {cause} This agent may exit soon. Install the newest \
        agent version on this server.
        """,
        .fencingDelayed: """
        A fault has hit many servers. The cause may be a switch or the storage, so the master waits {seconds} seconds longer before it \
        fences {servers:and}.
        """,
        .fencingNeedsSlots: """
        Server {server} is silent, but the master cannot fence it, because no server finds its last beat in {path}. The storage is \
        away, or the slots were deleted, damaged or copied. Only the return of the same slots helps. If you have seen that the server is off, \
        run `ovm server declare-dead {server}`.
        """,
        .formatTooNew: """
        The pool uses data format {formatVersion}, but this agent supports only formats up to {supported}. Install the newest agent \
        version on this server, then start the agent again.
        """,
        .forwardedRequestTooLarge:
            "A request from server {server} was refused, because the request is too large. {excess} Report this as a bug in ovm.",
        .foundUnmanagedDomain: """
        Virtual machine {vm} runs outside the pool's control, as domain {domain} ({name}) on server {server}. The pool will not start the \
        machine while that domain exists. To stop that domain, run `xl shutdown {domain}` on {server}.
        """,
        .poolHasSuccessor: """
        The shared storage shows that an operator has run `ovm pool recover`, and that the pool goes on with server {other}. Switch \
        {server} off, so that no virtual machine runs twice. On {other}, declare {server} dead and delete it. Then boot {server}, rename \
        its data directory, and run `ovm pool join`. If the recovered pool was given up instead, switch its servers off and delete {path}.
        """,
        .logBehindSlot: """
        This data directory is older than what this server ({server}) has acknowledged. Its log ends at entry {index}, but its lease on \
        the shared storage names entry {reached}. Run `ovm server delete {server}` on another server. Then, on {server}, rename the data \
        directory and run `ovm pool join`.
        """,
        .masterNotFoundInTime: "the agent could not find a Server Pool Master in time",
        .mayRunTwice: """
        Virtual machine {vm} may be running twice, which can corrupt its disks. A copy was started outside the pool's control, as domain \
        {domain} ({name}) on server {server}. To stop that domain, run `xl shutdown {domain}` on {server}.
        """,
        .memoryDumpedToFile: "The memory of virtual machine {vm} was dumped to {path}.",
        .noMasterFound: """
        This server ({server}) has found no Server Pool Master for {seconds} s. Check the network between the servers. If the network \
        works and the other servers have a master (`ovm server ls`), see "A server was down for a long time" in \
        docs/how-to/troubleshooting.md.
        """,
        .otherAgentHasSameName: """
        This agent is stopping, because another agent has connected to the pool under the same name, {server}. One of the two servers is \
        probably a copy of the other, or uses a copy of its data directory. Switch the copy off, then restart the agent on the original.
        """,
        .ownClockDiffers: """
        The clock of this server is {seconds} s {ahead?ahead of|behind} the clocks of the other voting servers. The pool therefore ignores \
        this server's clock. Synchronize the clocks of all servers, for example with NTP.
        """,
        .peerClockAhead: """
        The clock of server {server} is {seconds} s ahead of the master's clock. The pool uses the master's time. Synchronize both clocks, \
        for example with NTP.
        """,
        .peerNotice: "Server {server} {text}",
        .poolClockAhead: """
        The pool has its own clock, which is {seconds} s ahead of the servers' clocks. This happened because a server's clock was once \
        wrong. New tokens and accounts get wrong expiry dates until you run `ovm pool set --correct-time`.
        """,
        .poolDataLost: """
        This server ({server}) has lost pool data. It had stored the pool's changes up to number {index}, but some of those changes are \
        now missing. The data directory was probably restored from an old copy. Run `ovm server delete {server}` on another server. Then \
        move the data directory of {server} away, and run `ovm pool join` on {server}.
        """,
        .reportTooLarge: "This server cannot send a report to the pool, because the report is too large. {excess}",
        .requestInOtherName: "Server {server} sent a request in the name of {requester}. This is not allowed, so the request was refused.",
        .restorerEnabled: """
        The agent on {server} refuses to start virtual machines while the service {service} is enabled. That service could start a second \
        copy of a virtual machine at boot. => Run `{command}` on server {server}.
        """,
        .restorerFound: """
        The service {service} is enabled on this server. It could start virtual machines outside the pool's control. Disable the service \
        now: `{command}`. Otherwise, the pool will stop using this server when the agent next restarts or reconnects.
        """,
        .serverDismissed: """
        This server ({server}) is out of the pool, as server {reporter} reports. It no longer runs virtual machines of the pool. If `ovm \
        server ls` still lists the server, run `ovm server delete {server}`. To use the server again, run `ovm pool join` with an empty \
        data directory.
        """,
        .serverNameUsedTwice: """
        two agents use the same server name, so the pool has mixed up their requests. If you have cloned a server, switch the copy off
        """,
        .sessionOpen: "Server {server} is connected to the pool (session {session}).",
        .sourceOfTaskDeleted: """
        The task cannot continue, because its repository or its source image was deleted. => [`ovm event ls` shows the \
        deletion.]{@event-ls}
        """,
        .storageTaskFailed: "Storage task {task} failed. {cause}",
        .thisServerRemoved:
            "This server ({server}) was removed from the pool. To use the server again, run `ovm pool join` with an empty data directory.",
        .tooManyChangesWaiting: "too many changes are waiting on this server (limit {limit})",
        .tooManyQueriesWaiting: "too many queries are waiting on this server (limit {limit})",
        .waitingForRestorer: "The agent is waiting until the service {service} has finished restoring domains.",
        .wrongDataDirectory: """
        The agent of server {server} is using the wrong data directory. Start the agent with the directory that was created when the \
        server joined the pool. If that directory is lost, run `ovm server delete {server}` on another server. Then, on {server}, move the \
        current data directory aside and run `ovm pool join`.
        """,
    ]
}
