import AgentPorts

/// Reads ext2, ext3 and ext4 with debugfs.
struct ExtReader: FileSystemReader {
    func recover(_ view: VolumeView) throws(BackupError) -> Recovery { try ExtJournal.recover(view) }

    func root(_ view: VolumeView) -> UInt64 { 2 }

    func list(_ inode: UInt64, path: String, _ view: VolumeView, to add: (FileNode) -> Void) throws(BackupError) -> BackupError? {
        let output = try view.output(of: command("ls -l <\(inode)>"))
        for var line in output.lines {
            // inode, mode, type, user, group, size, day, time
            let words = ToolOutput.takeWords(8, from: &line)
            guard let inode = UInt64(words[0]), inode > 0 else { continue }
            var node = FileNode(name: Self.unescaped(line), inode: inode)
            if !node.name.hasPrefix("<encrypted (") { node.set(mode: words[1], size: words[5]) }
            add(node)
        }
        return output.fault
    }

    func copy(_ file: FileNode, _ view: VolumeView, to write: (UnsafeRawBufferPointer) throws(BackupError) -> Void) throws(BackupError) {
        var rest = Int(file.bytes)
        let fault = try view.run(command("cat <\(file.inode)>")) { (part) throws(BackupError) in
            // With `inline_data`, debugfs prints the whole room in the inode.
            let wanted = UnsafeRawBufferPointer(rebasing: part.prefix(rest))
            rest -= wanted.count
            try write(wanted)
        }
        if let fault { throw fault }
    }

    /// `-c` leaves out the bitmaps, which lie all over the disk.
    private func command(_ request: String) -> [String] { ["/usr/sbin/debugfs", "-c", "-R", request, VolumeView.source] }

    /// debugfs prints `\xNN` for a backslash and for each byte outside visible ASCII.
    private static func unescaped(_ text: ArraySlice<UInt8>) -> String {
        let parts = text.prefix(1_024).split(separator: UInt8(ascii: "\\"), omittingEmptySubsequences: false)
        var bytes = Array(parts[0])
        for part in parts.dropFirst() {
            bytes.append(UInt8(String(decoding: part.dropFirst().prefix(2), as: UTF8.self), radix: 16) ?? 0xFF)
            bytes += part.dropFirst(3)
        }
        return ToolOutput.name(bytes[...])
    }
}
