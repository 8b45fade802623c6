import AgentCore
import AgentPorts
import Foundation
import PoolModel

@testable import SimulatedHost

/// A host that is served from its own temporary folder. Both end with `withServedHost`.
struct ServedHost {
    let folder: SimulatedHostFolder
    let server: Task<SimulatedHostError?, Never>

    /// Creates another client. The caller must close it.
    func client(timeout: Duration = .seconds(20)) async throws -> SimulatedHypervisor {
        try await SimulatedHypervisor.connect(socketPath: folder.socket, timeout: timeout)
    }

    static func start(_ folder: SimulatedHostFolder) -> ServedHost {
        ServedHost(
            folder: folder,
            server: Task {
                do throws(SimulatedHostError) {
                    try await SimulatedHostServer(folder: folder).run()
                    return nil
                } catch {
                    return error
                }
            })
    }

    /// Returns the error with which the server ended by itself. The test's time limit ends the server.
    func outcome() async -> SimulatedHostError? {
        let server = server
        return await withTaskCancellationHandler {
            await server.value
        } onCancel: {
            server.cancel()
        }
    }

    /// Stops the server and returns its error.
    func stop() async -> SimulatedHostError? {
        server.cancel()
        return await server.value
    }

    func journal() throws -> [HostJournalLine] { try HostJournalLine.read(path: folder.journal) }
}

/// Creates a folder with mode 0700 and deletes it after `body`.
func withFolder<Value>(_ body: (SimulatedHostFolder) async throws -> Value) async throws -> Value {
    var template = Array("/tmp/ovm-host-XXXXXX".utf8CString)
    guard mkdtemp(&template) != nil else { throw Missing() }
    let path = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    defer { removeFolder(path) }
    return try await body(SimulatedHostFolder(path))
}

private func removeFolder(_ path: String) {
    do {
        try FileManager.default.removeItem(atPath: path)
    } catch {
        print("the folder \(path) of a test is left over: \(error)")
    }
}

/// Starts a served host with short durations and a client for it.
func withServedHost(
    durations: String = #"{"create":[1,1],"unpause":[1,1],"shutdown":[1,1],"destroy":[1,1],"guestShutdown":[1,1]}"#,
    _ body: (ServedHost, SimulatedHypervisor) async throws -> Void
) async throws {
    try await withFolder { (folder) async throws in
        try Data(#"{"durations":\#(durations)}"#.utf8).write(to: URL(filePath: folder.settings))
        let host = ServedHost.start(folder)
        do {
            let client = try await host.client()
            try await body(host, client)
            client.close()
        } catch {
            _ = await host.stop()
            throw error
        }
        _ = await host.stop()
    }
}

/// Waits until `condition` holds. The time limit is long enough for a busy computer.
func eventually(_ condition: () async throws -> Bool) async throws -> Bool {
    let deadline = ContinuousClock.now + .seconds(30)
    while ContinuousClock.now < deadline {
        if try await condition() { return true }
        try await Task.sleep(for: .milliseconds(5))
    }
    return false
}

/// A connection that can send arbitrary bytes.
final class RawConnection {
    private let descriptor: Int32

    init(_ path: String) throws {
        descriptor = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0)
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
        let result = withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                Foundation.connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
            }
        }
        var timeout = timeval(tv_sec: 30, tv_usec: 0)
        setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
        setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
        guard result == 0 else { throw Missing() }
    }

    deinit { close(descriptor) }

    func write(_ text: String) {
        let bytes = Array(text.utf8)
        _ = send(descriptor, bytes, bytes.count, Int32(MSG_NOSIGNAL))
    }

    /// Returns the received data after `count` lines, or when the other side closes.
    func read(lines count: Int) -> String {
        var text = ""
        var buffer = [UInt8](repeating: 0, count: 65_536)
        while text.utf8.count(where: { $0 == UInt8(ascii: "\n") }) < count {
            let received = recv(descriptor, &buffer, buffer.count, 0)
            guard received > 0 else { break }
            text += String(decoding: buffer[..<received], as: UTF8.self)
        }
        return text
    }

    /// Whether the other side has closed the connection without sending more data.
    func isClosed() -> Bool {
        var byte: UInt8 = 0
        let received = recv(descriptor, &byte, 1, 0)
        return received == 0 || (received < 0 && errno == ECONNRESET)
    }
}
