import AgentPorts
import APIDocuments
package import Backups
package import MachineDrafts
package import PoolModel
package import PoolRequests
package import PoolStateMachine
import PoolViews
import VMConfigFile

/// Makes the command that restores a machine from its backup. The backup is hostile input: its vm.cfg is read like a new one, and none of
/// its paths is used.
package struct MachineRestore {
    /// The differences between the result and the backup, in sentences.
    package private(set) var notes: [String] = []
    /// Whether this is a part of the dry run of a pool, whose ISO files do not exist yet.
    package var isTrial = false
    /// The boot files that this server lacks. A new machine gets them from the backup.
    package var lostBootFiles: Set<String> = []
    /// The commands that make these files. They come before the machine's own command.
    package private(set) var preparations: [PoolCommand] = []
    private let source: RestoreSource
    private let saved: SavedMachine
    private let original: DomainConfiguration
    private let state: PoolView
    private let review: HypervisorReview
    private var volumes: RestoredVolumes
    /// The lineages of the disks that go to the bin, by device. The new disks take their places.
    private var inherited: [String: String] = [:]
    /// The repositories of an existing machine, by device. Its disks may have moved since the backup.
    private var homes: [(device: String, repository: Repository)] = []

    /// - Parameter repository: the name of the repository for all disks. Nil prefers their former ones.
    package init(
        _ source: RestoreSource, _ saved: SavedMachine, repository: String?, beside survivors: SurvivingFiles = SurvivingFiles(),
        _ state: PoolView, _ review: HypervisorReview
    ) throws(APIRefusal) {
        self.source = source
        self.saved = saved
        self.state = state
        self.review = review
        let uuid: UniqueIdentifier? = try MachineReading.parse(saved.configuration).settings.uuid.flatMap { UniqueIdentifier($0) }
        let present: String = uuid.flatMap { state.machine(withUUID: $0) }?.configuration ?? ""
        original = try MachineReading.parse(state.secrets.sealing(configuration: saved.configuration, like: present))
        volumes = try RestoredVolumes(from: source, repository: repository, beside: survivors, state)
        volumes.tagKeys = Set(saved.spec.tags.compactMap { TagSelector($0)?.key.text })
        if source.isDoubtful(in: state) {
            notes.append("The backup is doubtful: it may lack a write, or may not show one moment. Check the guest's data.")
        }
        if source.allowsHoles {
            notes.append("Pieces that cannot be read become zeros. An event lists them for each disk: `ovm event ls`.")
        }
    }

    /// The paths of the kernel and the ramdisk.
    package var bootFiles: [String] { original.settings.ownBootFiles }

    // MARK: A new machine

    /// The machine itself if the pool no longer has it, and a copy otherwise.
    ///
    /// - Parameters:
    ///   - name: asks for a copy with this name.
    ///   - mustBeOriginal: never makes a copy. Of two requests at once, the pool then refuses the second one.
    package mutating func newMachine(
        named name: VirtualMachineName?, group: GroupReference?, by caller: Caller, mustBeOriginal: Bool = false
    )
        throws(APIRefusal) -> PoolCommand
    {
        let former = try MachineReading.name(source.backup.subject.name)
        let isCopy = !mustBeOriginal && (source.namesake(in: state) != nil || name ?? former != former)
        let name = name ?? freeName(like: former)
        var settings = isCopy ? original.settings.copied(as: name.text) : original.settings
        if isCopy, saved.spec.guest?.cloudInit != nil {
            notes.append("The copy has a new UUID, new MAC addresses, new IP addresses, its own host name and no tags.")
        } else if isCopy {
            notes.append(
                """
                The copy has a new UUID, new MAC addresses and no tags. Its guest still has the host name and any fixed IP address of \
                "\(former)", so do not run both in one network.
                """)
        } else {
            settings.uuid = source.backup.subject.identifier.description
            if name != former { notes.append("The machine has the name \"\(name)\", because another machine has its former name.") }
            keepAddresses(&settings, isAdministrator: caller.role == .administrator)
        }
        if isCopy { notes += original.settings.warningsOfCopy.map(\.advice.text) }
        let group = group ?? source.group(in: state).map { .numbered($0.id) }
        if group == nil, !isTrial, let former = source.backup.subject.labels["groupName"] {
            notes.append("The pool lacks the machine's former group \(APIRefusal.shown(former)).")
        }
        try restoreDisks(&settings, for: name, group: group, volumeAccess(in: group), keepsNames: !isCopy, shares: mustBeOriginal)
        try restoreBootFiles(&settings, for: name)
        for rule in (saved.rules ?? []).prefix(16) where !mustBeOriginal && !isCopy {
            notes.append("The machine is no longer in the rule \(APIRefusal.shown(rule)). `ovm rule set NAME --add \(name)` adds it.")
        }
        for disk in settings.disks where disk.access.isShared && !mustBeOriginal {
            notes.append("The machine gets a disk of its own as \(disk.virtualDevice), and no longer shares it with other machines.")
        }
        let text = settings == original.settings ? original.text : settings.canonicalText()
        let read = try MachineReading(text, named: name.text)
        let definition = MachineDefinition(
            name: name, uuid: read.uuid, configuration: text, requirements: read.requirements, preferredServers: [],
            configuredName: read.configuredName, group: group, hostSettings: review.hostSettings(of: read.configuration),
            volumes: volumes.definitions)
        let owner = caller.role >= .manager ? source.owner(in: state, for: group) : nil
        let machine = try ReturningMachine(
            definition, saved.spec.allowed(for: caller), isCopy: isCopy, owner: owner?.id, by: caller.principal, state)
        notes += machine.notes
        return machine.command
    }

    /// A restore must not write to the server's own folders, so these files become volumes. They get no group, because a user must not
    /// choose what a server reads as a kernel.
    private mutating func restoreBootFiles(_ settings: inout DomainSettings, for name: VirtualMachineName) throws(APIRefusal) {
        let folders: [Repository] = state.repositories.filter { $0.place.kind.hasFiles && $0.job == nil }
        let home: Repository? = folders.first { volumes.definitions.first?.repository == .numbered($0.id) } ?? folders.first
        for file in BootFile.allCases {
            guard let path = file.path(in: settings), source.has(file.image) else { continue }
            guard lostBootFiles.contains(path) else {
                notes.append("The machine boots from the server's file \(APIRefusal.shown(path)), which may differ from the saved one.")
                continue
            }
            guard let home else {
                notes.append("The boot file \(APIRefusal.shown(path)) comes back only if the pool has a repository in a folder.")
                continue
            }
            var files: RestoredVolumes = try RestoredVolumes(from: source, repository: home.name.text, beside: volumes.survivors, state)
            let stem: String = "\(name.text.prefix(70))-\(file.rawValue)"
            let restored: String = try files.add(file.image, .iso, named: stem, after: stem, formerRepository: nil, group: nil)
            settings[keyPath: file.setting] = restored
            preparations += files.definitions.map { .createVolume($0) }
            notes.append("This server lacks the boot file \(APIRefusal.shown(path)). The machine gets it from the backup, as \(restored).")
        }
    }

    private func freeName(like name: VirtualMachineName) -> VirtualMachineName {
        let others = (1...99).compactMap { VirtualMachineName("\(name.text.prefix(60))-restored\($0 > 1 ? "\($0)" : "")") }
        return ([name] + others).first { state.machine(named: $0) == nil } ?? name
    }

    /// Only an administrator may choose a MAC address, and no two machines may have the same one.
    private mutating func keepAddresses(_ settings: inout DomainSettings, isAdministrator: Bool) {
        for index in settings.interfaces.indices {
            guard let mac = settings.interfaces[index].mac else { continue }
            let other = state.machines.first { $0.requirements.interfaces.contains { $0.address == mac.value } }
            guard !isAdministrator || other != nil else { continue }
            settings.interfaces[index].mac = nil
            let reason = isAdministrator ? "\"\(other?.name.text ?? "")\" has that one now" : "only an administrator may choose one"
            notes.append("The interface with the MAC address \(mac) gets a new address, because \(reason).")
        }
    }

    // MARK: Disks

    /// Gives each disk of the backup a new volume. Each other device gets an ISO file of this pool, or is left out.
    ///
    /// - Parameters:
    ///   - shares: gives the machine the shared disks that have come back with another machine.
    ///   - present: the devices that may stay as they are, because the machine has them now.
    private mutating func restoreDisks(
        _ settings: inout DomainSettings, for name: VirtualMachineName, group: GroupReference?, _ access: VolumeAccess, keepsNames: Bool,
        shares: Bool = false, present: [DiskConfiguration] = []
    ) throws(APIRefusal) {
        for file in BootFile.allCases where !source.has(file.image) {
            guard let path = file.path(in: settings) else { continue }
            notes.append("The backup lacks the boot file \(APIRefusal.shown(path)). The machine starts only on a server that has it.")
        }
        var disks: [DiskConfiguration] = []
        for var disk in settings.disks {
            let known = saved.disks.first { $0.device == disk.virtualDevice }
            if shares, source.has(disk.virtualDevice), let volume = sharedVolume(known, for: disk, access) {
                (disk.script, disk.target) = (nil, state.path(of: volume))
                notes.append("The shared disk \"\(volume.name)\" comes from the backup of another machine that has it.")
            } else if source.has(disk.virtualDevice) {
                disk.script = nil
                disk.target = try volumes.add(
                    disk.virtualDevice, known?.isISO == true ? .iso : .disk, named: keepsNames ? known?.volume : nil, after: name.text,
                    formerRepository: repositoryName(for: disk.virtualDevice, formerly: known?.repository), group: group,
                    lineage: keepsNames ? lineage(of: known, for: disk, shares: shares) : inherited[disk.virtualDevice])
            } else if let kept = present.first(where: { $0.virtualDevice == disk.virtualDevice }), !disk.isCDROM || !kept.isCDROM {
                // The disk may have moved since the backup has left it out, or may have taken the place of a CD drive.
                disk = kept
                notes.append("The machine keeps \(disk.virtualDevice) as it is now, because the backup does not have it.")
            } else if disk.target.isEmpty || present.contains(disk) {
                // The device needs nothing from the backup.
            } else if let iso = known.flatMap({ VolumeName($0.volume) }).flatMap(state.volume(named:)), disk.access == .read,
                access.mayInsert(iso)
            {
                disk.target = state.path(of: iso)
            } else {
                let result = disk.isCDROM ? "The drive is empty." : "The machine does not have it. `ovm vm disk attach` attaches a disk."
                if !isTrial || known?.isISO != true {
                    notes.append("The backup lacks \(APIRefusal.shown(disk.virtualDevice)) (\(APIRefusal.shown(disk.target))). \(result)")
                }
                disk.target = ""
                if !disk.isCDROM { continue }
            }
            disks.append(disk)
        }
        settings.disks = disks
        notes += volumes.notes
        guard let lost = source.devices.first(where: { device in !disks.contains { $0.virtualDevice == device } }) else { return }
        throw source.damaged("Its vm.cfg does not have the disk \(APIRefusal.shown(lost)).")
    }

    /// Nil if the new volume is only a copy of a disk that other machines have. Two disks with one lineage would be taken for each other.
    private func lineage(of known: SavedMachine.Disk?, for disk: DiskConfiguration, shares: Bool) -> String? {
        guard let lineage = known?.lineage, shares || disk.access == .write else { return nil }
        let identity: UniqueIdentifier? = UniqueIdentifier(lineage)
        return state.volumes.contains { $0.kind == .disk && $0.lineage == identity && $0.wasReady } ? nil : lineage
    }

    private mutating func noteHomes(of disks: [DiskConfiguration]) {
        for disk in disks {
            guard let path = disk.hostPath, let volume = state.volume(atPathOnServers: path), volume.kind == .disk,
                let home = state.repository(volume.repository)
            else { continue }
            homes.append((disk.virtualDevice, home))
        }
    }

    /// A disk that the machine no longer has returns to its former repository only if the servers of the first disk see that.
    private func repositoryName(for device: String, formerly name: String?) -> String? {
        if let home = homes.first(where: { $0.device == device }) { return home.repository.name.text }
        guard let first = homes.first?.repository else { return name }
        guard let former = state.repositories.first(where: { $0.name.text == name }) else { return first.name.text }
        let isReached = Set(state.servers(seeing: first).map(\.id)).isSubset(of: state.servers(seeing: former).map(\.id))
        return isReached ? name : first.name.text
    }

    private mutating func sharedVolume(_ known: SavedMachine.Disk?, for disk: DiskConfiguration, _ access: VolumeAccess) -> Volume? {
        guard disk.access.isShared || disk.access == .read, let name = known.flatMap({ VolumeName($0.volume) }) else { return nil }
        let substitute = volumes.survivors.has(name, .disk) ? volumes.survivors.substitute(for: name.text, .disk) : nil
        let lineage: UniqueIdentifier? = known?.lineage.flatMap { UniqueIdentifier($0) }
        let same: Volume? = lineage.flatMap { lineage in state.volumes.first { $0.kind == .disk && $0.lineage == lineage } }
        guard let volume = same ?? state.volume(named: name) ?? substitute.flatMap(state.volume(named:)) else { return nil }
        // Another disk of the lost pool had this name at another time.
        if same == nil, lineage != nil, volume.provenance == .backup, volume.predecessor != nil { return nil }
        if access.mayShare(volume, isWritten: disk.access == .sharedWrite) { return volume }
        if volume.kind == .disk, source.has(disk.virtualDevice) {
            notes.append("The machine does not get the pool's disk \"\(volume.name)\", because its owners do not share that disk.")
        }
        return nil
    }

    /// The access of a machine in this group that gets the owner of the backup.
    private func volumeAccess(in group: GroupReference?) -> VolumeAccess {
        let id = state.groups.values.first { group == .numbered($0.id) || group == .named($0.name) }?.id
        return VolumeAccess(group: id, owner: source.owner(in: state, for: nil)?.id, state: state)
    }

    private func requireDisks() throws(APIRefusal) {
        guard source.devices.isEmpty else { return }
        throw APIRefusal(
            .conflict, cause: "The backup \(source.shortName) has no disks.",
            remedy: RemedyDocument(
                text: "Restore it as a new machine.", commandLine: "Restore it as a new machine: `ovm backup restore \(source.shortName)`.")
        )
    }

    // MARK: A machine that exists

    /// The machine keeps its name, its UUID, its tags, its owners, its firewall, its cloud-init settings, and the addresses
    /// of the interfaces that it still has.
    package mutating func replace(_ machine: VirtualMachine, keepsDisks: Bool) throws(APIRefusal) -> PoolCommand {
        try requireDisks()
        let present = try ConfigurationEdit.presentSettings(of: machine)
        var settings = original.settings
        (settings.name, settings.uuid) = (present.name, present.uuid)
        let addresses = present.interfaces.compactMap(\.mac)
        for index in settings.interfaces.indices where !addresses.contains(where: { $0 == settings.interfaces[index].mac }) {
            settings.interfaces[index].mac = nil
        }
        volumes.reservesSpace = true
        noteHomes(of: present.disks)
        volumes.tagKeys = Set(machine.tags.keys.map(\.text))
        let access = VolumeAccess(group: machine.group, owner: machine.owner, state: state)
        for disk in present.disks where !keepsDisks && disk.access == .write {
            guard let volume = disk.hostPath.flatMap(state.volume(atPathOnServers:)), volume.madeWith == machine.id else { continue }
            inherited[disk.virtualDevice] = volume.lineage.description
        }
        try restoreDisks(&settings, for: machine.name, group: nil, access, keepsNames: false, present: present.disks)
        try restoreBootFiles(&settings, for: machine.name)
        // A disk that no backup has must not go to the bin.
        if !keepsDisks, let device = SkippedDisks(of: machine, in: state).devices.first(where: source.has) {
            throw APIRefusal(
                .conflict, cause: "The backup \(source.shortName) replaces \(device), but the present backups leave that disk out.",
                remedy: RemedyDocument(
                    text: "Keep the replaced disks.",
                    commandLine: "Keep the replaced disks: `ovm backup restore \(source.shortName) --in-place --keep-disks`."))
        }
        for disk in present.disks where source.has(disk.virtualDevice) {
            guard disk.hostPath.flatMap(state.volume(atPathOnServers:))?.madeWith != machine.id || disk.access.isShared else { continue }
            notes.append("The machine gets a disk of its own as \(disk.virtualDevice). \(APIRefusal.shown(disk.target)) stays as it is.")
        }
        // A disk that is newer than the backup would otherwise go to the bin, although nothing replaces it.
        for disk in present.disks where !settings.disks.contains(where: { $0.virtualDevice == disk.virtualDevice }) {
            settings.disks.append(disk)
            notes.append("The machine keeps \(disk.virtualDevice) as it is now, because the backup does not have it.")
        }
        var wanted = ChangeMachineRequest()
        wanted.configuration = try ConfigurationEdit.keepingLimits(of: machine, in: settings.canonicalText())
        var change = try ConfigurationEdit.change(wanted, of: machine, review).change
        try NewGuest(saved.spec.guest, for: machine.name, isCopy: false, state).complete(&change.requirements)
        return .restore(.replace(.numbered(machine.id), change, volumes.definitions, keepsDisks: keepsDisks))
    }

    /// Whether an adoption may have left out something that a backup has. This saves reading the backups of all other machines.
    package static func mayComplete(_ machine: VirtualMachine, _ state: PoolView) -> Bool {
        mayLackUserData(machine) || machine.configuration.contains(DomainConfigurationText.secretMask)
            || machine.requirements.diskPaths.contains { state.volume(atPathOnServers: $0) == nil }
    }

    private static func mayLackUserData(_ machine: VirtualMachine) -> Bool {
        machine.epoch == .none && machine.cloudInit?.userData.isEmpty == true
    }

    /// Gives an adopted machine its user data, its secrets, and the disks that were on lost storage. All else is newer, and stays.
    package mutating func complete(_ machine: VirtualMachine) throws(APIRefusal) -> [PoolCommand] {
        var commands: [PoolCommand] = []
        if Self.mayLackUserData(machine), let secrets = saved.spec.guest?.cloudInit {
            var wanted = CloudInitRequest()
            if secrets.userData?.isEmpty == false {
                wanted.userData = secrets.userData
                notes.append("The machine gets its user data from the backup.")
            }
            if secrets.networkConfig?.isEmpty == false, machine.cloudInit?.networkConfig.isEmpty == true {
                wanted.networkConfig = secrets.networkConfig
                notes.append("The machine gets its network-config from the backup.")
            }
            if wanted != CloudInitRequest() {
                commands.append(.machine(.numbered(machine.id), .guest(.changeCloudInit(try NetworkValues.change(wanted)))))
            }
        }
        let present = try ConfigurationEdit.presentSettings(of: machine)
        var settings: DomainSettings = present.withSecrets(of: original.settings)
        if settings != present { notes.append("The machine gets the keys and passwords in its vm.cfg from the backup.") }
        volumes.tagKeys = Set(machine.tags.keys.map(\.text))
        for (index, disk) in present.disks.enumerated() {
            guard let path = disk.hostPath, !disk.isOnNetwork, state.volume(atPathOnServers: path) == nil,
                let known = saved.disks.first(where: { $0.device == disk.virtualDevice })
            else { continue }
            settings.disks[index].target = try replacement(for: disk, known, of: machine)
        }
        guard settings != present else { return commands }
        var wanted = ChangeMachineRequest()
        wanted.configuration = settings.canonicalText()
        let change = try ConfigurationEdit.change(wanted, of: machine, review).change
        guard !volumes.definitions.isEmpty else {
            return commands + [.machine(.numbered(machine.id), .change(MachineChange(configuration: change)))]
        }
        return commands + [.restore(.replace(.numbered(machine.id), change, volumes.definitions, keepsDisks: true))]
    }

    /// Returns the new path of a disk whose volume the pool lacks.
    private mutating func replacement(for disk: DiskConfiguration, _ former: SavedMachine.Disk, of machine: VirtualMachine)
        throws(APIRefusal) -> String
    {
        let lost = "The pool lacks the volume of \(APIRefusal.shown(disk.virtualDevice)) (\(APIRefusal.shown(disk.target)))."
        // The machine may have got a device of a server there since.
        guard original.settings.disks.contains(where: { $0.virtualDevice == disk.virtualDevice && $0.hostPath == disk.hostPath }) else {
            notes.append(
                "\(lost) The backup has another disk there. `ovm backup attach \(source.shortName) \(machine.name)` attaches disks of it.")
            return disk.target
        }
        let path = StoragePath.normalized(disk.hostPath ?? "")
        if let survivor = volumes.survivors.files[path] {
            throw APIRefusal(
                .conflict, cause: "\(lost) \(survivor.mention) It may be newer than the backup.",
                remedy: "Adopt it with \(survivor.adoption), or move it away if it is damaged. Then restore the pool again.")
        }
        var known = former
        // A new repository may have the place of the lost one, and no new volume can have a path that a machine has.
        let home = state.repositories.first { StoragePath.isBelow(path, $0.place.path(of: "")) }
        if let home, !volumes.survivors.places.contains(home.place) {
            notes.append("This server cannot read \"\(home.name)\". Look for a newer disk there: `ovm storage check \(home.name)`.")
        }
        if home != nil, source.has(disk.virtualDevice) {
            known.volume = volumes.survivors.substitute(for: former.volume, former.isISO ? .iso : .disk)?.text ?? former.volume
        }
        let namesake = VolumeName(known.volume).flatMap(state.volume(named:))
        // An adopted machine may get its former owner only later.
        let access = volumeAccess(in: machine.group.map { .numbered($0) })
        // If an unfinished disk failed, the next run would delete this machine with its adopted disks.
        let shared = sharedVolume(known, for: disk, access).flatMap { $0.wasReady ? $0 : nil }
        if let volume = shared ?? namesake.flatMap({ disk.access == .read && access.mayInsert($0) ? $0 : nil }) {
            notes.append("\(lost) The machine gets \"\(volume.name)\" instead.")
            return state.path(of: volume)
        }
        guard source.has(disk.virtualDevice) else {
            notes.append("\(lost) The backup lacks it too, so detach it or adopt its repository.")
            return disk.target
        }
        // Two machines must not get a copy each of the disk that they share.
        if let task = namesake?.state.job {
            throw APIRefusal(
                .conflict, cause: "\(lost) Task \(task) is restoring it.", remedy: "Restore the pool again after that task has ended.")
        }
        notes.append("\(lost) That disk comes from the backup, so it is older than the machine's other disks.")
        return try volumes.add(
            disk.virtualDevice, known.isISO ? .iso : .disk, named: known.volume, after: machine.name.text,
            formerRepository: known.repository, group: nil, lineage: lineage(of: known, for: disk, shares: true))
    }

    package mutating func attach(_ device: String?, to machine: VirtualMachine) throws(APIRefusal) -> PoolCommand {
        try requireDisks()
        let devices = source.devices
        let device = device ?? original.settings.disks.map(\.virtualDevice).first(where: source.has) ?? devices[0]
        guard devices.contains(device) else {
            throw .badValue("disk", device, expected: "a disk of the backup: \(devices.prefix(16).joined(separator: ", "))")
        }
        guard let free = try ConfigurationEdit.presentSettings(of: machine).freeDisk else {
            throw APIRefusal(
                .conflict, cause: "The virtual machine \"\(machine.name)\" has no free device for another disk.",
                remedy: "Detach a disk, or attach the backup to another machine.")
        }
        let home = state.volumes(of: machine).first { $0.kind == .disk }.flatMap { state.repository($0.repository) }
        let path = try volumes.add(
            device, .disk, named: "\(source.backup.subject.name)-\(device)-\(source.shortName)", after: "\(machine.name)-backup",
            formerRepository: home?.name.text, group: nil)
        let edit = DeviceEdit.attachDisk("vdev=\(free),access=ro,target=\(path)")
        let change = try DeviceChange.make(of: machine, .attachDisk, edit, isForced: false, review)
        let others = devices.filter { $0 != device }.prefix(16)
        if !others.isEmpty { notes.append("The backup also has \(others.joined(separator: ", ")). Each disk needs its own request.") }
        return .restore(.attach(.numbered(machine.id), change, volumes.definitions[0]))
    }

    /// The copy has only the disks of the backup. It has no interface and no device of a server.
    package mutating func test(of machine: VirtualMachine, _ probe: RestoreProbe, group: GroupReference?) throws(APIRefusal) -> PoolCommand
    {
        try requireDisks()
        volumes.isTest = true
        let present = try ConfigurationEdit.presentSettings(of: machine)
        noteHomes(of: present.disks)
        // A user does not see all names, so a number would not make this one unique.
        let name = try MachineReading.name(
            "\(machine.name.text.prefix(60))-test-\(MachineReading.randomIdentifier().description.prefix(6))")
        var settings = original.settings.copied(as: name.text)
        (settings.interfaces, settings.actions) = ([], DomainActions())
        settings.disks.removeAll { !source.has($0.virtualDevice) }
        settings.removeDevicesOfServer()
        if settings.domainType == .hardwareVirtualized, !settings.others.contains(where: { $0.key == "serial" }) {
            settings.others.append(ConfigurationSetting(key: "serial", value: .text("pty")))
        }
        try restoreDisks(&settings, for: name, group: group, volumeAccess(in: group), keepsNames: false)
        let (text, allowed) = (settings.canonicalText(), try MachineReading.parse(machine.configuration))
        let read = try MachineReading(text, named: name.text)
        // The test of a plan uses no quota. It must not run a machine that its group could never start.
        if let limit = machine.group.flatMap({ state.groups[$0] })?.quota.memory, read.requirements.memory > limit {
            throw APIRefusal(
                .conflict, cause: "The machine in the backup has more memory than the whole quota of its group.",
                remedy: RemedyDocument(
                    text: "Raise the quota, or give the machine less memory and back it up again.",
                    commandLine: "Raise the quota with `ovm group set`, or give the machine less memory and back it up again."))
        }
        let definition = MachineDefinition(
            name: name, uuid: read.uuid, configuration: text, requirements: read.requirements,
            preferredServers: machine.preferredServers.map { .numbered($0) },
            autostart: AutostartSettings().changed(by: AutostartChange(isOn: false)), group: group,
            hostSettings: review.hostSettings(of: read.configuration, addedTo: allowed), volumes: volumes.definitions, protection: .off)
        return .restore(.test(.numbered(machine.id), definition, probe))
    }
}

/// The new volumes of one command.
struct RestoredVolumes {
    private(set) var definitions: [VolumeDefinition] = []
    /// Whether all data must fit from the beginning. The figure includes stored zeros, so it must not keep a lost machine from coming back.
    var reservesSpace = false
    var isTest = false
    /// The tags of the machine. One may still name a disk that is gone, and backups would leave out a new disk with that name.
    var tagKeys: Set<String> = []
    let survivors: SurvivingFiles
    /// The volumes that have another name, because a file has their former path.
    private(set) var renamed: [(name: VolumeName, survivor: SurvivingFiles.File)] = []
    private let source: RestoreSource
    private let state: PoolView
    private let wanted: Repository?
    /// The repository of the first volume.
    private var home: Repository?

    init(from source: RestoreSource, repository: String?, beside survivors: SurvivingFiles, _ state: PoolView) throws(APIRefusal) {
        self.survivors = survivors
        (self.source, self.state) = (source, state)
        wanted = try repository.map { (name) throws(APIRefusal) in try state.repository(atPath: name) }
    }

    var notes: [String] {
        renamed.map { name, file in
            "\(file.mention) It may be newer than the backup, whose disk gets the name \"\(name)\". \(file.adoption) adopts the file."
        }
    }

    /// Adds a volume, and returns its path.
    ///
    /// - Parameters:
    ///   - image: the name within the backup.
    ///   - name: the name of the volume, if it is free. Otherwise the volume is named after `owner`.
    ///   - lineage: that of the saved disk, unless the volume is a copy of it.
    mutating func add(
        _ image: String, _ kind: VolumeKind, named name: String?, after owner: String, formerRepository: String?, group: GroupReference?,
        isApproved: Bool = false, lineage: String? = nil
    ) throws(APIRefusal) -> String {
        guard let disk = source.backup.disks.first(where: { $0.name == image }) else {
            throw source.damaged("It does not have the file \(APIRefusal.shown(image)).")
        }
        var content = BackupSource(target: source.target, backup: source.backup.id, disk: image, bytes: disk.bytes)
        content.allowsHoles = source.allowsHoles
        content.isTest = isTest
        if state.provesBackups { content.lineage = lineage.flatMap { UniqueIdentifier($0) } }
        if reservesSpace { content.space = Mebibytes(Int(disk.dataBytes >> 20)) }
        let former = formerRepository.flatMap(RepositoryName.init).flatMap(state.repository(named:)).flatMap { $0.job == nil ? $0 : nil }
        let repository = if let known = wanted ?? former ?? home { known } else { try state.repository(for: content.size) }
        func path(_ name: VolumeName) -> String { repository.place.path(of: kind.file(named: name, in: repository.place.kind)) }
        let numbered = (1...APILimits.volumeNumbers).lazy.compactMap { VolumeName("\(owner.prefix(88))-disk\($0)") }
        func isFree(_ name: VolumeName) -> Bool {
            !definitions.contains { $0.name == name } && !state.isTaken(name) && !state.isTaken(path: path(name))
                && survivors.files[path(name)] == nil
        }
        func isFit(_ name: VolumeName) -> Bool { isFree(name) && !tagKeys.contains("no-backup.\(name.text)") }
        let usual = name.flatMap(VolumeName.init)
        let survivor = usual.flatMap { survivors.files[path($0)] }
        let preferred = survivor == nil ? usual : usual.flatMap { survivors.substitute(for: $0.text, kind) }
        guard let name = preferred.flatMap({ isFree($0) ? $0 : nil }) ?? numbered.first(where: isFit) else {
            throw APIRefusal(
                .conflict, cause: "The pool found no free name for a disk of \(APIRefusal.shown(owner)).",
                remedy: "Delete a disk with a similar name, if you no longer need it.")
        }
        var definition = VolumeDefinition(
            name: name, kind: kind, repository: .numbered(repository.id), origin: .backup(content), group: group)
        definition.isPrivate = !isApproved
        definitions.append(definition)
        if let survivor { renamed.append((name, survivor)) }
        home = home ?? repository
        return path(name)
    }
}
