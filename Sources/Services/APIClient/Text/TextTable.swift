/// A table in columns, for people.
package struct TextTable: Hashable, Sendable, StyledText {
    /// The alignment of a column.
    package enum Alignment: Hashable, Sendable {
        case left
        case right
    }

    /// A column with its heading and format.
    package struct Column: Hashable, Sendable {
        package let heading: String
        package let alignment: Alignment
        /// Shown only by `-o wide`.
        package let isWide: Bool
        /// Whether the cells are statuses, which can be coloured.
        package let isStatus: Bool

        package init(_ heading: String, _ alignment: Alignment = .left, isWide: Bool = false, isStatus: Bool = false) {
            self.heading = heading
            self.alignment = alignment
            self.isWide = isWide
            self.isStatus = isStatus
        }
    }

    /// The text in one column of one row.
    struct Cell: Hashable, Sendable {
        let text: String
        let isStatus: Bool

        init(_ text: String, isStatus: Bool = false) {
            self.text = TextTable.printable(text)
            self.isStatus = isStatus
        }
    }

    private let columns: [Column]
    private var rows: [[Cell]] = []
    /// A line above the headings. It is omitted together with the headings.
    package var title: String?
    /// A line below the rows.
    package var note: String?
    private static let gap = "  "

    package init(_ columns: [Column]) { self.columns = columns }

    /// - Precondition: there is one cell per column, including the columns of `-o wide`.
    package mutating func add(_ cells: [String]) {
        add(zip(cells, columns).map { Cell($0, isStatus: $1.isStatus) })
    }

    mutating func add(_ cells: [Cell]) {
        precondition(cells.count == columns.count, "a row of \(cells.count) cells was added to \(columns.count) columns")
        rows.append(cells)
    }

    /// The table with its headings. Each line ends with a line feed, without trailing blanks.
    package var text: String { text(in: TextStyle()) }

    /// The filled cells of the first row, one in a line.
    package var properties: PropertyList {
        var list = PropertyList()
        for (column, cell) in zip(columns, rows.first ?? []) where !cell.text.isEmpty {
            let name = column.heading.lowercased()
            if cell.isStatus { list.add(name, status: cell.text) } else { list.add(name, cell.text) }
        }
        return list
    }

    package func text(in style: TextStyle) -> String {
        let shown = columns.indices.filter { style.isWide || !columns[$0].isWide }
        let lines = (style.hasHeadings ? [columns.map { Cell($0.heading) }] : []) + rows
        // The widths are calculated without colours, because these take no space.
        var widths: [Int] = Array(repeating: 0, count: columns.count)
        for position in shown where isPadded(position, shown) {
            widths[position] = lines.reduce(0) { max($0, TextWidth.columns(of: $1[position].text)) }
        }
        return (title.map { style.hasHeadings ? Self.printable($0) + "\n" : "" } ?? "")
            + lines.map { line(of: $0, shown, widths, isColoured: style.isColoured) + "\n" }.joined()
            + (note.map { Self.printable($0) + "\n" } ?? "")
    }

    /// No blanks follow the last column, which can have long sentences.
    private func isPadded(_ position: Int, _ shown: [Int]) -> Bool { position != shown.last || columns[position].alignment == .right }

    private func line(of cells: [Cell], _ shown: [Int], _ widths: [Int], isColoured: Bool) -> String {
        var line = ""
        for position in shown {
            let cell = cells[position]
            let missing: Int = isPadded(position, shown) ? widths[position] - TextWidth.columns(of: cell.text) : 0
            let blanks = String(repeating: " ", count: missing)
            let text = isColoured && cell.isStatus ? StatusColour.coloured(cell.text) : cell.text
            if position != shown.first { line += Self.gap }
            if columns[position].alignment == .right { line += blanks }
            line += text
            if columns[position].alignment == .left { line += blanks }
        }
        while line.last == " " { line.removeLast() }
        return line
    }

    /// Replaces control characters by question marks, because names and messages from elsewhere could otherwise control the terminal.
    package static func printable(_ text: String) -> String {
        TerminalText.harmless(text, keeping: [])
    }
}
