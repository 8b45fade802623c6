package import PoolModel

/// The machines of one start order that are off and wait for their automatic start.
///
/// The master reads it several times a second, and all machines of a pool can wait at once. So it stays sorted, and copies no machine.
package struct StartQueue: Equatable, Sendable {
    /// The place of a machine within its order. Those of a fenced server come first, the largest first, as in the check for room.
    package struct Rank: Comparable, Sendable {
        private let weight: Int
        package let machine: VirtualMachineID

        fileprivate init(_ machine: VirtualMachine) {
            weight = machine.awaitedStart?.isFailover == true ? -machine.requirements.memory.count : 0
            self.machine = machine.id
        }

        package static func < (left: Rank, right: Rank) -> Bool { (left.weight, left.machine) < (right.weight, right.machine) }
    }

    package struct Member: Equatable, Sendable {
        package let rank: Rank
        /// Whether its guest or a start has failed. Only such a machine pauses before its next start.
        package let hasFailed: Bool

        /// Nil unless the machine is off and waits for its start.
        init?(_ machine: VirtualMachine) {
            guard let awaited = machine.awaitedStart, machine.placement == nil else { return nil }
            rank = Rank(machine)
            hasFailed = awaited.isRestart || !awaited.failures.isEmpty
        }
    }

    /// By rank.
    package private(set) var members: [Member] = []

    /// All members, beginning after this rank and ending with it. Without a rank, they begin with the first one.
    package func members(after rank: Rank?) -> some Sequence<Member> {
        let next: Int = rank.map(place(after:)) ?? 0
        return [members[next...], members[..<next]].joined()
    }

    mutating func add(_ member: Member) { members.insert(member, at: place(after: member.rank)) }

    /// - Precondition: the queue has this member.
    mutating func remove(_ member: Member) {
        let removed: Member = members.remove(at: place(after: member.rank) - 1)
        precondition(removed == member, "virtual machine \(member.rank.machine) was not in its queue")
    }

    private func place(after rank: Rank) -> Int {
        var low: Int = 0
        var high: Int = members.count
        while low < high {
            let middle: Int = (low + high) / 2
            if rank < members[middle].rank { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
