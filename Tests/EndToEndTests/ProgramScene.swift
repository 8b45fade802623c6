import Foundation
import PoolModel
import Testing

/// Runs the built program as a person would, in a temporary folder that is deleted afterwards.
final class ProgramScene {
    let folder: String

    init() throws {
        // The path is short, because the path of a Unix socket has at most 107 bytes.
        folder = "/tmp/ovm-\(UUID().uuidString.prefix(8))"
        try FileManager.default.createDirectory(
            atPath: folder, withIntermediateDirectories: false, attributes: [.posixPermissions: 0o700])
    }

    deinit {
        for process in started where process.isRunning { kill(process.processIdentifier, SIGKILL) }
        for process in started { process.waitUntilExit() }
        // A folder that cannot be deleted remains visible in /tmp.
        do { try FileManager.default.removeItem(atPath: folder) } catch { print("could not remove \(folder)") }
    }

    private var started: [Process] = []
    /// The agent that tests kill and start again.
    var agent: Process?

    struct Outcome {
        let status: Int32
        let output: String
        let errors: String
    }

    /// The path of the program: the variable OVM, or else the program that was built with the tests.
    static var executable: String {
        get throws {
            let bundle = URL(filePath: CommandLine.arguments[0]).deletingLastPathComponent()
            let candidates =
                ProcessInfo.processInfo.environment["OVM"].map { [$0] }
                ?? [bundle.appending(path: "ovm").path, LayoutRoot.path + "/.build/debug/ovm"]
            return try #require(candidates.first { FileManager.default.isExecutableFile(atPath: $0) })
        }
    }

    /// Runs the program and waits for its end.
    func run(_ arguments: String...) throws -> Outcome { try run(arguments) }

    /// - Parameters:
    ///   - clock: the offset of the program's wall clock in seconds.
    ///   - input: the text on standard input; nil for that of the tests.
    func run(_ arguments: [String], clock: Int = 0, input: String? = nil, variables: [String: String] = [:]) throws -> Outcome {
        try launch(arguments, clock: clock, input: input, variables: variables).outcome()
    }

    /// A running program with its recorded output.
    struct Launched {
        let process: Process
        let output: String

        /// Waits for the end of the program.
        func outcome() throws -> Outcome {
            process.waitUntilExit()
            return Outcome(
                status: process.terminationStatus, output: try String(contentsOfFile: output, encoding: .utf8),
                errors: try String(contentsOfFile: output + ".err", encoding: .utf8))
        }
    }

    /// Starts the program and records its output. The program ends with the scene at the latest.
    ///
    /// - Parameters:
    ///   - failing: a file. As soon as it exists, each sync of the program fails. Nil for no failures.
    ///   - input: the text on standard input; nil for that of the tests.
    ///   - pipe: standard input instead of `input`.
    ///   - variables: added to the program's environment.
    func launch(
        _ arguments: [String], clock: Int = 0, failing: String? = nil, input: String? = nil, pipe: Pipe? = nil,
        variables: [String: String] = [:]
    ) throws -> Launched {
        let process = Process()
        if !variables.isEmpty { process.environment = ProcessInfo.processInfo.environment.merging(variables) { $1 } }
        try setClock(of: process, ahead: clock)
        if let failing { try failSyncs(of: process, onceThereIs: failing) }
        process.executableURL = URL(filePath: try Self.executable)
        process.arguments = arguments
        let output = "\(folder)/out-\(UUID().uuidString)"
        _ = FileManager.default.createFile(atPath: output, contents: nil)
        _ = FileManager.default.createFile(atPath: output + ".err", contents: nil)
        process.standardOutput = try FileHandle(forWritingTo: URL(filePath: output))
        process.standardError = try FileHandle(forWritingTo: URL(filePath: output + ".err"))
        if let input {
            try input.write(toFile: output + ".in", atomically: true, encoding: .utf8)
            process.standardInput = try FileHandle(forReadingFrom: URL(filePath: output + ".in"))
        }
        if let pipe { process.standardInput = pipe }
        try process.run()
        started.append(process)
        return Launched(process: process, output: output)
    }

    /// Starts the program, which runs until the scene ends.
    func start(_ arguments: String..., clock: Int = 0, program: String? = nil) throws -> Process {
        let process = Process()
        try setClock(of: process, ahead: clock)
        process.executableURL = URL(filePath: try program ?? Self.executable)
        process.arguments = arguments
        process.standardOutput = FileHandle.nullDevice
        process.standardError = FileHandle.nullDevice
        try process.run()
        started.append(process)
        return process
    }

    /// Preloads a library that shifts the wall clock. This needs no privilege and affects no other process.
    private func setClock(of process: Process, ahead seconds: Int) throws {
        guard seconds != 0 else { return }
        try load("clock", Self.clockSource, into: process, ["OVM_TEST_CLOCK_AHEAD": "\(seconds)"])
    }

    /// Prepares a process to start with a library of this name and source, and with these environment variables.
    func load(_ name: String, _ source: String, into process: Process, _ variables: [String: String]) throws {
        let library = "\(folder)/out-\(name).so"
        if !FileManager.default.fileExists(atPath: library) {
            let file = "\(folder)/out-\(name).c"
            try source.write(toFile: file, atomically: true, encoding: .utf8)
            let compiler = Process()
            compiler.executableURL = URL(filePath: "/usr/bin/env")
            compiler.arguments = ["clang", "-shared", "-fPIC", "-o", library, file]
            try compiler.run()
            compiler.waitUntilExit()
            try #require(compiler.terminationStatus == 0)
        }
        process.environment = ProcessInfo.processInfo.environment.merging(variables) { _, new in new }
        process.environment?["LD_PRELOAD"] = library
    }

    private static let clockSource = """
        #define _GNU_SOURCE
        #include <stdlib.h>
        #include <sys/syscall.h>
        #include <time.h>
        #include <unistd.h>
        int clock_gettime(clockid_t clock, struct timespec *time) {
            int code = (int)syscall(SYS_clock_gettime, clock, time);
            const char *ahead = getenv("OVM_TEST_CLOCK_AHEAD");
            if (code == 0 && ahead && clock == CLOCK_REALTIME) time->tv_sec += atol(ahead);
            return code;
        }
        time_t time(time_t *result) {
            struct timespec now;
            clock_gettime(CLOCK_REALTIME, &now);
            if (result) *result = now.tv_sec;
            return now.tv_sec;
        }
        """

    /// Repeats a check until it succeeds, for at most 30 s.
    func eventually(_ what: String, _ isSo: () throws -> Bool) throws {
        let deadline = Date.now.addingTimeInterval(30)
        while Date.now < deadline {
            if try isSo() { return }
            usleep(20_000)
        }
        Issue.record("waited 30 s for \(what)")
        throw Impatience()
    }

    /// Waits up to 30 s for a program that must end by itself, and returns its result.
    func end(of launched: Launched) throws -> Outcome {
        try eventually("a program to end") { !launched.process.isRunning }
        return try launched.outcome()
    }

    struct Impatience: Error {}
}

/// The location of the repository.
enum LayoutRoot {
    static let path = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent().path
}

/// Checks of error messages.
extension ProgramScene.Outcome {
    /// The lines of standard error without the progress of a task. A command prints that after one second, so it depends on the speed.
    var complaints: [Substring] { errors.split(separator: "\n").filter { !Self.isProgress($0) } }

    /// Whether `TaskLine` has written the line: a phase, or the cause of a delay.
    private static func isProgress(_ line: Substring) -> Bool {
        if let delay = line.prefixMatch(of: #/Task [0-9]+ \((\S+) \S+\): /#) { return PoolTaskKind(rawValue: String(delay.1)) != nil }
        guard let phase = line.wholeMatch(of: #/(\S+) \S+: (.+)/#) else { return false }
        return PoolTaskKind(rawValue: String(phase.1)) != nil && TaskPhase(rawValue: String(phase.2)) != nil
    }

    /// Whether the command was refused with one line on standard error: one sentence for the cause, one for the remedy.
    var isOneSentenceOfEach: Bool { status == 1 && saysCauseAndRemedy }

    /// Whether standard error has a sentence for the cause and one for the remedy. They are on one line, or indented details are between
    /// them.
    var saysCauseAndRemedy: Bool {
        let lines = complaints
        let main = lines.filter { !$0.hasPrefix("  ") }
        let line = main.joined(separator: " ")
        return line.hasPrefix("ovm: ") && main.count <= (main.count < lines.count ? 2 : 1) && line.components(separatedBy: ". ").count >= 2
    }
}
