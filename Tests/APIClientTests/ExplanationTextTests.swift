import PoolModel
import APIDocuments
import Testing

@testable import APIClient

@Suite("Placement decisions as text")
struct ExplanationTextTests {
    private static func check(chosen: String?, isLive: Bool = true, blockedReason: String? = nil) -> String {
        let document = MigrationCheckDocument(
            vm: "web01", from: "alpha", chosen: chosen, isLive: isLive, blockedReason: blockedReason, servers: [])
        return ExplanationText.text(of: document).text.split(separator: "\n").last.map(String.init) ?? ""
    }

    @Test("the check of a migration has one clear answer")
    func migration() {
        #expect(Self.check(chosen: "beta") == "web01 can migrate from alpha to beta while it runs.")
        #expect(
            Self.check(chosen: "beta", isLive: false)
                == "web01 can migrate from alpha to beta, but the guest would be paused for the whole migration.")
        #expect(Self.check(chosen: nil) == "web01 cannot migrate, for the reasons in the table.")
        #expect(Self.check(chosen: "beta", blockedReason: "It is Unknown.") == "web01 cannot migrate now. It is Unknown.")
    }

    @Test("a check repeats the warnings of the pool")
    func longPause() {
        var check = MigrationCheckDocument(vm: "web01", from: "alpha", chosen: "beta", isLive: true, blockedReason: nil, servers: [])
        check.warnings = [FindingDocument(cause: "It can pause.", code: "migration-may-pause-long")]

        #expect(ExplanationText.text(of: check).note == "web01 can migrate from alpha to beta while it runs. It can pause.")
    }

    @Test("a check for an unsuitable server does not deny that other servers fit")
    func requestedServer() {
        var check = MigrationCheckDocument(
            vm: "web01", from: "alpha", chosen: nil, isLive: true, blockedReason: nil,
            servers: [ServerExplanationDocument(server: "beta", score: 1, shares: nil, refusal: nil)])
        check.remedy = RemedyDocument(text: "Choose beta.")

        #expect(
            ExplanationText.text(of: check).note
                == "web01 cannot migrate to the requested server, for the reason in the table. Choose beta.")
    }

    @Test("if a start would be refused, the explanation says so first, and names no server for scripts")
    func refusedStart() {
        var explanation = ExplanationDocument(vm: "web01", chosen: "beta", servers: [])
        let free = ExplanationText.text(of: explanation).note
        explanation.blockedReason = "It is Unknown. Wait."
        let lost = ExplanationText.text(of: explanation).note

        #expect(free == "web01 would start on beta.")
        #expect(lost == "It is Unknown. Wait. The table compares the servers for a later start of web01.")
        #expect(explanation.names.isEmpty)
    }

    @Test("no server is marked as chosen for a machine that already runs")
    func marksLaterStart() {
        let server = ServerExplanationDocument(server: "beta", score: 1, shares: nil, refusal: nil)
        let explanation = ExplanationDocument(vm: "web01", chosen: "beta", blockedReason: "It already runs.", servers: [server])

        let text = ExplanationText.text(of: explanation).text

        #expect(text.contains("best for a later start") && !text.contains("chosen"), "\(text)")
    }

    @Test("the reasons of the servers are listed once, one line each, before the advice")
    func reasons() {
        var problem = ProblemDocument(
            .noPlacement, cause: "No server can take virtual machine web01. Server alpha is in maintenance.", remedy: "End it.")
        let refusal = RefusalDocument(type: "in-maintenance", message: "alpha is in maintenance.")
        (problem.code, problem.arguments) = (Message.noServerFits.code, ["vm": "web01", "operation": "start"])
        problem.servers = [ServerExplanationDocument(server: "alpha", score: nil, shares: nil, refusal: refusal)]
        let found = ExplanationText.refusalLines(of: problem)
        problem.code = Message.targetRefuses.code

        #expect(found == ["No server can take virtual machine web01.", "  alpha is in maintenance.", "End it."])
        #expect(ExplanationText.refusalLines(of: problem) == nil)
    }
}
