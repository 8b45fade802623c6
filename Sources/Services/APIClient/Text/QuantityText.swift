package import APIDocuments

/// Amounts in the form that people write and read.
package enum QuantityText {
    /// Reads a size in MiB, such as `512M`, `4GB`, `4 GiB` or `1.5G`. All units are powers of 1,024, and a part of a MiB is rounded.
    /// Nil for anything else, also for a number without a unit: the operator could mean another unit than this program.
    package static func mebibytes(_ text: String) -> Int? {
        // At most two decimals: "1,000G" is a thousand in one country, and one in another.
        guard let found = text.uppercased().wholeMatch(of: #/([0-9]+)(?:[.,]([0-9]{1,2}))? ?([MGT])(?:I?B)?/#) else { return nil }
        let unit: Int = found.3 == "M" ? 1 : found.3 == "G" ? 1_024 : 1_048_576
        let decimals: Substring = ((found.2 ?? "") + "00").prefix(2)
        guard let hundredths = Int(String(found.1) + String(decimals)) else { return nil }
        let (product, isOverflown) = hundredths.multipliedReportingOverflow(by: unit)
        return isOverflown ? nil : product / 100 + (product % 100 >= 50 ? 1 : 0)
    }

    /// Reads a time in seconds: a number with `s`, `m`, `h` or `d`; a bare number is seconds. Nil for anything else.
    package static func seconds(_ text: String) -> Int64? {
        read(text, units: ["": 1, "S": 1, "M": 60, "H": 3_600, "D": 86_400]).map(Int64.init)
    }

    /// Formats a time such as `90s`, `10m` or `2d`, in the largest unit that gives a whole number. `seconds(_:)` can read it.
    package static func duration(seconds: Int64) -> String {
        let units: [(letter: String, seconds: Int64)] = [("d", 86_400), ("h", 3_600), ("m", 60)]
        let unit = units.first { seconds > 0 && seconds % $0.seconds == 0 } ?? (letter: "s", seconds: 1)
        return "\(seconds / unit.seconds)\(unit.letter)"
    }

    /// An amount of memory, such as `512 MiB` or `1.5 GiB`.
    package static func memory(mebibytes count: Int) -> String {
        if count.magnitude < 1_024 { return "\(count) MiB" }
        let isLarge = count.magnitude >= 1_024 * 1_024
        return tenths(count, of: isLarge ? 1_048_576 : 1_024) + (isLarge ? " TiB" : " GiB")
    }

    /// The length of a file, such as `512 bytes`, `4 KiB` or `3.7 GiB`.
    package static func bytes(_ count: Int64) -> String {
        switch count {
        case ..<1_024: "\(count) bytes"
        case ..<1_048_576: tenths(Int(count), of: 1_024) + " KiB"
        case ..<1_073_741_824: tenths(Int(count), of: 1_048_576) + " MiB"
        default: memory(mebibytes: Int(count / 1_048_576))
        }
    }

    /// A rate, such as `1 Gb/s`.
    package static func rate(kilobits count: Int) -> String {
        switch count.magnitude {
        case ..<1_000: "\(count) kb/s"
        case ..<1_000_000: tenths(count, of: 1_000) + " Mb/s"
        default: tenths(count, of: 1_000_000) + " Gb/s"
        }
    }

    /// A share in millionths as a percentage, such as `62.5 %`; rounded down, as placement does.
    package static func percent(millionths count: Int) -> String { tenths(count, of: 10_000, rounded: false) + " %" }

    /// A point in time to the second, such as `2011-06-30 08:05:09Z`.
    package static func time(_ time: APITime) -> String {
        "\(time.description.prefix(10)) \(time.description.dropFirst(11).prefix(8))Z"
    }

    /// `1 server`, `3 servers`.
    package static func count(_ count: Int, _ noun: String) -> String { "\(count) \(noun)\(count == 1 ? "" : "s")" }

    private static func read(_ text: String, units: [String: Int]) -> Int? {
        let digits = text.prefix { $0.isASCII && $0.isWholeNumber }
        guard let number = Int(digits), let unit = units[text.dropFirst(digits.count).uppercased()] else { return nil }
        let (product, isOverflown) = number.multipliedReportingOverflow(by: unit)
        return isOverflown ? nil : product
    }

    /// Divides `count` by `unit`, with one decimal place. A decimal place of 0 is omitted.
    private static func tenths(_ count: Int, of unit: Int, rounded: Bool = true) -> String {
        let whole = count.magnitude / UInt(unit)
        let rest = count.magnitude % UInt(unit)
        let tenths = whole * 10 + (rest * 10 + (rounded ? UInt(unit) / 2 : 0)) / UInt(unit)
        let sign = count < 0 ? "-" : ""
        return tenths % 10 == 0 ? "\(sign)\(tenths / 10)" : "\(sign)\(tenths / 10).\(tenths % 10)"
    }
}
