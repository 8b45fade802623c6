import PoolMessages
import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// Uploads with tus 1.0. The server that works on the job receives the bytes, and all others name it. For a browser they
/// pass the request on.
struct UploadHandlers: Handlers {
    static let routes = [
        Route(API.showUpload, showUpload),
        Route(API.receiveUpload, receiveUpload),
    ]

    let api: PoolAPI

    /// An upload that this server receives or passes on.
    private struct ExpectedUpload: Sendable {
        let job: TaskID
        let volume: VolumeName
        let length: Int64
        /// The number of bytes that have arrived.
        var offset: Int64
        /// Nil if this server receives the bytes. Otherwise `offset` is unknown.
        var passed: PassedUpload?
    }

    func showUpload(_ request: APIRequest) async throws(APIRefusal) -> Reply<UploadDocument> {
        try Self.checkProtocol(of: request)
        let (upload, read) = try await expectedUpload(request)
        if let passed = upload.passed {
            return Reply(otherwise: try await withPermit(for: request) { () async throws(APIRefusal) in try await passed.show() })
        }
        let document = UploadDocument(volume: upload.volume.text, offset: upload.offset, length: upload.length)
        return Reply(document, read, headers: Self.headers(of: upload) + [APIReply.Header("Cache-Control", "no-store")])
    }

    /// Receives a part of a file, or all of it. The client may send any number of such requests, one after the other.
    func receiveUpload(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try Self.checkProtocol(of: request)
        let text = request.headers[ResumableUpload.offsetHeader.lowercased()] ?? ""
        guard let offset = Int64(text), offset >= 0 else {
            throw .badField(ResumableUpload.offsetHeader, text, expected: "the offset that a HEAD request for this upload returns")
        }
        var (upload, read) = try await expectedUpload(request)
        guard upload.passed != nil || offset == upload.offset else { throw Self.wrongOffset(offset, expected: upload.offset) }
        let left = max(0, upload.length - offset)
        guard request.headers["content-length"].flatMap({ Int64($0) }) ?? 0 <= left else { throw Self.tooLong(upload.length) }
        let sender = try await callers.caller(of: request).principal
        func record() { api.audit.recordPart(of: upload.volume, in: upload.job, from: offset, by: sender, request) }
        if let passed = upload.passed {
            return try await withPermit(for: request) { () async throws(APIRefusal) in
                record()
                return try await passed.receive(request, at: offset)
            }
        }
        func receive(_ part: [UInt8]) async throws(APIRefusal) {
            guard Int64(part.count) <= upload.length - upload.offset else { throw Self.tooLong(upload.length) }
            api.metrics.received(bodyOf: part.count)
            upload.offset = try await store(part, of: upload)
        }
        try await withPermit(for: request) { () async throws(APIRefusal) in
            record()
            try await request.passBody(inPartsOf: APILimits.uploadPartBytes, to: receive)
        }
        return APIReply(status: 204, headers: Self.headers(of: upload) + APIReply.headers(of: read.meta), content: .bytes([]))
    }

    private func store(_ part: [UInt8], of upload: ExpectedUpload) async throws(APIRefusal) -> Int64 {
        do throws(VolumeError) {
            return try await api.volumes.receive(part, at: upload.offset, for: upload.job)
        } catch {
            if case .wrongOffset(let expected) = error.kind { throw Self.wrongOffset(upload.offset, expected: expected) }
            throw APIRefusal(error)
        }
    }

    private static func headers(of upload: ExpectedUpload) -> [APIReply.Header] {
        [
            APIReply.Header(ResumableUpload.versionHeader, ResumableUpload.version),
            APIReply.Header(ResumableUpload.offsetHeader, String(upload.offset)),
            APIReply.Header(ResumableUpload.lengthHeader, String(upload.length)),
        ]
    }

    /// Refuses other versions of the protocol. People who look at an upload send none.
    private static func checkProtocol(of request: APIRequest) throws(APIRefusal) {
        guard let version = request.headers[ResumableUpload.versionHeader.lowercased()], version != ResumableUpload.version else { return }
        throw APIRefusal(
            .preconditionFailed, cause: "This server does not support version \(APIRefusal.shown(version)) of the tus upload protocol.",
            remedy: "Use version \(ResumableUpload.version).")
    }

    // MARK: Finding

    /// Finds the upload of a request, and the number of its bytes that have arrived.
    ///
    /// - Throws: a refusal with the address of the right server, if another one receives it and the client is no browser.
    private func expectedUpload(_ request: APIRequest, looks: Int = APILimits.uploadLooks) async throws(APIRefusal) -> (
        ExpectedUpload, Reading<ExpectedUpload>
    ) {
        let id = request.parameter("id")
        let read = try await reads.look(request, .linearizable) { state, context throws(APIRefusal) in
            // A tus client asks once more after the last byte.
            if let (task, volume) = try state.completeUpload(atPath: id) {
                return ExpectedUpload(job: task, volume: volume.name, length: volume.fileBytes, offset: volume.fileBytes)
            }
            let (job, volume, length) = try state.upload(atPath: id)
            guard request.usable.sees(owner: volume.owner, group: volume.group) else {
                throw APIRefusal(
                    .forbidden, cause: "This account is not allowed to change the \(volume.nounAndName).",
                    remedy: ConsoleHandlers.remedyOfForbidden)
            }
            guard let server = job.server else { throw Self.withoutServer(job.id, cause: state.task(job.id)?.cause.words ?? "") }
            guard server == context.answeredBy else {
                let passed = state.server(server).flatMap {
                    PassedUpload(request, of: job.id, to: MemberDocument($0), through: api.forwarding)
                }
                if let passed { return ExpectedUpload(job: job.id, volume: volume.name, length: length, offset: 0, passed: passed) }
                throw .elsewhere(state.server(server), request.path, "Server \(state.name(of: server)) handles this upload.")
            }
            return ExpectedUpload(job: job.id, volume: volume.name, length: length, offset: 0)
        }
        var upload = read.document
        guard upload.passed == nil, upload.offset < upload.length else { return (upload, read) }
        if let offset = await api.volumes.received(for: upload.job) {
            upload.offset = offset
            return (upload, read)
        }
        // The agent may have learned of a new upload only milliseconds ago, or may be reporting its end.
        do { try await Task.sleep(for: APILimits.uploadPause) } catch { throw Self.uploadNotReady }
        guard looks > 1 else { throw Self.uploadNotReady }
        return try await expectedUpload(request, looks: looks - 1)
    }

    private static var uploadNotReady: APIRefusal {
        uploadNotReady("This server is not ready to receive the upload yet.", remedy: "Try again.")
    }

    static func withoutServer(_ task: TaskID, cause: String) -> APIRefusal {
        uploadNotReady(
            "The pool cannot receive the file for task \(task) yet. \(cause)", remedy: "Send the file again when a server is available.")
    }

    static func uploadNotReady(_ cause: String, remedy: String) -> APIRefusal {
        var refusal = APIRefusal(.notReady, cause: APIRefusal.sentence(cause), remedy: remedy)
        refusal.retryAfterSeconds = APILimits.retryAfterSeconds
        return refusal
    }

    // MARK: Refusals

    static func wrongOffset(_ offset: Int64, expected: Int64) -> APIRefusal {
        APIRefusal(
            .conflict, cause: "The server has received \(expected) bytes of the file, but this request starts at byte \(offset).",
            remedy: "Continue at byte \(expected).")
    }

    static func tooLong(_ length: Int64) -> APIRefusal {
        APIRefusal(
            .tooLarge, cause: "The file is larger than the \(length) bytes that were declared when the upload began.",
            remedy: "Cancel the upload's task, then upload the file again.")
    }

    static func endedUpload(_ task: TaskID, _ state: PoolTaskState, cause: Message) -> APIRefusal {
        APIRefusal(
            .gone, cause: "The upload (task \(task)) has already ended\(state == .failed ? " with an error" : "").",
            remedy: cause.isEmpty
                ? ListHint.volumes.remedy("Check whether the file is complete.") { "To see whether the file is complete, use \($0)." }
                : cause.advice)
    }

    /// Takes a seat for a request that sends a part of a file, or is passed on. Each one needs memory or a connection.
    private func withPermit<Value>(for request: APIRequest, _ work: () async throws(APIRefusal) -> Value) async throws(APIRefusal) -> Value
    {
        let caller = try await callers.caller(of: request)
        let ticket = try await callers.keepPermit(
            among: api.uploadLimit, for: caller, "uploads", remedy: "Wait until one of the uploads has finished, then try again.")
        _ = await api.uploadLimit.take(ticket)
        do throws(APIRefusal) {
            let value = try await work()
            await api.uploadLimit.leave(ticket)
            return value
        } catch {
            await api.uploadLimit.leave(ticket)
            throw error
        }
    }
}

extension PoolView {
    /// Nil unless the path names an upload that has succeeded.
    fileprivate func completeUpload(atPath text: String) throws(APIRefusal) -> (TaskID, Volume)? {
        let task = try task(atPath: text)
        guard task.state == .done, task.kind == .createVolume, case .volume(let id) = task.subject, let volume = volume(id),
            volume.fileBytes > 0
        else { return nil }
        return (task.id, volume)
    }

    /// Finds the upload that a path names by its task.
    fileprivate func upload(atPath text: String) throws(APIRefusal) -> (StorageJob, Volume, length: Int64) {
        let task = try task(atPath: text)
        if let job = storageJob(task.id), case .make(let id, .upload(let length, _)) = job.subject, let volume = volume(id) {
            return (job, volume, length)
        }
        guard task.state.hasEnded else {
            throw APIRefusal(
                .notFound, cause: "Task \(task.id) is not an upload.",
                remedy:
                    """
                    To find the upload URL of a disk or an ISO file, send GET /v1/volumes/{name} and read the field `uploadTo`.
                    """
            )
        }
        throw UploadHandlers.endedUpload(task.id, task.state, cause: task.cause)
    }
}

extension APIRefusal {
    /// The refusal with the address of a server that can answer.
    static func elsewhere(_ server: Server?, _ path: String, _ cause: String) -> APIRefusal {
        let address = server.map { "https://\($0.apiAddress)\(path)" }
        var refusal = APIRefusal(.elsewhere, cause: cause, remedy: "Send the request to \(address ?? "that server").")
        refusal.location = address
        return refusal
    }

    init(_ error: VolumeError) {

        let kind: ProblemKind =
            switch error.kind {
            case .unknownUpload: .gone
            case .wrongOffset: .conflict
            case .full, .interrupted, .oldCopy, .other: .storageUnavailable
            }
        let shown = Message.foreign(error.message).shown
        self.init(kind, cause: shown.sentence ?? "", remedy: shown.remedy)
    }
}
