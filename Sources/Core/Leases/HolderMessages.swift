package import PoolModel

/// The part of the pool's state that a holder needs. The holder ignores one with a lower `asOf` than it has, in the same generation.
package struct HolderConfiguration: Hashable, Sendable {
    package var owner: SlotOwner
    /// The applied index of the state from which this was made.
    package var asOf: LogIndex
    /// The server's session in that state.
    package var session: SessionNumber
    /// Nil if the pool has no leases. The holder then thaws.
    package var terms: LeaseTerms?
    /// `ServerLease.slot`. Nil if the server has none, or does not see the right storage at the slots' place.
    package var slot: Int?
    /// Whether a protected machine or the lock of a repository is here. The holder arms the watchdog then.
    package var needsLease: Bool
    /// The UUIDs of the domains that run on in a freeze: unprotected machines and unmanaged domains.
    package var unprotected: [UniqueIdentifier]
    /// Whether the agent writes to shared storage itself. A freeze then stops these jobs.
    package var hasStorageJobs: Bool
    /// The session that FENCED has closed in this boot, if there is one.
    package var fenced: SessionNumber?
    /// An index that the log on the server's disk has reached. The beats carry it.
    package var logIndex: LogIndex

    package init(
        owner: SlotOwner, asOf: LogIndex, session: SessionNumber, terms: LeaseTerms?, slot: Int?, needsLease: Bool,
        unprotected: [UniqueIdentifier] = [], hasStorageJobs: Bool = false, fenced: SessionNumber? = nil, logIndex: LogIndex = .zero
    ) {
        self.owner = owner
        self.asOf = asOf
        self.session = session
        self.terms = terms
        self.slot = slot
        self.needsLease = needsLease
        self.unprotected = unprotected
        self.hasStorageJobs = hasStorageJobs
        self.fenced = fenced
        self.logIndex = logIndex
    }
}

/// A message from the agent to the holder. The holder answers each one with a status. A command may be lost or repeated.
package struct HolderCommand: Hashable, Sendable {
    package enum Kind: Hashable, Sendable {
        case configure(HolderConfiguration)
        /// The master has answered a request. `stamp` is from a status that the agent had before it sent the request.
        case answer(session: SessionNumber, terms: UInt64, stamp: LeaseTime)
        /// Asks only for a status.
        case check
        /// Freeze, and never thaw in this session. It has the effect of an order.
        case end(SessionNumber)
        /// This run of the agent has committed RELEASED, and the pool has taken the confirmation of its machines back. The holder
        /// renews the lease itself, until it learns of the next session.
        case released(SessionNumber)
        /// Beats may renew the lease again, unless the slots were replaced after the status with this stamp (fencing: appeal).
        case trustSlots(stamp: LeaseTime)
    }

    package let number: UInt64
    package let kind: Kind

    package init(number: UInt64, _ kind: Kind) {
        self.number = number
        self.kind = kind
    }
}

/// A message from the holder to the agent. It comes each second, after each command, and after each change.
package struct HolderStatus: Hashable, Sendable {
    /// The number of the last command on this connection, or 0.
    package var command: UInt64 = 0
    /// The time of this status.
    package var stamp: LeaseTime
    /// True once a second. A request to the master that is sent now gets the longest lease.
    package var isRequestDue = false
    package var session = SessionNumber.none
    package var terms: LeaseTerms?
    /// `asOf` of the newest configuration that is in force. The lease and the watchdog follow its terms.
    package var asOf = LogIndex.zero
    package var isLeaseValid = false
    /// Whether a protected domain that existed before this status may be unpaused: the lease is valid, and both timers guard it.
    package var mayRun = false
    /// True from the end of the lease until the holder has taken its last pause back.
    package var isFrozen = false
    /// Counts the freezes of this boot.
    package var freezeCount: UInt64 = 0
    /// The holder has ended `session`, and the master may commit FENCED at once.
    package var isEnded = false
    /// After FENCED: no write of the frozen domains is left, so the agent may destroy them. Otherwise the holder reboots the server.
    package var mayDestroy = false
    package var isReleased = false
    package var hasWatchdog = true
    package var isArmed = false
    /// Whether a beat has succeeded within the last three intervals.
    package var seesSlots = false
    package var hasGuestNetwork = true
    /// The counter of the last beat that has reached the storage under these terms, or 0.
    package var lastBeat: UInt64 = 0
    /// Whether the holder knows of FENCED, of an order, or of the master's intent to fence. It then refuses a thaw by hand.
    package var hasSeenFence = false
    /// Whether the slots are a new file or a copy. No beat renews the lease until the command `trustSlots`.
    package var hasNewSlots = false
    /// Whether the new slots are the file that the holder has trusted, and lack at most its last beats. Release 0.1.0 does not report that.
    package var hasSameSlotFile: Bool = false

    package init(stamp: LeaseTime) { self.stamp = stamp }
}

// MARK: Bytes on the socket

extension HolderCommand {
    package var bytes: [UInt8] {
        var writer = WordWriter()
        writer.add(number)
        switch kind {
        case .configure(let configuration):
            writer.add(0)
            writer.add(configuration)
        case .answer(let session, let terms, let stamp):
            writer.add(1)
            writer.add(session)
            writer.add(terms)
            writer.add(stamp)
        case .check: writer.add(2)
        case .end(let session):
            writer.add(3)
            writer.add(session)
        case .released(let session):
            writer.add(4)
            writer.add(session)
        case .trustSlots(let stamp):
            writer.add(5)
            writer.add(stamp)
        }
        return writer.bytes
    }

    /// Nil for bytes that are no command.
    package init?(bytes: [UInt8]) {
        var reader = WordReader(bytes[...])
        number = reader.word()
        switch reader.number(upTo: 5) {
        case 0: kind = .configure(reader.configuration())
        case 1: kind = .answer(session: reader.session(), terms: reader.word(), stamp: reader.time())
        case 2: kind = .check
        case 3: kind = .end(reader.session())
        case 4: kind = .released(reader.session())
        default: kind = .trustSlots(stamp: reader.time())
        }
        guard reader.isSound else { return nil }
    }
}

extension HolderStatus {
    private static var flags: [WritableKeyPath<HolderStatus, Bool>] {
        [
            \.isRequestDue, \.isLeaseValid, \.mayRun, \.isFrozen, \.isEnded, \.mayDestroy, \.isReleased, \.hasWatchdog, \.isArmed,
            \.seesSlots, \.hasGuestNetwork,
        ]
    }

    package var bytes: [UInt8] {
        var writer = WordWriter()
        writer.add(stamp)
        writer.add(command)
        writer.add(session)
        writer.add(optional: terms) { $0.add($1) }
        writer.add(asOf)
        writer.add(freezeCount)
        for flag in Self.flags { writer.add(self[keyPath: flag]) }
        writer.add(lastBeat)
        writer.add(hasSeenFence)
        writer.add(hasNewSlots)
        writer.add(hasSameSlotFile)
        return writer.bytes
    }

    /// Nil for bytes that are no status.
    package init?(bytes: [UInt8]) {
        var reader = WordReader(bytes[...])
        self.init(stamp: reader.time())
        command = reader.word()
        session = reader.session()
        terms = reader.optional { $0.terms() }
        asOf = reader.index()
        freezeCount = reader.word()
        for flag in Self.flags { self[keyPath: flag] = reader.flag() }
        lastBeat = reader.word()
        hasSeenFence = reader.flag()
        hasNewSlots = reader.flag()
        hasSameSlotFile = reader.isAtEnd ? false : reader.flag()
        guard reader.isSound else { return nil }
    }
}

extension WordWriter {
    mutating func add(_ configuration: HolderConfiguration) {
        add(configuration.owner)
        add(configuration.asOf)
        add(configuration.session)
        add(optional: configuration.terms) { $0.add($1) }
        add(optional: configuration.slot) { $0.add($1) }
        add(configuration.needsLease)
        add(configuration.unprotected.count)
        for uuid in configuration.unprotected { add(uuid) }
        add(configuration.hasStorageJobs)
        add(optional: configuration.fenced) { $0.add($1) }
        add(configuration.logIndex)
    }
}

extension WordReader {
    mutating func configuration() -> HolderConfiguration {
        HolderConfiguration(
            owner: owner(), asOf: index(), session: session(), terms: optional { $0.terms() },
            slot: optional { $0.number(upTo: PoolLimits.servers - 1) }, needsLease: flag(), unprotected: list { $0.identifier() },
            hasStorageJobs: flag(), fenced: optional { $0.session() }, logIndex: index())
    }
}
