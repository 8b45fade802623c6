import AgentPorts
import Glibc

/// A target in a file system. There, a part of a file can give I/O errors, for example after bit rot on btrfs or ZFS.
protocol StoredFiles: TargetFiles {
    /// The content of a file, with zeros for the parts that cannot be read. Its length may differ from that of the file.
    func readableParts(of name: String, limit: Int) throws(BackupError) -> [UInt8]
    /// Moves a file into a folder at the top of the target, without reading it.
    func move(_ name: String, into top: String) throws(BackupError)
}

extension FolderFiles: StoredFiles {
    func readableParts(of name: String, limit: Int) throws(BackupError) -> [UInt8] {
        let script = """
            [ -f "$2" ] && bytes=$(stat -c %s "$2") || exit
            exec dd if="$2" iflag=nofollow,fullblock conv=noerror,sync bs=64K count=$((bytes / 65536 + 1)) status=none
            """
        var reader = program(Self.entry(creating: false) + script, on: name, [])
        reader.stallLimit = call.settings.stallLimit
        let (end, bytes) = try reader.output(limit: limit)
        let others: [Substring] = end.errors.split(separator: "\n").filter { !Faults.isReadError(String($0)) }
        guard others.isEmpty, end.isSuccess || !end.errors.isEmpty else { throw Faults.error(in: others.joined(separator: "\n")) }
        return bytes
    }

    func move(_ name: String, into top: String) throws(BackupError) {
        let script = """
            mkdir -p "$0/$3" || exit
            [ ! -L "$0/$3" ] || { echo "$0/$3 is a link" >&2; exit 1; }
            mv -fT "$2" "$0/$3/$2" && sync . "$0/$3"
            """
        try run(script, on: name, [top])
    }
}

extension SFTPFiles: StoredFiles {
    /// A download ends at the first error. `reget` continues behind the end of the copy, so a longer copy skips the bad place.
    func readableParts(of name: String, limit: Int) throws(BackupError) -> [UInt8] {
        let copy = try call.work.write("download", [])
        var position = 0
        var gap = 0
        while position < limit {
            guard truncate(copy, off_t(position)) == 0 else { throw .system("extend \(copy)") }
            do {
                // With several requests at once, sftp reports their order instead of the error.
                try run("reget \(folder)/\(name) \(copy)", limit: limit, options: ["-R", "1"])
                break
            } catch {
                if error.detail.contains("larger than remote") { break }
                guard Faults.isReadError(error.detail) else { throw error }
            }
            var status = stat()
            guard stat(copy, &status) == 0 else { throw .system("examine \(copy)") }
            gap = status.st_size > position ? 64 << 10 : max(64 << 10, 2 * gap)
            position = max(position, status.st_size) + gap
        }
        return try FolderFiles(folder: call.work.path, call: call).read("download", limit: limit) ?? []
    }

    func move(_ name: String, into top: String) throws(BackupError) {
        let destination = "\(folder)/\(top)/\(name.split(separator: "/").last ?? "")"
        try run("-mkdir \(folder)/\(top)\n-rm \(destination)\nrename \(folder)/\(name) \(destination)")
    }
}
