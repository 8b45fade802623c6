import APIDocuments
import PoolModel
import PoolStateMachine
import Synchronization
import Testing

@testable import APIServer
@testable import PoolRequests

/// Server beta. It records the requests, and answers them with the given statuses. Then it is silent.
private final class OtherServer: MemberForwarding {
    private let statuses: Mutex<[Int]>
    let requests = Mutex<[String]>([])

    init(_ statuses: [Int]) { self.statuses = Mutex(statuses) }

    func line(to server: MemberDocument, token: String) -> MemberForwarding.Line {
        { [self] method, _, headers, body in
            let offset = headers.first { $0.name == "Upload-Offset" }.flatMap { Int($0.value) } ?? 0
            let count = body?.count ?? 0
            requests.withLock { $0.append("\(server.name) \(token) \(method) \(offset)+\(count)") }
            guard let status = statuses.withLock({ $0.isEmpty ? nil : $0.removeFirst() }) else { return nil }
            let fields = [APIReply.Header("upload-offset", "\(offset + count)"), APIReply.Header("Set-Cookie", "a=b")]
            return APIReply(status: status, headers: fields, content: .bytes([]))
        }
    }
}

/// An upload of 10 bytes that belongs to ulla. Beta receives it, and alpha answers the requests.
private struct UploadScene {
    let beta: OtherServer
    let scene: Scene
    let path: String

    var requests: [String] { beta.requests.withLock { $0 } }

    init(answering statuses: [Int], owner: String = "ulla") async throws {
        beta = OtherServer(statuses)
        scene = try await StorageScene(try await Scene(forwarding: beta)).scene
        let made = try await scene.send("POST", "/v1/volumes", #"{"name": "debian", "kind": "iso", "upload": {"bytes": 10}}"#, as: owner)
        let task = try #require(try made.document(VolumeDocument.self).task)
        path = "/v1/uploads/\(task)"
        await scene.gateway.apply(.released(server: ServerID(1), session: SessionNumber(1)), .server(ServerID(1)))
    }

    static func headers(at offset: Int) -> [String: String] {
        ["cookie": "__Host-ovm-session=ulla-secret", "content-type": ResumableUpload.mediaType, "upload-offset": "\(offset)"]
    }

    func send(_ method: String, _ bytes: [UInt8] = [], at offset: Int = 0, _ more: [String: String] = [:]) async throws -> Scene.Answer {
        try await scene.send(method, path, bytes: bytes, as: "ulla", headers: Self.headers(at: offset).merging(more) { $1 })
    }

    /// Sends a body that arrives in several parts.
    func send(parts: [[UInt8]]) async throws -> APIReply {
        let pass: APIRequest.BodyPassing = { _, receive throws(APIRefusal) in
            for part in parts { try await receive(part) }
        }
        let request = try APIRequest(
            method: "PATCH", target: path, headers: NamedTexts(Self.headers(at: 0)), credential: .bearer(Scene.digest("ulla-secret")),
            passBody: pass
        ) { _ throws(APIRefusal) in [] }
        return await scene.service.reply(to: request)
    }
}

@Suite("Uploads of browsers through another server")
struct PassedUploadTests {
    @Test("a browser's requests reach the right server with its own token, and only known header fields come back")
    func passes() async throws {
        let upload = try await UploadScene(answering: [200, 204, 204])

        let answers = [
            try await upload.send("HEAD"), try await upload.send("PATCH", [1, 2], at: 3), try await upload.send("PATCH", at: 5),
        ]

        #expect(answers.map(\.status) == [200, 204, 204])
        #expect(answers[1].headers == ["upload-offset": "5"])
        #expect(upload.requests == ["beta ulla-secret GET 0+0", "beta ulla-secret PATCH 3+2", "beta ulla-secret PATCH 5+0"])
    }

    @Test("each part is a request of its own, and the first refusal ends the upload")
    func parts() async throws {
        let upload = try await UploadScene(answering: [204, 410, 204])

        let reply = try await upload.send(parts: [[1, 2], [3, 4, 5], [6]])

        #expect(reply.status == 410)
        #expect(upload.requests == ["beta ulla-secret PATCH 0+2", "beta ulla-secret PATCH 2+3"])
        #expect(await upload.scene.service.uploadLimit.watched == 0)
    }

    @Test("the browser can retry if the other server is silent, or has lost the job", arguments: [[], [307], [204]] as [[Int]])
    func retries(statuses: [Int]) async throws {
        let upload = try await UploadScene(answering: statuses)

        let reply = try await upload.send(parts: [[1], [2]])

        #expect(reply.status == 503 && reply.headers.contains(APIReply.Header("Retry-After", "1")))
        #expect(await upload.scene.service.uploadLimit.watched == 0)
    }

    @Test("a request with a bearer token is never passed on, so none travels in a circle")
    func redirects() async throws {
        let upload = try await UploadScene(answering: [204])

        let answer = try await upload.send("PATCH", [1], ["authorization": "Bearer ulla-secret"])

        #expect(answer.status == 307 && upload.requests.isEmpty)
    }

    @Test("a foreign upload and too many bytes are refused before anything is passed on")
    func refuses() async throws {
        let (foreign, own) = (try await UploadScene(answering: [204], owner: "admin"), try await UploadScene(answering: [204]))

        let statuses = [try await foreign.send("PATCH", [1]).status, try await own.send("PATCH", [1, 2], at: 9).status]

        #expect(statuses == [404, 413] && foreign.requests.isEmpty && own.requests.isEmpty)
    }
}
