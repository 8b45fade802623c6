import PoolModel
import SwiftProtobuf

extension WireCapacity {
    init(_ change: CapacityChange) {
        self.init()
        if let admission = change.admission { refusesStarts = admission == .refuse }
        if let isOn = change.isBalanceAutomatic { isBalanceAutomatic = isOn }
        if let threshold = change.balanceThreshold { balanceThreshold = Int64(threshold) }
        if let seconds = change.balanceQuietSeconds { balanceQuietSeconds = Int64(seconds) }
    }

    func model() throws(WireError) -> CapacityChange {
        CapacityChange(
            admission: hasRefusesStarts ? (refusesStarts ? .refuse : .warn) : nil,
            isBalanceAutomatic: hasIsBalanceAutomatic ? isBalanceAutomatic : nil,
            balanceThreshold: hasBalanceThreshold ? try WireField.amount(balanceThreshold, "capacity.balance_threshold") : nil,
            balanceQuietSeconds: hasBalanceQuietSeconds ? try WireField.amount(balanceQuietSeconds, "capacity.balance_quiet_seconds") : nil)
    }
}
