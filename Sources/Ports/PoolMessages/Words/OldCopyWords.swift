import PoolModel

/// The words about old copies of a repository.
enum OldCopyWords {
    static let all: [Message: String] = [
        .acceptOrMountRepository: """
        => Mount the present storage of repository "{repository}" on that server. If that storage is lost, accept the copy\
        [ (`ovm storage accept {repository}`)].
        """,
        .alertOldCopy: """
        {servers>1?Servers {servers:and} see|Server {servers} sees} an old copy of repository "{repository}", so no machine of that \
        repository goes there. {seconds?Its last mark was {seconds:span} old when the pool found it|The age of the copy is unknown}.\
        {count? These machines have run on the copy, and neither migrate nor start: {vms}.} => {count?Stop those machines first. }Mount \
        the present storage there. If that storage is lost, accept the copy[ (`ovm storage accept {repository}`)].
        """,
        .alertStrayMachines: """
        These machines have run on an old copy of repository "{repository}", and neither migrate nor start: {vms}. The present storage \
        may lack their last writes. => To continue without those writes, stop the machines, and accept the present storage\
        [ (`ovm storage accept {repository}`)].
        """,
        .copiesDiffer: """
        The servers see different copies of repository "{repository}". => Name the server that sees the right one\
        [ (`ovm storage accept {repository} --server SERVER`)].
        """,
        .copyUnproven: """
        Server {server} does not find the latest writes of server {witness} in repository "{repository}", so it may see a copy. => Check \
        that both servers have mounted the same storage, and that it is not full.
        """,
        .lacksWritesOfCopy: "may lack the last writes of this machine, which has run on an old copy of repository \"{repository}\"",
        .newerStorageInUse: """
        Virtual machine {vm} runs on newer storage of repository "{repository}", on server {server}. => Mount that storage on all servers. \
        To give up its newer data instead, first stop all machines that run on it.
        """,
        .noCopyToAccept: """
        Virtual machine {vm} runs on the storage of repository "{repository}" that you want to accept. The pool takes that storage for \
        the present one. => If it is a replica, first stop all machines of the repository.
        """,
        .noStorageToAccept: """
        No working server reaches repository "{repository}". => Mount the replica on the servers, and wait until the pool lists them\
        [ (`ovm storage show {repository}`)].
        """,
        .oldCopyAccepted: """
        Repository "{repository}" continues with the copy that server {server} sees. {seconds?The copy is {seconds:span} old|The age of \
        the copy is unknown}.
        """,
        .oldCopyFound: """
        Server {server} sees an old copy of repository "{repository}". {seconds?The copy is {seconds:span} old|The age of the copy is \
        unknown}.
        """,
        .oldCopyGone: "Server {server} sees the present storage of repository \"{repository}\" again.",
        .oldCopyRefused: "Server {server} sees an old copy of repository \"{repository}\". {remedy}",
        .seesOldCopy: "sees an old copy of repository \"{repository}\"",
        .serverLacksStorageToAccept: """
        Server {server} does not reach repository "{repository}" at the moment. => Name a server that does\
        [ (`ovm storage show {repository}`)].
        """,
        .settleStrayMachine: """
        => Stop {vm}, and choose the storage with which repository "{repository}" continues\
        [ (`ovm storage accept {repository} --server SERVER`)].
        """,
        .strayMachineReleased: "Virtual machine {vm} continues without its writes to an old copy of repository \"{repository}\".",
        .strayRefused: "Virtual machine {vm} has run on an old copy of repository \"{repository}\", so its disks may be outdated. {remedy}",
        .strayStillPlaced: """
        Virtual machine {vm} may still run on an old copy of repository "{repository}". => Stop it first[ (`ovm vm stop {vm}`)].
        """,
        .suspendedBeforeAcceptance: """
        Virtual machine {vm} is suspended, and its memory may not fit the accepted disks of repository "{repository}". => Discard its \
        memory first[ (`ovm vm stop {vm} --force`)].
        """,
        .youngCopyAccepted:
            "Repository \"{repository}\" continues with storage that has the last recorded mark, but may lack later writes.",
    ]
}
