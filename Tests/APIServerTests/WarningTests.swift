import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

extension Scene.Answer {
    private struct Envelope: Decodable {
        let meta: ResponseMeta
    }

    func warnings() throws -> [FindingDocument] { try document(Envelope.self).meta.warnings ?? [] }

    func warningCodes() throws -> [String] { try warnings().map(\.code) }
}

@Suite("The warnings in the answers to changes")
struct WarningTests {
    @Test("a used disk warns each machine but its former one")
    func usedDisk() async throws {
        let storage = try await StorageScene()
        let scene = storage.scene
        let volume = try await storage.make(#"{"name": "records", "sizeMiB": 9, "repository": "main"}"#)
        let disk = #"{"disk": "\#(volume.path),raw,xvdb,w"}"#
        for name in ["ward", "shop"] { _ = try await scene.createMachine(name) }

        var codes: [[String]] = []
        for name in ["ward", "ward", "shop"] {
            codes.append(try await scene.send("POST", "/v1/vms/\(name)/disks", disk).warningCodes())
            _ = try await scene.send("DELETE", "/v1/vms/\(name)/disks/xvdb")
        }

        let use = try await storage.show("records").formerUse
        #expect(codes == [[], [], [Message.diskHasFormerData.code]])
        #expect(use?.vm == "shop" && use?.owner == "admin")
    }

    @Test("a new machine warns if it fits nowhere, and not because its disk is still being made")
    func newMachine() async throws {
        let scene = try await StorageScene().scene

        let small = try await scene.send("POST", "/v1/vms", #"{"name": "small", "memoryMiB": 64, "disks": [{"sizeMiB": 9}]}"#)
        let large = try await scene.send("POST", "/v1/vms", #"{"name": "large", "memoryMiB": 900000}"#)

        #expect(try small.status == 201 && small.warningCodes().isEmpty, "\(small.text)")
        #expect(try large.warningCodes() == [Message.newMachineCannotStart.code])
    }

    @Test("a detached boot disk, a path without storage, and too few servers")
    func others() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        let detached = try await scene.send("DELETE", "/v1/vms/web01/disks/xvda")
        let allowed = try await scene.send("PATCH", "/v1/pool/settings", #"{"allowDiskPaths": ["/mnt/typo", "/OVS/users"]}"#)
        let removed = try await scene.send("DELETE", "/v1/servers/beta")

        #expect(try detached.warningCodes() == [Message.bootDiskDetached.code])
        #expect(try detached.warnings().first?.remedy?.whole.contains("`ovm vm disk attach web01 /OVS/web01.img,raw,xvda,w`") == true)
        #expect(try allowed.warningCodes() == [Message.diskPathWithoutStorage.code])
        #expect(try removed.warningCodes() == [Message.fewServersLeft.code])
    }

    @Test("three servers that are left are enough")
    func enoughServers() async throws {
        let scene = try await Scene()
        for number in [3, 4] as [UInt64] {
            let secret = Scene.digest("xen\(number)")
            await scene.gateway.apply(.createToken(JoinToken(secret: secret, roles: .all, lifetimeMilliseconds: 60_000)), Scene.admin)
            let token = TokenID(await scene.gateway.state.appliedIndex.number)
            let request = JoinRequest(token: token, secret: secret, server: try Scene.server("xen\(number)", number))
            await scene.gateway.apply(.join(request), .joiner(token))
            await scene.gateway.apply(.hello(Scene.hello(number)), .server(ServerID(number)))
        }

        let removed = try await scene.send("DELETE", "/v1/servers/beta")

        #expect(try removed.status == 200 && removed.warningCodes().isEmpty, "\(removed.text)")
    }

    @Test("a path in a repository, a path in an allowed folder, and a temporary repository")
    func paths() async throws {
        let scene = try await StorageScene().scene

        let allowed = try await scene.send("PATCH", "/v1/pool/settings", #"{"allowDiskPaths": ["/local/a", "/OVS/a", "/OVS/a/b"]}"#)
        let disallowed = try await scene.send("PATCH", "/v1/pool/settings", #"{"disallowDiskPaths": ["/OVS/a/b"]}"#)
        let added = try await scene.send("POST", "/v1/repositories", #"{"name": "trial", "path": "/var/tmp/trial"}"#)

        #expect(try allowed.warningCodes() == [Message.diskPathInRepository.code], "\(allowed.text)")
        #expect(try disallowed.warningCodes() == [Message.diskPathStillAllowed.code], "\(disallowed.text)")
        #expect(try added.warningCodes() == [Message.repositoryIsTemporary.code], "\(added.text)")
    }

    /// The HVM machine `ward` has the disk `records`, which only alpha sees.
    private func poolWithWard() async throws -> StorageScene {
        let storage = try await StorageScene()
        let volume = try await storage.make(#"{"name": "records", "sizeMiB": 8, "repository": "local"}"#)
        let text = #"name = 'ward'\nmemory = 64\nbuilder = 'hvm'\nvif = ['bridge=xenbr0']\ndisk = ['\#(volume.path),raw,xvda,w']"#
        _ = try await storage.createMachine(#"{"configuration": "\#(text)"}"#)
        return storage
    }

    private func startWard(in scene: Scene) async throws {
        let started = try await scene.send("POST", "/v1/vms/ward/start")
        let id = VirtualMachineID(1)
        let placement = try #require(await scene.gateway.state.machines[id]?.placement, "\(started.text)")
        await scene.gateway.apply(
            .observed(id, server: placement.server, session: placement.session, epoch: placement.epoch, .running), .server(placement.server)
        )
    }

    @Test("the command for a detached boot disk names its volume")
    func bootVolume() async throws {
        let detached = try await poolWithWard().scene.send("DELETE", "/v1/vms/ward/disks/xvda")

        #expect(try detached.warnings().first?.remedy?.whole.contains("`ovm vm disk attach ward records,raw,xvda,w`") == true)
    }

    @Test("first firewall rules that allow SSH get no advice to open it")
    func limitedSSH() async throws {
        let scene = try await poolWithWard().scene

        let first = try await scene.send("PATCH", "/v1/vms/ward/firewall", #"{"add": ["tcp:443", "tcp:22:10.0.0.0/8"]}"#)

        #expect(try first.status == 200 && first.warningCodes().isEmpty, "\(first.text)")
    }

    @Test("the first firewall rule, and a new address and a new drive of a running guest")
    func runningGuest() async throws {
        let scene = try await poolWithWard().scene
        _ = try await scene.send("PATCH", "/v1/vms/ward/cloud-init", #"{"user": "anna"}"#)
        try await startWard(in: scene)

        let first = try await scene.send("PATCH", "/v1/vms/ward/firewall", #"{"add": ["tcp:80"]}"#)
        let second = try await scene.send("PATCH", "/v1/vms/ward/firewall", #"{"add": ["tcp:22"]}"#)
        let address = try await scene.send("PATCH", "/v1/vms/ward/interfaces/0", #"{"addresses": ["192.0.2.7/24"]}"#)
        let drive = try await scene.send("POST", "/v1/vms/ward/disks", #"{"disk": ",raw,xvdh,r,cdrom"}"#)

        #expect(try first.warningCodes() == [Message.firstRuleClosesPorts.code], "\(first.text)")
        #expect(try second.status == 200 && second.warningCodes().isEmpty, "\(second.text)")
        #expect(try address.warningCodes() == [Message.addressNeedsReboot.code], "\(address.text)")
        #expect(try drive.warningCodes() == [Message.driveNeedsReboot.code], "\(drive.text)")
    }

    @Test("a migration takes a local disk along")
    func carriedDisk() async throws {
        let scene = try await poolWithWard().scene
        try await startWard(in: scene)

        let begun = try await scene.send("POST", "/v1/vms/ward/migrate", #"{"server": "beta", "repository": "main"}"#)

        #expect(try begun.warningCodes().contains(Message.migrationCarriesDisks.code), "\(begun.text)")
    }

    @Test("the rollback of an administrator does not bring back the path of a writable disk that is gone")
    func uncopiedDisk() async throws {
        let storage = try await poolWithWard()
        let scene = storage.scene
        let taken = try await scene.send("POST", "/v1/vms/ward/snapshots", #"{"name": "old"}"#)
        try await storage.end(taken.document(TaskBegunDocument.self).task.id)
        let made = try await scene.send("POST", "/v1/volumes", #"{"name": "bait", "sizeMiB": 8, "repository": "local"}"#)
        let bait = try made.document(VolumeDocument.self)
        _ = try await scene.send("POST", "/v1/vms/ward/disks", #"{"disk": "\#(bait.path),raw,xvdf,w"}"#)
        let back = try await scene.send("POST", "/v1/vms/ward/snapshots/old/rollback", #"{"keepAs": "undo"}"#)
        try await storage.end(back.document(TaskBegunDocument.self).task.id)
        try await storage.end(bait.task)
        try await storage.end(scene.send("DELETE", "/v1/volumes/bait").document(DoneDocument.self).task)

        let undone = try await scene.send("POST", "/v1/vms/ward/snapshots/undo/rollback", "{}")
        try await storage.end(undone.document(TaskBegunDocument.self).task.id)

        let machine = try #require(await scene.gateway.state.machines[VirtualMachineID(1)])
        #expect(try undone.warningCodes() == [Message.snapshotLacksFile.code], "\(undone.text)")
        #expect(!machine.requirements.diskPaths.contains(bait.path))
    }

    @Test("a rollback leaves out a disk that another group has got since")
    func assignedDisk() async throws {
        let storage = try await poolWithWard()
        let scene = storage.scene
        let tools = try await storage.make(#"{"name": "tools", "sizeMiB": 8, "repository": "local"}"#)
        _ = try await scene.send("POST", "/v1/vms/ward/disks", #"{"disk": "\#(tools.path),raw,xvdf,r"}"#)
        let taken = try await scene.send("POST", "/v1/vms/ward/snapshots", #"{"name": "old"}"#)
        try await storage.end(taken.document(TaskBegunDocument.self).task.id)
        _ = try await scene.send("DELETE", "/v1/vms/ward/disks/xvdf")
        _ = try await scene.send("POST", "/v1/groups", #"{"name": "shop"}"#)
        _ = try await scene.send("PATCH", "/v1/volumes/tools", #"{"group": "shop"}"#)

        let back = try await scene.send("POST", "/v1/vms/ward/snapshots/old/rollback", "{}")
        try await storage.end(back.document(TaskBegunDocument.self).task.id)

        let machine = try #require(await scene.gateway.state.machines[VirtualMachineID(1)])
        #expect(try back.warningCodes() == [Message.snapshotLacksFile.code], "\(back.text)")
        #expect(!machine.requirements.diskPaths.contains(tools.path))
    }

    @Test("a snapshot without clones is a full copy, and its rollback lacks a deleted disk")
    func snapshot() async throws {
        let storage = try await poolWithWard()
        let scene = storage.scene
        let alpha = try #require(await scene.gateway.state.servers[ServerID(1)])
        let slow = RepositorySighting(identity: StorageScene.local, capacity: Mebibytes(10_000), free: Mebibytes(8_000), canClone: false)
        let facts = Scene.facts(memory: 4_096, repositories: [slow])
        await scene.gateway.apply(.serverFacts(server: alpha.id, session: alpha.session, facts), .server(alpha.id))
        let tools = try await storage.make(#"{"name": "tools", "sizeMiB": 8, "repository": "local"}"#)
        _ = try await scene.send("POST", "/v1/vms/ward/disks", #"{"disk": "\#(tools.path),raw,xvdf,r"}"#)

        let taken = try await scene.send("POST", "/v1/vms/ward/snapshots", #"{"name": "old"}"#)
        try await storage.end(taken.document(TaskBegunDocument.self).task.id)
        _ = try await scene.send("DELETE", "/v1/vms/ward/disks/xvdf")
        try await storage.end(scene.send("DELETE", "/v1/volumes/tools").document(DoneDocument.self).task)
        let back = try await scene.send("POST", "/v1/vms/ward/snapshots/old/rollback", "{}")

        #expect(try taken.warningCodes() == [Message.snapshotIsFullCopy.code])
        #expect(try back.warningCodes() == [Message.snapshotLacksFile.code], "\(back.text)")
    }
}
