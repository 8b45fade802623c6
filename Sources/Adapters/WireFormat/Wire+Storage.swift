import PoolModel
import SwiftProtobuf

import struct FoundationEssentials.Data

// Commands about the pool's storage.

extension WireField {
    static func repository(_ text: String) throws(WireError) -> RepositoryReference {
        if let number = number(text) { return .numbered(RepositoryID(number)) }
        return .named(try repositoryName(text))
    }

    static func volume(_ text: String) throws(WireError) -> VolumeReference {
        if let number = number(text) { return .numbered(VolumeID(number)) }
        return .named(try volumeName(text))
    }

    static func template(_ text: String) throws(WireError) -> TemplateReference {
        if let number = number(text) { return .numbered(TemplateID(number)) }
        return .named(try machineName(text, "template"))
    }

    static func repositoryName(_ text: String) throws(WireError) -> RepositoryName {
        guard let name = RepositoryName(text) else { throw .outOfRange("repository") }
        return name
    }

    static func volumeName(_ text: String) throws(WireError) -> VolumeName {
        guard let name = VolumeName(text) else { throw .outOfRange("volume") }
        return name
    }

    static func volumeKind(_ word: String) throws(WireError) -> VolumeKind {
        guard let kind = VolumeKind(rawValue: word) else { throw .unknown("volume.kind") }
        return kind
    }

    static func size(_ mebibytes: Int64, _ what: String) throws(WireError) -> Mebibytes { Mebibytes(try amount(mebibytes, what)) }

    /// Returns nil for empty data.
    static func expectedDigest(_ data: Data) throws(WireError) -> SHA256Digest? {
        data.isEmpty ? nil : try digest(data, "volume.digest")
    }

    static func data(_ digest: SHA256Digest?) -> Data { Data(digest?.bytes ?? []) }
}

// MARK: Repositories

extension WireRepositorySighting {
    init(_ sighting: RepositorySighting) {
        self.init()
        identity = WireUuid(sighting.identity)
        capacityMebibytes = Int64(sighting.capacity.count)
        freeMebibytes = Int64(sighting.free.count)
        canClone = sighting.canClone
        binnedMebibytes = Int64(sighting.binned.count)
    }

    func model() throws(WireError) -> RepositorySighting {
        RepositorySighting(
            identity: identity.model, capacity: try WireField.size(capacityMebibytes, "repository.capacity_mebibytes"),
            free: try WireField.size(freeMebibytes, "repository.free_mebibytes"), canClone: canClone,
            binned: try WireField.size(binnedMebibytes, "repository.binned_mebibytes"))
    }
}

extension WireRepositoryPlace {
    init(_ place: RepositoryPlace) {
        self.init()
        kind = place.kind.rawValue
        location = place.location
        identity = WireUuid(place.identity)
    }

    func model() throws(WireError) -> RepositoryPlace {
        guard let kind = RepositoryKind(rawValue: kind) else { throw .unknown("repository.kind") }
        return RepositoryPlace(kind: kind, location: location, identity: identity.model)
    }
}

extension WireAddRepository {
    init(_ definition: RepositoryDefinition) {
        self.init()
        name = definition.name.text
        place = WireRepositoryPlace(definition.place)
        takesOver = definition.takesOver
        if let known = definition.source { source = WireStorageSource(known) }
        if let reference = definition.server { server = WireField.text(reference) }
    }

    func model() throws(WireError) -> RepositoryDefinition {
        var definition = RepositoryDefinition(
            name: try WireField.repositoryName(name), place: try place.model(), server: hasServer ? try WireField.member(server) : nil,
            takesOver: takesOver)
        if hasSource { definition.source = try source.model() }
        return definition
    }
}

extension WireRepositoryRequest {
    init(_ repository: RepositoryReference, _ request: RepositoryRequest) {
        self.init()
        self.repository = WireField.text(repository)
        switch request {
        case .rename(let name): self.name = name.text
        case .remove: remove = true
        case .overcommit(let percent): overcommitPercent = Int64(percent)
        case .limitCopies(let limit): copyLimit = Int64(limit)
        case .emptyBin: emptyBin = true
        case .compared(let newer): compared = .with { $0.machines = newer.map(\.number) }
        case .marked(let report): marked = WireMarkReport(report)
        case .accept(let server): accept = .with { wire in if let server { wire.server = WireField.text(server) } }
        case .source(let new): source = WireStorageSource(new)
        case .lock(let server, let session):
            lock.server = server.number
            lock.session = session.number
        case .unlock(let server, let takenAt):
            unlock.server = server.number
            unlock.takenAt = takenAt.number
        }
    }

    func model() throws(WireError) -> RepositoryRequest {
        switch request {
        case .name(let name): return .rename(try WireField.repositoryName(name))
        case .remove: return .remove
        case .overcommitPercent(let percent): return .overcommit(percent: Int(clamping: percent))
        case .copyLimit(let limit): return .limitCopies(mebibytesPerSecond: Int(clamping: limit))
        case .emptyBin: return .emptyBin
        case .compared(let wire): return .compared(newer: wire.machines.map { VirtualMachineID($0) })
        case .marked(let wire): return .marked(try wire.model())
        case .accept(let wire): return .accept(wire.hasServer ? try WireField.member(wire.server) : nil)
        case .source(let wire): return .source(try wire.model())
        case .lock(let wire): return .lock(try WireField.server(wire.server, "lock.server"), SessionNumber(wire.session))
        case .unlock(let wire): return .unlock(try WireField.server(wire.server, "unlock.server"), takenAt: LogIndex(wire.takenAt))
        case nil: throw .unknown("repository.request")
        }
    }
}

// MARK: Volumes

extension WireVolumeOrigin {
    init(_ origin: VolumeOrigin) {
        self.init()
        switch origin {
        case .empty(let size): emptyMebibytes = Int64(size.count)
        case .copy(let original, let size):
            copy = .with {
                $0.original = WireField.text(original)
                if let size { $0.mebibytes = Int64(size.count) }
            }
        case .savedState(let size): savedStateMebibytes = Int64(size.count)
        case .upload(let bytes, let digest):
            upload = .with {
                $0.bytes = bytes
                $0.digest = WireField.data(digest)
            }
        case .download(let url, let digest):
            download = .with {
                $0.url = url
                $0.digest = WireField.data(digest)
            }
        case .imported(let package, let member):
            imported = .with {
                $0.original = WireField.text(package)
                $0.member = member
            }
        case .exported(let recipe): exported = WireExportRecipe(recipe)
        case .adopted(let file): adopted = file
        case .backup(let source): backup = WireBackupSource(source)
        case .restored(let entry, let size): restored = .with { ($0.entry, $0.mebibytes) = (entry, Int64(size.count)) }
        }
    }

    func model() throws(WireError) -> VolumeOrigin {
        switch origin {
        case .emptyMebibytes(let size): return .empty(try WireField.size(size, "volume.empty_mebibytes"))
        case .copy(let wire):
            return .copy(
                of: try WireField.volume(wire.original), size: wire.hasMebibytes ? try WireField.size(wire.mebibytes, "volume.copy") : nil)
        case .savedStateMebibytes(let size): return .savedState(try WireField.size(size, "volume.saved_state_mebibytes"))
        case .upload(let wire): return .upload(bytes: wire.bytes, try WireField.expectedDigest(wire.digest))
        case .download(let wire): return .download(url: wire.url, try WireField.expectedDigest(wire.digest))
        case .imported(let wire): return .imported(from: try WireField.volume(wire.original), member: wire.member)
        case .exported(let wire): return .exported(try wire.model())
        case .adopted(let file): return .adopted(file: file)
        case .backup(let wire): return .backup(try wire.model())
        case .restored(let wire): return .restored(entry: wire.entry, size: try WireField.size(wire.mebibytes, "volume.restored"))
        case nil: throw .unknown("volume.origin")
        }
    }
}

extension WireCreateVolume {
    init(_ definition: VolumeDefinition) {
        self.init()
        name = definition.name.text
        kind = definition.kind.rawValue
        repository = WireField.text(definition.repository)
        origin = WireVolumeOrigin(definition.origin)
        isRaw = definition.isRaw
        isPrivate = definition.isPrivate
        if let reference = definition.group { group = WireField.text(reference) }
    }

    func model() throws(WireError) -> VolumeDefinition {
        var definition = VolumeDefinition(
            name: try WireField.volumeName(name), kind: try WireField.volumeKind(kind), repository: try WireField.repository(repository),
            origin: try origin.model(), group: hasGroup ? try WireField.group(group) : nil)
        definition.isRaw = isRaw
        definition.isPrivate = isPrivate
        return definition
    }
}

extension WireVolumeRequest {
    init(_ volume: VolumeReference, _ request: VolumeRequest) {
        self.init()
        self.volume = WireField.text(volume)
        switch request {
        case .resize(let size): resizeMebibytes = Int64(size.count)
        case .rename(let name): self.name = name.text
        case .assign(let group): self.group = WireField.text(group)
        case .adoptFile: adoptFile = true
        case .move(let repository): moveTo = WireField.text(repository)
        case .approve(let isApproved): approve = isApproved
        case .delete: delete = true
        }
    }

    func model() throws(WireError) -> VolumeRequest {
        switch request {
        case .resizeMebibytes(let size): return .resize(try WireField.size(size, "volume.resize_mebibytes"))
        case .approve(let isApproved): return .approve(isApproved)
        case .delete: return .delete
        case .name(let name): return .rename(try WireField.volumeName(name))
        case .group(let group): return .assign(try WireField.group(group))
        case .adoptFile: return .adoptFile
        case .moveTo(let repository): return .move(to: try WireField.repository(repository))
        case nil: throw .unknown("volume.request")
        }
    }
}

// MARK: Templates

extension WireCreateTemplate {
    init(_ definition: TemplateDefinition) {
        self.init()
        name = definition.name.text
        description_p = definition.description
        spec = definition.spec
        configuration = definition.configuration
        requirements = WireRequirements(definition.requirements)
        volumes = definition.volumes.map { WireCreateVolume($0) }
        if let reference = definition.group { group = WireField.text(reference) }
        if let found = definition.hostSettings { hostSettings = WireHostSettings(found) }
    }

    func model() throws(WireError) -> TemplateDefinition {
        TemplateDefinition(
            name: try WireField.machineName(name, "template.name"), description: description_p, configuration: configuration,
            requirements: try requirements.model(), volumes: try volumes.converted { (wire) throws(WireError) in try wire.model() },
            group: hasGroup ? try WireField.group(group) : nil, hostSettings: hasHostSettings ? try hostSettings.model() : nil, spec: spec)
    }
}

extension WireTemplateRequest {
    init(_ template: TemplateReference, _ request: TemplateRequest) {
        self.init()
        self.template = WireField.text(template)
        switch request {
        case .approve(let isApproved): approve = isApproved
        case .change(let wanted):
            change = .with {
                ($0.name, $0.description_p) = (wanted.name.text, wanted.description)
                $0.configuration = WireChangeConfiguration(wanted.configuration)
            }
        case .delete: delete = true
        }
    }

    func model() throws(WireError) -> TemplateRequest {
        switch request {
        case .change(let wire):
            return .change(
                TemplateChange(
                    name: try WireField.machineName(wire.name, "template.name"), description: wire.description_p,
                    configuration: try wire.configuration.model()))
        case .approve(let isApproved): return .approve(isApproved)
        case .delete: return .delete
        case nil: throw .unknown("template.request")
        }
    }
}
