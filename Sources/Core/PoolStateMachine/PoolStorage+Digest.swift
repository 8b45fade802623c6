import PoolModel

extension PoolStorage {
    /// A pool without managed storage adds nothing, so agents that do not know it compute the same digest.
    func add(to digest: inout StateDigest) {
        let content = content
        if !content.claims.all.isEmpty { digest.add(content.claims.digest) }
        guard content.nextVolume > 1 || !content.repositories.isEmpty else { return }
        digest.add("storage")
        digest.add(content.nextVolume)
        digest.add(content.repositories.count)
        for id in content.repositories.keys.sorted() { content.repositories[id]?.add(to: &digest) }
        digest.add(content.volumes.count)
        digest.add(content.volumes.digest)
        digest.add(content.templates.count)
        for id in content.templates.keys.sorted() { content.templates[id]?.add(to: &digest) }
        digest.add(content.jobs.all.count)
        for id in content.jobs.all.keys.sorted() { content.jobs.all[id]?.add(to: &digest) }
    }
}

extension Repository {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add(id.number)
        digest.add(name.text)
        digest.add(place.kind.rawValue)
        digest.add(place.location)
        digest.add(place.identity)
        digest.add(job?.number ?? 0)
        digest.add(overcommitPercent)
        digest.add(changedAt.number)
    }
}

extension Volume {
    /// The digest of this volume alone.
    var digestOfState: UInt64 {
        var digest = StateDigest()
        digest.add(id.number)
        digest.add(name.text)
        digest.add(kind.rawValue)
        digest.add(repository.number)
        digest.add(file)
        digest.add(size.count)
        switch state {
        case .making(let job): digest.add(1, job.number)
        case .ready: digest.add(2)
        case .resizing(let job): digest.add(3, job.number)
        case .deleting(let job): digest.add(4, job.number)
        case .failed(let cause):
            digest.add(5)
            digest.add(sentence: cause)
        }
        digest.add(self.digest?.bytes ?? [])
        contents?.add(to: &digest)
        digest.add(owner?.number ?? 0)
        digest.add(group?.number ?? 0)
        digest.add(isApproved)
        digest.add(isFirstBoot)
        digest.add(reserved.count)
        digest.add(label.identity)
        digest.add(madeWith?.number ?? 0)
        digest.add(wasReady)
        digest.add(isRaw)
        digest.add(Int(uploadBytes))
        digest.add(changedAt.number)
        return digest.result
    }
}

extension Template {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add(id.number)
        digest.add(name.text)
        digest.add(description)
        digest.add(configuration)
        requirements.add(to: &digest)
        digest.add(volumes.count)
        volumes.forEach { digest.add($0.number) }
        digest.add(owner?.number ?? 0)
        digest.add(group?.number ?? 0)
        digest.add(isApproved)
        digest.add(changedAt.number)
    }
}

extension PackageContents {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add("contents")
        digest.add(members.count)
        members.forEach { $0.add(to: &digest) }
        guard let machine else { return }
        digest.add(machine.name)
        for number in [machine.memory.count, machine.virtualCPUs, machine.interfaces] { digest.add(number) }
    }
}

extension PackageMember {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add(name)
        digest.add(format.rawValue)
        digest.add(isUnrecognised)
        for number in [Int(offset), Int(length), size.count] { digest.add(number) }
    }
}

extension StorageJob {
    fileprivate func add(to digest: inout StateDigest) {
        digest.add(id.number)
        digest.add(subjects.count)
        subjects.forEach { $0.add(to: &digest) }
        digest.add(server?.number ?? 0)
        digest.add(attempt)
        digest.add(isCancelled)
        digest.add(onlyServer?.number ?? 0)
        digest.add(failure ?? "")
        digest.add(isSnapshot)
    }
}

extension StorageJobSubject {
    fileprivate func add(to digest: inout StateDigest) {
        switch self {
        case .prepare(let repository): digest.add(1, repository.number)
        case .make(let volume, let origin):
            digest.add(2, volume.number)
            origin.add(to: &digest)
        case .resize(let volume, let size):
            digest.add(3, volume.number)
            digest.add(size.count)
        case .delete(let volume): digest.add(4, volume.number)
        case .takeOver(let repository): digest.add(5, repository.number)
        case .emptyBin(let repository): digest.add(6, repository.number)
        }
    }
}

extension VolumeOrigin {
    fileprivate func add(to digest: inout StateDigest) {
        switch self {
        case .empty(let size): digest.add(1, UInt64(size.count))
        case .copy(let original, let size):
            digest.add(2, original.number)
            digest.add(size?.count ?? 0)
        case .upload(let bytes, let expected):
            digest.add(3, UInt64(bitPattern: bytes))
            digest.add(expected?.bytes ?? [])
        case .download(let url, let expected):
            digest.add(4)
            digest.add(url)
            digest.add(expected?.bytes ?? [])
        case .imported(let package, let member):
            digest.add(5, package.number)
            digest.add(member)
        case .firstBoot(let settings):
            digest.add(6)
            digest.add(settings.hostName)
            for texts in [settings.keys, settings.nameServers] {
                digest.add(texts.count)
                texts.forEach { digest.add($0) }
            }
            digest.add(settings.address ?? "")
            digest.add(settings.gateway ?? "")
        case .adopted(let file):
            digest.add(7)
            digest.add(file)
        case .restored(let entry, let size):
            digest.add(8, UInt64(size.count))
            digest.add(entry)
        }
    }
}

extension VolumeReference {
    /// The state machine stores only numbers.
    fileprivate var number: UInt64 { if case .numbered(let id) = self { id.number } else { 0 } }
}

extension StateDigest {
    fileprivate mutating func add(_ kind: Int, _ number: UInt64) {
        add(kind)
        add(number)
    }
}
