package import Backups
package import PoolModel
package import PoolStateMachine

/// A part of the settings of a lost pool. Each part has its own command, so a refusal or a missing confirmation holds up no other one.
package struct LostSettings: Sendable {
    package enum Part: String, CaseIterable, Sendable {
        case general, voters, availability, slots, alerts, address
        case diskPaths = "disk-paths"
        case migrationNetwork = "migration-network"
        /// It is the last one, because it can end the session that restores the pool.
        case secondFactor = "second-factor"
    }

    package let part: Part
    private let saved: SavedSettings

    /// The parts in which the lost pool differed from a new one.
    package static func all(of saved: SavedSettings) -> [LostSettings] {
        Part.allCases.map { LostSettings(part: $0, saved: saved) }.filter { $0.command(keeping: SavedSettings()) != nil }
    }

    /// Nil if nothing is left to set. A value that an administrator has chosen for this pool stays.
    package func command(in state: PoolView) -> PoolCommand? { command(keeping: SavedSettings(state.settings, state.alertSettings, state)) }

    private func command(keeping present: SavedSettings) -> PoolCommand? {
        func lost<Value>(_ path: KeyPath<SavedSettings, Value?>) -> Value? { present[keyPath: path] == nil ? saved[keyPath: path] : nil }
        var change = PoolSettingsChange()
        switch part {
        case .general:
            change = PoolSettingsChange(
                overcommitRatio: lost(\.overcommitRatio), voterLimit: lost(\.voterLimit),
                voterReplacement: lost(\.voterReplacementSeconds).map { .seconds(UInt32(clamping: $0)) })
            change.capacity = CapacityChange(
                admission: lost(\.admission).flatMap { Admission(rawValue: $0) }, isBalanceAutomatic: lost(\.isBalanceAutomatic),
                balanceThreshold: lost(\.balanceThreshold), balanceQuietSeconds: lost(\.balanceQuietSeconds))
        case .voters:
            let names = lost(\.voters)?.prefix(PoolLimits.servers).compactMap { ServerName($0) }
            change = PoolSettingsChange(voters: names?.map { .named($0) })
        case .availability:
            let wanted = AvailabilityChange(isOn: lost(\.isAvailabilityOn), leaseMilliseconds: lost(\.leaseMilliseconds))
            if wanted != AvailabilityChange() { change = PoolSettingsChange(availability: wanted) }
        case .slots: change = PoolSettingsChange(availability: lost(\.slots).flatMap(Self.slots).map { AvailabilityChange(slots: $0) })
        case .alerts:
            guard let alerts = lost(\.alerts) else { return nil }
            let wanted = AlertSettingsChange(
                mailTo: alerts.mailTo, mailFrom: alerts.mailFrom, mailServer: alerts.mailServer, mailUser: alerts.mailUser,
                mailPassword: alerts.mailPassword,
                mailClient: alerts.mailClient.map { MailClient(tokenURL: $0.tokenURL, id: $0.id, scope: $0.scope) },
                webhook: alerts.webhook, proxy: alerts.proxy)
            return .alerts(.configure(wanted))
        case .address:
            guard let address = lost(\.address) else { return nil }
            change.address = address
            change.addressName = saved.addressName
        case .diskPaths:
            change = PoolSettingsChange(allowedDiskPaths: Array((lost(\.allowedDiskPaths) ?? []).prefix(PoolLimits.allowedDiskPaths)))
        case .migrationNetwork: change.migrationNetwork = lost(\.migrationNetwork)
        case .secondFactor: change.requiresSecondFactor = lost(\.requiresSecondFactor)
        }
        return change == PoolSettingsChange() ? nil : .changeSettings(change)
    }

    private static func slots(_ saved: SavedSettings.Slots) -> AvailabilityChange.Slots? {
        switch saved {
        case .repository(let name): RepositoryName(name).map { .repository(.named($0)) }
        case .device(let path): .device(path)
        case .withoutSlots: .withoutSlots
        }
    }
}
