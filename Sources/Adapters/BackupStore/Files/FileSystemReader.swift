import AgentPorts
import Glibc

/// Reads one kind of file system with the programs of its makers.
protocol FileSystemReader: Sendable {
    /// Looks at the file system's own state, and replays its journal if that is needed. Throws if no file can be read reliably.
    func recover(_ view: VolumeView) throws(BackupError) -> Recovery

    func root(_ view: VolumeView) throws(BackupError) -> UInt64

    /// Passes on the entries of a folder. If it returns a fault, entries may be missing.
    func list(_ inode: UInt64, path: String, _ view: VolumeView, to add: (FileNode) -> Void) throws(BackupError) -> BackupError?

    /// Adds the kinds and sizes that `list` does not know.
    func describe(_ nodes: [FileNode], _ view: VolumeView) throws(BackupError) -> [FileNode]

    /// Refuses a file for which `copy` would give wrong bytes.
    func requireReadable(_ file: FileNode, _ view: VolumeView) throws(BackupError)

    /// Passes on the content of a file. The caller checks its length.
    func copy(_ file: FileNode, _ view: VolumeView, to write: (UnsafeRawBufferPointer) throws(BackupError) -> Void) throws(BackupError)
}

extension FileSystemReader {
    func describe(_ nodes: [FileNode], _ view: VolumeView) throws(BackupError) -> [FileNode] { nodes }
    func requireReadable(_ file: FileNode, _ view: VolumeView) throws(BackupError) {}
}

/// An entry of a folder.
struct FileNode {
    let name: String
    let inode: UInt64
    var kind = GuestFolder.Entry.Kind.other
    var bytes: Int64 = 0

    /// - Parameter mode: in octal digits.
    mutating func set(mode: String, size: String) {
        guard let mode = UInt32(mode, radix: 8), let size = ToolOutput.number(size) else { return }
        if mode & S_IFMT == S_IFDIR { kind = .folder }
        if mode & S_IFMT == S_IFREG { kind = .file }
        bytes = size
    }
}
