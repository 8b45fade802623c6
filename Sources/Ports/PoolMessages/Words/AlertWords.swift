import PoolModel

/// The words of alerts. `AlertTitles` has their titles.
enum AlertWords {
    static let all: [Message: String] = [
        .alertAcknowledged: "Alert {alert} was acknowledged.{reason? The reason: {reason}}",
        .alertAddressInvalid: "A mail address is not valid. => Write each address like ops@example.org, without a name and without spaces.",
        .alertAgentBlocked:
            "The agent of server {server} waits for an operator.{effects:facts} {reason}",
        .alertAgentCrashed: """
        The agent of server {server} has crashed{count>1? {count} times}. => Read the lines with `crash` in `journalctl -u ovm-agent` on \
        that server. They name the requests that were in work. Report this as a bug in ovm. The alert ends after a day without a crash.
        """,
        .alertAgentDown: """
        Agent down, server alive: server {server} does not answer the master, but renews its lease on the storage. Its virtual machines \
        keep running, and nobody can manage them. => Check its management network, and its agent[: `systemctl status ovm-agent` on \
        {server}].{@server-show {server}}
        """,
        .alertAgentHalted: """
        The agent of server {server} has halted, and only renews its lease. The usual cause is a full or broken system \
        disk.{effects:facts} \
        => Remove the cause that the agent's journal names[ (`journalctl -u ovm-agent` on {server})]. Then restart the agent[: \
        `systemctl restart ovm-agent`].{effects:advice}{@server-show {server}}
        """,
        .alertAgentStopped: """
        The agent of server {server} was stopped, and has not started again.{effects:facts} \
        => Switch the server on, or start its agent[: `systemctl \
        start ovm-agent` on {server}].{effects:advice}{@server-show {server}}
        """,
        .alertAuthorityEnds: """
        The pool's certificate authority {days?expires in {days} {days>1?days|day}|has expired}. Clients reject all servers after its \
        end. => Replace the authority[: `ovm pool authority rotate`].
        """,
        .alertBackupTargetsLocal: """
        {count>1?{count} backup targets seem|A backup target seems} to be on a server's own disk: {targets}. Other servers cannot use \
        such a target, and its backups are lost with that server. => Use a target on NFS, SFTP or S3[: `ovm backup target create --help`].
        """,
        .alertCheckFails:
            "A check fails on {servers}: {cause?{cause}|{check}.} => {fix?{fix}|[Run `ovm doctor` there|Check these servers].}",
        .alertClientIncomplete: """
        A login with OAuth needs a mail server, a user, a token URL, a client ID and a client secret. A change of the login needs the \
        secret again. => Give all of them[: `ovm alert set --mail-server URL --mail-user MAILBOX --mail-token-url URL --mail-client-id ID`].
        """,
        .alertClientInvalid: """
        The token URL, the client ID or the scope is not valid. => Begin the URL with https://, and put no user into it. Copy the client \
        ID without spaces and brackets. Use at most {limit} bytes for each value, without control characters.
        """,
        .alertDeliveryFails: "The pool cannot deliver all alerts by {channel}. {cause}",
        .alertGuestsCrashed: """
        {count>1?{count} protected guests have|A protected guest has} crashed or hung: {vms}. => Read the last \
        output of {vm}[: `ovm vm console {vm} --log`].{@vm-console {vm}}
        """,
        .alertIsOver: "Alert {alert} ({kind}) is resolved.",
        .alertLeaseOnOtherStorage: """
        Not all servers find the last beats of {servers}{rest? and {rest} more} in {path}. A server has mounted a copy, or the storage has \
        lost writes. The pool cannot restart the machines of these servers after a failure. => Mount the same storage on all servers. If \
        one of these servers is off, declare it dead.
        """,
        .alertLeaseWithoutMaster: """
        {count>1?These servers renew their leases|This server renews its lease} only on the storage: {servers}{rest? and {rest} more}. A \
        fault of the storage would freeze the protected machines there. => Check the connection to the master, and the journal of the \
        agent[: `journalctl -u ovm-agent`].
        """,
        .alertLeaseWithoutStorage: """
        {count>1?These servers renew their leases|This server renews its lease} only through the master: {servers}{rest? and {rest} \
        more}. A fault of the network or of the agent would freeze the protected machines there. => Check the shared storage, and the \
        lease holder[: `ovm doctor` on the server]. If the holder's journal reports foreign data in the file .ovm-leases, delete that file.
        """,
        .alertLoginIncomplete: """
        A login needs a mail server, a user and a password. Another server or user needs the password again. => Give all three[: `ovm \
        alert set --mail-server URL --mail-user NAME --mail-password`]. To send without a login, remove the user[: `ovm alert unset \
        mail-user`].
        """,
        .alertLoginInvalid: """
        The user or the password for the mail server is not valid. => Use at most {limit} bytes for each, without control characters. The \
        user must not have a colon.
        """,
        .alertMachineFates: """
        {stuck?These machines cannot start again: {stuck}.}{reasons:facts}{off? These machines are off: {off}.}{stranded? These machines \
        may be down, and the pool will not restart them by itself: {stranded}.}{obstacle:facts}{unknown? The state of these machines is \
        unknown: {unknown}.}{repositories? No other server reaches these repositories: {repositories}.}{restarting? The pool will restart \
        these protected machines by itself, on servers that have room: {restarting}. That begins about {seconds} s after the \
        failure{delayed?, because the pool waits longer when many servers fail together|, or a minute later if the master or the storage \
        has failed too}.}{stuck? The pool will start {stuck} by itself when the obstacle is gone.}{starting? These machines are starting \
        on other servers: {starting}.}{moved? These machines have started on other servers: {moved}.} => {reasons:advice}{stranded? To \
        free {stranded}, make sure that server {server} is off, and declare it dead[: `ovm server declare-dead {server}`].}
        """,
        .alertMachinesDown: """
        {count>1?{count} protected machines cannot|A protected machine cannot} start again: {vms}. {count>1?The \
        reason for the first one: }{reason}
        """,
        .alertMachinesFailed: """
        {count>1?{count} machines have|A machine has} failed: {vms}.{cause? {count>1?The cause for {vm}: }{cause}} => Start the machine \
        again, or reset its status[: `ovm vm reset-status {vm}`].
        """,
        .alertMachinesFrozen: """
        Protected machines were frozen on {servers}. Neither the master nor the shared storage had renewed the \
        lease. => Check the network, the storage, and the clocks of the guests.[ `journalctl -u ovm-lease-holder` on the server shows \
        each freeze and thaw.]
        """,
        .alertMachinesWait: """
        {count>1?{count} machines|A machine} should run, but cannot start: {vms}. {count>1?The reason for the first one: }{reason}
        """,
        .alertMailServerInvalid: """
        The mail server is not valid. => Write it like smtp://mail.example.org:587 or smtps://mail.example.org, without a user and \
        without a path.
        """,
        .alertMaintenanceUnfinished: """
        Machines still run on a server in maintenance: {servers}. => Evacuate the server[ (`ovm server maintenance on {server} \
        --evacuate`)], or end its maintenance.{@server-show {server}}
        """,
        .alertMuted: "Alert {alert} was muted for {seconds:span}. The reason: {reason}",
        .alertMuteEnded: "The mute of alert {alert} has run out.",
        .alertMuteInvalid: "The length of the mute is not valid. => Choose from 1 second to {limit:span}.",
        .alertNames: "{names}{rest? and {rest} more}",
        .alertNetworkFails: "Network {network} does not work on {servers}. {cause}",
        .alertGroupsWithoutQuota: """
        {count>1?{count} groups with users lack|A group with users lacks} a quota of memory or of disk space: {groups}. Such a group can \
        use up what the other groups need. => Set both limits[: `ovm group set {group} --memory SIZE --disk SIZE`].
        """,
        .alertUsersWithoutGroup: """
        {count>1?{count} users are|A user is} in no group: {accounts}. No quota limits such an account. => Add each one to a group with a \
        quota[: `ovm account set {account} --add-group GROUP`].
        """,
        .alertNoBackupPlan: """
        {count>1?{count} machines have|A machine has} no backup plan: {vms}. => Add {count>1?them|it} to a plan[: `ovm backup plan \
        --help`].
        """,
        .alertNoMachineRuns: "No virtual machine runs. => Start those that you need[: `ovm vm start NAME`].",
        .alertNoMaster: """
        Server {server} has lost the majority of the pool, and knows no master. It can change nothing, and it starts no machine of a \
        failed server.{frozen? Its lease has ended too, so its protected machines are or were frozen.} \
        => Check its network, and start the servers that are down. If too many servers are lost for good, recover the \
        pool[: `ovm pool recover --help`].
        """,
        .alertNoFailoverCapacity: "The pool has no room for the failure of a server. {reason}",
        .alertNotOpen: """
        The pool has no open alert with this number. The alert about a lost majority cannot be acknowledged or muted. => Look at the open \
        alerts[: `ovm alert ls`].
        """,
        .alertOfOwnMachines: """
        {kind:trouble}{name? {name} is not available}. Of your machines, this affects {vms}. => {name?An administrator of the pool must \
        repair that.|Look at the details of the machine[: `ovm vm show {vm}`].}
        """,
        .alertPoolTimeAhead: """
        The pool's time is ahead of the master's clock. Accounts and tokens can expire at the wrong time. => Synchronise the clocks of \
        all servers. Then correct the pool's time[: `ovm pool set --correct-time`].
        """,
        .alertProtectionEnded: """
        The protection of {vms} has ended. {reason}
        """,
        .alertProxyInvalid: "The proxy is not valid. => Write it like http://proxy.example.org:3128, without a user and without a path.",
        .alertReasonInvalid: "The reason is missing or not valid. => Write one line of at most {limit} bytes.",
        .alertReasonOfMachine: "The reason for {vm}: {reason}",
        .alertRebootFailed: "The rolling restart has failed (task {task}). {cause}",
        .alertRepositoryFull: """
        Repository "{repository}" is full. Virtual machines with disks there may get write errors. => Enlarge the storage, delete disks, \
        or empty the bin[: `ovm storage empty-bin {repository}`].{@storage-show {repository}}
        """,
        .alertRepositoryLost: """
        Repository {repository} is lost on {everywhere?all servers|{servers:and}}.{count? {count>1?{count} machines wait for their|1 \
        machine waits for its} disks: {vms}.}{fenced? The pool has fenced {fenced:and}, to start the protected machines on other \
        servers.}{slots? High availability needs this repository too.} {cause?{cause}=> |=> Check the storage and the network \
        to it, and mount or connect it again.}[ `ovm storage show {repository}` has the details.]{@storage-show {repository}}
        """,
        .alertRepositoryNearlyFull: """
        Repository "{repository}" is nearly full. => Enlarge the storage, delete disks, or empty the bin[: `ovm storage empty-bin \
        {repository}`].{@storage-show {repository}}
        """,
        .alertRepositoryUnwritable: """
        Repository {repository} takes no writes from {servers}. => Check that the storage is mounted for writing. An NFS export needs \
        no_root_squash.[ `ovm doctor` on the server shows the cause.]{@storage-show {repository}}
        """,
        .alertRestartOverdue: "The master should have fenced the server by now. The journal of the master's agent may have the cause.",
        .alertRulesWeakened: """
        The upgrade has weakened {count>1?{count} rules|a rule}, so that no user can block the machines of other groups: {rules}. A hard \
        rule may be soft now, and a rule with tags applies within each group separately. => Check the members of each rule, then choose \
        its strength and its scope[: `ovm rule set {rule} --hard --scope group`]. Delete a rule that nobody wants.{@rule-show {rule}}
        """,
        .alertRulesBroken: """
        {count>1?{count} {strength} rules are|A {strength} rule is} broken: {rules}. => Migrate the machines, or change the rule.[ `ovm \
        rule show {rule}` names them.]
        """,
        .alertSecretsExposed: """
        A removed server knows {count} of the secrets that the pool still uses. => Replace them. If you have erased the disk of that \
        server, dismiss the list.[ `ovm pool secrets ls` shows it.]
        """,
        .alertSendBusy: "Server {server} is busy with other tests of alerts. => Try again in a few seconds.",
        .alertSendFailed: """
        Server {server} could not send to {channel=mail?the mail server|the webhook}. {detail?The answer of curl: {detail}. }=> \
        {fault=name?Check the name of the host, and the DNS of the server.}{fault=connection?Check the address, the port and the \
        firewall.}{fault=certificate?Use the name that the certificate has. If your organisation has its own authority, add it to each \
        server with update-ca-certificates.}{fault=tls?Check that the other side offers TLS on this port. A login to a mail server needs \
        TLS.}{fault=login?Check the user and the password. Microsoft 365 usually needs OAuth instead of a password.}{fault=token?Check \
        that the client may send as this user, and that the mailbox allows SMTP AUTH.}{fault=method?The mail server offers no method for \
        this kind of login. Check the port, and the methods that the mail server allows.}{fault=other?Check the settings[: `ovm alert settings`].}
        """,
        .alertSendmailFailed: """
        The sendmail of server {server} has failed with status {status}. {detail?Its answer: {detail}. }=> Check the mail system of this \
        server.
        """,
        .alertSendNoProgram: """
        Server {server} cannot run {program}. => {mail?Install a mail system on each server, or name a mail server[: `ovm alert set \
        --mail-server URL`].|Install the package curl.}
        """,
        .alertSendNoToken: """
        Server {server} got no OAuth token for the mail server. {detail?The cause: {detail}. }=> {refused?Check the token URL, the client \
        ID and the scope. If the client secret is wrong or has expired, set a new one[: `ovm alert set --mail-client-secret`].|Check the \
        token URL, and that each server reaches it and trusts its certificate. Set a proxy if the servers need one.}
        """,
        .alertSendRecipientRefused: """
        The mail server has accepted the mail of server {server} only for some recipients. Its answer: {detail}. => Correct the \
        recipients[: `ovm alert set --mail-to ADDRESS`].
        """,
        .alertSendRefused: """
        {channel=mail?The mail server|The webhook} has refused the message of server {server}. Its answer: {detail}. => Check the \
        {channel=mail?sender and the recipients, and whether the mail server needs a login|URL of the webhook. \
        The pool follows no redirect}.
        """,
        .alertSendTimedOut: """
        Server {server} got no complete answer from {channel=mail?the mail system|the webhook} within {seconds} s. => Check the \
        address, the port and the firewall.
        """,
        .alertServerCertificateEnds: """
        The certificate of server {server} {days?expires in {days} {days>1?days|day}|has expired}, and its agent could not renew it. => \
        The journal of the agent has the cause[: `journalctl -u ovm-agent` on {server}].{@server-show {server}}
        """,
        .alertServerDead: """
        Server {server} was declared dead, and is still missing.{effects:facts} => {effects:advice} Boot server {server} again, or \
        remove it from the pool[: `ovm server delete {server}`].{@server-show {server}}
        """,
        .alertServerEffects: """
        {stuck?These machines cannot start again: {stuck}.}{reason:facts}{off? These machines are off: {off}.}{bound? The state of these \
        machines is unknown: {bound}.}{repositories? No other server reaches these repositories: {repositories}.}{starting? These machines \
        are starting on other servers: {starting}.}{moved? These machines have started on other servers: {moved}.} => {reason:advice}
        """,
        .alertServerExcluded:
            "Server {server} has been missing since the recovery of the pool.{effects:facts} {advice}",
        .alertServerFenced: """
        Server {server} was fenced{cause=lease-ended?, because its lease ended}{cause=requested? on request}{cause=network-lost?, because \
        it lost its networks}{cause=storage-lost?, because it lost a repository}.{effects:facts} => {effects:advice} Check the power, the \
        network and the storage of server {server}. The server returns by itself after a boot.[ `ovm server show {server}` has the \
        details.]{@server-show {server}}
        """,
        .alertServersCannotProtect: "The pool cannot protect machines on {servers}. {reason}",
        .alertServerUnreachable: """
        Server {server} is unreachable.{effects:facts} => Check the power, the network and the agent of server \
        {server}.{effects:advice}{@server-show {server}}
        """,
        .alertServerWasFenced: """
        {event} The server is back. => Find the cause in its journal.[ `ovm server show {server}` has the details.]{@server-show {server}}
        """,
        .alertSettingsChanged:
            "The settings for alerts were changed. {channels?The pool sends alerts by {channels:and}|The pool sends no alerts}.",
        .alertsGoNowhere: """
        The pool sends its alerts nowhere. => An administrator can set a recipient or a webhook[: `ovm alert set --help`].
        """,
        .alertSystemDiskNearlyFull: """
        The system disk of server {server} is nearly full. A full disk can stop the agent and other services. => Free some space \
        on the server.[ `ovm doctor` there names the file system.]{@server-show {server}}
        """,
        .alertSystemDiskSlow: """
        The system disk is slow on {servers}. A failover can take many seconds longer. => Move the agent's data directory to a faster \
        disk, or reduce the load on this one.
        """,
        .alertTest: "This is a test. Server {server} can send the alerts of the pool this way.",
        .alertTooManyRecipients: "Alerts can have at most {limit} recipients. => Use a mailing list for more.",
        .alertUnmanagedDomains: """
        Machines run outside the pool's control: {vms}.{twice? A machine that runs twice can destroy its disks.} => Shut the unmanaged \
        domains down with `xl shutdown` on their servers.[ `ovm vm show {vm}` names the server and the domain.]
        """,
        .alertUpgradeUnfinished: """
        The pool still lacks some fixes of its newest program. These servers have not started that program yet: {servers}. => Upgrade \
        them, and start their agents. Remove a server that will not return[: `ovm server delete NAME`].
        """,
        .alertWasReset: "Alert {alert} is no longer acknowledged or muted.",
        .alertWebCertificateEnds: """
        The organisation's certificate {days?expires in {days} {days>1?days|day}|has expired}. Browsers reject the web UI after its end. \
        => Set a new one[: `ovm pool certificate set CHAIN KEY`].{@pool-set}
        """,
        .alertWebhookInvalid: """
        The URL of the webhook is not valid. => Begin it with https:// or http://. Use at most {limit} ASCII characters, and no spaces.
        """,
        .exposedMailClientSecret: """
        The client secret for the mail server. => Replace it at the issuer of the tokens, then in the pool[: `ovm alert set \
        --mail-client-secret`].
        """,
        .exposedMailPassword: "The password for the mail server. => Change it there, then in the pool[: `ovm alert set --mail-password`].",
        .exposedPassword: "The hash of the password of account {account}. => Set a new password[: `ovm account password {account}`].",
        .exposedSecondFactor: """
        The second factor of account {account}. => Remove it[: `ovm account second-factor delete {account}`]. The owner then sets up a new \
        one.
        """,
        .exposedSecretsDismissed: "The list of the secrets that removed servers know was dismissed.",
        .exposedTargetCredentials: """
        The credentials for the backup target "{name}". => Make new ones at the target, and revoke the old ones. Then give them to the \
        pool[: `ovm backup target set {name} {sftp?--ssh-key FILE|--access-key ID}`].
        """,
        .exposedTargetKey: """
        The key of the backup target "{name}". It opens later backups too. => Add a target at a new address[ \
        (`ovm backup target create`)], \
        move the plans to it, and run them. Keep the old recovery sheet for the older backups. Then remove this target[: `ovm backup \
        target delete {name}`].
        """,
        .exposedWebCertificate: """
        The private key of the organisation's certificate. => Revoke the certificate, and set one with a new key[: `ovm pool certificate \
        set`].
        """,
        .exposedWebhook: "The URL of the webhook. => Make a new one at its receiver, and give it to the pool[: `ovm alert set --webhook`].",
        .machineWaitsForDisks: """
        The machine waits for its disks, because repository {repository} is lost. => Mount or connect that storage again.{@storage-show \
        {repository}}
        """,
    ]
}
