/// Finds the name that was probably meant by a mistyped text.
package enum NearestName {
    /// The longest name. Only this many characters of the typed text are compared, since it may come from an attacker.
    private static let lengthLimit = 128
    /// The most pairs of letters that one search compares. That takes a few milliseconds, and is enough for 2,000 names of ten letters.
    private static let comparisonLimit = 200_000

    /// Returns the name that is closest to `text`; nil if no name is close. Of equally close names, the first in alphabetical order wins.
    ///
    /// A close name has at most one typing error per three letters, or one error in a shorter text. Upper and lower case are equal.
    /// If the names are too many or too long, the result is nil, whatever their order is.
    package static func find(_ text: String, among names: some Sequence<String>) -> String? {
        let typed = Array(text.lowercased().unicodeScalars.prefix(lengthLimit))
        let slips = max(typed.count / 3, 1)
        var candidates: [String] = []
        var comparisons = 0
        for name in names {
            comparisons += max(typed.count, 1) * max(name.utf8.count, 1)
            guard comparisons <= comparisonLimit else { return nil }
            if name != text { candidates.append(name) }
        }
        let close = candidates.map { (slips: distance(typed, Array($0.lowercased().unicodeScalars)), name: $0) }
        return close.filter { $0.slips <= slips && $0.slips < typed.count }.min { ($0.slips, $0.name) < ($1.slips, $1.name) }?.name
    }

    /// Counts the letters that were omitted, inserted, replaced, or swapped with their neighbour (optimal string alignment).
    private static func distance(_ left: [Unicode.Scalar], _ right: [Unicode.Scalar]) -> Int {
        var beforeLast: [Int] = []
        var last = Array(0...right.count)
        for (row, letter) in left.enumerated() {
            var current = [row + 1]
            for (column, other) in right.enumerated() {
                var least = min(last[column + 1] + 1, current[column] + 1, last[column] + (letter == other ? 0 : 1))
                let isSwapped = row > 0 && column > 0 && letter == right[column - 1] && left[row - 1] == other
                if isSwapped { least = min(least, beforeLast[column - 1] + 1) }
                current.append(least)
            }
            (beforeLast, last) = (last, current)
        }
        return last[right.count]
    }
}
