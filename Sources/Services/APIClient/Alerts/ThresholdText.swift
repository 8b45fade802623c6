package import APIDocuments

/// The thresholds of alerts as text for people.
package enum ThresholdText {
    package struct Listing: StyledText {
        fileprivate let thresholds: [ThresholdDocument]

        package func text(in style: TextStyle) -> String {
            guard thresholds.isEmpty, style.hasHeadings else { return ThresholdText.table(of: thresholds).text(in: style) }
            return """
                You see no threshold. An account that sees only a part of the pool never sees one.
                A manager can add a threshold: read `ovm alert threshold set --help`.

                """
        }
    }

    package static func listing(of thresholds: [ThresholdDocument]) -> Listing { Listing(thresholds: thresholds) }

    package static func properties(of threshold: ThresholdDocument) -> PropertyList { table(of: [threshold]).properties }

    package static func sentence(of threshold: ThresholdDocument) -> String {
        let time: String = threshold.minutes.map { " for \(QuantityText.count($0, "minute"))" } ?? ""
        let machines: String = QuantityText.count(threshold.machineCount, "virtual machine")
        return "The threshold \(threshold.name) opens an alert if \(threshold.figure) is above \(threshold.above)\(time). "
            + "It selects \(machines) now."
    }

    private static func table(of thresholds: [ThresholdDocument]) -> TextTable {
        var table: TextTable = TextTable([
            .init("NAME"), .init("FIGURE"), .init("ABOVE", .right), .init("FOR", .right), .init("VMS", .right), .init("SELECTS"),
        ])
        for threshold in thresholds {
            let groups: [String] = threshold.groups.map { "group:\($0)" }
            let machines: [String] = threshold.machines.map { "vm:\($0)" }
            let lists: [String] = threshold.tags + groups + machines
            table.add([
                threshold.name, threshold.figure, String(threshold.above), threshold.minutes.map { "\($0)m" } ?? "-",
                String(threshold.machineCount), threshold.all ? "(all)" : lists.joined(separator: ","),
            ])
        }
        return table
    }
}

extension ThresholdDocument: NamedDocument {
    package var names: [String] { [name] }
}
