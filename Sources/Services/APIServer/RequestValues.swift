import AgentCore
import AgentPorts
import APIDocuments
import PoolModel

/// Reads and checks the values that the requests of several resources have.
enum RequestValues {
    /// Checks a number of MiB. The type `Mebibytes` would end the process for a negative number.
    static func memory(_ count: Int, _ what: String) throws(APIRefusal) -> Mebibytes {
        try check(count, what, 1...PoolLimits.memoryMebibytes, unit: "MiB")
        return Mebibytes(count)
    }

    static func check(_ value: Int, _ what: String, _ range: ClosedRange<Int>, unit: String? = nil) throws(APIRefusal) {
        guard !range.contains(value) else { return }
        let limits = range.upperBound == .max ? "at least \(range.lowerBound)" : "from \(range.lowerBound) to \(range.upperBound)"
        let suffix = unit.map { " \($0)" } ?? ""
        throw APIRefusal(
            .badRequest, cause: "The \(what) must be \(limits)\(suffix), not \(value)\(suffix).",
            remedy: "Choose a \(range.lowerBound > value ? "higher" : "lower") value.")
    }

    /// Checks a count. The arguments read as the sentence of the refusal: "A rule can list", `0...16`, "tags".
    static func check(_ count: Int, _ opening: String, _ range: ClosedRange<Int>, _ things: String) throws(APIRefusal) {
        guard !range.contains(count) else { return }
        let isList = range.lowerBound == 0
        let limits = isList ? "at most \(range.upperBound)" : "\(range.lowerBound) to \(range.upperBound)"
        throw APIRefusal(
            .badRequest, cause: "\(opening) \(limits) \(things), but the request has \(count).",
            remedy: isList ? "Choose fewer \(things)." : "Choose a number in this range.")
    }

    /// Checks a lifetime, and returns it in milliseconds.
    static func lifetime(_ seconds: Int64, of subject: String, within bounds: ClosedRange<Int64>) throws(APIRefusal) -> Int64 {
        let (milliseconds, isOverflown) = seconds.multipliedReportingOverflow(by: 1_000)
        guard !isOverflown, bounds.contains(milliseconds) else {
            let units: [(seconds: Int64, name: String)] = [(86_400, "days"), (3_600, "hours")]
            let unit = units.first { seconds > $0.seconds && seconds.isMultiple(of: $0.seconds) } ?? (1, "seconds")
            throw APIRefusal(
                .badRequest, cause: "\(subject) cannot have a lifetime of \(seconds / unit.seconds) \(unit.name).",
                remedy: "Choose a lifetime from \(bounds.lowerBound / 1_000) seconds to \(bounds.upperBound / 86_400_000) days.")
        }
        return milliseconds
    }

    /// Reads tag selectors: `KEY` or `KEY=VALUE`.
    static func selectors(_ texts: [String], most: Int) throws(APIRefusal) -> [TagSelector] {
        try check(texts.count, "A rule can list", 0...most, "tags")
        var selectors: [TagSelector] = []
        for text in texts {
            guard let selector = TagSelector(text) else { throw .badValue("tag", text, expected: "KEY or KEY=VALUE") }
            selectors.append(selector)
        }
        return selectors
    }

    static func volumeSize(_ count: Int) throws(APIRefusal) -> Mebibytes {
        try check(count, "size", 1...PoolLimits.volumeMebibytes, unit: "MiB")
        return Mebibytes(count)
    }

    /// Reads a query parameter that is `true` or `false`. It is false if absent.
    static func isSet(_ name: String, _ request: APIRequest) throws(APIRefusal) -> Bool {
        switch request.query[name] {
        case nil, "false": return false
        case "true": return true
        case .some(let text): throw .badField(name, text, expected: "false or true")
        }
    }

    static func consistency(of request: APIRequest) throws(APIRefusal) -> ReadConsistency {
        switch request.query["consistency"] {
        case nil, "linearizable": return .linearizable
        case "stale": return .stale
        case .some(let other): throw .badField("consistency", other, expected: "`linearizable` or `stale`")
        }
    }

    /// The index to continue from: `Last-Event-ID`, or else `since`; nil without both.
    static func since(_ request: APIRequest) throws(APIRefusal) -> LogIndex? {
        guard let text = request.headers["last-event-id"] ?? request.query["since"] else { return nil }
        guard let number = UInt64(text), number <= Int64.max else {
            throw .badValue("event index", text, expected: "a whole number in the parameter `since` or the header `Last-Event-ID`")
        }
        return LogIndex(number)
    }

    static func index(_ name: String, of request: APIRequest) throws(APIRefusal) -> LogIndex? {
        guard let text = request.query[name] else { return nil }
        guard let number = UInt64(text), number > 0 else { throw .badField(name, text, expected: "a log index above 0") }
        return LogIndex(number)
    }
}
