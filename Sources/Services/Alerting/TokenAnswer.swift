import APIDocuments
import FoundationEssentials
import PoolModel

/// The answer to a request for a token with client credentials (RFC 6749 §4.4 and §5).
enum TokenAnswer: Hashable {
    case token(String)
    /// The cause is a foreign text.
    case refusal(cause: String)
    /// Something else has answered, such as a proxy.
    case unreadable(status: String)

    private struct Document: Decodable {
        let access_token: String?
        let error: String?
        let error_description: String?
    }

    /// The options for curl. Its output is the body, a line break and the status.
    static func request(of client: MailClient, secret: String, proxy: String) -> [(String, String)] {
        let form: [String] = [
            "grant_type=client_credentials", "client_id=\(client.id)", "client_secret=\(secret)", "scope=\(client.scope)",
        ]
        let options: [(String, String)] = [
            ("url", client.tokenURL), ("proxy", proxy), ("proto", "=https"), ("write-out", "\n%{http_code}"),
        ]
        return options + form.map { ("data-urlencode", $0) }
    }

    init(output: String) {
        let status: String = String(decoding: output.utf8.suffix(3), as: UTF8.self)
        let document: Document
        do {
            document = try APIJSON.decode(Document.self, from: Data(output.utf8.dropLast(3)))
        } catch {
            self = .unreadable(status: status)
            return
        }
        if let error = document.error {
            // Entra ID appends the numbers and the time of the request. They would make each failure another one.
            let description: String = (document.error_description ?? "").replacing(#/(?s)\s*Trace ID:.*/#, with: "")
            self = .refusal(cause: description.isEmpty ? error : "\(error), \(description)")
        } else if let token = document.access_token, Self.isBearerToken(token) {
            self = .token(token)
        } else {
            self = .unreadable(status: status)
        }
    }

    /// None of these characters needs an escape, so the token fits into the configuration of curl.
    private static func isBearerToken(_ text: String) -> Bool {
        !text.isEmpty && text.utf8.allSatisfy { (0x21...0x7E).contains($0) && !#""\"#.utf8.contains($0) }
    }
}
