/// The answer to a request that takes away the room for the failure of one server.
package enum Admission: String, Hashable, Sendable, CaseIterable {
    case warn
    case refuse
}

/// The pool's settings for the room for one failure, and for the balance of the load.
package struct CapacitySettings: Hashable, Sendable {
    package var admission = Admission.warn
    /// Whether the master balances the load by itself.
    package var isBalanceAutomatic = false
    /// The difference between the loads of two servers at which the master begins to balance, in percentage points.
    package var balanceThreshold = 20
    /// The time for which that difference must last, without a migration and without a failure.
    package var balanceQuietSeconds = 900

    package static let thresholds = 5...90
    package static let quietSeconds = 60...86_400

    package init() {}

    package func changed(by change: CapacityChange) -> CapacitySettings {
        var changed = self
        changed.admission = change.admission ?? admission
        changed.isBalanceAutomatic = change.isBalanceAutomatic ?? isBalanceAutomatic
        changed.balanceThreshold = change.balanceThreshold ?? balanceThreshold
        changed.balanceQuietSeconds = change.balanceQuietSeconds ?? balanceQuietSeconds
        return changed
    }
}

/// A change of the `CapacitySettings`. Nil keeps the current value. The ranges are checked when the command is applied.
package struct CapacityChange: Hashable, Sendable {
    package let admission: Admission?
    package let isBalanceAutomatic: Bool?
    package let balanceThreshold: Int?
    package let balanceQuietSeconds: Int?

    package init(
        admission: Admission? = nil, isBalanceAutomatic: Bool? = nil, balanceThreshold: Int? = nil, balanceQuietSeconds: Int? = nil
    ) {
        self.admission = admission
        self.isBalanceAutomatic = isBalanceAutomatic
        self.balanceThreshold = balanceThreshold
        self.balanceQuietSeconds = balanceQuietSeconds
    }

    /// The change that leads to these settings from any others.
    package init(to settings: CapacitySettings) {
        self.init(
            admission: settings.admission, isBalanceAutomatic: settings.isBalanceAutomatic, balanceThreshold: settings.balanceThreshold,
            balanceQuietSeconds: settings.balanceQuietSeconds)
    }
}
