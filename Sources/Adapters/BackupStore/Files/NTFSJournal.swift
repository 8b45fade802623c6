import AgentPorts

/// Replays the journal of NTFS with ntfsrecover.
enum NTFSJournal {
    static func recover(_ view: VolumeView) throws(BackupError) -> Recovery {
        let draft = try view.withOverlay()
        guard let first = try obstacle(in: draft) else { return Recovery() }
        guard !first.detail.contains("hibernated") else {
            throw BackupError(.unreadable, "Windows is hibernated or uses its fast startup, and keeps a part of the file system in memory")
        }
        // Windows 8 and later leave the mark of a fast restart on each mounted volume, so a running guest needs this option.
        let output = try draft.output(of: ["/usr/bin/ntfsrecover", "--sync", "--kill-fast-restart", VolumeView.draft])
        // ntfsrecover also reports success after it has skipped records, or has not found the first one.
        if let remark = output.lines.first(where: { $0.starts(with: "**".utf8) || $0.starts(with: "* Earliest block".utf8) }) {
            throw Recovery.failure(ToolOutput.name(remark.drop { $0 == UInt8(ascii: "*") || $0 == 0x20 }))
        }
        if let fault = output.fault { throw Recovery.failure(fault.detail) }
        if let fault = try obstacle(in: draft) { throw Recovery.failure(fault.detail) }
        return Recovery(overlay: draft.overlay)
    }

    /// ntfs-3g looks at the journal and at the file of a hibernated Windows only before it writes.
    private static func obstacle(in draft: VolumeView) throws(BackupError) -> BackupError? {
        try draft.output(of: ["/usr/bin/ntfs-3g.probe", "--readwrite", VolumeView.draft]).fault
    }
}
