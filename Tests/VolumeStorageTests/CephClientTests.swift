import AgentPorts
import Foundation
import Glibc
import PoolModel
import SystemBasics
import Testing

@testable import VolumeStorage

@Suite("The client processes of Ceph", .serialized)
struct CephClientTests {
    private func client(_ fixture: CephFixture, program: String = CephFixture.program, idleSeconds: Int = 600) throws -> CephClient {
        var settings = VolumeStorageSettings()
        settings.cephClient = program
        settings.cephIdleSeconds = idleSeconds
        return CephClient(try CephLogin(fixture.source), settings)
    }

    private func processes(of program: String) -> [Int32] {
        (read("\(program).processes") ?? "").split(separator: "\n").compactMap { Int32($0) }
    }

    /// Gives up after a minute.
    private static func comesTrue(_ condition: () -> Bool) -> Bool {
        let deadline = WorkWatch.now() + Duration.seconds(60)
        while WorkWatch.now() < deadline {
            if condition() { return true }
            usleep(5_000)
        }
        return false
    }

    @Test("a client has no rights of root, and no key in the list of processes")
    func runsWithoutRoot() async throws {
        let fixture = try await CephFixture()
        let program = fixture.countedClient()
        let client = try self.client(fixture, program: program)
        defer { withExtendedLifetime((fixture, client)) {} }

        _ = try client.images.names()

        let process = try #require(processes(of: program).first)
        func text(_ name: String) throws -> String {
            let file = OpenFile(descriptor: open("/proc/\(process)/\(name)", O_RDONLY | O_CLOEXEC), path: name)
            return String(decoding: try file.read(limit: 16_384), as: UTF8.self)
        }
        let status = try text("status").split(separator: "\n").map { $0.split(whereSeparator: \.isWhitespace).joined(separator: " ") }
        let expected = ["Uid: 65533 65533 65533 65533", "Gid: 65533 65533 65533 65533", "Groups:", "NoNewPrivs: 1"]
        let missing = (expected + ["CapPrm: 0000000000000000"]).filter { !status.contains($0) }
        let words = try text("cmdline")
        #expect(missing.isEmpty)
        #expect(words == "\(CephFixture.program)\0ceph-client\0")
    }

    @Test("a process that serves another call first fetches the map with the blocklist")
    func fetchesMap() async throws {
        let fixture = try await CephFixture()
        defer { withExtendedLifetime(fixture) {} }
        let program = fixture.client(answering: "forward()")
        let client = try self.client(fixture, program: program)

        for _ in 1...3 { _ = try client.images.names() }

        // A busy computer can make the agent prefer a new process, which has the newest map too.
        let requests = try #require(read("\(program).requests"))
        #expect(requests.replacing("fetchMap logIn", with: "fetchMap") == "logIn names fetchMap names fetchMap names ")
    }

    @Test("a crash fails only its own call, and the death of an unused process fails none")
    func survivesCrash() async throws {
        let fixture = try await CephFixture()
        defer { withExtendedLifetime(fixture) {} }
        let dying = try client(fixture, program: fixture.client(dyingAt: "rows"))
        let program = fixture.countedClient()
        let counted = try client(fixture, program: program)
        _ = try counted.images.names()
        kill(try #require(processes(of: program).first), SIGKILL)

        let crash = dying.ask(.rows)
        let codes = [dying.ask(.names).code, counted.ask(.names).code]

        #expect(crash.code == EIO && crash.reason.hasSuffix("the signal 9"))
        #expect(codes == [0, 0])
    }

    @Test("a process that hangs is dead when the agent gives up, and other calls go on meanwhile")
    func killsAtHang() async throws {
        let fixture = try await CephFixture()
        defer { withExtendedLifetime(fixture) {} }
        let program = fixture.client(answering: "mark() or signal.pause() if b'rows' in request else forward()")
        let client = try self.client(fixture, program: program)
        let stop = StopSign()
        let isStarted = SystemThread.start(name: "test") {
            _ = Self.comesTrue { read("\(program).marked")?.isEmpty == false }
            if client.ask(.names).code == 0 { stop.set() }
        }

        let answer = client.ask(.rows, stop: stop)

        let process = try #require(read("\(program).marked"))
        #expect(isStarted && stop.isSet(within: .zero) && answer.code == ETIMEDOUT)
        #expect(!exists("/proc/\(process)"))
        #expect(client.ask(.rows, within: .milliseconds(50)).code == ETIMEDOUT)
    }

    @Test("an unused process ends")
    func endsUnused() async throws {
        let fixture = try await CephFixture()
        let program = fixture.countedClient()
        let client = try self.client(fixture, program: program, idleSeconds: 0)
        defer { withExtendedLifetime((fixture, client)) {} }

        _ = try client.images.names()

        let process = try #require(processes(of: program).first)
        let isGone = Self.comesTrue { !exists("/proc/\(process)") }
        #expect(isGone)
    }

    @Test("a process ends with its agent, also in the middle of a call")
    func endsWithAgent() throws {
        var ends: [Int32] = [-1, -1]
        let made = socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends)
        try #require(made == 0)
        let streams = ProgramStart.Streams.descriptors(input: ends[1], output: 2, errors: 2)
        let process = try ProgramStart(path: CephFixture.program, arguments: [CephProgram.name], streams: streams).start().get()
        close(ends[1])
        let key = "AQAAAAAAAAAAABAAAAAAAAAAAAAAAAAAAAAAAA=="
        let source = StorageSource(kind: .ceph, hosts: ["127.0.0.1:1"], path: "vms", user: "ovm", secret: key)
        var options = try CephLogin(source).options
        options["client_mount_timeout"] = "3600"
        let request = try SmallDocument.encode(CephRequest.logIn(user: "ovm", pool: "vms", options: options))
        let isSent = CephChannel(socket: ends[0], deadline: nil, stop: StopSign()).send(CephChannel.Message(code: 0, bytes: request))
        // The library has started its threads.
        let isCalling = Self.comesTrue { ((try? FileManager.default.contentsOfDirectory(atPath: "/proc/\(process)/task"))?.count ?? 0) > 4 }

        close(ends[0])

        var status: Int32 = -1
        let hasEnded = Self.comesTrue { waitpid(process, &status, WNOHANG) == process }
        if !hasEnded { kill(process, SIGKILL) }
        #expect(isSent && isCalling && status == 0)
    }

    @Test("an object keeps a long content and a long table, with any bytes")
    func keepsObjects() async throws {
        let fixture = try await CephFixture()
        defer { withExtendedLifetime(fixture) {} }
        let object = try client(fixture).object("test")
        let content = [UInt8](repeating: 7, count: 4 << 20) + [0, 1]
        var table: [String: [UInt8]] = ["k": [], "ü x": [0, 255, 10]]
        for number in 0..<1_030 { table["k\(number)"] = [1] }
        let before = try object.table()

        try object.replace(with: content)
        for (key, value) in table { try object.set(key, to: value) }

        let isSame = try object.content() == content && object.table() == table
        let values = try ["k", "k1", "j"].map { try object.value(of: $0) }
        #expect(before.isEmpty && isSame)
        #expect(values == [[], [1], nil])
    }

    @Test("a clone counts its deleted ancestors until it is flattened, and a refusal names its cause")
    func keepsImages() async throws {
        let fixture = try await CephFixture()
        defer { withExtendedLifetime(fixture) {} }
        let images = try client(fixture).images
        try images.create("a", bytes: 1 << 20)
        for (original, clone) in [("a", "b"), ("b", "c")] {
            try images.takeSnapshot("\(original)@s")
            try images.clone("\(original)@s", as: clone)
        }
        try images.removeSnapshot("b@s")
        let rows = try images.rows().map { "\($0.image)@\($0.snapshot ?? "")" }
        let isRemoved = try images.remove("a")
        let before = try images.ancestors(of: images.require("c"))

        for _ in 1...2 { try images.flatten("c", within: CephClient.usualTime) }

        let after = try images.ancestors(of: images.require("c"))
        let advice = "Check the cluster with `ceph status`, then try again."
        let refusal = StorageStop.other("Ceph did not rename \(images.path("b")) to c (that image exists). \(advice)")
        #expect(rows == ["a@", "a@s", "b@", "c@"])
        #expect(isRemoved && before == 2 && after == 0)
        #expect(throws: refusal) { try images.rename("b", to: "c") }
    }

    @Test("a writer stays on the blocklist for ten years")
    func barsForYears() async throws {
        struct Map: Decodable { let blocklist: [String: String] }
        let fixture = try await CephFixture()
        defer { withExtendedLifetime(fixture) {} }
        let client = try self.client(fixture)

        try CephWriters(of: "none", client).bar(["127.0.0.1:0/7"])

        let map = try #require(SmallDocument.decode(Map.self, client.map(of: "osd").json))
        let end = try #require(map.blocklist["127.0.0.1:0/7"])
        let year = try #require(Int(end.prefix(4)))
        #expect(year >= Calendar(identifier: .gregorian).component(.year, from: Date()) + 9)
    }
}
