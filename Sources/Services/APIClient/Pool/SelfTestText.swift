package import APIDocuments

/// The result of a self-test on one page: a line for each kind of check and its subject, then each finding with its remedy.
package struct SelfTestText: StyledText {
    private typealias Check = SelfTestCheckDocument

    private let test: SelfTestDocument

    package init(_ test: SelfTestDocument) { self.test = test }

    package func text(in style: TextStyle) -> String {
        var table: TextTable = TextTable([.init("CHECK"), .init("OF"), .init("SERVERS"), .init("RESULT", isStatus: true), .init("FIGURE")])
        for checks in groups {
            guard let first = checks.first else { continue }
            let worst: Check.Status? = Check.Status.allCases.last { status in checks.contains { $0.status == status.rawValue } }
            let subjects: String = Self.list(checks.map(Self.subject(of:)), of: "network")
            let servers: String = Self.list(checks.flatMap { [$0.from ?? "", $0.server ?? ""] }, of: "server")
            table.add([first.kind, subjects, servers, worst?.rawValue ?? first.status, Self.figure(of: checks)])
        }
        let findings: [String] = test.checks.compactMap { check in
            guard let cause = check.cause else { return nil }
            let place: String = [check.kind, Self.subject(of: check), Self.way(of: check)].filter { !$0.isEmpty }.joined(separator: ", ")
            let lines: [String] = ["\(check.status.uppercased()): \(place)", "  \(cause)"] + (check.remedy.map { ["  \($0.whole)"] } ?? [])
            return lines.map { TextTable.printable($0) + "\n" }.joined()
        }
        return ((test.checks.isEmpty ? [] : [table.text(in: style)]) + findings + [summary + "\n"]).joined(separator: "\n")
    }

    /// The networks without a finding share their lines, because a pool can have hundreds.
    private var groups: [[Check]] {
        let noted: Set<String> = Set(test.checks.filter { $0.cause != nil }.compactMap(\.network))
        var groups: [[Check]] = []
        var places: [[String]: Int] = [:]
        for check in test.checks {
            let isPlain: Bool = check.network.map { !noted.contains($0) } ?? false
            let key: [String] = [check.kind, isPlain ? "" : Self.subject(of: check)]
            if let index = places[key] {
                groups[index].append(check)
            } else {
                places[key] = groups.count
                groups.append([check])
            }
        }
        return groups
    }

    private var summary: String {
        let counts: [String] = Check.Status.allCases.compactMap { status in
            let count: Int = test.checks.count { $0.status == status.rawValue }
            guard count > 0 else { return nil }
            return status == .warning ? QuantityText.count(count, "warning") : "\(count) \(status.rawValue)"
        }
        let verdict: String =
            switch SelfTestDocument.Status(rawValue: test.status) {
            case .running: "is running on server \(test.server)"
            case .passed: "has passed"
            case .failed: "has FAILED"
            case .cancelled: "was cancelled"
            case .interrupted: "was interrupted, because the agent of server \(test.server) has ended"
            case nil: "has the status \(test.status)"
            }
        let opening: String = "The self-test of \(QuantityText.time(test.startedAt)) \(verdict)"
        return opening + (counts.isEmpty ? "." : ": \(counts.joined(separator: ", ")).")
            + (test.isSimulated ? "\nThe servers are simulated, so the figures say nothing about hardware." : "")
    }

    private static func subject(of check: Check) -> String {
        [check.repository ?? check.network, check.target].compactMap(\.self).joined(separator: " to ")
    }

    private static func way(of check: Check) -> String { [check.from, check.server].compactMap(\.self).joined(separator: " to ") }

    private static func list(_ all: [String], of noun: String) -> String {
        let names: [String] = Set(all).subtracting([""]).sorted()
        return names.count > 3 ? QuantityText.count(names.count, noun) : names.joined(separator: ", ")
    }

    /// The worst figure of the checks, with its server if they have several.
    private static func figure(of checks: [Check]) -> String {
        func worst(_ value: (Check) -> Int?, _ words: (Int) -> String) -> String? {
            let measured: [Check] = checks.filter { value($0) != nil }
            guard let check = measured.max(by: { (value($0) ?? 0) < (value($1) ?? 0) }), let number = value(check) else { return nil }
            return words(number) + (measured.count > 1 ? " (worst, \(way(of: check)))" : "")
        }
        let noun: String = ["migration": "pause", "fence": "restart after"][checks[0].kind] ?? "answers after"
        return worst(\.milliseconds) { "\(noun) \(time(microseconds: $0 * 1_000))" }
            ?? worst(\.writeMicroseconds) { "synchronous write \(time(microseconds: $0))" }
            ?? checks.compactMap(\.mebibytesPerSecond).min().map { (rate: Int) -> String in rate == 0 ? "below 1 MiB/s" : "\(rate) MiB/s" }
            ?? ""
    }

    private static func time(microseconds: Int) -> String {
        if microseconds >= 1_000_000 { return "\(microseconds / 1_000_000).\(microseconds / 100_000 % 10) s" }
        return microseconds >= 10_000 ? "\(microseconds / 1_000) ms" : "\(microseconds / 1_000).\(microseconds / 100 % 10) ms"
    }
}

extension SelfTestDocument: NamedDocument {
    package var names: [String] { [id] }
}
