import AgentCore
import Glibc
package import PoolModel

/// The saved state of a suspended guest. The file gets its final name only after it is complete and on the disk.
package struct SavedStateFile: Hashable, Sendable {
    /// The folder for saved states without shared storage. It is next to the usual folder of `xl save`.
    package static let standardFolder = "/var/lib/xen/save/ovm"
    /// The space in bytes that must stay free after writing a saved state. The disks of guests are on the same storage.
    private static let reserve: UInt64 = 256 << 20

    package let path: String
    private var file: DraftFile { DraftFile(path: path, draft: path + ".unfinished") }
    private var folder: String { String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)]) }

    package init(_ savedState: SavedStateLocation, own: String) { path = savedState.path(own: own) }

    init(path: String) { self.path = path }

    /// Returns all saved states of a machine in a folder, sorted by epoch.
    package static func all(in folder: String, stem: String) -> [(epoch: PlacementEpoch, savedState: SavedStateFile)] {
        var found: [(epoch: PlacementEpoch, savedState: SavedStateFile)] = []
        for name in DraftFile.names(in: folder) {
            let whole = name.hasSuffix(".unfinished") ? name.dropLast(".unfinished".count) : name[...]
            guard let epoch = SavedStateLocation.epoch(ofFile: whole, stem: stem) else { continue }
            found.append((epoch, SavedStateFile(path: "\(folder)/\(whole)")))
        }
        return found.sorted { $0.epoch < $1.epoch }
    }

    var isWhole: Bool { access(path, F_OK) == 0 }

    /// Makes the final name durable, in case the agent ended between the rename and this step.
    func syncName() throws(FileFailure) { try file.syncFolder() }

    /// Lets `body` write the memory, and renames the file after it is on the disk. After a failure, no file is left.
    ///
    /// - Parameter bytes: the approximate size.
    package func write(bytes: UInt64, _ body: (Int32) throws(FileFailure) -> Void) throws(FileFailure) {
        try makeFolder()
        let needed = bytes + bytes / 64
        if let free = DraftFile.freeBytes(folder), free < needed + Self.reserve {
            throw FileFailure(
                reason: """
                    The folder \(folder) has \(Mebibytes(wholeIn: free)) free, but the guest's memory needs \(Mebibytes(wholeIn: needed)) \
                    plus a reserve of \(Mebibytes(wholeIn: Self.reserve)). Free some space there, then try again.
                    """)
        }
        try file.write(body)
    }

    /// Deletes the saved state and syncs the folder. The saved state may be missing.
    package func remove() throws(FileFailure) { try file.remove() }

    private func makeFolder() throws(FileFailure) {
        let parts = folder.split(separator: "/")
        for count in parts.indices.map({ $0 + 1 }) {
            let path = "/" + parts.prefix(count).joined(separator: "/")
            guard mkdir(path, 0o700) == 0 || errno == EEXIST || access(path, F_OK) == 0 else {
                throw FileFailure("create \(path)", errno)
            }
        }
    }
}
