import PoolModel

/// The content of a new volume, as the pool accepts it.
struct PlannedContent {
    let origin: VolumeOrigin
    /// 0 if it is unknown yet.
    let size: Mebibytes
    /// The space that its data takes at once, as far as the pool knows. The server refuses a copy whose data does not fit.
    let space: Mebibytes
}

// Checks where the content of a new volume comes from. A hostile user chooses these values.
extension VolumePlanner {
    func content(of definition: VolumeDefinition, in repository: Repository) throws(Refused) -> PlannedContent {
        let (name, kind) = (definition.name, definition.kind)
        guard kind != .export else { throw Refused(.invalidValue, .exportWithoutMachine) }
        switch definition.origin {
        case .empty(let size):
            try require(kind, among: [.disk], of: name, "empty")
            try state.storage.check(size, of: name)
            return PlannedContent(origin: definition.origin, size: size, space: Mebibytes(1))
        case .copy(let original, let size): return try copy(of: original, size: size, definition, in: repository)
        case .savedState(let size):
            try require(kind, among: [.snapshot], of: name, "copy")
            return PlannedContent(origin: definition.origin, size: size, space: size)
        case .upload(let bytes, _):
            try require(kind, among: [.disk, .iso, .package], of: name, "upload")
            let size = Mebibytes(Int(clamping: max(0, bytes) / (1 << 20) + (max(0, bytes) % (1 << 20) > 0 ? 1 : 0)))
            try state.storage.check(size, of: name)
            return PlannedContent(origin: definition.origin, size: size, space: size)
        case .download(let url, _):
            try require(kind, among: [.disk, .iso, .package], of: name, "download")
            try check(url)
            return PlannedContent(origin: definition.origin, size: .zero, space: .zero)
        case .imported(let package, let member): return try imported(from: package, member, definition)
        case .exported: throw Refused(.invalidValue, .exportWithoutMachine)
        case .adopted(let file):
            try checkAdoption(of: file, in: repository)
            return PlannedContent(origin: definition.origin, size: .zero, space: .zero)
        case .backup(let source):
            try require(kind, among: [.disk, .templateDisk, .iso], of: name, "backup")
            guard source.backup.utf8.count <= 64, source.disk.utf8.count <= 100, state.backups.targets[source.target] != nil else {
                throw Refused(.invalidValue, .restoreRequestInvalid)
            }
            try state.storage.check(source.size, of: name)
            return PlannedContent(origin: definition.origin, size: source.size, space: max(Mebibytes(1), min(source.space, source.size)))
        case .restored(let binned, let size):
            // The bin has the disks of all groups.
            guard state.role(of: principal) ?? .user >= .manager else { throw Refused.notAllowed(principal, without: .manager) }
            guard binned.utf8.count <= PoolLimits.factBytes else {
                throw Refused(.invalidValue, .deletedDiskNameTooLong)
            }
            try state.storage.check(size, of: name)
            // Two restored disks would be one file.
            let rivals = state.storage.jobs(on: repository.id).filter {
                $0.subjects.contains { if case .make(_, .restored(binned, _)) = $0 { true } else { false } }
            }
            if let task = rivals.first?.id {
                throw Refused(.volumeInUse, .diskBeingRestored(task: task))
            }
            return PlannedContent(origin: definition.origin, size: size, space: .zero)
        }
    }

    private func require(_ kind: VolumeKind, among kinds: [VolumeKind], of name: VolumeName, _ origin: String) throws(Refused) {
        guard !kinds.contains(kind) else { return }

        throw Refused(.invalidValue, .kindDoesNotFitOrigin(kind: kind, volume: name, origin: origin, kinds: kinds))
    }

    /// The volume from which a request copies. The requester must be allowed to use it.
    private func original(_ reference: VolumeReference) throws(Refused) -> Volume {
        guard let volume = state.storage.volume(reference), state.visibility(of: principal).sees(volume) else {
            throw Refused.notFound(reference)
        }
        guard HostAccessReview(state).mayUse(volume, isWritten: false) else { throw Refused.notAllowed(principal, without: .manager) }
        try state.storage.requireReady(volume)
        // A snapshot or rollback that fails deletes its volumes, and waits for no reader.
        if let snapshot = state.snapshots.having(volume.id), let work = snapshot.work {
            guard work.stage != .failed else { throw Refused.notFound(reference) }
            throw Refused(.volumeStateForbids, .volumeBusy(task: snapshot.id.task, kind: volume.kind, volume: volume.name))
        }
        return volume
    }

    private func copy(
        of reference: VolumeReference, size: Mebibytes?, _ definition: VolumeDefinition, in repository: Repository
    ) throws(Refused) -> PlannedContent {
        let original = try original(reference)
        let disks: [VolumeKind] = [.disk, .templateDisk, .snapshot]
        let isSameSort = disks.contains(original.kind) ? disks.contains(definition.kind) : original.kind == definition.kind
        if definition.kind == .package, original.kind != .package {
            try require(.package, among: [.disk, .iso], of: definition.name, "copy")
        }
        guard isSameSort, original.kind != .package else {
            throw Refused(
                .invalidValue,
                original.kind == .package
                    ? .packageCannotBeCopied(kind: original.kind, volume: original.name)
                    : .copyKindInvalid(wanted: definition.kind, kind: original.kind, volume: original.name))
        }
        let wanted = size ?? original.size
        guard wanted == original.size || wanted > original.size && disks.contains(original.kind) else {
            throw Refused(
                .invalidValue,
                .copySizeInvalid(
                    kind: original.kind, volume: original.name, size: original.size, wanted: wanted,
                    resizable: disks.contains(original.kind)))
        }
        try state.storage.check(wanted, of: definition.name)
        // A clone takes no space before it is written to.
        let isClone = original.repository == repository.id && state.space(of: repository)?.canClone ?? false
        // Within a repository, the server of a running machine copies from a temporary image of one moment.
        if original.repository != repository.id, definition.kind != .snapshot { try requireUnwritten(original) }
        return PlannedContent(
            origin: .copy(of: .numbered(original.id), size: wanted), size: wanted, space: isClone ? .zero : Mebibytes(1))
    }

    /// Refuses to copy a disk while a machine writes to it. The copy takes minutes, so it would have parts of different moments.
    private func requireUnwritten(_ volume: Volume) throws(Refused) {
        guard let machine = DiskUse(state.machines, state.storage).writer(of: volume.id) else { return }
        let name = state.visibility(of: principal).sees(machine) ? machine.name : nil
        throw Refused(.volumeInUse, .originalInUse(vm: name, kind: volume.kind, volume: volume.name))
    }

    private func imported(
        from reference: VolumeReference, _ name: String, _ definition: VolumeDefinition
    ) throws(Refused) -> PlannedContent {
        let package = try original(reference)
        let members = package.contents?.members ?? []
        guard let member = members.first(where: { $0.name == name }) else {
            let names = members.prefix(8).map(\.name)
            throw Refused(.invalidValue, .packageLacksImage(kind: package.kind, volume: package.name, images: names))
        }
        try require(definition.kind, among: member.isCD ? [.iso] : [.disk, .templateDisk], of: definition.name, "import")
        try state.storage.check(member.size, of: definition.name)
        // The unpacked bytes may be zeros.
        let stored = member.isPacked ? package.size.count : Int(clamping: max(0, member.length) >> 20) + 1
        let data = Mebibytes(min(member.size.count, stored))
        return PlannedContent(origin: .imported(from: .numbered(package.id), member: name), size: member.size, space: data)
    }

    /// A server fetches the file, so a user could reach addresses that only servers reach.
    private func check(_ url: String) throws(Refused) {
        guard state.role(of: principal).map({ $0 >= .manager }) ?? false else {
            throw Refused(.notAllowed, .downloadNeedsManager)
        }
        let rest = url.hasPrefix("https://") ? url.dropFirst(8) : url.hasPrefix("http://") ? url.dropFirst(7) : ""
        let host = rest.prefix { $0 != "/" && $0 != "?" && $0 != "#" }
        guard !host.isEmpty, url.utf8.count <= PoolLimits.urlBytes, url.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            throw Refused(.invalidValue, .urlInvalid(limit: PoolLimits.urlBytes))
        }
        guard !host.contains("@") else {
            throw Refused(.invalidValue, .urlHasPassword)
        }
    }

    /// Any file of the server could become a disk of a machine, so only an administrator may name one.
    private func checkAdoption(of file: String, in repository: Repository) throws(Refused) {
        guard state.mayReachHosts(principal) else {
            throw Refused(.administratorNeeded, .adoptionNeedsAdministrator)
        }
        let components = file.split(separator: "/", omittingEmptySubsequences: false)
        let isPlain = components.allSatisfy { !$0.isEmpty && $0.first != "." } && !file.utf8.contains { $0 < 0x20 || $0 == 0x7F }
        guard isPlain, file.utf8.count <= PoolLimits.pathBytes / 2, repository.place.kind.hasFiles || components.count == 1 else {
            throw Refused(.invalidValue, .adoptedPathInvalid(repository: repository.name))
        }
    }
}
