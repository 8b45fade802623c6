package import PoolModel
package import PoolStateMachine

/// The settings of a pool in its backup. Nil stands for the value of a new pool. A reader trusts none of the values.
package struct SavedSettings: Codable, Hashable, Sendable {
    package struct Client: Codable, Hashable, Sendable {
        package var tokenURL: String
        package var id: String
        package var scope: String
    }

    package struct Alerts: Codable, Hashable, Sendable {
        package var mailTo: [String]
        package var mailFrom: String
        package var mailServer: String
        package var mailUser: String
        package var mailPassword: String
        package var mailClient: Client?
        package var webhook: String
        package var proxy: String
    }

    package enum Slots: Codable, Hashable, Sendable {
        case repository(name: String)
        case device(path: String)
        case withoutSlots
    }

    package var overcommitRatio: Int?
    package var admission: String?
    package var isBalanceAutomatic: Bool?
    package var balanceThreshold: Int?
    package var balanceQuietSeconds: Int?
    package var voterLimit: Int?
    package var voters: [String]?
    package var voterReplacementSeconds: Int64?
    package var allowedDiskPaths: [String]?
    package var isAvailabilityOn: Bool?
    package var leaseMilliseconds: Int?
    package var slots: Slots?
    package var requiresSecondFactor: Bool?
    package var address: String?
    package var addressName: String?
    package var migrationNetwork: String?
    package var alerts: Alerts?

    package init() {}

    /// - Parameter state: has the names of servers and repositories.
    package init(_ settings: PoolSettings, _ delivery: AlertSettings, _ state: PoolView) {
        func chosen<Value: Equatable>(_ path: KeyPath<PoolSettings, Value>) -> Value? {
            settings[keyPath: path] == PoolSettings()[keyPath: path] ? nil : settings[keyPath: path]
        }
        overcommitRatio = chosen(\.overcommitRatio)
        admission = chosen(\.capacity.admission)?.rawValue
        isBalanceAutomatic = chosen(\.capacity.isBalanceAutomatic)
        balanceThreshold = chosen(\.capacity.balanceThreshold)
        balanceQuietSeconds = chosen(\.capacity.balanceQuietSeconds)
        voterLimit = chosen(\.voterLimit)
        voters = chosen(\.voters)?.compactMap { state.nameOfServer($0)?.text }
        voterReplacementSeconds = chosen(\.voterReplacement)?.components.seconds
        allowedDiskPaths = chosen(\.allowedDiskPaths)
        isAvailabilityOn = chosen(\.availability.isOn)
        leaseMilliseconds = chosen(\.availability.leaseMilliseconds)
        requiresSecondFactor = chosen(\.requiresSecondFactor)
        address = settings.address?.description
        addressName = settings.addressName
        migrationNetwork = settings.migrationNetwork?.description
        switch (settings.availability.slotChoice, settings.availability.slots) {
        case (.automatic, _), (.named, nil): break
        case (.none, _): slots = .withoutSlots
        case (.named, .device(let path, _)?): slots = .device(path: path)
        case (.named, .repository(let place)?):
            slots = state.repositories.first { $0.place == place }.map { .repository(name: $0.name.text) }
        }
        guard delivery != AlertSettings() else { return }
        alerts = Alerts(
            mailTo: delivery.mailTo, mailFrom: delivery.mailFrom, mailServer: delivery.mailServer, mailUser: delivery.mailUser,
            mailPassword: delivery.mailPassword,
            mailClient: delivery.mailClient.map { Client(tokenURL: $0.tokenURL, id: $0.id, scope: $0.scope) },
            webhook: delivery.webhook, proxy: delivery.proxy)
    }
}
