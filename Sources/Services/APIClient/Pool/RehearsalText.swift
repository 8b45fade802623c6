package import APIDocuments

/// The timeline of a rehearsal, the machines that do not run again, and a summary.
package struct RehearsalText: StyledText {
    private let rehearsal: RehearsalDocument
    /// A line names at most so many machines, unless the output is wide.
    private static let namesInLine = 6

    package init(_ rehearsal: RehearsalDocument) { self.rehearsal = rehearsal }

    package func text(in style: TextStyle) -> String {
        var timeline = TextTable([.init("TIME", .right), .init("SERVER"), .init("EVENT")])
        for step in rehearsal.steps {
            timeline.add([Self.time(step.milliseconds), step.server ?? "all", Self.words(of: step, isWide: style.isWide)])
        }
        var lost = TextTable([.init("DOES NOT RUN"), .init("REASON")])
        let down = rehearsal.machines.filter { $0.to == nil }
        for machine in down { lost.add([machine.name, machine.reason ?? ""]) }
        return timeline.text(in: style) + (down.isEmpty ? "" : "\n" + lost.text(in: style)) + "\n" + summary.joined(separator: "\n") + "\n"
    }

    private var summary: [String] {
        var lines: [String] = []
        let phrases: [(RehearsedMachineDocument.Outcome, String)] = [
            (.continued, "Frozen, and then continued"), (.restarted, "Started again"), (.frozen, "Still frozen"), (.down, "Down"),
        ]
        for (outcome, phrase) in phrases {
            let machines = rehearsal.machines.filter { $0.outcome == outcome.rawValue }
            guard !machines.isEmpty else { continue }
            let longest = machines.compactMap(\.outageMilliseconds).max().map { ", after at most \(Self.time($0))" } ?? ""
            lines.append("\(phrase): \(QuantityText.count(machines.count, "virtual machine"))\(longest).")
        }
        lines.append("Not affected: \(QuantityText.count(rehearsal.untouchedCount, "virtual machine")).")
        if !rehearsal.hasMaster { lines.append("The pool has lost its majority. It has no master, and starts nothing.") }
        return lines + ["This was a simulation. The pool has not changed."]
    }

    private static func words(of step: RehearsalStepDocument, isWide: Bool) -> String {
        let shown = isWide ? step.machines[...] : step.machines.prefix(namesInLine)
        let names =
            shown.joined(separator: ", ") + (shown.count < step.machines.count ? " and \(step.machines.count - shown.count) more" : "")
        return switch RehearsalStepDocument.Kind(rawValue: step.kind) {
        case .powerOff: "loses its power"
        case .networkCut: "the network is cut"
        case .networkBack: "the network is back"
        case .master: "becomes master"
        case .fenced: "is fenced; its protected machines may start elsewhere"
        case .reset: "reboots"
        case .frozen: "freezes \(names)"
        case .thawed: "thaws \(names)"
        case .ended: "no longer runs \(names)"
        case .started: "starts \(names)"
        case nil: "\(step.kind) \(names)"
        }
    }

    private static func time(_ milliseconds: Int) -> String { "\(milliseconds / 1_000).\(milliseconds % 1_000 / 100) s" }
}

extension RehearsalDocument: NamedDocument {
    /// The virtual machines that do not run again.
    package var names: [String] { machines.filter { $0.to == nil }.map(\.name) }
}
