import PoolModel

/// Finds the objects of an Oracle VM 2.x repository.
struct OracleRepositoryReader {
    private static let mounts = "/var/ovs/mount/"
    /// Smaller files, such as logs and notes, are no disks.
    static let smallestDisk: Int64 = 1 << 20

    private let files: [OracleRepository.File]
    private let fileByPath: [String: OracleRepository.File]
    private let configurations: [String: String]
    private let location: String
    private let identity: String
    /// The UUID of this repository in `/var/ovs/mount/UUID`, in upper case. Nil if nothing tells which one it is.
    private let mount: String?
    private let present: OracleRepository.Present
    private(set) var names: OracleNames
    private var repository = OracleRepository()
    /// The first machine that has a file as its own disk.
    private var ownerByPath: [String: String] = [:]
    /// The files that machines have as a disk or as a CD.
    private var usedPaths: Set<String> = []
    private var folderByUUID: [String: String] = [:]

    init(
        files: [OracleRepository.File], configurations: [String: String], location: String, identity: String,
        present: OracleRepository.Present
    ) {
        self.files = files.sorted { $0.path < $1.path }
        fileByPath = Dictionary(files.map { ($0.path, $0) }) { first, _ in first }
        self.configurations = configurations
        self.location = location == "/" ? "" : location
        self.identity = identity
        self.present = present
        mount = Self.ownMount(configurations, location)
        names = OracleNames(present)
    }

    /// The repository's own UUID is in a file, or in its path. Without both, it is known only if all vm.cfg files name the same one.
    private static func ownMount(_ texts: [String: String], _ location: String) -> String? {
        func uuids(in text: String, after word: String) -> [String] {
            (" " + text).split(separator: word).dropFirst().map {
                $0.prefix { $0.isHexDigit || $0 == "-" }.filter(\.isHexDigit).uppercased()
            }
        }
        let stated = uuids(in: texts[OracleRepository.identityFile] ?? "", after: "OVS_REPO_UUID=") + uuids(in: location, after: mounts)
        let named = Set(texts.values.flatMap { uuids(in: $0, after: mounts) })
        return stated.first ?? (named.count == 1 ? named.first : nil)
    }

    mutating func read() -> OracleRepository {
        repository.images = volumes(in: .images) { $0.lowercased().hasSuffix(".iso") }
        repository.sharedDisks = volumes(in: .shared) { _ in true }
        for kind in OracleFolder.allCases where kind.hasMachines {
            for folder in folders(in: kind) { readMachine(in: folder, kind) }
        }
        reportUnusedFiles()
        return repository
    }

    /// Returns the files of a folder that a machine can open, and reports the others.
    private mutating func volumes(in folder: OracleFolder, where isUsable: (String) -> Bool) -> [OracleRepository.Volume] {
        var volumes: [OracleRepository.Volume] = []
        for file in files where file.path.hasPrefix("\(folder.rawValue)/") && !Self.isHidden(file.path) {
            if isUsable(file.path) {
                volumes.append(volume(file, named: Self.baseName(of: file.path)))
            } else {
                report(
                    file.path, "\(file.path) is ignored, because its name does not end with .iso. If the file is an ISO file, rename it.")
            }
        }
        return volumes
    }

    private mutating func volume(_ file: OracleRepository.File, named text: String) -> OracleRepository.Volume {
        if let name = present.volumes[file.path] { return .init(name: name, file: file, isPresent: true) }
        return .init(name: names.volume(text), file: file)
    }

    /// Returns the folders of machines, for example `running_pool/12_web01`.
    private func folders(in kind: OracleFolder) -> [String] {
        var folders: [String] = []
        for file in files where file.path.hasPrefix("\(kind.rawValue)/") {
            let parts = file.path.split(separator: "/")
            guard parts.count > 2, !Self.isHidden(file.path) else { continue }
            let folder = "\(parts[0])/\(parts[1])"
            if folders.last != folder { folders.append(folder) }
        }
        return folders
    }

    private mutating func readMachine(in folder: String, _ kind: OracleFolder) {
        let path = "\(folder)/vm.cfg"
        guard fileByPath[path] != nil else {
            return report(folder, "\(folder) has no vm.cfg, so it is not a virtual machine. Restore the vm.cfg, or delete the folder.")
        }
        guard let text = configurations[path] else {
            return report(path, "\(path) could not be read. Check its permissions, then try again.")
        }
        var settings: DomainSettings
        do throws(DomainConfigurationError) { settings = try DomainConfigurationText.parse(text, file: path).settings } catch {
            return report(path, error.message)
        }
        if mount == nil, settings.disks.contains(where: { Self.plain($0.target).hasPrefix(Self.mounts) }) {
            return report(
                path,
                """
                The vm.cfg files name several repositories below \(Self.mounts), and the file .ovsrepo does not say which one this is. \
                Write the line `OVS_REPO_UUID=UUID` into \(DisplayText.printable(location))/.ovsrepo, then adopt the repository again.
                """)
        }
        let uuid = settings.uuid ?? OracleNames.uuid(of: folder, in: identity)
        settings.uuid = uuid
        if kind != .seeds, let other = folderByUUID.updateValue(folder, forKey: uuid) {
            return report(
                path,
                """
                \(path) has the same UUID as \(other)/vm.cfg. One file is probably a copy. \
                Find out which one, and delete its `uuid` line. Then adopt the repository again.
                """)
        }
        let known = kind == .seeds ? template(with: settings.disks) : present.machines[uuid]
        let name =
            known
            ?? names.machine(settings.oracle.simpleName ?? OracleNames.withoutNumber(settings.name), isTemplate: kind == .seeds)
        settings.name = name
        var disks: [OracleRepository.Volume] = []
        for index in settings.disks.indices {
            if let disk = claim(&settings.disks[index], of: name, path) { disks.append(disk) }
        }
        let machine = OracleRepository.Machine(
            name: name, folder: folder, isPublic: kind == .published, settings: settings, disks: disks, isPresent: known != nil)
        if kind == .seeds { repository.templates.append(machine) } else { repository.machines.append(machine) }
    }

    /// Returns the name of the template in the pool that has one of these disks.
    private func template(with disks: [DiskConfiguration]) -> String? {
        disks.lazy.compactMap { disk in disk.hostPath.flatMap(pathWithin).flatMap { present.templates[$0] } }.first
    }

    /// Gives the disk its present path. Returns its file if it belongs to this machine alone.
    private mutating func claim(_ disk: inout DiskConfiguration, of machine: String, _ configuration: String) -> OracleRepository.Volume? {
        guard let target = disk.hostPath else { return nil }
        guard let path = pathWithin(target) else {
            report(
                configuration,
                """
                \(machine) uses \(DisplayText.printable(target)), which is outside of the repository. The machine can run only on servers \
                that have this path.
                """)
            return nil
        }
        guard let file = fileByPath[path] else {
            report(
                configuration,
                """
                \(machine) uses \(DisplayText.printable(target)), but that file is missing from the repository at \
                \(DisplayText.printable(location)). If Oracle VM kept the file in another repository, adopt that repository too. \
                Otherwise, restore the file.
                """)
            return nil
        }
        disk.target = "\(location)/\(path)"
        usedPaths.insert(path)
        let isOwn = OracleFolder.allCases.contains { $0.hasMachines && path.hasPrefix("\($0.rawValue)/") }
        guard isOwn, !disk.isCDROM else { return nil }
        if let owner = ownerByPath[path] {
            if !disk.access.isShared {
                report(
                    path,
                    """
                    \(path) is a disk of both \(owner) and \(machine). Before you run both machines, give one of them its own copy of the \
                    disk.
                    """)
            }
            return nil
        }
        ownerByPath[path] = machine
        // A volume has raw data. The machine can use a disk in another format all the same, but the pool cannot resize or clone it.
        guard disk.format == .raw else {
            report(
                path,
                """
                \(path) has the format \(disk.format.rawValue), but the pool can resize or clone only raw disks. \(machine) can still \
                use the file. To get a raw copy, run `ovm disk import`. Then attach the copy instead of the file.
                """)
            return nil
        }
        return volume(file, named: "\(machine)-\(Self.baseName(of: path))")
    }

    private mutating func reportUnusedFiles() {
        for file in files where file.bytes >= Self.smallestDisk && !usedPaths.contains(file.path) && !Self.isHidden(file.path) {
            let parts = file.path.split(separator: "/")
            guard let folder = parts.first, OracleFolder(rawValue: String(folder))?.hasMachines == true else { continue }
            report(
                file.path,
                """
                The file \(file.path) (\(Mebibytes(wholeIn: file.bytes))) is not used by any virtual machine that was adopted from Oracle \
                VM. Delete the file only if you are sure that nobody needs it.
                """
            )
        }
    }

    private mutating func report(_ path: String, _ message: String) {
        repository.problems.append(.init(path: path, message: message))
    }

    /// Returns the path within the repository. Servers of Oracle VM mount it at `/var/ovs/mount/UUID`, and `/OVS` is a link to the first
    /// one.
    private func pathWithin(_ path: String) -> String? {
        let path = Self.plain(path)
        for root in ["\(location)/", "/OVS/"] where path.hasPrefix(root) { return String(path.dropFirst(root.count)) }
        guard path.hasPrefix(Self.mounts) else { return nil }
        let parts = path.dropFirst(Self.mounts.count).split(separator: "/", maxSplits: 1)
        // Another repository can have a file with the same name.
        return parts.count == 2 && parts[0].filter(\.isHexDigit).uppercased() == mount ? String(parts[1]) : nil
    }

    /// Returns the path without double slashes. A path that leads upwards has no file in the list, so it counts as missing.
    static func plain(_ path: String) -> String {
        "/" + path.split(separator: "/").filter { $0 != "." }.joined(separator: "/")
    }

    private static func isHidden(_ path: String) -> Bool { path.split(separator: "/").contains { $0.first == "." } }

    /// Returns the file's name without the folders and the ending.
    static func baseName(of path: String) -> String {
        let name = path.split(separator: "/").last.map(String.init) ?? path
        return name.lastIndex(of: ".").map { String(name[..<$0]) } ?? name
    }
}
