import Foundation
import Testing

@Suite("One table has the decisions that a data format has changed")
struct FormatTests {
    private static let table = "Sources/Core/PoolStateMachine/ChangedDecision.swift"

    @Test("only the table and the rise of the format compare a format")
    func comparesNoFormat() throws {
        let comparison = #/formatVersion( \?\? \d+)? (<|>|[<>=!]=) | (<|>|[<>=!]=|~=) [\w.]*formatVersion|switch [\w.]*formatVersion/#
        let found = try LayeringTests.sources("Sources").flatMap { source in
            source.lines.filter { $0.contains("formatVersion") && $0.contains(comparison) }.map { _ in
                URL(filePath: source.path).lastPathComponent
            }
        }

        let expected = [
            "Agent+Consensus.swift", "MasterDuties.swift", "MasterDuties.swift", "PoolAdvice.swift", "PoolAdvice.swift",
            "ChangedDecision.swift", "PoolState+Pool.swift",
            "PoolState+Pool.swift", "PoolState.swift", "ServerTable+Checks.swift",
        ]
        #expect(found == expected, "Name the decision in \(Self.table), and ask `decides(by:)`.")
    }

    @Test("each decision is in the list of all, and some code asks for it")
    func usesEachDecision() throws {
        let sources = try LayeringTests.sources("Sources/Core/PoolStateMachine")
        let table = try #require(sources.first { $0.path == Self.table }).lines.joined(separator: "\n")
        let code = sources.flatMap(\.lines).joined(separator: "\n")
        let declared = table.matches(of: #/static let (\w+)(?:: ChangedDecision)? =/#).map(\.output.1)
        let list = try #require(table.firstMatch(of: #/static let all: \[ChangedDecision\] = \[([^\]]*)\]/#)).output.1

        #expect(!declared.isEmpty)
        #expect(Set(list.matches(of: #/\.(\w+)/#).map(\.output.1)) == Set(declared))
        #expect(Set(code.matches(of: #/decides\(by: \.(\w+)\)/#).map(\.output.1)) == Set(declared))
    }
}
