import AgentPorts

/// Replays the journal of ext3 and ext4 with e2fsck. debugfs would skip fast commits, and read all bitmaps.
enum ExtJournal {
    /// The places of three bits in the superblock: `s_state`, `s_feature_compat` and `s_feature_incompat` of ext2_fs.h.
    private typealias Flag = (position: Int64, mask: UInt8)
    private static let wasUnmounted: Flag = (1_024 + 0x3A, 1)
    private static let hasJournal: Flag = (1_024 + 0x5C, 4)
    private static let needsRecovery: Flag = (1_024 + 0x60, 4)
    private static let announcement = "volume: recovering journal"

    static func recover(_ view: VolumeView) throws(BackupError) -> Recovery {
        guard try isSet(needsRecovery, view) else {
            for flag in [hasJournal, wasUnmounted] where try isSet(flag, view) { return Recovery() }
            throw BackupError(.unreadable, "the file system was not unmounted, and has no journal")
        }
        let draft = try view.withOverlay()
        // `-N` keeps the guest's label out of the output.
        let output = try draft.output(of: ["/usr/sbin/e2fsck", "-p", "-N", "volume", "-E", "journal_only", VolumeView.draft])
        // e2fsck also clears the flag after it has discarded a damaged journal, or a part of it.
        let remarks: [String] = output.lines.prefix(100_000).map { String(decoding: $0.prefix(200), as: UTF8.self) }
        if let remark = remarks.first(where: { $0 != announcement && $0.lowercased().contains("journal") }) {
            throw Recovery.failure(remark)
        }
        if let fault = output.fault { throw Recovery.failure(fault.detail) }
        guard remarks.contains(announcement), try !isSet(needsRecovery, draft) else { throw Recovery.failure("e2fsck has skipped it") }
        return Recovery(overlay: draft.overlay)
    }

    private static func isSet(_ flag: Flag, _ view: VolumeView) throws(BackupError) -> Bool {
        try view.read(at: flag.position, upTo: 1).contains { $0 & flag.mask != 0 }
    }
}
