import AgentPorts
import APIDocuments
import Glibc
import PoolModel
import ServerEnvironment
import VolumeStorage

/// Writes, syncs and deletes a file in the data directory and in the repositories.
struct StorageCheck: Sendable {
    struct Space {
        let freeMiB: Double
        let sizeMiB: Double
    }

    let server: ThisServer
    let calls: BoundedCalls

    /// Before bootstrap or join, the directory may not exist. The nearest folder above it is tried then.
    func dataDirectory(_ path: String) async -> CheckResult {
        let isRoot = server.isRoot
        let result = await calls.run(path) { () -> CheckResult in
            var folder = path
            while folder != "/", access(folder, F_OK) != 0, errno == ENOENT {
                folder = "/" + folder.split(separator: "/").dropLast().joined(separator: "/")
            }
            if !isRoot, access(folder, W_OK) != 0, errno == EACCES { return .skipped(.storage, "Only root can write to \(folder).") }
            let written = Self.write(in: folder, else: .dataDirectoryUnusable)
            return written.status == .failed ? written : Self.lackOfSpace(dataDirectory: folder, measure: Self.space) ?? written
        }
        return result ?? .failed(.dataDirectoryUnusable, "The data directory \(path) did not answer \(calls.within).")
    }

    /// Tries all folders at the same time, so that their time limits do not add up.
    func repositories(_ places: [RepositoryPlace]) async -> [CheckResult] {
        let folders = places.filter { $0.kind.hasFiles }
        guard !folders.isEmpty else { return [.skipped(.storage, "The pool has no repository in a folder.")] }
        let results: [CheckResult] = await withTaskGroup(of: (position: Int, result: CheckResult).self) { group in
            for (position, place) in folders.enumerated() {
                group.addTask {
                    var result =
                        await calls.run("\(place.identity)") { repository(place) }
                        ?? .failed(.repositoryUnwritable, "The repository at \(place.location) did not answer \(calls.within).")
                    result.repository = place.identity
                    return (position, result)
                }
            }
            return await group.reduce(into: []) { $0.append($1) }.sorted { $0.position < $1.position }.map(\.result)
        }
        // Each server from the ISO file has its own repository at /OVS. Those of the others are not worth a line.
        let own: [String] = zip(folders, results).filter { $1.status != .skipped }.map(\.0.location)
        return zip(folders, results).filter { $1.status != .skipped || !own.contains($0.location) }.map(\.1)
    }

    /// A folder without the mark may be the local storage of another server. It is a fault only if a mount of /etc/fstab is missing.
    private func repository(_ place: RepositoryPlace) -> CheckResult {
        do throws(VolumeError) {
            if try FolderMark.isPresent(at: place) { return Self.write(in: place.location, else: .repositoryUnwritable) }
        } catch {
            return .failed(.repositoryUnwritable, error.message)
        }
        guard let missing = MountTable(root: server.root).missingMount(above: place.location) else {
            return .skipped(.storage, "This server does not have the repository at \(place.location).")
        }
        return .failed(
            .repositoryUnwritable, "The repository at \(place.location) is missing, because \(missing) is not mounted.",
            fix: "Run `mount \(missing)`.")
    }

    /// The agent halts when it cannot write, so the warning must come long before.
    static func lackOfSpace(dataDirectory: String, measure: (String) -> Space?) -> CheckResult? {
        for folder in [dataDirectory, "/"] {
            guard let space = measure(folder), space.freeMiB < 2_048, space.freeMiB < max(64, space.sizeMiB / 10) else { continue }
            return .failed(.dataDiskNearlyFull, "The disk with \(folder) has only \(Int(space.freeMiB)) MiB free.")
        }
        return nil
    }

    private static func space(in folder: String) -> Space? {
        var space = statvfs()
        guard statvfs(folder, &space) == 0, space.f_blocks > 0 else { return nil }
        let block = Double(space.f_frsize) / 1_048_576
        return Space(freeMiB: Double(space.f_bavail) * block, sizeMiB: Double(space.f_blocks) * block)
    }

    private static func write(in folder: String, else fault: ServerFault) -> CheckResult {
        func refusal(_ action: String, _ code: Int32) -> CheckResult {
            .failed(fault, "A file in \(folder) cannot be \(action): \(ErrorText.of(code)).")
        }
        // Other servers may try the same shared folder now. No volume has a name with a leading dot.
        let path = "\(folder)/.ovm-doctor-\(UInt64.random(in: .min ... .max))"
        let file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard file >= 0 else { return refusal("created", errno) }
        defer { close(file) }
        // The name goes first, so that nothing remains if the process ends while the storage hangs.
        guard unlink(path) == 0 else { return refusal("deleted", errno) }
        let block = [UInt8](repeating: 1, count: 4_096)
        let count = Glibc.write(file, block, block.count)
        guard count == block.count else { return refusal("written", count < 0 ? errno : ENOSPC) }
        guard fsync(file) == 0 else { return refusal("synced", errno) }
        return .passed(.storage, "A file in \(folder) was written, synced and deleted.")
    }
}
