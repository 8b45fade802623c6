import PoolModel

// A virtual machine's configuration can name files, programs and devices of its server, which opens them as root. So an account with less
// than the role administrator may choose only harmless settings, and only disks on released storage or volumes that it may use.
extension PoolState {
    /// Refuses settings and disks that the requester may not choose.
    ///
    /// This checks only what a command adds. A machine keeps what an administrator has chosen before.
    ///
    /// - Parameters:
    ///   - settings: the settings that can reach the server. Nil if nobody has looked for them.
    ///   - disks: the disks that the command adds.
    ///   - plan: the volumes that the command creates.
    func requireHostAccess(
        to settings: [String]?, _ disks: [MachineDisk], creating plan: [PlannedVolume] = [], _ entry: PoolEntry
    ) throws(Refused) {
        guard !mayReachHosts(entry.principal) else { return try checkVolumes(at: disks) }
        guard let settings else {
            throw Refused(
                .administratorNeeded,
                "The agent that received the request is too old to check the configuration. Ask an administrator to update that agent.")
        }
        let created = Set(plan.map { path(of: $0.volume) })
        let others = disks.filter { !created.contains(StoragePath.normalized($0.path)) }
        let foreign = others.filter { !mayName($0, entry) }.map(\.path)
        guard !settings.isEmpty || !foreign.isEmpty else {
            try checkVolumes(at: disks)
            return try requireNoForeignDisk(others, entry)
        }
        guard !foreign.isEmpty else {
            throw Refused(
                .administratorNeeded,
                """
                Your values for these settings give access to the server itself, so they need an administrator: \
                \(Self.phrases(for: settings)). \(Self.advice(against: settings))
                """)
        }
        guard settings.isEmpty else {
            throw Refused(
                .administratorNeeded,
                """
                Only an administrator may use \(Self.list(foreign)) as a disk. The vm.cfg also has settings that only an administrator may \
                choose (\(Self.phrases(for: settings))). Ask an administrator to make this change.
                """)
        }
        let released = self.settings.allowedDiskPaths
        let remedy: String
        if foreign.contains(where: isReleased) {
            remedy = "Choose another disk, or ask an administrator to make this change."
        } else if !released.isEmpty {
            remedy = "Use a disk in \(Self.list(released)) instead, or ask an administrator to make this change."
        } else if !repositories.isEmpty {
            remedy = "Create a new disk with `ovm disk create`, or ask an administrator to make this change."
        } else {
            remedy =
                """
                Ask an administrator to add the disk for you. The administrator can also give all users access to the disk's folder (`ovm \
                pool set --allow-disk-path FOLDER`).
                """
        }
        throw Refused(.administratorNeeded, "Only an administrator may use \(Self.list(foreign)) as a disk. \(remedy)")
    }

    private static func phrases(for settings: [String]) -> String {
        PoolLimits.bounded(settings.prefix(PoolLimits.hostSettings).map(phrase).joined(separator: "; "))
    }

    /// Turns `disk xvda (script, format)` into "`script` and `format` for disk xvda", and `kernel` into "`kernel`".
    private static func phrase(for setting: String) -> String {
        // Words with a blank describe something, and are no key.
        func quoted(_ words: Substring) -> String { words.contains(" ") ? String(words) : "`\(words)`" }
        guard setting.hasSuffix(")"), let start = setting.firstIndex(of: "(") else { return quoted(setting[...]) }
        let parameters = setting[start...].dropFirst().dropLast().split(separator: ",").map { quoted($0.drop { $0 == " " }) }
        return "\(enumeration(parameters)) for \(setting[..<start].dropLast())"
    }

    /// Tells a user how to do without settings that only an administrator may choose.
    ///
    /// - Parameter settings: each is a key, or a device with its parameters, such as `disk xvda (script, format)`.
    private static func advice(against settings: [String]) -> String {
        let parameters = settings.flatMap { setting -> [Substring] in
            guard setting.hasPrefix("disk "), let start = setting.firstIndex(of: "(") else { return [""] }
            return setting[start...].split { "(), ".contains($0) }
        }
        guard parameters.contains("format") else { return "Remove these settings, or ask an administrator to make this change." }
        // The user must not simply remove the format, because the image would then be read as raw.
        let conversion =
            "Users may attach only raw disks. Convert the disk file with `ovm disk import FILE`, and use the path of the new disk."
        let others = parameters.allSatisfy { $0 == "format" } ? "" : " Remove the other listed settings."
        return "\(conversion)\(others) If you cannot, ask an administrator to make this change."
    }

    /// Whether a person may choose everything in a configuration. Such a person is root on every server. A manager is not, and neither is
    /// the token of an administrator with a lower scope.
    func mayReachHosts(_ principal: Principal) -> Bool { role(of: principal) == .administrator }

    /// Refuses volumes that cannot be disks of a machine in this way. This holds for all accounts.
    private func checkVolumes(at disks: [MachineDisk]) throws(Refused) {
        guard !volumes.isEmpty else { return }
        for disk in disks {
            guard let volume = volumes.at(disk.path) else { continue }
            guard volume.kind == .disk || !disk.access.isWritten else {
                throw Refused(
                    .volumeStateForbids,
                    """
                    \(volume.subject) is read-only, but the request asks for write access. Set the access mode in the vm.cfg to `r`, or \
                    use a writable disk.
                    """)
            }
            switch volume.state {
            case .making, .ready, .resizing: break
            case .deleting, .failed: try requireReady(volume)
            }
        }
    }

    /// Whether a user may name this disk.
    private func mayName(_ disk: MachineDisk, _ entry: PoolEntry) -> Bool {
        if let volume = volumes.at(disk.path) { return mayUse(volume, isWritten: disk.access.isWritten, entry) }
        return isReleased(disk.path) && !isHiddenInRepository(disk.path)
    }

    /// Whether the requester may open a volume: it belongs to the account or to one of its groups, or it is approved and only read.
    func mayUse(_ volume: Volume, isWritten: Bool, _ entry: PoolEntry) -> Bool {
        usableMachines(of: entry.principal).sees(owner: volume.owner, group: volume.group) || volume.isApproved && !isWritten
    }

    /// Whether the path has a name with a dot at its beginning within a repository. Drafts and deleted volumes of all users are there.
    private func isHiddenInRepository(_ path: String) -> Bool {
        repositories.values.contains { StoragePath.isBelow(path, $0.place.path(of: "")) }
            && path.utf8.split(separator: UInt8(ascii: "/")).contains { $0.first == UInt8(ascii: ".") }
    }

    /// Refuses disks of virtual machines that the requester does not see. They may be in the same released folder.
    private func requireNoForeignDisk(_ disks: [MachineDisk], _ entry: PoolEntry) throws(Refused) {
        let visibility = visibility(of: entry.principal)
        let foreign = disks.filter { disk in
            // Two machines can agree to share a disk. That needs the consent of both, so the access counts as exclusive here.
            let access = MachineDisk(disk.path, disk.access.isWritten ? .write : .read)
            return machines.conflicting(with: access).contains { id in machines[id].map { !visibility.sees($0) } ?? false }
        }
        guard !foreign.isEmpty else { return }
        throw Refused(
            .administratorNeeded,
            """
            A virtual machine of another user already uses \(Self.list(foreign.map(\.path))). Choose another disk, or ask an \
            administrator to make this change.
            """)
    }

    /// Whether users may name this disk. The servers check links, because only they can see them.
    private func isReleased(_ path: String) -> Bool {
        settings.allowedDiskPaths.contains { StoragePath.isAt(path, orBelow: $0) } && !isSavedState(path)
    }

    /// Whether the path may be in a folder in which a pool stores the memory of suspended machines. It has the secrets of all guests.
    private func isSavedState(_ path: String) -> Bool {
        path.utf8.split(separator: UInt8(ascii: "/")).contains { $0.elementsEqual(SavedStateLocation.folderInRoot.utf8) }
    }

    /// Returns texts from a request as one text of limited length.
    private static func list(_ texts: [String]) -> String {
        let shown = texts.prefix(PoolLimits.hostSettings).joined(separator: ", ")
        return PoolLimits.bounded(texts.count > PoolLimits.hostSettings ? "\(shown) and others" : shown)
    }
}
