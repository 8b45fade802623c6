import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// One request for the file of an export. If this server does not see the repository, it fetches the file from another server, piece by
/// piece. A browser could not follow a redirect, because its session belongs to one address.
struct ExportDownload: Sendable {
    /// The file, and the servers that can read it now.
    private struct Source: Sendable {
        let place: VolumePlace
        let length: Int64
        let tag: String
        let isHere: Bool
        let others: [MemberDocument]
    }

    /// The tries for one piece, a second apart. So a download survives a short silence of a server.
    private static let tries = 3

    let api: PoolAPI
    let request: APIRequest

    func answer() async throws(APIRefusal) -> APIReply {
        let caller = try await api.callers.caller(of: request)
        guard request.query["piece"] == nil else { return try await pieceForServer(caller) }
        let source = try await api.reads.look(request, .linearizable, find).document
        let asked = requestedRange(of: source)
        let range = if let asked { asked } else { try offset(in: source)..<source.length }
        let name = source.place.label.name
        var headers = [
            ("Content-Type", "application/octet-stream"), ("Content-Disposition", "attachment; filename=\"\(name)\""),
            ("X-Content-Type-Options", "nosniff"), ("Cache-Control", "no-store"), ("Accept-Ranges", "bytes"),
            (APIHeader.entityTag, source.tag),
        ]
        if asked != nil { headers.append(("Content-Range", "bytes \(range.lowerBound)-\(range.upperBound - 1)/\(source.length)")) }
        func reply(_ content: APIReply.Content) -> APIReply {
            APIReply(status: asked == nil ? 200 : 206, headers: headers.map { APIReply.Header($0, $1) }, content: content)
        }
        guard request.method != "HEAD" else { return reply(.file(length: range.upperBound - range.lowerBound) { _ in }) }

        // The first piece comes before the head, so that a missing file gets a refusal with its cause.
        let first = try await seated(try await permit(for: caller)) { () throws(APIRefusal) in try await piece(of: range, source) }
        let ticket = try await permit(for: caller)
        api.audit.recordDownload(of: name, from: range.lowerBound, by: caller.principal, request)
        return reply(
            .file(length: range.upperBound - range.lowerBound) { send in
                try await seated(ticket) {
                    var (bytes, offset) = (first, range.lowerBound)
                    while !bytes.isEmpty {
                        offset += Int64(bytes.count)
                        let rest = offset..<range.upperBound
                        async let next = nextPiece(of: rest, after: source)
                        try await send(bytes)
                        bytes = try await next
                    }
                }
            })
    }

    /// Each download needs memory for its pieces.
    private func permit(for caller: Caller) async throws(APIRefusal) -> ConcurrencyLimit.Ticket {
        try await api.callers.keepPermit(
            among: api.downloadLimit, for: caller, "downloads", remedy: "Wait until one of the downloads has finished, then try again.")
    }

    private func seated<Value, Failure>(
        _ ticket: ConcurrencyLimit.Ticket, _ work: () async throws(Failure) -> Value
    ) async throws(Failure) -> Value {
        _ = await api.downloadLimit.take(ticket)
        do {
            let value = try await work()
            await api.downloadLimit.leave(ticket)
            return value
        } catch {
            await api.downloadLimit.leave(ticket)
            throw error
        }
    }

    // MARK: Finding

    @Sendable private func find(_ state: PoolView, _ context: AnswerContext) throws(APIRefusal) -> Source {
        let volume = try state.volume(atPath: request.parameter("name"), noun: "export")
        guard request.usable.sees(owner: volume.owner, group: volume.group) else {
            throw APIRefusal(
                .forbidden, cause: "This account is not allowed to download the \(volume.nounAndName).",
                remedy: ConsoleHandlers.remedyOfForbidden)
        }
        guard volume.export?.format != nil else { throw Self.notExported(volume.name.text) }
        guard volume.state == .ready, let repository = state.repository(volume.repository) else {
            throw APIRefusal(
                .conflict, cause: "The \(volume.nounAndName) is \(volume.wasReady ? "being deleted" : "not complete").",
                remedy: volume.wasReady ? "Export the machine again." : "Wait until its task has ended, then try again.")
        }
        let servers = state.servers(seeing: repository)
        return Source(
            place: VolumePlace(volume, in: repository.place),
            length: volume.fileBytes,
            tag: "\"\(volume.digest?.hexadecimal ?? volume.label.identity.description)\"",
            isHere: servers.contains { $0.id == context.answeredBy },
            others: servers.filter { $0.isSessionOpen && $0.isReachable }.map { MemberDocument($0) })
    }

    private func offset(in source: Source) throws(APIRefusal) -> Int64 {
        guard let text = request.query["from"] else { return 0 }
        guard let offset = Int64(text), (0...source.length).contains(offset) else {
            throw .badField("from", text, expected: "a number of bytes from 0 to \(source.length)")
        }
        return offset
    }

    /// Nil for the whole file. A server may ignore any `Range` (RFC 9110 §14.2), and this one knows only a single range with a beginning.
    private func requestedRange(of source: Source) -> Range<Int64>? {
        guard request.query["from"] == nil, request.headers["if-range"] ?? source.tag == source.tag,
            let text = request.headers["range"], text.hasPrefix("bytes=")
        else { return nil }
        let ends = text.dropFirst(6).split(separator: "-", omittingEmptySubsequences: false)
        guard ends.count == 2, let first = Int64(ends[0]), let last = ends[1].isEmpty ? .max : Int64(ends[1]), first <= last,
            first < source.length
        else { return nil }
        return first..<min(last, source.length - 1) + 1
    }

    static func notExported(_ name: String) -> APIRefusal {
        APIRefusal(
            .conflict, cause: "\"\(name)\" is not the file of an export, and cannot be downloaded.",
            remedy: RemedyDocument("Export the virtual machine that has it", command: "vm export NAME", action: "vm-export"))
    }

    // MARK: Pieces

    /// The other server has checked and recorded its own client.
    private func pieceForServer(_ caller: Caller) async throws(APIRefusal) -> APIReply {
        guard case .server = caller else {
            throw APIRefusal(.forbidden, cause: "Only the servers of the pool may ask for a piece.", remedy: "Omit `piece`.")
        }
        let source = try await api.reads.look(request, .stale, find).document
        // This server's state can be older or newer, so the name may belong to the file of another group here.
        guard request.query["piece"] == source.place.label.identity.description else {
            throw Self.notExported(source.place.label.name.text)
        }
        let bytes = try await read(try offset(in: source)..<source.length, source)
        return APIReply(status: 200, headers: [APIReply.Header("Content-Type", "application/octet-stream")], content: .bytes(bytes))
    }

    /// Checks the caller and the volume again. The name may belong to another file by now.
    private func nextPiece(of range: Range<Int64>, after former: Source) async throws -> [UInt8] {
        guard !range.isEmpty else { return [] }
        let source = try await api.reads.lookAgain(request, find)
        guard source.place == former.place else { throw Self.notExported(source.place.label.name.text) }
        return try await piece(of: range, source)
    }

    /// The beginning of a range. It is empty only if the range is.
    private func piece(of range: Range<Int64>, _ source: Source) async throws(APIRefusal) -> [UInt8] {
        if source.isHere || range.isEmpty { return try await read(range, source) }
        let label = source.place.label
        let path = ExportAPI.downloadVolume.path(label.name.text, query: ["from": "\(range.lowerBound)", "piece": "\(label.identity)"])
        for attempt in 0..<Self.tries where !source.others.isEmpty {
            if attempt > 0 { do { try await Task.sleep(for: .seconds(1)) } catch { break } }
            if let bytes = await api.monitoring.members?.read(path, from: source.others[attempt % source.others.count]), !bytes.isEmpty {
                return bytes.count > Self.count(of: range) ? Array(bytes.prefix(Self.count(of: range))) : bytes
            }
        }
        throw APIRefusal(
            .storageUnavailable, cause: "No server can read \(source.place.path) now.",
            remedy: RemedyDocument("Check which servers see the repository", command: "storage ls", action: "storage-ls"))
    }

    private func read(_ range: Range<Int64>, _ source: Source) async throws(APIRefusal) -> [UInt8] {
        guard !range.isEmpty else { return [] }
        do { return try await api.volumes.read(Self.count(of: range), at: range.lowerBound, of: source.place) } catch {
            throw APIRefusal(error)
        }
    }

    private static func count(of range: Range<Int64>) -> Int { Int(min(range.upperBound - range.lowerBound, Int64(ExportAPI.pieceBytes))) }
}
