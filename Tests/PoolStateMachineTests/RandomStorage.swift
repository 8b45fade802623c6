import PoolModel
import PoolStateMachine

extension RandomCommands {
    /// A command or a report about storage. Most of them are possible now.
    mutating func storageCommand(in state: PoolState) throws -> (PoolCommand, Principal) {
        let jobs = state.storageJobs.values.sorted { $0.id < $1.id }
        switch number(below: 20) {
        case 0: return (.addRepository(try repository()), PoolScene.root)
        case 1, 2, 3: return facts(in: state)
        case 4, 5, 6: return (.createVolume(try volume("v\(number(below: 12))")), PoolScene.root)
        case 7: return (try machine(), PoolScene.root)
        case 8:
            let machines = state.machines.keys.sorted()
            return (.deleteMachine(pick(machines) ?? VirtualMachineID(1), withDisks: number(below: 4) > 0), PoolScene.root)
        case 9, 10: return (try volumeRequest(), PoolScene.root)
        case 11: return (try templateCommand(), PoolScene.root)
        case 12: return (.cancelTask(pick(jobs)?.id ?? TaskID(1)), PoolScene.root)
        case 13:
            let repository = RepositoryReference.numbered(pick(state.repositories.keys.sorted()) ?? RepositoryID(1))
            return (.repository(repository, number(below: 4) == 0 ? .remove : .rename(try repositoryName())), PoolScene.root)
        default: return report(about: pick(jobs), in: state)
        }
    }

    private mutating func pick<Element>(_ elements: [Element]) -> Element? {
        elements.isEmpty ? nil : elements[Int(number(below: UInt64(elements.count)))]
    }

    private mutating func repositoryName() throws -> RepositoryName {
        guard let name = RepositoryName("r\(number(below: 3))") else { throw SceneError(outcome: .done(.none)) }
        return name
    }

    private mutating func repository() throws -> RepositoryDefinition {
        let number = number(below: 3)
        let server = self.number(below: 3) == 0 ? ServerID(1 + self.number(below: 3)) : nil
        return try StorageScene.repository("r\(number)", at: "/r\(number)", identity: number, server: server)
    }

    private mutating func volume(_ name: String, kind: VolumeKind = .disk) throws -> VolumeDefinition {
        let size = Mebibytes(1 + Int(number(below: 3_000)))
        let original = try StorageScene.reference("v\(number(below: 12))")
        let copy = VolumeOrigin.copy(of: original, size: number(below: 2) == 0 ? nil : size)
        let origins: [(VolumeOrigin, VolumeKind)] = [
            (.empty(size), .disk), (.upload(bytes: Int64(size.count) << 20, nil), .iso), (copy, .disk),
            (.empty(Mebibytes(1)), .disk),
        ]
        let (origin, natural) = kind == .templateDisk ? (copy, kind) : origins[Int(number(below: 4))]
        return try StorageScene.volume(name, origin, kind: natural, in: "r\(number(below: 3))")
    }

    /// Facts with some of the pool's repositories.
    private mutating func facts(in state: PoolState) -> (PoolCommand, Principal) {
        let server = ServerID(1 + number(below: 3))
        var facts = PoolScene.facts()
        facts.repositories = state.repositories.values.map(\.place.identity).sorted().compactMap { identity in
            guard number(below: 5) > 0 else { return nil }
            return RepositorySighting(
                identity: identity, capacity: Mebibytes(10_000), free: Mebibytes(Int(number(below: 10_000))),
                canClone: number(below: 2) == 0)
        }
        return (.serverFacts(server: server, session: state.servers[server]?.session ?? .none, facts), .server(server))
    }

    /// A machine with a new and an old disk. Its paths are right only if the repository has the expected place.
    private mutating func machine() throws -> PoolCommand {
        let name = "vm\(number(below: 12))"
        let new = try volume("\(name)-disk")
        guard case .named(let repository) = new.repository else { throw SceneError(outcome: .done(.none)) }
        let path = "/\(repository)/\(new.kind.file(named: new.name, in: .folder))"
        let old = MachineDisk("/r\(number(below: 3))/disks/v\(number(below: 12)).img", number(below: 2) == 0 ? .write : .sharedWrite)
        let disks = [MachineDisk(path, new.kind == .disk ? .write : .read)] + (number(below: 2) == 0 ? [old] : [])
        let plain = try PoolScene.definition(name, memory: 100, disks: disks)
        return .createMachine(
            MachineDefinition(
                name: plain.name, uuid: plain.uuid, configuration: plain.configuration, requirements: plain.requirements,
                preferredServers: [], hostSettings: [], volumes: [new], startsWhenReady: number(below: 2) == 0))
    }

    private mutating func volumeRequest() throws -> PoolCommand {
        let requests: [VolumeRequest] = [.resize(Mebibytes(Int(number(below: 5_000)))), .approve(number(below: 2) == 0), .delete]
        return .volume(try StorageScene.reference("v\(number(below: 12))"), requests[Int(number(below: 3))])
    }

    private mutating func templateCommand() throws -> PoolCommand {
        let name = "t\(number(below: 3))"
        let plain = try PoolScene.definition(name, disks: [])
        guard number(below: 2) == 0 else {
            return .template(.named(plain.name), number(below: 2) == 0 ? .delete : .approve(number(below: 2) == 0))
        }
        let volumes = try (0...number(below: 2)).map { try volume("\(name)-\($0)", kind: .templateDisk) }
        return .createTemplate(
            TemplateDefinition(
                name: plain.name, configuration: "", requirements: plain.requirements, volumes: volumes, hostSettings: []))
    }

    /// A report that is usually about the present attempt. It identifies a repository by its place, as the storage itself would.
    private mutating func report(about job: StorageJob?, in state: PoolState) -> (PoolCommand, Principal) {
        let server = number(below: 10) == 0 ? ServerID(1 + number(below: 3)) : job?.server ?? PoolScene.one
        var findings = StorageFindings(size: number(below: 3) == 0 ? nil : Mebibytes(Int(number(below: 4_000))))
        if case .prepare(let repository)? = job?.subject {
            findings.identity = UniqueIdentifier(high: 500, low: UInt64(state.repositories[repository]?.place.location.utf8.last ?? 0))
        }
        let results: [StorageOperationResult] = [
            .done(findings), .done(findings), .done(findings), .failed(cause: .foreign("It failed. Try again.")), .cancelled,
        ]
        return (
            .storageReported(
                job?.id ?? TaskID(1), server: server, session: state.servers[server]?.session ?? .none,
                attempt: (job?.attempt ?? 1) + (number(below: 10) == 0 ? 1 : 0), results[Int(number(below: 5))]), .server(server)
        )
    }
}
