package import APIDocuments
package import PoolModel
package import PoolRequests
package import PoolStateMachine
import PoolViews
package import VMConfigFile

/// A vm.cfg that the server writes, with the new volumes that it names.
package struct MachineDraft: Sendable {
    package private(set) var settings: DomainSettings
    package private(set) var volumes: [VolumeDefinition] = []
    private let state: PoolView
    private let names: VolumeNames
    private let repository: RepositoryReference?
    package let group: GroupReference?
    /// The repository of the first copied disk. Further disks go there too, because one server must see them all.
    private var home: RepositoryID?

    /// - Parameters:
    ///   - names: the beginning of the names of new volumes.
    ///   - repository: the place of new volumes. Nil lets this type choose.
    package init(
        _ settings: DomainSettings, volumesNamed names: String, in repository: RepositoryReference?, for group: GroupReference?,
        _ state: PoolView
    ) {
        self.settings = settings
        self.names = VolumeNames(beginning: names)
        self.repository = repository
        self.group = group
        self.state = state
    }

    package var text: String { settings.canonicalText() }

    // MARK: Copied disks

    /// Replaces disks by copies of them.
    ///
    /// - Parameters:
    ///   - kind: the kind of the copies.
    ///   - sizes: the sizes of the first copies. The others are as large as their originals.
    package mutating func copyDisks(as kind: VolumeKind, sizes: [Mebibytes] = []) throws(APIRefusal) {
        var sizes = sizes[...]
        for index in settings.disks.indices {
            let disk = settings.disks[index]
            guard !disk.isCDROM, !disk.access.isShared, let path = disk.hostPath else { continue }
            guard let original = state.volume(atPathOnServers: path) else {
                throw APIRefusal(
                    .conflict,
                    cause:
                        "The disk \(disk.virtualDevice) (\(APIRefusal.shown(path))) cannot be copied, because the pool does not manage it.",
                    remedy: RemedyDocument(
                        text: "Import an image of the disk, and attach the imported disk instead.", action: "disk-import",
                        commandLine: "Import an image of the disk with `ovm disk import`, and attach the imported disk instead."))
            }
            guard [.disk, .templateDisk, .snapshot].contains(original.kind) else { continue }
            home = home ?? original.repository
            let origin = VolumeOrigin.copy(of: .numbered(original.id), size: sizes.popFirst())
            settings.disks[index].target = try add(kind, origin, in: repository ?? .numbered(original.repository))
        }
    }

    /// Makes the images of a package the disks and the CDs of the machine. The drives of a template stay empty.
    ///
    /// - Returns: the names of the new ISO files.
    package mutating func importDisks(
        _ devices: [(disk: DiskConfiguration, member: PackageMember?)], of package: Volume, as kind: VolumeKind
    ) throws(APIRefusal) -> [VolumeName] {
        let size = devices.reduce(Mebibytes.zero) { $0 + ($1.member?.size ?? .zero) }
        settings.disks = []
        for device in devices {
            var disk = device.disk
            if let member = device.member {
                let origin = VolumeOrigin.imported(from: .numbered(package.id), member: member.name)
                let path = try add(member.isCD ? .iso : kind, origin, in: try place(for: size))
                if !member.isCD || kind == .disk { disk.target = path }
                // The CD of an appliance can have its passwords.
                if member.isCD { volumes[volumes.count - 1].isPrivate = true }
            }
            settings.disks.append(disk)
        }
        return volumes.filter(\.isImportedCD).map(\.name)
    }

    /// Leaves out media and shared disks, which a template cannot have.
    package mutating func leaveOutMedia() throws(APIRefusal) {
        if let shared = settings.disks.first(where: { $0.access.isShared }) {
            throw APIRefusal(
                .conflict,
                cause: "The disk \(shared.virtualDevice) is shared with other virtual machines, so it cannot be part of a template.",
                remedy: RemedyDocument(
                    text: "Detach the disk first.", action: "vm-disk-detach",
                    commandLine: "Detach the disk first with `ovm vm disk detach`."))
        }
        for index in settings.disks.indices where settings.disks[index].isCDROM { settings.disks[index].target = "" }
    }

    // MARK: Further devices

    /// Adds disks in order: new ones by their size, and existing ones by their name.
    package mutating func addDisks(_ wanted: some Collection<NewDisk>) throws(APIRefusal) {
        let sum = wanted.reduce(Mebibytes.zero) { sum, disk in if case .new(let size) = disk { sum + size } else { sum } }
        for disk in wanted {
            switch disk {
            case .new(let size): try attach(try add(.disk, .empty(size), in: try place(for: sum)))
            case .existing(let name):
                let volume = try state.volume(atPath: name, noun: "disk")
                guard volume.kind == .disk else { throw Self.wrongKind(volume, expected: "an ordinary disk", list: "ovm disk ls") }
                try attach(state.path(of: volume))
            }
        }
    }

    /// Inserts an ISO file into an empty drive, or into a new one.
    package mutating func insert(cd name: String) throws(APIRefusal) {
        let volume = try state.volume(atPath: name, noun: "ISO file", list: .isoFiles)
        guard volume.kind == .iso else { throw Self.wrongKind(volume, expected: "an ISO file", list: "ovm iso ls") }
        if let drive = settings.disks.firstIndex(where: { $0.isCDROM && $0.target.isEmpty }) {
            settings.disks[drive].target = state.path(of: volume)
            return
        }
        var disk = DiskConfiguration()
        // The firmware of an hvm machine boots only from an emulated drive.
        let isDriveFree = !settings.disks.contains { $0.virtualDevice.hasSuffix("dc") }
        disk.virtualDevice = settings.domainType == .hardwareVirtualized && isDriveFree ? "hdc" : try freeDevice()
        disk.access = .read
        disk.isCDROM = true
        disk.target = state.path(of: volume)
        settings.disks.append(disk)
    }

    private mutating func attach(_ path: String) throws(APIRefusal) {
        var disk = DiskConfiguration()
        disk.virtualDevice = try freeDevice()
        disk.target = path
        settings.disks.append(disk)
    }

    private func freeDevice() throws(APIRefusal) -> String {
        guard let device = settings.freeDisk else {
            throw APIRefusal(
                .badRequest, cause: "A new virtual machine can have at most 15 disks, including CD drives and template disks.",
                remedy: "Request fewer disks.")
        }
        return device
    }

    private static func wrongKind(_ volume: Volume, expected: String, list: String) -> APIRefusal {
        APIRefusal(
            .badRequest, cause: "The \(volume.nounAndName) cannot be used as \(expected).",
            remedy: "Choose \(expected) from `\(list)`.")
    }

    // MARK: New volumes

    private func place(for size: Mebibytes) throws(APIRefusal) -> RepositoryReference {
        if let repository { return repository }
        if let home { return .numbered(home) }
        return .numbered(try state.repository(for: size).id)
    }

    /// Adds a new volume. Returns the path under which servers will open it.
    private mutating func add(
        _ kind: VolumeKind, _ origin: VolumeOrigin, in place: RepositoryReference
    ) throws(APIRefusal) -> String {
        let repository = try state.repository(at: place)
        let name = try names.next(kind == .templateDisk ? "template" : kind == .iso ? "cd" : "disk", besides: volumes.map(\.name), state) {
            repository.place.path(of: kind.file(named: $0, in: repository.place.kind))
        }
        volumes.append(VolumeDefinition(name: name, kind: kind, repository: .numbered(repository.id), origin: origin, group: group))
        home = home ?? repository.id
        return repository.place.path(of: kind.file(named: name, in: repository.place.kind))
    }
}

/// A disk in a request for a new virtual machine.
package enum NewDisk: Hashable, Sendable {
    case new(Mebibytes)
    case existing(String)

    package init(_ wanted: NewDiskRequest) throws(APIRefusal) {
        switch (wanted.sizeMiB, wanted.volume) {
        case (let size?, nil): self = .new(try RequestValues.volumeSize(size))
        case (nil, let name?): self = .existing(name)
        default:
            throw APIRefusal(
                .badRequest, cause: "Each disk in the request needs either `sizeMiB` or `volume`.",
                remedy: "Send the size of a new disk, or the name of an existing one.")
        }
    }
}

/// The names of volumes that the server creates for a virtual machine or a template: `web01-disk1`, `web01-disk2`.
private struct VolumeNames: Sendable {
    let beginning: String

    /// Returns a free name. Disks of a deleted machine with the same name may still exist, and a renamed disk keeps its file.
    func next(_ word: String, besides taken: [VolumeName], _ state: PoolView, path: (VolumeName) -> String) throws(APIRefusal) -> VolumeName
    {
        for number in 1...APILimits.volumeNumbers {
            guard let name = VolumeName("\(beginning)-\(word)\(number)") else { break }
            if !taken.contains(name), !state.isTaken(name), !state.isTaken(path: path(name)) { return name }
        }
        throw APIRefusal(
            .conflict,
            cause:
                "The pool found no free name for the new disk. It tried names like \"\(beginning)-\(word)1\".",
            remedy: RemedyDocument(
                text: "If you no longer need a disk with a similar name, delete that disk.", action: "disk-ls",
                commandLine: "If you no longer need a disk with a similar name, delete that disk. `ovm disk ls` lists the disks."))
    }
}

extension PoolView {
    /// The repository of a reference that was made from a request or from this view.
    fileprivate func repository(at reference: RepositoryReference) throws(APIRefusal) -> Repository {
        switch reference {
        case .named(let name): return try repository(atPath: name.text)
        case .numbered(let id):
            guard let repository = repository(id) else { throw .notFound("repository", "\(id)", list: .repositories) }
            return repository
        }
    }
}

extension DomainSettings {
    /// A machine with emulated hardware and a display. Every system can be installed there. It boots from the CD as long as its disk is
    /// empty.
    ///
    /// - Parameter bridge: the bridge of its interface. Nil if it has none.
    package static func hardware(named name: String, bridge: String?) -> DomainSettings {
        var settings = DomainSettings(name: name)
        settings.domainType = .hardwareVirtualized
        settings.boot = "cd"
        settings.interfaces = bridge.map { [InterfaceConfiguration(bridge: $0)] } ?? []
        settings.others = [
            ConfigurationSetting(key: "vnc", value: .number(1)), ConfigurationSetting(key: "serial", value: .text("pty")),
            // Without a tablet, the pointer of a VNC viewer is in another place than that of the guest.
            ConfigurationSetting(key: "usbdevice", value: .text("tablet")),
        ]
        return settings
    }

    /// The losses of `copied(as:)` that an operator may not expect.
    package var warningsOfCopy: [Message] { poolDevices.isEmpty ? [] : [Message.devicesNotCopied(devices: poolDevices).bounded] }
}
