package import AgentPorts
import Glibc
package import PoolModel
import Synchronization

/// The folder with the logs of xenconsoled. It has logs only if xenconsoled runs with `--log=guest`. They outlive their domains.
///
/// xenconsoled names a log after the domain, but a name can pass to a machine of another account. So a ``ConsoleLogClaim`` records the
/// owner of each log, and only the owner reads it.
package struct ConsoleLogFolder: Sendable {
    private let path: String
    /// The possible difference between the pool's time and the clock of this server, in seconds.
    private static let clockDifference = 30
    /// Two starts must not exchange the files of one name at the same time.
    private static let claiming = Mutex(())

    package init(_ path: String = "/var/log/xen/console") { self.path = path }

    /// The log of a domain, and the one that it has after a migration: xenconsoled opens the log while the domain still has a temporary
    /// name.
    private func files(ofDomainNamed name: String) -> [String] { ["\(path)/guest-\(name).log", "\(path)/guest-\(name)--incoming.log"] }

    private var claims: [ConsoleLogClaim] { DraftFile.names(in: path).compactMap(ConsoleLogClaim.init(fileName:)) }

    /// Returns the end of the newest log of a machine, also if the machine has got a new name since then.
    package func tail(of machine: VirtualMachineID, in pool: PoolID) throws(ConsoleFailure) -> [UInt8] {
        try Self.claiming.withLock { _ throws(ConsoleFailure) in
            guard let claim = claims.first(where: { $0.pool == pool && $0.machine == machine }) else {
                guard Self.time(of: path) != nil else { throw .noLog(cause: "The virtual machine's server has no folder \(path).") }
                throw .faulty(
                    cause: """
                        The virtual machine has no console log yet. Logging begins at the machine's next start, if xenconsoled on its \
                        server runs with `--log=guest`.
                        """)
            }
            let files = files(ofDomainNamed: claim.name)
            return try ConsoleLogFile.tail(of: files.max { (Self.time(of: $0) ?? 0) < (Self.time(of: $1) ?? 0) } ?? files[0])
        }
    }

    /// Makes a machine the owner of the logs of a name, before its domain is built. The logs of a former owner are deleted.
    ///
    /// A failure does not stop the start. The machine then has no claim, and nobody reads the log.
    package func claim(_ name: VirtualMachineName, for owner: DomainOwnership) {
        let wanted = ConsoleLogClaim(pool: owner.pool, machine: owner.machine, name: name.text)
        Self.claiming.withLock { _ in
            let claims = claims
            guard !claims.contains(wanted) else { return }
            let files = files(ofDomainNamed: wanted.name)
            for claim in claims where claim.name == wanted.name { delete(claim) }
            // A log without a claim comes from an unmanaged domain, so it is kept for its operator.
            for file in files where rename(file, "\(file).old") != 0 && errno != ENOENT { return }
            for former in claims where former.pool == wanted.pool && former.machine == wanted.machine {
                for (old, new) in zip(self.files(ofDomainNamed: former.name), files) { rename(old, new) }
                delete(former)
            }
            let descriptor = open("\(path)/\(wanted.fileName)", O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
            if descriptor >= 0 { close(descriptor) }
        }
    }

    private func delete(_ claim: ConsoleLogClaim) {
        for file in files(ofDomainNamed: claim.name) + ["\(path)/\(claim.fileName)"] { unlink(file) }
    }

    /// Deletes the logs of deleted machines, and shortens those of the machines on this server.
    package func tidy(_ review: ConsoleLogReview) {
        Self.claiming.withLock { _ in
            for claim in claims where claim.pool == review.pool && !review.placed.contains(claim.name) {
                guard let time = review.deleted[claim.machine] else { continue }
                let deletion = Int(time.milliseconds / 1_000) + Self.clockDifference
                let files = files(ofDomainNamed: claim.name) + ["\(path)/\(claim.fileName)"]
                if files.compactMap(Self.time).allSatisfy({ $0 <= deletion }) { delete(claim) }
            }
        }
        for name in review.placed { files(ofDomainNamed: name).forEach { ConsoleLogFile.shorten($0) } }
    }

    /// The time of the last change, in seconds since 1970. Nil if there is no such file.
    private static func time(of file: String) -> Int? {
        var status = stat()
        return lstat(file, &status) == 0 ? status.st_mtim.tv_sec : nil
    }
}
