import PoolModel
import Testing

@testable import AgentRuntime

struct LingeringDomainTests {
    @Test("a guest that has ended before the agent's start, or long ago, lingers (hazard B22)")
    func lingers() {
        let lingering = LingeringDomains()
        let start = ContinuousClock.now
        func found(_ states: DomainState..., after seconds: Int) -> [UInt32] {
            let uuid = UniqueIdentifier(high: 1, low: 1)
            let domains = states.indices.map {
                DomainReport(domain: UInt32($0), name: "web", uuid: uuid, state: states[$0], memory: Mebibytes(64), ownership: nil)
            }
            return lingering.among(domains, at: start + .seconds(seconds)).map(\.domain)
        }

        #expect(found(.ended(.powerOff), .running, after: 0) == [0])
        #expect(found(.dying, .ended(.reboot), after: 100) == [])
        #expect(found(.dying, .ended(.reboot), after: 101) == [])
        #expect(found(.dying, .ended(.reboot), after: 200) == [1])
    }
}
