import AgentPorts
import APIDocuments
import CoreMetrics
import OpenSSLTransport
import PoolModel
import PoolStateMachine
import Synchronization
import Testing

@testable import APIServer
@testable import PoolRequests

/// Server beta, which has a file of 9 MiB.
private struct OtherServer: MemberReading {
    func post(_ body: [UInt8], to path: String, of server: MemberDocument) -> [UInt8]? { nil }

    func read(_ path: String, from server: MemberDocument) async -> [UInt8]? {
        guard server.name == "beta", let found = path.firstMatch(of: #/content\?from=([0-9]+)&piece=[0-9a-f-]{36}/#),
            let offset = Int(found.1)
        else {
            return nil
        }
        return FakeVolumes.bytes(min(ExportAPI.pieceBytes, 9 << 20 - offset), at: Int64(offset))
    }
}

@Suite("Exports and their download")
struct ExportRouteTests {
    private let storage: StorageScene
    private let volumes = FakeVolumes()
    private var scene: Scene { storage.scene }
    private let length = 9 << 20

    init() async throws {
        let monitoring = APIMonitoring(factory: NOOPMetricsHandler.instance, sources: [], members: OtherServer())
        storage = try await StorageScene(try await Scene(monitoring: monitoring, volumes: volumes))
        let created = try await storage.createMachine(
            #"{"name": "web", "memoryMiB": 512, "disks": [{"sizeMiB": 9}, {"sizeMiB": 9}]}"#, as: "ulla")
        try await storage.end(created.task)
    }

    /// Returns the path of the file of ulla's export.
    private func export(isFinished: Bool = true) async throws -> String {
        let begun = try await scene.send("POST", "/v1/vms/web/export", as: "ulla")
        try #require(begun.status == 202, "\(begun.text)")
        let task = try begun.document(TaskBegunDocument.self).task.id
        if isFinished { try await storage.end(task, StorageFindings(size: Mebibytes(9), digest: Scene.digest("file"))) }
        return "/v1/volumes/web-\(task).ova/content"
    }

    /// - Parameter meanwhile: runs after each piece.
    private func download(
        _ path: String, headers: [String: String] = [:], meanwhile: @Sendable () async -> Void = {}
    ) async throws -> (status: Int, bytes: [UInt8]) {
        let reply = try await scene.reply("GET", path, as: "ulla", headers: headers)
        guard case .file(let length, let write) = reply.content else { return (reply.status, []) }
        let received = Mutex<[UInt8]>([])
        try await write { bytes in
            received.withLock { $0 += bytes }
            await meanwhile()
        }
        #expect(received.withLock(\.count) == length)
        return (reply.status, received.withLock { $0 })
    }

    /// Compares without printing megabytes.
    private func isFile(_ answer: (status: Int, bytes: [UInt8]), _ status: Int, _ range: Range<Int>) -> Bool {
        let expected = FakeVolumes.bytes(range.count, at: Int64(range.lowerBound))
        return answer.status == status && SHA256Digest(of: answer.bytes) == SHA256Digest(of: expected)
    }

    @Test("a download is whole or continues, from this server's storage or through another server", arguments: [true, false])
    func downloads(isHere: Bool) async throws {
        let path = try await export()
        if !isHere {
            await scene.gateway.apply(
                .serverFacts(server: ServerID(1), session: SessionNumber(1), Scene.facts(memory: 4_096)), .server(ServerID(1)))
            volumes.fail(with: VolumeError(.other, "This server has no such storage."))
        }

        let results = [
            isFile(try await download(path), 200, 0..<length), isFile(try await download(path + "?from=7"), 200, 7..<length),
            isFile(try await download(path, headers: ["range": "bytes=1048570-"]), 206, 1_048_570..<length),
            isFile(try await download(path, headers: ["range": "bytes=1048570-1048580"]), 206, 1_048_570..<1_048_581),
            isFile(try await download(path, headers: ["range": "bytes=5-", "if-range": "\"other\""]), 200, 0..<length),
        ]

        #expect(results == [true, true, true, true, true])
    }

    @Test("a server gets no piece of another volume with the same name")
    func checksIdentityOfPiece() async throws {
        let path = try await export()
        let volume = try #require(await scene.gateway.state.volumes.values.first { path == "/v1/volumes/\($0.name)/content" })
        let beta = ShownCredential.certificate(.server(pool: Scene.pool, id: 2), key: Scene.digest("key of beta"))

        let same = try await scene.send("GET", path + "?piece=\(volume.label.identity)", credential: beta)
        let other = try await scene.send("GET", path + "?piece=\(Scene.pool)", credential: beta)

        #expect([same.status, other.status] == [200, 409])
    }

    @Test("viewers, other users, disks and unfinished files are refused")
    func refusesDownloads() async throws {
        await scene.gateway.apply(
            .createAccount(AccountDefinition(name: "otto", role: .user, token: Scene.digest("otto-secret"))), Scene.admin)
        let path = try await export()
        let unfinished = try await export(isFinished: false)

        #expect(try await scene.send("GET", path, as: "vera").status == 403)
        #expect(try await scene.send("GET", path, as: "otto").status == 404)
        #expect(try await scene.send("GET", path + "?piece=\(Scene.pool)", as: "ulla").status == 403)
        #expect(try await scene.send("GET", path + "?from=-1", as: "ulla").status == 400)
        #expect(try await scene.send("GET", unfinished, as: "ulla").status == 409)
        #expect(try await scene.send("GET", "/v1/volumes/web-disk1/content", as: "ulla").status == 409)
        #expect(try await scene.send("POST", "/v1/vms/web/export", as: "vera").status == 403)
        #expect(try await scene.send("POST", "/v1/vms/web/export", as: "otto").status == 404)
    }

    @Test(
        "wrong values are refused before anything is made", arguments: [#"{"format": "vdi"}"#, #"{"disks": ["xvdz"]}"#, #"{"disks": []}"#])
    func refusesValues(_ body: String) async throws {
        #expect(try await scene.send("POST", "/v1/vms/web/export", body).status == 400)
        #expect(await scene.gateway.state.storageJobs.isEmpty)
    }

    @Test("a download ends with an error when its account is locked, or when the storage fails", arguments: [true, false])
    func endsEarly(isLocked: Bool) async throws {
        let path = try await export()
        let (gateway, volumes) = (scene.gateway, volumes)

        await #expect(throws: APIRefusal.self) {
            _ = try await download(path) {
                guard isLocked else { return volumes.fail(with: VolumeError(.other, "The file is gone.")) }
                await gateway.apply(.account(.named("ulla"), .setLocked(true)), Scene.admin)
            }
        }
        #expect(await scene.service.downloadLimit.watched == 0)
    }

    @Test("an account has only a few downloads at once")
    func limitsDownloads() async throws {
        let path = try await export() + "?from=\(length - 1)"
        for _ in 0..<ExportAPI.downloadsOfPrincipal { #expect(try await scene.reply("GET", path, as: "ulla").status == 200) }

        #expect(try await scene.send("GET", path, as: "ulla").status == 429)
    }
}
