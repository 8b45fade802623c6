import Foundation
import Testing

@testable import PoolSetup

@Suite("The agent's systemd unit")
final class AgentUnitTests {
    private let folder: String

    init() throws {
        folder = "/tmp/ovm-unit-\(UUID().uuidString.prefix(8))"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
    }

    deinit {
        // A folder that cannot be deleted remains visible in /tmp.
        do { try FileManager.default.removeItem(atPath: folder) } catch { print("could not remove \(folder)") }
    }

    /// An installed unit, and a systemctl that records its arguments and ends with `status`.
    private func unit(status: Int) throws -> AgentUnit {
        let program = "\(folder)/systemctl"
        try "#!/bin/sh\necho \"$@\" > \(folder)/asked\nexit \(status)\n".write(toFile: program, atomically: true, encoding: .utf8)
        try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: program)
        try "".write(toFile: "\(folder)/\(AgentUnit.name)", atomically: true, encoding: .utf8)
        return AgentUnit(runningMark: folder, folders: ["/nowhere", folder], program: program)
    }

    @Test("the unit is enabled and started at once")
    func starts() throws {
        let unit = try unit(status: 0)

        try unit.start()

        #expect(unit.isInstalled)
        #expect(try String(contentsOfFile: "\(folder)/asked", encoding: .utf8) == "enable --now ovm-agent.service\n")
    }

    @Test("a failed start is an error with cause and remedy, and exit status 1")
    func refusedStart() throws {
        let unit = try unit(status: 5)

        let error = #expect(throws: SetupError.self) { try unit.start() }

        #expect(error?.message.contains("was not started, because systemctl ended with status 5. Look at `journalctl") == true)
        #expect(error?.exitCode == 1)
    }

    /// The unit of the package. Tests/System/Server runs it.
    private static func shipped() throws -> String {
        let root = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
        return try String(contentsOf: root.appending(path: "Deploy/ovm-agent.service"), encoding: .utf8)
    }

    @Test("after a boot, the agent starts after Xen and after remote file systems")
    func waitsForXen() throws {
        let lines = try Self.shipped().split(separator: "\n").filter { $0.hasPrefix("After=") }

        let units = lines.flatMap { $0.dropFirst("After=".count).split(separator: " ") }
        #expect(Set(units).isSuperset(of: ["xen.service", "xenstored.service", "remote-fs.target", "network-online.target"]))
    }

    @Test("without systemd or the unit file, the unit is not installed")
    func isNotInstalled() throws {
        #expect(!AgentUnit(runningMark: "/nowhere", folders: [folder], program: "/bin/true").isInstalled)
        #expect(!AgentUnit(runningMark: folder, folders: [folder], program: "/bin/true").isInstalled)
    }
}
