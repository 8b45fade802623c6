import FoundationEssentials
import Glibc
package import NetworkPorts
package import PoolModel
import Synchronization
import SystemBasics

/// Keeps the seed images of this server in a folder that only root can read.
package final class SeedFolder: SeedPort {
    /// The size of every image. The unused part is a hole, and takes no memory.
    static let imageBytes = 1 << 20

    private let folder: String
    private let program: String
    private let timeout: Duration
    private let grace: Duration
    private let queue = WorkQueue()
    /// The time of the last write, by the name of the image.
    private let written = Mutex<[String: ContinuousClock.Instant]>([:])

    /// - Parameter folder: it should be in memory, because the images hold secrets. Nothing else may use it.
    package convenience init(folder: String = "/run/xen/ovm-seeds") {
        self.init(folder: folder, program: "/usr/bin/xorriso")
    }

    /// - Parameters:
    ///   - timeout: for one write, with its time in the queue.
    ///   - grace: how long `keep(only:)` spares a new image, whose domain may not exist yet.
    init(folder: String, program: String, timeout: Duration = .seconds(60), grace: Duration = .seconds(300)) {
        self.folder = folder
        self.program = program
        self.timeout = timeout
        self.grace = grace
    }

    package func write(_ seed: Seed) async throws(NetworkError) -> String {
        let deadline = ContinuousClock.now + timeout
        let result = await queue.run { Result { () throws(NetworkError) in try self.store(seed, deadline: deadline) } }
        guard let result else { throw NetworkError("The agent is too busy to write the seed image for cloud-init. Try again later.") }
        return try result.get()
    }

    package func keep(only machines: Set<UniqueIdentifier>) async {
        _ = await queue.run { [self] in
            let recent = written.withLock { written in
                written = written.filter { ContinuousClock.now < $0.value + grace }
                return written.keys
            }
            let wanted = Set(machines.map(Self.name)).union(recent)
            discardDraft()
            for name in Self.names(in: folder) where name.hasSuffix(".iso") && !wanted.contains(name) { unlink("\(folder)/\(name)") }
        }
    }

    /// The queue runs one job at a time, so one draft is enough. A draft that exists between two jobs is the leftover of a crash.
    private var draft: String { "\(folder)/draft" }

    private static func name(of machine: UniqueIdentifier) -> String { "\(machine).iso" }

    private func store(_ seed: Seed, deadline: ContinuousClock.Instant) throws(NetworkError) -> String {
        try makeFolder()
        discardDraft()
        defer { discardDraft() }
        try check(mkdir(draft, 0o700))
        for (name, bytes) in SeedDocuments(seed).files { try create(name, bytes, size: bytes.count) }
        try create("image", try pack(deadline: deadline), size: Self.imageBytes)
        let name = Self.name(of: seed.machine)
        try check(rename("\(draft)/image", "\(folder)/\(name)"))
        written.withLock { $0[name] = .now }
        return "\(folder)/\(name)"
    }

    private func makeFolder() throws(NetworkError) {
        for end in folder.indices.dropFirst() where folder[end] == "/" { mkdir(String(folder[..<end]), 0o755) }
        if mkdir(folder, 0o700) != 0, errno != EEXIST { throw failure(errno) }
        var status = stat()
        try check(lstat(folder, &status))
        guard status.st_mode & S_IFMT == S_IFDIR, status.st_uid == geteuid() else {
            throw NetworkError("The place for seed images, \(folder), is not a folder of the agent's user. Remove it, then try again.")
        }
        try check(chmod(folder, 0o700))
    }

    private func create(_ name: String, _ bytes: [UInt8], size: Int) throws(NetworkError) {
        let file = FileStream(open("\(draft)/\(name)", O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600))
        try check(file.descriptor)
        defer { file.close() }
        do { try file.write(bytes) } catch { throw failure(error.code) }
        try check(ftruncate(file.descriptor, off_t(size)))
    }

    /// Returns the draft as an ISO 9660 file system. All its dates, owners and modes are fixed, so equal seeds give equal bytes.
    private func pack(deadline: ContinuousClock.Instant) throws(NetworkError) -> [UInt8] {
        let date = "2000010100000000"
        let arguments = [
            "-as", "mkisofs", "-quiet", "-volid", "cidata", "-joliet", "-rock", "-no-pad", "-preparer", "ovm", "-uid",
            "0",
            "-gid", "0", "-file-mode", "0400", "-dir-mode", "0500", "--modification-date=\(date)", "--set_all_file_dates", date, draft,
        ]
        var image: [UInt8] = []
        let end = try ChildProgram(path: program, arguments: arguments).run { () throws(NetworkError) in
            guard ContinuousClock.now >= deadline else { return }
            throw NetworkError("xorriso did not make the seed image for cloud-init in time. Check the server's load, then try again.")
        } onOutput: { part throws(NetworkError) in
            image += part
            guard image.count > Self.imageBytes else { return }
            throw NetworkError("The cloud-init settings do not fit into a seed image of 1 MiB. Use fewer keys or less user data.")
        }
        switch end {
        case .success(let end) where end.status == 0: return image
        case .success(let end):
            // xorriso names files in its errors, but never prints their content.
            let reason = end.errors.split(separator: "\n").last ?? "no message"
            throw NetworkError(
                "xorriso could not make the seed image for cloud-init (status \(end.status): \(reason)). Fix that cause, then try again.")
        case .failure(let failure):
            let remedy = failure.code == ENOENT ? "Install the package xorriso." : "Fix that cause, then try again."
            throw NetworkError("The agent cannot start \(program) for a seed image (\(String(cString: strerror(failure.code)))). \(remedy)")
        }
    }

    private func discardDraft() {
        for name in Self.names(in: draft) { unlink("\(draft)/\(name)") }
        rmdir(draft)
    }

    /// Empty if the folder does not exist.
    private static func names(in folder: String) -> [String] {
        do { return try FileManager.default.contentsOfDirectory(atPath: folder) } catch { return [] }
    }

    private func check(_ result: Int32) throws(NetworkError) {
        if result < 0 { throw failure(errno) }
    }

    private func failure(_ code: Int32) -> NetworkError {
        NetworkError(
            "The agent cannot write a seed image to \(folder) (\(String(cString: strerror(code)))). "
                + "Check the free space and the permissions there.")
    }
}
