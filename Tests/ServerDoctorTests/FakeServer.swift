import APIDocuments
import AgentPorts
import Foundation
import PoolModel
import ServerEnvironment

@testable import ServerDoctor

/// A healthy Xen server in a temporary folder.
final class FakeServer {
    let root = "/tmp/ovm-\(UUID().uuidString.prefix(8))"
    static let options = "placeholder dom0_mem=2G,max:2G ucode=scan gnttab_max_frames=256 gnttab_max_maptrack_frames=8192"

    var server = ThisServer { .running(version: "4.20.1", commandLine: FakeServer.options) }
    var hypervisor = HypervisorKind.xen
    var calls = BoundedCalls()

    init() throws {
        server.root = root
        server.isRoot = true
        server.clockError = { .milliseconds(3) }
        server.backupTools = { .success("0.14.0") }
        try write("sys/class/net/xenbr0/bridge/stp_state", "0\n")
        try write("sys/class/net/xenbr0/flags", "0x1003\n")
        try write("sys/class/net/xenbr0/brif/eno1", "")
        try write("proc/7/comm", "xenconsoled\n")
        try write("proc/7/cmdline", "xenconsoled\0--log=none\0--log=guest\0")
        try write("var/log/xen/console/guest-a.log", "")
        try write("data/agent.json", "")
        try write("run/systemd/system/mark", "")
        try program("usr/bin/systemctl", "exit 0")
    }

    deinit {
        do { try FileManager.default.removeItem(atPath: root) } catch { print("could not remove \(root)") }
    }

    var directory: DataDirectory { DataDirectory("\(root)/data") }

    func write(_ path: String, _ text: String) throws {
        let file = URL(filePath: "\(root)/\(path)")
        try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data(text.utf8).write(to: file)
    }

    func program(_ path: String, _ script: String) throws {
        try write(path, "#!/bin/sh\n\(script)\n")
        chmod("\(root)/\(path)", 0o755)
    }

    func remove(_ path: String) throws { try FileManager.default.removeItem(atPath: "\(root)/\(path)") }

    func repository(_ name: String, _ number: UInt64, isMarked: Bool = true) throws -> RepositoryPlace {
        let identity = UniqueIdentifier(high: 1, low: number)
        try write("\(name)/\(isMarked ? ".ovm-repository" : "other")", #"{"identity": "\#(identity)"}"#)
        return RepositoryPlace(kind: .folder, location: "\(root)/\(name)", identity: identity)
    }

    func run(_ checks: [ServerCheck] = ServerCheck.allCases, repositories: [RepositoryPlace]? = nil) async -> [CheckResult] {
        await ServerChecks(server, hypervisor: hypervisor, directory: directory, calls: calls).run(checks, repositories: repositories)
    }

    /// The code of each failure, and the status of each other result.
    func words(_ checks: ServerCheck..., repositories: [RepositoryPlace]? = nil) async -> [String] {
        await run(checks, repositories: repositories).map { $0.code ?? $0.status.rawValue }
    }
}
