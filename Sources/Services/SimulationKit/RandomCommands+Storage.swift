import PoolModel
import PoolStateMachine

// Commands about the storage.
extension RandomCommands {
    /// The repository, when it is ready.
    static func repository(in state: PoolState) -> Repository? {
        state.repositories.values.first { $0.job == nil && !MovingClients.isOwn($0.place) }
    }

    /// The command that adds the repository.
    static func addition(over kind: StorageProtocol?, identity: UniqueIdentifier) -> PoolCommand {
        guard let name = RepositoryName("main") else { preconditionFailure("a name of our own is wrong") }
        var location = PoolSimulation.repositoryLocation
        var source = kind.map { StorageSource(kind: $0, hosts: ["filer"], path: "/pool") }
        if let kind, !kind.repositoryKind.hasFiles {
            location = kind == .san ? "36a" : "f/36a"
            source = StorageSource(kind: kind, hosts: ["array"], path: "36a", user: "ovm", secret: "AQ==")
        }
        let place = RepositoryPlace(kind: kind?.repositoryKind ?? .folder, location: location, identity: identity)
        var definition = RepositoryDefinition(name: name, place: place)
        definition.source = source
        return .addRepository(definition)
    }

    private static func volumes(in state: PoolState) -> [Volume] { state.volumes.values.sorted { $0.id < $1.id } }

    /// A random request about the storage. Nil if the repository is being prepared.
    mutating func aboutStorage(over kind: StorageProtocol?) -> PoolCommand? {
        guard let repository = Self.repository(in: state) else {
            return state.repositories.isEmpty ? Self.addition(over: kind, identity: random.identifier()) : nil
        }
        let size = Mebibytes(100 * (1 + random.below(20)))
        let volume = random.choice(Self.volumes(in: state))
        switch random.below(10) {
        case 0 where size.count > 1_500:
            return .createVolume(Self.volume("machine.ova", .download(url: "https://example.org/a", nil), in: repository, .package))
        case 0..<3: return .createVolume(Self.volume("disk\(random.below(6))", .empty(size), in: repository))
        case 3, 4:
            guard let volume else { return nil }
            return .createVolume(
                Self.volume("copy\(random.below(6))", .copy(of: .numbered(volume.id), size: max(size, volume.size)), in: repository))
        case 5: return volume.map { .volume(.numbered($0.id), .resize($0.size + size)) }
        case 6, 7: return volume.map { .volume(.numbered($0.id), .delete) }
        case 8: return random.choice(state.storageJobs.keys.sorted()).map { .cancelTask($0) }
        default: return templateCommand(copying: volume, in: repository)
        }
    }

    /// Changes or deletes the template if there is one. Otherwise it makes a template with two disks.
    private mutating func templateCommand(copying volume: Volume?, in repository: Repository) -> PoolCommand? {
        if let template = state.templates.values.min(by: { $0.id < $1.id }) {
            guard random.below(2) == 0 else { return .template(.numbered(template.id), .delete) }
            var requirements = Self.definition("template", memory: Mebibytes(512 * (1 + random.below(4))), &random).requirements
            requirements.disks = template.requirements.disks
            let configuration = ConfigurationChange(
                basis: template.changedAt.number, configuration: "# changed", requirements: requirements, keepsDomain: false,
                hostSettings: [])
            let change = TemplateChange(name: template.name, description: "changed", configuration: configuration)
            return .template(.numbered(template.id), .change(change))
        }
        guard let volume, let name = TemplateName("template") else { return nil }
        let disks = (0..<2).map { number in
            Self.volume("template\(number)", .copy(of: .numbered(volume.id), size: nil), in: repository, .templateDisk)
        }
        return .createTemplate(
            TemplateDefinition(
                name: name, configuration: "", requirements: Self.definition("template", memory: Mebibytes(1_024), &random).requirements,
                volumes: disks, hostSettings: []))
    }

    private static func volume(
        _ name: String, _ origin: VolumeOrigin, in repository: Repository, _ kind: VolumeKind = .disk
    ) -> VolumeDefinition {
        guard let name = VolumeName(name) else { preconditionFailure("a name of our own is wrong") }
        return VolumeDefinition(name: name, kind: kind, repository: .numbered(repository.id), origin: origin)
    }

    // MARK: Disks of new machines

    /// The disks of a new machine that are volumes: new ones, or one that exists already. Another machine may have that one too.
    ///
    /// - Parameter bits: random bits, which decide everything.
    static func volumeDisks(ofNew machine: VirtualMachineName, _ bits: UInt64, in state: PoolState) -> (
        disks: [MachineDisk], volumes: [VolumeDefinition]
    ) {
        guard let repository = Self.repository(in: state) else { return ([], []) }
        if bits & 1 == 0 {
            let names = (0...Int(bits >> 4 & 1)).map { "\(machine)-\(bits >> 8 & 3)-\($0)" }
            // An import makes a disk, and sometimes a CD.
            let package = Self.volumes(in: state).first { $0.contents != nil && bits >> 5 & 1 == 0 }
            let volumes = zip(names, [VolumeKind.disk, .iso]).map { name, kind in
                guard let package else { return Self.volume(name, .empty(Mebibytes(100)), in: repository) }
                return Self.volume(name, .imported(from: .numbered(package.id), member: kind == .iso ? "cd" : "disk"), in: repository, kind)
            }
            let paths = volumes.map { repository.place.path(of: $0.kind.file(named: $0.name, in: repository.place.kind)) }
            return (zip(paths, volumes).map { MachineDisk($0, $1.kind == .iso ? .read : .write) }, volumes)
        }
        let known = Self.volumes(in: state).filter { $0.kind == .disk && $0.repository == repository.id }
        guard !known.isEmpty else { return ([], []) }
        let chosen = known[Int(bits >> 8 & 0xFF) % known.count]
        return ([MachineDisk(state.path(of: chosen), DiskAccess.allCases[Int(bits >> 4 & 3)])], [])
    }
}
