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
    /// The size of the group's volumes together.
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
    package var changedAt: LogIndex

    package init(id: GroupID, name: GroupName, quota: GroupQuota, changedAt: LogIndex? = nil) {
        self.id = id
        self.name = name
        self.quota = quota
        self.changedAt = changedAt ?? LogIndex(id.number)
    }
}
