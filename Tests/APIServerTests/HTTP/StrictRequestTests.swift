import APIDocuments
import Testing

@Suite("The JSON of a request is carried out whole, or refused")
struct StrictRequestTests {
    private struct Order: Decodable {
        struct Disk: Decodable { let size: Int? }

        let name: String?
        let disks: [Disk]?
        let labels: [String: JSONValue]?
    }

    private func unknownKeys(_ text: String) throws -> [String] {
        try APIJSON.decodeListingUnknownKeys(Order.self, from: Array(text.utf8)).unknownKeys
    }

    private func fault(_ text: String) throws -> APIJSON.Fault? {
        do { _ = try unknownKeys(text) } catch DecodingError.dataCorrupted(let context) { return context.underlyingError as? APIJSON.Fault }
        return nil
    }

    @Test("an unknown key is found in an inner object, but not in a map")
    func findsInnerKeys() throws {
        let text = #"{"disks":[{"size":1},{"sise":2,"note":null}],"labels":{"a":{"b":1}},"mane":"x"}"#

        #expect(try unknownKeys(text) == ["disks.1.note", "disks.1.sise", "mane"])
    }

    @Test("a request that takes no body refuses one with content, and changes nothing")
    func refusesNeedlessBody() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine("web01", preferred: ["alpha"])

        #expect(try await scene.send("POST", "/v1/vms/web01/start", #"{"server":"beta"}"#).status == 400)
        #expect(try await scene.send("DELETE", "/v1/vms/web01", #"{"dryRun":true}"#).status == 400)
        #expect(try await scene.send("DELETE", "/v1/vms/web01", "{ }").status == 200)
    }

    @Test("null means absent only for a known key")
    func findsKeyWithNull() throws { #expect(try unknownKeys(#"{"disks":null,"lables":null}"#) == ["lables"]) }

    @Test("a repeated key is refused")
    func refusesRepeatedKey() throws { #expect(try fault(#"{"name":"a","name":"b"}"#) == .repeatedKey("name")) }

    @Test("a key or a value with too many combining marks is refused before it is hashed", arguments: ["\u{301}", "\u{F73}", "\\u0316"])
    func refusesMarks(mark: String) throws {
        let most = "a" + String(repeating: mark, count: APIJSON.markLimit)

        #expect(try fault(#"{"name":"\#(most)\#(most)"}"#) == nil)
        #expect(try fault(#"{"name":"\#(most)\#(mark)"}"#) == .tooManyMarks)
        #expect(try fault(#"{"\#(most)\#(mark)":1}"#) == .tooManyMarks)
    }
}
