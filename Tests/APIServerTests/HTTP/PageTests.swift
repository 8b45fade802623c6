import APIDocuments
import PoolModel
import Testing

@testable import APIServer

@Suite("Lists in pages")
struct PageTests {
    private let names = ["app1", "app10", "app2", "db", "web01"]

    private func sceneWithMachines() async throws -> Scene {
        let scene = try await Scene()
        for name in names.reversed() { #expect(try await scene.createMachine(name).status == 201) }
        return scene
    }

    @Test("following `next` shows the whole list once, in the order of names", arguments: 1...6)
    func follows(limit: Int) async throws {
        let scene = try await sceneWithMachines()
        var found: [String] = []
        var after = ""
        var pages = 0

        while true {
            let list: Page<MachineDocument> = try await scene.send("GET", "/v1/vms?limit=\(limit)\(after)").document()
            found += list.elements.map(\.name)
            pages += 1
            guard let next = list.next else { break }
            #expect(list.elements.count == limit && next == list.elements.last?.name)
            after = "&after=\(next)"
        }

        #expect(found == names)
        #expect(pages == (names.count + limit - 1) / limit)
    }

    @Test("a page continues after an element that has been deleted")
    func survivesDeletion() async throws {
        let scene = try await sceneWithMachines()
        let first: Page<MachineDocument> = try await scene.send("GET", "/v1/vms?limit=2").document()

        _ = try await scene.send("DELETE", "/v1/vms/app10")
        let second: Page<MachineDocument> = try await scene.send("GET", "/v1/vms?limit=2&after=\(first.next ?? "")").document()

        #expect(first.elements.map(\.name) == ["app1", "app10"])
        #expect(second.elements.map(\.name) == ["app2", "db"])
    }

    @Test("tags with a prefix are paged by key")
    func pagesOfTags() async throws {
        let scene = try await sceneWithMachines()
        for key in ["b/2", "a", "b/1", "b/10", "c"] { _ = try await scene.send("PUT", "/v1/vms/db/tags/\(key)", "\"v\"") }

        let first: TagListDocument = try await scene.send("GET", "/v1/vms/db/tags?prefix=b/&limit=2").document()
        let second: TagListDocument = try await scene.send("GET", "/v1/vms/db/tags?prefix=b/&limit=2&after=b%2F10").document()

        #expect(first.tags.map(\.key) == ["b/1", "b/10"] && first.next == "b/10")
        #expect(second.tags.map(\.key) == ["b/2"] && second.next == nil)
    }

    @Test("servers, tokens and tasks are paged by name or number")
    func otherLists() async throws {
        let scene = try await sceneWithMachines()
        _ = try await scene.send("POST", "/v1/tokens")
        for name in ["db", "web01"] { _ = try await scene.send("POST", "/v1/vms/\(name)/start") }

        let servers: Page<ServerDocument> = try await scene.send("GET", "/v1/servers?limit=1").document()
        let tokens: Page<TokenDocument> = try await scene.send("GET", "/v1/tokens?limit=1").document()
        let tasks: Page<TaskDocument> = try await scene.send("GET", "/v1/tasks?limit=1").document()
        let rest: Page<TaskDocument> = try await scene.send("GET", "/v1/tasks?after=\(tasks.next ?? "")").document()

        #expect(servers.elements.map(\.name) == ["alpha"] && servers.next == "alpha")
        #expect(tokens.elements.count == 1 && tokens.next == tokens.elements.first.map { String($0.id) })
        #expect(tasks.elements.map(\.target) == ["db"] && rest.elements.map(\.target) == ["web01"] && rest.next == nil)
    }

    @Test(
        "invalid values of limit and after are refused",
        arguments: ["limit=0", "limit=1001", "limit=-1", "limit=", "limit=two", "after=", "after=.x", "after=a%20b", "limit=1&limit=2"])
    func refuses(query: String) async throws {
        let scene = try await Scene()

        #expect(try await scene.send("GET", "/v1/vms?\(query)").status == 400)
    }
}
