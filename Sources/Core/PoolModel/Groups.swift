/// The identifier of a group: the log index of the command that created it.
@usableFromInline
package struct GroupID: Numbered {
    @usableFromInline package let number: UInt64

    package init(_ number: UInt64) { self.number = number }
}

/// The name of a group, unique in its pool: 1 to 63 of `[A-Za-z0-9._-]`, beginning with a letter or a digit.
package struct GroupName: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let text: String

    /// Nil when `text` is outside the bounds above.
    package init?(_ text: String) {
        guard NameRule.accepts(text, longest: 63) else { return nil }
        self.text = text
    }

    package static func < (left: GroupName, right: GroupName) -> Bool { left.text < right.text }
    package var description: String { text }
}

/// The resources that a group can use. Nil is no limit.
package struct GroupQuota: Hashable, Sendable {
    /// The memory and the virtual CPUs of the group's running machines together.
    package var memory: Mebibytes?
    package var virtualCPUs: Int?
    /// The size of the group's volumes and of its saved memory together. The bin may hold as much again.
    package var disk: Mebibytes?

    package init(memory: Mebibytes? = nil, virtualCPUs: Int? = nil, disk: Mebibytes? = nil) {
        self.memory = memory
        self.virtualCPUs = virtualCPUs
        self.disk = disk
    }
}

/// A new group.
package struct GroupDefinition: Hashable, Sendable {
    package let name: GroupName
    package let quota: GroupQuota

    package init(name: GroupName, quota: GroupQuota = GroupQuota()) {
        self.name = name
        self.quota = quota
    }
}

/// Accounts that share virtual machines. Each account lists its groups, and each machine has at most one.
package struct AccountGroup: Hashable, Sendable {
    package let id: GroupID
    package var name: GroupName
    package var quota: GroupQuota
    /// The deleted volumes of the group that may still be in a bin, oldest first. Only groups with a disk quota have this record.
    package var bin: [BinnedSpace] = []
    package var changedAt: LogIndex

    package init(id: GroupID, name: GroupName, quota: GroupQuota, changedAt: LogIndex? = nil) {
        self.id = id
        self.name = name
        self.quota = quota
        self.changedAt = changedAt ?? LogIndex(id.number)
    }
}

/// The size of the volumes that a group has deleted within one hour.
package struct BinnedSpace: Hashable, Sendable {
    /// The time at which the servers have removed them from the bin.
    package let until: PoolTime
    package var size: Mebibytes

    package init(until: PoolTime, size: Mebibytes) {
        self.until = until
        self.size = size
    }
}

extension AccountGroup {
    /// Records that a volume of the group went into the bin, where it stays for a day.
    package mutating func addToBin(_ size: Mebibytes, at time: PoolTime) {
        let hour: Int64 = 3_600_000
        let until = PoolTime(milliseconds: (time.milliseconds / hour + 25) * hour)
        // An end after this one comes from a wrong clock that was corrected since.
        bin.removeAll { $0.until <= time || $0.until > until }
        if bin.last?.until != until { bin.append(BinnedSpace(until: until, size: .zero)) }
        bin[bin.count - 1].size = bin[bin.count - 1].size + size
    }

    /// The part of the bin that counts in the disk quota. A full group can thus replace all of its disks once a day.
    package func excessOfBin(at time: PoolTime) -> Mebibytes {
        quota.disk.map { limit in bin.filter { $0.until > time }.reduce(Mebibytes.zero) { $0 + $1.size } - limit } ?? .zero
    }
}
