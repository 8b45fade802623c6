import Glibc
import PoolModel
import ServerEnvironment
import Synchronization

/// Speaks with `qemu-ga` in the guests of this server.
///
/// The file `UUID.frozen` beside a socket exists from before a freeze until the guest has answered a thaw. So the next agent thaws a guest
/// that a killed one has frozen.
final class GuestAgents: Sendable {
    private static let ending = ".frozen"
    private static let shortTime = Duration.seconds(2)

    private let folder: String
    private let time: Duration
    /// The guests for which a thread freezes or thaws now.
    private let busy = Mutex<Set<String>>([])

    /// - Parameter time: the limit for a freeze, and for a thaw.
    init(folder: String, time: Duration) {
        self.folder = folder
        self.time = time
    }

    func ping(_ machine: UniqueIdentifier) -> Bool {
        GuestChannel(at: "\(folder)/\(machine)")?.ask(nil, until: WorkWatch.now() + Self.shortTime) != nil
    }

    /// Runs `work` while the guest's file systems are frozen. It also runs if the guest refuses, or does not answer in time.
    ///
    /// - Returns: whether they were frozen all the while.
    func freezing(_ machine: UniqueIdentifier, _ stop: StopSign, _ work: () throws(StorageStop) -> Void) throws(StorageStop) -> Bool {
        let name = machine.description
        while !busy.withLock({ $0.insert(name).inserted }) { try stop.pause(for: .milliseconds(50)) }
        defer { busy.withLock { _ = $0.remove(name) } }
        let end = WorkWatch.now() + time
        // A request that waits in the channel would freeze the guest whenever `qemu-ga` starts. So the guest must answer first.
        guard let channel = GuestChannel(at: "\(folder)/\(name)"), channel.ask(nil, until: end, stop) != nil else {
            try stop.check()
            try work()
            return false
        }
        try OpenFolder.local(folder).write([], to: name + Self.ending)
        let frozen = channel.ask("guest-fsfreeze-freeze", until: end, stop)?.number ?? 0
        let result = Result { () throws(StorageStop) in
            try stop.check()
            try work()
        }
        // Windows thaws by itself after 10 s, and then answers with an error.
        let thawed = thaw(name, channel, within: frozen > 0 ? time : min(time, Self.shortTime))
        try result.get()
        return frozen > 0 && thawed > 0
    }

    /// Thaws the guests that may still be frozen.
    func tend() {
        for note in SystemFile.names(in: folder, limit: 100_000) where note.hasSuffix(Self.ending) {
            let name = String(note.dropLast(Self.ending.count))
            guard busy.withLock({ $0.insert(name).inserted }) else { continue }
            defer { busy.withLock { _ = $0.remove(name) } }
            if !SystemFile.exists("\(folder)/\(name)") {
                unlink("\(folder)/\(note)")
            } else if SystemFile.exists("\(folder)/\(note)"), let channel = GuestChannel(at: "\(folder)/\(name)") {
                _ = thaw(name, channel, within: min(time, Self.shortTime))
            }
        }
    }

    /// - Returns: the number of thawed file systems.
    private func thaw(_ name: String, _ channel: GuestChannel, within time: Duration) -> Int {
        guard let answer = channel.ask("guest-fsfreeze-thaw", until: WorkWatch.now() + time) else { return 0 }
        unlink("\(folder)/\(name)\(Self.ending)")
        return answer.number ?? 0
    }
}

/// A connection to `qemu-ga`. The guest may send anything, so only a number is taken from its answers.
private struct GuestChannel {
    struct Answer {
        /// Nil for an error, and for everything else that is not `{"return": NUMBER}`.
        let number: Int?

        init(_ line: [UInt8]) {
            // The answer to a synchronisation begins with the byte 0xFF.
            let start = line.lastIndex(of: 0xFF).map { $0 + 1 } ?? 0
            let (text, prefix) = (line[start...].filter { $0 > 0x20 }, Array(#"{"return":"#.utf8))
            let isNumber = text.starts(with: prefix) && text.last == UInt8(ascii: "}")
            number = isNumber ? Int(String(decoding: text.dropFirst(prefix.count).dropLast(), as: UTF8.self)) : nil
        }
    }

    private static let limit = 64 << 10

    private let socket: OpenFile

    init?(at path: String) {
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        guard path.utf8.count < MemoryLayout.size(ofValue: address.sun_path) else { return nil }
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
        let descriptor = Glibc.socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
        guard descriptor >= 0 else { return nil }
        socket = OpenFile(descriptor: descriptor, path: path)
        let status = withUnsafePointer(to: address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size)) }
        }
        guard status == 0 else { return nil }
    }

    /// Synchronises with the guest, so that no former answer counts, and sends the command if there is one.
    ///
    /// - Returns: nil without an answer in time.
    func ask(_ command: String?, until end: MonotonicInstant, _ stop: StopSign = StopSign()) -> Answer? {
        let number = Int.random(in: 1 << 20..<1 << 31)
        // The byte 0xFF ends half a request of a killed agent.
        var request = [0xFF] + Array(#"{"execute":"guest-sync-delimited","arguments":{"id":\#(number)}}\#n"#.utf8)
        if let command { request += #"{"execute":"\#(command)"}\#n"#.utf8 }
        guard send(socket.descriptor, request, request.count, Int32(MSG_NOSIGNAL)) == request.count else { return nil }
        var line = [UInt8]()
        var total = 0
        var isInStep = false
        var buffer = [UInt8](repeating: 0, count: 4_096)
        while total < Self.limit, WorkWatch.now() < end {
            do throws(StorageStop) { try stop.check() } catch { return nil }
            var waiting = pollfd(fd: socket.descriptor, events: Int16(POLLIN), revents: 0)
            guard poll(&waiting, 1, 50) > 0 else { continue }
            let count = read(socket.descriptor, &buffer, buffer.count)
            guard count > 0 else { return nil }
            total += count
            for byte in buffer[..<count] {
                line.append(byte)
                guard byte == UInt8(ascii: "\n") else { continue }
                let answer = Answer(line)
                if isInStep || command == nil && answer.number == number { return answer }
                (line, isInStep) = ([], answer.number == number)
            }
        }
        return nil
    }
}
