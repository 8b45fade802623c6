// The messages about old copies of a repository.
extension Message {
    package static let acceptOrMountRepository = Message(code: "accept-or-mount-repository")
    /// Alert after 5 s: a server sees an old copy of a repository.
    package static let alertOldCopy = Message(code: "alert-old-copy")
    /// Alert after 5 s: a machine has run on an old copy of a repository, and waits for an operator.
    package static let alertStrayMachines = Message(code: "alert-stray-machines")
    package static let copiesDiffer = Message(code: "copies-differ")
    package static let copyUnproven = Message(code: "copy-unproven")
    package static let lacksWritesOfCopy = Message(code: "lacks-writes-of-copy")
    package static let newerStorageInUse = Message(code: "newer-storage-in-use")
    package static let noCopyToAccept = Message(code: "no-copy-to-accept")
    package static let noStorageToAccept = Message(code: "no-storage-to-accept")
    package static let oldCopyAccepted = Message(code: "old-copy-accepted")
    package static let oldCopyFound = Message(code: "old-copy-found")
    package static let oldCopyGone = Message(code: "old-copy-gone")
    package static let oldCopyRefused = Message(code: "old-copy-refused")
    package static let seesOldCopy = Message(code: "sees-old-copy")
    package static let serverLacksStorageToAccept = Message(code: "server-lacks-storage-to-accept")
    package static let settleStrayMachine = Message(code: "settle-stray-machine")
    package static let strayMachineReleased = Message(code: "stray-machine-released")
    package static let strayRefused = Message(code: "stray-refused")
    package static let strayStillPlaced = Message(code: "stray-still-placed")
    package static let suspendedBeforeAcceptance = Message(code: "suspended-before-acceptance")
    package static let youngCopyAccepted = Message(code: "young-copy-accepted")
}
