import PoolModel
import PoolStateMachine

// Clients that use the pool's storage.
extension PoolSimulation {
    /// The repository, when it is ready.
    private var repository: Repository? { checks.reference.repositories.values.first { $0.job == nil } }

    private var volumesInOrder: [Volume] { checks.reference.volumes.values.sorted { $0.id < $1.id } }

    /// A random request about the storage. Nil if the repository is being prepared.
    func storageCommand() -> PoolCommand? {
        guard let repository else {
            guard checks.reference.repositories.isEmpty, let name = RepositoryName("main") else { return nil }
            let place = RepositoryPlace(kind: .folder, location: Self.repositoryLocation, identity: random.identifier())
            return .addRepository(RepositoryDefinition(name: name, place: place, server: nil))
        }
        storage.disturb(repository.place, settings.faults.foreignFileMillionths, known: checks.reference.volumes, &random)
        let size = Mebibytes(100 * (1 + random.below(20)))
        let volume = random.choice(volumesInOrder)
        switch random.below(10) {
        case 0..<3: return .createVolume(self.volume("disk\(random.below(6))", .empty(size), in: repository))
        case 3, 4:
            guard let volume else { return nil }
            return .createVolume(
                self.volume("copy\(random.below(6))", .copy(of: .numbered(volume.id), size: max(size, volume.size)), in: repository))
        case 5: return volume.map { .volume(.numbered($0.id), .resize($0.size + size)) }
        case 6, 7: return volume.map { .volume(.numbered($0.id), .delete) }
        case 8: return random.choice(checks.reference.storageJobs.keys.sorted()).map { .cancelTask($0) }
        default: return templateCommand(copying: volume, in: repository)
        }
    }

    /// Deletes the template if there is one. Otherwise it makes a template with two disks.
    private func templateCommand(copying volume: Volume?, in repository: Repository) -> PoolCommand? {
        if let template = checks.reference.templates.keys.min() { return .template(.numbered(template), .delete) }
        guard let volume, let name = TemplateName("template") else { return nil }
        let disks = (0..<2).map { number in
            self.volume("template\(number)", .copy(of: .numbered(volume.id), size: nil), in: repository, .templateDisk)
        }
        return .createTemplate(
            TemplateDefinition(
                name: name, configuration: "", requirements: definition("template").requirements, volumes: disks, hostSettings: []))
    }

    private func volume(
        _ name: String, _ origin: VolumeOrigin, in repository: Repository, _ kind: VolumeKind = .disk
    ) -> VolumeDefinition {
        guard let name = VolumeName(name) else { preconditionFailure("a name of our own is wrong") }
        return VolumeDefinition(name: name, kind: kind, repository: .numbered(repository.id), origin: origin)
    }

    // MARK: Disks of new machines

    /// The disks of a new machine that are volumes: new ones, or one that exists already. Another machine may have that one too.
    ///
    /// - Parameter bits: random bits, which decide everything.
    func volumeDisks(ofNew machine: VirtualMachineName, _ bits: UInt64) -> (disks: [MachineDisk], volumes: [VolumeDefinition]) {
        guard let repository else { return ([], []) }
        if bits & 1 == 0 {
            let names = (0...Int(bits >> 4 & 1)).map { "\(machine)-\(bits >> 8 & 3)-\($0)" }
            let volumes = names.map { self.volume($0, .empty(Mebibytes(100)), in: repository) }
            let paths = volumes.map { repository.place.path(of: $0.kind.file(named: $0.name, in: repository.place.kind)) }
            return (paths.map { MachineDisk($0, .write) }, volumes)
        }
        let known = volumesInOrder.filter { $0.kind == .disk }
        guard !known.isEmpty else { return ([], []) }
        let chosen = known[Int(bits >> 8 & 0xFF) % known.count]
        return ([MachineDisk(checks.reference.path(of: chosen), DiskAccess.allCases[Int(bits >> 4 & 3)])], [])
    }
}
