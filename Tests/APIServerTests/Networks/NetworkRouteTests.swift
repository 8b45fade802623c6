import APIDocuments
import PoolMessages
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer
@testable import MachineDrafts

@Suite("Networks and cloud-init in the API") struct NetworkRouteTests {
    private let storage: StorageScene
    private var scene: Scene { storage.scene }
    static let key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA ulla"

    /// ulla and admin are in the group `staff`, which has the network `shop`. The template `base` has an interface on `xenbr0`.
    init() async throws {
        storage = try await StorageScene(format: 2)
        try await scene.shareMachines()
        let settings = #"{"ranges": ["10.0.20.50-250/24"], "gateways": ["10.0.20.1"], "addGroups": ["staff"]}"#
        let made = try await scene.send("POST", "/v1/networks", #"{"name": "shop", "kind": "vlan", "vlan": 20, "settings": \#(settings)}"#)
        try #require(made.status == 201, "\(made.text)")
        let golden = try await storage.createMachine(
            #"{"name": "golden", "memoryMiB": 64, "disks": [{"sizeMiB": 9}], "networks": ["xenbr0"]}"#)
        try await storage.end(golden.task)
        let template = try await scene.send("POST", "/v1/templates", #"{"name": "base", "fromMachine": "golden"}"#)
        try await storage.end(template.document(TemplateDocument.self).task)
    }

    private func machine(_ name: String) async throws -> VirtualMachine {
        try #require(await VirtualMachineName(name).flatMap(scene.gateway.state.machine))
    }

    @Test("a line of known_hosts is no new SSH key")
    func refusesKnownHost() async throws {
        let keys = #"["nas \#(Self.key)"]"#
        let requests = [
            ("PATCH", "/v1/accounts/ulla/ssh-keys", #"{"add": \#(keys)}"#),
            ("POST", "/v1/vms", #"{"name": "web", "template": "base", "cloudInit": {"keys": \#(keys)}}"#),
        ]

        for (method, path, body) in requests {
            let answer = try await scene.send(method, path, body)
            #expect(answer.status == 400 && answer.text.contains("known_hosts"), "\(answer.text)")
        }
    }

    @Test("a machine from a template gets its group's network, an address and the keys of its account, and no seed volume")
    func fromTemplate() async throws {
        _ = try await scene.send("PATCH", "/v1/accounts/ulla/ssh-keys", #"{"add": ["\#(Self.key)"]}"#, as: "ulla")

        let made = try await storage.createMachine(#"{"name": "web.1", "template": "base"}"#, as: "ulla")
        let found = try await scene.send("GET", "/v1/vms?address=10.0.20.50", as: "ulla").document(Page<MachineDocument>.self)
        let byMAC = try await scene.send("GET", "/v1/vms?address=\(made.machine.interfaces?.first?.mac ?? "")").document(
            Page<MachineDocument>.self)

        #expect(
            made.machine.interfaces?.map { [$0.bridge] + ($0.addresses ?? []) + ($0.gateways ?? []) } == [
                ["shop", "10.0.20.50/24", "10.0.20.1"]
            ])
        #expect(made.machine.cloudInit?.keys == [Self.key] && made.machine.cloudInit?.hostName == "web-1" && made.machine.sshUser == "ovm")
        #expect(made.notes?.count == 1 && made.machine.notes == nil && made.machine.requirements.diskPaths.count == 1)
        #expect(found.elements.map(\.name) == ["web.1"] && byMAC.elements == found.elements)
    }

    @Test("the warning about a bridge for users has a code")
    func warnsOfOpenBridge() async throws {
        let changed = try await scene.send("PATCH", "/v1/networks/xenbr0", #"{"everyone": true}"#)

        let warnings = try changed.document(NetworkDocument.self).warnings ?? []
        #expect(warnings.map(\.code) == [Message.guestsReachServers.code, Message.interfacesChooseAddresses.code])
    }

    @Test("a deleted network is no bridge, although the servers still report it")
    func deletedNetwork() async throws {
        for server in await scene.gateway.state.activeServers {
            let facts = try #require(server.facts)
            let ready = facts.offering(facts.bridges + [NetworkBridge(name: "shop", cards: [], isNetwork: true)], except: [])
            await scene.gateway.apply(.serverFacts(server: server.id, session: server.session, ready), .server(server.id))
        }
        try #require(try await scene.send("DELETE", "/v1/networks/shop").status == 200)

        _ = try await storage.createMachine(#"{"name": "a", "memoryMiB": 64, "disks": [{"sizeMiB": 9}]}"#)
        let shown = try await scene.send("GET", "/v1/networks/shop")
        _ = try await scene.send("POST", "/v1/networks", #"{"name": "shop", "kind": "vlan", "vlan": 30}"#)

        let uplink = try #require(NetworkName("xenbr0"))
        let kind = await scene.gateway.state.networks["shop"]?.kind
        #expect(shown.status == 404 && kind == .vlan(30, uplink: uplink))
        #expect(try await machine("a").requirements.interfaces.map(\.bridge) == ["xenbr0"])
    }

    @Test("a cloud image without a key gets a warning")
    func warnsWithoutKey() async throws {
        #expect(try await storage.createMachine(#"{"name": "a", "template": "base"}"#).machine.notes?.count == 1)
        #expect(try await storage.createMachine(#"{"name": "b", "template": "base", "noCloudInit": true}"#).machine.cloudInit == nil)
    }

    @Test(
        "a wrong value is refused before anything is made",
        arguments: [
            #""interfaces": [{"addresses": ["10.0.0.300/24"]}]"#, #""interfaces": [{"addresses": ["10.0.20.255/24"]}]"#,
            #""interfaces": [{"gateways": ["10.0.0.1"]}]"#, #""interfaces": [{}, {}]"#, #""firewall": ["tcp:70000"]"#,
            #""cloudInit": {"keys": ["-----BEGIN"]}"#, #""cloudInit": {"user": "a b"}"#, #""cloudInit": {"user": "operator"}"#,
            #""cloudInit": {"keys": ["\#(key.prefix(60))"]}"#, #""cloudInit": {"keys": ["ssh-rsa\#(key.dropFirst(11))"]}"#,
            #""networks": ["shop"], "interfaces": [{"addresses": ["10.0.2.60/24"]}]"#,
            #""networks": ["shop"], "interfaces": [{"addresses": ["10.0.20.60/2"]}]"#, #""cloudInit": {"userData": "packages: []"}"#,
            #""cloudInit": {"nameServers": ["dns"]}"#, #""cloudInit": {}, "noCloudInit": true"#, #""networks": ["shop,script=x"]"#,
            #""cloudInit": {"searchDomains": ["a b"]}"#, #""cloudInit": {"networkConfig": "ethernets: {}"}"#,
        ])
    func refusesEarly(values: String) async throws {
        let before = await scene.gateway.state

        let answer = try await scene.send("POST", "/v1/vms", #"{"name": "a", "template": "base", \#(values)}"#)

        #expect(answer.status == 400, "\(answer.text)")
        #expect(await scene.gateway.state.machines.count == before.machines.count)
    }

    @Test("a clone gets its own address and host name, and copies of the other settings")
    func clones() async throws {
        let settings =
            ##""cloudInit": {"user": "anna", "userData": "#!/bin/sh"}, "firewall": ["tcp:22"], "interfaces": [{"trusted": true}]"##
        try await storage.end(
            try await storage.createMachine(#"{"name": "a", "template": "base", "networks": ["shop"], \#(settings)}"#).task)

        let clone = try await scene.send("POST", "/v1/vms/a/clone", #"{"name": "b"}"#, as: "ulla").document(MachineCreatedDocument.self)

        #expect(clone.machine.addresses == ["10.0.20.51"] && clone.machine.firewall == ["tcp:22"])
        #expect(clone.machine.interfaces?.first?.filter == "protected" && clone.notes?.count == 1)
        #expect(clone.machine.cloudInit == CloudInitDocument(hostName: "b", user: "anna", keys: [], nameServers: [], userDataBytes: 9))
    }

    @Test("an edit and another device keep the addresses, and `vlan=` selects its network")
    func keepsAddresses() async throws {
        _ = try await storage.createMachine(#"{"configuration": "name = 'a'\nmemory = 64\nvif = ['vlan=20']"}"#, as: "ulla")

        _ = try await scene.send("POST", "/v1/vms/a/interfaces", #"{"interface": "bridge=shop"}"#, as: "ulla")
        _ = try await scene.send("PATCH", "/v1/vms/a", #"{"description": "x"}"#, as: "ulla")
        #expect(try await machine("a").requirements.heldAddresses.map(\.address.description) == ["10.0.20.50", "10.0.20.51"])
        let left = try await scene.send("DELETE", "/v1/vms/a/interfaces/0", as: "ulla").document(MachineDocument.self)

        #expect(left.addresses == ["10.0.20.51"] && left.notes == nil)
    }

    @Test("a clone and a backup keep the own address, the cable and the VLANs")
    func copiesCables() async throws {
        let settings = #""interfaces": [{"ownAddress": true, "unplugged": true, "vlans": ["shop"]}]"#
        try await storage.end(try await storage.createMachine(#"{"name": "a", "template": "base", \#(settings)}"#).task)

        _ = try await scene.send("POST", "/v1/vms/a/clone", #"{"name": "b"}"#)

        let clone = try await machine("b")
        let kept = clone.requirements.interfaces[0].settings
        let saved = try #require(SavedGuest(clone)?.interfaces.first)
        #expect(kept.setsOwnAddress && kept.isUnplugged && kept.vlans == ["shop"])
        #expect(try NetworkValues.settings(saved) == kept)
    }

    @Test("a user's clone in a network of several groups gets no own address, and needs a lease also after a restore")
    func tiesClone() async throws {
        try await scene.offerBridge()
        let body = #"{"name": "a", "template": "base", "networks": ["xenbr0"], "interfaces": [{"ownAddress": true}], "group": "staff"}"#
        let refused = try await scene.send("POST", "/v1/vms", body, as: "ulla")
        try await storage.end(try await storage.createMachine(body).task)

        let cloned = try await scene.send("POST", "/v1/vms/a/clone", #"{"name": "b"}"#, as: "ulla")

        #expect(refused.status == 403 && refused.problem?.code == Message.ownAddressNeedsManager.code)
        let made = try cloned.document(MachineCreatedDocument.self)
        #expect(made.machine.interfaces?.map { [$0.needsLease, $0.ownAddress] } == [[true, nil]])
        #expect(cloned.text.contains(Message.interfaceLostOwnAddress(position: "0").words))
        let clone = try await machine("b")
        let view = PoolView(await scene.gateway.state, seenBy: .everything)
        var restored = clone.requirements
        restored.interfaces[0].settings = InterfaceSettings()
        try NewGuest(SavedGuest(clone), for: clone.name, isCopy: false, view).complete(&restored)
        #expect(restored.interfaces[0].settings.needsLease)
    }

    @Test("a machine with its own network-config is told that it needs a lease")
    func warnsOfLease() async throws {
        try await scene.offerBridge()
        let settings = #""template": "base", "networks": ["xenbr0"]"#
        let own = #"{"name": "a", \#(settings), "cloudInit": {"networkConfig": "version: 2"}}"#

        let warned = try await scene.send("POST", "/v1/vms", own, as: "ulla").warningCodes()
        let plain = try await scene.send("POST", "/v1/vms", #"{"name": "b", \#(settings)}"#, as: "ulla").warningCodes()

        #expect(warned.contains(Message.interfaceNeedsLease.code))
        #expect(!plain.contains(Message.interfaceNeedsLease.code))
    }

    @Test("a user's import keeps its own address only in the network of one group")
    func tiesImport() async throws {
        try await scene.offerBridge()
        let state = await scene.gateway.state
        let account = try #require(state.accounts.values.first { $0.name == "ulla" })
        let user = Principal.operator(name: "ulla", account: account.id, token: nil)
        let interfaces = ["shop", "xenbr0"].map { InterfaceRequirement(bridge: $0, rate: .zero) }

        let addresses = GuestAddresses(of: "a", in: interfaces.map(\.bridge), by: user, PoolView(state, seenBy: state.visibility(of: user)))

        let kept = addresses.kept(in: MachineRequirements(domainType: .pv, memory: Mebibytes(1), virtualCPUs: 1, interfaces: interfaces))
        #expect(kept.interfaces.map(\.settings.setsOwnAddress) == [true, false])
        #expect(addresses.advice.last?.command == "ovm vm nic set a 1 --own-address")
    }

    @Test("the network and the machine tell who can take any address, and who is cut off")
    func warnsOfInterfaces() async throws {
        func codes(after change: String) async throws -> [String] {
            let changed = try await scene.send("PATCH", "/v1/networks/xenbr0", change)
            return (try changed.document(NetworkDocument.self).warnings ?? []).map(\.code)
        }
        _ = try await codes(after: #"{"addGroups": ["staff"]}"#)
        _ = try await storage.createMachine(#"{"name": "a", "template": "base", "networks": ["xenbr0"]}"#, as: "ulla")

        #expect(try await codes(after: #"{"everyone": true}"#).contains(Message.interfacesChooseAddresses.code))
        #expect(try await codes(after: #"{"everyone": false, "removeGroups": ["staff"]}"#).contains(Message.interfaceLostNetwork.code))

        let shown = try await scene.send("GET", "/v1/vms/a", as: "ulla")
        #expect(try shown.document(MachineDocument.self).interfaces?.map(\.unplugged) == [true])
        #expect(shown.text.contains("vm nic set a 0 --no-unplugged"))
    }

    @Test("a template gets no unknown network", arguments: ["admin", "ulla"])
    func refusesTemplateNetwork(account: String) async throws {
        #expect(try await scene.send("PATCH", "/v1/templates/base", #"{"networks": ["shopp"]}"#, as: account).status == 404)
    }

    @Test("user data is in no answer, no event and no history")
    func keepsUserDataSecret() async throws {
        let first = await scene.gateway.state.appliedIndex
        let made = try await scene.send(
            "POST", "/v1/vms", ##"{"name": "a", "template": "base", "cloudInit": {"userData": "#!x hunter2"}}"##)
        let changed = try await scene.send(
            "PATCH", "/v1/vms/a/cloud-init", ##"{"userData": "#!x hunter23", "networkConfig": "version: 2 # hunter2"}"##)
        var answers = [made, changed]

        for path in ["/v1/vms/a", "/v1/vms", "/v1/events", "/v1/pool/state", "/v1/pool/diff?from=\(first)"] {
            answers.append(try await scene.send("GET", path))
        }

        #expect(try await machine("a").cloudInit?.userData == Array("#!x hunter23".utf8))
        #expect(try await machine("a").cloudInit?.networkConfig == Array("version: 2 # hunter2".utf8))
        for answer in answers { #expect(answer.status < 300 && !answer.text.contains("hunter2"), "\(answer.text)") }
    }

    @Test("a user sees neither the servers' bridges nor the networks of other groups, and cannot check or change one")
    func hidesNetworks() async throws {
        _ = try await scene.send("POST", "/v1/networks", #"{"name": "db", "kind": "private"}"#)

        for (account, names) in [("admin", ["db", "shop", "xenbr0"]), ("ulla", ["shop"])] {
            #expect(
                try await scene.send("GET", "/v1/networks", as: account).document(Page<NetworkDocument>.self).elements.map(\.name) == names)
        }
        #expect(try await scene.send("GET", "/v1/networks/db", as: "ulla").status == 404)
        #expect(try await scene.send("POST", "/v1/networks/shop/check", as: "ulla").status == 403)
        #expect(try await scene.send("PATCH", "/v1/networks/shop", #"{"everyone": true}"#, as: "ulla").status == 403)
    }

    @Test("a restored machine gets its address back only if that is free, and is told otherwise")
    func restoresSettings() async throws {
        _ = try await storage.createMachine(##"{"name": "a", "template": "base", "networks": ["shop"], "cloudInit": {"userData": "#!x"}}"##)
        let (original, name) = (try await machine("a"), try #require(VirtualMachineName("b")))
        func restored(isCopy: Bool) async throws -> (definition: MachineDefinition, notes: Int) {
            var definition = MachineDefinition(
                name: name, uuid: original.uuid, configuration: "", requirements: original.requirements, preferredServers: [])
            definition.requirements.interfaces[0].settings = InterfaceSettings()
            let state = PoolView(await scene.gateway.state, seenBy: .everything)
            let spec = MachineSpec(original, naming: state.nameOfServer)
            let guest = try NewGuest((isCopy ? spec.forCopy : spec).guest, for: name, isCopy: isCopy, state)
            try guest.complete(&definition)
            return (definition, guest.notes(restoring: definition, by: Scene.admin, state).count)
        }

        #expect(try await restored(isCopy: false).notes == 1)
        _ = try await scene.send("PATCH", "/v1/vms/a/interfaces/0", #"{"addresses": ["10.0.20.60"]}"#)
        let (same, copy) = (try await restored(isCopy: false), try await restored(isCopy: true).definition)

        #expect(same.definition.requirements.heldAddresses == original.requirements.heldAddresses && same.notes == 0)
        #expect(same.definition.cloudInit == original.cloudInit)
        #expect(copy.requirements.heldAddresses == [] && copy.cloudInit?.hostName == "b" && copy.cloudInit?.userData == Array("#!x".utf8))
    }

    @Test("an unknown network is refused also for an administrator, and a new MAC address keeps the IP address")
    func administrators() async throws {
        let wrong = try await scene.send("POST", "/v1/vms", #"{"name": "a", "template": "base", "networks": ["shopp"]}"#)
        _ = try await storage.createMachine(#"{"configuration": "name = 'a'\nvif = ['bridge=shop']"}"#)

        let edited = try await scene.send(
            "PATCH", "/v1/vms/a", #"{"configuration": "name = 'a'\nvif = ['bridge=shop,mac=02:00:00:00:00:09']"}"#)

        #expect(wrong.status == 404)
        #expect(try edited.document(MachineDocument.self).fixedAddresses == ["10.0.20.50"])
        let emptied = try await scene.send("PATCH", "/v1/vms/a", #"{"configuration": "name = 'a'\nvif = []"}"#)
        #expect(try edited.warningCodes().isEmpty && emptied.warningCodes() == [Message.fixedAddressesChanged.code], "\(emptied.text)")
        #expect(try edited.document(MachineDocument.self).reservedAddresses == ["10.0.20.50"])
    }

    @Test("the check names the one server that hears nobody, and tells a small MTU from a missing VLAN")
    func judgesProbes() throws {
        let network = Network(id: NetworkID(1), name: try #require(NetworkName("db")), kind: .private)
        func findings(small: [String: [String]], large: [String: [String]]) -> [String] {
            let heard = Dictionary(
                uniqueKeysWithValues: small.map { ($0.key, NetworkProbeDocument(small: $0.value, large: large[$0.key] ?? [])) })
            return NetworkVerdict(network, servers: ["s1", "s2", "s3"], heard: heard).findings
        }
        let (all, without) = (["s1": ["s2", "s3"], "s2": ["s1", "s3"], "s3": ["s1", "s2"]], ["s1": ["s2"], "s2": ["s1"], "s3": []])

        #expect(findings(small: all, large: all) == [])
        #expect(
            findings(small: without, large: without).map { [$0.contains("s3"), $0.contains("s1"), $0.contains("8899")] } == [
                [true, false, true]
            ])
        #expect(findings(small: all, large: without).map { [$0.contains("s3"), $0.contains("1500")] } == [[true, true]])
    }

    @Test("a guest without cloud-init must get its address by hand")
    func warnsOfAddress() async throws {
        let made = try await scene.send("POST", "/v1/vms", #"{"name": "bare", "template": "base", "noCloudInit": true}"#, as: "ulla")

        #expect(try made.warningCodes().contains(Message.addressNeedsGuest.code), "\(made.text)")
    }
}
