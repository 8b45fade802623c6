import APIDocuments
import PoolModel
import Testing

extension Scene.Answer {
    private struct Envelope: Decodable {
        let meta: ResponseMeta
    }

    func warningCodes() throws -> [String] { try document(Envelope.self).meta.warnings?.map(\.code) ?? [] }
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
        #expect(try allowed.warningCodes() == [Message.diskPathWithoutStorage.code])
        #expect(try removed.warningCodes() == [Message.fewServersLeft.code])
    }
}
