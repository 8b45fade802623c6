import MachineLifecycle
import PoolModel

extension PoolState {
    mutating func createPool(_ foundation: PoolFoundation, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        guard pool == nil else { throw Refused(.poolExists, "The pool already exists. Nothing needs to be done.") }
        let characters = "letters, digits, dots, hyphens or underscores. Begin with a letter or digit."
        guard NameRule.accepts(foundation.name, longest: 63) else {
            throw Refused(.invalidValue, "The pool's name is not allowed. Use 1 to 63 \(characters)")
        }
        guard NameRule.accepts(foundation.account.name, longest: 64) else {
            throw Refused(.invalidValue, "The first account's name is not allowed. Use 1 to 64 \(characters)")
        }
        guard foundation.account.role == .administrator, foundation.account.lifetimeMilliseconds == nil else {
            throw Refused(
                .invalidValue, "The first account must be an administrator and must not expire. Create the pool with such an account.")
        }
        pool = PoolSummary(pool: foundation.pool, name: foundation.name, authority: foundation.authority)
        let server = add(foundation.founder)
        store(newAccount(foundation.account, groups: []))
        note(entry, .pool, foundation.name, .poolCreated, "Pool \"\(foundation.name)\" was created on server \(foundation.founder.name).")
        return .server(server)
    }

    mutating func raiseFormat(_ version: Int, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        guard version > formatVersion else {
            throw Refused(.formatNotRaised, "The pool already uses data format \(formatVersion). Nothing needs to be done.")
        }
        let unready = activeServers.filter { $0.formatVersion < version }
        guard unready.isEmpty else { throw Self.unsupported(format: version, by: unready) }
        formatVersion = version
        note(entry, .pool, pool?.name ?? "", .formatRaised, "The pool now uses data format \(version).")
        return .none
    }

    static func unsupported(format version: Int, by servers: [Server]) -> Refused {
        let names = servers.map(\.name.text).joined(separator: ", ")
        return Refused(
            .formatNotRaised,
            "Data format \(version) is not supported by these servers: \(names). Install the newest agent on them first.")
    }

    /// Records that an operator started the pool again on one server. The servers that were left out must join again.
    mutating func recover(without lost: [ServerID], _ entry: PoolEntry) throws(Refused) -> CommandResult {
        guard case .master(let survivor) = entry.principal else { return .none }
        let left = lost.compactMap { servers[$0] }.filter { !$0.isRemoved && $0.id != survivor }
        let names = left.map(\.name).sorted().map(\.text)
        let told = names.prefix(10).joined(separator: ", ") + (names.count > 10 ? " and \(names.count - 10) more" : "")
        note(
            entry, .pool, pool?.name ?? "", .poolRecovered,
            """
            The pool was recovered from the data of server \(servers[survivor]?.name.text ?? "\(survivor)"). These servers are no longer \
            in the pool: \(told). Changes that were stored only on those servers are lost.
            """)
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
                throw Refused(
                    .invalidValue,
                    "Server \(server.name) is not connected, so it cannot vote. Choose among the active servers of `ovm server ls`.")
            }
            chosen.insert(server.id)
        }
        guard references.isEmpty || chosen.count == references.count && PoolLimits.voterLimits.contains(chosen.count) else {
            throw Refused(.invalidValue, "The voters must be 1, 3, 5 or 7 different servers. Choose them from `ovm server ls`.")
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
                throw Refused(
                    .invalidValue,
                    """
                    The disk path is invalid. Enter an absolute path such as /OVS/users, without ".." and \
                    with at most \(PoolLimits.pathBytes) bytes.
                    """)
            }
        }
        if let folder = change.allowedDiskPaths.map({ StoragePath.normalized($0) }).first(where: Self.systemFolders.contains) {
            throw Refused(
                .invalidValue,
                """
                The folder \(folder) contains system files, so you cannot allow users to keep disks there. \
                Choose a folder that contains only disks.
                """
            )
        }
        let count = change.allowedDiskPaths.count + change.disallowedDiskPaths.count
        let present = Self.paths(settings.allowedDiskPaths, adding: change.allowedDiskPaths, removing: change.disallowedDiskPaths)
        for path in change.disallowedDiskPaths { try requireReleased(StoragePath.normalized(path), remaining: present) }
        guard max(count, present.count) <= PoolLimits.allowedDiskPaths else {
            throw Refused(
                .invalidValue,
                """
                You can allow at most \(PoolLimits.allowedDiskPaths) paths. Add fewer paths, or remove one first: `ovm pool set \
                --disallow-disk-path PATH`.
                """)
        }
    }

    /// Without this refusal, a wrong path would look like success, and the real folder would stay open.
    private func requireReleased(_ path: String, remaining: [String]) throws(Refused) {
        guard !settings.allowedDiskPaths.contains(path) else { return }
        guard let folder = settings.allowedDiskPaths.first(where: { remaining.contains($0) && StoragePath.isBelow(path, $0) }) else {
            throw Refused(
                .invalidValue,
                "\(PoolLimits.bounded(path)) is not one of the allowed paths. Run `ovm pool settings` to see these paths.")
        }
        throw Refused(
            .invalidValue,
            """
            \(PoolLimits.bounded(path)) is inside the allowed folder \(PoolLimits.bounded(folder)). You can only disallow the whole \
            folder: `ovm pool set --disallow-disk-path \(PoolLimits.bounded(folder).shellWord)`.
            """)
    }

    private func check(_ change: PoolSettingsChange) throws(Refused) {
        try checkAllowedDiskPaths(change)
        if let ratio = change.overcommitRatio, !PoolLimits.overcommitRatio.contains(ratio) {
            throw Refused(
                .invalidValue, "The CPU overcommit ratio must be from 1 to 64, but the request has \(ratio). Choose a ratio in this range.")
        }
        if let limit = change.voterLimit, !PoolLimits.voterLimits.contains(limit) {
            throw Refused(.invalidValue, "The maximum number of voting servers cannot be \(limit). Choose 1, 3, 5 or 7.")
        }
        if let time = change.voterReplacement {
            let seconds = time.components.seconds
            guard time == .seconds(seconds), PoolLimits.voterReplacementSeconds.contains(Int(seconds)) else {
                throw Refused(
                    .invalidValue,
                    "The setting `voter-replacement` must be from 10 seconds to 30 days. Choose a delay in this range, in whole seconds.")
            }
        }
    }

    private mutating func noteSettings(changedFrom former: PoolSettings, _ entry: PoolEntry) {
        var texts: [String] = []
        if settings.voters != former.voters {
            let names = Self.enumeration(settings.voters.map { directory[$0].name })
            texts.append(settings.voters.isEmpty ? "The pool now chooses its voters itself." : "The chosen voters are now \(names).")
        }
        if settings.overcommitRatio != former.overcommitRatio {
            texts.append("The CPU overcommit ratio was changed from \(former.overcommitRatio) to \(settings.overcommitRatio).")
        }
        if settings.voterLimit != former.voterLimit {
            texts.append(
                """
                The maximum number of servers that vote for the master was changed from \(former.voterLimit) to \(settings.voterLimit).
                """)
        }
        if settings.voterReplacement != former.voterReplacement {
            let (now, before) = (settings.voterReplacement.components.seconds, former.voterReplacement.components.seconds)
            texts.append(
                """
                The setting --voter-replacement was changed from \(before) s to \(now) s.
                """)
        }
        for path in settings.allowedDiskPaths where !former.allowedDiskPaths.contains(path) {
            texts.append(
                "Accounts with the role `user` or `manager` are now allowed to attach disk files from \(PoolLimits.bounded(path)).")
        }
        for path in former.allowedDiskPaths where !settings.allowedDiskPaths.contains(path) {
            if settings.allowedDiskPaths.contains(where: { StoragePath.isBelow(path, $0) }) {
                texts.append(
                    """
                    \(PoolLimits.bounded(path)) was removed from the user disk paths (the folders in which users may keep disks). Users \
                    can still use the folder, because a parent folder is in that list.
                    """)
                continue
            }
            texts.append(
                "Accounts with the role `user` or `manager` are no longer allowed to attach disk files from \(PoolLimits.bounded(path))."
            )
        }
        for text in texts { note(entry, .pool, pool?.name ?? "", .settingChanged, text) }
    }
}
