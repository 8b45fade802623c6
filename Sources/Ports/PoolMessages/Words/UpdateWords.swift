import PoolModel

/// The words of the messages about the updates of packages.
enum UpdateWords {
    static let all: [Message: String] = [
        .alertUpdateFailed: "The update of the pool has failed (task {task}). {cause}",
        .cannotUpdateSilent: """
        Server {server} cannot be updated, because its agent does not answer or is stopping. => Wait until the server is back, or update \
        only the other servers[: `ovm pool update SERVER...`].{@server-show {server}}
        """,
        .checkingUpdates: "{servers>1?Servers {servers:and} are|Server {servers} is} checking for updates.",
        .installingUpdates: "Server {server} is installing its updates.",
        .logBehindAfterUpdate: """
        Server {server} has installed its updates, but has not caught up with the pool's log. => Check its disk and its network[: `ovm \
        doctor`].
        """,
        .missingAfterUpdate: """
        Server {server} has installed its updates, but lacks storage or bridges that it had before: {names}. => Check its mounts and its \
        network[: `ovm doctor`].{@server-show {server}}
        """,
        .packageManagerFailed: """
        Server {server} could not {installing?install its|check for} updates. {cause} => The journal of that server has the details[: \
        `journalctl -u ovm-update`].
        """,
        .packageManagerIsLate: """
        The package manager of server {server} has not finished. => Look at the journal of that server[: `journalctl -u ovm-update`].
        """,
        .rebootAfterUpdateRefused: """
        The updates may need a rolling reboot, which the pool would refuse. {cause} => You can also install the updates without a \
        reboot[: `ovm pool update --no-reboot`].
        """,
        .serverWasUpdated: "Server {server} has installed {count>1?{count} updates|1 update}: {names}{count>10?, ...}.",
        .shutDownNeedsReboot: "An update shuts virtual machines down only for a reboot. => Leave out `shutDown`, or allow the reboot.",
        .updateListIsGone: """
        The pool has no list of updates from task {task}. Only the newest successful check counts, and only for one update. => Check for \
        updates again[: `ovm pool update`].
        """,
        .updateLosesMajority: """
        The pool would have no majority if an update restarted the agent of server {server}. => Bring the other voters back first[ (`ovm \
        pool status`)].
        """,
        .updateStopped: """
        The update has stopped{done? after {done} {done>1?servers|server}}.{servers? Not finished: {servers}.}{server? Server {server} \
        may still be installing its updates.} {cause} => To go on, begin another update[: `ovm pool update`].
        """,
        .updatesWereInstalled: """
        The updates are installed.{servers? {servers>1?Servers {servers:and} need|Server {servers} needs} a reboot.}
        """,
        .updatesWereListed: "{servers?Updates wait on {servers>1?servers|server} {servers:and}|The check has found no updates}.",
    ]
}
