import AgentPorts
import APIDocuments
import Foundation
import NIOCore
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer
@testable import PoolRequests

@Suite("Uploads with tus")
struct UploadTests {
    private let storage: StorageScene

    init() async throws { storage = try await StorageScene() }

    /// Begins an upload of ulla, and returns its path on the server that receives it.
    private func begin(bytes: Int, isExpected: Bool = true) async throws -> (path: String, task: TaskID) {
        let body = #"{"name": "debian", "kind": "iso", "upload": {"bytes": \#(bytes)}}"#
        let made = try await storage.scene.send("POST", "/v1/volumes", body, as: "ulla")
        let volume = try made.document(VolumeDocument.self)
        let task = TaskID(try #require(volume.task))
        #expect(made.status == 201 && made.headers["Location"] == "https://10.0.0.1:4443/v1/uploads/\(task)")
        #expect(volume.uploadTo == made.headers["Location"])
        if isExpected { storage.volumes.expect(task) }
        return ("/v1/uploads/\(task)", task)
    }

    private func patch(
        _ path: String, _ bytes: [UInt8], at offset: Int, as account: String = "ulla", _ more: [String: String] = [:]
    ) async throws -> Scene.Answer {
        let headers = ["content-type": ResumableUpload.mediaType, "upload-offset": "\(offset)", "tus-resumable": "1.0.0"]
        return try await storage.scene.send("PATCH", path, bytes: bytes, as: account, headers: headers.merging(more) { $1 })
    }

    @Test("a file is sent in several requests, and HEAD tells where to continue")
    func resumes() async throws {
        let (path, task) = try await begin(bytes: 10)

        let first = try await patch(path, Array("01234".utf8), at: 0)
        let state = try await storage.scene.send("HEAD", path, as: "ulla")
        let second = try await patch(path, Array("56789".utf8), at: 5)

        #expect(first.status == 204 && first.headers["Upload-Offset"] == "5" && first.headers["Tus-Resumable"] == "1.0.0")
        #expect(state.status == 200 && state.headers["Upload-Offset"] == "5" && state.headers["Upload-Length"] == "10")
        #expect(state.headers["Cache-Control"] == "no-store")
        #expect(second.status == 204 && second.headers["Upload-Offset"] == "10")
        #expect(storage.volumes.content(of: task) == Array("0123456789".utf8))
    }

    @Test("wrong offsets, too many bytes, other versions and other media types are refused, and nothing is stored")
    func refuses() async throws {
        let (path, task) = try await begin(bytes: 4)

        let late = try await patch(path, [1], at: 3)
        let none = try await patch(path, [1], at: 0, ["upload-offset": "x"])
        let long = try await patch(path, [1, 2, 3, 4, 5], at: 0)
        let version = try await patch(path, [1], at: 0, ["tus-resumable": "0.2.2"])
        let json = try await patch(path, [1], at: 0, ["content-type": "application/json"])
        let form = try await patch(path, [1], at: 0, ["content-type": "text/plain"])
        let page = try await patch(path, [1], at: 0, ["host": "alpha:4443", "origin": "https://evil.example"])

        #expect(late.status == 409 && late.problem?.remedy?.whole == "Continue at byte 0.")
        #expect([none, long, version].map(\.status) == [400, 413, 412])
        #expect(json.status == 415 && json.problem?.remedy?.whole.contains(ResumableUpload.mediaType) == true && form.status == 415)
        #expect(page.status == 403)
        #expect(storage.volumes.content(of: task).isEmpty)
    }

    @Test("no other route accepts the media type of uploads")
    func onlyHere() async throws {
        let answer = try await storage.scene.send(
            "POST", "/v1/volumes", #"{"name": "a", "sizeMiB": 1}"#, headers: ["content-type": ResumableUpload.mediaType])

        #expect(answer.status == 415)
    }

    @Test("only accounts that may change the volume can send its bytes")
    func rights() async throws {
        let (path, _) = try await begin(bytes: 4)

        let viewer = try await patch(path, [1], at: 0, as: "vera")
        let manager = try await patch(path, [1], at: 0, as: "admin")
        await storage.scene.gateway.apply(
            .createAccount(AccountDefinition(name: "ugo", role: .user, token: Scene.digest("ugo-secret"))), Scene.admin)
        let stranger = try await patch(path, [1], at: 1, as: "ugo")

        #expect(viewer.status == 403 && manager.status == 204 && stranger.status == 404)
    }

    @Test("another server than the right one names the right one")
    func otherServer() async throws {
        let (path, task) = try await begin(bytes: 4)
        await storage.scene.gateway.apply(.released(server: ServerID(1), session: SessionNumber(1)), .server(ServerID(1)))
        try #require(await storage.scene.gateway.state.storageJobs[task]?.server == ServerID(2))

        let head = try await storage.scene.send("HEAD", path, as: "ulla")
        let sent = try await patch(path, [1], at: 0)

        for answer in [head, sent] {
            #expect(answer.status == 307 && answer.headers["Location"] == "https://10.0.0.2:4443\(path)")
        }
        #expect(sent.problem?.detail.contains("Server beta handles this upload.") == true)
    }

    @Test("without a server for the upload, the client can retry")
    func noServer() async throws {
        let (path, _) = try await begin(bytes: 4)
        for number in [1, 2] as [UInt64] {
            await storage.scene.gateway.apply(.released(server: ServerID(number), session: SessionNumber(1)), .server(ServerID(number)))
        }

        let answer = try await patch(path, [1], at: 0)

        #expect(answer.status == 503 && answer.problem?.kind == .notReady && answer.headers["Retry-After"] == "1")
    }

    @Test("a full disk and an ended upload are clear")
    func failures() async throws {
        let (path, task) = try await begin(bytes: 4)
        storage.volumes.fail(with: VolumeError(.full, "Repository main is full. Delete volumes there."))

        let full = try await patch(path, [1], at: 0)
        try await storage.end(task.number)
        let (ended, last) = (try await patch(path, [1], at: 0), try await patch(path, [], at: 4))
        let unknown = try await patch("/v1/uploads/1", [1], at: 0)

        #expect(full.status == 507 && full.problem?.detail.hasSuffix("Delete volumes there.") == true)
        // A tus client asks for the offset once more after its last byte.
        #expect(ended.status == 409 && last.status == 204)
        #expect(unknown.status == 404)
    }

    @Test("each account sends a limited number of files at once, and an ended request frees its place")
    func permits() async throws {
        let (path, _) = try await begin(bytes: 1_000)
        for offset in 0..<(2 * APILimits.uploadsOfPrincipal) {
            #expect(try await patch(path, [1], at: offset).status == 204)
        }
        let ulla = try #require(await storage.scene.gateway.state.account(named: "ulla")?.id)
        for _ in 0..<APILimits.uploadsOfPrincipal {
            guard case .kept(let ticket) = await storage.scene.service.uploadLimit.keep(for: .account(ulla), at: FakeClock.now) else {
                return #expect(Bool(false))
            }
            _ = await storage.scene.service.uploadLimit.take(ticket)
        }

        let refused = try await patch(path, [1], at: 2 * APILimits.uploadsOfPrincipal)

        #expect(refused.status == 429 && refused.headers["Retry-After"] != nil)
    }
}

@Suite("Uploads over a network", .timeLimit(.minutes(2)))
struct UploadNetworkTests {
    private static let length = 5 * 1_048_576 + 7

    private func head(_ method: String, _ task: TaskID, at offset: Int = 0, length: Int? = nil) -> [UInt8] {
        let body = length.map { "Content-Type: \(ResumableUpload.mediaType)\r\nContent-Length: \($0)\r\nUpload-Offset: \(offset)\r\n" }
        let bearer = "Authorization: Bearer admin-secret\r\nTus-Resumable: 1.0.0\r\n"
        return Array("\(method) /v1/uploads/\(task) HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\(bearer)\(body ?? "")\r\n".utf8)
    }

    /// Sends the beginning of a file, and then breaks the connection.
    private func sendPart(of file: [UInt8], _ task: TaskID, to port: Port, until isStored: @Sendable () -> Bool) async throws {
        let channel = try await port.connect()
        try await channel.executeThenClose { _, outbound in
            try await outbound.write(ByteBuffer(bytes: head("PATCH", task, length: file.count)))
            try await outbound.write(ByteBuffer(bytes: file.prefix(5 * 524_288 + 1_000)))
            while !isStored() { await Task.yield() }
        }
    }

    @Test("a broken upload continues where it stopped, and the server never holds more than a small part of the file")
    func survivesInterruption() async throws {
        let volumes = FakeVolumes()
        let file = (0..<Self.length).map { UInt8(truncatingIfNeeded: $0 &* 31 ^ $0 >> 9) }
        try await Port.with(volumes: volumes) { port in
            let storage = try await StorageScene(port.scene)
            let body = #"{"name": "a", "kind": "iso", "upload": {"bytes": \#(file.count)}}"#
            let made = try await storage.scene.send("POST", "/v1/volumes", body).document(VolumeDocument.self)
            let task = TaskID(try #require(made.task))
            volumes.expect(task)

            // When a client closes, SwiftNIO reads all that the kernel holds. So less than one part is left at that moment.
            try await sendPart(of: file, task, to: port) { volumes.content(of: task).count >= 2 * APILimits.uploadPartBytes }
            // The rest of what arrived is stored when the server notices the end of the connection.
            let deadline = ContinuousClock.now + .seconds(20)
            while volumes.parts.last ?? .max >= APILimits.uploadPartBytes, ContinuousClock.now < deadline { await Task.yield() }
            let state = try await port.exchange([head("HEAD", task)]).lowercased()
            let stored = volumes.content(of: task).count
            let answer = try await port.exchange([head("PATCH", task, at: stored, length: file.count - stored), Array(file[stored...])])

            #expect(stored > 1_048_576 && stored < file.count && state.contains("upload-offset: \(stored)\r\n"))
            #expect(answer.hasPrefix("HTTP/1.1 204") && answer.lowercased().contains("upload-offset: \(file.count)\r\n"))
            #expect(volumes.content(of: task) == file)
            // One read of the socket can also complete the TLS record of the read before it.
            #expect(volumes.parts.allSatisfy { $0 <= APILimits.uploadPartBytes + 131_072 + 16_384 })
        }
    }
}
