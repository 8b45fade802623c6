import MachineLifecycle
import PoolModel

/// Checks and describes a change of the pool's settings.
///
/// It has a copy of the state. It must be gone before the state changes, or the change would copy the tables.
struct SettingsReview {
    private let state: PoolState

    init(_ state: PoolState) { self.state = state }

    /// Returns the settings after the change.
    func approve(_ change: PoolSettingsChange) throws(Refused) -> PoolSettings {
        try check(change)
        var settings = state.settings
        if let references = change.voters { settings.voters = try voters(references) }
        if let wanted = change.availability { settings.availability = try AvailabilityReview(state).approve(wanted) }
        try PoolAddressReview(state).apply(change, to: &settings)
        if let text: String = change.migrationNetwork { settings.migrationNetwork = text.isEmpty ? nil : try migrationNetwork(text) }
        settings.overcommitRatio = change.overcommitRatio ?? settings.overcommitRatio
        settings.capacity = settings.capacity.changed(by: change.capacity)
        settings.requiresSecondFactor = change.requiresSecondFactor ?? settings.requiresSecondFactor
        settings.voterLimit = change.voterLimit ?? settings.voterLimit
        settings.voterReplacement = change.voterReplacement ?? settings.voterReplacement
        settings.allowedDiskPaths = Self.paths(
            settings.allowedDiskPaths, adding: change.allowedDiskPaths, removing: change.disallowedDiskPaths)
        if !change.allowedDiskPaths.isEmpty { try AvailabilityReview(state).requireUnreleased(settings) }
        return settings
    }

    private func migrationNetwork(_ text: String) throws(Refused) -> Subnet {
        guard let subnet: Subnet = Subnet(text), subnet.first != subnet.last, subnet.first.isUnicast, subnet.last.isUnicast,
            !subnet.first.isLinkLocal
        else { throw Refused(.invalidValue, .migrationNetworkInvalid) }
        for server in state.activeServers where !server.isWitness {
            guard let peer: IPAddress = IPAddress(server.peerHost), subnet.contains(peer) else { continue }
            throw Refused(.invalidValue, .migrationNetworkHasPeer(subnet: subnet.description, server: server.name))
        }
        return subnet
    }

    private func voters(_ references: [MemberReference]) throws(Refused) -> [ServerID] {
        var chosen: Set<ServerID> = []
        for reference in references.prefix(PoolLimits.servers) {
            let server = try state.serverTable.existing(reference)
            guard state.directory[server.id].isHeard else {
                throw Refused(.invalidValue, .voterNotConnected(server: server.name))
            }
            chosen.insert(server.id)
        }
        guard references.isEmpty || chosen.count == references.count && PoolLimits.voterLimits.contains(chosen.count) else {
            throw Refused(.invalidValue, .votersInvalid)
        }
        return chosen.sorted()
    }

    private static func paths(_ former: [String], adding added: [String], removing removed: [String]) -> [String] {
        let removed = Set(removed.map { StoragePath.normalized($0) })
        let kept = Set(former).subtracting(removed).union(added.map { StoragePath.normalized($0) })
        return kept.sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    }

    /// The folders of the system. A user who may name a file there as a disk is root on the server.
    private static let systemFolders: Set<String> = [
        "/", "/boot", "/dev", "/etc", "/home", "/lib", "/proc", "/root", "/run", "/sys", "/usr", "/var", "/var/lib", "/var/lib/ovm",
    ]

    private func checkAllowedDiskPaths(_ change: PoolSettingsChange) throws(Refused) {
        for path in change.allowedDiskPaths + change.disallowedDiskPaths {
            guard StoragePath.isAbsolute(path), !StoragePath.climbs(path), path.utf8.count <= PoolLimits.pathBytes else {
                throw Refused(.invalidValue, .allowedPathInvalid(limit: PoolLimits.pathBytes))
            }
        }
        if let folder = change.allowedDiskPaths.map({ StoragePath.normalized($0) }).first(where: Self.systemFolders.contains) {
            throw Refused(.invalidValue, .systemFolderNotAllowed(folder: folder))
        }
        for path in change.allowedDiskPaths.prefix(PoolLimits.allowedDiskPaths) {
            if let overlap = UserDiskPaths(state).refusal(ofPath: StoragePath.normalized(path)) { throw Refused(.invalidValue, overlap) }
        }
        let count = change.allowedDiskPaths.count + change.disallowedDiskPaths.count
        let present = Self.paths(state.settings.allowedDiskPaths, adding: change.allowedDiskPaths, removing: change.disallowedDiskPaths)
        for path in change.disallowedDiskPaths { try requireReleased(StoragePath.normalized(path), remaining: present) }
        guard max(count, present.count) <= PoolLimits.allowedDiskPaths else {
            throw Refused(.invalidValue, .tooManyAllowedPaths(limit: PoolLimits.allowedDiskPaths))
        }
    }

    /// Without this refusal, a wrong path would look like success, and the real folder would stay open.
    private func requireReleased(_ path: String, remaining: [String]) throws(Refused) {
        guard !state.settings.allowedDiskPaths.contains(path) else { return }
        guard let folder = state.settings.allowedDiskPaths.first(where: { remaining.contains($0) && StoragePath.isBelow(path, $0) }) else {
            throw Refused(.invalidValue, .pathIsNotAllowed(path: path))
        }
        throw Refused(.invalidValue, .pathInsideAllowedFolder(path: path, folder: folder))
    }

    private func check(_ change: PoolSettingsChange) throws(Refused) {
        try checkAllowedDiskPaths(change)
        if let ratio = change.overcommitRatio, !PoolLimits.overcommitRatio.contains(ratio) {
            throw Refused(.invalidValue, .overcommitRatioOutOfRange(ratio: ratio))
        }
        if let threshold = change.capacity.balanceThreshold, !CapacitySettings.thresholds.contains(threshold) {
            throw Refused(.invalidValue, .balanceThresholdOutOfRange)
        }
        if let seconds = change.capacity.balanceQuietSeconds, !CapacitySettings.quietSeconds.contains(seconds) {
            throw Refused(.invalidValue, .balanceQuietTimeOutOfRange)
        }
        if let limit = change.voterLimit, !PoolLimits.voterLimits.contains(limit) {
            throw Refused(.invalidValue, .voterLimitInvalid(limit: limit))
        }
        if let time = change.voterReplacement {
            let seconds = time.components.seconds
            guard time == .seconds(seconds), PoolLimits.voterReplacementSeconds.contains(Int(seconds)) else {
                throw Refused(.invalidValue, .voterReplacementOutOfRange)
            }
        }
    }

    /// One message for each difference between the former settings and those of the state.
    func changes(since former: PoolSettings) -> [Message] {
        var changes = AvailabilityReview.changes(from: former.availability, to: state.settings.availability)
        if state.settings.voters != former.voters {
            let names = state.settings.voters.map { state.directory[$0].name }
            changes.append(state.settings.voters.isEmpty ? .votersChosenByPool : .votersChosen(servers: names))
        }
        if state.settings.overcommitRatio != former.overcommitRatio {
            changes.append(.overcommitRatioChanged(former: former.overcommitRatio, ratio: state.settings.overcommitRatio))
        }
        if state.settings.requiresSecondFactor != former.requiresSecondFactor {
            changes.append(.secondFactorRequirementChanged(on: state.settings.requiresSecondFactor))
        }
        if state.settings.address != former.address || state.settings.addressName != former.addressName {
            changes.append(.poolAddressChanged(address: state.settings.address?.description, name: state.settings.addressName))
        }
        if state.settings.migrationNetwork != former.migrationNetwork {
            changes.append(.migrationNetworkChanged(subnet: state.settings.migrationNetwork?.description))
        }
        let capacity = state.settings.capacity
        if capacity.admission != former.capacity.admission { changes.append(.admissionChanged(admission: capacity.admission.rawValue)) }
        if capacity != former.capacity.changed(by: CapacityChange(admission: capacity.admission)) {
            changes.append(
                .automaticBalanceChanged(
                    on: capacity.isBalanceAutomatic, threshold: capacity.balanceThreshold, seconds: capacity.balanceQuietSeconds))
        }
        if state.settings.voterLimit != former.voterLimit {
            changes.append(.voterLimitChanged(former: former.voterLimit, limit: state.settings.voterLimit))
        }
        if state.settings.voterReplacement != former.voterReplacement {
            let (now, before) = (state.settings.voterReplacement.components.seconds, former.voterReplacement.components.seconds)
            changes.append(.voterReplacementChanged(former: before, seconds: now))
        }
        for path in state.settings.allowedDiskPaths where !former.allowedDiskPaths.contains(path) {
            changes.append(.diskPathAllowed(path: path))
        }
        for path in former.allowedDiskPaths where !state.settings.allowedDiskPaths.contains(path) {
            if state.settings.allowedDiskPaths.contains(where: { StoragePath.isBelow(path, $0) }) {
                changes.append(.diskPathStillCovered(path: path))
                continue
            }
            changes.append(.diskPathDisallowed(path: path))
        }
        return changes
    }
}
