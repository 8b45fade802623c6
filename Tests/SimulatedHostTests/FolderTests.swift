import AgentCore
import AgentPorts
import Foundation
import PoolModel
import Testing

@testable import SimulatedHost

@Suite("Data directory of a simulated host", .serialized, .timeLimit(.minutes(2)))
struct FolderTests {
    @Test("only the owner can access the socket, the journal and the lock")
    func protectsFiles() async throws {
        try await withServedHost { (host, _) async throws in
            var modes: [String: UInt32] = [:]
            for path in [host.folder.socket, host.folder.journal, host.folder.lock] {
                var status = stat()
                #expect(lstat(path, &status) == 0)
                modes[path] = status.st_mode & 0o777
            }

            #expect(modes.values.allSatisfy { $0 == 0o600 })
        }
    }

    @Test("a folder that other users can access is rejected and stays empty")
    func refusesOpenFolder() async throws {
        try await withFolder { (folder) async throws in
            #expect(chmod(folder.path, 0o750) == 0)

            let error = await ServedHost.start(folder).outcome()

            #expect(error == .notPrivate(path: folder.path, mode: 0o750))
            #expect(
                error?.message == """
                    Other users can access \(folder.path) (mode 750) and could control the simulated host. \
                    Run `chmod go= \(folder.path)`, then try again.
                    """)
            #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path).isEmpty)
        }
    }

    @Test("a second server on the same folder is rejected, and the first one continues")
    func refusesSecond() async throws {
        try await withServedHost { (host, client) async throws in
            let error = await ServedHost.start(host.folder).outcome()

            #expect(error == .inUse(folder: host.folder.path))
            #expect(try await client.listDomains().isEmpty)
            #expect(try host.journal().map(\.kind) == ["booted"])
        }
    }

    @Test("a socket path that is too long is rejected with a solution")
    func refusesLongPath() async throws {
        let folder = SimulatedHostFolder("/tmp/" + String(repeating: "long", count: 30))

        let error = await ServedHost.start(folder).outcome()

        #expect(error == .socketPathTooLong(path: folder.socket))
        let expected = "has 140 bytes, but the limit is 100. Use --data to choose a data directory with a shorter path"
        #expect(error?.message.contains(expected) == true)
    }

    @Test("the socket file of an ended process is replaced")
    func replacesStaleSocket() async throws {
        try await withFolder { (folder) async throws in
            do { _ = try folder.listen() }
            #expect(FileManager.default.fileExists(atPath: folder.socket))

            let host = ServedHost.start(folder)
            let client = try await host.client()

            #expect(try await client.listDomains().isEmpty)
            client.close()
            #expect(await host.stop() == nil)
            #expect(!FileManager.default.fileExists(atPath: folder.socket))
        }
    }

    @Test("a long journal is renamed at the start")
    func putsJournalAside() async throws {
        try await withFolder { (folder) async throws in
            let old = Data(repeating: UInt8(ascii: "\n"), count: SimulatedHostLimits.journalBytes + 1)
            try old.write(to: URL(filePath: folder.journal))

            let host = ServedHost.start(folder)
            let client = try await host.client()

            #expect(try host.journal().map(\.kind) == ["booted"])
            #expect(try Data(contentsOf: URL(filePath: folder.journal + ".1")).count == old.count)
            client.close()
            _ = await host.stop()
        }
    }

    @Test("a missing host is unreachable, and an operation reports that nothing was done")
    func saysUnreachable() async throws {
        try await withFolder { (folder) async throws in
            let client = SimulatedHypervisor(socketPath: folder.socket)

            let result = await client.perform(.destroy(domain: 1))

            let cause = "The system reported: No such file or directory."
            #expect(result == .failed(cause: "The simulated host could not be reached, so nothing was done. \(cause)"))
            #expect(await messageOfListing(client).hasPrefix("The simulated host could not be reached. \(cause) Check that `ovm"))
        }
    }

    @Test("a request to a silent host ends at the timeout")
    func givesUp() async throws {
        try await withFolder { (folder) async throws in
            let socket = try folder.listen()
            let client = SimulatedHypervisor(socketPath: folder.socket, timeout: .milliseconds(50))

            let message = await messageOfListing(client)

            #expect(message.hasPrefix("The simulated host did not answer in time."))
            withExtendedLifetime(socket) {}
        }
    }
}

/// Returns the error message of a failed listing, or an empty text after success.
private func messageOfListing(_ client: SimulatedHypervisor) async -> String {
    do throws(HypervisorError) {
        _ = try await client.listDomains()
        return ""
    } catch {
        return error.message
    }
}
