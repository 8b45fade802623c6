/// Consecutive addresses of one IP version.
package struct AddressSpan: Hashable, Sendable, CustomStringConvertible {
    package let addresses: ClosedRange<IPAddress>

    /// Reads `10.0.20.60`, `10.0.20.60-69` or `FIRST-LAST`.
    package init?(_ text: String) {
        let ends = text.split(separator: "-", omittingEmptySubsequences: false)
        guard ends.count <= 2, let end = ends.last, let first = IPAddress(ends[0]) else { return nil }
        let beginning = ends[0].prefix(through: ends[0].lastIndex { $0 == "." || $0 == ":" } ?? ends[0].startIndex)
        guard let last = IPAddress(end) ?? IPAddress("\(beginning)\(end)"), first.version == last.version, first <= last else { return nil }
        addresses = first...last
    }

    package var description: String {
        addresses.lowerBound == addresses.upperBound ? "\(addresses.lowerBound)" : "\(addresses.lowerBound)-\(addresses.upperBound)"
    }
}
