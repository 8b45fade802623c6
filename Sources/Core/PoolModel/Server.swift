/// An Oracle VM Server as the pool knows it.
package struct Server: Hashable, Sendable {
    package let id: ServerID
    package var name: ServerName
    package var peerAddress: String
    package var apiAddress: String
    package var roles: ServerRoles
    package var key: SHA256Digest
    /// The data directory with which the server joined.
    package private(set) var storage: UniqueIdentifier
    /// The SMBIOS UUID of the mainboard to which the server is bound. Nil until the server reports one.
    package var hardware: UniqueIdentifier?
    package var facts: ServerFacts?
    /// The current session. It is open unless it was released.
    package var session = SessionNumber.none
    package var isSessionOpen = false
    /// The obstacle that keeps the agent from opening the next session: one sentence of cause, one of remedy.
    package var blockedReason: Message?
    package var boot: UniqueIdentifier?
    package var run: UniqueIdentifier?
    /// Set if an operator declared the server dead, until it opens a session in another boot. A removed server keeps it.
    package var death: DeathDeclaration?
    package var lease = ServerLease()
    package var formatVersion = 1
    package var agentVersion = ""
    package var isReachable = true
    package var isInMaintenance = false
    package var maintenance = ServerMaintenance()
    /// The unmanaged domains that the server reported last, sorted by machine. The list is kept while the server is unreachable.
    package var unmanagedDomains: [UnmanagedDomain] = []
    /// Sorted by repository. An entry ends only when the server finds the recorded mark, so it outlasts a reboot.
    package var oldCopies: [OldCopy] = []
    /// Whether the server was removed. The pool keeps the name and number of a removed server, so that it never reuses the number and can
    /// inform the server.
    package var isRemoved = false
    /// The pool time at which the server joined.
    package var joinedAt = PoolTime.zero
    /// The index of the last change.
    package var changedAt = LogIndex.zero

    package init(id: ServerID, _ server: NewServer) {
        self.id = id
        name = server.name
        peerAddress = server.peerAddress
        apiAddress = server.apiAddress
        roles = server.roles
        key = server.key
        storage = server.storage
        hardware = server.hardware
    }
}

extension Server {
    /// The identifier of no data directory.
    private static let noStorage = UniqueIdentifier(high: 0, low: 0)

    /// Whether the server only votes. It has no role, so it gets no virtual machines and no storage jobs, and needs no Xen.
    package var isWitness: Bool { roles.isEmpty }

    /// Whether the pool was started again without this server (`ovm pool recover`). Its data directory counts no more, so the server must
    /// join again.
    package var mustJoinAgain: Bool { storage == Self.noStorage }
    /// Whether the server was left out, and nobody has declared it dead. The former pool may have given it any machine (hazard B21).
    package var mayRunFormerPool: Bool { mustJoinAgain && !isRemoved && boot != nil && death == nil }

    package mutating func leaveOut() { storage = Self.noStorage }

    /// Whether an agent on this hardware may be this server. Otherwise a copied disk would produce a second server with the same identity.
    ///
    /// - Parameter found: the SMBIOS UUID of the machine on which the agent runs. Nil if the firmware reports none.
    package func mayRun(on found: UniqueIdentifier?) -> Bool { hardware == nil || hardware == found }

    /// Returns the reason for refusing an agent on hardware to which this server is not bound: cause and remedy.
    package func refusal(ofHardware found: UniqueIdentifier?) -> Message {
        .hardwareChanged(server: name, found: found, hardware: hardware)
    }

    /// The reason for refusing an agent in a boot that was declared dead: cause and remedy.
    package var refusalOfDeadBoot: Message {
        .declaredDeadWhileRunning(server: name)
    }
}
