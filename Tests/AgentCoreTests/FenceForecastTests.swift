import Leases
import PoolModel
import Testing

@testable import AgentCore
@testable import PoolStateMachine

@Suite("The time of a restart in an alert")
struct FenceForecastTests {
    @Test("the alert has the times for which the master waits", arguments: [3, 10, 60])
    func hasTimesOfMaster(leaseSeconds: Int) {
        let wait: Duration = LeaseTiming(leaseMilliseconds: leaseSeconds * 1_000).wait

        #expect(wait.components.seconds == Int64(leaseSeconds + FenceForecast.marginSeconds))
        #expect(CommonFaults.patience == .seconds(FenceForecast.delaySeconds))
    }
}
