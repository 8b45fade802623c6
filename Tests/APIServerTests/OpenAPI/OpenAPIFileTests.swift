import APIDocuments
import Foundation
import Testing

@testable import APIServer

@Suite("The OpenAPI document in the repository")
struct OpenAPIFileTests {
    private static let root = (0..<4).reduce(URL(filePath: #filePath).absoluteURL) { url, _ in url.deletingLastPathComponent() }

    @Test("is the document that the program serves; `make generate` updates it")
    func isCurrent() async throws {
        let file = Self.root.appending(path: "docs/reference/openapi.json")
        let answer = try await Scene().send("GET", "/openapi.json", as: nil)
        let served = try text(of: try APIJSON.decode(JSONValue.self, from: Data(answer.body))) + "\n"
        if ProcessInfo.processInfo.environment["OVM_WRITE_OPENAPI"] == "1" { try Data(served.utf8).write(to: file) }

        let kept = try Data(contentsOf: file)

        // A failure does not print the texts, because each has a megabyte.
        let isEqual = kept == Data(served.utf8)
        #expect(isEqual, "Run `make generate`, and review the changes of docs/reference/openapi.json.")
    }

    /// Indents the outer levels. Each field, parameter and response is then one line in a diff.
    private func text(of value: JSONValue, depth: Int = 0) throws -> String {
        func block(_ opening: String, _ lines: [String], _ closing: String) -> String {
            let indent = "\n" + String(repeating: "  ", count: depth)
            return opening + lines.map { indent + "  " + $0 }.joined(separator: ",") + indent + closing
        }
        switch value {
        case .object(let members) where depth < 5 && !members.isEmpty:
            let lines = try members.sorted { $0.key < $1.key }.map { "\"\($0.key)\": " + (try text(of: $0.value, depth: depth + 1)) }
            return block("{", lines, "}")
        case .list(let elements) where depth < 5 && !elements.isEmpty:
            return block("[", try elements.map { try text(of: $0, depth: depth + 1) }, "]")
        default:
            // YAML does not allow the control character 0x7F, and many tools read this file as YAML.
            let bytes = try APIJSON.bytes(of: value).split(separator: 0x7F, omittingEmptySubsequences: false)
            return String(decoding: Array(bytes.joined(separator: Array("\\u007f".utf8))), as: UTF8.self)
        }
    }
}
