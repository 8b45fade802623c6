/// The unit that gets a share of what the whole pool uses: a group, or an account for its objects without a group.
package enum Tenant: Hashable, Sendable {
    case group(GroupID)
    case account(AccountID)

    /// Nil for an object that belongs to nobody.
    package init?(owner: AccountID?, group: GroupID?) {
        guard let tenant = group.map(Tenant.group) ?? owner.map(Tenant.account) else { return nil }
        self = tenant
    }
}

/// The rule for a limit that all tenants share. The last tenth is reserved for managers. Of the rest, a tenant leaves at least as much free
/// as it has itself. So the first tenant can get 45 %, and a later one always finds room. The rule needs no setting.
///
/// Switches share their buffers in this way (Choudhury and Hahne, "Dynamic queue length thresholds", 1998).
package enum Share {
    /// Returns how much more a tenant may take: 0 or more, in the unit of the arguments.
    ///
    /// - Parameters:
    ///   - own: the amount that the tenant has.
    ///   - used: the amount that everybody has, with the tenant.
    package static func room(own: Int, used: Int, limit: Int) -> Int { max(0, (limit - limit / 10 - used - own) / 2) }

    /// Whether a tenant may take `added` more. `own` is computed only if the answer depends on it.
    package static func allows(_ added: Int, own: @autoclosure () -> Int, used: Int, limit: Int) -> Bool {
        added <= room(own: used, used: used, limit: limit) || added <= room(own: own(), used: used, limit: limit)
    }
}
