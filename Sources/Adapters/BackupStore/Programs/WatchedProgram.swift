import AgentPorts
import CLinuxFiles
import DiskImages
import Glibc
import ServerEnvironment
import SystemBasics

/// Runs a program that talks to a target. The program ends with the agent, with its call, and when it makes no progress.
struct WatchedProgram {
    struct End {
        let isSuccess: Bool
        /// The last part of the error output.
        let errors: String
    }

    /// The kernel kills the program when the thread that started it ends. The unit would not: it spares the agent's children.
    static let endingWithParent = ["/usr/bin/setpriv", "--pdeathsig", "KILL"]
    /// For a program that may wait for a client. Its call has a deadline instead.
    static let noStallLimit = Duration.seconds(Int32.max)
    private static let errorBytes = 16 * 1_024

    let words: [String]
    let stop: CallStop
    var stallLimit: Duration
    /// Texts of the form `NAME=value`. Unlike the words, other users cannot read them.
    var variables: [String] = []
    /// The time between SIGINT and SIGKILL. restic uses it to remove its lock.
    var grace = Duration.zero
    /// Long work yields the processor to the device models of guests. A person may wait for all other work.
    var niceness = 0
    /// Whether the words end in those of `SandboxedReader`. The sandbox leaves the program's group of processes.
    var isSandboxed: Bool = false
    /// The program gets this view as its descriptor 3.
    var view: FuseServer?
    /// Judges each line of the error output at once. An error ends the program.
    var judge: (String) -> BackupError? = { _ in nil }
    /// Called about ten times a second.
    var onTick: () -> Void = {}

    init(_ words: [String], _ call: StoreCall) {
        self.words = words
        stop = call.stop
        stallLimit = call.settings.answerLimit
    }

    /// Runs the program, and returns its output of at most `limit` bytes.
    func output(limit: Int) throws(BackupError) -> (end: End, bytes: [UInt8]) {
        var bytes: [UInt8] = []
        let end = try run { (part) throws(BackupError) in try bytes.append(part, limit: limit) }
        return (end, bytes)
    }

    func run(onOutput: (UnsafeRawBufferPointer) throws(BackupError) -> Void) throws(BackupError) -> End {
        try stop.check()
        var (output, errors): ([Int32], [Int32]) = ([-1, -1], [-1, -1])
        let nothing = open("/dev/null", O_RDONLY | O_CLOEXEC)
        defer { for descriptor in output + errors + [nothing] where descriptor >= 0 { close(descriptor) } }
        guard nothing >= 0, ovm_pipe(&output) == 0, ovm_pipe(&errors) == 0 else { throw .system("create a pipe") }
        // restic decrypts the next blob only when the pipe has taken the last one.
        _ = ovm_resize_pipe(output[0], 1 << 20)
        let all = Self.endingWithParent + ["nice", "-n", "\(niceness)"] + words
        let start = ProgramStart(
            path: all[0], arguments: Array(all.dropFirst()), environment: ["PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C"] + variables,
            streams: .descriptors(input: nothing, output: output[1], errors: errors[1], secondInput: view?.device), group: .session)
        let process: pid_t
        switch start.start() {
        case .success(let started): process = started
        case .failure(let failure): throw .system("start \(all[0])", failure.code)
        }
        close(output.removeLast())
        close(errors.removeLast())
        Self.offerToOutOfMemoryKiller(process)
        do {
            return try follow(process, output[0], errors[0], onOutput)
        } catch {
            end(process)
            throw error
        }
    }

    private func follow(
        _ process: pid_t, _ output: Int32, _ errorOutput: Int32, _ onOutput: (UnsafeRawBufferPointer) throws(BackupError) -> Void
    ) throws(BackupError) -> End {
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 64 * 1_024, alignment: 16)
        defer { buffer.deallocate() }
        var open = [output, errorOutput].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
        var errors = [UInt8]()
        var lines = LineSplitter()
        var watch = StallWatch(process: process)
        while true {
            try stop.check()
            if let failure = view?.failure { throw failure }
            guard watch.silence(viewRequests: view?.requests ?? 0) < stallLimit else {
                let last = Faults.error(in: String(decoding: errors, as: UTF8.self)).detail
                throw view?.isReading == true
                    ? BackupError(.local, "the storage of the disk does not answer")
                    : BackupError(
                        .unreachable, "no progress for \(stallLimit.components.seconds) s\(last.isEmpty ? "" : " after: \(last)")")
            }
            onTick()
            let isClosed = open.allSatisfy { $0.fd < 0 }
            var status: Int32 = 0
            if isClosed, waitpid(process, &status, WNOHANG) == process {
                let signal = status & 0x7F == 0 ? "" : "\nFatal: the program was ended by signal \(status & 0x7F)"
                return End(isSuccess: status == 0, errors: String(decoding: errors, as: UTF8.self) + signal)
            }
            guard poll(&open, 2, isClosed ? 2 : 100) > 0 else { continue }
            for index in 0..<2 where open[index].revents != 0 {
                let count = read(open[index].fd, buffer.baseAddress, buffer.count)
                if count < 0, errno == EINTR { continue }
                if count <= 0 { open[index].fd = -1 }
                let part = UnsafeRawBufferPointer(rebasing: buffer[..<max(0, count)])
                if index == 0 {
                    let began: ContinuousClock.Instant = .now
                    try onOutput(part)
                    watch.excuse(began.duration(to: .now))
                } else {
                    errors = (errors + part).suffix(Self.errorBytes)
                    if let fault = lines.add(part).compactMap(judge).first { throw fault }
                }
            }
        }
    }

    private func end(_ process: pid_t) {
        var status: Int32 = 0
        let deadline = ContinuousClock.now + grace
        if grace > .zero { kill(process, SIGINT) }
        while ContinuousClock.now < deadline {
            if waitpid(process, &status, WNOHANG) == process { return }
            poll(nil, 0, 10)
        }
        if isSandboxed { SandboxEnd.kill(process) }
        kill(-process, SIGKILL)
        // A program cannot die while it waits for an answer of the view. An earlier end of the view would let restic save a part.
        view?.disconnect()
        while waitpid(process, &status, 0) < 0, errno == EINTR {}
    }

    /// restic holds the index of its repository in memory. If Domain-0 has too little, restic must go before the agent or a device model.
    private static func offerToOutOfMemoryKiller(_ process: pid_t) {
        let file = open("/proc/\(process)/oom_score_adj", O_WRONLY | O_CLOEXEC)
        guard file >= 0 else { return }
        _ = write(file, "1000", 4)
        close(file)
    }
}

/// Finds out from outside whether a program works. restic's own reports continue while its target is dead.
struct StallWatch {
    /// These amounts count as progress: transferred bytes, clock ticks of the processor, and requests to the view. Reports, retries and
    /// the renewal of a lock stay below them.
    private static let steps: [Int64] = [64 * 1_024, 300, 1]

    private let process: pid_t
    private var counts: [Int64] = [0, 0, 0]
    private var lastProgress = ContinuousClock.now
    private var lastLook = ContinuousClock.now

    init(process: pid_t) { self.process = process }

    /// Leaves out a time in which the program has waited for its reader.
    mutating func excuse(_ time: Duration) { lastProgress += time }

    /// The time since the last progress.
    mutating func silence(viewRequests: Int64) -> Duration {
        let now = ContinuousClock.now
        if now - lastLook >= .milliseconds(250) {
            lastLook = now
            // proc(5): the first two numbers are the bytes that were read and written. utime and stime are the fields 14 and 15.
            let bytes = (SystemFile.text("/proc/\(process)/io") ?? "").split(whereSeparator: \.isWhitespace).compactMap { Int64($0) }
            let ticks = (SystemFile.text("/proc/\(process)/stat") ?? "").split(separator: " ").dropFirst(13).prefix(2)
            let new = [bytes.prefix(2).reduce(0, +), ticks.compactMap { Int64($0) }.reduce(0, +), viewRequests]
            if new.indices.contains(where: { new[$0] - counts[$0] >= Self.steps[$0] }) { (counts, lastProgress) = (new, now) }
        }
        return lastLook - lastProgress
    }
}

/// Cuts a stream into lines. A long line loses its end.
struct LineSplitter {
    private static let lineBytes = 4_096
    private var line: [UInt8] = []

    /// Returns the lines that these bytes complete.
    mutating func add(_ bytes: UnsafeRawBufferPointer) -> [String] {
        var lines: [String] = []
        for byte in bytes {
            if byte == UInt8(ascii: "\n") {
                lines.append(String(decoding: line, as: UTF8.self))
                line.removeAll(keepingCapacity: true)
            } else if line.count < Self.lineBytes {
                line.append(byte)
            }
        }
        return lines
    }
}

extension [UInt8] {
    mutating func append(_ part: UnsafeRawBufferPointer, limit: Int) throws(BackupError) {
        guard count + part.count <= limit else { throw BackupError(.damaged, "the answer of the target has more than \(limit) bytes") }
        self += part
    }
}
