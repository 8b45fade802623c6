import PoolModel

/// Finds the objects of an Oracle VM 3 repository.
///
/// A machine takes its disks along, also those in other repositories. It waits as a whole while one of them is missing.
struct OracleVM3Reader {
    private typealias Spot = OracleVM3Index.Spot
    private typealias Source = OracleVM3Index.Source

    private let index: OracleVM3Index
    private var names: OracleNames
    private var repository: OracleRepository
    /// The files that are part of the result.
    private var listed: Set<Spot> = []
    private var folderByUUID: [String: String] = [:]

    private var own: OracleStore { index.stores[0] }

    /// - Parameter repository: the objects of Oracle VM 2.x in the same folder. `names` has their names.
    init(_ own: OracleStore, others: [OracleStore], names: OracleNames, adding repository: OracleRepository) {
        index = OracleVM3Index([own] + others)
        (self.names, self.repository) = (names, repository)
    }

    mutating func read() -> OracleRepository {
        for file in own.files(in: .images) { readImage(file) }
        let sources = index.sources.filter { $0.spot.store == 0 && isUsable($0) }
        for (source, name) in zip(sources, chooseNames(of: sources)) {
            if let settings = source.settings { readMachine(source, settings, as: name) }
        }
        for file in own.files(in: .disks) where !listed.contains(Spot(store: 0, path: file.path)) { readSingleDisk(file) }
        reportOtherFiles()
        return repository
    }

    private mutating func readImage(_ file: OracleRepository.File) {
        guard file.path.lowercased().hasSuffix(".iso") else {
            return report(
                file.path, "\(file.path) is ignored, because its name does not end with .iso. If the file is an ISO file, rename it.")
        }
        let base = OracleRepositoryReader.baseName(of: file.path)
        let title = OracleStore.identifier(base) == nil ? nil : own.texts[file.path].flatMap(OracleNames.tidy)
        repository.images.append(volume(file, in: 0, named: own.label(of: file.path) ?? title ?? base))
    }

    // MARK: Machines and templates

    private mutating func isUsable(_ source: Source) -> Bool {
        let (folder, path) = (source.spot.path, source.file)
        switch source.configuration {
        case nil where own.fileByPath[path] == nil:
            report(folder, "\(folder) has no vm.cfg, so it is not a virtual machine. Restore the vm.cfg, or delete the folder.")
        case nil: report(path, "\(path) could not be read. Check its permissions and its size, then try again.")
        case .failure(let error): report(path, error.message)
        case .success:
            guard !source.isTemplate, let other = folderByUUID.updateValue(folder, forKey: index.uuid(of: source)) else { return true }
            report(
                path,
                """
                \(path) has the same UUID as \(other)/vm.cfg. One file is probably a copy. \
                Find out which one, and delete its `uuid` line. Then adopt the repository again.
                """)
        }
        return false
    }

    /// Names that can stay as they are come first. Otherwise the second `web` could take the name of `web-2`.
    private mutating func chooseNames(of sources: [Source]) -> [String] {
        let kept = sources.map { source in
            index.presentName(of: source) ?? source.settings?.oracle.simpleName.flatMap { names.exact($0, isTemplate: source.isTemplate) }
        }
        return zip(sources, kept).map { $1 ?? names.machine(Self.wantedName(of: $0), isTemplate: $0.isTemplate) }
    }

    private static func wantedName(of source: Source) -> String {
        [source.settings?.oracle.simpleName, source.settings?.name].lazy.compactMap { $0.flatMap(OracleNames.tidy) }.first
            ?? OracleRepositoryReader.baseName(of: source.spot.path)
    }

    private mutating func readMachine(_ source: Source, _ original: DomainSettings, as name: String) {
        var named = original
        (named.name, named.uuid) = (name, index.uuid(of: source))
        let translation = OracleVM3Settings(named)
        var machine = OracleRepository.Machine(
            name: name, folder: source.spot.path, isPublic: false, settings: translation.settings, disks: [],
            isPresent: index.presentName(of: source) != nil, notes: translation.notes)
        if let simple = original.oracle.simpleName, simple != name {
            machine.notes.insert("\(name) has the name \(DisplayText.quoted(simple)) in Oracle VM.", at: 0)
        }
        if original.oracle.domainType?.hasPrefix("ldom") == true {
            machine.obstacles.append("\(name) is a SPARC machine, and Xen cannot run it. Leave it in Oracle VM.")
        }
        for number in original.disks.indices { findDisk(number, of: &machine, isTemplate: source.isTemplate) }
        if original.disks.isEmpty { machine.notes.append("\(name) has no disk. Check that its vm.cfg is complete.") }
        if machine.isPresent { (machine.notes, machine.obstacles) = ([], []) }
        if source.isTemplate { repository.templates.append(machine) } else { repository.machines.append(machine) }
    }

    /// Gives a disk its present path, or reports why it has none.
    private mutating func findDisk(_ number: Int, of machine: inout OracleRepository.Machine, isTemplate: Bool) {
        let disk = machine.settings.disks[number]
        // The pool empties the drives of a template.
        guard let target = disk.hostPath, !(isTemplate && disk.isCDROM) else { return }
        let subject = "The \(disk.isCDROM ? "CD" : "disk") \(DisplayText.shortened(disk.virtualDevice)) of \(machine.name)"
        let shown = DisplayText.printable(target)
        let withoutDisk = "To do without the disk, remove it from \(own.location)/\(machine.folder)/vm.cfg."
        let absence: String
        switch index.place(of: target, in: 0) {
        case .inside(let spot):
            let store = index.stores[spot.store]
            if let file = index.file(at: spot), file.bytes > 0 {
                machine.settings.disks[number].target = "\(store.location)/\(spot.path)"
                if !disk.isCDROM { claim(file, at: spot, as: disk, of: &machine, isTemplate: isTemplate) }
                return
            }
            absence = "\(subject) is missing or empty: \(store.location)/\(DisplayText.printable(spot.path)). Restore the file."
        case .unknown(let identifier, let copies):
            absence = "\(subject) is \(shown). \(advice(for: identifier, copies))"
        case .outside where isTemplate:
            return machine.obstacles.append("\(subject) is \(shown), but a template needs its disks in repositories. \(withoutDisk)")
        case .outside:
            let kind = target.hasPrefix("/dev/") ? "the physical disk \(shown)" : "\(shown), which is outside of the repositories"
            return machine.notes.append("\(subject) is \(kind). Make it available under this path on each server that runs the machine.")
        }
        guard disk.isCDROM else { return machine.obstacles.append("\(absence) Then adopt this repository again. \(withoutDisk)") }
        machine.settings.disks[number].target = ""
        machine.notes.append("\(absence) The drive stays empty until you run `ovm vm cd insert \(machine.name) ISO`.")
    }

    private func advice(for identifier: String, _ copies: [String]) -> String {
        guard copies.isEmpty else {
            return """
                The repositories \(copies.joined(separator: " and ")) have the same identifier \(identifier). \
                Remove the copy with `ovm storage delete`.
                """
        }
        let advice = """
            This server sees no repository of the pool with the identifier \(identifier). Mount that repository, and add it with \
            `ovm storage create PATH`.
            """
        guard own.identifier == nil else { return advice }
        return "\(advice) If it is this repository, write the line `OVS_REPO_UUID=\(identifier)` into \(own.location)/.ovsrepo."
    }

    /// Makes a volume of a file. A shared disk belongs to no machine, so that `ovm vm delete --disks` keeps it.
    private mutating func claim(
        _ file: OracleRepository.File, at spot: Spot, as disk: DiskConfiguration, of machine: inout OracleRepository.Machine,
        isTemplate: Bool
    ) {
        let subject = "The disk \(DisplayText.shortened(disk.virtualDevice)) of \(machine.name)"
        let hasOtherUsers = index.users[spot, default: []].count > 1
        if isTemplate, let other = index.stores[spot.store].present.volumes[spot.path] ?? (hasOtherUsers ? file.path : nil) {
            machine.obstacles.append(
                """
                \(subject) is also in use as \(other), but a template needs disks of its own. Create a machine with that disk, and \
                run `ovm template create MACHINE`.
                """)
        }
        guard disk.format == .raw else {
            let cause = "\(subject) has the format \(disk.format.rawValue), so the pool cannot resize or clone it."
            let note = "\(cause) To get a raw copy, run `ovm disk import`."
            return isTemplate ? machine.obstacles.append(note) : machine.notes.append(note)
        }
        if hasOtherUsers, !isTemplate, !disk.access.isShared, disk.access != .read {
            machine.notes.append("\(subject) is also in another vm.cfg, and is not marked as shared. Only one of them can run at a time.")
        }
        // The disks of a present machine are left to the adoption of their own repository, which knows their descriptions.
        guard spot.store == 0 || !machine.isPresent, listed.insert(spot).inserted else { return }
        let isShared = hasOtherUsers || disk.access.isShared && !isTemplate
        let label = isShared ? index.stores[spot.store].label(of: spot.path) : nil
        let name = "\(machine.name)\(isShared ? "-shared" : "")-\(disk.virtualDevice)"
        let volume = volume(file, in: spot.store, named: label ?? name)
        if isShared { repository.sharedDisks.append(volume) } else { machine.disks.append(volume) }
    }

    // MARK: Other files

    /// Reads a disk that no machine of this repository has taken along.
    private mutating func readSingleDisk(_ file: OracleRepository.File) {
        let users = index.users[Spot(store: 0, path: file.path), default: []].map { index.sources[$0] }
        let isPresent = own.present.volumes[file.path] != nil
        if !isPresent, let user = users.first(where: { $0.spot.store == 0 || index.presentName(of: $0) == nil }) {
            // The result says already why that machine is left out.
            guard user.spot.store != 0 || user.settings == nil else { return }
            let home = index.stores[user.spot.store].name
            guard user.settings != nil else {
                return report(file.path, "\(file.path) is a disk of \(user.file) in repository \"\(home)\". Correct that file first.")
            }
            return report(
                file.path,
                """
                \(file.path) is a disk of \(Self.wantedName(of: user)) in repository "\(home)". \
                `ovm storage adopt \(home)` adopts both together.
                """)
        }
        let base = OracleRepositoryReader.baseName(of: file.path)
        let name = users.first.flatMap(index.presentName).map { "\($0)-disk" } ?? own.label(of: file.path) ?? base
        let disk = volume(file, in: 0, named: name)
        repository.sharedDisks.append(disk)
        guard users.isEmpty, !isPresent else { return }
        report(
            file.path,
            """
            No vm.cfg in the repositories that this server sees has the disk \(disk.name). A machine in another repository may need it, \
            so do not delete it too early.
            """)
    }

    private mutating func reportOtherFiles() {
        let packages = own.files(in: .assemblies).map(\.path).filter { [".ova", ".ovf"].contains(where: $0.lowercased().hasSuffix) }
        let packagesByFolder = Dictionary(grouping: packages) { $0.split(separator: "/").prefix(2).joined(separator: "/") }
        for folder in Set(own.folders(in: .assemblies) + packagesByFolder.keys).sorted() {
            let found = packagesByFolder[folder] ?? []
            let package = found.first { $0.lowercased().hasSuffix(".ova") } ?? found.first
            let advice = package.map {
                "To make a template of it, run `ovm template import \("\(own.location)/\($0)".shellWord) --name NAME`."
            }
            report(folder, "\(folder) is an appliance, which cannot be used where it lies. \(advice ?? "Import its original OVA file.")")
        }
        for file in own.files(in: .machines) + own.files(in: .templates) where file.bytes >= OracleRepositoryReader.smallestDisk {
            guard index.users[Spot(store: 0, path: file.path)] == nil else { continue }
            report(
                file.path,
                """
                The file \(file.path) (\(Mebibytes(wholeIn: file.bytes))) is not used. If it is the memory of a suspended machine, resume \
                the machine in Oracle VM and shut it down.
                """)
        }
    }

    private mutating func volume(_ file: OracleRepository.File, in number: Int, named text: String) -> OracleRepository.Volume {
        let store = index.stores[number]
        let known = store.present.volumes[file.path]
        return .init(name: known ?? names.volume(text), file: file, isPresent: known != nil, repository: number == 0 ? nil : store.name)
    }

    private mutating func report(_ path: String, _ message: String) { repository.problems.append(.init(path: path, message: message)) }
}
