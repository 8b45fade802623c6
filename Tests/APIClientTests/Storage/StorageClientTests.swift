import APIDocuments
import Foundation
import NIOHTTP1
import NIOPosix
import OpenSSLTransport
import Testing

@testable import APIClient

@Suite("Requests about storage")
struct StorageClientTests {
    private let pool: StandInPool

    init() throws { pool = try StandInPool() }

    private static func volume(_ name: String, kind: String = "disk", status: String = "ready", path: String = "/OVS/a") throws -> String {
        try text(
            VolumeDocument(name: name, id: 7, kind: kind, repository: "OVS", path: path, sizeMiB: 1, status: status, task: nil))
    }

    private static func text(_ document: some Encodable) throws -> String {
        String(decoding: try APIJSON.encode(document), as: UTF8.self)
    }

    /// The answer to a new volume whose name is taken.
    private static func taken() throws -> StandInReply {
        var problem = ProblemDocument(.conflict, cause: "There is a volume debian.", remedy: "Choose another name.")
        problem.refusal = "volume-name-taken"
        return .answer(status: 409, body: try text(problem))
    }

    @Test("if only another server sees a repository, the request follows there, and only to a server of the pool")
    func followsToOtherServer() async throws {
        let files = try Self.text(Page<StoredFileDocument>([]))
        let bravo = try await StandInServer(pool) { _, _ in .answer(status: 200, body: files) }
        let place = Locked("https://\(bravo.address)/v1/repositories/OVS/files?x=1")
        let problem = try Self.text(ProblemDocument(.elsewhere, cause: "Another server sees it.", remedy: "Ask that one."))
        let alpha = try await StandInServer(pool) { _, _ in
            .answer(status: 307, headers: ["Location": place.withLockedValue { $0 }], body: problem)
        }
        let stranger = try await StandInServer(StandInPool()) { _, _ in .answer(status: 200, body: files) }
        let file = pool.file(["alpha": alpha, "bravo": bravo])
        let client = try PoolClient(file: file, eventLoopGroup: MultiThreadedEventLoopGroup.singleton)

        let found = try await client.files(of: "OVS")
        let address = stranger.address.description
        place.withLockedValue { $0 = "https://\(address)/v1/repositories/OVS/files" }
        // The next server answers instead.
        let again = try await client.files(of: "OVS")

        #expect(found.elements.isEmpty && again.elements.isEmpty)
        #expect(bravo.heard.first?.path == "/v1/repositories/OVS/files?x=1")
        #expect(stranger.heard.isEmpty)
        await client.shutdown()
        for server in [alpha, bravo, stranger] { try await server.stop() }
    }

    @Test("the same command finds its interrupted upload, and replaces one that has failed")
    func continuesUpload() async throws {
        let request = CreateVolumeRequest(name: "debian", kind: "iso", upload: UploadRequest(bytes: 5))
        let taken = try Self.taken()
        let making = try Self.volume("debian", kind: "iso", status: "creating")
        let failed = try Self.volume("debian", kind: "iso", status: "failed")
        let foreign = try Self.volume("debian", kind: "disk", status: "creating")

        try await withClient { request, _ in
            request.method == .POST ? taken : .answer(status: 200, body: making)
        } claim: { client, _ in
            let begun = try await client.beginVolume(request, acceptsComplete: true)
            #expect(begun.status == "creating")
        }
        try await withClient { request, count in
            switch request.method {
            case .POST: count == 0 ? taken : .answer(status: 201, body: making)
            case .DELETE: .answer(status: 200, body: "{}")
            default: .answer(status: 200, body: failed)
            }
        } claim: { client, server in
            let begun = try await client.beginVolume(request, acceptsComplete: true)
            #expect(begun.status == "creating")
            #expect(server.heard.map(\.method) == [.POST, .GET, .DELETE, .POST])
        }
        // Nobody knows whether the present volume is a download from the same address.
        let download = CreateVolumeRequest(name: "debian", kind: "iso", url: "https://example.org/debian.iso")
        try await withClient { request, _ in
            request.method == .POST ? taken : .answer(status: 200, body: making)
        } claim: { client, _ in
            let error = await #expect(throws: ClientError.self) { try await client.beginVolume(download, acceptsComplete: false) }
            #expect(error?.isTakenVolumeName == true)
        }
        try await withClient { request, _ in
            request.method == .POST ? taken : .answer(status: 200, body: foreign)
        } claim: { client, _ in
            let error = await #expect(throws: ClientError.self) { try await client.beginVolume(request, acceptsComplete: true) }
            #expect(error?.message == "There is a volume debian. Choose another name.")
        }
    }

    @Test("a disk is attached by its name under a free device; an ISO file belongs into a drive")
    func attachesByName() async throws {
        let disk = try Self.volume("data", path: "/OVS/disks/data.img")
        let image = try Self.volume("debian", kind: "iso", path: "/OVS/iso/debian.iso")
        try await withClient { request, _ in
            switch request.path {
            case "/v1/volumes/data": .answer(status: 200, body: disk)
            case "/v1/volumes/debian": .answer(status: 200, body: image)
            case "/v1/volumes?kind=iso": .answer(status: 200, body: #"{"volumes":[\#(image)]}"#)
            default: .answer(status: 409, body: "{}")
            }
        } claim: { client, server in
            // The stand-in refuses each change. Only the requests are of interest.
            _ = await #expect(throws: ClientError.self) { try await client.attach("data,raw,xvdc,w!", to: "web01") }
            _ = await #expect(throws: ClientError.self) { try await client.insert("debian.iso", into: "hdc", of: "web01") }
            let wrong = await #expect(throws: ClientError.self) { try await client.attach("debian", to: "web01") }
            let missing = await #expect(throws: ClientError.self) { try await client.insert("debain", into: "hdc", of: "web01") }

            let bodies = server.heard.filter { !$0.body.isEmpty }.map(\.body)
            #expect(bodies == [#"{"disk":"/OVS/disks/data.img,raw,xvdc,w!"}"#, #"{"path":"/OVS/iso/debian.iso"}"#])
            #expect(wrong?.message.contains("`ovm vm cd insert web01 debian`") == true)
            #expect(missing?.message.contains("Did you mean \"debian\"?") == true)
        }
    }

    private func withClient(
        _ script: @escaping StandInServer.Script, claim: (PoolClient, StandInServer) async throws -> Void
    ) async throws {
        let server = try await StandInServer(pool, script: script)
        let client = try PoolClient(file: pool.file(["alpha": server]), eventLoopGroup: MultiThreadedEventLoopGroup.singleton)
        try await claim(client, server)
        await client.shutdown()
        try await server.stop()
    }
}
