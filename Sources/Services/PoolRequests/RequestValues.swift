import AgentCore
import AgentPorts
import APIDocuments
package import PoolModel

/// Reads and checks the values that the requests of several resources have.
package enum RequestValues {
    /// Checks a number of MiB. The type `Mebibytes` would end the process for a negative number.
    package static func memory(_ count: Int, _ what: String) throws(APIRefusal) -> Mebibytes {
        try check(count, what, 1...PoolLimits.memoryMebibytes, unit: "MiB")
        return Mebibytes(count)
    }

    package static func check(_ value: Int, _ what: String, _ range: ClosedRange<Int>, unit: String? = nil) throws(APIRefusal) {
        guard !range.contains(value) else { return }
        let limits = range.upperBound == .max ? "at least \(range.lowerBound)" : "from \(range.lowerBound) to \(range.upperBound)"
        let suffix = unit.map { " \($0)" } ?? ""
        throw APIRefusal(
            .badRequest, cause: "The \(what) must be \(limits)\(suffix), not \(value)\(suffix).",
            remedy: "Choose a \(range.lowerBound > value ? "higher" : "lower") value.")
    }

    /// Checks a count. The arguments read as the sentence of the refusal: "A rule can list", `0...16`, "tags".
    package static func check(_ count: Int, _ opening: String, _ range: ClosedRange<Int>, _ things: String) throws(APIRefusal) {
        guard !range.contains(count) else { return }
        let isList = range.lowerBound == 0
        let limits = isList ? "at most \(range.upperBound)" : "\(range.lowerBound) to \(range.upperBound)"
        throw APIRefusal(
            .badRequest, cause: "\(opening) \(limits) \(things), but the request has \(count).",
            remedy: isList ? "Choose fewer \(things)." : "Choose a number in this range.")
    }

    /// Checks a lifetime, and returns it in milliseconds.
    package static func lifetime(_ seconds: Int64, of subject: String, within bounds: ClosedRange<Int64>) throws(APIRefusal) -> Int64 {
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
    package static func selectors(_ texts: [String], most: Int) throws(APIRefusal) -> [TagSelector] {
        try check(texts.count, "A rule can list", 0...most, "tags")
        var selectors: [TagSelector] = []
        for text in texts {
            guard let selector = TagSelector(text) else { throw .badValue("tag", text, expected: "KEY or KEY=VALUE") }
            selectors.append(selector)
        }
        return selectors
    }

    package static func volumeSize(_ count: Int) throws(APIRefusal) -> Mebibytes {
        try check(count, "size", 1...PoolLimits.volumeMebibytes, unit: "MiB")
        return Mebibytes(count)
    }

}
