import AgentPorts

/// Single files of a target. restic has no commands that write or remove them. Each name is relative to the repository.
protocol TargetFiles {
    /// Nil if the file does not exist. A file with more than `limit` bytes is an error.
    func read(_ name: String, limit: Int) throws(BackupError) -> [UInt8]?
    /// Nobody sees a part of the content.
    func write(_ name: String, _ bytes: [UInt8]) throws(BackupError)
    func remove(_ name: String) throws(BackupError)
    /// Creates the target with these folders in it. Existing files stay.
    func create(folders: [String]) throws(BackupError)
    /// The names in a folder that exists. It is only for folders with a few files.
    func names(in name: String) throws(BackupError) -> [String]
}

extension TargetFiles {
    /// The key files of the repository, without drafts.
    func keyNames() throws(BackupError) -> [String] { try names(in: "keys").filter(Names.isIdentifier) }
}

extension WatchedProgram {
    /// Returns the lines of a short output. Throws unless the program succeeds.
    @discardableResult
    fileprivate func lines() throws(BackupError) -> [String] {
        let (end, bytes) = try output(limit: 64 * 1_024)
        guard end.isSuccess else { throw Faults.error(in: end.errors) }
        return bytes.split(separator: 0x0A).map { String(decoding: $0, as: UTF8.self) }
    }
}

/// Programs do the work, because a call can end them while the storage hangs.
struct FolderFiles: TargetFiles {
    let folder: String
    let call: StoreCall

    func read(_ name: String, limit: Int) throws(BackupError) -> [UInt8]? {
        // `cd` does not report the cause of a failure, and `ls` does.
        let look = #"ls -d "$0/$3" >/dev/null || exit; "#
        // A device at the target would be a disk of this server.
        let script = """
            [ -f "$2" ] || [ ! -e "$2" ] || { echo "$0/$3 is no regular file. Remove it." >&2; exit 1; }
            exec dd if="$2" iflag=nofollow bs=64K status=none
            """
        let reader = program(look + Self.entry(creating: false) + script, on: name, [name])
        let (end, bytes) = try reader.output(limit: limit)
        if end.isSuccess { return bytes }
        guard end.errors.contains("No such file") else { throw Faults.error(in: end.errors) }
        return nil
    }

    func write(_ name: String, _ bytes: [UInt8]) throws(BackupError) {
        let script = #"dd if="$3" of="$4" bs=1M conv=excl,fsync status=none && mv -fT "$4" "$2" && sync . || { rm -f "$4"; false; }"#
        try run(script, on: name, [try call.work.write("upload", bytes), Names.draft()])
    }

    func remove(_ name: String) throws(BackupError) { try run(#"rm -f "$2""#, on: name, []) }

    func create(folders: [String]) throws(BackupError) {
        let script = #"umask 077; mkdir -p "$0" && cd -P "$0" && mkdir -p "$@""#
        try WatchedProgram(["sh", "-c", script, folder] + folders, call).lines()
    }

    func names(in name: String) throws(BackupError) -> [String] { try WatchedProgram(["ls", "\(folder)/\(name)"], call).lines() }

    func run(_ script: String, on name: String, _ more: [String]) throws(BackupError) {
        var writer = program(Self.entry(creating: true) + script, on: name, more)
        writer.stallLimit = call.settings.stallLimit
        try writer.lines()
    }

    /// The script gets the target as `$0`, the folders of the file as `$1`, and its last name as `$2`.
    func program(_ script: String, on name: String, _ more: [String]) -> WatchedProgram {
        let names = name.split(separator: "/").map(String.init)
        let words = ["sh", "-c", script, folder, names.dropLast().joined(separator: " "), names.last ?? ""]
        return WatchedProgram(words + more, call)
    }

    /// The commands that enter the folder of a file. A link at the target must not lead root elsewhere.
    static func entry(creating: Bool) -> String {
        """
        umask 077; cd -P "$0" || exit
        for name in $1; do
          wanted=$PWD/$name; \(creating ? "mkdir -p $name && " : "")cd -P $name || exit
          [ "$PWD" = "$wanted" ] || { echo "$wanted is a link" >&2; exit 1; }
        done

        """
    }
}

/// It uses the settings that `SecureShell.command` has written.
struct SFTPFiles: TargetFiles {
    let folder: String
    let call: StoreCall

    func read(_ name: String, limit: Int) throws(BackupError) -> [UInt8]? {
        let copy = try call.work.write("download", [])
        do { try run("get \(folder)/\(name) \(copy)", limit: limit) } catch {
            guard error.detail.contains("\" not found") else { throw error }
            return nil
        }
        return try FolderFiles(folder: call.work.path, call: call).read("download", limit: limit)
    }

    func write(_ name: String, _ bytes: [UInt8]) throws(BackupError) {
        let draft = "\(folder)/\(Names.draft())"
        let parent = name.split(separator: "/").dropLast().joined(separator: "/")
        try run("-mkdir \(folder)/\(parent)\nput -f \(try call.work.write("upload", bytes)) \(draft)")
        do { try run("rename \(draft) \(folder)/\(name)") } catch {
            // Only an extension of SFTP replaces a file.
            guard error.kind == .other else { throw error }
            try run("rm \(folder)/\(name)\nrename \(draft) \(folder)/\(name)")
        }
    }

    func remove(_ name: String) throws(BackupError) { try run("rm \(folder)/\(name)") }

    func create(folders: [String]) throws(BackupError) {
        let names = folder.split(separator: "/")
        let parents: [String] = names.indices.map { "/" + names[...$0].joined(separator: "/") }
        let paths: [String] = parents + folders.map { "\(folder)/\($0)" }
        // `mkdir` also fails for a folder that exists, so `cd` decides.
        try run(paths.map { "-mkdir \($0)\n" }.joined() + folders.map { "cd \(folder)/\($0)" }.joined(separator: "\n"))
    }

    /// sftp does not print a command that begins with `@`.
    func names(in name: String) throws(BackupError) -> [String] { try run("@cd \(folder)/\(name)\n@ls -1") }

    @discardableResult
    func run(_ commands: String, limit: Int = 0, options: [String] = []) throws(BackupError) -> [String] {
        let batch = try call.work.write("batch", "\(commands)\n".utf8)
        let words = ["prlimit", "--fsize=\(limit)", "--core=0", "sftp", "-F", "\(call.work.path)/ssh", "-b", batch]
        return try WatchedProgram(words + options + ["target"], call).lines()
    }
}
