import AgentCore
import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer
@testable import PoolRequests

/// Collects the output of a stream. A test can wait for a text.
actor Heard {
    private(set) var text = ""
    func add(_ more: String) { text += more }

    /// Waits for a text. Returns false after ten seconds.
    func hears(_ words: String) async -> Bool {
        let deadline = ContinuousClock.now + .seconds(10)
        while !text.contains(words) {
            guard ContinuousClock.now < deadline else { return false }
            await Task.yield()
        }
        return true
    }
}

struct HeardSink: TextSink {
    let heard: Heard
    mutating func write(_ text: String) async throws { await heard.add(text) }
}

@Suite("Events")
struct EventTests {
    @Test("principals have names, also servers, for which the log has only a number")
    func namesServers() async throws {
        let scene = try await Scene()

        let list = try await scene.send("GET", "/v1/events").document(EventListDocument.self)
        let diff = try await scene.send("GET", "/v1/pool/diff?from=4").document(PoolDiffDocument.self)

        #expect(list.events.filter { $0.kind == "session-opened" }.map(\.principal) == ["server alpha", "server beta"])
        #expect(list.events.first { $0.kind == "token-created" }?.principal == "operator admin")
        #expect(diff.objects.flatMap(\.entries).map(\.principal).contains("server beta"))
    }

    @Test("a list continues after an index, and has the index for the next request")
    func lists() async throws {
        let scene = try await Scene()
        let index = await scene.gateway.state.appliedIndex.number
        _ = try await scene.send("PUT", "/v1/servers/beta/maintenance", headers: ["ovm-reason": "new fan"])

        let all = try await scene.send("GET", "/v1/events").document(EventListDocument.self)
        let new = try await scene.send("GET", "/v1/events?since=\(index)").document(EventListDocument.self)
        let none = try await scene.send("GET", "/v1/events?since=\(new.through)").document(EventListDocument.self)

        #expect(all.events.count > new.events.count)
        #expect(new.events.map(\.kind) == ["maintenance-on"])
        #expect(new.events.first?.target == "server beta")
        #expect(new.events.first?.principal == "operator admin")
        #expect(new.events.first?.reason == "new fan")
        #expect(new.through == index + 1)
        #expect(none.events.isEmpty)
        #expect(try await scene.send("GET", "/v1/events?since=-1").status == 400)
        #expect(try await scene.send("GET", "/v1/events", as: nil).status == 401)
    }

    @Test("a list supports `last` and `limit`, but a stream does not")
    func newest() async throws {
        let scene = try await Scene()
        for number in 0..<4 { _ = try await scene.createMachine("web0\(number)") }
        func events(_ query: String) async throws -> EventListDocument {
            try await scene.send("GET", "/v1/events?\(query)").document()
        }
        let all = try await events("since=0")

        let newest = try await events("last=2")
        let filtered = try await events("last=1&object=vm/web01")
        let first = try await events("limit=3")
        let next = try await events("limit=3&since=\(first.through)")

        #expect(newest.events == Array(all.events.suffix(2)) && newest.through == all.through)
        #expect(filtered.events.map(\.target) == ["vm web01"])
        let joined = first.events + next.events
        #expect(joined == Array(all.events.prefix(joined.count)))
        #expect(!next.events.isEmpty && first.events.count == 3, "each of these indexes has one event")
        for bad in ["last=0", "last=1001", "limit=x"] { #expect(try await scene.send("GET", "/v1/events?\(bad)").status == 400, "\(bad)") }
        #expect(try await scene.send("GET", "/v1/events?last=1", headers: Self.stream).status == 400)
    }

    @Test("a request for deleted events gets 410 with the first available index")
    func gone() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        let machine = VirtualMachineID(1)
        for number in 0..<10_100 {
            await scene.gateway.apply(.changeMachine(machine, MachineChange(virtualCPUs: 1 + number % 2)), Scene.admin)
        }

        let answer = try await scene.send("GET", "/v1/events?since=1")
        let stream = try await scene.send("GET", "/v1/events?since=1", headers: ["accept": "text/event-stream"])
        let first = try #require(answer.problem?.firstIndex)

        #expect(answer.status == 410)
        #expect(answer.problem?.kind == .gone)
        #expect(stream.status == 410)
        #expect(try await scene.send("GET", "/v1/events?since=\(first - 1)").status == 200)
        #expect(try await scene.send("GET", "/v1/events?since=\(first - 2)").status == 410)
    }

    @Test("a long list has each event once, in several answers")
    func pieces() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        for number in 0..<2_500 {
            await scene.gateway.apply(.changeMachine(VirtualMachineID(1), MachineChange(virtualCPUs: 1 + number % 2)), Scene.admin)
        }

        var seen: [UInt64] = []
        var since: UInt64 = 0
        while true {
            let list = try await scene.send("GET", "/v1/events?since=\(since)").document(EventListDocument.self)
            if list.events.isEmpty { break }
            seen += list.events.map(\.index)
            since = list.through
        }

        #expect(seen.count == (await scene.gateway.state.events.events.count))
        #expect(seen == seen.sorted())
    }

    @Test("a stream continues after Last-Event-ID, and then sends new events", .timeLimit(.minutes(1)))
    func streams() async throws {
        let scene = try await Scene()
        let index = await scene.gateway.state.appliedIndex.number
        _ = try await scene.send("PUT", "/v1/servers/beta/maintenance")
        let reply = try await scene.reply(
            "GET", "/v1/events?since=0", headers: ["accept": "text/event-stream", "last-event-id": "\(index)"])
        guard case .stream(let write) = reply.content else {
            Issue.record("not a stream")
            return
        }
        let heard = Heard()

        let stream = Task {
            var sink: any TextSink = HeardSink(heard: heard)
            try await write(&sink)
        }
        #expect(await heard.hears("id: \(index + 1)\nevent: maintenance-on\n"))
        _ = try await scene.send("DELETE", "/v1/servers/beta/maintenance")
        #expect(await heard.hears("id: \(index + 2)\nevent: maintenance-off\n"))
        stream.cancel()
        _ = await stream.result

        #expect(reply.headers.contains(APIReply.Header("Content-Type", "text/event-stream")))
        #expect(!(await heard.text.contains("event: server-joined")))
        #expect(await heard.text.split(separator: "event: maintenance-on\n").count == 2)
    }

    @Test("without a master, a stream that accepts an older state begins, and has its age", .timeLimit(.minutes(1)))
    func masterlessWatcher() async throws {
        let scene = try await Scene()
        await scene.gateway.refuseLinearizableReads("nobody leads")
        await scene.gateway.setStaleAge(.seconds(42))

        let strict = try await scene.reply("GET", "/v1/events", headers: Self.stream)
        let reply = try await scene.reply("GET", "/v1/events?consistency=stale", headers: Self.stream)

        #expect(strict.status == 503 && reply.status == 200)
        #expect(reply.headers.contains(APIReply.Header("Ovm-Age", "42000")))
    }

    @Test("a stream ends when its client's account is revoked", .timeLimit(.minutes(1)))
    func revokedWatcher() async throws {
        let scene = try await Scene()
        let vera = try #require(await scene.gateway.state.accounts.values.first { $0.name == "vera" }).id
        let reply = try await scene.reply("GET", "/v1/events", as: "vera", headers: ["accept": "text/event-stream"])
        guard case .stream(let write) = reply.content else {
            Issue.record("not a stream")
            return
        }
        let heard = Heard()

        let stream = Task {
            var sink: any TextSink = HeardSink(heard: heard)
            try await write(&sink)
        }
        #expect(await heard.hears("retry: 1000"))
        await scene.gateway.apply(.revokeAccount(vera), Scene.admin)
        try await stream.value

        #expect(!(await heard.text.contains("account-revoked")))
    }

    @Test("a stream ends when its client's account expires, also in a quiet pool", .timeLimit(.minutes(1)))
    func expiredWatcher() async throws {
        let scene = try await Scene()
        let definition = AccountDefinition(
            name: "temp", role: .viewer, token: Scene.digest("temp-secret"), lifetimeMilliseconds: 60_000)
        await scene.gateway.apply(.createAccount(definition), Scene.admin)
        scene.gateway.clock.advance(by: 59_999)
        let reply = try await scene.reply("GET", "/v1/events", as: "temp", headers: Self.stream)
        guard case .stream(let write) = reply.content else {
            Issue.record("not a stream")
            return
        }
        let heard = Heard()

        let stream = Task {
            var sink: any TextSink = HeardSink(heard: heard)
            try await write(&sink)
        }
        #expect(await heard.hears("retry: 1000"))
        scene.gateway.clock.advance(by: 1)

        try await stream.value
    }

    private static let stream = ["accept": "text/event-stream"]

    @Test("the number of streams is limited in total and for each principal; a refusal has Retry-After")
    func permits() async throws {
        let scene = try await Scene()
        for _ in 0..<APILimits.eventStreamsOfPrincipal {
            #expect(try await scene.reply("GET", "/v1/events", headers: Self.stream).status == 200)
        }

        let mine = try await scene.send("GET", "/v1/events", headers: Self.stream)
        let other = try await scene.reply("GET", "/v1/events", as: "vera", headers: Self.stream)
        for server in 1...UInt64(APILimits.eventStreams) {
            _ = await scene.service.streams.keep(for: .server(ServerID(server)), at: FakeClock.now)
        }
        let full = try await scene.send("GET", "/v1/events", as: "ulla", headers: Self.stream)

        #expect(mine.status == 429 && mine.headers["Retry-After"] == "30")
        #expect(mine.headers["Content-Type"] == "application/problem+json")
        #expect(mine.problem?.detail.contains("your limit of 32 open event streams") == true)
        #expect(other.status == 200)
        #expect(full.status == 429 && full.problem?.detail.contains("This server has") == true)
    }

    @Test("the reserved seat of a stream that never starts becomes free after a time")
    func lapses() async throws {
        let permits = ConcurrencyLimit(most: 1, mostOfPrincipal: 1)
        let (one, two) = (Caller.Payer.server(ServerID(1)), Caller.Payer.server(ServerID(2)))

        let first = await permits.keep(for: one, at: .zero)
        let early = await permits.keep(for: two, at: .zero + .seconds(9))
        let late = await permits.keep(for: two, at: .zero + .seconds(10))
        guard case .kept(let lapsed) = first, case .kept(let ticket) = late else { return #expect(Bool(false), "there were no seats") }
        let tooLate = await permits.take(lapsed)
        let taken = await permits.take(ticket)
        let whileTaken = await permits.keep(for: one, at: .zero + .seconds(1_000))
        await permits.leave(ticket)
        let after = await permits.keep(for: one, at: .zero + .seconds(1_000))

        #expect(early == .full && !tooLate && taken && whileTaken == .full)
        guard case .kept = after else { return #expect(Bool(false), "the seat was not released") }
    }

    @Test("a HEAD request for a stream needs no seat, and gets the head of the list")
    func headOfStream() async throws {
        let scene = try await Scene()

        for _ in 0...APILimits.eventStreamsOfPrincipal {
            let answer = try await scene.send("HEAD", "/v1/events", headers: Self.stream)
            #expect(answer.status == 200 && answer.headers["Content-Type"] == "application/json")
        }
    }
}
