import AgentPorts

/// All files of a backup as one tree. Its top has the volumes, as in `/xvda1/etc/hosts`.
struct GuestTree {
    private static let readers: [String: any FileSystemReader] = [
        "ext2": ExtReader(), "ext3": ExtReader(), "ext4": ExtReader(), "xfs": XFSReader(), "ntfs": NTFSReader(),
    ]
    private static let physicalVolume = "LVM2_member"

    let disks: BackupDisks

    func folder(at path: [String]) throws(BackupError) -> GuestFolder {
        guard !path.isEmpty else { return try top() }
        let found = try find(path)
        guard found.node.kind == .folder else { throw BackupError(.noSuchPath) }
        var nodes = FirstNodes(limit: GuestFolder.mostEntries)
        let fault = try found.reader.list(found.node.inode, path: Self.inner(path[...]), found.view(on: disks)) { nodes.add($0) }
        if nodes.total == 0, let fault { throw fault }
        let shown = try found.reader.describe(nodes.sorted, found.view(on: disks))
        let entries: [GuestFolder.Entry] = shown.map { node in
            let hasSize: Bool = node.kind == .file && !found.recovery.unsettled.contains(node.inode)
            return GuestFolder.Entry(name: node.name, kind: node.kind, bytes: hasSize ? node.bytes : nil)
        }
        return GuestFolder(entries: entries, isComplete: shown.count == nodes.total && fault == nil)
    }

    func file(at path: [String]) throws(BackupError) -> FoundFile {
        let found = try find(path)
        guard found.node.kind == .file else { throw BackupError(.noSuchPath) }
        guard found.node.bytes <= disks.disks.reduce(0, { $0 + $1.bytes }) else {
            throw BackupError(.unreadable, "the file is larger than all disks of the backup")
        }
        return found
    }

    private func find(_ path: [String]) throws(BackupError) -> FoundFile {
        guard let name = path.first else { throw BackupError(.noSuchPath) }
        var named = try partitions { name.hasPrefix($0) }.filter { $0.name == name }
        if named.isEmpty { named = try volumes().filter { $0.name == name } }
        let volume = try Self.only(named)
        guard let reader = Self.readers[try probe(volume).type] else {
            throw BackupError(.unreadable, "the volume has no ext4, XFS or NTFS that this server can reach")
        }
        let recovery = try reader.recover(view(volume))
        let recovered = VolumeView(volume: volume, disks: disks, overlay: recovery.overlay)
        var node = FileNode(name: name, inode: try reader.root(recovered), kind: .folder)
        try recovery.requireSettled(node)
        for depth in 1..<path.count {
            // A long detour would push the real name out of the audit line.
            guard node.kind == .folder, ![".", ".."].contains(path[depth]) else { throw BackupError(.noSuchPath) }
            var matches: [FileNode] = []
            let fault = try reader.list(node.inode, path: Self.inner(path[..<depth]), recovered) { entry in
                if matches.count < 2, entry.name.utf8.elementsEqual(path[depth].utf8) { matches.append(entry) }
            }
            if matches.isEmpty, let fault { throw fault }
            node = try reader.describe([try Self.only(matches)], recovered)[0]
            try recovery.requireSettled(node)
        }
        return FoundFile(volume: volume, reader: reader, recovery: recovery, node: node)
    }

    private static func inner(_ path: ArraySlice<String>) -> String { "/" + path.dropFirst().joined(separator: "/") }

    private static func only<Match>(_ matches: [Match]) throws(BackupError) -> Match {
        guard let match = matches.first else { throw BackupError(.noSuchPath) }
        guard matches.count == 1 else { throw BackupError(.unreadable, "several entries have this name") }
        return match
    }

    // MARK: Volumes

    private func top() throws(BackupError) -> GuestFolder {
        let all = try volumes().sorted { $0.name < $1.name }
        let entries = try all.prefix(GuestFolder.mostEntries).map { (volume) throws(BackupError) in
            let isKnown = Self.readers[try probe(volume).type] != nil
            return GuestFolder.Entry(name: volume.name, kind: isKnown ? .folder : .other, bytes: volume.bytes > 0 ? volume.bytes : nil)
        }
        return GuestFolder(entries: entries, isComplete: entries.count == all.count)
    }

    /// The partitions of the chosen disks. A disk without any counts as one.
    private func partitions(ofDisks isChosen: (String) -> Bool) throws(BackupError) -> [GuestVolume] {
        var all: [GuestVolume] = []
        for (number, disk) in disks.disks.enumerated() where isChosen(disk.name) {
            let whole = GuestVolume(name: disk.name, bytes: disk.bytes, at: .init(disk: number, offset: 0))
            let table = try view(whole).output(of: ["/usr/bin/partx", "-g", "-r", "-o", "NR,START,SECTORS,TYPE", VolumeView.source])
            var found: [GuestVolume] = []
            for var line in table.lines.prefix(256) {
                let words = ToolOutput.takeWords(4, from: &line)
                let isExtended = ["0x5", "0xf", "0x85"].contains(words[3])
                guard !isExtended, let index = UInt16(words[0]), let start = ToolOutput.number(words[1], times: 512), start < disk.bytes,
                    let bytes = ToolOutput.number(words[2], times: 512)
                else { continue }
                let name = "\(disk.name)\(disk.name.last?.isNumber == true ? "p" : "")\(index)"
                found.append(GuestVolume(name: name, bytes: min(bytes, disk.bytes - start), at: .init(disk: number, offset: start)))
            }
            all += found.isEmpty ? [whole] : found
        }
        return all
    }

    /// All partitions and logical volumes.
    private func volumes() throws(BackupError) -> [GuestVolume] {
        let plain = try partitions { _ in true }
        var physical: [String: GuestVolume.Place] = [:]
        var groups: [String: VolumeGroup] = [:]
        var copied: [String] = []
        for partition in plain {
            let content = try probe(partition)
            guard content.type == Self.physicalVolume else { continue }
            if physical[content.uuid] != nil { copied.append(content.uuid) }
            physical[content.uuid] = partition.locate(0)?.place
            let words = ["/usr/sbin/pvck", "--nolocking", "--dump", "metadata", VolumeView.source]
            let group = VolumeGroup(try view(partition).output(of: words, limit: 256 << 10).bytes)
            if group.sequence > groups[group.identity]?.sequence ?? 0 { groups[group.identity] = group }
            guard groups.count <= 16 else { throw BackupError(.unreadable, "the guest has more than 16 volume groups") }
        }
        // Nothing tells a disk from an older copy of it.
        for uuid in copied { physical[uuid] = nil }
        return plain + groups.values.flatMap { $0.volumes(on: physical, among: Array(groups.values)) }
    }

    /// The type is empty for all content that has no reader.
    private func probe(_ volume: GuestVolume) throws(BackupError) -> (type: String, uuid: String) {
        guard volume.bytes > 0 else { return ("", "") }
        let types = (Self.readers.keys.sorted() + [Self.physicalVolume]).joined(separator: ",")
        let output = try view(volume).output(of: ["/usr/sbin/blkid", "-p", "-o", "export", "-n", types, VolumeView.source])
        return (output.value(after: "TYPE=") ?? "", output.value(after: "UUID=") ?? "")
    }

    private func view(_ volume: GuestVolume) -> VolumeView { VolumeView(volume: volume, disks: disks) }
}
