import AgentCore
import AgentPorts
import APIDocuments
import PoolRequests
import WebPages

/// The files of the web UI. They are the same for everybody, so they need no credential.
struct WebPageHandlers: Handlers {
    let api: PoolAPI

    private static let root = "/ui/"
    private static let assets = "/ui/assets/"

    /// Answers a request for the web UI. Nil for all other requests.
    ///
    /// The pages have no routes, because they read the path and the query themselves. So every path and every query is valid.
    func page(for request: APIRequest) throws(APIRefusal) -> APIReply? {
        let path = request.path
        guard path == "/" || path == "/ui" || path.hasPrefix(Self.root) else { return nil }
        guard ["GET", "HEAD"].contains(request.method) else {
            throw RouteTable.wrongMethod(request.method, path, allowed: ["GET", "HEAD"])
        }
        guard let pages = api.pages else { return .text(Self.absence, status: 404) }
        guard path != "/" else { return APIReply(status: 303, headers: [APIReply.Header("Location", Self.root)], content: .bytes([])) }
        var (name, isForEver) = ("index.html", false)
        if path.hasPrefix(Self.assets) { (name, isForEver) = Self.asset(path.dropFirst(Self.assets.count), of: pages) }
        guard let file = pages.file(at: name) else {
            throw APIRefusal(
                .notFound, cause: "The web UI has no file \(APIRefusal.shown(name)).",
                remedy: "Your page may be from another version of ovm. Reload the page.")
        }
        let isCompressed = AnswerCompression.acceptsGzip(request.headers["accept-encoding"] ?? "")
        let whole = Self.reply(file, isForEver: isForEver, isCompressed: isCompressed)
        let reply = try EntityTags.unchanged(whole, for: request) ?? whole
        try admitReader(of: reply, request)
        return reply
    }

    /// Finds the path of a file in an address that may begin with a digest. A page of a former version gets the present files.
    private static func asset(_ path: Substring, of pages: any PageSource) -> (name: String, isForEver: Bool) {
        let parts = path.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2, parts[0].utf8.count == 16, parts[0].allSatisfy(\.isHexDigit) else { return (String(path), false) }
        return (String(parts[1]), parts[0] == pages.digest ?? "")
    }

    private static func reply(_ file: PageFile, isForEver: Bool, isCompressed: Bool) -> APIReply {
        let packed = isCompressed ? file.compressed : nil
        let headers = [
            ("Content-Type", file.type), ("Content-Security-Policy", policy), ("X-Content-Type-Options", "nosniff"),
            ("Referrer-Policy", "same-origin"), ("Vary", "Accept-Encoding"),
            ("Cache-Control", isForEver ? "public, max-age=31536000, immutable" : "no-cache"),
            // Both forms of a file need a tag of their own (RFC 9110 §8.8.3.3).
            (APIHeader.entityTag, "\"\(file.digest)\(packed == nil ? "" : "-gzip")\""),
        ]
        let encoding = packed == nil ? [] : [APIReply.Header("Content-Encoding", "gzip")]
        return APIReply(
            status: 200, headers: headers.map { APIReply.Header($0, $1) } + encoding, content: .bytes(packed ?? file.content))
    }

    /// Counts the bytes of an answer. A browser reads all files at once, so they have a higher limit than other requests of strangers.
    private func admitReader(of reply: APIReply, _ request: APIRequest) throws(APIRefusal) {
        guard case .bytes(let bytes) = reply.content else { return }
        let cost = min(1 + bytes.count / APILimits.pageCostBytes, APILimits.pageBurst)
        guard let wait = api.rateLimiter.pages(to: request.address, costing: cost, at: clock.now().monotonic) else { return }
        throw .tooMany("Too many requests for web UI files came from \(request.address).", wait: wait)
    }

    /// The pages may load only their own files, and no other site may show them in a frame.
    private static let policy = """
        default-src 'none'; script-src 'self'; worker-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; \
        font-src 'self'; frame-src 'self'; frame-ancestors 'self'; base-uri 'none'; form-action 'none'
        """

    private static let absence = """
        This program was built without the web UI.

        Rebuild ovm with `make release`, which includes the web UI. Then restart the agent.
        Until then, use the command line: `ovm --help`.

        """
}
