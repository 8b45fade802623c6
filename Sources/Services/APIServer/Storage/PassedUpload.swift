package import APIDocuments
import PoolModel
import PoolRequests

/// Sends requests to the query ports of other members, with the token of a client.
package protocol MemberForwarding: Sendable {
    /// Sends one request, and never repeats or redirects it. Returns nil if no whole answer arrives in time.
    typealias Line = @Sendable (_ method: String, _ path: String, _ headers: [APIReply.Header], _ body: [UInt8]?) async -> APIReply?

    /// Returns a line that accepts only the key of this member. Its requests share a connection, which ends with the line.
    func line(to server: MemberDocument, token: String) -> Line
}

/// One request of a browser for an upload that another server receives. A browser cannot follow a redirect to that server, because its
/// session belongs to one address.
///
/// The other server gets the token in `Authorization`, and passes on only requests with a cookie. So a request cannot travel in a circle.
struct PassedUpload: Sendable {
    private let line: MemberForwarding.Line
    private let server: String
    private let path: String

    /// The header fields of the other server that the browser gets.
    static let returnedHeaders = Set(
        [
            "Content-Type", "Cache-Control", "Retry-After", "WWW-Authenticate", ResumableUpload.versionHeader, ResumableUpload.offsetHeader,
            ResumableUpload.lengthHeader, APIHeader.master, APIHeader.term, APIHeader.index, APIHeader.servers,
        ].map { $0.lowercased() })

    /// Nil unless the credential of the request is the cookie of a session.
    init?(_ request: APIRequest, of job: TaskID, to server: MemberDocument, through members: (any MemberForwarding)?) {
        guard let members, request.headers["authorization"] == nil, let token = SessionCookie.token(in: request.headers) else { return nil }
        line = members.line(to: server, token: token)
        self.server = server.name
        path = API.showUpload.path(job.description)
    }

    /// Asks with GET also for HEAD, because a refusal has its cause in the body.
    func show() async throws(APIRefusal) -> APIReply { try await send("GET", [], nil) }

    /// Sends each part of the body as a request of its own. So this server holds only one part, and a slow browser keeps no request of the
    /// other server waiting.
    func receive(_ request: APIRequest, at start: Int64) async throws(APIRefusal) -> APIReply {
        var offset = start
        var last: APIReply?
        func pass(_ part: [UInt8]) async throws(APIRefusal) {
            let answer = try await store(part, at: offset)
            last = answer
            // This error only stops the reading. The browser gets the refusal of the other server.
            guard answer.status == 204 else { throw unanswered }
            offset += Int64(part.count)
        }
        do throws(APIRefusal) {
            try await request.passBody(inPartsOf: APILimits.uploadPartBytes, to: pass)
        } catch {
            guard let last, last.status != 204 else { throw error }
        }
        if let last { return last }
        return try await store([], at: offset)
    }

    private func store(_ part: [UInt8], at offset: Int64) async throws(APIRefusal) -> APIReply {
        let headers = [
            APIReply.Header("Content-Type", ResumableUpload.mediaType), APIReply.Header(ResumableUpload.offsetHeader, String(offset)),
        ]
        return try await send("PATCH", headers, part)
    }

    private func send(_ method: String, _ headers: [APIReply.Header], _ body: [UInt8]?) async throws(APIRefusal) -> APIReply {
        // After a 307 the job has a new server, which the next request of the browser finds.
        guard var answer = await line(method, path, headers, body), answer.status != 307 else { throw unanswered }
        answer.headers.removeAll { !Self.returnedHeaders.contains($0.name.lowercased()) }
        return answer
    }

    private var unanswered: APIRefusal {
        UploadHandlers.uploadNotReady(
            "Server \(server) handles this upload, but does not accept it now.", remedy: "Continue the upload in a moment.")
    }
}
