import PoolMessages
package import APIDocuments
package import PoolModel
package import PoolRequests
package import PoolStateMachine
import VMConfigFile

/// The status of a repository, as the query port shows it.
package enum RepositoryStatusWord: String, CaseIterable {
    case preparing, ready, unreachable
    case oldCopy = "old-copy"
}

/// The status of a volume, as the query port shows it.
package enum VolumeStatusWord: String, CaseIterable {
    case creating, ready, resizing, moving, deleting, failed
    /// The volume was complete, and its file does not exist any more.
    case missing
    /// The volume was complete, and its repository is lost: on all servers, or on the server of its machine.
    case unreachable

    package init(_ state: VolumeState) {
        self =
            switch state {
            case .making: .creating
            case .ready: .ready
            case .resizing: .resizing
            case .moving: .moving
            case .deleting: .deleting
            case .failed: .failed
            }
    }
}

extension RepositoryDocument {
    package init(_ repository: Repository, _ state: PoolView) {
        let space = state.space(of: repository)
        let measured = space?.isMeasured == true ? space : nil
        let holders: [Server] = state.servers(withOldCopyOf: repository).sorted { $0.name < $1.name }
        let lost: RepositoryStatusWord = holders.contains { $0.isSessionOpen && $0.isReachable } ? .oldCopy : .unreachable
        let status: RepositoryStatusWord = repository.job != nil ? .preparing : state.isUnreachable(repository) ? lost : .ready
        self.init(
            name: repository.name.text, id: repository.id.number, kind: repository.place.kind.rawValue,
            location: repository.place.location, identity: repository.place.identity.description, status: status.rawValue,
            task: repository.job?.number, capacityMiB: measured?.capacity.count, freeMiB: measured?.free.count, canClone: space?.canClone,
            servers: state.servers(seeing: repository).map(\.name).sorted().map(\.text), volumeCount: state.volumes(of: repository.id).count
        )
        allocatedMiB = space?.allocated.count
        overcommitPercent = repository.overcommitPercent
        copyLimitMiBPerSecond = repository.copyLimit
        binMiB = space?.binned.count
        oldCopies = holders.isEmpty ? nil : holders.compactMap { OldCopyDocument(of: repository, on: $0) }
        let strays: [String] = repository.strayMachines.compactMap { state.machine($0)?.name }.sorted().map(\.text)
        strayMachines = strays.isEmpty ? nil : strays
        guard state.isComplete, let known = repository.source else { return }
        source = known.description
        nfsVersion = known.version.isEmpty ? nil : known.version
        portals = known.kind == .san && !known.hosts.isEmpty ? known.hosts : nil
        lockedBy = repository.lock.flatMap { state.server($0.server)?.name.text }
        connections = StorageConnectionDocument.all(to: known, at: repository.place.location, state)
    }
}

extension OldCopyDocument {
    /// Nil if the server has no old copy of the repository.
    package init?(of repository: Repository, on server: Server) {
        guard let copy = server.oldCopy(of: repository.place.identity) else { return nil }
        self.init(
            server: server.name.text, writtenAt: copy.writtenAt.map { APITime(milliseconds: $0.milliseconds) },
            isAccepted: copy.acceptedIn == server.session)
    }
}

extension StorageConnectionDocument {
    /// The reports of the servers that are up, by name.
    package static func all(to known: StorageSource, at location: String, _ state: PoolView) -> [StorageConnectionDocument] {
        let up = state.activeServers.filter { $0.isSessionOpen && $0.isReachable }.sorted { $0.name < $1.name }
        return up.compactMap { server -> StorageConnectionDocument? in
            let reports = server.facts?.connections.reports ?? []
            guard let report = reports.first(where: { $0.location == location }) else { return nil }
            let finding = report.failure.map { FindingDocument($0.message(address: known.description)) }
            let hasPaths = report.expectedPaths > 0
            return StorageConnectionDocument(
                server: server.name.text, fault: report.failure?.fault.rawValue, cause: finding.map { $0.cause.followed(by: $0.remedy) },
                paths: hasPaths ? report.paths : nil, expectedPaths: hasPaths ? report.expectedPaths : nil,
                encryption: report.encryption?.rawValue)
        }
    }
}

extension VolumeDocument {
    package init(_ volume: Volume, _ state: PoolView) {
        let cause: String? = if case .failed(let cause) = volume.state { cause.shown.sentence } else { nil }
        let users = state.machines(having: volume)
        let isLost =
            state.repository(volume.repository).map(state.isUnreachable) == true
            || volume.kind == .disk && users.contains { state.awaitedRepositories(of: $0).contains(volume.repository) }
        let word = isLost && volume.state == .ready ? .unreachable : VolumeStatusWord(volume.state)
        self.init(
            name: volume.name.text, id: volume.id.number, kind: volume.kind.rawValue,
            repository: state.repository(volume.repository)?.name.text ?? "", path: state.path(of: volume), sizeMiB: volume.size.count,
            status: word.rawValue, cause: cause, task: volume.state.job?.number,
            uploadTo: state.addressOfUpload(to: volume), sha256: state.checksum(of: volume)?.hexadecimal, approved: volume.isApproved,
            owner: volume.owner.flatMap { state.ownerName($0) }, group: volume.group.flatMap { state.groups[$0]?.name.text },
            machines: users.map(\.name).sorted().map(\.text), template: state.template(having: volume)?.name.text,
            contents: volume.contents.map { PackageContentsDocument($0) })
        madeWith = volume.madeWith.flatMap { state.machine($0)?.name.text }
        if case .failed(let failure) = volume.state { remedy = failure.shown.remedy }
        formerUse = volume.formerUse.map { FormerUseDocument($0, state) }
        bytes = volume.export?.format != nil && volume.wasReady ? volume.fileBytes : nil
        export = volume.export.map {
            ExportDocument(
                task: $0.task.number, vm: state.machine($0.machine)?.name.text, format: $0.format?.rawValue, device: $0.device,
                time: APITime(milliseconds: volume.createdAt.milliseconds))
        }
    }
}

extension FormerUseDocument {
    package init(_ use: FormerUse, _ state: PoolView) {
        self.init()
        guard state.visibility.sees(owner: use.owners.owner, group: use.owners.group) else { return }
        vm = use.name.text
        owner = use.owners.owner.flatMap { state.ownerName($0) }
        group = use.owners.group.flatMap { state.groups[$0]?.name.text }
    }
}

extension PackageContentsDocument {
    fileprivate init(_ contents: PackageContents) {
        self.init(
            members: contents.members.map {
                var member = PackageMemberDocument(name: $0.name, format: $0.format.rawValue, sizeMiB: $0.size.count)
                member.unrecognised = $0.isUnrecognised ? true : nil
                return member
            },
            machine: contents.machines.first.map {
                PackagedMachineDocument(
                    name: $0.name, memoryMiB: $0.memory.count, virtualCPUs: $0.virtualCPUs, interfaces: $0.interfaces.count)
            })
    }
}

extension TemplateDocument {
    /// - Parameter isComplete: whether to include the vm.cfg.
    package init(_ template: Template, _ state: PoolView, isComplete: Bool) {
        let disks = template.volumes.compactMap { state.volume($0) }
        let failure = disks.lazy.compactMap { disk in if case .failed(let cause) = disk.state { cause } else { nil } }.first
        let status: VolumeStatusWord = failure != nil ? .failed : disks.allSatisfy(\.state.isComplete) ? .ready : .creating
        self.init(
            name: template.name.text, id: template.id.number, description: template.description, status: status.rawValue,
            cause: failure?.shown.sentence,
            task: disks.lazy.compactMap(\.state.job).first?.number, domainType: template.requirements.domainType.rawValue,
            memoryMiB: template.requirements.memory.count, virtualCPUs: template.requirements.virtualCPUs,
            disks: disks.map { TemplateDiskDocument(volume: $0.name.text, sizeMiB: $0.size.count) }, approved: template.isApproved,
            owner: template.owner.flatMap { state.ownerName($0) }, group: template.group.flatMap { state.groups[$0]?.name.text },
            configuration: isComplete ? DomainConfigurationText.maskingSecrets(in: template.configuration) : nil)
        remedy = failure?.shown.remedy
        networks = template.requirements.interfaces.map { state.network(of: $0)?.name.text ?? $0.bridge }
        guard isComplete else { return }
        do throws(DomainConfigurationError) {
            let settings = try DomainConfigurationText.parse(template.configuration, file: "vm.cfg").settings
            firmware = settings.firmware?.rawValue
            os = settings.system?.rawValue
            bootOrder = settings.boot
        } catch {
            // A newer agent accepted this text. The document still has the text itself.
        }
    }
}

extension PoolView {
    /// The path under which servers open a volume.
    package func path(of volume: Volume) -> String { repository(volume.repository)?.place.path(of: volume.file) ?? volume.file }

    /// An unfinished upload has the digest that its client has announced.
    func checksum(of volume: Volume) -> SHA256Digest? {
        guard let task = volume.state.job, let job = storageJob(task), case .make(volume.id, .upload(_, let announced)) = job.subject
        else { return volume.digest }
        return announced
    }

    /// The address that receives the bytes of a volume. Nil if no upload is expected, or if no server can receive it now.
    func addressOfUpload(to volume: Volume) -> String? {
        guard let task = volume.state.job, let job = storageJob(task), case .make(volume.id, .upload) = job.subject,
            let server = job.server.flatMap({ self.server($0) })
        else { return nil }
        return "https://\(server.apiAddress)\(API.showUpload.path(task.description))"
    }

    /// Finds the repository that a path or a document names.
    package func repository(atPath text: String) throws(APIRefusal) -> Repository {
        guard let repository = RepositoryName(text).flatMap({ repository(named: $0) }) else {
            throw .notFound("repository", text, among: repositories.map(\.name.text), list: .repositories)
        }
        return repository
    }

    /// Finds the volume that a path or a document names.
    ///
    /// - Parameters:
    ///   - noun: the kind of volume that the request expects.
    ///   - list: the request that lists the possible volumes.
    package func volume(atPath text: String, noun: String = "volume", list: ListHint = .volumes) throws(APIRefusal) -> Volume {
        guard let volume = VolumeName(text).flatMap({ volume(named: $0) }) else {
            throw .notFound(noun, text, among: volumes.map(\.name.text), list: list)
        }
        return volume
    }

    /// Finds the template that a path or a document names.
    package func template(atPath text: String) throws(APIRefusal) -> Template {
        guard let template = TemplateName(text).flatMap({ template(named: $0) }) else {
            // The hint is the same whether or not a hidden template has this name.
            let advice = "To use another group's template, ask someone with the role `manager` to"
            let hint = RemedyDocument(text: "\(advice) approve it.", commandLine: "\(advice) run `ovm template approve NAME`.")
            throw .notFound("template", text, among: templates.map(\.name.text), remedy: isComplete ? nil : hint, list: .templates)
        }
        return template
    }
}

extension Volume {
    /// The volume in a message, with the word that operators use for its kind: `disk "data"`.
    package var nounAndName: String {
        let word =
            switch kind {
            case .disk: "disk"
            case .templateDisk: "template disk"
            case .snapshot: "snapshot part"
            case .iso: "ISO file"
            case .package: "uploaded file"
            case .export: "export"
            }
        return "\(word) \"\(name)\""
    }
}
