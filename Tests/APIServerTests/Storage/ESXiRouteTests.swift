import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

/// Its machines are off, except the one with the name `running`.
private struct FakeESXi: ESXiPort {
    func fingerprint(of address: String) -> SHA256Digest { Scene.digest(address) }
    func machines(_ login: ESXiLogin) -> [ESXiMachine] { [] }

    func inspect(_ name: String, _ login: ESXiLogin) -> ESXiPackage {
        var machine = PackagedMachine(name: name, memory: Mebibytes(512), virtualCPUs: 1)
        machine.disks = ["erp-flat.vmdk"]
        let disk = PackageMember(name: "erp-flat.vmdk", format: .raw, length: 1 << 20, size: Mebibytes(1))
        return ESXiPackage(
            machine: ESXiMachine(name: name, path: "", isOff: name != "running", used: .zero), version: "2", bytes: 2 << 20,
            contents: PackageContents(members: [disk], machines: [machine]))
    }

    func copy(_ machine: String, version: String, _ login: ESXiLogin, to volumes: any VolumePort, for job: TaskID, from offset: Int64)
        -> Int64
    { offset }
}

@Suite("Imports from ESXi")
struct ESXiRouteTests {
    private static func body(_ name: String, isDry: Bool = true) -> String {
        let login = #"{"host": "esx1", "fingerprint": "\#(String(repeating: "0", count: 64))", "user": "root", "password": "x"}"#
        return #"{"package": "\#(name)", "esxi": \#(login), "dryRun": \#(isDry)}"#
    }

    @Test("a dry run needs an administrator, and finds obstacles and outdated copies before a package exists")
    func tries() async throws {
        let storage = try await StorageScene(try await Scene(esxi: FakeESXi()))
        let scene = storage.scene
        _ = try await scene.createMachine("taken")
        func trial(_ name: String) async throws -> ImportDocument {
            try await scene.send("POST", "/v1/imports", Self.body(name)).document(ImportDocument.self)
        }

        let first = try await trial("erp")
        let old = try #require(first.copy).package + "0"
        _ = try await scene.send("POST", "/v1/volumes", #"{"name": "\#(old)", "kind": "package", "upload": {"bytes": 100}}"#)

        #expect(first.obstacles.isEmpty && first.disks.count == 1)
        #expect(try await trial("erp").copy?.outdated == [old])
        #expect(try await trial("running").obstacles.count == 1)
        #expect(try await trial("taken").obstacles.count == 1)
        #expect(try await scene.send("POST", "/v1/imports", Self.body("erp"), as: "ulla").status == 403)
        #expect(try await scene.send("POST", "/v1/imports", Self.body("erp", isDry: false)).status == 400)
    }
}
