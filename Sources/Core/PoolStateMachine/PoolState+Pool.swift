import MachineLifecycle
import PoolModel

extension PoolState {
    mutating func createPool(_ foundation: PoolFoundation, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        guard pool == nil else { throw Refused(.poolExists, .poolAlreadyExists) }
        guard NameRule.accepts(foundation.name, longest: 63) else {
            throw Refused(.invalidValue, .poolNameInvalid)
        }
        guard NameRule.accepts(foundation.account.name, longest: 64) else {
            throw Refused(.invalidValue, .firstAccountNameInvalid)
        }
        guard foundation.account.role == .administrator, foundation.account.lifetimeMilliseconds == nil else {
            throw Refused(.invalidValue, .firstAccountNotAdministrator)
        }
        pool = PoolSummary(pool: foundation.pool, name: foundation.name, authority: foundation.authority)
        let server = add(foundation.founder)
        store(newAccount(foundation.account, groups: []))
        note(entry, .pool, foundation.name, .poolCreated, .poolWasCreated(pool: foundation.name, server: foundation.founder.name))
        return .server(server)
    }

    mutating func raiseFormat(_ version: Int, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        guard version > formatVersion else {
            throw Refused(.formatNotRaised, .formatAlreadyUsed(version: formatVersion))
        }
        let unready = activeServers.filter { $0.formatVersion < version }
        guard unready.isEmpty else { throw Self.unsupported(format: version, by: unready) }
        formatVersion = version
        note(entry, .pool, pool?.name ?? "", .formatRaised, .formatWasRaised(version: version))
        return .none
    }

    static func unsupported(format version: Int, by servers: [Server]) -> Refused {
        Refused(.formatNotRaised, .formatNotSupported(version: version, servers: servers.map(\.name)))
    }

    /// Records that an operator started the pool again on one server. The servers that were left out must join again.
    mutating func recover(without lost: [ServerID], _ entry: PoolEntry) throws(Refused) -> CommandResult {
        guard case .master(let survivor) = entry.principal else { return .none }
        let left = lost.compactMap { servers[$0] }.filter { !$0.isRemoved && $0.id != survivor }
        let names = left.map(\.name).sorted().map(\.text)

        note(
            entry, .pool, pool?.name ?? "", .poolRecovered,
            .poolWasRecovered(
                server: servers[survivor]?.name.text ?? survivor.description, lost: Array(names.prefix(10)), rest: max(0, names.count - 10))
        )
        for server in left {
            servers[server.id]?.leaveOut()
            servers[server.id]?.blockedReason = nil
        }
        for server in left { lose(server, entry) }
        if !settings.voters.isEmpty { (settings.voters, settings.changedAt) = ([], appliedIndex) }
        return .none
    }

    mutating func changeSettings(_ change: PoolSettingsChange, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        try check(change)
        let voters = try change.voters.map { (references) throws(Refused) in try self.voters(references) }
        if change.correctsTime { correctTime(entry) }
        let former = settings
        settings.voters = voters ?? former.voters
        settings.overcommitRatio = change.overcommitRatio ?? former.overcommitRatio
        settings.voterLimit = change.voterLimit ?? former.voterLimit
        settings.voterReplacement = change.voterReplacement ?? former.voterReplacement
        settings.allowedDiskPaths = Self.paths(
            former.allowedDiskPaths, adding: change.allowedDiskPaths, removing: change.disallowedDiskPaths)
        guard settings != former else { return .none }
        settings.changedAt = appliedIndex
        noteSettings(changedFrom: former, entry)
        return .none
    }

    private func voters(_ references: [MemberReference]) throws(Refused) -> [ServerID] {
        var chosen: Set<ServerID> = []
        for reference in references.prefix(PoolLimits.servers) {
            let server = try activeServer(try number(of: reference))
            guard directory[server.id].isHeard else {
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
        let count = change.allowedDiskPaths.count + change.disallowedDiskPaths.count
        let present = Self.paths(settings.allowedDiskPaths, adding: change.allowedDiskPaths, removing: change.disallowedDiskPaths)
        for path in change.disallowedDiskPaths { try requireReleased(StoragePath.normalized(path), remaining: present) }
        guard max(count, present.count) <= PoolLimits.allowedDiskPaths else {
            throw Refused(.invalidValue, .tooManyAllowedPaths(limit: PoolLimits.allowedDiskPaths))
        }
    }

    /// Without this refusal, a wrong path would look like success, and the real folder would stay open.
    private func requireReleased(_ path: String, remaining: [String]) throws(Refused) {
        guard !settings.allowedDiskPaths.contains(path) else { return }
        guard let folder = settings.allowedDiskPaths.first(where: { remaining.contains($0) && StoragePath.isBelow(path, $0) }) else {
            throw Refused(.invalidValue, .pathIsNotAllowed(path: path))
        }
        throw Refused(.invalidValue, .pathInsideAllowedFolder(path: path, folder: folder))
    }

    private func check(_ change: PoolSettingsChange) throws(Refused) {
        try checkAllowedDiskPaths(change)
        if let ratio = change.overcommitRatio, !PoolLimits.overcommitRatio.contains(ratio) {
            throw Refused(.invalidValue, .overcommitRatioOutOfRange(ratio: ratio))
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

    private mutating func noteSettings(changedFrom former: PoolSettings, _ entry: PoolEntry) {
        var changes: [Message] = []
        if settings.voters != former.voters {
            let names = settings.voters.map { directory[$0].name }
            changes.append(settings.voters.isEmpty ? .votersChosenByPool : .votersChosen(servers: names))
        }
        if settings.overcommitRatio != former.overcommitRatio {
            changes.append(.overcommitRatioChanged(former: former.overcommitRatio, ratio: settings.overcommitRatio))
        }
        if settings.voterLimit != former.voterLimit {
            changes.append(.voterLimitChanged(former: former.voterLimit, limit: settings.voterLimit))
        }
        if settings.voterReplacement != former.voterReplacement {
            let (now, before) = (settings.voterReplacement.components.seconds, former.voterReplacement.components.seconds)
            changes.append(.voterReplacementChanged(former: before, seconds: now))
        }
        for path in settings.allowedDiskPaths where !former.allowedDiskPaths.contains(path) {
            changes.append(.diskPathAllowed(path: path))
        }
        for path in former.allowedDiskPaths where !settings.allowedDiskPaths.contains(path) {
            if settings.allowedDiskPaths.contains(where: { StoragePath.isBelow(path, $0) }) {
                changes.append(.diskPathStillCovered(path: path))
                continue
            }
            changes.append(.diskPathDisallowed(path: path))
        }
        for change in changes { note(entry, .pool, pool?.name ?? "", .settingChanged, change) }
    }
}
