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
        repository goes there. {seconds?The copy was {seconds:span} old when the pool found it|The age of the copy is unknown}.\
        {count? These machines have run on the copy, and neither migrate nor start: {vms}.} => Mount the present storage there. If that \
        storage is lost, accept the copy[ (`ovm storage accept {repository}`)].
        """,
        .alertStrayMachines: """
        These machines have run on an old copy of repository "{repository}", and do not start: {vms}. The present storage lacks their \
        last writes. => To start them without those writes, accept the present storage[ (`ovm storage accept {repository}`)].
        """,
        .copiesDiffer: """
        The servers see different copies of repository "{repository}". => Name the server that sees the right one\
        [ (`ovm storage accept {repository} --server SERVER`)].
        """,
        .copyUnproven: """
        Server {server} does not find the latest writes of server {witness} in repository "{repository}", so it may see a copy. => Check \
        that both servers have mounted the same storage.
        """,
        .lacksWritesOfCopy: "may lack the last writes of this machine, which has run on an old copy of repository \"{repository}\"",
        .newerStorageInUse: """
        Virtual machine {vm} runs on newer storage of repository "{repository}", on server {server}. => Mount that storage on all servers. \
        To give up its newer data instead, first stop all machines that run on it.
        """,
        .noCopyToAccept: """
        No working server sees an old copy of repository "{repository}", and no stopped machine has run on one. => Mount the replica on \
        the servers first, and wait until the pool lists it[ (`ovm storage show {repository}`)].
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
    ]
}
