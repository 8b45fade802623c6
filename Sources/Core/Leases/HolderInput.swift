package import PoolModel

/// A domain other than Domain-0, as the hypervisor itself lists it. A domain that is being destroyed is listed too.
package struct HeldDomain: Hashable, Sendable {
    package let domain: UInt32
    package let uuid: UniqueIdentifier
    /// False if the domain is paused or dying.
    package let canRun: Bool
    /// Whether the pool has passed a PCI or USB device to the domain. A pause does not stop such a device.
    package let hasPassthrough: Bool

    package init(domain: UInt32, uuid: UniqueIdentifier, canRun: Bool, hasPassthrough: Bool = false) {
        self.domain = domain
        self.uuid = uuid
        self.canRun = canRun
        self.hasPassthrough = hasPassthrough
    }
}

/// The writes to shared storage that Domain-0 may still hold.
package enum UnfinishedWrites: Hashable, Sendable {
    case none
    /// The bar holds all of them back.
    case barrable
    /// Some go over Fibre Channel or RDMA.
    case unbarrable
}

/// A request of the holder to its server. No call waits for storage or for the agent. One call is under way at a time.
package enum HostCall: Hashable, Sendable {
    /// Sets Xen's watchdog timer 1 or 2, and creates it if it does not exist. `seconds` is 2 or more.
    case setTimer(UInt32, seconds: UInt32)
    /// Frees a timer. A timer that does not exist is no failure.
    case stopTimer(UInt32)
    /// Answered with `.domains`.
    case listDomains
    /// Adds one pause. Xen counts the pauses of a domain.
    case pause(domain: UInt32)
    /// Takes one pause back. Fails if the domain has none, or is gone.
    case unpause(domain: UInt32)
    /// Ends the guest like a crash, and cuts its devices off from its memory. It can be repeated. A domain that is gone is no failure.
    case crash(domain: UInt32)
    /// Bars Domain-0 from the storage, or lifts the bar. Both can be repeated.
    case setBar(Bool)
    /// Makes sure that no storage job of the agent begins another write.
    case stopStorageJobs
    /// Answered with `.writes`.
    case findUnfinishedWrites
    /// Resets the server, without writing anything.
    case reboot
}

package enum HostAnswer: Hashable, Sendable {
    case done
    case failed
    case domains([HeldDomain])
    case writes(UnfinishedWrites)
}

/// The findings of a holder around the write of a beat or an appeal.
package struct SlotFindings: Hashable, Sendable {
    /// The counter of the beat or the appeal.
    let counter: UInt64
    /// The number of the file with the slots (its inode). A copy of the file usually has another one.
    package let file: UInt64
    /// The counter of the beat that the slot had before the write. Nil unless this holder wrote that beat, in this boot.
    package let formerCounter: UInt64?
    /// `SlotLayout.mark` of the order block, from a read after the write.
    package let orderMark: UInt64
    /// `Beat.counter(ofOrderBlock:)` of that block.
    let orderCounter: UInt64
    /// The signed order in that block.
    package let order: SlotOrder?

    /// - Parameter former: the content of the slot before `beat` was written.
    package init(of beat: Beat, file: UInt64, former: SlotContent, orderMark: UInt64, orderCounter: UInt64 = 0, order: SlotOrder?) {
        counter = beat.counter
        self.file = file
        self.orderMark = orderMark
        self.order = order
        self.orderCounter = orderCounter
        formerCounter = beat.ownCounter(in: former)
    }
}

package enum BeatResult: Hashable, Sendable {
    /// The write or the read failed.
    case failed
    /// The block is on the storage.
    case written(SlotFindings)
}

package enum HolderInput: Hashable, Sendable {
    /// `LeaseHolder.nextWake` has passed. More ticks do no harm.
    case tick
    case command(HolderCommand)
    /// A new run of the agent has connected.
    case agentConnected
    case hostAnswered(HostAnswer)
    case beatEnded(BeatResult)
    case appealEnded(BeatResult)
    /// Root has run `ovm agent thaw`, and vouches that no other server runs the frozen machines.
    case thawByHand
    /// Both are true until this input comes.
    case hostRead(hasWatchdog: Bool, hasGuestNetwork: Bool)
    /// The process must end (SIGTERM). The holder disarms the watchdog if no protected domain is left.
    case stop
}

/// An event for the holder's log.
package enum HolderNotice: Hashable, Sendable {
    case armed
    case disarmed
    case leaseEnded
    case ordered(SessionNumber)
    case frozen(domains: Int)
    /// The holder has ended a guest with a PCI or USB device.
    case crashed(domain: UInt32)
    case thawed
    case thawedByHand
    /// The order block has changed during the freeze, so the master may have fenced this server.
    case fenceSeen
    /// The slots are new, or a copy or an older state of those that the holder has written to.
    case slotsReplaced
    /// The freeze is not complete, so the holder lets the watchdog reset the server.
    case awaitsReset
    case rebooting
    /// The process ends, and the watchdog stays armed.
    case leftArmed
}

/// A request of the holder to its process. The process performs the effects in their order, and may stall or end between any two.
package enum HolderEffect: Hashable, Sendable {
    /// Keep this for the next holder of this boot.
    case save(HolderMemory)
    /// Perform the call, then give `.hostAnswered`.
    case call(HostCall)
    /// Write the beat, then read the order block, and give `.beatEnded`. This may take for ever, and the holder must go on meanwhile.
    case beat(Beat, place: SlotPlace, slot: Int)
    /// The same with the appeal block, and `.appealEnded`. It must pass the bar if the storage allows that, and not wait behind a beat.
    case appeal(Beat, place: SlotPlace, slot: Int)
    /// Send this to the agent, if one is connected. It may be lost.
    case tell(HolderStatus)
    case notice(HolderNotice)
    case exit
}
