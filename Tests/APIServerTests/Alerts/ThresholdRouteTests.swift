import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@Suite("Thresholds in the API")
struct ThresholdRouteTests {
    private static let path = "/v1/alert-thresholds"

    @Test("a threshold is set, replaced, listed and deleted, and a user neither sees nor sets one")
    func manages() async throws {
        let scene = try await StorageScene(format: 2).scene
        for name in ["web01", "web02"] { _ = try await scene.createMachine(name) }
        let whole = #"{"figure": "snapshot-days", "above": 7, "all": true}"#

        let first: ThresholdDocument = try await scene.send("PUT", "\(Self.path)/busy", whole).document()
        let body = #"{"figure": "cpu-percent", "above": 90, "machines": ["web01"], "tags": ["env=prod"]}"#
        let second: ThresholdDocument = try await scene.send("PUT", "\(Self.path)/busy", body).document()
        let list: Page<ThresholdDocument> = try await scene.send("GET", Self.path, as: "vera").document()
        let hidden: Page<ThresholdDocument> = try await scene.send("GET", Self.path, as: "ulla").document()

        #expect(first.all && first.minutes == nil && first.machineCount == 2)
        #expect(second.minutes == 10 && second.machines == ["web01"] && second.tags == ["env=prod"] && second.machineCount == 1)
        #expect(list.elements == [second] && hidden.elements.isEmpty)
        #expect(try await scene.send("PUT", "\(Self.path)/mine", whole, as: "ulla").status == 403)
        #expect(try await scene.send("DELETE", "\(Self.path)/busy").status == 200)
        #expect(try await scene.send("DELETE", "\(Self.path)/busy").status == 404)
    }

    @Test("wrong values are refused, and store nothing")
    func refuses() async throws {
        let scene = try await StorageScene(format: 2).scene
        let cases: [(String, Int)] = [
            (#""figure": "cpu", "above": 9, "all": true"#, 400), (#""figure": "cpu-percent", "above": 100, "all": true"#, 400),
            (#""figure": "cpu-percent", "above": 9"#, 400), (#""figure": "cpu-percent", "above": 9, "all": true, "tags": ["a"]"#, 400),
            (#""figure": "snapshot-days", "above": 9, "all": true, "minutes": 5"#, 400),
            (#""figure": "cpu-percent", "above": 9, "machines": ["web09"]"#, 404),
            (#""figure": "cpu-percent", "above": 9, "groups": ["shpo"]"#, 404),
        ]

        for (members, status) in cases {
            let answer = try await scene.send("PUT", "\(Self.path)/busy", "{\(members)}")
            #expect(answer.status == status, "\(members): \(answer.text)")
        }
        #expect(await scene.gateway.state.alerts.thresholds.entries.isEmpty)
    }

    @Test("a user learns of slow storage and of a threshold, but neither that a repository is lost nor a foreign name")
    func showsOwnPart() async throws {
        let scene = try await StorageScene(format: 2).scene
        for name in ["web01", "secret01"] { _ = try await scene.createMachine(name) }
        _ = try await scene.send("POST", "/v1/vms/web01/assign", #"{"owner": "ulla"}"#)
        let machines = await scene.gateway.state.machines.stored.map(\.machine.id)
        let causes = [
            AlertCause(
                "load/storage/4", .warning, .alertStorageSlow(repository: "main", vm: "secret01"), object: AlertObject(.repository, "main"),
                machines: machines),
            AlertCause("threshold/9", .warning, .alertThresholdExceeded(threshold: "secret"), machines: machines),
        ]
        await scene.gateway.apply(.alerts(.report(present: causes, gone: [])), .server(ServerID(1)))

        let answer = try await scene.send("GET", "/v1/alerts", as: "ulla")

        let titles = try answer.document(AlertListDocument.self).alerts.map(\.title)
        #expect(titles == ["Trouble for web01. The storage is slow", "Trouble for web01. A threshold that a manager has set is exceeded"])
        #expect(!answer.text.contains("secret"))
    }
}
