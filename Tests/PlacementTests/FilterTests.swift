import Placement
import PoolModel
import Testing

@Suite("The rules that refuse servers")
struct FilterTests {
    @Test("a machine with one preferred server never starts on another server")
    func neverLeavesItsPreferredServer() throws {
        let full = try PlacementScene.server(1, "alpha", holding: [PlacementScene.machine(memory: 7_000)])
        let empty = try PlacementScene.server(2, "beta")

        let decision = PlacementScene.decide(PlacementScene.machine(), preferred: [1], among: [full, empty])

        #expect(decision.chosen == nil)
        #expect(
            decision.verdicts.map(\.finding) == [
                .refused(.notEnoughMemory(needed: Mebibytes(2_000), free: Mebibytes(1_000))), .refused(.notPreferred),
            ])
    }

    @Test("the preferred server with the most free resources is chosen, even if other servers are empty")
    func choosesAmongPreferred() throws {
        let servers = [
            try PlacementScene.server(1, "alpha", holding: [PlacementScene.machine(memory: 4_000)]),
            try PlacementScene.server(2, "beta", holding: [PlacementScene.machine(memory: 1_000)]),
            try PlacementScene.server(3, "gamma"),
        ]

        let decision = PlacementScene.decide(PlacementScene.machine(), preferred: [1, 2], among: servers)

        #expect(decision.chosen == ServerID(2))
        #expect(decision.verdicts.map(\.server.number) == [2, 1, 3])
        #expect(decision.verdicts.last?.finding == .refused(.notPreferred))
    }

    @Test(
        "a refusal names the state of the server",
        arguments: [
            (ServerAvailability.inMaintenance, PlacementRefusal.inMaintenance), (.lost, .lost), (.stopped, .stopped),
            (.joining, .joining), (.dead, .dead),
        ])
    func refusesByState(availability: ServerAvailability, refusal: PlacementRefusal) throws {
        let server = try PlacementScene.server(1, "alpha", availability: availability)

        #expect(try PlacementScene.finding(PlacementScene.machine(), on: server) == .refused(refusal))
    }

    @Test("a Utility Server runs no virtual machines")
    func refusesWithoutRole() throws {
        let server = try PlacementScene.server(1, "alpha", roles: .utility)

        #expect(try PlacementScene.finding(PlacementScene.machine(), on: server) == .refused(.withoutRole))
    }

    @Test("a domain type that the hypervisor cannot run is refused")
    func refusesDomainType() throws {
        let server = try PlacementScene.server(1, "alpha", facts: PlacementScene.facts(domainTypes: [.pv]))

        #expect(try PlacementScene.finding(PlacementScene.machine(.hvm), on: server) == .refused(.domainTypeNotSupported(.hvm)))
    }

    @Test(
        "a disk on a server must be below a storage root; a disk on the network needs none",
        arguments: [
            ("/OVS/running_pool/a/System.img", true), ("/OVSX/a.img", false), ("/OV/a.img", false), ("/data/a.img", false),
            ("/OVS//./a.img", true), ("/OVS/../a.img", false), ("rbd:pool/a", true),
        ])
    func judgesStorage(path: String, isSeen: Bool) throws {
        let server = try PlacementScene.server(1, "alpha")

        let finding = try PlacementScene.finding(PlacementScene.machine(disks: [path]), on: server)

        #expect((finding == .refused(.storageNotSeen(path: path))) == !isSeen)
    }

    @Test("one disk outside all storage roots is enough for a refusal")
    func everyDiskCounts() throws {
        let server = try PlacementScene.server(1, "alpha")
        let machine = PlacementScene.machine(disks: ["/OVS/a.img", "/data/b.img"])

        #expect(try PlacementScene.finding(machine, on: server) == .refused(.storageNotSeen(path: "/data/b.img")))
    }

    @Test("a refusal names the missing bridge")
    func refusesMissingBridge() throws {
        let server = try PlacementScene.server(1, "alpha")
        let machine = PlacementScene.machine(interfaces: [PlacementScene.interface(), PlacementScene.interface("vlan7")])

        #expect(try PlacementScene.finding(machine, on: server) == .refused(.bridgeMissing("vlan7")))
    }

    @Test("the rules are checked in a fixed order, and the first refusal counts")
    func asksInOrder() throws {
        let facts = PlacementScene.facts(total: 2_100, bridges: [], roots: [], domainTypes: [])
        let machine = PlacementScene.machine(.hvm, interfaces: [PlacementScene.interface()], disks: ["/OVS/a.img"])
        func refusal(
            preferred: [UInt64] = [], _ availability: ServerAvailability = .active, _ roles: ServerRoles = .all, facts: ServerFacts
        ) throws -> PlacementFinding {
            let server = try PlacementScene.server(1, "alpha", availability: availability, roles: roles, facts: facts)
            return try PlacementScene.finding(machine, on: server, preferred: preferred)
        }
        let withType = PlacementScene.facts(total: 2_100, bridges: [], roots: [])
        let withStorage = PlacementScene.facts(total: 2_100, bridges: [])
        let withBridge = PlacementScene.facts(total: 2_100)

        #expect(try refusal(preferred: [2], .lost, .utility, facts: facts) == .refused(.notPreferred))
        #expect(try refusal(.lost, .utility, facts: facts) == .refused(.lost))
        #expect(try refusal(.active, .utility, facts: facts) == .refused(.withoutRole))
        #expect(try refusal(facts: facts) == .refused(.domainTypeNotSupported(.hvm)))
        #expect(try refusal(facts: withType) == .refused(.storageNotSeen(path: "/OVS/a.img")))
        #expect(try refusal(facts: withStorage) == .refused(.bridgeMissing("xenbr0")))
        #expect(try refusal(facts: withBridge) == .refused(.notEnoughMemory(needed: Mebibytes(2_000), free: Mebibytes(100))))
    }

    @Test("a pool without servers gives no choice and no verdicts")
    func refusesInEmptyPool() {
        let decision = PlacementScene.decide(PlacementScene.machine(), among: [])

        #expect(decision == PlacementDecision(chosen: nil, verdicts: []))
    }

    @Test("a machine resumes only on a server that can read its image, in a shared storage root or on its own disk")
    func reachesImage() throws {
        let roots = [true, false].map { [StorageRoot(path: "/OVS", isShared: $0, capacity: Mebibytes(100))] }
        let servers = [
            try PlacementScene.server(1, "alpha", facts: PlacementScene.facts(roots: roots[1])),
            try PlacementScene.server(2, "beta", facts: PlacementScene.facts(roots: roots[0])),
            try PlacementScene.server(3, "gamma", facts: PlacementScene.facts(roots: [])),
        ]
        func reached(_ root: String?) throws -> [String] {
            let place = SavedStatePlace(server: ServerID(1), name: try #require(ServerName("alpha")), root: root)
            let decision = PlacementPlanner.decide(
                PlacementQuestion(
                    requirements: PlacementScene.machine(), preferredServers: [], candidates: servers, overcommitRatio: 4, savedState: place
                ))
            for case .refused(let refusal) in decision.verdicts.map(\.finding) { #expect(refusal == .savedStateNotReached(place)) }
            return decision.verdicts.filter { if case .score = $0.finding { true } else { false } }.map(\.name.text)
        }

        #expect(try reached("/OVS") == ["beta"])
        #expect(try reached(nil) == ["alpha"])
    }

    @Test("a machine resumes or migrates only on the same release of Xen or a newer one, also if no target is named")
    func refusesOlderXen() throws {
        func server(_ number: UInt64, _ name: String, _ version: String) throws -> PlacementCandidate {
            let plain = PlacementScene.facts(roots: [StorageRoot(path: "/OVS", isShared: true, capacity: Mebibytes(100))])
            return try PlacementScene.server(
                number, name,
                facts: ServerFacts(
                    totalMemory: plain.totalMemory, reservedMemory: plain.reservedMemory, processors: plain.processors, cards: plain.cards,
                    bridges: plain.bridges, storageRoots: plain.storageRoots, domainTypes: plain.domainTypes, hypervisor: version))
        }
        let servers = [try server(1, "alpha", "4.20.4-pre"), try server(2, "beta", "4.17.7"), try server(3, "gamma", "4.20.1")]
        func decide(savedState: SavedStatePlace? = nil, move: MovePlace? = nil) -> PlacementDecision {
            PlacementPlanner.decide(
                PlacementQuestion(
                    requirements: PlacementScene.machine(), preferredServers: [], candidates: servers, overcommitRatio: 4,
                    savedState: savedState,
                    move: move))
        }
        let (alpha, name) = (ServerID(1), servers[0].name)

        let resume = decide(savedState: SavedStatePlace(server: alpha, name: name, root: "/OVS", hypervisor: "4.20.4-pre"))
        let migration = decide(move: MovePlace(server: alpha, name: name, facts: try #require(servers[0].facts)))

        for decision in [resume, migration] {
            let finding = decision.verdicts.first { $0.server == ServerID(2) }?.finding
            #expect(finding == .refused(.hypervisorOlder("4.17.7", from: name, "4.20.4-pre")))
        }
        #expect(migration.chosen == ServerID(3))
    }

    @Test("the advice fits the obstacle: absent servers, or storage that has the image and is not mounted")
    func advises() throws {
        let web = try #require(VirtualMachineName("web"))
        let lost = try PlacementScene.server(1, "alpha", availability: .lost)
        let bare = try PlacementScene.server(2, "beta", facts: PlacementScene.facts(roots: []))
        let image = SavedStatePlace(server: lost.server, name: lost.name, root: "/OVS")

        let absent = PlacementScene.decide(PlacementScene.machine(), among: [lost])
        let full = PlacementScene.decide(PlacementScene.machine(memory: 900_000), among: [lost, bare])
        let unmounted = PlacementPlanner.decide(
            PlacementQuestion(
                requirements: PlacementScene.machine(), preferredServers: [], candidates: [lost, bare], overcommitRatio: 4,
                savedState: image))

        #expect(absent.remedy(for: web).includes(.waitForServer(server: "alpha")))
        #expect(full.remedy(for: web) == .freeMemory(server: "beta", vm: "web"))
        #expect(full.remedy(for: web, status: .suspended) == .freeMemory(server: "beta", suspended: true, vm: "web"))
        #expect(unmounted.remedy(for: web).includes(.reachSavedState(root: "/OVS")))
    }

    @Test("the advice for a migration is about the requested target, and never about the source")
    func advisesForMigration() throws {
        let web = try #require(VirtualMachineName("web"))
        let refusals: [(String, PlacementRefusal)] = [
            ("alpha", .inMaintenance), ("beta", .stopped), ("gamma", .bridgeMissing("xenbr1")), ("delta", .withoutRole),
        ]
        let verdicts = try refusals.enumerated().map { place, refused in
            PlacementVerdict(server: ServerID(UInt64(place + 1)), name: try #require(ServerName(refused.0)), finding: .refused(refused.1))
        }
        let decision = PlacementDecision(chosen: nil, verdicts: verdicts)

        #expect(decision.remedy(for: web).includes(.endMaintenance(server: "alpha")))
        #expect(decision.remedy(for: web, source: ServerID(1)).includes(.startAgent(server: "beta")))
        #expect(
            decision.remedy(for: web, source: ServerID(1), target: ServerID(3)).includes(.createBridge(bridge: "xenbr1", server: "gamma")))
        #expect(decision.remedy(for: web, source: ServerID(1), target: ServerID(4)).includes(.startAgent(server: "beta")))
    }

    @Test("the advice removes the obstacle that the refusal names")
    func advisesForEachReason() throws {
        let web = try #require(VirtualMachineName("web"))
        let names = try ["alpha", "beta"].map { try #require(ServerName($0)) }
        func remedy(_ refusals: PlacementRefusal...) -> Message {
            let verdicts = refusals.enumerated().map {
                PlacementVerdict(server: ServerID(UInt64($0.offset + 1)), name: names[$0.offset], finding: .refused($0.element))
            }
            return PlacementDecision(chosen: nil, verdicts: verdicts).remedy(for: web)
        }

        #expect(remedy(.bridgeMissing("xenbr1")).includes(.createBridge(bridge: "xenbr1", server: "alpha")))
        #expect(remedy(.storageNotSeen(path: "/a")).includes(.mountOrImportDisk))
        #expect(
            remedy(.notEnoughProcessors(needed: 8, free: 2), .notEnoughProcessors(needed: 8, free: 4)).includes(
                .freeProcessors(server: "beta")))
        #expect(remedy(.withoutRole, .stopped).includes(.startAgent(server: "beta")))
        #expect(remedy(.notPreferred, .lost).includes(.alsoClearPreferredServers(vm: "web")))
        #expect(remedy(.diskElsewhere(path: "/srv/a", on: names[1]), .inMaintenance).includes(.endMaintenance(server: "beta")))
        #expect(remedy(.diskElsewhere(path: "/srv/a", on: names[1]), .notPreferred).includes(.addSharedFolder(folder: "/srv")))
        #expect(remedy(.diskElsewhere(path: "/srv/a", on: names[1]), .dead).includes(.preferServerWithCopy(vm: "web")))
        let image = SavedStatePlace(server: ServerID(2), name: names[1], root: nil)
        #expect(remedy(.savedStateNotReached(image), .stopped).includes(.startAgent(server: "beta")))
        #expect(remedy(.runsThere).includes(.addServer))
        let otherProcessor = PlacementRefusal.processorDiffers(ProcessorGap(features: ["avx2"], vendor: nil), from: names[1])
        #expect(remedy(otherProcessor) == .restartInsteadOfMigration(vm: "web"))
    }

    @Test("the reason of a choice is true also if the chosen server has fewer free resources than another")
    func namesReasonOfChoice() throws {
        let names = try ["alpha", "beta"].map { try #require(ServerName($0)) }
        func reason(_ shares: Int...) -> Message {
            let verdicts = shares.enumerated().map { index, share in
                let score = PlacementScore(memory: share, processors: share, network: share, disk: share, machines: 0)
                return PlacementVerdict(server: ServerID(UInt64(index + 1)), name: names[index], finding: .score(score))
            }
            return PlacementDecision(chosen: ServerID(1), verdicts: verdicts).reasonOfChoice
        }

        #expect(reason(620_000) == .onlySuitableServer)
        let figures: [Message] = [.freeShare(server: "alpha", percent: 62), .freeShare(server: "beta", percent: 48)]
        #expect(reason(620_000, 480_000) == .mostFree(figures: figures))
        #expect(reason(620_000, 620_000).includes(.equallyFree))
        #expect(reason(480_000, 620_000).includes(.betterServerSkipped(server: "beta")))
    }

    @Test("a guest resumes only on CPUs with all features of its former CPUs; unknown features do not matter")
    func needsProcessor() throws {
        func facts(_ vendor: String, _ word: UInt32) throws -> ProcessorFacts {
            let features = try #require(ProcessorFeatures(words: [word]))
            return try #require(
                ProcessorFacts(
                    vendor: vendor, model: "", sockets: 1, coresPerSocket: 1, threadsPerCore: 1, nodes: 1, features: features,
                    liveDomainTypes: []))
        }
        func server(_ number: UInt64, _ name: String, _ processor: ProcessorFacts?) throws -> PlacementCandidate {
            let plain = PlacementScene.facts(roots: [StorageRoot(path: "/OVS", isShared: true, capacity: Mebibytes(100))])
            return try PlacementScene.server(
                number, name,
                facts: ServerFacts(
                    totalMemory: plain.totalMemory, reservedMemory: plain.reservedMemory, processors: plain.processors, cards: plain.cards,
                    bridges: plain.bridges, storageRoots: plain.storageRoots, domainTypes: plain.domainTypes, hypervisor: "simulated",
                    processor: processor))
        }
        let servers = [
            try server(1, "alpha", try facts("A", 0b1001)), try server(2, "beta", try facts("A", 0b1011)),
            try server(3, "gamma", try facts("A", 0b0001)), try server(4, "delta", try facts("B", 0b1001)), try server(5, "epsilon", nil),
        ]
        let place = SavedStatePlace(
            server: ServerID(1), name: try #require(ServerName("alpha")), root: "/OVS", processor: try facts("A", 0b1001).guest(.pv))

        let verdicts = PlacementPlanner.decide(
            PlacementQuestion(
                requirements: PlacementScene.machine(), preferredServers: [], candidates: servers, overcommitRatio: 4, savedState: place)
        ).verdicts

        var reasons: [String: Message] = [:]
        for verdict in verdicts {
            if case .refused(let refusal) = verdict.finding { reasons[verdict.name.text] = refusal.message }
        }
        #expect(
            reasons == [
                "gamma": .lacksProcessorFeatures(features: ["pse"], rest: 0),
                "delta": .hasOtherVendor(vendor: "B", server: "alpha"),
            ])
    }

    @Test("every refusal has its own type, and its own message that follows a server's name")
    func refusalsSpeak() throws {
        let refusals: [PlacementRefusal] = [
            .notPreferred, .leftOut, .inMaintenance, .lost, .stopped, .joining, .withoutRole,
            .savedStateNotReached(SavedStatePlace(server: ServerID(1), name: try #require(ServerName("alpha")), root: "/OVS")),
            .processorDiffers(ProcessorGap(features: ["avx"], vendor: nil), from: try #require(ServerName("alpha"))),
            .domainTypeNotSupported(.pv),
            .storageNotSeen(path: "/a"), .bridgeMissing("b"), .notEnoughMemory(needed: Mebibytes(2), free: Mebibytes(1)),
            .notEnoughProcessors(needed: 2, free: 1),
            .notEnoughNetwork(bridge: "b", needed: KilobitsPerSecond(2), free: KilobitsPerSecond(1)),
            .notEnoughDisk(needed: Mebibytes(2), free: Mebibytes(1)),
            .diskElsewhere(path: "/a", on: try #require(ServerName("alpha"))), .diskServerUnknown(path: "/a"),
            .diskInUse(
                DiskHolder(
                    path: "/a", machine: VirtualMachineName("web"), server: ServerID(1),
                    name: try #require(ServerName("alpha")), isSuspended: false)),
        ]

        #expect(Set(refusals.map(\.type)).count == refusals.count)
        #expect(Set(refusals.map(\.message)).count == refusals.count)
        #expect(refusals.allSatisfy { !$0.message.isEmpty })
    }

    @Test("among 4,000 servers with different disks at one path, only a preferred server can be chosen")
    func manyServersWithOwnDisks() throws {
        let servers = try (1...4_000).map { try PlacementScene.server($0, "xen\($0)") }
        let machine = PlacementScene.machine(disks: ["/OVS/a.img"])

        let open = PlacementScene.decide(machine, among: servers)
        let preferred = PlacementScene.decide(machine, preferred: [7], among: servers)

        #expect(open.chosen == nil && open.verdicts.allSatisfy { $0.finding == .refused(.diskServerUnknown(path: "/OVS/a.img")) })
        #expect(preferred.chosen == ServerID(7))
    }
}
