// The messages of alerts, of their settings and of their delivery.
extension Message {
    package static let alertAcknowledged = Message(code: "alert-acknowledged")
    package static let alertAddressInvalid = Message(code: "alert-address-invalid")
    /// Alert after 20 s: an agent waits for an operator.
    package static let alertAgentBlocked = Message(code: "alert-agent-blocked")
    /// Alert at once: an agent has crashed; the alert ends after a day without a crash.
    package static let alertAgentCrashed = Message(code: "alert-agent-crashed")
    /// Alert after 20 s: agent down, server alive: a server renews its lease on the storage, and does not answer.
    package static let alertAgentDown = Message(code: "alert-agent-down")
    /// Alert after 20 s: an agent has halted, usually for a full system disk, and only renews its lease.
    package static let alertAgentHalted = Message(code: "alert-agent-halted")
    /// Alert after 60 s: an agent was stopped.
    package static let alertAgentStopped = Message(code: "alert-agent-stopped")
    /// Alert after 60 s: the pool's certificate authority ends within 90 days.
    package static let alertAuthorityEnds = Message(code: "alert-authority-ends")
    /// Alert after 10 s: advice: a backup target is a folder on a server's own disk.
    package static let alertBackupTargetsLocal = Message(code: "alert-backup-targets-local")
    /// Alert after 60 s: another check of `ovm doctor` fails in an agent.
    package static let alertCheckFails = Message(code: "alert-check-fails")
    package static let alertClientIncomplete = Message(code: "alert-client-incomplete")
    package static let alertClientInvalid = Message(code: "alert-client-invalid")
    /// Alert after 60 s: the pool cannot deliver alerts by mail, or by the webhook.
    package static let alertDeliveryFails = Message(code: "alert-delivery-fails")
    /// Alert after 10 s: advice: groups with users lack a quota of memory or of disk space.
    package static let alertGroupsWithoutQuota = Message(code: "alert-groups-without-quota")
    /// Alert at once: protected guests have crashed or hung; the alert ends 10 minutes later, unless one has stayed in Error.
    package static let alertGuestsCrashed = Message(code: "alert-guests-crashed")
    package static let alertIsOver = Message(code: "alert-is-over")
    /// Alert after 10 s, or 2 min while a server cannot use the slots: a server has mounted a copy of the storage with the slots.
    package static let alertLeaseOnOtherStorage = Message(code: "alert-lease-on-other-storage")
    /// Alert after 20 s: servers renew their leases only on the storage.
    package static let alertLeaseWithoutMaster = Message(code: "alert-lease-without-master")
    /// Alert after 20 s: servers renew their leases only through the master.
    package static let alertLeaseWithoutStorage = Message(code: "alert-lease-without-storage")
    package static let alertLoginIncomplete = Message(code: "alert-login-incomplete")
    package static let alertLoginInvalid = Message(code: "alert-login-invalid")
    package static let alertMachineFates = Message(code: "alert-machine-fates")
    /// Alert after 20 s: protected machines cannot start again.
    package static let alertMachinesDown = Message(code: "alert-machines-down")
    /// Alert after 17 s: machines have the status Error.
    package static let alertMachinesFailed = Message(code: "alert-machines-failed")
    /// Alert at once: servers have frozen their protected machines; without a master, `alert-no-master` says so.
    package static let alertMachinesFrozen = Message(code: "alert-machines-frozen")
    /// Alert after 20 s: new or unprotected machines should run, and cannot start.
    package static let alertMachinesWait = Message(code: "alert-machines-wait")
    package static let alertMailServerInvalid = Message(code: "alert-mail-server-invalid")
    /// Alert after 10 s: advice: machines stay on a server in maintenance.
    package static let alertMaintenanceUnfinished = Message(code: "alert-maintenance-unfinished")
    package static let alertMuted = Message(code: "alert-muted")
    package static let alertMuteEnded = Message(code: "alert-mute-ended")
    package static let alertMuteInvalid = Message(code: "alert-mute-invalid")
    package static let alertNames = Message(code: "alert-names")
    /// Alert after 60 s: servers cannot make a network.
    package static let alertNetworkFails = Message(code: "alert-network-fails")
    /// Alert after 10 s: advice: machines have no backup plan.
    package static let alertNoBackupPlan = Message(code: "alert-no-backup-plan")
    /// Alert after 10 s: advice: the pool has machines, and none runs.
    package static let alertNoMachineRuns = Message(code: "alert-no-machine-runs")
    /// Alert after 20 s: a server has lost the majority.
    package static let alertNoMaster = Message(code: "alert-no-master")
    /// Alert after 60 s: the pool has no room for the failure of a server.
    package static let alertNoFailoverCapacity = Message(code: "alert-no-failover-capacity")
    package static let alertNotOpen = Message(code: "alert-not-open")
    package static let alertOfOwnMachines = Message(code: "alert-of-own-machines")
    /// Alert after 60 s: the pool's time is more than a minute ahead.
    package static let alertPoolTimeAhead = Message(code: "alert-pool-time-ahead")
    /// Alert after 10 s: running machines have lost their protection; the alert ends after 10 minutes.
    package static let alertProtectionEnded = Message(code: "alert-protection-ended")
    package static let alertProxyInvalid = Message(code: "alert-proxy-invalid")
    package static let alertReasonInvalid = Message(code: "alert-reason-invalid")
    package static let alertReasonOfMachine = Message(code: "alert-reason-of-machine")
    /// Alert at once: a rolling restart has failed; the alert ends with the next one, with an update, or after a day.
    package static let alertRebootFailed = Message(code: "alert-reboot-failed")
    /// Alert after 10 s: 98 % of a repository are used.
    package static let alertRepositoryFull = Message(code: "alert-repository-full")
    /// Alert after 7 s: a repository is gone or hangs, on some servers or on all; a server notices that within 15 s, on a SAN within 35 s.
    package static let alertRepositoryLost = Message(code: "alert-repository-lost")
    /// Alert after 60 s: 90 % of a repository are used; the alert ends below 87 %.
    package static let alertRepositoryNearlyFull = Message(code: "alert-repository-nearly-full")
    /// Alert after 60 s: servers cannot write to a repository.
    package static let alertRepositoryUnwritable = Message(code: "alert-repository-unwritable")
    package static let alertRestartOverdue = Message(code: "alert-restart-overdue")
    /// Alert after 60 s: rules are broken; for soft rules this is advice.
    package static let alertRulesBroken = Message(code: "alert-rules-broken")
    /// Alert after 10 s: the upgrade from 0.1.0 has weakened placement rules.
    package static let alertRulesWeakened = Message(code: "alert-rules-weakened")
    /// Alert at once: a removed server knows secrets that the pool still uses.
    package static let alertSecretsExposed = Message(code: "alert-secrets-exposed")
    package static let alertSendBusy = Message(code: "alert-send-busy")
    package static let alertSendFailed = Message(code: "alert-send-failed")
    package static let alertSendmailFailed = Message(code: "alert-sendmail-failed")
    package static let alertSendNoProgram = Message(code: "alert-send-no-program")
    package static let alertSendNoToken = Message(code: "alert-send-no-token")
    package static let alertSendRecipientRefused = Message(code: "alert-send-recipient-refused")
    package static let alertSendRefused = Message(code: "alert-send-refused")
    package static let alertSendTimedOut = Message(code: "alert-send-timed-out")
    /// Alert after 2 min: the certificate of a server ends within 30 days, because its renewal fails.
    package static let alertServerCertificateEnds = Message(code: "alert-server-certificate-ends")
    /// Alert after 20 s: a server that was declared dead is still missing.
    package static let alertServerDead = Message(code: "alert-server-dead")
    package static let alertServerEffects = Message(code: "alert-server-effects")
    /// Alert after 10 s: `ovm pool recover` has excluded a server.
    package static let alertServerExcluded = Message(code: "alert-server-excluded")
    /// Alert at once: a server was fenced.
    package static let alertServerFenced = Message(code: "alert-server-fenced")
    /// Alert after 20 s: servers cannot protect machines.
    package static let alertServersCannotProtect = Message(code: "alert-servers-cannot-protect")
    /// Alert after 20 s: a server is unreachable.
    package static let alertServerUnreachable = Message(code: "alert-server-unreachable")
    /// Alert at once: a server was fenced, and is back already.
    package static let alertServerWasFenced = Message(code: "alert-server-was-fenced")
    package static let alertSettingsChanged = Message(code: "alert-settings-changed")
    /// Alert after 10 s: advice: alerts go nowhere.
    package static let alertsGoNowhere = Message(code: "alerts-go-nowhere")
    /// Alert after 5 s: a server's `/`, or the disk with its data directory, is nearly full; the agent looks once a minute.
    package static let alertSystemDiskNearlyFull = Message(code: "alert-system-disk-nearly-full")
    /// Alert after 5 min: the disk with the data directory is slow.
    package static let alertSystemDiskSlow = Message(code: "alert-system-disk-slow")
    package static let alertTest = Message(code: "alert-test")
    package static let alertTooManyRecipients = Message(code: "alert-too-many-recipients")
    /// Alert after 20 s: machines run as unmanaged domains.
    package static let alertUnmanagedDomains = Message(code: "alert-unmanaged-domains")
    /// Alert after 10 s: advice: some servers have a newer data format than the pool can use yet.
    package static let alertUpgradeUnfinished = Message(code: "alert-upgrade-unfinished")
    /// Alert after 10 s: advice: users are in no group, so no quota limits them.
    package static let alertUsersWithoutGroup = Message(code: "alert-users-without-group")
    package static let alertWasReset = Message(code: "alert-was-reset")
    /// Alert after 5 s: the organisation's certificate ends within 14 days.
    package static let alertWebCertificateEnds = Message(code: "alert-web-certificate-ends")
    package static let alertWebhookInvalid = Message(code: "alert-webhook-invalid")
    package static let exposedMailClientSecret = Message(code: "exposed-mail-client-secret")
    package static let exposedMailPassword = Message(code: "exposed-mail-password")
    package static let exposedPassword = Message(code: "exposed-password")
    package static let exposedSecondFactor = Message(code: "exposed-second-factor")
    package static let exposedSecretsDismissed = Message(code: "exposed-secrets-dismissed")
    package static let exposedTargetCredentials = Message(code: "exposed-target-credentials")
    package static let exposedTargetKey = Message(code: "exposed-target-key")
    package static let exposedWebCertificate = Message(code: "exposed-web-certificate")
    package static let exposedWebhook = Message(code: "exposed-webhook")
    package static let machineWaitsForDisks = Message(code: "machine-waits-for-disks")
}
