import APIDocuments
import PoolRequests

extension PercentText {
    /// Reads a query such as `a=b&c`. A repeated name is an error, because one of the two values would be ignored.
    static func query(_ text: Substring) throws(APIRefusal) -> [String: String] {
        var values: [String: String] = [:]
        for pair in text.split(separator: "&") {
            let halves = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard let name = decode(halves[0]), let value = decode(halves.count == 2 ? halves[1] : "") else {
                throw .badValue("query", String(pair), expected: "percent-encoded UTF-8 without control characters")
            }
            guard values.updateValue(value, forKey: name) == nil else {
                throw APIRefusal(
                    .badRequest, cause: "The query has the parameter \(APIRefusal.shown(name)) twice.", remedy: "Send each parameter once.")
            }
        }
        return values
    }
}
