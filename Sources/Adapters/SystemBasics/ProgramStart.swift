import CLinuxFiles
import Glibc

/// The one way in which `ovm` starts another program (posix_spawn(3)).
///
/// The program gets its arguments as a list, so no shell reads them. It gets the usual handling of signals, although the agent ignores
/// some. It inherits no open file besides its streams.
package struct ProgramStart {
    /// The standard input, output and error output of the program.
    package enum Streams {
        /// Those of this process.
        case inherited
        /// `secondInput` becomes the descriptor 3.
        case descriptors(input: Int32, output: Int32, errors: Int32, secondInput: Int32? = nil)
        /// No input. Both outputs are appended to this file, which only its owner can read.
        case log(String)
    }

    /// Decides which signals of the terminal reach the program.
    package enum Group: Int16 {
        /// The process group of this process. The program can use the terminal.
        case shared = 0
        /// Its own process group (`POSIX_SPAWN_SETPGROUP`). Ctrl-C does not interrupt the program.
        case own = 0x02
        /// Its own session (`POSIX_SPAWN_SETSID`). The program survives the terminal.
        case session = 0x80
    }

    private let path: String
    private let arguments: [String]
    private let environment: [String]?
    private let streams: Streams
    private let group: Group

    /// - Parameter environment: texts of the form `NAME=value`; nil for the environment of this process.
    package init(path: String, arguments: [String], environment: [String]? = nil, streams: Streams = .inherited, group: Group = .shared) {
        self.path = path
        self.arguments = arguments
        self.environment = environment
        self.streams = streams
        self.group = group
    }

    /// Starts the program, and returns the number of its process. The caller collects its exit status.
    package func start() -> Result<Int32, SystemFailure> {
        var attributes = posix_spawnattr_t()
        var actions = posix_spawn_file_actions_t()
        posix_spawnattr_init(&attributes)
        posix_spawn_file_actions_init(&actions)
        defer {
            posix_spawnattr_destroy(&attributes)
            posix_spawn_file_actions_destroy(&actions)
        }
        var signals = sigset_t()
        sigemptyset(&signals)
        posix_spawnattr_setsigmask(&attributes, &signals)
        sigfillset(&signals)
        posix_spawnattr_setsigdefault(&attributes, &signals)
        posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF) | group.rawValue)
        switch streams {
        case .inherited: break
        case .descriptors(let input, let output, let errors, let secondInput):
            posix_spawn_file_actions_adddup2(&actions, input, 0)
            posix_spawn_file_actions_adddup2(&actions, output, 1)
            posix_spawn_file_actions_adddup2(&actions, errors, 2)
            if let secondInput { posix_spawn_file_actions_adddup2(&actions, secondInput, 3) }
        case .log(let file):
            posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0)
            posix_spawn_file_actions_addopen(&actions, 1, file, O_WRONLY | O_CREAT | O_APPEND, 0o600)
            posix_spawn_file_actions_adddup2(&actions, 1, 2)
        }
        if case .descriptors(_, _, _, .some) = streams {
            _ = posix_spawn_file_actions_addclosefrom_np(&actions, 4)
        } else {
            _ = ovm_keep_files_from_child(&actions)
        }
        let (words, variables) = (Self.copies([path] + arguments), Self.copies(environment ?? []))
        defer { (words + variables).forEach { free($0) } }
        var process: pid_t = 0
        let code =
            environment == nil
            ? posix_spawn(&process, path, &actions, &attributes, words, environ)
            : posix_spawn(&process, path, &actions, &attributes, words, variables)
        return code == 0 ? .success(process) : .failure(SystemFailure(code: code))
    }

    /// Starts the program, and waits for its end.
    ///
    /// - Returns: the exit status, or 128 and the number of the signal that ended the program. Nil if it was not started.
    package func run() -> Int32? {
        guard case .success(let process) = start() else { return nil }
        return Self.status(of: process, 0)
    }

    /// Returns the exit status, as `run()` does. Nil if the program still runs.
    static func status(of process: pid_t, _ options: Int32) -> Int32? {
        var status: Int32 = 0
        var result = waitpid(process, &status, options)
        while result < 0, errno == EINTR { result = waitpid(process, &status, options) }
        guard result != 0 else { return nil }
        // The macros of waitpid(2): the low seven bits are the signal, the next byte is the exit status.
        return status & 0x7F == 0 ? status >> 8 & 0xFF : 128 + status & 0x7F
    }

    /// Copies the words to a null-terminated C array. The caller frees the copies.
    private static func copies(_ words: [String]) -> [UnsafeMutablePointer<CChar>?] { words.map { strdup($0) } + [nil] }
}

/// A refused system call, with the value of `errno`.
package struct SystemFailure: Error, Hashable {
    package let code: Int32
}
