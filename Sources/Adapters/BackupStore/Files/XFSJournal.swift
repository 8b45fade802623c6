import AgentPorts

/// Finds the inodes that the journal of XFS changes, with xfs_logprint. Only a kernel can replay that journal.
///
/// XFS logs an inode with each change of its size, its extents or its entries. The record stays until all of that change is on the disk.
/// So an inode without a record is the same before and after a replay.
struct XFSJournal {
    /// Besides inodes: blocks, new chunks of inodes, quotas, and work on free space, reverse maps, reference counts and attributes.
    private static let knownItems: Set<String> = [
        "INO:", "BUF:", "ICR:", "DQ", "QOFF:", "EFI:", "EFD:", "RUI:", "RUD:", "CUI:", "CUD:", "BUI:", "BUD:", "ATTRI:", "ATTRD:",
    ]

    private var inodes: Set<UInt64> = []
    private var hasState = false
    /// The kind of the item to which the next lines belong.
    private var item = ""
    /// The items whose inode the output has yet to name.
    private var openItems = 0

    static func recover(_ view: VolumeView) throws(BackupError) -> Recovery {
        var journal = XFSJournal()
        var lines = LineSplitter()
        // xfs_logprint writes nothing, but opens a file only if it could.
        let fault = try view.withOverlay().run(["/usr/sbin/xfs_logprint", "-t", VolumeView.draft]) { (part) throws(BackupError) in
            for line in lines.add(part) { try journal.read(line) }
        }
        if let fault { throw Self.failure(fault.detail) }
        return Recovery(unsettled: try journal.changedInodes())
    }

    func changedInodes() throws(BackupError) -> Set<UInt64> {
        guard hasState, openItems == 0 else { throw Self.failure("xfs_logprint has given an unexpected answer") }
        return inodes
    }

    mutating func read(_ line: String) throws(BackupError) {
        var rest: ArraySlice<UInt8> = Array(line.utf8.drop { $0 == 0x09 })[...]
        let words: [String] = ToolOutput.takeWords(3, from: &rest)
        let isItem: Bool = line.first != "\t" && line.contains(" total:")
        guard !isItem || Self.knownItems.contains(words[0]), !line.contains("illegal"), !line.contains("unknown") else {
            throw Self.failure("it has a record that xfs_logprint does not know")
        }
        if isItem { item = words[0] }
        switch words[0] {
        case "log" where words[1] == "tail:": hasState = true
        case "INO:": openItems += 1
        case "INODE:":
            // INODE: #regs:2   ino:0x84  flags:0x1   dsize:0
            openItems -= 1
            try add(UInt64(words[2].trimmingPrefix("ino:0x"), radix: 16))
        case "BUI:" where isItem: openItems += 1
        case "(s:" where item == "BUI:":
            // A change of extents that the guest has begun: (s: 0x18, l: 1, own: 132, off: 0, f: 0x1)
            openItems -= 1
            try add(UInt64(ToolOutput.takeWords(3, from: &rest)[2].dropLast()))
        default: break
        }
    }

    private mutating func add(_ inode: UInt64?) throws(BackupError) {
        guard let inode else { throw Self.failure("xfs_logprint has given an unexpected answer") }
        guard inodes.count < ToolOutput.mostLines else { throw Self.failure("it changes too many files") }
        inodes.insert(inode)
    }

    private static func failure(_ cause: String) -> BackupError { BackupError(.unreadable, "the journal of XFS cannot be read: \(cause)") }
}
