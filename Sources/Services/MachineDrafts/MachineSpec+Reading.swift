package import APIDocuments
package import PoolModel
package import PoolRequests
package import PoolStateMachine
import PoolViews

extension MachineSpec {
    /// Reads the spec of a template. It may have come from a repository or a backup, so it is reduced again.
    package static func ofTemplate(_ text: String) throws(APIRefusal) -> MachineSpec {
        guard let spec = MachineSpec(text: text) else {
            throw APIRefusal(
                .conflict, cause: "The saved settings of the template cannot be read.",
                remedy: RemedyDocument(text: "Make the template again.", commandLine: "Make the template again with `ovm template create`.")
            )
        }
        return spec.forTemplate
    }

    /// Checks the values, and gives them to a new machine. `NewGuest` does that for `guest`, and `ReturningMachine` sets the lock.
    package func complete(_ definition: inout MachineDefinition) throws(APIRefusal) {
        definition.preferredServers = try Self.servers(preferredServers)
        definition.autostart = AutostartSettings().changed(by: try Self.autostart(autostart, startOrder, startDelaySeconds))
        definition.protection = try ProtectionReading.wish(protection) ?? .auto
        definition.tags = try Self.tags(tags)
    }

    /// A user may not choose an early start or a delay, so a user's machine does not inherit them.
    package func allowed(for caller: Caller) -> MachineSpec {
        guard caller.hasShares else { return self }
        var allowed = self
        allowed.startOrder = max(startOrder, MachineSpec().startOrder)
        allowed.startDelaySeconds = 0
        return allowed
    }

    /// Removes the preferred servers that the pool lacks, and returns a sentence about them.
    package mutating func keepServers(of state: PoolView) -> [String] {
        let names = preferredServers.prefix(PoolLimits.servers).compactMap { ServerName($0) }
        let missing = names.filter { state.server(named: $0) == nil }
        preferredServers = names.filter { !missing.contains($0) }.map(\.text)
        return missing.isEmpty ? [] : ["The pool lacks these preferred servers: \(missing.map(\.text).joined(separator: ", "))."]
    }

    private static func tags(_ texts: [String]) throws(APIRefusal) -> [TagKey: String] {
        try RequestValues.check(texts.count, "A new virtual machine can have", 0...MachineDefinition.mostTags, "tags")
        var tags: [TagKey: String] = [:]
        for tag in try RequestValues.selectors(texts, most: .max) {
            guard tags[tag.key] == nil else { throw .badValue("tag", tag.description, expected: "each key only once") }
            tags[tag.key] = tag.value ?? ""
        }
        return tags
    }

    package static func servers(_ names: [String]) throws(APIRefusal) -> [MemberReference] {
        try RequestValues.check(names.count, "A virtual machine can have", 0...PoolLimits.servers, "preferred servers")
        var references: [MemberReference] = []
        for name in names { references.append(try References.server(named: name)) }
        return references
    }

    package static func autostart(_ isOn: Bool?, _ order: Int?, _ delaySeconds: Int?) throws(APIRefusal) -> AutostartChange {
        if let order { try RequestValues.check(order, "start order", PoolLimits.startOrders) }
        if let delaySeconds { try RequestValues.check(delaySeconds, "start delay", PoolLimits.startDelaySeconds, unit: "s") }
        return AutostartChange(isOn: isOn, order: order, delay: delaySeconds.map { .seconds($0) })
    }
}
