import APIDocuments
import Foundation
import PoolModel
import Testing

@testable import APIServer

@Suite("The JSON coders, compared with those of Foundation")
struct JSONTests {
    private struct Sample: Codable, Equatable {
        struct Empty: Codable, Equatable {}
        enum Choice: Codable, Equatable {
            case plain
            case pair(second: Int, first: String)
        }

        var text = String(String.UnicodeScalarView((0..<0x100).compactMap { Unicode.Scalar($0) })) + "\u{2028}😀"
        var sameStartLonger = [Int64.min, -1, 0, 9, 10, .max]
        var sameStart = UInt64.max
        var small: Int8 = -128
        var numbers: [Double?] = [0.25, 1, nil, -1e-7, 1e300]
        var table = ["b": ["", "\""], "a\n": [], "B": ["/"], "ä": [], "a": [], "a10": [], "a9": []]
        var choices = [Choice.plain, .pair(second: 2, first: "1")]
        var empty = Empty()
        var missing: Bool?
        var flag = true
    }

    private func expectSameResults<Document: Codable & Equatable>(_ document: Document) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        let expected = try encoder.encode(document)
        #expect(String(decoding: try APIJSON.bytes(of: document), as: UTF8.self) == String(decoding: expected, as: UTF8.self))
        #expect(try APIJSON.decode(Document.self, from: expected) == document)
    }

    @Test("values of each kind and the documents of the API get the same bytes, and are read back")
    func encodes() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine("web01")
        let meta = ResponseMeta(master: "a", term: 1, index: 2)

        try expectSameResults(Sample())
        try expectSameResults(Answered(Sample(), meta: meta))
        try expectSameResults(Answered(["meta": meta], meta: meta))
        try expectSameResults(try await scene.send("GET", "/v1/pool/state").document(PoolStateDocument.self))
        try expectSameResults(try await scene.send("GET", "/v1/vms/web01").document(MachineDocument.self))
        try expectSameResults(try await scene.send("GET", "/v1/events").document(JSONValue.self))
    }

    @Test("a text with random changes is refused, or gets the value that Foundation reads")
    func decodesAlteredTexts() throws {
        var random = SplitMix64(seed: 40)
        let valid = Array(#"{"a": [1, -20.5e1, 0.125, true, false, null, {}], "b\u00e4": "\ud83d\ude00\n\/ä", "c": {"d": [[]]}}"#.utf8)
        let signs = Array(#"{}[]",:\u0123456789.eE+- dn"#.utf8) + [0, 0x0A, 0x80, 0xC3]
        var accepted = 0

        for _ in 0..<3_000 {
            var bytes = valid
            for _ in 0..<Int.random(in: 1...2, using: &random) {
                let place = Int.random(in: bytes.indices, using: &random)
                let sign = signs[Int.random(in: signs.indices, using: &random)]
                bytes.replaceSubrange(
                    place..<place + Int.random(in: 0...1, using: &random), with: Bool.random(using: &random) ? [sign] : [])
            }
            let own = try? APIJSON.decode(JSONValue.self, from: Data(bytes))
            if own != nil { accepted += 1 }
            #expect(own == (try? JSONDecoder().decode(JSONValue.self, from: Data(bytes))), "\(String(decoding: bytes, as: UTF8.self))")
        }

        #expect(accepted > 500)
        for length in valid.indices {
            #expect(throws: DecodingError.self) { try APIJSON.decode(JSONValue.self, from: Data(valid.prefix(length))) }
        }
    }

    @Test(
        "errors have the same kind and the same path",
        arguments: [
            "[]", "null", "{}", #"{"a": null}"#, #"{"a": [1, "2"]}"#, #"{"a": [null]}"#, #"{"a": 1}"#, "", #"{"a": [1.0, 1e2,],}"#,
            #"{"a": [1], "a": [2]}"#, "\u{FEFF}{\"a\": []}",
        ])
    func failsAlike(text: String) {
        struct Numbers: Decodable { let a: [Int] }
        func result(_ decode: (Data) throws -> Numbers) -> String {
            do {
                return "\(try decode(Data(text.utf8)).a)"
            } catch DecodingError.keyNotFound(let key, _) {
                return "missing \(key.stringValue)"
            } catch DecodingError.typeMismatch(_, let context) {
                return "type \(context.codingPath.map(\.stringValue))"
            } catch DecodingError.valueNotFound(_, let context) {
                return "null \(context.codingPath.map(\.stringValue))"
            } catch {
                return "invalid"
            }
        }

        #expect(result { try APIJSON.decode(Numbers.self, from: $0) } == result { try JSONDecoder().decode(Numbers.self, from: $0) })
    }

    @Test("the depth and the length are limited, and numbers must fit")
    func limits() throws {
        func nested(_ depth: Int) -> Data { Data((String(repeating: "[", count: depth) + String(repeating: "]", count: depth)).utf8) }
        let deepest = try APIJSON.decode(JSONValue.self, from: nested(APIJSON.depthLimit))

        #expect(try APIJSON.encode(deepest) == nested(APIJSON.depthLimit))
        #expect(throws: EncodingError.self) { try APIJSON.encode([deepest]) }
        #expect(throws: EncodingError.self) { try APIJSON.encode(Double.nan) }
        for data in [nested(APIJSON.depthLimit + 1), nested(500_000), Data("0".utf8) + Data(repeating: 0x20, count: APIJSON.byteLimit)] {
            #expect(throws: DecodingError.self) { try APIJSON.decode(JSONValue.self, from: data) }
        }
        for text in ["1.5", "9223372036854775808", "-9223372036854775809", "1e400", "9007199254740993.0"] {
            #expect(throws: DecodingError.self) { try APIJSON.decode(Int.self, from: Data(text.utf8)) }
        }
    }
}
