import AgentPorts
import CLinuxFiles
import Glibc
import SystemBasics

/// The content of a compressed file. A program in the sandbox decompresses it, and nothing is stored.
///
/// The latest pages stay in memory. A step further back starts the program again, so readers should go forward.
final class DecompressedBytes: ByteSource {
    /// The work that one package may cause. Compressed zeros would otherwise keep a thread busy for days.
    final class Allowance {
        private var bytes: Int64
        fileprivate let pause: Duration
        fileprivate let isWanted: () -> Bool

        /// gzip reaches a thousand to one, and a package is read up to three times.
        init(forPackageOf length: Int64, _ limits: ImageLimits, while isWanted: @escaping () -> Bool) {
            bytes = limits.decompressedBytes + min(length, 1 << 48) * 4_096
            pause = limits.pause
            self.isWanted = isWanted
        }

        /// Counts bytes of a file that somebody reads.
        func spend(_ count: Int64, on file: ForeignBytes) throws(VolumeError) {
            guard count <= bytes else {
                throw file.refusal("grows too much when it is unpacked", "Unpack it on your computer, then import the result.")
            }
            bytes -= count
        }
    }

    private static let pageBytes: Int64 = 128 << 10
    private static let mostPages = 128
    /// The start of a program costs as much as these bytes.
    private static let startBytes: Int64 = 16 << 20
    private static let programs: [(signature: [UInt8], name: String)] = [
        ([0x1F, 0x8B, 0x08], "gzip"), ([0x28, 0xB5, 0x2F, 0xFD], "zstd"),
    ]

    /// The true length is known only after `measure`. A read behind it is refused.
    let length = JoinedBytes.longest
    private let file: ForeignBytes
    private let program: String
    private let allowance: Allowance
    private var filter: Filter?
    /// The number of the page that the program writes next.
    private var next: Int64 = 0
    private var pages: [(number: Int64, bytes: [UInt8])] = []
    private var end: Int64?

    /// Nil if the file is not compressed.
    init?(_ file: ForeignBytes, _ allowance: Allowance) throws(VolumeError) {
        let start = try file.bytes(at: 0, most: 4)
        guard let found = Self.programs.first(where: { start.starts(with: $0.signature) }) else { return nil }
        self.file = file
        self.allowance = allowance
        program = found.name
    }

    /// Reads to the end, where the program compares the checksum of the file. Returns the number of bytes.
    func measure() throws(VolumeError) -> Int64 {
        while true {
            if let end { return end }
            _ = try readPage()
        }
    }

    func bytes(at offset: Int64, count: Int, of name: String) throws(VolumeError) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(count)
        while bytes.count < count {
            let place = (offset + Int64(bytes.count)).quotientAndRemainder(dividingBy: Self.pageBytes)
            let part = try page(place.quotient).dropFirst(Int(place.remainder)).prefix(count - bytes.count)
            guard !part.isEmpty else { throw file.isIncomplete }
            bytes += part
        }
        return bytes
    }

    private func page(_ number: Int64) throws(VolumeError) -> [UInt8] {
        if let known = pages.last(where: { $0.number == number }) { return known.bytes }
        if number < next { (filter, next) = (nil, 0) }
        while end.map({ number * Self.pageBytes < $0 }) ?? true {
            let bytes = try readPage()
            guard next > number else { continue }
            if pages.count == Self.mostPages { pages.removeFirst() }
            pages.append((number, bytes))
            return bytes
        }
        return []
    }

    private func readPage() throws(VolumeError) -> [UInt8] {
        try allowance.spend(Self.pageBytes + (filter == nil ? Self.startBytes : 0), on: file)
        let running = if let filter { filter } else { try Filter(program, reading: file) }
        filter = running
        let bytes = try running.read(Int(Self.pageBytes), allowance)
        if bytes.count < Self.pageBytes { end = next * Self.pageBytes + Int64(bytes.count) }
        next += 1
        return bytes
    }
}

/// A running decompressor. It gets its input through a pipe, so its sandbox has no file at all.
private final class Filter {
    private let name: String
    private let file: ForeignBytes
    private let process: pid_t
    /// Our ends of the pipes. `unused` is the program's end of the input, which keeps a write from raising a signal.
    private var input: Int32
    private let output: Int32
    private let unused: Int32
    private var sent: Int64 = 0
    private var waiting: ArraySlice<UInt8> = []
    private var hasEnded = false

    init(_ name: String, reading file: ForeignBytes) throws(VolumeError) {
        let job = Sandbox.Job(program: "/usr/bin/\(name)", package: name, arguments: ["-d", "-c"], source: nil)
        try Sandbox.requirePrograms(of: job)
        var source: [Int32] = [-1, -1]
        var result: [Int32] = [-1, -1]
        var rules: [Int32] = [-1, -1]
        let nothing = open("/dev/null", O_WRONLY | O_CLOEXEC)
        defer { for descriptor in source + result + rules + [nothing] where descriptor >= 0 { close(descriptor) } }
        guard nothing >= 0, ovm_pipe(&source) == 0, ovm_pipe(&result) == 0, ovm_pipe(&rules) == 0,
            fcntl(source[1], F_SETFL, O_NONBLOCK) == 0, write(rules[1], CallFilter.bytes, CallFilter.bytes.count) == CallFilter.bytes.count
        else { throw .system("start \(name)", errno) }
        close(rules.removeLast())
        let words = Sandbox.command(for: job, filterAt: 3)
        let streams = ProgramStart.Streams.descriptors(input: source[0], output: result[1], errors: nothing, secondInput: rules[0])
        switch ProgramStart(path: words[0], arguments: Array(words.dropFirst()), environment: [], streams: streams).start() {
        case .success(let started): process = started
        case .failure(let failure): throw .system("run the sandbox program \(words[0])", failure.code, check: words[0])
        }
        self.name = name
        self.file = file
        input = source.removeLast()
        unused = source.removeLast()
        output = result.removeFirst()
    }

    deinit {
        for descriptor in [input, output, unused] where descriptor >= 0 { close(descriptor) }
        guard !hasEnded else { return }
        SandboxEnd.kill(process)
        while waitpid(process, nil, 0) < 0, errno == EINTR {}
    }

    /// Returns fewer bytes only at the end of a sound file.
    func read(_ count: Int, _ allowance: DecompressedBytes.Allowance) throws(VolumeError) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        var filled = 0
        let deadline = ContinuousClock.now + allowance.pause
        while filled < count, !hasEnded {
            guard allowance.isWanted() else { throw StopSign.cancelled }
            guard ContinuousClock.now < deadline else { throw damaged }
            var events = [pollfd(fd: output, events: Int16(POLLIN), revents: 0), pollfd(fd: input, events: Int16(POLLOUT), revents: 0)]
            guard poll(&events, 2, 100) > 0 else { continue }
            if events[1].revents != 0 { try send(allowance) }
            guard events[0].revents != 0 else { continue }
            let number = bytes.withUnsafeMutableBytes { Glibc.read(output, $0.baseAddress?.advanced(by: filled), count - filled) }
            if number > 0 { filled += number } else if number == 0 { try collectEnd() }
        }
        bytes.removeLast(count - filled)
        return bytes
    }

    private func send(_ allowance: DecompressedBytes.Allowance) throws(VolumeError) {
        if waiting.isEmpty {
            waiting = try file.bytes(at: sent, most: 1 << 20)[...]
            sent += Int64(waiting.count)
            // gzip skips any number of zeros at the end, and a sparse file has them for nothing.
            try allowance.spend(Int64(waiting.count), on: file)
        }
        guard !waiting.isEmpty else {
            close(input)
            input = -1
            return
        }
        waiting = waiting.dropFirst(max(0, waiting.withUnsafeBytes { write(input, $0.baseAddress, $0.count) }))
    }

    /// A hostile program may go on without its output, so this does not wait for it.
    private func collectEnd() throws(VolumeError) {
        var status: Int32 = 0
        guard waitpid(process, &status, WNOHANG) != 0 else {
            poll(nil, 0, 1)
            return
        }
        hasEnded = true
        guard status == 0 else { throw damaged }
    }

    private var damaged: VolumeError {
        file.refusal("cannot be decompressed, and is probably incomplete or damaged", "Check it with `\(name) -t`, then upload it again.")
    }
}
