import AgentPorts
import PoolModel

extension VolumeNote {
    var tags: KeyValuePairs<String, String> { ["pool": pool, "volume": volume, "task": "\(job)", "name": name, "kind": kind] }
}

extension LogicalVolumes.Volume {
    /// Nil if no pool has made or adopted the volume.
    var note: VolumeNote? {
        guard let pool = self["pool"], let volume = self["volume"], let job = self["task"].flatMap({ UInt64($0) }), let name = self["name"],
            let kind = self["kind"]
        else { return nil }
        return VolumeNote(pool: pool, volume: volume, job: job, name: name, kind: kind)
    }

    /// The pool's time in a tag. LVM's own time is that of a server's clock.
    func stamp(_ key: String) -> PoolTime? { self[key].flatMap { Int64($0) }.map { PoolTime(ofFile: $0) } }

    /// Refuses a volume that this task has not made.
    func findings(as wanted: VolumePlace, of owner: PoolID, job: TaskID) throws(StorageStop) -> StorageFindings {
        guard let note, note.names(wanted.label, of: owner), note.job == job.number else {
            throw .other(
                """
                The logical volume \(wanted.path) already exists. Choose another name for the new disk, or check the repository \
                (`ovm storage check`).
                """)
        }
        return StorageFindings(size: Mebibytes(roundingUp: length))
    }

    var binEntry: BinEntry? {
        guard name.hasPrefix(LogicalVolumeName.binPrefix), let label = note?.label, let deleted = self["deleted"].flatMap({ Int64($0) })
        else { return nil }
        return BinEntry(
            entry: String(name.dropFirst(LogicalVolumeName.binPrefix.count)), label: label, bytes: length,
            allocatedBytes: allocatedBytes, deleted: PoolTime(ofFile: deleted))
    }

    /// Nil for the hidden volumes of the engine.
    var storedFile: StoredFile? {
        guard name.first != "." else { return nil }
        var file = StoredFile(file: name, bytes: length, allocatedBytes: min(length, allocatedBytes), changed: PoolTime(ofFile: made))
        file.label = note?.label
        return file
    }
}
