import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer
@testable import Adoption

@Suite("The adoption of an Oracle VM 2.x repository over the query port")
struct AdoptionRouteTests {
    private static let uuid = "0c36bd52-9f2e-4cf2-b9a8-2a4c8d2f7a01"

    private static func scene() async throws -> StorageScene {
        let storage = try await StorageScene()
        storage.volumes.add("running_pool/12_web01/System.img", bytes: 10 << 30)
        storage.volumes.add(
            "running_pool/12_web01/vm.cfg",
            text: """
                name = '12_web01'; memory = '1024'; uuid = '\(uuid)'; vif = ['mac=00:16:3E:11:22:33,bridge=xenbr0,type=netfront']
                disk = ['file:/OVS/running_pool/12_web01/System.img,xvda,w', 'file:/OVS/sharedDisk/asm0.img,xvdb,w!']
                """)
        storage.volumes.add("seed_pool/EL5/System.img", bytes: 4 << 30)
        let disk = "'file:/OVS/seed_pool/EL5/System.img,xvda,w'"
        storage.volumes.add("seed_pool/EL5/vm.cfg", text: "name = 'EL5'; memory = 512; disk = [\(disk), ',hdc:cdrom,r']")
        storage.volumes.add("iso_pool/linux/EL5-U3.iso", bytes: 3 << 30)
        storage.volumes.add("sharedDisk/asm0.img", bytes: 100 << 30)
        storage.volumes.add("running_pool/13_lost/System.img", bytes: 5 << 20)
        return storage
    }

    private static func adopt(_ storage: StorageScene, _ body: String = "{}") async throws -> AdoptionDocument {
        let answer = try await storage.scene.send("POST", "/v1/repositories/main/adopt", body)
        try #require(answer.status == 200, "\(answer.text)")
        return try answer.document(AdoptionDocument.self)
    }

    private static func results(_ adoption: AdoptionDocument) -> [String] {
        adoption.objects.map { "\($0.kind) \($0.name ?? $0.source) \($0.status)" }
    }

    @Test("the report lists each object, and --dry-run changes nothing")
    func reports() async throws {
        let storage = try await Self.scene()
        let index = await storage.scene.gateway.state.appliedIndex

        let report = try await Self.adopt(storage, #"{"dryRun": true}"#)

        #expect(
            Self.results(report) == [
                "iso EL5-U3 new", "disk asm0 new", "template EL5 new", "vm web01 new", "file running_pool/13_lost left-out",
                "file running_pool/13_lost/System.img left-out",
            ])
        let unused = "is not used by any virtual machine that was adopted from Oracle VM"
        #expect(report.remaining == 4 && report.objects.last?.notes.first?.contains(unused) == true)
        #expect(await storage.scene.gateway.state.appliedIndex == index)
    }

    @Test("machines keep their UUIDs, their MAC addresses and the places of their files; a second run adopts only what is new")
    func adopts() async throws {
        let storage = try await Self.scene()

        let first = try await Self.adopt(storage)
        for task in first.objects.compactMap(\.task) { try await storage.end(task, StorageFindings(size: Mebibytes(10_240))) }
        storage.volumes.add("iso_pool/new.iso", bytes: 1 << 20)
        let second = try await Self.adopt(storage)

        let machine = try await storage.scene.send("GET", "/v1/vms/web01").document(MachineDocument.self)
        let disks = try await storage.scene.send("GET", "/v1/volumes?vm=web01").document(Page<VolumeDocument>.self).elements
        let template = try await storage.scene.send("GET", "/v1/templates/EL5").document(TemplateDocument.self)
        #expect(first.remaining == 0 && first.objects.count { $0.status == "adopted" } == 4)
        #expect(Self.results(second).filter { $0.hasSuffix("adopted") } == ["iso new adopted"])
        #expect(second.objects.count { $0.status == "present" } == 4)
        #expect(machine.uuid == Self.uuid && machine.status == "PoweredOff")
        #expect(machine.configuration?.contains("00:16:3e:11:22:33") == true, "\(machine.configuration ?? "")")
        #expect(disks.map(\.path) == ["/OVS/sharedDisk/asm0.img", "/OVS/running_pool/12_web01/System.img"])
        #expect(disks.map(\.status) == ["ready", "ready"])
        #expect(template.status == "ready" && template.disks.map(\.volume) == ["EL5-System"])
    }

    @Test("a refused object is left out with its reason, and the others are adopted")
    func leavesOut() async throws {
        let storage = try await Self.scene()
        storage.volumes.add("running_pool/14_big/vm.cfg", text: "name = 'big'; memory = 64; vif = ['rate=9999Gb/s']")

        let report = try await Self.adopt(storage)

        let big = try #require(report.objects.first { $0.source == "running_pool/14_big" })
        #expect(big.status == "left-out" && big.notes.first?.contains("has an invalid rate") == true, "\(big)")
        #expect(report.objects.count { $0.status == "adopted" } == 4)
    }

    @Test("the report names a vm.cfg whose letters are lost")
    func notesLostLetters() async throws {
        let storage = try await Self.scene()
        storage.volumes.add("running_pool/14_old/vm.cfg", text: "name = 'old'; memory = 64; description = 'B\u{FFFD}ro'")

        let report = try await Self.adopt(storage, #"{"dryRun": true}"#)

        #expect(report.objects.filter { $0.notes.contains { $0.contains("not in UTF-8") } }.map(\.source) == ["running_pool/14_old"])
    }

    @Test("a machine with half a disk is left out")
    func refusesCutDisk() async throws {
        let storage = try await Self.scene()
        storage.volumes.cut("running_pool/12_web01/System.img")

        let report = try await Self.adopt(storage)

        #expect(Self.results(report).contains("vm web01 left-out"))
    }

    @Test("the description of a machine that was deleted while no server wrote is set aside, but not that of another pool")
    func retiresDescriptions() {
        let pool = UniqueIdentifier(high: 1, low: 1)
        let own = "# ovm pool: \(pool)\n\n"
        let stored = ["machine-gone.cfg": own, "machine-here.cfg": own, "machine-foreign.cfg": "# ovm pool: other\n\n"]

        let changes = DescriptionKeeper.retirements(in: stored, of: pool, except: ["machine-here.cfg"])

        let expected: [String: String?] = ["machine-gone.cfg": nil, "replaced-machine-gone.cfg": own]
        #expect(changes == expected)
    }

    @Test("only an administrator adopts, and a server that does not see the repository names one that does")
    func authorises() async throws {
        let storage = try await Self.scene()
        let user = try await storage.scene.send("POST", "/v1/repositories/main/adopt", #"{"dryRun": true}"#, as: "ulla")
        let alone = Scene.facts(memory: 4_096)
        await storage.scene.gateway.apply(.serverFacts(server: ServerID(1), session: SessionNumber(1), alone), .server(ServerID(1)))

        let elsewhere = try await storage.scene.send("POST", "/v1/repositories/main/adopt", "{}")

        #expect(user.status == 403)
        #expect(elsewhere.headers["Location"] == "https://10.0.0.2:4443/v1/repositories/main/adopt")
    }

    @Test("an invalid idempotency key is refused, although a repeated adoption needs none")
    func checksKeys() async throws {
        let storage = try await Self.scene()

        let answer = try await storage.scene.send("POST", "/v1/repositories/main/adopt", "{}", headers: ["Idempotency-Key": "again"])

        #expect(answer.status == 400)
    }

    @Test("a disk with a snapshot is left out")
    func leavesOutOldData() async throws {
        let storage = try await Self.scene()
        storage.volumes.add("sharedDisk/old.img", snapshot: "top.qcow2")

        let report = try await Self.adopt(storage, #"{"dryRun": true}"#)

        #expect(Self.results(report).contains("disk old left-out"))
    }
}
