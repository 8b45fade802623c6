import Glibc
package import ServerEnvironment

/// Another process of this program, in its own session, so that it survives the terminal.
package struct ChildProcess: Hashable, Sendable {
    package let pid: Int32

    package init(pid: Int32) { self.pid = pid }

    /// Starts `executable` with its output appended to a log file.
    package static func start(executable: String, arguments: [String], log: String) throws(EnvironmentError) -> ChildProcess {
        var attributes = posix_spawnattr_t()
        var actions = posix_spawn_file_actions_t()
        posix_spawnattr_init(&attributes)
        posix_spawn_file_actions_init(&actions)
        defer {
            posix_spawnattr_destroy(&attributes)
            posix_spawn_file_actions_destroy(&actions)
        }
        // POSIX_SPAWN_SETSID (spawn.h): Swift does not import the macro.
        posix_spawnattr_setflags(&attributes, 0x80)
        posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0)
        posix_spawn_file_actions_addopen(&actions, 1, log, O_WRONLY | O_CREAT | O_APPEND, 0o600)
        posix_spawn_file_actions_adddup2(&actions, 1, 2)
        var words = copies([executable] + arguments)
        // A backtracer would keep the connections of a dead agent open, and the other agents would notice its death late.
        var surroundings = copies(["PATH=/usr/bin:/bin", "SWIFT_BACKTRACE=enable=no"] + libraryPath())
        defer { (words + surroundings).forEach { free($0) } }
        keepOwnFiles()
        var pid: pid_t = 0
        let code = posix_spawn(&pid, executable, &actions, &attributes, &words, &surroundings)
        guard code == 0 else { throw .system(operation: "run", path: executable, code: code) }
        return ChildProcess(pid: pid)
    }

    /// Runs another program to its end, with the environment and the standard input and outputs of this process. The program has its own
    /// process group, so Ctrl-C does not interrupt it.
    ///
    /// - Returns: the exit status, or the number of the signal that ended the program. Nil if it cannot be run.
    static func run(executable: String, arguments: [String]) -> Int32? {
        var attributes = posix_spawnattr_t()
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETPGROUP))
        var words = copies([executable] + arguments)
        defer { words.forEach { free($0) } }
        keepOwnFiles()
        var pid: pid_t = 0
        guard posix_spawn(&pid, executable, nil, &attributes, &words, environ) == 0 else { return nil }
        var status: Int32 = 0
        while waitpid(pid, &status, 0) < 0 { guard errno == EINTR else { return nil } }
        // The macros of waitpid(2): the low seven bits are the signal, the next byte is the exit status.
        return status & 0x7F == 0 ? status >> 8 & 0xFF : status & 0x7F
    }

    /// Closes this process's open files in its children. Otherwise a program that waits for the end of a pipe to this process would also
    /// wait for the children, which live longer.
    private static func keepOwnFiles() {
        for descriptor in 3..<Int32(1_024) { _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC) }
    }

    /// Copies the words to a null-terminated C array. The caller frees the copies.
    private static func copies(_ words: [String]) -> [UnsafeMutablePointer<CChar>?] {
        var copies: [UnsafeMutablePointer<CChar>?] = []
        for word in words { copies.append(strdup(word)) }
        copies.append(nil)
        return copies
    }

    private static func libraryPath() -> [String] {
        guard let path = getenv("LD_LIBRARY_PATH") else { return [] }
        return ["LD_LIBRARY_PATH=" + String(cString: path)]
    }

    /// Whether the process runs and has `word` among its arguments. This excludes another process that got the same number.
    package func isRunning(with word: String) -> Bool {
        guard let file = fopen("/proc/\(pid)/cmdline", "r") else { return false }
        defer { fclose(file) }
        var bytes = [UInt8](repeating: 0, count: 4_096)
        let count = fread(&bytes, 1, bytes.count, file)
        return bytes.prefix(count).split(separator: 0).contains { String(decoding: $0, as: UTF8.self) == word }
    }

    package func send(_ signal: Int32) { kill(pid, signal) }

    /// Collects the exit status of a child that has ended.
    package func reap() { waitpid(pid, nil, WNOHANG) }
}
