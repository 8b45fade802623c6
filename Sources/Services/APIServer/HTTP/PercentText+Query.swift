import APIDocuments
import PoolRequests

extension PercentText {
    /// Reads a query such as `a=b&c`.
    ///
    /// - Returns: the first value of each name, and the further values of the names that are repeated.
    static func query(_ text: Substring) throws(APIRefusal) -> (first: [String: String], further: [String: [String]]) {
        var first: [String: String] = [:]
        var further: [String: [String]] = [:]
        for pair in text.split(separator: "&") {
            let halves = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard let name = decode(halves[0]), let value = decode(halves.count == 2 ? halves[1] : "") else {
                throw .badValue("query", String(pair), expected: "percent-encoded UTF-8 without control characters")
            }
            if first[name] == nil { first[name] = value } else { further[name, default: []].append(value) }
        }
        return (first, further)
    }
}
