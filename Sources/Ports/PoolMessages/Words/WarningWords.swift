import PoolModel

/// The words of the warnings in the answers to changes.
enum WarningWords {
    static let all: [Message: String] = [
        .addressNeedsGuest: """
        Virtual machine {vm} has no cloud-init settings, so only DHCP can give the guest its address. => Without DHCP, set \
        {addresses:and} in the guest by hand.
        """,
        .addressNeedsReboot: """
        Virtual machine {vm} runs, and must use {addresses:and} from now on. => Reboot the machine, so that its guest sets that[: `ovm \
        vm reboot {vm}`].{@vm-reboot {vm}}
        """,
        .bootDiskDetached: """
        The detached disk ({device}) may have been the boot disk of {vm}. If so, the guest will not boot. => In that case, attach the \
        disk again[: `ovm vm disk attach {vm} {disk:shell}`].
        """,
        .bootDiskWillBeDetached: """
        The saved change detaches {device}, which may be the boot disk of {vm}. If so, the guest will not boot again. => In that case, \
        discard the saved change[: `ovm vm set {vm} --discard-next-start`].
        """,
        .diskHasFormerData: """
        Disk "{volume}" belonged to {former?virtual machine {former}|another virtual machine}{owner? of {owner}}{group? in group \
        "{group}"}. Everybody who uses {vm} can {saved?read its data after the next start|now read its data}. => If you do not want \
        that, {saved?discard the saved change[: `ovm vm set {vm} --discard-next-start`]|detach the disk[: `ovm vm disk detach {vm} \
        {volume}`]}.
        """,
        .diskPathInRepository: """
        The path {path} overlaps repository "{repository}". Virtual machines can use only the disks and ISO files of that repository, \
        not other files in its folder. => To make a disk from a file, import the file[: `ovm disk import FILE`].{@disk-import}
        """,
        .diskPathStillAllowed: """
        Users can still use {path}, because it is inside the allowed folder {folder}. => To prevent that, disallow that folder too[: \
        `ovm pool set --disallow-disk-path {folder:shell}`].{@pool-set}
        """,
        .diskPathWithoutStorage: """
        No server has storage at {path}. Virtual machines with disks there cannot start. => Compare the path with the storage of a \
        server[: `ovm server show NAME`].
        """,
        .driveNeedsReboot: "Virtual machine {vm} is on. Its guest may see the new CD drive only after a reboot.",
        .fewServersLeft: """
        The pool now has only {count} server{count>1?s}. If a server goes down, the pool will accept no changes. => Add a server[: run \
        `ovm pool token create`, then run `ovm pool join` on the new server].{@pool-token-create}
        """,
        .firstRuleClosesPorts: """
        The first firewall rule of {vm} has closed all other ports. => Allow each port that the guest needs, such as 22 for SSH[: `ovm \
        vm firewall {vm} --allow tcp:22`].
        """,
        .fixedAddressesChanged: "The fixed addresses of {vm} have changed to: {addresses?{addresses}|none}.",
        .guestsReachServers: """
        The guests of users can reach each server that has an address on {bridge}, and all that its switch leads to. A VLAN or a \
        private network keeps them apart.
        """,
        .interfaceHasReservedAddress: """
        The virtual machine "{vm}" has {addresses:and}, which is the address of a name server or of a server.
        """,
        .interfaceOfExcludedGroup: """
        The virtual machine "{vm}" keeps its interface here, although its group may not use the network.
        """,
        .interfacesOlderThanRange: """
        Some interfaces are older than the range, and have no address from it. The filter drops their packets if they use one. => Give \
        each of these interfaces an address.
        """,
        .migrationBreaksRule: "The migration of {vm} to {server} breaks {breach}.",
        .migrationCarriesDisks: "These disks of {vm} go along to repository {repository}: {disks}.",
        .migrationMayPauseLong: """
        Virtual machine {vm} has {memory} of memory, and Xen sets no limit for the pause at the end of a migration. A guest that keeps \
        rewriting all of its memory pauses for about {seconds} s at {rate} per second. => Migrate it when its load is low.
        """,
        .migrationPausesGuest: """
        Virtual machine {vm} is paused for the whole migration. Server {server} does not support live migration of this guest type.
        """,
        .newMachineCannotStart: "{vm} cannot start now. => [`ovm vm explain {vm}` shows why.]{@vm-explain {vm}}",
        .repositoryIsTemporary: "Debian deletes files in {folder} by itself. => Put no disk there that you need.",
        .rollbackMayGoUnnoticed: """
        Xen does not notify a resumed guest of a new generation ID, so Windows may not notice this rollback. => If {vm} is a domain \
        controller, do not resume it. Stop it by force[ (`ovm vm stop {vm} --force`)], and then start it.
        """,
        .rollbackMovesDisk: """
        The rollback puts disk "{volume}" back into repository "{repository}".{unprotected? That repository is not shared, so {vm} loses \
        its protection.} => You can move the disk after the rollback[: `ovm disk move {volume} --to {present?{present}|REPOSITORY}`].
        """,
        .snapshotIsFullCopy: """
        Repository "{repository}" cannot clone, so the snapshot is a full copy of up to {size}.
        """,
        .snapshotLacksFile: "{path} was deleted after the snapshot, or has another owner. So the machine cannot get it.",
        .storageMayBeReplica: """
        If the new address leads to a replica, the disks may have gone back in time. => In that case, give each domain controller a new \
        generation ID before it runs again[: `ovm vm set NAME --new-generation-id`].
        """,
        .suspendsToOwnDisk: """
        Virtual machine {vm} is suspended to the local disk of server {server}, because no shared storage has enough space. Only \
        {server} can resume {vm}.
        """,
    ]
}
