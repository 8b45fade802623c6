import AgentPorts
import Glibc

/// Looks for snapshots on the computer of an operator. A server gets only the chosen files, so it cannot find them.
enum LocalSnapshots {
    /// Refuses a file that has a snapshot beside it, or in VirtualBox's folder `Snapshots`. A link counts in both of its places.
    static func requireNewest(_ paths: [String]) throws(VolumeError) {
        var wanted: [String] = []
        for path in paths where kind(of: path) == S_IFREG {
            let place = resolved(folder(of: path) + ".")
            wanted += ["\(place == "/" ? "" : place)/\(path.dropFirst(folder(of: path).count))", resolved(path)]
        }
        var folders = Set(wanted.map { folder(of: $0) })
        for place in Array(folders) where kind(of: place + "Snapshots") == S_IFDIR { folders.insert(place + "Snapshots/") }
        var files = Set(wanted)
        for place in folders {
            for name in try LooseFiles.files(in: place) { files.insert(place + name) }
        }
        var headers = SnapshotChains.Headers()
        // A device may act when it is opened.
        for path in files.sorted() where kind(of: path) == S_IFREG {
            do throws(VolumeError) { headers.add(ForeignBytes(try OpenImage(path, name: path), name: path)) } catch {
                headers.add(path, length: 0) { _, _ in [] }
            }
        }
        try SnapshotChains(headers).requireNewest(wanted)
    }

    /// Has a slash at its end, or is empty.
    private static func folder(of path: String) -> String { path.lastIndex(of: "/").map { String(path[...$0]) } ?? "" }

    private static func resolved(_ path: String) -> String {
        guard let found = realpath(path, nil) else { return path }
        defer { free(found) }
        return String(cString: found)
    }

    private static func kind(of path: String) -> mode_t {
        var status = stat()
        return stat(path, &status) == 0 ? status.st_mode & S_IFMT : 0
    }
}
