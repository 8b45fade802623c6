import AgentPorts
import APIDocuments
import Foundation
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

/// A pool with two groups. The group of fiona-cfo has secrets. The user mallory is in the other group, and has the virtual machine `mine`.
struct TwoGroups {
    /// Each secret object has one of these words in its name or text, and nothing else has them.
    static let secrets = [
        "payroll", "salary", "grade7", "ledger", "bonus", "quarterly", "fiona", "finance", "vault", "5e:c7:e7", "jewels", "treasure",
        "hideout",
        "5ec7e75e-0000-4000-8000-000000000001",
    ]

    let scene: Scene

    init(consoles: (any ConsoleGateway)? = nil) async throws {
        let volumes = FakeVolumes()
        scene = try await Scene(consoles: consoles, volumes: volumes)
        for (name, group) in [("fiona-cfo", "finance"), ("mallory", "others")] {
            let group = try #require(GroupName(group))
            await scene.gateway.apply(.createGroup(GroupDefinition(name: group)), Scene.admin)
            let account = AccountDefinition(name: name, role: .user, token: Scene.digest("\(name)-secret"), groups: [.named(group)])
            await scene.gateway.apply(.createAccount(account), Scene.admin)
        }
        try await add("mine", to: "mallory", of: "others")
        try await add("payroll-db", to: "fiona-cfo", of: "finance", disk: "ledger", with: ",mac=00:16:3e:5e:c7:e7")
        try await add("payroll-web", to: "fiona-cfo", of: "finance")
        try await keepSecrets()
        try await keepSecretVolumes(volumes)
        try await keepSecretNetworks()
    }

    /// Adds three networks of fiona-cfo. The servers report one as ready and one as failed, and still have one that is deleted.
    private func keepSecretNetworks() async throws {
        for name in ["hideout", "hideout-failed"] {
            let body = #"{"name": "\#(name)", "kind": "private", "settings": {"addGroups": ["finance"]}}"#
            let made = try await scene.send("POST", "/v1/networks", body)
            try #require(made.status == 201, "\(made.text)")
        }
        let fault = NetworkFault(network: try #require(NetworkName("hideout-failed")), cause: "The hideout has no route.")
        for server in await scene.gateway.state.activeServers {
            guard let facts = server.facts else { continue }
            let bridges = ["hideout", "hideout-gone"].map { NetworkBridge(name: $0, cards: facts.cards.map(\.name), isNetwork: true) }
            let reported = facts.offering(facts.bridges + bridges, except: [fault])
            await scene.gateway.apply(.serverFacts(server: server.id, session: server.session, reported), .server(server.id))
        }
    }

    /// Adds a disk, a template and an unfinished upload of fiona-cfo, and a disk of mallory.
    private func keepSecretVolumes(_ volumes: FakeVolumes) async throws {
        let storage = try await StorageScene(scene)
        try await storage.make(#"{"name": "crown-jewels", "sizeMiB": 5, "repository": "main"}"#, as: "fiona-cfo")
        try await storage.make(#"{"name": "my-disk", "sizeMiB": 5, "repository": "main"}"#, as: "mallory")
        volumes.add("disks/crown-jewels.img", bytes: 5)
        let machine = #"{"name": "payroll-app", "memoryMiB": 64, "disks": [{"volume": "crown-jewels"}]}"#
        _ = try await storage.createMachine(machine, as: "fiona-cfo")
        let template = #"{"name": "treasure-base", "fromMachine": "payroll-app"}"#
        let made = try await scene.send("POST", "/v1/templates", template, as: "fiona-cfo")
        try #require(made.status == 201, "\(made.text)")
        let file = #"{"name": "jewels-scan", "kind": "iso", "upload": {"bytes": 9}}"#
        let begun = try await scene.send("POST", "/v1/volumes", file, as: "fiona-cfo").document(VolumeDocument.self)
        volumes.expect(TaskID(try #require(begun.task)))
    }

    private func add(_ name: String, to account: String, of group: String, disk: String? = nil, with address: String = "") async throws {
        let uuid = name == "payroll-db" ? "uuid = \"5ec7e75e-0000-4000-8000-000000000001\"\n" : ""
        let configuration = """
            name = "\(name)"
            memory = 512
            \(uuid)vif = ['bridge=xenbr0\(address)']
            disk = ['file:/OVS/\(disk ?? name).img,xvda,w']

            """
        let request = CreateMachineRequest(configuration: configuration, preferredServers: [], name: name)
        let made = try await scene.send("POST", "/v1/vms", bytes: Array(try APIJSON.encode(request)))
        try #require(made.status == 201, "\(made.text)")
        let machine = try #require(VirtualMachineName(name))
        let assignment = MachineRequest.assign(owner: .named(account), group: .named(try #require(GroupName(group))))
        await scene.gateway.apply(.machine(.named(machine), assignment), Scene.admin)
    }

    /// Adds tags, rules, tasks, events and an unmanaged domain.
    private func keepSecrets() async throws {
        let reason = ["ovm-reason": "quarterly close"]
        let requests: [(method: String, path: String, body: String, account: String)] = [
            ("PUT", "/v1/vms/payroll-db/tags/salary", "\"grade7\"", "fiona-cfo"),
            (
                "POST", "/v1/rules", #"{"name": "bonus-apart", "kind": "anti-affinity", "machines": ["payroll-db", "payroll-web"]}"#,
                "fiona-cfo"
            ),
            ("POST", "/v1/rules", #"{"name": "bonus-tagged", "kind": "affinity", "strength": "soft", "tags": ["salary"]}"#, "admin"),
            ("POST", "/v1/vms/payroll-db/start", "", "fiona-cfo"), ("POST", "/v1/vms/payroll-web/start", "", "fiona-cfo"),
            ("PUT", "/v1/servers/alpha/maintenance", "", "admin"), ("DELETE", "/v1/servers/alpha/maintenance", "", "admin"),
        ]
        for request in requests {
            let answer = try await scene.send(request.method, request.path, request.body, as: request.account, headers: reason)
            try #require((200...202).contains(answer.status), "\(request.method) \(request.path): \(answer.text)")
        }
        let machine = try await machine("payroll-db")
        let (task, server) = (try #require(machine.task), try #require(machine.placement?.server))
        await scene.gateway.apply(
            .observed(
                machine.id, server: server, session: SessionNumber(1), epoch: machine.epoch,
                .waiting(task, cause: .foreign("The vault is shut."))),
            .server(server))
        let unmanagedDomain = UnmanagedDomain(machine: try await self.machine("payroll-web").id, domain: 77, epoch: nil)
        await scene.gateway.apply(
            .unmanagedDomains(server: ServerID(2), session: SessionNumber(1), [unmanagedDomain]), .server(ServerID(2)))
    }

    func machine(_ name: String) async throws -> VirtualMachine {
        let name = try #require(VirtualMachineName(name))
        return try #require(await scene.gateway.state.machine(named: name))
    }

    // MARK: Requests

    /// A request of an operation in the OpenAPI document.
    struct Sample {
        let method: String
        let target: String
        let body: [UInt8]
        let headers: [String: String]
    }

    /// The requests of an operation: for existing objects of mallory's, and for names that are almost those of secret ones.
    func samples(of operation: APIOperation, named wanted: [String]? = nil) async throws -> [Sample] {
        let tasks = await scene.gateway.state.tasks.keys.map { "\($0)" }
        let names =
            switch operation.path.split(separator: "/").dropFirst().first {
            case "vms": ["mine", "payrol-db"]
            case "servers": ["alpha", "beta"]
            case "rules": ["bonu-apart"]
            case "accounts": ["mallory", "fion-cfo"]
            case "groups": ["others", "financ"]
            case "repositories": ["main"]
            case "volumes": ["my-disk", "crown-jewel"]
            case "templates": ["treasur-base"]
            default: ["x"]
            }
        let paths = (wanted ?? names).flatMap { name in
            (operation.path.contains("{id}") ? tasks : ["1"]).map { id in
                operation.path.replacing("{name}", with: name).replacing("{id}", with: id).replacing("{key}", with: "salar")
                    .replacing("{device}", with: "xvda").replacing("{interface}", with: "0").replacing("{number}", with: "1")
            }
        }
        let index = await scene.gateway.state.appliedIndex
        let queries = operation.query.flatMap { parameter -> [String] in
            switch parameter.name {
            case "consistency": ["?consistency=stale"]
            case "at": ["?at=\(index.previous)"]
            case "from" where operation.identifier == "showPoolDiff": ["?from=1"]
            case "dryRun" where operation.hasDryRun: ["?dryRun=true"]
            case "last": ["?last=1000"]
            case "object": ["?object=vm/"]
            case "server": ["?server=alpha", "?server=beta"]
            case "without": ["?without=alpha"]
            default: []
            }
        }
        let body = try operation.bodySchema.map { try APIJSON.bytes(of: OpenAPIExample.value(of: $0, called: "")) } ?? []
        let isUpload = operation.request == FileBytes.self
        let headers = operation.status == 101 ? ConsoleRouteTests.upgrade : isUpload ? ["upload-offset": "0"] : [:]
        return paths.flatMap { path in
            ([""] + queries).map { Sample(method: operation.method, target: path + $0, body: body, headers: headers) }
        }
    }

    /// Sends a request, and returns the status, the header fields and the body as one text.
    func text(of sample: Sample, as account: String) async throws -> String {
        let reply = try await scene.reply(sample.method, sample.target, bytes: sample.body, as: account, headers: sample.headers)
        let head = ([String(reply.status)] + reply.headers.map { "\($0.name): \($0.value)" }).joined(separator: "\n")
        guard case .bytes(let body) = reply.content else { return head }
        return head + "\n" + String(decoding: body, as: UTF8.self)
    }
}
