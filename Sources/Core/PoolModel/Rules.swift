/// The identifier of a placement rule: the log index of the command that created it.
@usableFromInline
package struct RuleID: Numbered {
    @usableFromInline package let number: UInt64

    package init(_ number: UInt64) { self.number = number }
}

/// The name of a placement rule, unique in its pool: 1 to 63 of `[A-Za-z0-9._-]`, beginning with a letter or a digit.
package struct RuleName: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let text: String

    /// Nil when `text` is outside the bounds above.
    package init?(_ text: String) {
        guard NameRule.accepts(text, longest: 63) else { return nil }
        self.text = text
    }

    package static func < (left: RuleName, right: RuleName) -> Bool { left.text < right.text }
    package var description: String { text }
}

/// The effect of a placement rule on its members. The raw values are the words of the command line and the API.
package enum RuleKind: String, Hashable, Sendable, CaseIterable {
    /// All members run on one server.
    case affinity
    /// No two members run on the same server.
    case antiAffinity = "anti-affinity"
}

/// Whether a placement rule may be broken.
package enum RuleStrength: String, Hashable, Sendable, CaseIterable {
    /// The pool refuses a server that would break the rule.
    case hard
    /// The pool chooses a server that would break the rule only if no other server breaks fewer rules.
    case soft
}

/// The members of a placement rule that bind each other. The raw values are the words of the command line and the API.
package enum RuleScope: String, Hashable, Sendable, CaseIterable, MessageArgument {
    /// The rule applies within each group separately. A user's machines without a group count as one group, and so do all others.
    case group
    /// The rule applies across groups. Only a manager can give a machine one of its tags.
    case pool
}

/// The author that a rule had in a lost pool. The raw values are stored.
package enum FormerAuthor: String, Hashable, Sendable {
    case user
    case manager
    case nobody

    package init(_ author: Author?) { self = author.map { $0 == .user ? .user : .manager } ?? .nobody }

    package var author: Author? { Author(rawValue: rawValue) }
}

/// Selects virtual machines by a tag: all that have the key, or only those that have the key with this value.
package struct TagSelector: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let key: TagKey
    /// Nil selects by the key alone.
    package let value: String?

    package init(key: TagKey, value: String? = nil) {
        self.key = key
        self.value = value
    }

    /// Reads `KEY` or `KEY=VALUE`. Nil if the key is invalid. A key never contains `=`, but a value may.
    package init?(_ text: String) {
        // Splits by scalars, because the equals sign and the first scalar of a value can form one character.
        let parts = text.unicodeScalars.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        guard let first = parts.first, let key = TagKey(String(first)) else { return nil }
        self.init(key: key, value: parts.count > 1 ? String(parts[1]) : nil)
    }

    /// Whether a machine with these tags is selected.
    package func selects(_ tags: [TagKey: String]) -> Bool {
        guard let found = tags[key] else { return false }
        return value == nil || value == found
    }

    /// Whether this selector also selects every machine that `other` selects.
    package func covers(_ other: TagSelector) -> Bool { key == other.key && (value == nil || value == other.value) }

    package static func < (left: TagSelector, right: TagSelector) -> Bool {
        guard left.key == right.key else { return left.key < right.key }
        guard let value = right.value else { return false }
        return left.value.map { $0.utf8.lexicographicallyPrecedes(value.utf8) } ?? true
    }

    /// `KEY` or `KEY=VALUE`.
    package var description: String { value.map { "\(key)=\($0)" } ?? "\(key)" }
}

/// The definition of a new placement rule. Its members are the named machines and the machines that one of its tags selects.
package struct RuleDefinition: Hashable, Sendable {
    package let name: RuleName
    package let kind: RuleKind
    package let strength: RuleStrength
    /// Sorted, without duplicates.
    package let machines: [VirtualMachineName]
    /// Sorted, without duplicates.
    package let tags: [TagSelector]
    /// In a command, nil lets the pool choose. A stored rule lacks a scope only in data format 1, and then applies across groups.
    package var scope: RuleScope?
    /// Only in a manager's command that restores a rule. Otherwise he would become the author of all rules.
    package var formerAuthor: FormerAuthor?

    package init(
        name: RuleName, kind: RuleKind, strength: RuleStrength, machines: [VirtualMachineName] = [], tags: [TagSelector] = [],
        scope: RuleScope? = nil
    ) {
        self.scope = scope
        self.name = name
        self.kind = kind
        self.strength = strength
        self.machines = Array(Set(machines)).sorted()
        self.tags = Array(Set(tags)).sorted()
    }

    /// Whether a machine is a member.
    package func includes(_ name: VirtualMachineName, tags: [TagKey: String]) -> Bool {
        machines.contains(name) || self.tags.contains { $0.selects(tags) }
    }
}

/// A change to a rule, as differences. So two writers who add different members do not undo each other's changes.
package struct RuleChange: Hashable, Sendable {
    /// Nil keeps the current strength.
    package let strength: RuleStrength?
    /// Nil lets the pool choose.
    package let scope: RuleScope?
    /// Each of these four lists is sorted and has no duplicates.
    package let addedMachines: [VirtualMachineName]
    package let removedMachines: [VirtualMachineName]
    package let addedTags: [TagSelector]
    package let removedTags: [TagSelector]

    package init(
        strength: RuleStrength? = nil, addedMachines: [VirtualMachineName] = [], removedMachines: [VirtualMachineName] = [],
        addedTags: [TagSelector] = [], removedTags: [TagSelector] = [], scope: RuleScope? = nil
    ) {
        self.scope = scope
        self.strength = strength
        self.addedMachines = Array(Set(addedMachines)).sorted()
        self.removedMachines = Array(Set(removedMachines)).sorted()
        self.addedTags = Array(Set(addedTags)).sorted()
        self.removedTags = Array(Set(removedTags)).sorted()
    }
}

extension RuleDefinition {
    /// Returns the rule after the change. The result may be invalid.
    package func changed(by change: RuleChange) -> RuleDefinition {
        RuleDefinition(
            name: name, kind: kind, strength: change.strength ?? strength,
            machines: machines.filter { !change.removedMachines.contains($0) } + change.addedMachines,
            tags: tags.filter { !change.removedTags.contains($0) } + change.addedTags, scope: change.scope ?? scope)
    }
}

/// A placement rule as the pool stores it.
package struct Rule: Hashable, Sendable {
    package let id: RuleID
    package let definition: RuleDefinition
    /// The index of the last change. At first it is the index of the rule's creation, which is also the rule's identifier.
    package let changedAt: LogIndex
    /// Whether the upgrade to data format 2 has weakened the rule, and nobody has chosen its strength or its scope since.
    package let isUnconfirmed: Bool
    /// Nil for a rule from data format 1 that nobody has changed since.
    package let author: Author?

    /// - Parameter changedAt: nil for a rule that never changed.
    package init(id: RuleID, definition: RuleDefinition, changedAt: LogIndex? = nil, isUnconfirmed: Bool = false, author: Author? = nil) {
        self.author = author
        self.isUnconfirmed = isUnconfirmed
        self.id = id
        self.definition = definition
        self.changedAt = changedAt ?? LogIndex(id.number)
    }
}
