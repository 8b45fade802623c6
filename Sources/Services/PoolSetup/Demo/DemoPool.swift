package import AgentPorts
import APIClient
package import APIDocuments
import FoundationEssentials
import Glibc
package import NIOCore
import OpenSSLTransport
import PoolModel
import RaftCore
package import ServerEnvironment

/// A pool of real agent processes on this machine, and its demonstration.
package final class DemoPool {
    let settings: DemoSettings
    let storage: any StorageFounding
    let group: any EventLoopGroup
    let say: (String) -> Void
    var servers: [DemoServer] = []
    var client: FailoverClient?
    var file: PoolFile?
    var singleClients: [String: FailoverClient] = [:]
    /// The account for the web UI, after it was created.
    var visitor: Visitor?

    /// - Parameter say: prints one line for the operator.
    package init(
        settings: DemoSettings, storage: any StorageFounding, eventLoopGroup: any EventLoopGroup, say: @escaping (String) -> Void
    ) {
        self.settings = settings
        self.storage = storage
        group = eventLoopGroup
        self.say = say
    }

    static let markerName = "ovm-demo"

    // MARK: Processes

    /// Creates the folder again. Only a folder of an earlier demonstration is ever emptied.
    func prepareFolder() throws {
        let manager = FileManager.default
        let marker = "\(settings.folder)/\(Self.markerName)"
        if manager.fileExists(atPath: settings.folder) {
            let isEmpty = try manager.contentsOfDirectory(atPath: settings.folder).isEmpty
            guard isEmpty || manager.fileExists(atPath: marker) else {
                throw DemoError("\(settings.folder) is not empty and does not belong to an earlier demo. Choose another --dir.")
            }
            if !isEmpty, DemoStop.isRunning(folder: settings.folder) {
                throw DemoError("A demo already runs in \(settings.folder). Stop it with `ovm pool demo --dir \(settings.folder) --stop`.")
            }
            DemoStorage.removeTarget(in: settings.folder)
            try manager.removeItem(atPath: settings.folder)
        }
        try manager.createDirectory(
            atPath: settings.folder, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        guard manager.createFile(atPath: marker, contents: Data(), attributes: [.posixPermissions: 0o600]) else {
            throw DemoError("The demo cannot create files in \(settings.folder). Choose another --dir.")
        }
    }

    func chooseServers() throws {
        let ports = try FreePorts.choose(settings.servers * 2)
        servers = try (0..<settings.servers).map { number in
            try DemoServer(number: number, folder: settings.folder, peerPort: ports[number * 2], queryPort: ports[number * 2 + 1])
        }
    }

    /// Stops all processes that this demonstration has started.
    package func endProcesses() async {
        // A demonstration that was refused has no servers, and the processes in its folder belong to another one.
        guard !servers.isEmpty else { return }
        await DemoStop.end(folder: settings.folder)
        for server in servers { server.processes.forEach { $0.reap() } }
    }

    // MARK: Asking the pool

    /// The running virtual machines of each server.
    package func placements() async throws -> [(directory: DataDirectory, machines: [MachineDocument])] {
        let machines = try await ask { try await $0.machines() }.elements
        return servers.map { server in (server.directory, machines.filter { $0.server == server.name }) }
    }

    func ask<Value>(_ single: FailoverClient? = nil, _ work: (PoolClient) async throws -> Value) async throws -> Value {
        guard let client = single ?? client else { throw DemoError("The demo did not create its pool. Run the demo again.") }
        do {
            return try await work(PoolClient(client, reason: "demo"))
        } catch let error as ClientError {
            throw DemoError(error)
        }
    }

    /// Repeats `look` until it returns a value. Errors are expected in the meantime; the last one is reported after the timeout.
    func wait<Value>(
        for what: String, timeout: Duration = .seconds(30), pause: Duration = .milliseconds(20), _ look: () async throws -> Value?
    ) async throws -> Value {
        let deadline = ContinuousClock.now + timeout
        var last = ""
        while ContinuousClock.now < deadline {
            do {
                if let value = try await look() { return value }
            } catch let error as DemoError {
                last = error.message
            }
            try await Task.sleep(for: pause)
        }
        let detail = last.isEmpty ? "" : " The demo's last request to the pool failed with this error:\n  \(last)"
        throw DemoError("The demo timed out waiting for \(what). Look at the agents' logs in \(settings.folder).\(detail)")
    }

    func makeClient() throws {
        let path = servers[0].directory.poolFile
        let bytes = try servers[0].directory.read(path, limit: 1024 * 1024)
        var pool = try APIJSON.decode(PoolFile.self, from: Data(bytes))
        pool.servers = try servers.filter(\.directory.isFounded).map { server in
            let key = try Certificate(file: server.directory.serverCertificate).publicKeyFingerprint
            var known = PoolFile.Server(name: server.name, query: server.query.description, key: key.hexadecimal)
            known.pid = server.agent?.pid
            known.data = server.directory.path
            known.peer = server.peer.description
            return known
        }
        file = pool
        try DataDirectory(settings.folder).write(Array(try APIJSON.encode(pool)), to: "\(settings.folder)/pool.json")
        var limits = ClientLimits()
        // restic needs long to prepare a backup target on a busy computer.
        limits.attempt = .seconds(60)
        client = try FailoverClient(file: pool, eventLoopGroup: group, limits: limits)
    }
}
