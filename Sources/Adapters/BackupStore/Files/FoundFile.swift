import AgentPorts

/// The place of a file or folder in a backup. It stays valid for a later mount.
struct FoundFile: Sendable {
    static let partBytes = 1 << 20

    let volume: GuestVolume
    let reader: any FileSystemReader
    let recovery: Recovery
    let node: FileNode

    func view(on disks: BackupDisks) -> VolumeView { VolumeView(volume: volume, disks: disks, overlay: recovery.overlay) }

    /// Passes on the content in parts. The last part waits for the reader's end, so a file with an error never has its whole length.
    func copy(from disks: BackupDisks, to send: ([UInt8]) throws(BackupError) -> Void) throws(BackupError) {
        let wrongSize = BackupError(.unreadable, "the content of the file does not have the size of the file")
        var held: [UInt8] = []
        var rest = node.bytes
        try reader.copy(node, view(on: disks)) { (part) throws(BackupError) in
            try disks.call.stop.check()
            rest -= Int64(part.count)
            guard rest >= 0 else { throw wrongSize }
            held += part
            guard held.count >= Self.partBytes, rest > 0 else { return }
            try send(held)
            held = []
            disks.call.stop.allow(disks.call.settings.fileLimit)
        }
        guard rest == 0 else { throw wrongSize }
        try send(held)
    }
}
