import APIDocuments
import PoolModel
import PoolStateMachine
import PoolViews
import Testing

@testable import APIServer

@Suite("The kept JSON of listed machines") struct MachineRowTests {
    private let scene: Scene
    private let rows = MachineRows()
    private let id = VirtualMachineID(1)

    init() async throws {
        scene = try await Scene()
        try await scene.shareMachines()
        _ = try await scene.createMachine(preferred: ["alpha"])
    }

    /// Returns the machine's row, and expects that a new document has the same bytes.
    private func row(in state: PoolState, seenBy visibility: Visibility = .everything, of other: VirtualMachineID? = nil) throws -> [UInt8]
    {
        let view = PoolView(state, seenBy: visibility)
        let stored = try #require(view.storedMachine(other ?? id))
        let json = try rows.json(of: stored, view)
        let fresh = try APIJSON.bytes(of: MachineDocument(stored.machine, view, isComplete: false))
        #expect(json == fresh)
        return json
    }

    @Test("a row follows the machine, the names of other objects, and the view without a master")
    func follows() async throws {
        let key = try #require(TagKey("role"))
        let name = try #require(ServerName("gamma"))
        let commands: [PoolCommand] = [
            .machine(.numbered(id), .putTag(key, "web")), .server(.numbered(ServerID(1)), .rename(name)), .machine(.numbered(id), .start),
        ]
        var seen: Set<[UInt8]> = [try row(in: await scene.gateway.state)]

        for command in commands {
            await scene.gateway.apply(command, Scene.admin)
            seen.insert(try row(in: await scene.gateway.state))
        }
        seen.insert(try row(in: await scene.gateway.state.withoutMaster(silent: [ServerID(1)])))

        #expect(seen.count == 5)
    }

    private func createWaiting() async throws {
        let body = #"{"configuration": "name = 'late'\nmemory = 64\n", "start": true}"#
        #expect(try await scene.send("POST", "/v1/vms", body).status == 201)
    }

    @Test("the row of a waiting machine follows its obstacle, although the machine stays the same")
    func followsObstacle() async throws {
        try await createWaiting()
        let late = VirtualMachineID(2)
        let servers = [ServerID(1), ServerID(2)]

        let ready = try row(in: await scene.gateway.state, of: late)
        let withoutMaster = try row(in: await scene.gateway.state.withoutMaster(silent: servers), of: late)
        let again = try row(in: await scene.gateway.state, of: late)
        await scene.gateway.apply(.server(.numbered(servers[0]), .maintenance(isOn: true)), Scene.admin)
        let withOneServer = try row(in: await scene.gateway.state, of: late)
        await scene.gateway.apply(.server(.numbered(servers[1]), .maintenance(isOn: true)), Scene.admin)
        let blocked = try row(in: await scene.gateway.state, of: late)

        #expect(ready == again && ready == withOneServer)
        #expect(Set([ready, withoutMaster, blocked]).count == 3)
    }

    @Test("the pool counts the machines that need attention, and only those that its reader sees")
    func countsAttention() async throws {
        func counted(_ state: PoolState, seenBy visibility: Visibility = .everything) throws -> Int? {
            let view = PoolView(state, seenBy: visibility)
            return PoolDocument(present: view, try #require(view.pool)).machines.needingAttention
        }

        await scene.gateway.apply(.machine(.numbered(id), .start), Scene.admin)
        let quiet = try counted(await scene.gateway.state)
        try await createWaiting()
        let state = await scene.gateway.state

        #expect(quiet == nil)
        #expect(try counted(state) == 1)
        #expect(try counted(state.withoutMaster(silent: [ServerID(1)])) == 2)
        #expect(try counted(state, seenBy: .some(account: AccountID(3), groups: [])) == nil)
    }

    @Test("a reader outside the machine's group does not get the group from the row of another reader")
    func hidesGroup() async throws {
        let state = await scene.gateway.state

        let whole = try row(in: state)
        let limited = try row(in: state, seenBy: .some(account: AccountID(1), groups: []))

        #expect(whole != limited)
    }

    @Test("a page of rows has the bytes of a page of documents", arguments: 0...2)
    func splices(count: Int) async throws {
        let view = PoolView(await scene.gateway.state, seenBy: .everything)
        let machine = try #require(view.machine(id))
        let documents = Array(repeating: MachineDocument(machine, view, isComplete: false), count: count)
        let elements = try documents.map { try APIJSON.bytes(of: $0) }

        let spliced = try APIJSON.bytes(of: SplicedDocument(Page<MachineDocument>([], next: "a"), key: "machines", elements: elements))

        let whole = try APIJSON.bytes(of: Page(documents, next: "a"))
        #expect(spliced == whole)
    }
}
