package import APIDocuments

/// The reason why a request is refused: the problem document for its sender.
package struct APIRefusal: Error, Hashable, Sendable {
    package var problem: ProblemDocument
    /// The seconds for `Retry-After`; nil for no such header.
    package var retryAfterSeconds: Int?
    /// The methods for `Allow`, if the method was wrong.
    package var allowedMethods: [String] = []
    /// The address for `Location`, if another server can answer.
    package var location: String?
    /// The greatest possible age of the state that the refusal reflects; nil if it is unknown.
    package var stateAge: Duration?

    package init(_ kind: ProblemKind, cause: String, remedy: String) {
        problem = ProblemDocument(kind, cause: cause, remedy: remedy)
    }

    package init(_ kind: ProblemKind, cause: String, remedy: RemedyDocument?) {
        problem = ProblemDocument(kind, cause: cause, remedy: remedy)
    }

    /// The refusal for an unknown name.
    ///
    /// - Parameters:
    ///   - names: the existing names. The most similar one is suggested.
    ///   - remedy: another sentence about what to do.
    package static func notFound(
        _ noun: String, _ name: String, among names: [String] = [], remedy: RemedyDocument? = nil, list: ListHint
    ) -> APIRefusal {
        let nearest = NearestName.find(name, among: names)
        var refusal = APIRefusal(.notFound, cause: "", remedy: nil)
        refusal.problem.describe(UnknownName(noun: noun, quotedName: shown(name), nearest: nearest), list: list, remedy: remedy)
        return refusal
    }

    /// The refusal for an invalid value.
    package static func badValue(_ what: String, _ value: String, expected: String) -> APIRefusal {
        APIRefusal(.badRequest, cause: "The \(what) \(shown(value)) is not valid.", remedy: "Use \(expected).")
    }

    /// The refusal for an invalid value of a parameter, a header or a JSON key whose name does not read as a noun.
    package static func badField(_ name: String, _ value: String, expected: String) -> APIRefusal {
        APIRefusal(.badRequest, cause: "The value \(shown(value)) is not valid for `\(name)`.", remedy: "Use \(expected).")
    }

    package static let pathTooLong = APIRefusal(
        .tooLarge, cause: "The request's path is longer than \(APILimits.pathBytes) bytes.", remedy: "Shorten the path.")

    /// The refusal for a body of more than `limit` bytes.
    package static func bodyTooLarge(_ limit: Int) -> APIRefusal {
        APIRefusal(.tooLarge, cause: "The request's body is larger than \(limit) bytes.", remedy: "Send less data.")
    }

    package static let notHTTP = APIRefusal(
        .badRequest, cause: "The request is not valid HTTP/1.1, or its headers are larger than \(APILimits.headerBytes) bytes.",
        remedy: "Check the format of the request and the size of its headers.")

    package static let headTooSlow = APIRefusal(
        .tooSlow, cause: "The request's headers did not arrive within \(SentenceText.span(APILimits.headTimeout)).",
        remedy: "Check the network connection, then try again.")

    package static let bodyIncomplete = APIRefusal(
        .badRequest, cause: "The request's body is incomplete.", remedy: "Send the request again.")

    package static let bodyTooSlow = APIRefusal(
        .tooSlow, cause: "The request's body did not arrive within \(SentenceText.span(APILimits.bodyTimeout)).",
        remedy: "Check the network connection, then try again.")

    /// Quotes a client's text in a sentence. The text is shortened, and control characters are replaced.
    package static func shown(_ text: String) -> String {
        if text.utf8.count <= 80, text.utf8.allSatisfy({ (0x20..<0x7F).contains($0) }) { return "\"\(text)\"" }
        let printable = text.unicodeScalars.prefix(80).map { $0.properties.isPrintable ? Character($0) : "?" }
        return "\"\(String(printable))\"" + (text.unicodeScalars.count > 80 ? ".." : "")
    }
}

extension Unicode.Scalar.Properties {
    fileprivate var isPrintable: Bool {
        switch generalCategory {
        case .control, .format, .surrogate, .privateUse, .unassigned, .lineSeparator, .paragraphSeparator: false
        default: true
        }
    }
}
