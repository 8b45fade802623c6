import PoolModel

/// A new volume that was checked and can be stored.
struct PlannedVolume: Sendable {
    let volume: Volume
    /// It names other volumes by their numbers, and has every size.
    let origin: VolumeOrigin
}

// Checks new volumes before anything is stored. So a machine or a template is created with all of its volumes, or with none.
extension PoolState {
    /// Checks new volumes, alone and together.
    func plan(_ definitions: [VolumeDefinition], _ owners: ObjectOwners, _ entry: PoolEntry) throws(Refused) -> [PlannedVolume] {
        guard !definitions.isEmpty else { return [] }
        guard definitions.count <= PoolLimits.volumesPerCommand else {
            throw Refused(.invalidValue, .tooManyVolumesInRequest(limit: PoolLimits.volumesPerCommand))
        }
        guard volumes.count + definitions.count <= PoolLimits.volumes else {
            throw Refused(.tooManyVolumes, .volumeLimitReached(limit: PoolLimits.volumes))
        }
        try requireRoomForJob()
        var planned: [PlannedVolume] = []
        var names: Set<VolumeName> = []
        var paths: Set<String> = []
        for definition in definitions {
            let number = VolumeID(storage.content.nextVolume + UInt64(planned.count))
            let next = try plan(definition, as: number, owners, entry)
            guard names.insert(definition.name).inserted, paths.insert(path(of: next.volume)).inserted else {
                throw Refused(.volumeNameTaken, .volumeNameUsedTwice(volume: definition.name))
            }
            planned.append(next)
        }
        try checkQuota(of: owners.group, for: planned.reduce(.zero) { $0 + $1.volume.size })
        try RepositoryRoom(self).require(planned.map { ($0.volume.repository, $0.volume.size, $0.volume.reserved) })
        let writers = DiskUse(self).writers(ofOriginals: planned.map { .make($0.volume.id, $0.origin) })
        if writers.count > 1, let task = writers.first(where: { $0.migration != nil })?.task {
            throw Refused(.volumeInUse, .originalMigrates(task: task))
        }
        return planned
    }

    private func plan(
        _ definition: VolumeDefinition, as id: VolumeID, _ owners: ObjectOwners, _ entry: PoolEntry
    ) throws(Refused) -> PlannedVolume {
        let repository = try existing(definition.repository)
        if let job = repository.job {
            throw Refused(.volumeStateForbids, .repositoryBeingPrepared(repository: repository.name, task: job))
        }
        try requireFree(definition.name, entry)
        let content = try content(of: definition, in: repository, entry)
        var file = definition.kind.file(named: definition.name, in: repository.place.kind)
        // A renamed volume keeps its file.
        if volumes.at(repository.place.path(of: file)) != nil, let other = VolumeName("\(definition.name.text.prefix(80))-\(id)") {
            file = definition.kind.file(named: other, in: repository.place.kind)
        }
        if case .adopted(let present) = definition.origin { file = present }
        let isManager = role(of: entry.principal).map { $0 >= .manager } ?? false
        let isFirstBoot = if case .firstBoot = definition.origin { true } else { definition.isFirstBoot && definition.origin.isAdopted }
        var volume = Volume(
            id: id, name: definition.name, kind: definition.kind, repository: repository.id, file: file, size: content.size,
            state: .making(newTask), owner: owners.owner, group: owners.group,
            // The uploads of a manager need no further approval. A copy can have the secrets of a machine.
            isApproved: isManager && definition.kind != .disk && definition.origin.isFromOutside && !definition.isPrivate,
            isFirstBoot: isFirstBoot,
            reserved: content.space,
            changedAt: appliedIndex)
        (volume.createdAt, volume.isRaw) = (entry.proposedAt, definition.isRaw)
        if case .upload(let bytes, _) = definition.origin { volume.uploadBytes = bytes }
        try requireFreePath(of: volume, isAdopted: definition.origin.isAdopted, entry)
        return PlannedVolume(volume: volume, origin: content.origin)
    }

    func requireFree(_ name: VolumeName, _ entry: PoolEntry) throws(Refused) {
        guard let other = volumes.named(name) else { return }
        // Names are unique in the pool, so a user can find out that a name is taken, and nothing else.
        guard visibility(of: entry.principal).sees(other) else {
            throw Refused(.volumeNameTaken, .nameIsTaken(name: name))
        }
        throw Refused(.volumeNameTaken, .volumeExists(kind: other.kind, volume: name))
    }

    /// Refuses a path that another volume or a virtual machine has. A machine could otherwise lose its disk to the state of a new volume.
    private func requireFreePath(of volume: Volume, isAdopted: Bool, _ entry: PoolEntry) throws(Refused) {
        let path = path(of: volume)
        guard volumes.at(path) == nil else {
            throw Refused(.volumeNameTaken, .volumePathTaken(path: path))
        }
        guard !isAdopted, !machines.conflicting(with: MachineDisk(path, .write)).isEmpty else { return }
        throw Refused(.volumeNameTaken, .volumePathUsedByMachine(path: path))
    }

    // MARK: Quota

    /// Refuses volumes for which a group's quota has no room.
    func checkQuota(of group: GroupID?, for added: Mebibytes) throws(Refused) {
        guard added > .zero, let group = group.flatMap({ groups[$0] }), let limit = group.quota.disk else { return }
        let saved = machines.of(group.id).compactMap { machines[$0] }.reduce(Mebibytes.zero) { $0 + $1.savedMemory }
        let binned = group.excessOfBin(at: poolTime)
        let used = volumes.size(of: group.id) + saved + binned

        guard used + added > limit else { return }
        throw Refused(
            .quotaExceeded,
            .diskQuotaExceeded(
                group: group.name, limit: limit, used: used, saved: saved, binned: binned, added: added, mebibytes: (used + added).count))
    }

    func check(_ size: Mebibytes, of name: VolumeName) throws(Refused) {
        guard (1...PoolLimits.volumeMebibytes).contains(size.count) else {
            throw Refused(.invalidValue, .volumeSizeOutOfRange(volume: name, size: size, limit: PoolLimits.volumeMebibytes / 1_048_576))
        }
    }
}

extension VolumeOrigin {
    fileprivate var isAdopted: Bool { if case .adopted = self { true } else { false } }

    fileprivate var isFromOutside: Bool {
        switch self {
        case .upload, .download, .imported, .adopted: true
        case .empty, .copy, .firstBoot, .restored: false
        }
    }
}
