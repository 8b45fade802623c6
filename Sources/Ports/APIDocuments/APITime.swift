import FoundationEssentials

/// A time in the API's format: ISO 8601 in UTC with milliseconds, such as `2011-06-30T08:05:09.120Z`.
package struct APITime: Hashable, Comparable, Sendable, Codable, CustomStringConvertible {
    /// Milliseconds since 1970-01-01 UTC.
    package let milliseconds: Int64

    /// From 1970 to the end of the year 9999, the last year with four digits.
    package static let bounds: ClosedRange<Int64> = 0...253_402_300_799_999

    /// The format for whole seconds, `2011-06-30T08:05:09Z`. Milliseconds are handled as integers, because a floating-point `Date` would
    /// lose some.
    private static let seconds = Date.ISO8601FormatStyle()

    /// Creates a time. A value outside the bounds becomes the nearest valid one.
    package init(milliseconds: Int64) {
        self.milliseconds = min(max(milliseconds, Self.bounds.lowerBound), Self.bounds.upperBound)
    }

    /// Reads the API's format. Returns nil for any other text and for days that do not exist.
    package init?(_ text: String) {
        guard text.utf8.count == 24, let milliseconds = Int64(String(text.suffix(4).dropLast())),
            let date = Self.date(text.prefix(19) + "Z")
        else { return nil }
        self.init(milliseconds: Int64(date.timeIntervalSince1970) * 1_000 + milliseconds)
        // Foundation also accepts other formats, and reads 30 February as 2 March.
        guard description == text else { return nil }
    }

    /// Reads a time in RFC 3339 format, with any offset from UTC. Fractions of a second are cut to milliseconds. Returns nil for any other
    /// text and for leap seconds. A time before 1970 becomes the start of 1970.
    package init?(internet text: String) {
        let form = #/([0-9]{4})([0-9-]{6})[Tt]([0-9:]{8})(?:\.([0-9]+))?([Zz]|[+-](?:[01][0-9]|2[0-3]):[0-5][0-9])/#
        guard text.utf8.count <= 64, let match = text.wholeMatch(of: form), let year = Int(match.1) else { return nil }
        // An early year is read 2,000 years later, where it is within the bounds. The calendar repeats every 400 years (146,097 days).
        let (addedYears, addedDays): (Int, Int64) = year < 1_970 ? (2_000, 5 * 146_097) : (0, 0)
        let moment = "\(year + addedYears)\(match.2)T\(match.3)"
        let fraction = ((match.4 ?? "") + "000").prefix(3)
        guard let local = APITime("\(moment).\(fraction)Z"), let date = Self.date(moment + match.5.uppercased()) else { return nil }
        self.init(milliseconds: (Int64(date.timeIntervalSince1970) - addedDays * 86_400) * 1_000 + local.milliseconds % 1_000)
    }

    private static func date(_ text: some StringProtocol) -> Date? {
        do { return try seconds.parse(String(text)) } catch { return nil }
    }

    package init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        let text = try container.decode(String.self)
        guard let time = APITime(text) else {
            throw DecodingError.dataCorruptedError(in: container, debugDescription: "not a time such as 2011-06-30T08:05:09.120Z")
        }
        self = time
    }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(description)
    }

    package static func < (left: APITime, right: APITime) -> Bool { left.milliseconds < right.milliseconds }

    package var description: String {
        let (second, millisecond) = milliseconds.quotientAndRemainder(dividingBy: 1_000)
        let text = Date(timeIntervalSince1970: TimeInterval(second)).formatted(Self.seconds)
        return "\(text.dropLast()).\(String(millisecond + 1_000).dropFirst())Z"
    }
}
