import APIClient
import APIDocuments
import Foundation
import NIOPosix
import Testing

@Suite("The tour in the manual")
struct TourTests {
    /// The commands of the section "A tour", as a reader copies them.
    private static func commands() throws -> [String] {
        let lines = try String(contentsOfFile: "\(LayoutRoot.path)/docs/first-steps/demo.md", encoding: .utf8).components(separatedBy: "\n")
        let start = try #require(lines.firstIndex(of: "## A tour"))
        return lines[(start + 1)...].prefix { !$0.hasPrefix("## ") }.filter { $0.hasPrefix("    ") }.map { String($0.dropFirst(4)) }
    }

    private func expectLife(in folder: String) async throws {
        let file = try APIJSON.decode(PoolFile.self, from: Data(contentsOf: URL(filePath: "\(folder)/pool.json")))
        let client = try PoolClient(file: file, eventLoopGroup: MultiThreadedEventLoopGroup.singleton)
        let machines = try await client.machines().elements
        let room = try await client.call(CapacityAPI.showFailoverCapacity)
        let template = try await client.template("linux")
        let day = try await client.call(API.showUsage).processors.compactMap(\.self)
        await client.shutdown()

        #expect(machines.count == 30)
        #expect(machines.count { $0.status == "Running" && $0.protection?.status == "protected" } == 28)
        #expect(room.mayFail)
        #expect(template.approved)
        #expect(day.count > 280 && Set(day).count > 100)
    }

    @Test("the full demonstration has a pool in use, in which each command works, in the order of the tour")
    func works() async throws {
        let scene = try ProgramScene()
        let commands = try Self.commands()
        #expect(commands.count { $0.hasPrefix("ovm ") } > 15)
        // The reader's home, and the folder of the repository with the program that `make demo` has built.
        let demonstration = "\(scene.folder)/.cache/ovm-demo"
        let build = "\(scene.folder)/.build/debug"
        try FileManager.default.createDirectory(atPath: "\(scene.folder)/.cache", withIntermediateDirectories: false)
        try FileManager.default.createDirectory(atPath: build, withIntermediateDirectories: true)
        try FileManager.default.createSymbolicLink(atPath: "\(build)/ovm", withDestinationPath: try ProgramScene.executable)
        let started = try scene.run("pool", "demo", "--dir", demonstration, "--detach", "--without-backups")
        try #require(started.status == 0, "\(started.errors)")
        await #expect(throws: Never.self) { try await expectLife(in: demonstration) }

        let shell = Process()
        shell.executableURL = URL(filePath: "/bin/bash")
        shell.arguments = ["-c", "set -ex\n" + commands.joined(separator: "\n")]
        shell.currentDirectoryURL = URL(filePath: scene.folder)
        shell.environment = ["HOME": scene.folder, "PATH": "/usr/bin:/bin"]
        let output = "\(scene.folder)/tour"
        _ = FileManager.default.createFile(atPath: output, contents: nil)
        let file = try FileHandle(forWritingTo: URL(filePath: output))
        shell.standardOutput = file
        shell.standardError = file
        shell.standardInput = FileHandle.nullDevice
        try shell.run()
        shell.waitUntilExit()
        let stopped = try scene.run("pool", "demo", "--dir", demonstration, "--stop")

        let text = try String(contentsOfFile: output, encoding: .utf8)
        #expect(shell.terminationStatus == 0, "\(text)")
        #expect(stopped.status == 0, "\(stopped.errors)")
    }
}
