package import APIDocuments
import NIOCore
import NIOHTTP1
import PoolModel

/// Sends a file to the server that makes a volume of it (tus 1.0).
///
/// If the connection breaks or another server takes over, the upload continues with the first byte that is missing there.
package struct VolumeUpload: Sendable {
    /// The present step of an upload, with the number of bytes from the beginning of the file.
    package enum Step: Hashable, Sendable {
        /// Reads the file for its checksum.
        case hashing(Int64)
        /// These bytes have arrived.
        case sending(Int64)
        /// All bytes have arrived, and the server completes the volume.
        case completing
        /// Nothing can be sent now. `cause` is a sentence.
        case waiting(cause: String)
    }

    private let client: PoolClient
    private let volume: String
    private let file: OutgoingFile
    private let rhythm: UploadRhythm

    package init(_ file: OutgoingFile, to volume: String, _ client: PoolClient, rhythm: UploadRhythm = UploadRhythm()) {
        self.client = client
        self.volume = volume
        self.file = file
        self.rhythm = rhythm
    }

    /// Returns the SHA-256 that the request for the volume must announce. Only the first call reads the file.
    package func digest(_ report: (Step) -> Void) async throws(ClientError) -> String {
        while true {
            if let digest = await file.digest { return digest.hexadecimal }
            guard !Task.isCancelled else { throw .cancelled }
            report(.hashing(try await file.hashMore()))
        }
    }

    /// Sends the file, and waits until the volume is ready or has failed.
    package func run(_ report: (Step) -> Void) async throws(ClientError) -> VolumeDocument {
        let digest = try await self.digest(report)
        var lastSuccess = ContinuousClock.now
        var arrived: Int64 = 0
        var pause = rhythm.firstPause
        while true {
            do {
                let present = try await client.volume(volume)
                try Self.require(digest, of: present)
                guard present.status == "creating" else { return present }
                try await advance(present, isSent: arrived == file.length) { step in
                    if case .sending(let count) = step {
                        arrived = count
                        lastSuccess = .now
                        pause = rhythm.firstPause
                    }
                    report(step)
                }
                lastSuccess = .now
            } catch {
                let cause = try Self.causeOfPause(error)
                guard ContinuousClock.now - lastSuccess < rhythm.timeout else {
                    let part = "\(QuantityText.bytes(arrived)) of \(QuantityText.bytes(file.length))"
                    throw .taskFailed(
                        cause: "The upload of \"\(volume)\" stopped at \(part). \(cause) To continue the upload later, repeat the command.")
                }
                // A server forgets the upload as soon as it has all bytes.
                report(arrived == file.length ? .completing : .waiting(cause: cause))
            }
            do { try await Task.sleep(for: pause) } catch { throw .cancelled }
            // A server usually completes a volume within a second, and the command should not notice that much later.
            pause = min(pause * 3 / 2, rhythm.longestPause)
        }
    }

    /// Sends all bytes that are missing, or waits for the server.
    ///
    /// - Parameter isSent: whether all bytes have arrived before. They may be missing again after the server was lost.
    private func advance(_ present: VolumeDocument, isSent: Bool, _ report: (Step) -> Void) async throws {
        guard let place = present.uploadTo else {
            guard !isSent else { return report(.completing) }
            var cause: String?
            if let task = present.task { cause = try await client.task(task).wholeCause }
            return report(.waiting(cause: cause ?? "No server can receive the file at the moment."))
        }
        guard let address = WebAddress(place) else {
            throw ClientError.badAnswer(cause: "The pool sent an invalid address for the upload: \(place).")
        }
        let state = try await ask(ClientRequest(.GET, address.target), at: address)
        let begun = try PoolClient.decode(UploadDocument.self, from: state)
        guard begun.length == file.length else {
            throw ClientError.badRequest(
                cause: """
                    An earlier upload of "\(volume)" is unfinished. That upload was for a file of \(begun.length) bytes, but this file has \
                    \(file.length) bytes. Continue that upload with the right file, or upload this file under another name.
                    """)
        }
        if !isSent || begun.offset < begun.length { try await send(from: begun.offset, to: address, report) }
        report(.completing)
    }

    /// Refuses the volume of another file. The name can pass to such a volume at any time, but the address of an upload cannot.
    private static func require(_ digest: String, of volume: VolumeDocument) throws(ClientError) {
        guard volume.sha256 != digest else { return }
        if volume.status == "creating" {
            let cancelling = volume.task.map { " If nobody needs the unfinished file, run `ovm task cancel \($0)` to free the name." } ?? ""
            throw .badRequest(
                cause: """
                    The pool has an unfinished file named "\(volume.name)", whose checksum is unknown or differs from that of your file. \
                    Upload your file under another name.\(cancelling)
                    """)
        }
        guard volume.status == "ready", let other = volume.sha256 else { return }
        throw .badRequest(
            cause: """
                The pool already has a different file named "\(volume.name)" (SHA-256 \(other)). Delete the file in the pool with \
                `\(VolumeText.deletion(of: volume))`, or upload your file under another name.
                """)
    }

    private func send(from start: Int64, to address: WebAddress, _ report: (Step) -> Void) async throws {
        var offset = start
        var size = PieceSize()
        var piece = try await file.piece(at: offset, count: size.bytes)
        report(.sending(offset))
        while piece.readableBytes > 0 {
            let end = offset + Int64(piece.readableBytes)
            let count = size.bytes
            // The next piece is read while this one is sent.
            async let next = file.piece(at: end, count: count)
            let begin = ContinuousClock.now
            offset = try await send(piece, at: offset, to: address)
            size.adapt(to: ContinuousClock.now - begin)
            report(.sending(offset))
            guard offset == end else { throw UploadPause(cause: "The server did not receive all the data that was sent.") }
            piece = try await next
        }
    }

    /// - Returns: the number of bytes that have arrived in all.
    private func send(_ piece: ByteBuffer, at offset: Int64, to address: WebAddress) async throws -> Int64 {
        let headers = [
            ("Content-Type", ResumableUpload.mediaType), (ResumableUpload.versionHeader, ResumableUpload.version),
            (ResumableUpload.offsetHeader, String(offset)),
        ]
        var request = ClientRequest(.PATCH, address.target, headers: headers)
        request.body = piece
        let answer = try await ask(request, at: address)
        guard let text = answer.headers.first(name: ResumableUpload.offsetHeader), let arrived = Int64(text) else {
            throw ClientError.badAnswer(cause: "The server did not report how much of the file has arrived.")
        }
        return arrived
    }

    /// Sends a request to the server that receives the file, and to no other.
    private func ask(_ request: ClientRequest, at address: WebAddress) async throws -> ClientResponse {
        let response = try await client.query.attempt(request, at: address.server)
        guard response.status >= 300 else { return response }
        let problem = try PoolClient.decode(ProblemDocument.self, from: response)
        switch problem.kind {
        case .elsewhere, .notReady, .noMaster, .outcomeUnknown, .notFound, .gone, .conflict, .storageUnavailable, .tooMany,
            .unauthenticated:
            // The volume is read again before the next attempt. That also finds another server, the right offset, a new token, and the end
            // of the task after the last byte.
            throw UploadPause(cause: problem.whole)
        default: throw ClientError.problem(problem)
        }
    }

    /// Returns the sentence for people if the upload can continue after this error. Throws all other errors.
    private static func causeOfPause(_ error: any Error) throws(ClientError) -> String {
        switch error {
        case let pause as UploadPause: return pause.cause
        case AttemptFailure.cancelled: throw .cancelled
        case is CancellationError: throw .cancelled
        case AttemptFailure.tooLarge(let limit): return "The server sent an oversized HTTP response (more than \(limit) bytes)."
        case let failure as AttemptFailure:
            return SentenceText.of("The connection to the server failed", cause: ConnectionFailureText.text(of: failure))
        case let error as ClientError where error.meansNothingDone: return "No Server Pool Master can be reached."
        case ClientError.problem(let problem) where problem.kind == .notFound:
            throw .taskFailed(
                cause: "Somebody cancelled the upload or deleted the unfinished file. To restart the upload, run the same command again.")
        case let error as ClientError: throw error
        default: throw ClientError.unexpected(error, in: "The upload")
        }
    }
}

/// The reason why an upload cannot continue at this moment.
private struct UploadPause: Error {
    let cause: String
}

/// The pauses of an upload.
package struct UploadRhythm: Hashable, Sendable {
    /// The pauses before the volume is read again. Each one is half as long again as the one before.
    package var firstPause = Duration.milliseconds(50)
    package var longestPause = Duration.seconds(1)
    /// The time without any success after which the command gives up.
    package var timeout = Duration.seconds(300)

    package init() {}
}

/// The number of bytes in one request. It follows the speed of the connection, so that a request takes about a second.
struct PieceSize: Hashable, Sendable {
    private(set) var bytes = Self.range.lowerBound

    static let range = 262_144...16_777_216

    mutating func adapt(to time: Duration) {
        if time < .milliseconds(500) {
            bytes = min(bytes * 2, Self.range.upperBound)
        } else if time > .seconds(2) {
            bytes = max(bytes / 2, Self.range.lowerBound)
        }
    }
}
