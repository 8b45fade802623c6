/// One answer on the guest's console: `answer NUMBER KEY=VALUE ... end`. The guest's output is foreign text.
struct GuestAnswer {
    static let lineBytes: Int = 512

    private var values: [String: String] = [:]

    /// Nil unless the line is a whole answer to this question. A message of the kernel can cut a line in two.
    init?(_ line: [UInt8], to question: UInt32) {
        guard line.allSatisfy({ (0x20...0x7E).contains($0) }) else { return nil }
        let words: [Substring] = String(decoding: line, as: UTF8.self).split(separator: " ")
        guard words.count > 3, words[0] == "answer", words[1] == String(question), words.last == "end" else { return nil }
        for word in words.dropFirst(2).dropLast() {
            let parts: [Substring] = word.split(separator: "=")
            guard parts.count == 2 else { return nil }
            values[String(parts[0])] = String(parts[1])
        }
    }

    var refusal: GuestFailure? { values["refused"].map { GuestFailure(word: $0) } }

    func text(_ key: String) throws(GuestFailure) -> String {
        guard let value = values[key] else { throw .unreadable }
        return value
    }

    func number(_ key: String) throws(GuestFailure) -> Int {
        guard let value = UInt32(try text(key)) else { throw .unreadable }
        return Int(value)
    }
}
