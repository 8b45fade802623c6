import AgentPorts
import Glibc
import PoolModel

/// The file that names the pool which owns a target.
struct OwnerMark {
    private static let name = "ovm-owner"

    let restic: Restic

    /// Nil if the file is missing or unreadable.
    func owner() throws(BackupError) -> PoolID? {
        try restic.files.read(Self.name, limit: 64 * 1_024).flatMap { UniqueIdentifier(String(decoding: $0.prefix(36), as: UTF8.self)) }
    }

    func claim(for pool: PoolID, takesOver: Bool) throws(BackupError) -> PoolID {
        let former = try owner()
        if let former, former == pool || !takesOver { return former }
        try restic.files.write(Self.name, Array("\(pool)\n".utf8))
        // restic takes a live lock for a stale one if two servers have the same name. So the former owner's jobs get time to end.
        let deadline = ContinuousClock.now + BackupLimits.ownerPause * 3
        while former != nil, ContinuousClock.now < deadline, try !restic.identifiers(of: "locks").isEmpty { poll(nil, 0, 2_000) }
        return try owner() ?? pool
    }
}
