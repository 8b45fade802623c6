import Foundation
import Testing

/// Rules about the text of the sources, which the build cannot check.
@Suite("The house keeps its rules")
struct LayeringTests {
    static let root = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()

    /// The Swift files below a folder of the repository, generated ones left out.
    static func sources(_ folder: String) throws -> [(path: String, lines: [String])] {
        let base = root.appending(path: folder)
        let found = FileManager.default.enumerator(atPath: base.path)?.allObjects.compactMap { $0 as? String } ?? []
        try #require(found.contains { $0.hasSuffix(".swift") }, "\(folder) has no Swift files")
        return try found.filter { $0.hasSuffix(".swift") && !$0.hasSuffix(".pb.swift") }.sorted().map { name in
            let text = try String(contentsOf: base.appending(path: name), encoding: .utf8)
            return ("\(folder)/\(name)", text.components(separatedBy: "\n"))
        }
    }

    @Test("Core imports no Foundation, clock, random source, logger or network")
    func keepsCorePure() throws {
        let allowed: Set<String> = [
            "PoolModel", "RaftCore", "Placement", "MachineLifecycle", "PoolStateMachine", "VMConfigFile", "AgentCore", "DequeModule",
            "Leases",
        ]
        let sources = try Self.sources("Sources/Core")
        #expect(sources.count > 40)

        for source in sources {
            for line in source.lines where line.contains("import ") && !line.hasPrefix(" ") && !line.hasPrefix("/") {
                let module = line.split(separator: " ").last.map(String.init) ?? ""
                #expect(allowed.contains(module), "\(source.path): \(line)")
            }
        }
    }

    @Test("no source imports the whole Foundation: it would add 40 MB of ICU to the program")
    func linksNoICU() throws {
        let forbidden = #/^[\w@ ]*\bimport (\w+ )?(Foundation(Internationalization|Networking|XML)?|NIOFoundationCompat)(\.\w+)?$/#

        for source in try Self.sources("Sources") {
            for line in source.lines where line.contains("import ") { #expect(!line.contains(forbidden), "\(source.path): \(line)") }
        }
    }

    @Test("the commands of a client speak with the pool through its query port alone: they know neither its disks nor its other networks")
    func speaksThroughTheQueryPort() throws {
        let allowed: Set<String> = [
            "ArgumentParser", "VMConfigFile", "FoundationEssentials", "NIOCore", "NIOFoundationEssentialsCompat", "NIOHTTP1", "NIOPosix",
            "NIOTLS", "SystemBasics",
            "OpenSSLTransport", "APIClient", "APIDocuments", "PoolModel", "PoolMessages", "UnixSignals", "Glibc", "Dispatch",
            // A console is a stream here and there alike; of the agent's ports a client knows that one alone.
            "ConsoleStreams", "AgentPorts",
            // A client finds the disks beside a descriptor with the same readers as a server.
            "DiskImages",
        ]
        let others = [
            "LogStore", "PeerPort", "HypervisorPort", "PoolGateway", "PoolArchive", "ConsolePort", "ConsoleGateway", "ClockPort",
        ]
        let sources = try Self.sources("Sources/Executables/ovm/Client") + Self.sources("Sources/Services/APIClient")
        #expect(sources.count > 40)

        for source in sources {
            for line in source.lines where line.contains("import ") && !line.hasPrefix(" ") && !line.hasPrefix("/") {
                let module = line.split(separator: " ").last.map(String.init) ?? ""
                #expect(allowed.contains(module), "\(source.path): \(line)")
            }
            for line in source.lines { #expect(!others.contains { line.contains($0) }, "\(source.path): \(line)") }
        }
    }

    @Test("only PoolAccess keeps the gateway and the archive of the query port: all other code gets a view for the reader's rights")
    func readsThroughViews() throws {
        let modules = ["APIServer", "PoolRequests", "PoolViews", "MachineDrafts", "Restores", "Adoption", "Imports", "Balancing"]
        let sources = try modules.flatMap { try Self.sources("Sources/Services/\($0)") }
        let keepers = sources.filter { source in
            source.lines.contains { line in
                line.contains(#/\b(let|var) \w+: .*(PoolGateway|PoolArchive|PoolSpan)/#)
            }
        }

        #expect(sources.count > 50)
        #expect(keepers.map(\.path) == ["Sources/Services/PoolRequests/PoolAccess.swift"])
    }

    @Test("Core reads no clock, draws no random number, and waits for nothing")
    func keepsCoreDeterministic() throws {
        let forbidden = [
            "ContinuousClock", "SuspendingClock", " Date(", "Date.now", ".random(", "SystemRandomNumberGenerator", ".shuffled(",
            ".randomElement(", " async ", "await ", "print(", "hashValue", "Hasher(", "Double(", ": Double", ": Float", "= Task {",
            "(Task {",
        ]

        for source in try Self.sources("Sources/Core") {
            for (number, line) in source.lines.enumerated() where !line.trimmingCharacters(in: .whitespaces).hasPrefix("//") {
                for word in forbidden where line.contains(word) {
                    Issue.record("\(source.path):\(number + 1) has \(word)")
                }
            }
        }
    }

    @Test("no source forces, traps without a reason, or leaves work for later")
    func keepsPromises() throws {
        let forbidden = [" try!", " try?", "(try?", " as! ", "fatalError(", "TODO", "FIXME", "Task.detached", " assert("]

        for source in try Self.sources("Sources") {
            for (number, line) in source.lines.enumerated() where !line.trimmingCharacters(in: .whitespaces).hasPrefix("//") {
                for word in forbidden where line.contains(word) {
                    Issue.record("\(source.path):\(number + 1) has \(word)")
                }
            }
        }
    }

    @Test("one type starts programs")
    func startsProgramsOneWay() throws {
        let starters = try Self.sources("Sources").filter { $0.lines.contains { $0.contains("posix_spawn(&") } }

        #expect(starters.map(\.path) == ["Sources/Adapters/SystemBasics/ProgramStart.swift"])
    }

    @Test("nothing is public: this is a program, not a library")
    func keepsNothingPublic() throws {
        for source in try Self.sources("Sources") {
            for (number, line) in source.lines.enumerated() where line.hasPrefix("public ") || line.hasPrefix("    public ") {
                Issue.record("\(source.path):\(number + 1) is public")
            }
        }
    }

    @Test("each module has its DESIGN.md")
    func keepsDesigns() throws {
        for layer in ["Core", "Ports", "Adapters", "Services"] {
            let folder = Self.root.appending(path: "Sources/\(layer)")
            for module in try FileManager.default.contentsOfDirectory(atPath: folder.path) where !module.hasPrefix(".") {
                let design = folder.appending(path: "\(module)/DESIGN.md").path
                #expect(FileManager.default.fileExists(atPath: design), "\(layer)/\(module)")
            }
        }
    }
}
