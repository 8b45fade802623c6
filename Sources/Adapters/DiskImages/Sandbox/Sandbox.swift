import SystemBasics
import AgentPorts
import Glibc
import ServerEnvironment

/// Runs programs on files that came from outside.
///
/// Such a file may take over the program that reads it. The program sees only that file, the file that it writes, and the system's
/// libraries. DESIGN.md explains the parts of the command.
struct Sandbox: Sendable {
    /// A program of this server with its files. Within the sandbox they have other paths.
    struct Job: Sendable {
        let program: String
        /// The Debian package of the program.
        let package: String
        let arguments: [String]
        /// A file or folder for reading, at `/source`. Nil for a program that reads its standard input.
        let source: String?
        /// A file for writing, at `/draft`. It must exist.
        var draft: String?
        /// The size that the draft cannot exceed. The server's temporary folder is small.
        var draftBytes: Int?
    }

    static let source = "/source"
    static let draft = "/draft"

    private static let bubblewrap = "/usr/bin/bwrap"
    /// The memory of the program, without its libraries. 128 MiB are enough for QEMU's caches.
    private static let memoryBytes = 512 << 20
    private static let stackBytes = 1 << 20
    private static let openFiles = 256
    private static let outputLimit = 1 << 20

    /// Runs the program on the calling thread.
    ///
    /// - Parameters:
    ///   - check: see `ChildProgram.run`.
    ///   - onOutput: receives the standard output in parts.
    func run(
        _ job: Job, brake: ProgramBrake? = nil, check: () throws(VolumeError) -> Void,
        onOutput: (UnsafeRawBufferPointer) throws(VolumeError) -> Void
    ) throws(VolumeError) {
        try Self.requirePrograms(of: job)
        let words = Self.command(for: job)
        var child = ChildProgram(path: words[0], arguments: Array(words.dropFirst()), kill: SandboxEnd.kill)
        if brake != nil { child.pause = ProgramBrake.period }
        let result: Result<ChildProgram.End, SystemFailure> = try child.run(
            input: CallFilter.bytes,
            check: { () throws(VolumeError) in
                try check()
                try brake?.apply()
            }, onOutput: onOutput, onStart: { brake?.attach(to: $0) })
        switch result {
        case .success(let end): try Self.check(end, of: job)
        case .failure(let failure):
            guard failure.code != ENOENT else {
                throw VolumeError(
                    .other,
                    """
                    At least one server lacks the program \(words[0]). On all servers, install the package that contains this program. \
                    Then try again.
                    """
                )
            }
            throw .system("run the sandbox program \(words[0])", failure.code, check: words[0])
        }
    }

    /// Runs the program, and returns its standard output.
    func output(of job: Job, check: () throws(VolumeError) -> Void) throws(VolumeError) -> [UInt8] {
        var output: [UInt8] = []
        try run(job, check: check) { (part) throws(VolumeError) in
            guard output.count + part.count <= Self.outputLimit else {
                throw VolumeError(
                    .other,
                    """
                    The disk image cannot be checked, because the output of \(job.program) is too long. The image may be damaged. Choose \
                    another disk image.
                    """
                )
            }
            output += part
        }
        return output
    }

    static func requirePrograms(of job: Job) throws(VolumeError) {
        for (program, package) in [(job.program, job.package), (bubblewrap, "bubblewrap")] where access(program, X_OK) != 0 {
            throw VolumeError(
                .other, "The program \(program) is missing on a server. Run `apt-get install \(package)` on all servers, then try again.")
        }
    }

    /// - Parameter filter: the descriptor from which bubblewrap reads `CallFilter.bytes`.
    static func command(for job: Job, filterAt filter: Int = 0) -> [String] {
        let limits = [
            // Domain-0 has little memory. If it runs out, this program ends first, and no device model.
            "/usr/bin/choom", "-n", "1000", "--", "/usr/bin/nice", "-n", "10",
            "/usr/bin/prlimit", "--data=\(memoryBytes)", "--stack=\(stackBytes)", "--nofile=\(openFiles)", "--core=0",
        ]
        let size = job.draftBytes.map { ["--fsize=\($0)"] } ?? []
        let walls = [
            bubblewrap, "--unshare-pid", "--unshare-net", "--unshare-ipc", "--cap-drop", "ALL", "--die-with-parent",
            // In the agent's own process group, `kill 0` would reach the agent.
            "--seccomp", "\(filter)", "--new-session",
            "--ro-bind", "/usr/lib", "/usr/lib", "--ro-bind-try", "/usr/lib64", "/usr/lib64",
            "--symlink", "usr/lib", "/lib", "--symlink", "usr/lib64", "/lib64",
            "--ro-bind", job.program, job.program, "--dev-bind", "/dev/null", "/dev/null",
        ]
        var files = job.source.map { [isDevice($0) ? "--dev-bind" : "--ro-bind", $0, source] } ?? []
        if let draft = job.draft { files += [isDevice(draft) ? "--dev-bind" : "--bind", draft, Self.draft] }
        // The root folder is in memory, and no limit counts it.
        return limits + size + ["--"] + walls + files + ["--remount-ro", "/", "--chdir", "/", "--", job.program] + job.arguments
    }

    /// Whether the path is a device, such as a logical volume. In a usual mount, devices cannot be opened.
    static func isDevice(_ path: String) -> Bool {
        var status = stat()
        return stat(path, &status) == 0 && [S_IFBLK, S_IFCHR].contains(status.st_mode & S_IFMT)
    }

    private static func check(_ end: ChildProgram.End, of job: Job) throws(VolumeError) {
        guard end.status != 0 else { return }
        let isFull = ["No space left on device", "Disk quota exceeded"].contains { end.errors.contains($0) }
        guard !isFull else {
            throw VolumeError(.full, "The storage is full. Delete unused disks or ISO files, then try again.")
        }
        let name = job.program.split(separator: "/").last ?? ""
        // The first line has the cause. Later ones only repeat it.
        let line = end.errors.split(whereSeparator: \.isNewline).first ?? "exit status \(end.status)"
        // QEMU names its whole address of the file before the reason.
        let text = line.firstRange(of: "}': ").map { line[$0.upperBound...] } ?? line.trimmingPrefix("\(name): ")
        // A message of bubblewrap is about the server, not about the file.
        guard name == "qemu-img", !end.errors.isEmpty, !line.hasPrefix("bwrap: ") else {
            throw VolumeError(
                .other,
                """
                The program \(name) failed on the server with the error "\(PlainText.shown(text))". Look for the cause in the \
                server's log (`journalctl -e`), then try again.
                """)
        }
        throw VolumeError(
            .other, "\(name) refused the file: \(PlainText.shown(text)). Check the file on your computer, then upload it again.")
    }
}
