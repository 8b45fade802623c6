/// The number of an Oracle VM Server in its pool. The state machine assigns it at join. Numbers start at 1 and are never reused.
///
/// Raft uses the same number. A server that lost its disk joins again under a new number. So it can never acknowledge or vote for a server
/// whose log it has lost.
@usableFromInline
package struct ServerID: Numbered {
    @usableFromInline package let number: UInt64

    /// - Precondition: `number` is one or more.
    package init(_ number: UInt64) {
        precondition(number > 0, "a server identifier was 0")
        self.number = number
    }
}

/// A Raft term (Raft §5.1). It is 0 before the first election.
@usableFromInline
package struct Term: Numbered {
    @usableFromInline package let number: UInt64

    package init(_ number: UInt64) { self.number = number }

    package static let zero = Term(0)
    package var next: Term { Term(number + 1) }
}

/// A position in the pool's log (Raft §5.3). The first entry has index 1. Index 0 is the position before it.
@usableFromInline
package struct LogIndex: Numbered {
    @usableFromInline package let number: UInt64

    package init(_ number: UInt64) { self.number = number }

    package static let zero = LogIndex(0)
    package var next: LogIndex { LogIndex(number + 1) }
    /// The index before this one. For 0 it is 0.
    package var previous: LogIndex { LogIndex(number == 0 ? 0 : number - 1) }
    package func advanced(by count: Int) -> LogIndex { LogIndex(number + UInt64(count)) }
}

/// The number of one run of a server's agent (fencing: sessions). The log counts the runs of each server. The number is 0 before the first
/// HELLO.
@usableFromInline
package struct SessionNumber: Numbered {
    @usableFromInline package let number: UInt64

    package init(_ number: UInt64) { self.number = number }

    package static let none = SessionNumber(0)
    package var next: SessionNumber { SessionNumber(number + 1) }
}

/// The number of a virtual machine in its pool. The state machine assigns it. Numbers start at 1 and are never reused.
@usableFromInline
package struct VirtualMachineID: Numbered {
    @usableFromInline package let number: UInt64

    package init(_ number: UInt64) { self.number = number }
}

/// The number of a placement, or of an attempt to migrate, of one virtual machine. Each one gets the previous number plus 1.
@usableFromInline
package struct PlacementEpoch: Numbered {
    @usableFromInline package let number: UInt64

    package init(_ number: UInt64) { self.number = number }

    package static let none = PlacementEpoch(0)
    package var next: PlacementEpoch { PlacementEpoch(number + 1) }
}

/// The identifier of a task: the log index of the command that started it.
@usableFromInline
package struct TaskID: Numbered {
    @usableFromInline package let number: UInt64

    package init(_ number: UInt64) { self.number = number }
}

/// The identifier of a join token: the log index of the command that created it.
@usableFromInline
package struct TokenID: Numbered {
    @usableFromInline package let number: UInt64

    package init(_ number: UInt64) { self.number = number }
}
