import AgentPorts
import Glibc
import PoolModel
import Synchronization
import SystemBasics

/// A client process, as the agent sees it. It has one caller at a time, and ends with its last reference.
final class CephProcess: Sendable {
    private let process: Int32
    private let socket: Int32
    /// The result of waitpid(2). From then on, another process can have the number.
    private let status: Mutex<Int32?> = Mutex(nil)

    private init(process: Int32, socket: Int32) {
        self.process = process
        self.socket = socket
    }

    deinit {
        _ = end()
        close(socket)
    }

    static func start(_ settings: VolumeStorageSettings) throws(CephFault) -> CephProcess {
        var ends: [Int32] = [-1, -1]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw CephFault(EIO, "no socket for its client: \(SystemText.error(errno))")
        }
        defer { close(ends[1]) }
        // The library's own messages can have the key.
        let nothing: Int32 = open("/dev/null", O_WRONLY | O_CLOEXEC)
        defer { close(nothing) }
        let program: ProgramStart = ProgramStart(
            path: settings.setpriv, arguments: ["--no-new-privs", settings.cephClient, CephProgram.name],
            environment: ["SWIFT_BACKTRACE=enable=no"], streams: .descriptors(input: ends[1], output: nothing, errors: nothing))
        switch program.start() {
        case .success(let process): return CephProcess(process: process, socket: ends[0])
        case .failure(let failure):
            close(ends[0])
            throw CephFault(EIO, "\(settings.setpriv): \(SystemText.error(failure.code))")
        }
    }

    /// Without an answer, the process is dead before this returns. So it sends nothing that the agent has given up.
    func ask(_ request: CephRequest, until deadline: MonotonicInstant, _ stop: StopSign) -> CephAnswer {
        let bytes: [UInt8]
        do throws(StorageStop) { bytes = try SmallDocument.encode(request) } catch {
            return CephAnswer(code: EIO, reason: error.failure.message)
        }
        let channel: CephChannel = CephChannel(socket: socket, deadline: deadline, stop: stop)
        guard channel.send(CephChannel.Message(code: 0, bytes: bytes)), let message: CephChannel.Message = channel.receive() else {
            let isGivenUp: Bool = channel.isGivenUp
            let ending: String = end()
            if isGivenUp { return CephAnswer(code: ETIMEDOUT, reason: "no complete answer") }
            return CephAnswer(code: EIO, reason: "its client on this server has ended with \(ending)")
        }
        if message.code == 0 { return CephAnswer(code: 0, reason: "", output: message.bytes) }
        return CephAnswer(code: message.code, reason: String(decoding: message.bytes.prefix(200), as: UTF8.self))
    }

    /// Kills the process, waits for its end, and describes that.
    func end() -> String {
        let result: Int32 = status.withLock { (known: inout Int32?) -> Int32 in
            if let result: Int32 = known { return result }
            var result: Int32 = 0
            kill(process, SIGKILL)
            while waitpid(process, &result, 0) < 0, errno == EINTR {}
            known = result
            return result
        }
        let signal: Int32 = result & 0x7F
        return signal == 0 ? "the status \(result >> 8)" : "the signal \(signal)"
    }
}
