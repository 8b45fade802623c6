import PoolModel

/// The words of the messages about storage that the pool connects.
enum SourceWords {
    static let all: [Message: String] = [
        .alertStorageLockStuck: """
        Server {server} is silent, and has the lock of repository {repository}. No disk there can be created, resized or deleted. => \
        Start the server and its agent. If the server stays off, declare it dead[: `ovm server declare-dead {server}`].
        """,
        .alertStorageNotConnected: "The {backups?backup target|repository} {name} is not connected on {servers}. {cause}",
        .alertStoragePathsLost: """
        Repository {repository} has lost a path on {servers}. => Check the cables, the switches and the ports of the array.[ `ovm \
        storage show {repository}` lists the paths.]{@storage-show {repository}}
        """,
        .caveatFullCopies: "Snapshots and clones are full copies on this storage. They take time and space.",
        .caveatFullReads: "Each backup reads the whole disk on this storage.",
        .caveatNoDisks: "This storage takes ISO files, packages and exports, but no disks.",
        .caveatOneCopy: """
        This pool of Ceph accepts writes with only one copy, so one failed disk can lose data. => Set its `min_size` to 2.
        """,
        .caveatOnePath: "A server has only one path to this LUN. Its guests wait while that path is down.",
        .caveatOtherOwner: """
        The files of root show another owner on this filer, such as nobody. The pool works all the same. => To see the right owners, set \
        `Domain` in /etc/idmapd.conf of each server to the filer's ID domain of NFS 4.
        """,
        .caveatUnknownSpace: "Ceph reports no free space, because it has no manager. => Start a manager of Ceph.",
        .exposedSourceSecret: """
        The password or key for the storage of the {backups?backup target|repository} "{name}". => Replace it at the storage. Then give \
        the new one to the pool[: `ovm {backups?backup target|storage} set {name} --password-file FILE`].
        """,
        .repositoryIsThick: """
        Each disk in repository "{repository}" takes its full size, so the limit stays at 100 %. => Enlarge the LUN to get more space.
        """,
        .repositoryLockHeld: """
        Server {server} is changing the list of disks in repository "{repository}". => Try again in a moment. If the server is off, \
        start it or declare it dead[: `ovm server declare-dead {server}`].
        """,
        .repositoryLockUnconfirmed: """
        The pool has not confirmed the lock of the repository in time. => Check the master and the lease holders[ with `ovm pool \
        status`], then try again.
        """,
        .repositoryTakesNoDisks: """
        Repository "{repository}" is an SMB share, which takes no disks. => Choose another repository[ from `ovm storage \
        ls`].{@storage-ls}
        """,
        .repositoryTakesNoFiles: """
        Repository "{repository}" is block storage, which takes no uploads, downloads or packages. => Choose a repository in a folder[ \
        from `ovm storage ls`].{movable? Move the result afterwards[: `ovm disk move {volume} --to {repository}`].}{@storage-ls}
        """,
        .sourceAddressInvalid: """
        The address of the storage is invalid. => Write nfs://HOST/EXPORT, smb://HOST/SHARE, san:WWN or ceph://MONITORS/POOL. Name each \
        portal or monitor once, with commas between them. NFS can end with ?version=3, 4.1 or 4.2. A path cannot have a comma, a \
        question mark, a backslash or a double quote.
        """,
        .sourceAlreadyUsed: """
        The {backups?backup target|repository} "{name}" already uses this storage. => Choose other storage, or another folder of it.
        """,
        .sourceCannotChange: """
        Repository "{repository}" {connected?has another kind of storage or another path. Only its hosts, user and secret can change|is \
        not connected by the pool}. => Add the other storage as a new repository[ with `ovm storage create`].
        """,
        .sourceCredentialsInvalid: """
        The user or the secret does not fit this storage. => {kind=nfs?Leave both out for NFS.|{kind=ceph?Enter the user of Ceph and its \
        key.|Enter a user and a password of at most {limit} bytes, or neither.{kind=san? CHAP also needs the portals of iSCSI.}}}
        """,
        .sourceDeniesAccess: """
        {address?{address}|The storage} refuses the access{detail? ({detail})}. => Allow all servers at the storage, and check the user \
        and the secret if it needs them.
        """,
        .sourceDoesNotExist: """
        The storage does not offer {address?{address}|the export, share, LUN or pool}{detail? ({detail})}. => Check the name, and that \
        the storage offers it to all servers.
        """,
        .sourceFolderOccupied: """
        The folder for {address?{address}|the storage} has files or another mount{detail? ({detail})}. => Move the files away, or \
        unmount the folder.
        """,
        .sourceFolderOverlaps: """
        {path} overlaps with the folder of the {backups?backup target|repository} "{name}", and the pool would mount storage on one of \
        them. => Choose another name or path.
        """,
        .sourceHostInUse: """
        Virtual machine "{vm}" uses repository "{repository}" through its present host. => Stop the machines with disks there \
        first[: `ovm vm stop {vm}`].
        """,
        .sourceIsSilent: """
        {address?{address}|The storage} does not answer{detail? ({detail})}. => Check the address, the storage and the network to it.
        """,
        .sourceIsUnsuitable: """
        {address?{address}|The storage} lacks something that the pool needs{detail? ({detail})}. => Change the settings of the storage, \
        or choose other storage.
        """,
        .sourceKeyTypeUnknown: """
        The key of Ceph has the type aes256k, which {client} on the server does not know. => On the cluster, add `aes` to \
        `auth_allowed_ciphers`, and make a user whose key has the type `aes`. Use that user and its key.
        """,
        .sourceNeedsClient: """
        The server lacks the client for {address?{address}|the storage}. => Install the package {client} on the server[: `apt install \
        {client}`].
        """,
        .sourceNotConnected: """
        The connection to {address?{address}|the storage} has failed{detail? ({detail})}. => Check the storage.[ `ovm doctor` on the \
        server checks the client.]
        """,
        .sourceWasChanged: """
        The connection of repository "{repository}" was changed.
        """,
    ]
}
