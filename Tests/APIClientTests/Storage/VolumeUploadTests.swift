import APIDocuments
import Foundation
import NIOPosix
import OpenSSLTransport
import NIOHTTP1
import PoolModel
import Testing

@testable import APIClient

@Suite("Uploads")
struct VolumeUploadTests {
    /// A server that receives one file.
    private struct Receiver: Sendable {
        var content = ""
        var length: Int64
        var announced: String? = SHA256Digest(of: Array(VolumeUploadTests.text.utf8)).hexadecimal
        /// The address of the server, which is known after it has started.
        var address = ""
        var isUploadForgotten = false
        /// The number of further requests with bytes whose answers are lost.
        var lostAnswers = 0

        var volume: VolumeDocument {
            let isComplete = Int64(content.utf8.count) == length
            let digest = SHA256Digest(of: Array(content.utf8)).hexadecimal
            return VolumeDocument(
                name: "debian", id: 7, kind: "iso", repository: "OVS", path: "/OVS/iso/debian.iso", sizeMiB: 1,
                status: isComplete ? "ready" : "creating", task: isComplete ? nil : 7,
                uploadTo: isComplete ? nil : "https://\(address)/v1/uploads/7", sha256: isComplete ? digest : announced)
        }

        mutating func answer(_ request: HeardRequest) -> StandInReply {
            switch (request.method, request.path) {
            case (.GET, "/v1/volumes/debian"): return Self.answer(volume)
            case (.GET, "/v1/uploads/7"):
                return Self.answer(UploadDocument(volume: "debian", offset: Int64(content.utf8.count), length: length))
            case (.PATCH, "/v1/uploads/7"):
                let isInOrder = request.headers.first(name: "Upload-Offset") == String(content.utf8.count)
                guard isInOrder, request.headers.first(name: "Content-Type") == ResumableUpload.mediaType else { break }
                content += request.body
                guard lostAnswers == 0 else {
                    lostAnswers -= 1
                    return .hangUp
                }
                return .answer(status: 204, headers: ["Upload-Offset": String(content.utf8.count)], body: "")
            default: break
            }
            return Self.answer(ProblemDocument(.notFound, cause: "Nothing is here.", remedy: "Look elsewhere."), status: 404)
        }

        private static func answer(_ document: some Encodable, status: Int = 200) -> StandInReply {
            do {
                return .answer(status: status, body: String(decoding: try APIJSON.encode(document), as: UTF8.self))
            } catch {
                return .hangUp
            }
        }
    }

    /// Longer than the first pieces together.
    private static let text = String(repeating: "0123456789abcdef", count: 100_000)

    @Test("a file is sent in pieces, and its checksum is that of the server")
    func sends() async throws {
        try await withServer(length: Self.text.utf8.count) { client, path, server, receiver in
            let steps = Locked<[VolumeUpload.Step]>([])

            let volume = try await VolumeUpload(OutgoingFile(path: path), to: "debian", client).run { step in
                steps.withLockedValue { $0.append(step) }
            }

            #expect(volume.status == "ready")
            #expect(receiver.withLockedValue { $0.content } == Self.text)
            #expect(server.heard.count { $0.method == .PATCH } > 1)
            #expect(steps.withLockedValue { $0.starts(with: [.hashing(1_600_000), .sending(0)]) })
            #expect(steps.withLockedValue { $0.contains(.sending(Int64(Self.text.utf8.count))) })
        }
    }

    @Test("after a lost answer, the upload continues with the first byte that is missing")
    func continues() async throws {
        try await withServer(length: Self.text.utf8.count) { client, path, _, receiver in
            receiver.withLockedValue { $0.lostAnswers = 2 }

            let volume = try await VolumeUpload(OutgoingFile(path: path), to: "debian", client).run { _ in }

            #expect(volume.status == "ready")
            #expect(receiver.withLockedValue { $0.content } == Self.text)
        }
    }

    @Test("a new command continues an upload")
    func continuesFormerPart() async throws {
        try await withServer(length: Self.text.utf8.count) { client, path, server, receiver in
            receiver.withLockedValue { $0.content = String(Self.text.prefix(1_000_000)) }
            let volume = try await VolumeUpload(OutgoingFile(path: path), to: "debian", client).run { _ in }
            let sent = server.heard.filter { $0.method == .PATCH }.reduce(0) { $0 + $1.body.utf8.count }

            #expect(volume.status == "ready" && sent == 600_000)
        }
    }

    @Test(
        "another file with the same name and length gets no bytes, and is not deleted",
        arguments: [0, 1_600_000], [String(repeating: "0", count: 64), nil])
    func sparesOtherFile(arrived: Int, announced: String?) async throws {
        try await withServer(length: Self.text.utf8.count) { client, path, server, receiver in
            receiver.withLockedValue { $0.content = String(repeating: "X", count: arrived) }
            receiver.withLockedValue { $0.announced = announced }

            let error = await #expect(throws: ClientError.self) {
                try await VolumeUpload(OutgoingFile(path: path), to: "debian", client).run { _ in }
            }

            let command = arrived == 0 ? "`ovm task cancel 7`" : "`ovm iso delete debian`"
            #expect(error?.message.contains(command) == true)
            #expect(server.heard.allSatisfy { $0.method == .GET })
        }
    }

    @Test("a file of another length is refused before anything is sent")
    func refusesOtherFile() async throws {
        try await withServer(length: 12) { client, path, server, _ in
            let error = await #expect(throws: ClientError.self) {
                try await VolumeUpload(OutgoingFile(path: path), to: "debian", client).run { _ in }
            }

            #expect(error?.message.contains("Continue that upload with the right file") == true && error?.exitCode == 1)
            #expect(!server.heard.contains { $0.method == .PATCH })
        }
    }

    @Test("if no server receives anything for too long, the command says how to continue")
    func givesUp() async throws {
        try await withServer(length: Self.text.utf8.count) { client, path, _, receiver in
            receiver.withLockedValue { $0.address = "127.0.0.1:1" }
            var rhythm = UploadRhythm()
            rhythm.timeout = .zero
            let upload = VolumeUpload(try OutgoingFile(path: path), to: "debian", client, rhythm: rhythm)

            let error = await #expect(throws: ClientError.self) { try await upload.run { _ in } }

            #expect(error?.message.hasSuffix("To continue the upload later, repeat the command.") == true, "\(error?.message ?? "")")
        }
    }

    @Test("the pieces grow on a fast connection and shrink on a slow one, within their limits")
    func adaptsPieces() {
        var size = PieceSize()
        for _ in 0..<20 { size.adapt(to: .milliseconds(10)) }
        #expect(size.bytes == PieceSize.range.upperBound)

        size.adapt(to: .seconds(1))
        #expect(size.bytes == PieceSize.range.upperBound)

        for _ in 0..<20 { size.adapt(to: .seconds(5)) }
        #expect(size.bytes == PieceSize.range.lowerBound)
    }

    @Test("a missing or empty file and a folder are refused with a cause and a remedy", arguments: ["/nowhere/a.iso", "/dev/null", "/tmp"])
    func refusesFiles(_ path: String) async throws {
        let error = #expect(throws: ClientError.self) { try OutgoingFile(path: path) }

        #expect(error?.message.hasPrefix(path) == true && error?.exitCode == 1, "\(error?.message ?? "")")
    }

    private func withServer(
        length: Int, _ claim: (PoolClient, String, StandInServer, Locked<Receiver>) async throws -> Void
    ) async throws {
        let receiver = Locked(Receiver(length: Int64(length)))
        let pool = try StandInPool()
        let server = try await StandInServer(pool) { request, _ in receiver.withLockedValue { $0.answer(request) } }
        let address = server.address.description
        receiver.withLockedValue { $0.address = address }
        let path = FileManager.default.temporaryDirectory.appending(path: "ovm-\(UUID().uuidString).iso").path
        defer { unlink(path) }
        try Self.text.write(toFile: path, atomically: false, encoding: .utf8)
        let client = try PoolClient(file: pool.file(["alpha": server]), eventLoopGroup: MultiThreadedEventLoopGroup.singleton)
        try await claim(client, path, server, receiver)
        await client.shutdown()
        try await server.stop()
    }
}
