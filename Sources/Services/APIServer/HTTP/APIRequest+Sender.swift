import APIDocuments
import PoolRequests

// Checks of the sender. A browser sends the operator's certificate with each request, even if a page of another origin makes the request.
extension APIRequest {
    /// The origin of the web page that makes this request (RFC 6454); nil for a page of this server, and for other programs.
    var foreignOrigin: String? {
        guard let origin = headers["origin"] else { return nil }
        return origin.lowercased() == "https://\(headers["host"]?.lowercased() ?? "")" ? nil : origin
    }

    /// Refuses a write that a page of another origin could make.
    ///
    /// A browser sends the origin with such a request, and a page cannot forge it. A body must also be declared as JSON. Before a browser
    /// sends JSON to another origin, it asks the server there, and this server never agrees. The same applies to the type of an upload.
    ///
    /// - Parameter mediaType: the type of the body.
    func checkSender(of mediaType: String) throws(APIRefusal) {
        guard method != "GET", method != "HEAD" else { return }
        if let origin = foreignOrigin {
            throw .foreignPage("The request came from another website (\(APIRefusal.shown(origin))), so this server refused the change.")
        }
        if let site = headers["sec-fetch-site"], site != "same-origin", site != "none" {
            throw .foreignPage("This server does not accept changes from other websites (Sec-Fetch-Site: \(APIRefusal.shown(site))).")
        }
        if headers.announceBody { try checkMediaType(mediaType) }
    }

    private func checkMediaType(_ expected: String) throws(APIRefusal) {
        guard let type = headers["content-type"] else { throw .withoutMediaType(expected) }
        // Most clients send exactly this.
        guard type != expected else { return }
        let essence = type.prefix { $0 != ";" }.split(whereSeparator: { $0 == " " || $0 == "\t" }).joined(separator: " ")
        guard essence.lowercased() == expected else { throw .wrongMediaType(type, expected) }
    }
}

extension NamedTexts {
    /// Whether these header fields announce a body (RFC 9112 §6.3).
    var announceBody: Bool { self["transfer-encoding"] != nil || (self["content-length"] ?? "0") != "0" }
}

extension APIRefusal {
    fileprivate static func foreignPage(_ cause: String) -> APIRefusal {
        APIRefusal(.forbidden, cause: cause, remedy: "Use the web UI of this server, or `ovm`.")
    }

    /// The refusal for a body without `Content-Type`.
    fileprivate static func withoutMediaType(_ expected: String) -> APIRefusal {
        APIRefusal(
            .unsupportedMediaType, cause: "The request has a body, but no Content-Type.", remedy: "Send \(words(for: expected)).")
    }
}

extension APIRefusal {
    /// The refusal for a body with another `Content-Type` than the route accepts.
    static func wrongMediaType(_ mediaType: String, _ expected: String = Route.json) -> APIRefusal {
        let accepted = expected == Route.json ? "JSON" : expected
        return APIRefusal(
            .unsupportedMediaType, cause: "The request's body has the type \(shown(mediaType)), but only \(accepted) is accepted.",
            remedy: "Send \(words(for: expected)).")
    }

    /// A body with this type, for an advice.
    static func words(for mediaType: String) -> String {
        "\(mediaType == Route.json ? "JSON" : "the bytes of the file"), with Content-Type: \(mediaType)"
    }
}
