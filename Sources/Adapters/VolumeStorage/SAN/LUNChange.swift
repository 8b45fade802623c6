import AgentPorts
import PoolModel

/// The changes of a volume group. A value exists only while this server has the lock.
struct LUNChange {
    /// As it was when the lock was taken.
    let group: LUNGroup
    let metadata: LUNMetadata
    let devices: LUNDevices
    let lock: OpenFile
    /// This server, as the tag `maker` of its drafts names it.
    let maker: String
    /// The pool's time, for stamps.
    let now: PoolTime

    /// Makes a draft that still has the data of deleted disks. Its `DraftName` is a tag, because LVM's names are too short.
    ///
    /// The device is opened under the lock. So no later attempt frees the extents before they are cleared.
    func create(_ name: DraftName, bytes: Int64) throws(StorageStop) -> (volume: LUNGroup.Volume, file: OpenFile) {
        guard max(1, bytes) <= group.freeBytes else {
            throw .failed(
                VolumeError(
                    .full,
                    """
                    The LUN has \(Mebibytes(roundingUp: group.freeBytes)) free, and no room for another \(Mebibytes(roundingUp: bytes)). \
                    Delete unused disks and empty the bin, then try again.
                    """))
        }
        let unique = LUNGroup.draftPrefix + String(UInt64.random(in: .min ... .max), radix: 16)
        var command = ["lvcreate", "--type", "linear", "--activate", "n", "--zero", "n", "--wipesignatures", "n", "--name", unique]
        command += ["--extents", "\(LUNGroup.extents(for: bytes))", group.name]
        if !bytes.isMultiple(of: LUNGroup.extentBytes) { command += LogicalVolumes.tagging(["length": "\(bytes)"]) }
        try metadata.change(command + LogicalVolumes.tagging(["draft": name.text, "maker": maker, "made": "\(now.seconds)"]), under: lock)
        guard let volume = try metadata.group()?[unique] else { throw .san("create a disk", "LVM does not list the new volume") }
        return (volume, try OpenFile.device(at: devices.activate(volume, of: group, as: name.text), writable: true))
    }

    func tag(_ volume: LUNGroup.Volume, _ values: KeyValuePairs<String, String>) throws(StorageStop) {
        try metadata.change(["lvchange", path(volume)] + LogicalVolumes.tagging(values, replacing: volume.facts.tags), under: lock)
    }

    /// - Parameter length: nil for all extents.
    func setLength(_ length: Int64?, of volume: LUNGroup.Volume) throws(StorageStop) {
        let exact: Int64? = length.flatMap { $0.isMultiple(of: LUNGroup.extentBytes) ? nil : $0 }
        if let value: String = volume.facts.changedTag(forLength: exact) { try tag(volume, ["length": value]) }
    }

    /// LVM never renames to a name that exists.
    func rename(_ volume: LUNGroup.Volume, to name: String) throws(StorageStop) {
        try devices.remove(devices.name(of: volume))
        try metadata.change(["lvrename", group.name, volume.name, name], under: lock)
    }

    /// Frees the extents of a volume. Returns false if it stays, because this server has it open.
    @discardableResult
    func free(_ volume: LUNGroup.Volume) throws(StorageStop) -> Bool {
        guard try devices.remove(devices.name(of: volume)) else { return false }
        try metadata.change(["lvremove", "--yes", path(volume)], under: lock)
        return true
    }

    func remove(_ volume: LUNGroup.Volume) throws(StorageStop) {
        guard try free(volume) else { throw .san("delete \(path(volume))", "a program still has it open") }
    }

    /// Ends a draft or the copy of a move. That of another server keeps its extents, because its writes may wait in multipath.
    func abandon(_ draft: LUNGroup.Volume) throws(StorageStop) {
        if draft.facts["maker"] == maker, try free(draft) { return }
        try tag(draft, ["draft": "none", "ended": "\(now.seconds)"])
        if !draft.name.hasPrefix(LUNGroup.draftPrefix) { try rename(draft, to: LUNGroup.draftPrefix + draft.uuid) }
    }

    /// Enlarges a volume by exactly the extents of a cleared draft. So no server ever sees a part that is not cleared.
    func extend(_ volume: LUNGroup.Volume, to bytes: Int64, with part: LUNGroup.Volume) throws(StorageStop) {
        try remove(part)
        guard volume.facts.bytes < bytes, !part.runs.isEmpty else { return }
        let extents = part.runs.map { "\(metadata.device):\($0.lowerBound)-\($0.upperBound - 1)" }
        try metadata.change(["lvextend", "--extents", "\(LUNGroup.extents(for: bytes))", path(volume)] + extents, under: lock)
    }

    private func path(_ volume: LUNGroup.Volume) -> String { "\(group.name)/\(volume.name)" }
}
