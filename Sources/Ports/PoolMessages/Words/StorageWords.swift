import PoolModel

/// The words of the messages about repositories, volumes and templates.
enum StorageWords {
    static let all: [Message: String] = [
        .adoptedPathInvalid: """
        A file cannot be adopted from repository "{repository}", because its path is invalid. => Rename the file: use a short name without \
        control characters or a leading dot. Then try again.
        """,
        .adoptionNeedsAdministrator: "Only an administrator may adopt files that are already in a repository. => Ask an administrator.",
        .approveTemplateInstead: """
        {kind:noun:capital} "{volume}" is part of template "{template}", so you cannot {approved?approve|withdraw the approval of} this \
        disk separately. => {approved?Approve the template|Withdraw the template's approval} instead[: `ovm template approve \
        {template}{approved?| --withdraw}`].{@template-approve {template}}
        """,
        .askManagerToDetach: "=> Ask someone with the role `manager` to {kind=iso?eject the ISO file|detach the disk} first.",
        .binBeingEmptied: "The bin of repository \"{repository}\" is being emptied. Its deleted disks cannot be restored any more.",
        .binIsEmpty: "The bin is empty.",
        .binOfRepository: "the bin of repository \"{repository}\"",
        .cancelledPartway: "The task was cancelled partway through.",
        .copyKindInvalid: """
        You cannot make {wanted:article} by copying {kind:noun} "{volume}". => Choose {wanted=iso?an ISO file[ (`ovm iso ls`)]{@iso-ls}|a \
        disk[ (`ovm disk ls`)]{@disk-ls}} as the source.
        """,
        .copySizeInvalid: """
        {kind:noun:capital} "{volume}" has a size of {size}, so its copy cannot have a size of {wanted}. => Choose {size}{resizable? or \
        more|, because an ISO file cannot be resized}.
        """,
        .deleteTemplateInstead: "=> Delete the whole template instead[: `ovm template delete {template}`].{@template-rm {template}}",
        .deletedDiskNameTooLong:
            "The name of the deleted disk is too long. => [`ovm disk ls --deleted` lists the deleted disks.]{@disk-ls}",
        .deletionComplete: "The deletion is complete.",
        .deletionNotCancellable: """
        Task {task} is a deletion and cannot be cancelled. => Wait until the task has ended[: `ovm task watch {task}`].{@task-watch \
        {task}}
        """,
        .descriptionTooLong: "The description is longer than {limit} bytes. => Make it shorter.",
        .detachDiskFirst: "=> Detach the disk[: `ovm vm disk detach {vm} {disk?{disk}|DEVICE}`].{@vm-disk-detach {vm}}",
        .diskBeingRestored: "Task {task} is restoring this disk. => Wait for it[: `ovm task watch {task}`].{@task-watch {task}}",
        .diskHasTooManyDevices: "A disk of {vm} consists of too many devices. => Use a simpler device.",
        .diskLeadsToPoolFile: """
        The disk {path} leads to a file of the pool that is read-only, incomplete or being copied. => Use the file's own path[: `ovm disk \
        ls --all -o wide`] lists the paths.{@disk-ls}
        """,
        .diskQuotaExceeded: """
        Group "{group}" has a disk quota of {limit}, and already uses {used}{saved? (with {saved} of saved memory{binned? and {binned} of \
        deleted disks, which count for a day})|{binned? (with {binned} of deleted disks, which count for a day)}}. This request needs \
        {added} more. => Delete disks or ISO files of the group, or ask an administrator for a larger quota[: `ovm group set {group} \
        --disk {mebibytes}M`].{@group-set {group}}
        """,
        .diskUsedTwice: """
        Virtual machine {vm} would have the disk {path} twice{alias?, also as {alias}}, so its guest could damage the data. => Give the \
        machine this disk only once.[ `ovm vm disk detach` removes a disk that the machine has already.]
        """,
        .diskUsedUnderOtherPath: """
        {user?Virtual machine {user}|Another virtual machine} uses the disk {path}, or a disk that the pool cannot tell from it. => \
        {user?Stop that machine first[: `ovm vm stop {user}`].{@vm-stop {user}}|Ask an administrator.}
        """,
        .diskWasResized: "The disk was resized.",
        .disksChangedMeanwhile: "The disks or the server of {vm} have changed meanwhile. => Try again.",
        .downloadNeedsManager: """
        You need the role `manager` to import a file from a URL. => Without that role, you can download the file to your computer and then \
        upload it.
        """,
        .earlierStepFailed: """
        Task {task} failed or was cancelled. => [`ovm task show {task}`|That task] has the details.{@task-show {task}}
        """,
        .ejectMediumFirst: "=> Eject the CD[: `ovm vm cd eject {vm}`].{@vm-cd-eject {vm}}",
        .fileKept: "The file was kept, because the pool did not make it. => [`ovm storage check` lists such files.]{@storage-check}",
        .hostNameInvalid: """
        The guest's host name is invalid. => Use 1 to 63 letters, digits and inner hyphens, or a full name such as web.example.org with \
        at most 64 characters.
        """,
        .imageTooLarge: "The image describes a disk that exceeds the limit of {limit} TiB. => Use an image of a smaller disk.",
        .kindDoesNotFitOrigin: """
        The request has `kind` set to `{kind}`, so "{volume}" cannot be {origin:origin}. => Only {kinds:article:or} can be \
        {origin:origin}. Set `kind` to {kinds:code:or}.
        """,
        .nameIsTaken: "The name \"{name}\" is taken in this pool. => Choose another name.",
        .namedRepository: "repository \"{repository}\"",
        .namedVolume: "{kind:noun} \"{volume}\"",
        .neededRepositoryRemoved: "It needed repository \"{repository}\", which somebody has removed from the pool.",
        .newDisksReady: "All new disks are ready.",
        .newVolumeIsReadOnly:
            "The {kind:noun} \"{volume}\" is read-only, but the configuration asks for write access. => Set the access mode to `ro`.",
        .newVolumeNotInConfiguration: """
        The vm.cfg does not contain {path}, the path of the new {kind:noun} "{volume}". => Add this path to the `disk` list in the vm.cfg.
        """,
        .noSuchRepository: """
        There is no repository {repository?"{repository}"|for this request}. => [`ovm storage ls` lists the repositories.]{@storage-ls}
        """,
        .noSuchTemplate:
            "There is no {template?template \"{template}\"|such template}. => [`ovm template ls` lists the templates.]{@template-ls}",
        .noSuchVolume: """
        There is {volume?no disk or ISO file "{volume}"|no such disk or ISO file}. => [`ovm disk ls` and `ovm iso ls` list the disks and \
        ISO files.]{@disk-ls}
        """,
        .noUtilityServer: """
        The task needs a server with the role `utility`, but none is available. => [`ovm server ls` shows each server's \
        status.]{@server-ls}
        """,
        .onlyDisksResize: "{kind:noun:capital} \"{volume}\" cannot be resized. => Only disks of virtual machines can be resized.",
        .deletionWaitsForBin: """
        The deletion waits for task {task}, which empties the bin.
        """,
        .copyLostServer: """
        The copy was given up, because the server of the running original was lost. => Delete the unfinished copy, and try again.
        """,
        .originalInUse: """
        {vm?Virtual machine {vm}|Another user's virtual machine} is using {kind:noun} "{volume}", so the disk cannot be copied to \
        another repository now. => \
        {vm?Stop the virtual machine first[: `ovm vm stop {vm}`].{@vm-stop {vm}}|Ask someone with the role `manager` to stop that virtual \
        machine.}
        """,
        .originalMigrates:
            "The disks cannot be copied while their machine migrates. => Wait for that[: `ovm task watch {task}`].{@task-watch {task}}",
        .outdatedStorageReport:
            "Server {server} sent an outdated report about task {task}. => The pool ignored the report. No action is needed.",
        .packageCannotBeCopied: """
        {kind:noun:capital} "{volume}" is not a disk yet, so it cannot be copied. => To make a disk from it, use [`ovm disk \
        import`|“Upload”].{@disk-import}
        """,
        .packageHasTooManyImages: "The OVA file contains more than {limit} disk images. => Upload the disk images one by one.",
        .packageLacksImage: """
        {kind:noun:capital} "{volume}" does not contain {images?the requested disk image|any disk image}. => {images?Choose one of these: \
        {images}.|Upload a disk image or an OVA file.}
        """,
        .packageNameTooLong: """
        The OVA file contains a file name or machine name that is longer than {limit} bytes. => Unpack the file, and upload its disk \
        images one by one, with short names.
        """,
        .repeatForEachMachine: "{remedy} Repeat this for each machine.",
        .repositoryBeingAdded: """
        Repository "{repository}" (the {kind=thin-pool?thin pool|{kind=san?LUN|{kind=ceph?Ceph pool|folder}}} {location}) is being added \
        to the pool.
        """,
        .repositoryBeingPrepared:
            "Repository \"{repository}\" is being prepared. => Wait until it is ready[: `ovm task watch {task}`].{@task-watch {task}}",
        .repositoryCopyLimitChanged: """
        The copies in repository "{repository}" now have {limit?a limit of {limit} MiB/s on each server|no limit}.
        """,
        .repositoryCopyLimitOutOfRange: "The limit of {limit} MiB/s is not possible. => Choose 1 to 1000000, or 0 for no limit.",
        .repositoryExists: """
        There is already a repository named "{repository}". => Choose another name, or look at that repository[: `ovm storage show \
        {repository}`].{@storage-show {repository}}
        """,
        .repositoryHasSpaceAgain: "Repository \"{repository}\" has enough space again. It is {percent} % full ({free} free).",
        .repositoryIdentityTaken:
            "The new repository's UUID {identity} is already in use. => Run the same command again to get a new UUID.",
        .repositoryInSystemFolder:
            "The folder {location} is in an area reserved for the operating system. => Choose a folder elsewhere, such as /OVS/main.",
        .repositoryIsFilling: """
        Repository "{repository}" is {percent} % full ({free} free). => Delete unused disks, ISO files or templates, or add storage.
        """,
        .repositoryIsReady: "Repository \"{repository}\" is ready.",
        .repositoryLimitReached: "The pool has reached its limit of {limit} repositories. => Remove some first.",
        .repositoryLocationTaken: """
        Repository "{repository}" is already at {location}. => If a server does not see it, mount the storage there[: `ovm storage show \
        {repository}` lists the servers that see it].{local? If you mean the own storage of another server, [add `--server \
        SERVER`|choose that server].}{@storage-show {repository}}
        """,
        .repositoryNotAdded: "Repository \"{repository}\" was not added. {cause}",
        .repositoryOvercommitChanged: "The disks in repository \"{repository}\" may now have {percent} % of its capacity together.",
        .repositoryOvercommitOutOfRange: "The limit of {percent} % is not possible. => Choose 100 to 10000.",
        .repositoryOvercommitted: """
        The disks in repository "{repository}" may have {allocationLimit} together ({limitPercent} % of its capacity), but they have \
        {allocated}, and this request adds {size}. => Choose a smaller size, delete disks, {raisable?or let a manager raise the limit[: \
        `ovm storage set {repository} --overcommit {percent}`]{@storage-set {repository}}|or choose a larger repository[ from `ovm \
        storage ls`]}.
        """,
        .repositoryPathInvalid: "The path of the repository is invalid. => Enter a short, absolute path without \"..\", such as /OVS/main.",
        .repositoryPrepared: "The repository is ready.",
        .repositoryRemovedDuringSetup: "Somebody removed the repository while it was still being set up.",
        .repositoryRenamed: "Repository \"{former}\" was renamed to \"{repository}\".",
        .repositoryTooFull: """
        This request needs {needed}, but repository "{repository}" has only {available} available{held? ({free} free, minus {held} \
        reserved for unfinished tasks)}. => {binned?Deleted disks still take {binned}[: `ovm storage empty-bin {repository}` frees that \
        space].{@storage-empty-bin {repository}}|Delete disks or ISO files in that repository.[ `ovm storage ls` shows the free space of \
        all repositories.]}
        """,
        .repositoryUsedByMachine: """
        Repository "{repository}" cannot be removed, because virtual machine {vm} uses a disk in this repository. => Detach that disk, or \
        delete {vm}.
        """,
        .repositoryUsedByTask: """
        Repository "{repository}" cannot be removed, because task {task} is using it. => Wait until the task has ended[: `ovm task watch \
        {task}`].{@task-watch {task}}
        """,
        .repositoryUsedByTemplate: """
        Repository "{repository}" cannot be removed, because template "{template}" has disks in it and in another repository. => If you \
        no longer need its files, delete the template[: `ovm template delete {template}`].{@template-rm {template}}
        """,
        .repositoryWasRemoved: "Repository \"{repository}\" was removed from the pool. Its files were kept.",
        .serverCannotManageStorage: """
        The server that received this task cannot manage storage. => Add a server that has the role `utility`.[ To begin, create a join \
        token: `ovm pool token create --role utility`.]{@pool-token-create}
        """,
        .serverHasStorageTask: "Server {server} cannot be removed, because it has not finished storage task {task}. => {remedy}",
        .serverLacksUtilityRole: """
        Server {server} lacks the role `utility`, so it cannot add a repository. => Choose a server with that role[ from `ovm server \
        ls`].{@server-ls}
        """,
        .serverRemovedBeforePreparing: "Server {server} was removed from the pool before it could prepare the repository.",
        .serverWorksOn: "Server {server} is {work:storageWork} {object}.",
        .someDisk: "a disk",
        .storageAlreadyInPool: """
        This storage is already in the pool as repository "{repository}". => [`ovm storage show {repository}` shows the \
        details.]{@storage-show {repository}}
        """,
        .storageServerInMaintenance: """
        The task is waiting for server {server}, which can access the storage but is in maintenance. => An account with the role \
        `manager` can end the maintenance[: `ovm server maintenance off {server}`].{@server-maintenance-off {server}}
        """,
        .storageTaskCancelled: "Task {task} was cancelled.",
        .storageTaskInterrupted: "Server {server} became unreachable while working on {object}, so the result is unknown. {remedy}",
        .storageTaskLimitReached:
            "The pool has reached its limit of {limit} storage tasks. => Wait until some have ended[: `ovm task ls`].{@task-ls}",
        .taskBeingCancelled: "The task is being cancelled.",
        .templateApprovalWithdrawn: """
        Template "{template}" is no longer approved for shared use. Now only the template's owner, members of the template's group, and \
        accounts with the role `manager` can use it.
        """,
        .templateApproved: "Template \"{template}\" is now approved, so every account may use it.",
        .templateChangedMeanwhile: "Somebody else has changed template \"{template}\" meanwhile. => Repeat your change.",
        .templateDiskAlone:
            "A template's disk cannot be created alone. => Create the whole template[: `ovm template create`].{@template-create}",
        .templateExists: """
        There is already a template named "{template}". => Choose another name, or look at that template[: `ovm template show \
        {template}`].{@template-show {template}}
        """,
        .templateLimitReached: "The pool has reached its limit of {limit} templates. => Delete some first.",
        .templateNeedsDisk: "A template needs at least one disk. => Choose a machine that has a disk.",
        .templateNeedsTemplateDisks: "A template can contain only template disks. => Set the `kind` of each volume to `template-disk`.",
        .templateOfImportStays: """
        The import of template "{template}" did not complete, and the pool could not delete the template. {cause}
        """,
        .templateLeftWithRepository: "Template \"{template}\" has left the pool with repository \"{repository}\". Its files were kept.",
        .templateWasChanged: "Template \"{template}\" was changed.",
        .templateWasCreated: "Template \"{template}\" was created.",
        .templateWasDeleted: "Template \"{template}\" was deleted. The deletion of its disks continues in the background.",
        .thinPoolNameInvalid:
            "The name of the thin pool is invalid. => Enter the LVM volume group and the thin pool, as in vg0/thin. `lvs` lists both.",
        .tooManyNameServers: "You entered {count} name servers. => Enter at most {limit}.",
        .tooManyVolumesInRequest:
            "One request can create at most {limit} disks and ISO files. => This request would create more. Create fewer at a time.",
        .urlHasPassword:
            "The URL contains a password, which would be stored in the pool's log. => Download the file yourself, then upload it.",
        .urlInvalid: "The URL is invalid. => Enter an http:// or https:// URL of at most {limit} ASCII characters, without spaces.",
        .usedByMachine: "virtual machine {vm} uses it",
        .usedByMachines: "{count} virtual machines use it ({vms}{count>4?, ...})",
        .usedByOtherUser: "another user's virtual machine uses it",
        .usedByTemplate: "template \"{template}\" uses it",
        .utilityServersInMaintenance: """
        The task needs a server with the role `utility`, but all such servers are in maintenance or stopped. => An account with the role \
        `manager` can end the maintenance[: `ovm server maintenance off {server}`].{@server-maintenance-off {server}}
        """,
        .volumeApprovalWithdrawn: """
        {kind:noun:capital} "{volume}" is no longer approved for shared use. Now only the file's owner, members of the file's group, and \
        accounts with the role `manager` can use it.
        """,
        .volumeApproved: "{kind:noun:capital} \"{volume}\" is now approved, so every account may use it.",
        .volumeAssigned: "{kind:noun:capital} \"{volume}\" now belongs to group \"{group}\".",
        .volumeBecameUnusable:
            "{kind:noun:capital} \"{volume}\" is unusable{unfinished?, because its {deletion?deletion|creation} did not finish}. {cause}",
        .volumeBeingCopied: """
        Task {task} is copying {kind:noun} "{volume}". => Wait for the task[ (`ovm task watch {task}`)], then try again.{@task-watch \
        {task}}
        """,
        .volumeBeingCreated:
            "{kind:noun:capital} \"{volume}\" {kind=package?is being copied into the pool|is being created{size? ({size})}}.",
        .volumeBeingDeleted: """
        {kind:noun:capital} "{volume}" is being deleted.{kind=package? Disks and templates that were imported from this file are kept.}
        """,
        .volumeBeingResized: "{kind:noun:capital} \"{volume}\" is being resized to {size}.",
        .volumeBusy: """
        Task {task} is working on {kind:noun} "{volume}". => Wait until the task ends[: `ovm task watch {task}`].{@task-watch {task}}
        """,
        .volumeBusyOrCancel: """
        Task {task} is working on {kind:noun} "{volume}". => Wait until the task ends, or cancel it[: `ovm task cancel \
        {task}`].{@task-cancel {task}}
        """,
        .volumeCannotBeDeleted: "{kind:noun:capital} \"{volume}\" cannot be deleted, because {cause}. => {remedy}",
        .volumeCannotChangeGroup: "{kind:noun:capital} \"{volume}\" cannot go to another group, because {cause}. => {remedy}",
        .volumeDeletedFileKept: "{kind:noun:capital} \"{volume}\" was deleted. {note}",
        .volumeExists: """
        There is already {kind:article} named "{volume}". => Choose another name, or look at that {kind:noun}[: `ovm {kind:command} show \
        {volume}`].{@{kind:command}-show {volume}}
        """,
        .volumeGrew: "{kind:noun:capital} \"{volume}\" grew from {former} to {size}.",
        .volumeIsComplete: "{kind:noun:capital} \"{volume}\" is ready{kind=package? to be imported}. Its size is {size}.",
        .volumeIsReady: "{kind:noun:capital} \"{volume}\" is ready.",
        .volumeIsUnusable: """
        {kind:noun:capital} "{volume}" is unusable after an error. => [`ovm {kind:command} show {volume}` shows the error.] Delete the \
        {kind:noun}[: `ovm {kind:command} delete {volume}`].{@{kind:command}-show {volume}}
        """,
        .volumeKeptForMachine: "The file is gone, but a virtual machine still has its path. => Detach the disk, then delete it.",
        .volumeKindNotForMachine:
            "Only disks and ISO files can be created together with a virtual machine. => Remove \"{volume}\" from the request.",
        .volumeLimitReached: "The pool has reached its limit of {limit} disks and ISO files. => Delete some first.",
        .volumeNameUsedTwice: "The request uses the name \"{volume}\" twice. => Choose a different name for each disk.",
        .volumeNotApprovable: """
        {kind:noun:capital} "{volume}" cannot be approved for shared use, because it is writable. => Instead, create a template from a \
        virtual machine that uses this disk, and approve the template.
        """,
        .volumeNotCreated: "{kind:noun:capital} \"{volume}\" was not created. {cause}",
        .volumeNotDeleted: "{kind:noun:capital} \"{volume}\" was not deleted. {cause}",
        .volumeOnlyGrows: """
        {kind:noun:capital} "{volume}" can only grow. => Choose more than its current size, {size}. If you need a smaller disk, create \
        one[ (`ovm disk create`)] and copy the data to it.{@disk-create}
        """,
        .volumePathTaken:
            "The name cannot be used, because another disk or ISO file is already stored as {path}. => Choose a different name.",
        .volumePathUsedByMachine:
            "The name that you chose would create the file {path}, but a virtual machine already uses that path. => Choose another name.",
        .volumeRenamed: "{kind:noun:capital} \"{volume}\" was renamed to \"{name}\".",
        .volumeSizeOutOfRange:
            "The requested size of volume \"{volume}\" is too {size?large|small}. => The size must be from 1 MiB to {limit} TiB.",
        .volumeWasDeleted:
            "{kind:noun:capital} \"{volume}\" was deleted.{kind=package? Disks and templates that were imported from this file are kept.}",
        .waitForTask: "=> Wait until the task has ended[: `ovm task watch {task}`].{@task-watch {task}}",
        .waitingForRepositoryAccess: """
        The task is waiting for a server that has the role `utility` and can access {repositories>1?the repositories|repository} \
        {repositories:quoted:and}. => [`ovm storage show {repository}` lists the servers that have access.]{@storage-show {repository}}
        """,
        .waitingForServer: "The task is waiting for server {server}.",
    ]
}
