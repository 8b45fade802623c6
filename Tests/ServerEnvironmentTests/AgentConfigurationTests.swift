import Foundation
import Testing

@testable import ServerEnvironment

@Suite("agent.json")
struct AgentConfigurationTests {
    private static let usual = AgentConfiguration(
        pool: "00000000-0000-4000-8000-000000000001", poolName: "pool", server: 1, name: "a", peerAddress: "127.0.0.1:8899",
        apiAddress: "127.0.0.1:4443", roles: ["vm", "utility"], hypervisor: .simulated, storage: "00000000-0000-4000-8000-000000000002",
        initialPeers: [.init(server: 2, name: "b", address: "[::1]:8899", key: String(repeating: "0a", count: 32))],
        timing: .init(heartbeatMilliseconds: 50, electionMilliseconds: 250), storageRoots: ["/OVS", "/srv/xen"],
        requestsPerSecond: 5_000)

    private func written(_ change: (inout [String: Any]) -> Void) throws -> String? {
        try withDirectory { (directory) throws in
            try Self.usual.write(to: directory)
            let object = try JSONSerialization.jsonObject(with: Data(directory.read(directory.configurationFile, limit: 10_000)))
            guard var keys = object as? [String: Any] else { throw Missing() }
            change(&keys)
            try directory.write(Array(try JSONSerialization.data(withJSONObject: keys)), to: directory.configurationFile)
            return refusal { () throws(EnvironmentError) in _ = try AgentConfiguration(directory) }?
                .message.replacingOccurrences(of: directory.configurationFile, with: "agent.json")
        }
    }

    @Test("a mark, UTF-16, CRLF and spaces change nothing", arguments: [String.Encoding.utf8, .utf16LittleEndian, .utf16BigEndian])
    func readsSavedForms(encoding: String.Encoding) throws {
        try withDirectory { (directory) throws in
            try Self.usual.write(to: directory)
            let text = "\u{FEFF}" + (try String(contentsOfFile: directory.configurationFile, encoding: .utf8))
            let saved = try #require(text.replacing("\n", with: " \r\n").data(using: encoding))
            try directory.write(Array(saved), to: directory.configurationFile)

            #expect(try AgentConfiguration(directory) == Self.usual)
        }
    }

    @Test("the written configuration is read back, and only the owner can access the file")
    func roundTrips() throws {
        try withDirectory { (directory) throws in
            try Self.usual.write(to: directory)

            #expect(try AgentConfiguration(directory) == Self.usual)
            #expect(mode(of: directory.configurationFile) == 0o600)
            #expect(directory.isFounded)
        }
    }

    @Test("an unknown key is ignored, and timing may be absent")
    func toleratesUnknown() throws {
        let error = try written { keys in
            keys["colour"] = "red"
            keys["timing"] = nil
        }

        #expect(error == nil)
    }

    @Test("a directory without the file belongs to no pool")
    func refusesAbsent() throws {
        try withDirectory { (directory) throws in
            let error = refusal { () throws(EnvironmentError) in _ = try AgentConfiguration(directory) }

            #expect(
                error?.message
                    == "The data directory \(directory.path) does not belong to a pool. Run `ovm pool bootstrap` or `ovm pool join` first.")
        }
    }

    @Test("each invalid value is refused with its key")
    func refusesValues() throws {
        let peer: [String: Any] = ["server": 2, "name": "b", "address": "b:1", "key": String(repeating: "0", count: 64)]
        let cases: [(key: String, value: Any?, reason: String)] = [
            ("pool", "pool", "`pool` must be a UUID"),
            ("storage", "", "`storage` must be a UUID"),
            ("server", 0, "the field `server` must be a number above 0"),
            ("server", -1, "it has a syntax error or a number out of range"),
            ("server", "one", "`server` has the wrong type"),
            ("name", "a b", "`name` must have 1 to 63 letters, digits, dots, hyphens or underscores"),
            ("poolName", "", "`poolName` must be 1 to 256 bytes long"),
            ("peerAddress", "localhost", "`peerAddress` must have the form HOST:PORT"),
            ("apiAddress", String(repeating: ":", count: 261), "`apiAddress` must have the form HOST:PORT"),
            ("apiAddress", "127.0.0.1:8899", "`peerAddress` and `apiAddress` are the same"),
            ("roles", ["master"], "`roles` may only contain `vm` and `utility`"),
            ("hypervisor", "kvm", "`hypervisor` has an unknown value"),
            ("initialPeers", [peer, peer], "`initialPeers` contains a server twice"),
            ("initialPeers", [peer.merging(["server": 0]) { $1 }], "`initialPeers` has an entry whose `server` is not a number above 0"),
            ("initialPeers", [peer.merging(["name": ""]) { $1 }], "`initialPeers` has a server with an invalid name"),
            ("initialPeers", [peer.merging(["address": "b"]) { $1 }], "each `address` in `initialPeers` must have the form HOST:PORT"),
            ("initialPeers", [peer.merging(["key": "b"]) { $1 }], "each `key` in `initialPeers` must be 64 hexadecimal digits"),
            ("timing", ["heartbeatMilliseconds": 4, "electionMilliseconds": 250], "`timing.heartbeatMilliseconds` must be 5 to 10000"),
            (
                "timing", ["heartbeatMilliseconds": 50, "electionMilliseconds": 99],
                "`timing.electionMilliseconds` must be between 100 (two heartbeats) and 60000"
            ),
            ("requestsPerSecond", 0, "`requestsPerSecond` must be 1 to 1000000"),
            ("storageRoots", ["/OVS", "/OVS"], "`storageRoots` contains a folder twice"),
            ("storageRoots", ["OVS"], "`storageRoots` has an invalid path (example of a valid path: /OVS)"),
            ("storageRoots", ["/OVS/"], "`storageRoots` has an invalid path (example of a valid path: /OVS)"),
            ("storageRoots", ["/OVS/../etc"], "`storageRoots` has an invalid path (example of a valid path: /OVS)"),
            ("storageRoots", (0...256).map { "/\($0)" }, "`storageRoots` has more than 256 folders"),
            ("name", nil, "the key `name` is missing"),
        ]

        for (key, value, reason) in cases {
            let error = try written { $0[key] = value }

            #expect(
                error == "agent.json cannot be used, because \(reason). Correct the file, or restore this one file from a backup.",
                "\(key)")
        }
    }

    @Test("an invalid configuration is not written")
    func refusesToWrite() throws {
        try withDirectory { (directory) throws in
            var bad = Self.usual
            bad.server = 0

            let error = refusal { () throws(EnvironmentError) in try bad.write(to: directory) }

            #expect(error == .badConfiguration(path: directory.configurationFile, reason: "the field `server` must be a number above 0"))
            #expect(!directory.isFounded)
        }
    }

    @Test("a file that is not JSON or too long is refused")
    func refusesBytes() throws {
        try withDirectory { (directory) throws in
            try directory.write(Array("{".utf8), to: directory.configurationFile)
            let broken = refusal { () throws(EnvironmentError) in _ = try AgentConfiguration(directory) }
            try directory.write(Array(repeating: 32, count: AgentConfiguration.longestFile + 1), to: directory.configurationFile)
            let long = refusal { () throws(EnvironmentError) in _ = try AgentConfiguration(directory) }

            #expect(
                broken == .badConfiguration(path: directory.configurationFile, reason: "it has a syntax error or a number out of range"))
            #expect(
                long == .refused(operation: "read", path: directory.configurationFile, reason: "the file is larger than 1048576 bytes"))
        }
    }
}
