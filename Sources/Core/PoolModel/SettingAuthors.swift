/// The kind of person who has chosen a value. Administrators and root count as managers. The raw values are stored, and are words of the API.
package enum Author: String, Hashable, Sendable, CaseIterable {
    case user
    case manager
}

/// A setting of a machine that only a manager can change after a manager has set it. The raw values are stored, and are words of the API.
package enum GuardedSetting: String, Hashable, Sendable, CaseIterable, MessageArgument {
    case lock
    case preferredServers = "preferred-servers"
    case cap
    case weight = "cpu_weight"
    case diskOperations = "disk_iops"
    case diskRate = "disk_mib_per_second"
    case interfaceRate = "vif_mbit_per_second"
    case protection

    /// The limit in the vm.cfg that the machine gets at its next start.
    package init(_ limit: LimitKind) {
        self =
            switch limit {
            case .cap: .cap
            case .weight: .weight
            case .diskOperations: .diskOperations
            case .diskRate: .diskRate
            case .interfaceRate: .interfaceRate
            }
    }
}

/// The authors of those values of a machine for which they matter. A default value has no author, and neither has one from data format 1.
package struct SettingAuthors: Hashable, Sendable {
    private static let tagPrefix: String = "tag:"
    private static let pauseWord: String = "pause"

    private var lock: Author?
    private var preferredServers: Author?
    private var cap: Author?
    private var weight: Author?
    private var diskOperations: Author?
    private var diskRate: Author?
    private var interfaceRate: Author?
    private var protection: Author?
    package var pause: Author?
    /// The tags by which a hard rule selects the machine, a manager's tags of a backup plan, and a user's tags that leave a disk out.
    package var tags: [TagKey: Author] = [:]

    package init() {}

    /// Reads the results of `words(of:)`. It skips a word that it does not know, because a later release may have written it.
    package init(ofManager: [String], ofUser: [String]) {
        for word in ofUser { read(word, of: .user) }
        for word in ofManager { read(word, of: .manager) }
    }

    package subscript(setting: GuardedSetting) -> Author? {
        get {
            switch setting {
            case .lock: lock
            case .preferredServers: preferredServers
            case .cap: cap
            case .weight: weight
            case .diskOperations: diskOperations
            case .diskRate: diskRate
            case .interfaceRate: interfaceRate
            case .protection: protection
            }
        }
        set {
            switch setting {
            case .lock: lock = newValue
            case .preferredServers: preferredServers = newValue
            case .cap: cap = newValue
            case .weight: weight = newValue
            case .diskOperations: diskOperations = newValue
            case .diskRate: diskRate = newValue
            case .interfaceRate: interfaceRate = newValue
            case .protection: protection = newValue
            }
        }
    }

    /// The values of one author, in a fixed order: `lock`, `preferred-servers`, the limits, `protection`, `pause` and `tag:KEY`.
    package func words(of author: Author) -> [String] {
        let settings: [String] = GuardedSetting.allCases.filter { self[$0] == author }.map(\.rawValue)
        let keys: [TagKey] = tags.filter { $0.value == author }.keys.sorted()
        return settings + (pause == author ? [Self.pauseWord] : []) + keys.map { Self.tagPrefix + $0.text }
    }

    private mutating func read(_ word: String, of author: Author) {
        if let setting = GuardedSetting(rawValue: word) {
            self[setting] = author
        } else if word == Self.pauseWord {
            pause = author
        } else if word.hasPrefix(Self.tagPrefix), let key = TagKey(String(word.dropFirst(Self.tagPrefix.count))) {
            tags[key] = author
        }
    }
}
