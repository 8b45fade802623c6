import AgentPorts

/// The facts about a volume's journal that its readers need. The default is that of a file system that was shut down.
struct Recovery: Sendable {
    /// The result of a replay.
    var overlay: VolumeOverlay?
    /// The inodes that a journal changes which was not replayed. Their state on the disk may be old or half written.
    var unsettled: Set<UInt64> = []

    static func failure(_ cause: String) -> BackupError {
        BackupError(.unreadable, "the journal of the file system cannot be replayed: \(cause)")
    }

    func requireSettled(_ node: FileNode) throws(BackupError) {
        guard unsettled.contains(node.inode) else { return }
        let subject: String = node.kind == .folder ? "a folder of this path" : "the file"
        throw BackupError(.unreadable, "the last changes of \(subject) are in the journal of XFS, which only a guest can replay")
    }
}
