import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("The stream of changed documents")
struct WatchTests {
    @Test("a page that follows it has the same as the lists after every change", .timeLimit(.minutes(1)), arguments: ["admin", "mallory"])
    func followsLists(account: String) async throws {
        let pool = try await TwoGroups()
        let scene = pool.scene
        var page = try await LivePage(scene, as: account)
        #expect(try await page.becomesEqual(to: scene, as: account))
        let changes = [
            ("PUT", "/v1/vms/mine/tags/a", "\"b\""), ("POST", "/v1/vms/mine/start", ""),
            ("PATCH", "/v1/vms/payroll-app", #"{"name": "wages-app"}"#), ("PATCH", "/v1/groups/others", #"{"name": "rest"}"#),
            ("PATCH", "/v1/repositories/main", #"{"name": "first"}"#), ("DELETE", "/v1/rules/bonus-apart", ""),
            ("PUT", "/v1/servers/beta/maintenance", ""), ("DELETE", "/v1/vms/wages-app", ""),
            ("DELETE", "/v1/volumes/my-disk", ""), ("DELETE", "/v1/accounts/fiona-cfo", ""),
        ]

        for (method, path, body) in changes {
            let answer = try await scene.send(method, path, body)
            #expect([200, 201, 202].contains(answer.status), "\(method) \(path): \(answer.text)")
            #expect(try await page.becomesEqual(to: scene, as: account), "\(method) \(path)")
        }

        page.stream.cancel()
        _ = await page.stream.result
        #expect(await scene.service.mirrors.count == 0)
        if account == "mallory" { #expect(TwoGroups.secrets.filter { page.text.contains($0) } == []) }
    }

    @Test("a message has the changed documents only, with the index and the master", .timeLimit(.minutes(1)))
    func sendsChanges() async throws {
        let scene = try await Scene()
        for name in ["web01", "web02"] { _ = try await scene.createMachine(name) }
        let index = await scene.gateway.state.appliedIndex.number
        var page = try await LivePage(scene, since: index)

        let first = try #require(try await page.next())
        _ = try await scene.send("PUT", "/v1/vms/web02/tags/a", "\"b\"")
        var second = try #require(try await page.next())
        while second["machines"] == nil { second = try #require(try await page.next()) }

        #expect(first["machines"] == nil && first["index"] == .integer(Int64(index)) && first["master"] == .text("alpha"))
        #expect(page.documents["machines"]?.keys.sorted() == [2])
        #expect(second["index"] == .integer(Int64(index) + 1) && second["servers"] == nil && second["gone"] == nil)
        #expect(page.text.contains("id: \(index + 1)\ndata: "))
    }

    @Test("a renamed group reaches the documents of its machines with the same index, and not only with the next review")
    func renamesAtOnce() async throws {
        let scene = try await TwoGroups().scene
        var documents = LiveDocuments()
        documents.update(to: PoolView(await scene.gateway.state, seenBy: .everything), master: nil, voters: [], isReview: false)

        _ = try await scene.send("PATCH", "/v1/groups/others", #"{"name": "rest"}"#)
        documents.update(to: PoolView(await scene.gateway.state, seenBy: .everything), master: nil, voters: [], isReview: false)

        #expect(documents.machines.documents(after: .zero).contains { $0.group == "rest" })
    }

    @Test("the first message names the objects that were deleted after the client read the lists", .timeLimit(.minutes(1)))
    func namesDeleted() async throws {
        let scene = try await Scene()
        for name in ["web01", "web02"] { _ = try await scene.createMachine(name) }
        let index = await scene.gateway.state.appliedIndex.number
        _ = try await scene.send("DELETE", "/v1/vms/web01")

        var page = try await LivePage(scene, since: index)
        let first = try #require(try await page.next())

        #expect(first["gone"] == .object(["machines": .list([.integer(1)])]))
    }

    @Test("it ends when the rights change, and the client must then read the lists again", .timeLimit(.minutes(1)))
    func endsWithRights() async throws {
        let pool = try await TwoGroups()
        let index = await pool.scene.gateway.state.appliedIndex.number
        var page = try await LivePage(pool.scene, as: "mallory")
        #expect(try await page.next() != nil)

        let group = #"{"removeGroups": ["others"]}"#
        #expect(try await pool.scene.send("PATCH", "/v1/accounts/mallory", group).status == 200)
        while try await page.next() != nil {}

        let again = try await pool.scene.send("GET", "/v1/watch", as: "mallory", headers: ["last-event-id": "\(index)"])
        #expect(again.status == 410 && again.problem?.remedy?.whole.contains("Read the current state again") == true)
        #expect(try await pool.scene.send("GET", "/v1/watch?since=99999").status == 404)
        #expect(try await pool.scene.send("GET", "/v1/watch", as: nil).status == 401)
    }

    @Test("it goes on without a master, and a quiet pool has a pulse", .timeLimit(.minutes(1)))
    func outlivesMaster() async throws {
        let scene = try await Scene()
        await scene.gateway.refuseLinearizableReads("nobody leads")
        await scene.gateway.setStaleAge(.seconds(42))
        var page = try await LivePage(scene)
        #expect(try await page.next()?["master"] == .text("alpha"))

        await scene.gateway.loseMaster()
        var message = try #require(try await page.next())
        while message["master"] != .null { message = try #require(try await page.next()) }
        let firstPulse = try await page.next()
        let secondPulse = try await page.next()

        #expect(message["age"] == .integer(42_000))
        #expect(firstPulse != nil && secondPulse != nil)
        #expect(APILimits.watchPulse + APILimits.watchBeat < .seconds(2))
    }
}
