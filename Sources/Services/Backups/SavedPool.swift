package import APIDocuments
package import PoolModel
package import PoolStateMachine

/// The file `pool.json` in the backup of a pool. It names objects by their names, because a new pool gives them other numbers.
///
/// It has no token, no session, no key and no credential of a target. A later release may add optional keys. A reader trusts none of the
/// values.
package struct SavedPool: Codable, Hashable, Sendable {
    package static let file = "pool.json"
    /// The limit for the ISO files and the disks of templates in one backup.
    package static let mostFiles = 1_000

    package struct Group: Codable, Hashable, Sendable {
        package var name: String
        package var memoryMiB: Int?
        package var virtualCPUs: Int?
        package var diskMiB: Int?
    }

    /// The scrypt hash of a password.
    package struct Password: Codable, Hashable, Sendable {
        package var salt: [UInt8]
        package var hash: [UInt8]
        package var costLog2: Int
        package var blockSize: Int
        package var parallelism: Int
    }

    package struct SecondFactor: Codable, Hashable, Sendable {
        package var secret: [UInt8]
        /// SHA-256 of each unused recovery code.
        package var recoveryCodes: [[UInt8]]
    }

    package struct Account: Codable, Hashable, Sendable {
        package var name: String
        package var role: String
        package var seesWholePool: Bool
        package var isLocked: Bool
        /// Milliseconds since 1970.
        package var expiresAt: Int64?
        package var groups: [String]
        package var password: Password?
        package var issuer: String?
        package var subject: String?
        package var keys: [String]?
        package var secondFactor: SecondFactor?
    }

    /// An ISO file, or a disk of a template.
    package struct File: Codable, Hashable, Sendable {
        package var name: String
        /// Its name among the disks of the backup. The backup lacks it if its server did not see the repository.
        package var image: String
        package var path: String
        package var repository: String?
        package var group: String?
        package var isApproved: Bool
    }

    package struct Template: Codable, Hashable, Sendable {
        package var name: String
        package var description: String
        package var configuration: String
        package var spec: String?
        package var disks: [File]
        package var group: String?
    }

    package struct Machine: Codable, Hashable, Sendable {
        package var name: String
        package var uuid: String
        /// Its number in the pool, as in the labels of its backups.
        package var number: String?
        package var owner: String?
        package var group: String?
        /// The identities of the repositories with its disks.
        package var repositories: [String]?
    }

    /// A target without its key and its credentials. With them, the key of one target would open all others.
    package struct Target: Codable, Hashable, Sendable {
        package var name: String
        package var identity: String
        package var address: String
        package var compresses: Bool
        package var bandwidth: Int

        package init(_ target: BackupTargetDefinition) {
            name = target.name.text
            identity = target.identity
            address = target.access.source?.description ?? target.access.address
            compresses = target.access.compresses
            bandwidth = target.access.bandwidth
        }

        /// Gives a target that was added again the settings for which it still has the default.
        package func completing(_ present: BackupTargetDefinition) -> BackupTargetDefinition {
            var target = present
            if !compresses { target.access.compresses = false }
            if target.access.bandwidth == 0 { target.access.bandwidth = bandwidth }
            return target
        }
    }

    package struct Source: Codable, Hashable, Sendable {
        /// The name of its repository.
        package var name: String
        package var address: String
    }

    /// A restore only lists its locations, because a server of the same name may have other hardware.
    package struct Device: Codable, Hashable, Sendable {
        package var name: String
        /// Each has the server, the address and the product.
        package var locations: [String]
        package var groups: [String]
    }

    package struct Rule: Codable, Hashable, Sendable {
        package var name: String
        package var kind: String
        package var strength: String
        package var machines: [String]
        package var tags: [String]
        /// Release 0.1.0 has not saved it.
        package var scope: String?
        /// Nil for a rule without an author.
        package var author: String?
    }

    package struct Plan: Codable, Hashable, Sendable {
        package var name: String
        package var tags: [String]
        package var isForAll: Bool?
        /// The UUIDs.
        package var machines: [String]?
        package var groups: [String]?
        package var minuteOfDay: Int
        package var everyHours: Int
        package var days: Int
        package var timeZone: String
        /// The identities of the targets' repositories.
        package var targets: [String]
        package var keepLast: Int
        package var keepDaily: Int
        package var keepWeekly: Int
        package var keepMonthly: Int
        package var freezes: Bool
        package var testText: String?
        package var testSeconds: Int?
        package var alertAfterHours: Int?
        package var notifies: Bool?
    }

    package struct Threshold: Codable, Hashable, Sendable {
        package var name: String
        package var figure: String
        package var limit: Int
        package var minutes: Int?
        package var isForAll: Bool
        package var tags: [String]
        /// The UUIDs.
        package var machines: [String]
        package var groups: [String]
    }

    package var groups: [Group]
    /// As the requests that create them again.
    package var networks: [CreateNetworkRequest]?
    package var devices: [Device]?
    package var accounts: [Account]
    package var isoFiles: [File]
    package var templates: [Template]
    /// All machines, also those without a backup.
    package var machines: [Machine]
    package var rules: [Rule]
    package var plans: [Plan]
    package var thresholds: [Threshold]?
    package var targets: [Target]?
    /// The addresses of the repositories that the pool has connected, without their secrets.
    package var sources: [Source]?
    package var settings: SavedSettings?
    /// The names of the disks that no machine has. This backup lacks their data.
    package var looseDisks: [String]?

    package init(_ whole: PoolState) {
        let state = PoolView(whole, seenBy: .everything)
        func name(_ group: GroupID?) -> String? { group.flatMap { state.groups[$0]?.name.text } }
        func file(_ volume: Volume) -> File {
            File(
                name: volume.name.text, image: Self.image(of: volume), path: whole.path(of: volume),
                repository: state.repository(volume.repository)?.name.text, group: name(volume.group), isApproved: volume.isApproved)
        }
        groups = state.groups.values.sorted { $0.name < $1.name }.map {
            Group(name: $0.name.text, memoryMiB: $0.quota.memory?.count, virtualCPUs: $0.quota.virtualCPUs, diskMiB: $0.quota.disk?.count)
        }
        accounts = state.accounts.values.sorted { $0.name < $1.name }.map { account in
            Account(
                name: account.name, role: account.role.word, seesWholePool: account.seesWholePool, isLocked: account.isLocked,
                expiresAt: account.expiresAt?.milliseconds, groups: account.groups.compactMap(name),
                password: account.password.map {
                    Password(salt: $0.salt, hash: $0.hash, costLog2: $0.costLog2, blockSize: $0.blockSize, parallelism: $0.parallelism)
                }, issuer: account.externalIdentity?.issuer, subject: account.externalIdentity?.subject, keys: account.keys,
                secondFactor: account.secondFactor.map { SecondFactor(secret: $0.secret, recoveryCodes: $0.recoveryCodes.map(\.bytes)) })
        }
        networks = state.networks.map { network in
            var (saved, settings) = (CreateNetworkRequest(name: network.name.text, kind: network.kind.word), NetworkSettingsRequest())
            switch network.kind {
            case .bridge(let device), .vlan(_, let device): saved.bridge = device.text
            case .private: break
            }
            settings.excluded = network.ranges.flatMap(\.excluded).map(\.description)
            settings.mtu = network.mtu
            settings.everyone = network.isForEveryone
            settings.dhcp = network.answersDHCP
            settings.addGroups = network.groups.compactMap(name)
            (settings.ranges, settings.gateways) = (
                network.ranges.map(\.description), network.ranges.compactMap { $0.gateway?.description }
            )
            (settings.nameServers, settings.firewall) = (network.nameServers.map(\.description), ChangeFirewallRequest())
            settings.searchDomains = network.searchDomains
            settings.firewall?.add = network.firewall.map(\.description)
            (saved.vlan, saved.settings) = (network.vlan, settings)
            return saved
        }
        isoFiles = Self.volumes(in: state).filter { $0.kind == .iso }.map(file)
        templates = state.templates.map { template in
            Template(
                name: template.name.text, description: template.description, configuration: template.configuration, spec: template.spec,
                disks: template.volumes.compactMap { state.volume($0) }.map(file), group: name(template.group))
        }
        machines = state.machinesInOrder.filter { !whole.restores.isTemporary($0.id) }.map { machine in
            Machine(
                name: machine.name.text, uuid: machine.uuid.description, number: machine.id.description,
                owner: machine.owner.flatMap { state.accounts[$0]?.name },
                group: name(machine.group), repositories: Self.repositories(of: machine, state).sorted())
        }
        looseDisks = state.volumes.filter { $0.kind == .disk && state.machines(having: $0).isEmpty }.map(\.name.text).sorted()
        targets = state.backupTargets.map { Target($0.definition) }
        let connected = state.repositories.compactMap { one in one.source.map { Source(name: one.name.text, address: $0.description) } }
        sources = connected.isEmpty ? nil : connected
        let named = state.devices.map { device -> Device in
            let places = device.locations.map { "\(state.nameOfServer($0.server)?.text ?? ""):\($0.address) \($0.product)" }
            return Device(name: device.name, locations: places, groups: device.groups.compactMap(name))
        }
        devices = named.isEmpty ? nil : named
        settings = SavedSettings(whole.settings, whole.alerts.settings, state)
        rules = state.rulesInOrder.map { stored in
            let rule: RuleDefinition = stored.definition
            return Rule(
                name: rule.name.text, kind: rule.kind.rawValue, strength: rule.strength.rawValue, machines: rule.machines.map(\.text),
                tags: rule.tags.map(\.description), scope: rule.scope?.rawValue, author: stored.author?.rawValue)
        }
        plans = whole.backups.plans.values.map(\.definition).sorted { $0.name < $1.name }.map { plan in
            let (time, keep) = (plan.schedule, plan.retention)
            return Plan(
                name: plan.name.text, tags: plan.tags.map(\.description), isForAll: plan.isForAll,
                machines: plan.machines.map(\.description).sorted(), groups: plan.groups.compactMap(name).sorted(),
                minuteOfDay: time.minuteOfDay, everyHours: time.everyHours,
                days: time.days, timeZone: time.timeZone,
                targets: plan.targets.compactMap { whole.backups.targets[$0]?.definition.identity },
                keepLast: keep.last, keepDaily: keep.daily, keepWeekly: keep.weekly, keepMonthly: keep.monthly, freezes: plan.freezes,
                testText: plan.restoreTest?.consoleText, testSeconds: plan.restoreTest?.timeoutSeconds,
                alertAfterHours: plan.alertAfterHours, notifies: plan.notifies)
        }
        let limits: [Threshold] = state.alertThresholds.map { threshold in
            Threshold(
                name: threshold.name.text, figure: threshold.figure.rawValue, limit: threshold.limit, minutes: threshold.minutes,
                isForAll: threshold.isForAll, tags: threshold.tags.map(\.description),
                machines: threshold.machines.map(\.description).sorted(), groups: threshold.groups.compactMap(name).sorted())
        }
        thresholds = limits.isEmpty ? nil : limits
    }

    /// The ISO files and the disks of templates, by number.
    package static func volumes(in state: PoolView) -> [Volume] {
        state.volumes.filter { ($0.kind == .iso || $0.kind == .templateDisk) && $0.state.isComplete }.sorted {
            $0.id < $1.id
        }
    }

    /// The identities of the repositories with the disks of a machine.
    package static func repositories(of machine: VirtualMachine, _ state: PoolView) -> Set<String> {
        Set(
            state.volumes(of: machine).filter { $0.kind == .disk }.compactMap {
                state.repository($0.repository)?.place.identity.description
            })
    }

    /// The name is the same in all backups of a pool, also after the volume was renamed.
    package static func image(of volume: Volume) -> String { "volume-\(volume.id)" }
}
