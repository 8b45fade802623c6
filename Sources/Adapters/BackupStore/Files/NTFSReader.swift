import AgentPorts

/// Reads NTFS with the programs of ntfs-3g. `--force` lets them read a volume that Windows has not shut down.
struct NTFSReader: FileSystemReader {
    func recover(_ view: VolumeView) throws(BackupError) -> Recovery { try NTFSJournal.recover(view) }

    func root(_ view: VolumeView) -> UInt64 { 5 }

    func list(_ inode: UInt64, path: String, _ view: VolumeView, to add: (FileNode) -> Void) throws(BackupError) -> BackupError? {
        let output = try view.output(of: ["/usr/bin/ntfsls", "--force", "-laisF", "--path", path, VolumeView.source])
        for var line in output.lines {
            // inode, size, month, day, time, year. The first 16 inodes belong to the file system itself.
            let words = ToolOutput.takeWords(6, from: &line)
            guard let inode = UInt64(words[0]), inode >= 16, let bytes = ToolOutput.number(words[1]) else { continue }
            let isFolder = line.last == UInt8(ascii: "/")
            let name = ToolOutput.name(isFolder ? line.dropLast() : line)
            add(FileNode(name: name, inode: inode, kind: isFolder ? .folder : .file, bytes: bytes))
        }
        return output.fault
    }

    func requireReadable(_ file: FileNode, _ view: VolumeView) throws(BackupError) {
        let facts = try view.output(of: ["/usr/bin/ntfsinfo"] + arguments(for: file))
        guard let attributes = facts.value(after: "\tFile attributes:") else {
            throw facts.fault ?? BackupError(.unreadable, "the file has no attributes")
        }
        // ntfscat would print zeros of the right length for a deduplicated file.
        guard !attributes.contains("REPARSE_POINT"), !attributes.contains("ENCRYPTED") else {
            throw BackupError(.unreadable, "the file is encrypted or a reparse point, so only Windows can read it")
        }
    }

    func copy(_ file: FileNode, _ view: VolumeView, to write: (UnsafeRawBufferPointer) throws(BackupError) -> Void) throws(BackupError) {
        if let fault = try view.run(["/usr/bin/ntfscat"] + arguments(for: file), onOutput: write) { throw fault }
    }

    private func arguments(for file: FileNode) -> [String] { ["--force", "--inode", "\(file.inode)", VolumeView.source] }
}
