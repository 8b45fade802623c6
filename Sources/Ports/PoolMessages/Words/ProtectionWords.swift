import PoolModel

/// The words of the messages about high availability.
enum ProtectionWords {
    static let all: [Message: String] = [
        .agentDownServerAlive: """
        Server {server} is alive, because it renews its lease on the storage. Its agent is down or cut off, so nobody can manage its \
        virtual machines. => Check its network and its agent (`systemctl status ovm-agent`). To start its protected machines elsewhere, \
        [run `ovm server fence {server}`|choose “Fence”].{@server-show {server}}
        """,
        .availabilityIsOff: "High availability is switched off in this pool. => Switch it on[: `ovm pool set --ha on`].{@pool-set}",
        .availabilitySwitched: "High availability was switched {on?on|off}.",
        .cannotProtect: "cannot protect virtual machines",
        .diskPreventsProtection: """
        The disk {path} is not on storage that several servers share. => Move the disk to a shared repository, or detach it. [`ovm \
        storage ls` shows the servers that see each repository.]{@storage-ls}
        """,
        .domainGoneWithoutMaster: """
        Server {server} has no domain of the virtual machine, and cannot report that without a master. => Check the network, and start \
        the agents that are down.
        """,
        .fenceAwaited: """
        Server {server} must give up its protected virtual machines, because {cause:fence}. They start elsewhere when the server has \
        confirmed that, or when its lease has ended.
        """,
        .fenceOrdered: "Server {server} was ordered to give up its protected virtual machines, because {cause:fence}.",
        .guestFrozenByHolder: """
        Server {server} has frozen the guest, because its lease has ended. The guest continues when the server has a lease again. => \
        Check the network and the shared storage of {server}. If you cannot repair them, [read `ovm agent thaw --help` \
        there|an administrator can thaw the guests on that server].
        """,
        .holderChanged: """
        {state=ready?The lease holder of server {server} is ready, and {slots?reaches the|reaches no} slots|{state=missing?The lease \
        holder of server {server} does not run|The lease holder of server {server} cannot set the watchdog}}.
        """,
        .holderMissing: "The lease holder does not run on server {server}. => Start it there: `systemctl start ovm-lease-holder`.",
        .holderWithoutSlots: """
        Server {server} cannot write to the slots in {path}. => Mount or connect that storage on {server}. If it is there, the slots may \
        be damaged: `journalctl -u ovm-lease-holder` names the cause.
        """,
        .holderWithoutWatchdog: """
        The lease holder of server {server} cannot set Xen's watchdog. => Another program may use the watchdog. To see the cause, \
        run `journalctl -u ovm-lease-holder` there.
        """,
        .leaseLengthChanged: "The length of a lease was changed from {former} ms to {milliseconds} ms.",
        .leaseLengthOutOfRange: "A lease lasts 3 to 60 seconds. => Choose a length in this range, or the profile fast, normal or patient.",
        .machineLostRepository: "Server {server} has lost the repository of virtual machine {vm}. The machine restarts on another server.",
        .machinesNowProtected: "Server {server} has confirmed the protection of {count} virtual machine{count=1?|s}.",
        .nothingToFence: """
        Server {server} has no protected virtual machines, so fencing would free none. => If the server is off, [run `ovm server \
        declare-dead {server}`|choose “Declare dead”].{@server-declare-dead {server}}
        """,
        .protectedServerLost: """
        Server {server} is unreachable. The virtual machine may still run there. If the server stops renewing its lease, the pool starts \
        the machine on another server. That needs the server's last beat in the slots. => If the server is off, and the machine still \
        waits after two minutes, declare the server dead. [`ovm server show {server}` shows the lease.]{@server-show {server}}
        """,
        .protectionAwaited: "Server {server} has not confirmed the protection yet.",
        .protectionEnded: "Virtual machine {vm} is no longer protected. {reason}",
        .protectionEndedWithAgent: """
        The virtual machines of server {server} are not protected while its agent is stopped, because the pool has no slots. => Start \
        the agent there: `systemctl start ovm-agent`.
        """,
        .protectionIsOff: """
        Protection is switched off for this virtual machine. => Switch it on[: `ovm vm set {vm} --protect auto`].{@vm-set {vm}}
        """,
        .protectionNeedsSlots: """
        The pool has no place for the slots of its leases. It needs a folder repository that most servers see, and the service \
        ovm-lease-holder on the servers. => Add a shared folder[ with `ovm storage create`], or name a disk of the SAN[: `ovm pool set \
        --ha-slots DEVICE`].{@storage-add}
        """,
        .protectionNeedsVoters: """
        Protection needs three voters, but the pool has {count}. => {limited?Allow more voters[: `ovm pool set --voters auto --voter-limit 5`]|Add a \
        server. A small computer without Xen is enough[: `ovm pool token create`]}.{@pool-set}
        """,
        .protectionOfPoolEnded: "The pool protects no virtual machine any more. {reason}",
        .protectionRefused: """
        Virtual machine {vm} cannot be protected{reason?. {reason}| with the disks and devices of that snapshot. => Let the machine run \
        without protection[: `ovm vm set {vm} --protect auto`]. Then repeat the rollback.}
        """,
        .protectionSet: "Its protection is now set to {wish}.",
        .renewalChanged: "Server {server} {renewal:renewal}.",
        .repositoryHoldsSlots: """
        Repository "{repository}" cannot be removed, because protected virtual machines need the slots in it. => An administrator can move \
        the slots to other shared storage[: `ovm pool set --ha-slots REPOSITORY`].
        """,
        .restartNeedsBeat: """
        The protected machines of server {server} do not start elsewhere, because the master finds no beat of that server in {path}. The \
        slots were deleted or replaced, have lost writes, or cannot be read. => Boot the server. Or switch it off, and [run `ovm server \
        declare-dead {server}`|choose “Declare dead”].{@server-declare-dead {server}}
        """,
        .restartNeedsConfirmation: """
        Server {server} fell silent before it confirmed the protection of virtual machines, for example after a change of the lease. \
        These machines do not start elsewhere. => Boot the server. Or switch it off, and [run `ovm server declare-dead {server}`|choose \
        “Declare dead”].{@server-declare-dead {server}}
        """,
        .serverCannotBeFenced: """
        Server {server} has opened a new session in the meantime, so it was not fenced. => Check the server's current status[: `ovm \
        server show {server}`].{@server-show {server}}
        """,
        .serverHasFrozen: """
        Server {server} {ended?had|has} frozen its protected virtual machines, because its lease ended.{ended? The freeze is over.}
        """,
        .serverHasThawed: """
        Server {server} has thawed its protected virtual machines.
        """,
        .serverIsFenced: """
        Server {server} was fenced, because {cause:fence}. => Repair the server and let it boot. It then returns by itself.{bound? If it \
        stays off, [run `ovm server declare-dead {server}`|choose “Declare dead”] to free its unprotected machines.}{@server-show {server}}
        """,
        .serverProtectsMachines: """
        Server {server} cannot be removed, because {vms} must be protected. {voters?The pool would have fewer than three voters|No second \
        server would be left}. => Let another server take its place first, or let each machine run without protection[: `ovm vm set {vm} \
        --protect auto`].{silent? If the server is off for good, declare it dead[: `ovm server declare-dead {server}`]. Its removal then \
        ends the protection.}
        """,
        .serverWasFenced: """
        Server {server} was fenced, because {cause:fence}. The pool has freed {count} protected virtual machine{count=1?|s}.{rest? \
        {rest} unprotected machine{rest=1? stays|s stay} bound to the server.}
        """,
        .slotDeviceInUse: """
        The device {path} cannot hold the slots, because {vm?virtual machine {vm} uses it|it is released to users as a disk}. => Choose \
        a device that has no other use.
        """,
        .slotDeviceNotShared: """
        No two servers report the same disk at {path}. => Name a disk of the SAN by a path that is the same on all servers, such as \
        /dev/disk/by-id/… or /dev/mapper/….
        """,
        .slotRepositoryNotShared: """
        Repository {repository} cannot hold the slots. It must be ready, be no thin pool or SMB share, and at least two servers must \
        see it. => Choose another repository[ from `ovm storage ls`].{@storage-ls}
        """,
        .slotsAreNoDisk: "{path} holds the slots of the pool's leases, so no virtual machine may use it. => Choose another disk.",
        .slotsChanged: """
        {path?The servers now renew their leases in {path}|{wanted?The pool has no place for the slots of its leases now|The pool now \
        protects virtual machines without slots}}.
        """,
        .slotsUnusable: """
        No server can use the slots in {path}, so the pool would not restart the machines of a failed server. => Mount or connect that \
        storage. If `journalctl -u ovm-lease-holder` reports foreign data, {device?name another disk[: `ovm pool set --ha-slots \
        DEVICE`]|delete that file. The servers then make a new one}.
        """,
        .spareServerMissing: """
        No other server can take the machine, so it would stay off after a failure.{reason? {reason}} => {preferred?Give the machine a \
        second preferred server that can run it[: `ovm vm set {vm} --preferred SERVER,SERVER`]|Repair or add a second server}.
        """,
        .termsChangeMustWait: """
        The leases cannot be changed now, because server {server} has protected virtual machines and {ordered?is being fenced|does not \
        report to the pool}. => Try again when the server is back or was fenced. [`ovm server show {server}` shows its \
        status.]{@server-show {server}}
        """,
        .wasFenced: "was fenced",
    ]
}
