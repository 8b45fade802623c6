import PoolModel
import Synchronization
import SystemBasics

/// Spares the periodic look at one LUN the start of LVM, for as long as nobody changes the metadata. No change may rely on it.
///
/// LVM ends each change with a write to the header of the metadata area. That header has the place and the checksum of the new text.
final class GroupCache: Sendable {
    private struct Entry {
        let head: [UInt8]
        let group: LUNGroup
        let time: MonotonicInstant
    }

    /// Only LVM finds damage to the text itself.
    private static let life = Duration.seconds(120)
    /// The header is in the second block of 4 KiB. Its signature follows a checksum of four bytes.
    private static let signatureOffset = 4_100

    private let last = Mutex<Entry?>(nil)

    /// Each call reads the LUN, so storage that hangs still shows.
    func group(of metadata: LUNMetadata) throws(StorageStop) -> LUNGroup? {
        // The head comes first. So the next call finds a change that falls between the two reads.
        guard let head = try Self.head(of: metadata.device) else { return try metadata.group() }
        let now = WorkWatch.now()
        if let known = last.withLock({ $0 }), known.head == head, now - known.time < Self.life { return known.group }
        guard let group = try metadata.group() else { return nil }
        let entry = Entry(head: head, group: group, time: now)
        last.withLock { $0 = entry }
        return group
    }

    /// The label and the header; nil if they are not there. Another process reads, because no signal ends a read of a LUN without a path.
    private static func head(of device: String) throws(StorageStop) -> [UInt8]? {
        var bytes: [UInt8] = []
        let program = ChildProgram(path: "/bin/dd", arguments: ["if=\(device)", "iflag=direct", "bs=8192", "count=1"])
        let end = try program.run(within: SANProgram.longTime, StopSign()) { (part) throws(StorageStop) in bytes += part }
        return end.status == 0 && bytes.dropFirst(signatureOffset).starts(with: " LVM2 x[".utf8) ? bytes : nil
    }
}
