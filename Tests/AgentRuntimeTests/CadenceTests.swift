import AgentPorts
import Testing

@Suite("Periodic duties")
struct CadenceTests {
    @Test("duties that end at different times wake together, and a short wait stays as it is", arguments: [760, 1_000, 1_003, 1_240])
    func wakeTogether(milliseconds: Int) {
        let passed = Duration.milliseconds(milliseconds)

        #expect(Cadence.end(of: .milliseconds(500), after: passed) == .milliseconds(1_500))
        #expect(Cadence.end(of: .seconds(5), after: passed) == .seconds(6))
        #expect(Cadence.end(of: .milliseconds(100), after: passed) == .milliseconds(milliseconds + 100))
    }
}
