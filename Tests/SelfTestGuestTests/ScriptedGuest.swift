import AgentPorts
import Foundation
import Synchronization
import SystemBasics
import Testing

@testable import SelfTestGuest

/// Runs `body` with an empty folder, and deletes it afterwards.
func withFolder(_ body: (String) async throws -> Void) async throws {
    let path = "/var/tmp/ovm-guest-\(UUID().uuidString)"
    try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: path) } }
    try await body(path)
}

func put(_ text: String, at path: String) throws {
    let file = URL(filePath: path)
    try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
    try Data(text.utf8).write(to: file)
}

/// One boot of the guest's real script, in the real BusyBox. Its disk is the file `disk` in the folder, and its console a socket.
final class ScriptedGuest: Sendable {
    private let process: Int32
    private let socket: Int32

    init(in folder: String) throws {
        let work = "\(folder)/\(UUID().uuidString)"
        try put("0 0 0 0 0 0 0 0 0\n", at: "\(work)/stat")
        var ends: [Int32] = [-1, -1]
        try #require(socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0, &ends) == 0)
        defer { close(ends[1]) }
        socket = ends[0]
        let paths = "disk=\(folder)/disk statistics=\(work)/stat cards=\(work)/cards work=\(work)"
        let script = "mkdir \(work)/bin; /bin/busybox --install -s \(work)/bin; PATH=\(work)/bin; \(paths)\n\(GuestScript.service)"
        process = try ProgramStart(
            path: "/bin/busybox", arguments: ["sh", "-c", script], streams: .descriptors(input: ends[1], output: ends[1], errors: 2),
            group: .own
        ).start().get()
    }

    func end() {
        kill(-process, SIGKILL)
        waitpid(process, nil, 0)
        close(socket)
    }

    /// - Parameter losing: the number of bytes from the guest that the console of each question loses.
    func link(losing: Int = 0) -> GuestLink {
        GuestLink(timeout: .seconds(100), repetition: .milliseconds(300)) { [socket] in SocketConsole(socket, losing: losing) }
    }

}

private final class SocketConsole: ConsoleStream {
    private let socket: Int32
    private let loss: Mutex<Int>

    init(_ socket: Int32, losing: Int) {
        self.socket = socket
        loss = Mutex(losing)
    }

    func read() async throws(ConsoleFailure) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: 4_096)
        repeat {
            let count = recv(socket, &bytes, 4_096, Int32(MSG_DONTWAIT))
            if count == 0 { return nil }
            guard count > 0 else { continue }
            let lost = loss.withLock { loss in
                let lost = min(loss, count)
                loss -= lost
                return lost
            }
            return Array(bytes[lost..<count])
        } while await Cadence.wait(.milliseconds(5))
        return nil
    }

    func write(_ bytes: [UInt8]) async throws(ConsoleFailure) { _ = send(socket, bytes, bytes.count, Int32(MSG_NOSIGNAL)) }

    func close(_ cause: ConsoleFailure?) {}
}
